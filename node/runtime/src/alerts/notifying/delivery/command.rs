//! Delivers a notification by running a program that the operator configured.

use std::process::Command;
use std::time::Instant;

use super::{ANSWER_BYTES_MAX, DeliveryResponse, TIME_LIMIT};
use crate::base::os::program::{self, Finished};

/// Runs the program without a shell, and kills it on timeout.
pub(super) fn run(command: &vigil_respond::channel::Command) -> DeliveryResponse {
    let Some((program, arguments)) = command.arguments.split_first() else {
        return DeliveryResponse::Nothing("no program is named".to_owned());
    };
    let path = std::env::var_os("PATH").unwrap_or_default();
    let mut started = Command::new(program);
    started.args(arguments).env_clear().env("PATH", path).envs(command.environment.iter().cloned());
    let begun = Instant::now();
    match program::run(started, command.stdin.clone(), ANSWER_BYTES_MAX as u64, || begun.elapsed() >= TIME_LIMIT) {
        Ok(Finished { code, stdout, stderr }) => DeliveryResponse::Exit { code, stdout, stderr },
        // 127 is the shell's exit code for "command not found".
        Err(error) => {
            DeliveryResponse::Exit { code: Some(127), stdout: Vec::new(), stderr: error.to_string().into_bytes() }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shell(script: String) -> DeliveryResponse {
        let arguments = ["/bin/sh", "-c"].map(str::to_owned).into_iter().chain([script]).collect();
        run(&vigil_respond::channel::Command { arguments, environment: Vec::new(), stdin: Vec::new() })
    }

    #[test]
    fn a_background_child_is_not_waited_for() {
        let dir = tempfile::tempdir().expect("a directory");
        // The background process holds the pipes open until the test ends and removes the directory.
        let response = shell(format!("while [ -d '{}' ]; do sleep 0.1; done & exit 0", dir.path().display()));
        assert!(matches!(response, DeliveryResponse::Exit { code: Some(0), .. }));
    }

    #[test]
    fn output_and_exit_code_are_captured() {
        let DeliveryResponse::Exit { code, stdout, stderr } = shell("echo name; echo why >&2; exit 3".to_owned())
        else {
            panic!("it ends")
        };
        assert_eq!((code, stdout.as_slice(), stderr.as_slice()), (Some(3), &b"name\n"[..], &b"why\n"[..]));
    }
}
