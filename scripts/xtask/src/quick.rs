//! Builds for the edit loop: Vigil's own crates are not optimised, and their dependencies come from the release build.

use std::path::PathBuf;
use std::process::Command;

use crate::args::Args;
use crate::cargo::{self, Priority};
use crate::error::Error;
use crate::out::print_line;
use crate::test_binaries::{self, Run};
use crate::workspace::Workspace;

pub(crate) const HELP: &str = "\
Builds the program without optimising Vigil's own crates, and prints its path.
It shares the compiled dependencies with the release build, and does not replace that program.

Usage: cargo xtask build
";

/// Builds the program and prints its path.
pub(crate) fn run(args: Args) -> Result<bool, Error> {
    args.finish()?;
    print_line(&build_vigil(&Workspace::read()?)?.display().to_string());
    Ok(true)
}

/// Builds and runs the tests of one crate. Returns a message for each failure.
pub(crate) fn test(name: &str, filters: &[String]) -> Result<Vec<String>, Error> {
    let workspace = Workspace::read()?;
    let member = workspace.find(name)?;
    let vigil = if member.is_black_box() { Some(build_vigil(&workspace)?) } else { None };
    let mut command = quick_cargo("test", &workspace);
    let binaries = test_binaries::build(command.arg("--no-run").args(cargo::select_tests(&[member])))?;
    Ok(Run { vigil: vigil.as_deref(), filters }.findings(&binaries))
}

fn build_vigil(workspace: &Workspace) -> Result<PathBuf, Error> {
    cargo::build_with(&mut quick_cargo("build", workspace), "bin", "vigil-executor")?;
    cargo::build_with(&mut quick_cargo("build", workspace), "bin", "vigil-sensor")?;
    cargo::build_with(&mut quick_cargo("build", workspace), "bin", "vigil-plugin-example")?;
    cargo::build_with(&mut quick_cargo("build", workspace), "bin", "vigil")
}

fn quick_cargo(verb: &str, workspace: &Workspace) -> Command {
    let mut command = cargo::release_variant(Priority::Normal, verb, workspace, "quick");
    for member in &workspace.members {
        for setting in ["opt-level=0", "codegen-units=256"] {
            command.arg(format!("--config=profile.release.package.{}.{setting}", member.name));
        }
    }
    command
}
