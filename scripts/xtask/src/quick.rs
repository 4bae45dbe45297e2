//! `cargo xtask build`, and the tests of single crates.
//!
//! In the quick build for the edit loop, Vigil's own crates are incremental and not optimised. Their dependencies come
//! from the release build.

use std::fs;
use std::path::PathBuf;
use std::process::Command;

use crate::args::Args;
use crate::error::Error;
use crate::nextest::TestCase;
use crate::out::print_line;
use crate::workspace::{Member, Workspace};
use crate::{cargo, dist, nextest, snapshot};

pub(crate) const HELP: &str = "\
Builds the program, and prints its path.

Usage: cargo xtask build [--release | --runner]

  --release   builds the optimised programs, as scripts/up does. Without it, Vigil's own crates are not
              optimised. That build shares its dependencies with the release build, and does not replace it.
  --runner    builds the optimised model runner instead, as scripts/up --models does
";

/// Builds the program and prints its path.
pub(crate) fn run(mut args: Args) -> Result<bool, Error> {
    let is_release = args.flag("--release");
    let is_runner = args.flag("--runner");
    args.finish()?;
    let program = if is_runner {
        build_runner()?
    } else if is_release {
        build_release()?
    } else {
        build_programs(&Workspace::read()?)?
    };
    print_line(&program.display().to_string());
    Ok(true)
}

fn build_release() -> Result<PathBuf, Error> {
    let _snapshot = snapshot::enter()?;
    dist::build_optimised("release")
}

fn build_runner() -> Result<PathBuf, Error> {
    let _snapshot = snapshot::enter()?;
    dist::build_runner()
}

/// Builds and runs the tests of one crate. Returns whether they have passed, and their results.
pub(crate) fn test(name: &str, filters: &[String]) -> Result<(bool, Vec<TestCase>), Error> {
    let workspace = Workspace::read()?;
    let mut command = tests(&workspace, &[workspace.find(name)?])?;
    // Several crates may be tested at once.
    let folder = workspace.target_directory.join(format!("quick/report-{}", std::process::id()));
    fs::create_dir_all(&folder).map_err(Error::file(&folder))?;
    let (settings, report) = (folder.join("nextest.toml"), folder.join("junit.xml"));
    fs::write(&settings, nextest::settings_for_report("default", &report)).map_err(Error::file(&settings))?;
    command.arg(format!("--tool-config-file=xtask:{}", settings.display()));

    let has_passed = cargo::succeeds(command.args(filters))?;
    let has_report = has_passed || report.try_exists().map_err(Error::file(&report))?;
    let cases = if has_report { nextest::read_report(&report)? } else { Vec::new() };
    fs::remove_dir_all(&folder).map_err(Error::file(&folder))?;
    Ok((has_passed, cases))
}

/// A command that runs the tests of these crates.
pub(crate) fn tests(workspace: &Workspace, members: &[&Member]) -> Result<Command, Error> {
    with_tests(nextest::command("run"), workspace, members)
}

/// Like [`tests`], for tests that rewrite their source files. Those of one file must share a process for that.
pub(crate) fn updating_tests(workspace: &Workspace, members: &[&Member]) -> Result<Command, Error> {
    let mut command = cargo::cargo();
    command.args(["test", "--no-fail-fast"]);
    with_tests(command, workspace, members)
}

fn with_tests(mut command: Command, workspace: &Workspace, members: &[&Member]) -> Result<Command, Error> {
    if members.iter().any(|member| member.is_black_box()) {
        command.env("VIGIL_BIN", build_programs(workspace)?);
    }
    make_quick(&mut command, workspace);
    command.args(cargo::select_tests(members));
    Ok(command)
}

/// Builds the programs that black-box tests start, and returns the path of `vigil`.
fn build_programs(workspace: &Workspace) -> Result<PathBuf, Error> {
    let mut command = cargo::cargo();
    make_quick(command.arg("build"), workspace);
    command.args(
        ["vigil-executor", "vigil-plugin-example", "vigil-sensor", "vigil-verify"].map(|name| format!("--bin={name}")),
    );
    cargo::build_with(&mut command, "bin", "vigil")
}

/// A profile of its own would compile every dependency again, so this overrides the release profile crate by crate.
fn make_quick(command: &mut Command, workspace: &Workspace) {
    command.env("CARGO_BUILD_BUILD_DIR", &workspace.target_directory);
    command.args(["--release", "--target-dir"]).arg(workspace.target_directory.join("quick"));
    for member in &workspace.members {
        for setting in ["opt-level=0", "codegen-units=256", "incremental=true"] {
            command.arg(format!("--config=profile.release.package.{}.{setting}", member.name));
        }
    }
}
