//! Builds the programs and all tests, and collects the warnings of the compiler and of clippy.
//!
//! `scripts/rustc-wrapper` compiles each test harness with clippy. A harness contains all code of its target, so nothing
//! is compiled only to be linted. Cargo repeats the warnings of what it does not compile again.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use serde_json::Value;

use crate::cargo;
use crate::error::Error;
use crate::nextest::{self, TestBinary};
use crate::out::complain;

/// The arguments with which cargo selects a harness for every target, even for those without tests.
pub(super) const ALL_TESTS: [&str; 4] = ["--release", "--locked", "--workspace", "--all-targets"];

/// What the build has made.
pub(super) struct Built {
    /// The programs by their names.
    pub(super) programs: BTreeMap<String, PathBuf>,
    pub(super) tests: Vec<TestBinary>,
    pub(super) warnings: BTreeSet<String>,
}

impl Built {
    pub(super) fn everything() -> Result<Built, Error> {
        // Without clippy, the wrapper falls back to the plain compiler.
        cargo::output(cargo::cargo().args(["clippy", "--version"]))?;

        // One command for both, so that the tests keep the processors busy while the runtime compiles.
        let mut messages = compile(&["build", "--release", "--locked", "--workspace", "--bins", "--tests"])?;
        let programs = parse(&messages).filter_map(|message| program(&message)).collect();
        // This adds the examples, and the libraries without tests.
        messages += &compile(&[&["test", "--quiet", "--no-run"], &ALL_TESTS[..]].concat())?;
        let warnings = diagnostics(&messages);

        Ok(Built { programs, tests: nextest::binaries(&ALL_TESTS)?, warnings })
    }

    pub(super) fn program(&self, name: &str) -> Result<&PathBuf, Error> {
        self.programs.get(name).ok_or_else(|| Error::NoBinary(name.to_owned()))
    }
}

/// Runs cargo and returns its messages. Prints the compiler's if it fails.
fn compile(arguments: &[&str]) -> Result<String, Error> {
    let (messages, outcome) = cargo::output_and_outcome(cargo::cargo().args(arguments).arg("--message-format=json"))?;
    outcome.inspect_err(|_| diagnostics(&messages).iter().for_each(|text| complain(text)))?;
    Ok(messages)
}

fn diagnostics(messages: &str) -> BTreeSet<String> {
    parse(messages).filter_map(|message| diagnostic(&message)).collect()
}

fn parse(messages: &str) -> impl Iterator<Item = Value> {
    messages.lines().filter_map(|line| serde_json::from_str(line).ok())
}

fn program(message: &Value) -> Option<(String, PathBuf)> {
    if message["profile"]["test"] != false {
        return None;
    }
    Some((message["target"]["name"].as_str()?.to_owned(), message["executable"].as_str()?.into()))
}

fn diagnostic(message: &Value) -> Option<String> {
    let diagnostic = &message["message"];
    let is_problem = diagnostic["level"] == "warning" || diagnostic["level"] == "error";
    is_problem.then(|| diagnostic["rendered"].as_str().unwrap_or_default().trim_end().to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    const MESSAGES: &str = r#"
{"reason":"compiler-artifact","target":{"name":"vigil"},"profile":{"test":true},"executable":"t/deps/vigil-1"}
{"reason":"compiler-artifact","target":{"name":"vigil"},"profile":{"test":false},"executable":"t/vigil"}
{"reason":"compiler-artifact","target":{"name":"vigil_query"},"profile":{"test":false},"executable":null}
{"reason":"compiler-message","message":{"level":"warning","rendered":"warning: used `unwrap()`\n\n"}}
{"reason":"compiler-message","message":{"level":"failure-note","rendered":"For more information…"}}
{"reason":"build-finished","success":true}"#;

    #[test]
    fn a_test_harness_is_not_taken_for_its_program() {
        let programs: Vec<_> = parse(MESSAGES).filter_map(|message| program(&message)).collect();
        assert_eq!(programs, [("vigil".to_owned(), PathBuf::from("t/vigil"))]);
    }

    #[test]
    fn warnings_are_read_from_cargos_messages() {
        assert_eq!(Vec::from_iter(diagnostics(MESSAGES)), ["warning: used `unwrap()`"]);
    }
}
