//! Runs grpcurl against a node. It has no `.proto` files, so every call also relies on reflection.

use std::io::{BufReader, Read, Write};
use std::path::PathBuf;
use std::process::{ChildStdout, Command, Stdio};

use serde_json::Value;
use vigil_tests::{Site, TIME_LIMIT};

use crate::{Daemon, clients, succeed};

#[derive(Clone)]
pub(super) struct Grpcurl {
    program: PathBuf,
    address: String,
    flags: Vec<String>,
}

impl Grpcurl {
    /// Returns `None` on a machine that cannot fetch the program. In CI, `scripts/clients` fails instead.
    pub(super) fn of(site: &Site) -> Option<Grpcurl> {
        let program = clients().join("grpcurl/bin/grpcurl");
        if !program.is_file() {
            writeln!(std::io::stderr(), "skipped: scripts/clients needs micromamba to fetch grpcurl").expect("stderr");
            return None;
        }
        let flags = vec!["-plaintext".to_owned(), format!("-max-time={}", TIME_LIMIT.as_secs())];
        Some(Grpcurl { program, address: site.http().to_owned(), flags })
    }

    pub(super) fn with_flag(&self, flag: &str) -> Grpcurl {
        let mut client = self.clone();
        client.flags.push(flag.to_owned());
        client
    }

    pub(super) fn with_token(&self, secret: &str) -> Grpcurl {
        self.with_flag(&format!("-rpc-header=authorization: Bearer {secret}"))
    }

    fn command(&self) -> Command {
        let mut command = Command::new(&self.program);
        command.args(&self.flags).arg(&self.address);
        command
    }

    /// Runs `list` or `describe`.
    pub(super) fn text(&self, arguments: &[&str]) -> String {
        String::from_utf8(succeed(self.command().args(arguments), "grpcurl").stdout).expect("text")
    }

    pub(super) fn open(&self, method: &str, request: Value) -> Call {
        let mut command = self.with_flag("-d=@").command();
        command.arg(method).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = Daemon(command.spawn().expect("grpcurl starts"));
        child.0.stdin.take().expect("a pipe").write_all(request.to_string().as_bytes()).expect("grpcurl reads");
        Call { output: BufReader::new(child.0.stdout.take().expect("a pipe")), child }
    }

    /// Returns the first response of a call that succeeds.
    #[track_caller]
    pub(super) fn call(&self, method: &str, request: Value) -> Value {
        let mut call = self.open(method, request);
        let response = call.receive();
        assert!(!call.finish().contains("ERROR"), "{method} fails after {response}");
        response
    }

    /// Checks the code of a call that fails, and a part of its message or trailers.
    #[track_caller]
    pub(super) fn fails(&self, method: &str, request: Value, code: &str, part: &str) {
        self.with_flag("-v").open(method, request).ends_with(code, part);
    }
}

/// A call in progress. Dropping it cancels it.
pub(super) struct Call {
    child: Daemon,
    output: BufReader<ChildStdout>,
}

impl Call {
    #[track_caller]
    pub(super) fn receive(&mut self) -> Value {
        let message = serde_json::Deserializer::from_reader(&mut self.output).into_iter().next();
        let Some(Ok(message)) = message else { panic!("the call has ended: {}", self.finish()) };
        message
    }

    /// Skips heartbeats.
    #[track_caller]
    pub(super) fn receive_events(&mut self) -> Value {
        loop {
            let message = self.receive();
            if message["events"].is_array() {
                return message;
            }
        }
    }

    /// Waits for the end, and returns the rest of what grpcurl has printed.
    pub(super) fn finish(&mut self) -> String {
        let mut printed = String::new();
        self.output.read_to_string(&mut printed).expect("text");
        self.child.0.stderr.as_mut().expect("a pipe").read_to_string(&mut printed).expect("text");
        printed
    }

    #[track_caller]
    pub(super) fn ends_with(mut self, code: &str, part: &str) {
        let printed = self.finish();
        assert!(printed.contains(&format!("Code: {code}\n")) && printed.contains(part), "{code}, {part}: {printed}");
    }
}
