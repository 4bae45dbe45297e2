//! Runs the simulations and the test scripts as tests, so that they share one pool with all others.
//!
//! `src/suite/inputs.rs` lists what each depends on. A script that cannot run here says why, after `skipped: `.

use std::path::PathBuf;
use std::process::Command;

const XTASK: &str = env!("CARGO_BIN_EXE_xtask");

fn run(program: &str, arguments: &[&str]) {
    // A test starts in the folder of its crate.
    let repository = std::fs::canonicalize("../..").expect("the repository is there");
    let mut command = Command::new(repository.join(program));
    command.args(arguments).current_dir(repository).env("VIGIL_XTASK", XTASK);
    let status = command.status().expect("the script starts");
    assert!(status.success(), "{program} ended with {status}");
}

fn output(program: &str, argument: &str) -> Option<String> {
    let output = Command::new(program).arg(argument).output().ok()?;
    Some(String::from_utf8_lossy(&output.stdout).into_owned())
}

#[test]
fn deploy() {
    if output("micromamba", "--version").is_none() {
        return eprintln!("skipped: the tools for deploy/ come from conda-forge, and micromamba is not installed");
    }
    run("scripts/test-deploy", &[]);
}

#[test]
fn manual() {
    run("scripts/docs", &["check"]);
}

#[test]
fn models() {
    run("scripts/test-models", &[]);
}

#[test]
fn packages() {
    if output("dpkg-query", "--version").is_none() {
        return eprintln!("skipped: the packages need Debian or Ubuntu");
    }
    let vigil = std::env::var("VIGIL_BIN").unwrap_or_default();
    if output("ldd", &vigil).is_some_and(|libraries| libraries.contains("librocksdb")) {
        return eprintln!("skipped: a program that needs a shared RocksDB cannot be packaged");
    }
    run("scripts/test-packages", &[]);
}

#[test]
fn python_processes() {
    run("scripts/test-python", &["--only=processes"]);
}

#[test]
fn python_sources() {
    run("scripts/test-python", &["--only=sources"]);
}

#[test]
fn sdks() {
    run("scripts/test-sdks", &[]);
}

#[test]
fn simulations() {
    let variable = |name| std::env::var(name).expect("the suite sets it");
    let simulator = PathBuf::from(variable("VIGIL_BIN")).with_file_name("vigil-simulations");
    run(&simulator.to_string_lossy(), &variable("SUITE_SIMULATIONS").split(' ').collect::<Vec<_>>());
}

#[test]
fn web_browser() {
    run("scripts/test-web", &[]);
}

#[test]
fn web_sources() {
    run("scripts/check-web", &[]);
}
