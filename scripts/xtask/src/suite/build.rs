//! Builds the programs and all tests, and collects the warnings of the compiler and of clippy.
//!
//! `scripts/rustc-wrapper` compiles each test harness with clippy. A harness contains all code of its target, so nothing
//! is compiled only to be linted. Cargo repeats the warnings of what it does not compile again.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use serde_json::Value;

use super::progress::{Progress, Stage};
use crate::error::Error;
use crate::nextest::{self, TestBinary};
use crate::out::complain;
use crate::workspace::{Member, Workspace};
use crate::{cargo, tracked};

/// The arguments with which cargo selects a harness for every target, even for those without tests.
pub(super) const ALL_TESTS: [&str; 4] = ["--release", "--locked", "--workspace", "--all-targets"];

/// The example of the crate `vigil` that is the program without its manual.
pub(super) const WITHOUT_MANUAL: &str = "without_manual";

/// How long compiling takes on average, for the estimate.
const SECONDS_PER_DEPENDENCY: f64 = 1.5;
const SECONDS_PER_MEGABYTE: f64 = 60.0;
const SECONDS_PER_MEGABYTE_OF_TESTS: f64 = 20.0;

/// What the build has made.
pub(super) struct Built {
    /// The programs by their names.
    pub(super) programs: BTreeMap<String, PathBuf>,
    pub(super) tests: Vec<TestBinary>,
    pub(super) warnings: BTreeSet<String>,
}

impl Built {
    pub(super) fn everything(workspace: &Workspace, progress: &Progress) -> Result<Built, Error> {
        // Without clippy, the wrapper falls back to the plain compiler.
        cargo::output(cargo::cargo().args(["clippy", "--version"]))?;
        let caption = "crates compiled before the tests begin";
        progress.begin(Stage::new(caption, cargo::processors() as f64, expected_seconds(workspace)?));
        let compile = |arguments: &[&str]| compile(arguments, workspace, progress);

        // One command for all, so that the tests keep the processors busy while the runtime compiles.
        let targets = ["--bins", "--tests", "--example", WITHOUT_MANUAL];
        let mut messages = compile(&[&["build", "--release", "--locked", "--workspace"], &targets[..]].concat())?;
        let programs = parse(&messages).filter_map(|message| program(&message)).collect();
        // This adds the examples, and the libraries without tests.
        messages += &compile(&[&["test", "--quiet", "--no-run"], &ALL_TESTS[..]].concat())?;
        let warnings = diagnostics(&messages);
        progress.end_stage();

        Ok(Built { programs, tests: nextest::binaries(&ALL_TESTS)?, warnings })
    }

    pub(super) fn program(&self, name: &str) -> Result<&PathBuf, Error> {
        self.programs.get(name).ok_or_else(|| Error::NoBinary(name.to_owned()))
    }
}

/// Runs cargo and returns its messages. Prints the compiler's if it fails.
fn compile(arguments: &[&str], workspace: &Workspace, progress: &Progress) -> Result<String, Error> {
    let mut messages = String::new();
    let outcome = cargo::follow_output(cargo::cargo().args(arguments).arg("--message-format=json"), |line| {
        parse(line).for_each(|message| count(&message, workspace, progress));
        messages.extend([line, "\n"]);
    });
    outcome.inspect_err(|_| diagnostics(&messages).iter().for_each(|text| complain(text)))?;
    Ok(messages)
}

/// Returns the jobs of a build from nothing: one for each package, and one for the tests of each crate of the workspace.
fn expected_seconds(workspace: &Workspace) -> Result<BTreeMap<String, f64>, Error> {
    // Unlike the metadata, the tree has only the packages of this platform. Its lines begin like `serde v1.0.229`.
    let tree = cargo::output(cargo::cargo().args(["tree", "--locked", "--workspace", "--prefix=none"]))?;
    let packages = tree.lines().filter_map(|line| line.split_once(" v"));
    let mut jobs: BTreeMap<_, _> = packages.map(|(name, _)| (name.to_owned(), SECONDS_PER_DEPENDENCY)).collect();

    let sources = tracked::text_files()?;
    let megabytes = |member: &Member, folder: &str| {
        let folder = format!("{}/{folder}/", member.folder);
        let files = sources.iter().filter(|file| file.path.starts_with(&folder));
        files.map(|file| file.text.len() as f64 / 1e6).sum::<f64>()
    };
    for member in &workspace.members {
        jobs.insert(member.name.clone(), megabytes(member, "src") * SECONDS_PER_MEGABYTE);
        let with_tests = megabytes(member, "src") + megabytes(member, "tests");
        jobs.insert(format!("tests of {}", member.name), with_tests * SECONDS_PER_MEGABYTE_OF_TESTS);
    }
    Ok(jobs)
}

/// Counts the job that a message of cargo reports as done, if any.
fn count(message: &Value, workspace: &Workspace, progress: &Progress) {
    if message["reason"] != "compiler-artifact" || message["target"]["kind"][0] == "custom-build" {
        return;
    }
    let Some(package) = message["package_id"].as_str().and_then(|id| workspace.packages.get(id)) else { return };
    let is_test = message["profile"]["test"] == true;
    let job = if is_test { format!("tests of {}", package.name) } else { package.name.clone() };
    if message["fresh"] == true { progress.omit(&job) } else { progress.finish(&job) }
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
