//! Tests of a node as a service: files of variables, systemd's notifications, health checks and manual pages.

mod env_file;
mod health;
mod man;
mod notify;

use std::process::Output;

/// Returns the exit code, and what was printed to stdout and stderr.
fn outcome(output: &Output) -> (Option<i32>, String) {
    let printed = [&output.stdout[..], &output.stderr[..]].concat();
    (output.status.code(), String::from_utf8_lossy(&printed).into_owned())
}
