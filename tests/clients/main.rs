//! Tests that existing log shippers and clients deliver to a node unmodified, and that everything arrives.
//!
//! The programs are the real ones, fetched by `scripts/clients`. Each sends [`EVENTS`] numbered events; each event must
//! be found exactly once, and one is compared field by field.

mod amtool;
mod cold_storage;
mod common_fields;
mod elastic;
mod flows;
mod fluent;
mod forwarding;
mod grpcurl;
mod journal;
mod lake;
mod logger;
mod loki;
mod mcp;
mod node_exporter;
mod otel;
mod otel_traces;
mod rsyslog;
mod syslog_ng;
mod windows;

use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output};
use std::sync::OnceLock;

use serde_json::Value;
use vigil_tests::{NodeOptions, NodeProcess, eventually, free_port, input};

/// Number of events that each program sends.
pub(crate) const EVENTS: usize = 10_000;

/// Returns the directory of the fetched programs.
fn clients() -> &'static Path {
    static PLACE: OnceLock<PathBuf> = OnceLock::new();
    PLACE.get_or_init(|| {
        let script = input("../scripts/clients");
        let output = Command::new(script).output().expect("a script can be run");
        let output_text = String::from_utf8_lossy(&output.stderr).into_owned();
        assert!(output.status.success(), "the programs cannot be fetched: {output_text}");
        PathBuf::from(String::from_utf8(output.stdout).expect("a path").trim())
    })
}

/// Returns a command for an unpacked Debian program, with its libraries.
pub(crate) fn program(path: &str) -> Command {
    let root = clients().join("root");
    let libraries = [
        "usr/lib/x86_64-linux-gnu",
        "lib/x86_64-linux-gnu",
        "usr/lib/x86_64-linux-gnu/systemd",
        "usr/lib/syslog-ng/3.38",
        "usr/lib/syslog-ng",
    ];
    let paths: Vec<String> = libraries.iter().map(|path| root.join(path).display().to_string()).collect();
    let mut command = Command::new(root.join(path));
    command.env("LD_LIBRARY_PATH", paths.join(":"));
    command
}

/// A file below the root where Debian's programs were unpacked.
pub(crate) fn unpacked(path: &str) -> PathBuf {
    clients().join("root").join(path)
}

/// Runs a Python program of `tests/clients/programs` with the modules that were fetched.
pub(crate) fn python(name: &str, arguments: &[&str]) -> Output {
    let file = input("clients/programs").join(name);
    let mut command = Command::new(clients().join("venv/bin/python"));
    succeed(command.arg(file).args(arguments), name)
}

/// Runs a program to completion, and panics with its output if it fails.
pub(crate) fn succeed(command: &mut Command, name: &str) -> Output {
    let output = command.output().unwrap_or_else(|error| panic!("{name} cannot be run: {error}"));
    let output_text = format!("{}{}", String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    assert!(output.status.success(), "{name} ended with {}: {output_text}", output.status);
    output
}

/// A node with `sources`, in a temporary directory.
pub(crate) struct Node {
    pub(crate) process: NodeProcess,
    pub(crate) place: tempfile::TempDir,
}

impl Node {
    /// Starts a node with these lines below `sources:` in its settings.
    pub(crate) fn with_sources(sources: &str) -> Node {
        let place = tempfile::tempdir().expect("a directory");
        let file = place.path().join("vigil.yaml");
        let settings = if sources.is_empty() { String::new() } else { format!("sources:\n{sources}") };
        std::fs::write(&file, settings).expect("a file");
        let arguments = vec!["--config".to_owned(), file.display().to_string()];
        let options = NodeOptions { arguments, ..NodeOptions::default() };
        let process = NodeProcess::start_with(&place.path().join("data"), &options);
        Node { process, place }
    }

    /// Waits until `filter` finds [`EVENTS`] events.
    pub(crate) fn expect_all(&self, filter: &str) {
        self.expect_count(filter, EVENTS);
    }

    /// Waits until `filter` finds `count` events. On timeout, panics with the status of the node's sources.
    pub(crate) fn expect_count(&self, filter: &str, count: usize) {
        let client = self.process.client();
        let sources = || client.get("/v1/status", &[]).expect("the node answers").json()["ingest"]["sources"].take();
        let found = eventually(&format!("{filter} finds {count} events"), || match client.count(filter) as usize {
            found if found >= count => Ok(found),
            found => Err(format!("{found}, with the sources {:#}", sources())),
        });
        assert_eq!(found, count, "{filter}: {:#}", sources());
    }

    /// The only event that `filter` finds.
    pub(crate) fn one(&self, filter: &str) -> Value {
        let mut rows = self.process.client().rows(filter);
        assert_eq!(rows.len(), 1, "{filter}: {rows:#?}");
        rows.remove(0)
    }

    /// Its HTTP address, without `http://`.
    pub(crate) fn address(&self) -> &str {
        self.process.url.trim_start_matches("http://")
    }
}

/// A daemon that is killed when the test ends.
pub(crate) struct Daemon(pub(crate) Child);

impl Drop for Daemon {
    fn drop(&mut self) {
        // It may have exited already.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Writes a file of numbered lines such as `message number 17 of many`.
pub(crate) fn numbered_lines(place: &Path) -> PathBuf {
    let file = place.join("lines.log");
    let lines: String = (0..EVENTS).map(|n| format!("message number {n} of many\n")).collect();
    std::fs::write(&file, lines).expect("a file");
    file
}

/// Compares some fields of an event.
pub(crate) fn assert_fields(event: &Value, fields: &[(&str, Value)]) {
    for (name, value) in fields {
        assert_eq!(&event[*name], value, "{name} of {event:#}");
    }
}
