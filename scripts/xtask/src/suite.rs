//! `cargo xtask test`: runs the convention checks, the simulations and every test of the workspace.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::OnceLock;

use crate::args::Args;
use crate::cargo::{self, Priority};
use crate::error::Error;
use crate::sim::{self, Plan};
use crate::step::{Report, Step};
use crate::test_binaries::{self, Run, TestBinary};
use crate::workspace::{Member, Workspace};
use crate::{check, doc_examples, quick};

pub(crate) const HELP: &str = "\
Runs everything that must pass before a change is shared. All steps run, even after a failed test.

Usage: cargo xtask test
       cargo xtask test CRATE [FILTER…]

  CRATE    runs only the tests of this crate, named like `vigil-query` or `query`, in the quick build
           of `cargo xtask build`; `tests` has the black-box tests
  FILTER   runs only the tests with this word in their names

The whole run checks the sources, builds the program, and then runs two sequences side by side.
These steps start real nodes, and often wait:

  nodes     black-box tests of the program
  python    scripts/test-python
  sdks      scripts/test-sdks: the client libraries, installed from their packages
  models    scripts/test-models: the model runner against scikit-learn
  web       scripts/test-web
  manual    scripts/docs: the links of the manual, and its generated pages
  packages  scripts/test-packages, on Debian or Ubuntu and with RocksDB linked statically
  deploy    scripts/test-deploy, if micromamba is installed

These use the processors meanwhile:

  clippy    no warning in any target
  crates    the tests of every other crate
  sim       the regression seeds, and 300 for each world that change with the simulated code
";

/// The optimisation levels of the top crates. They take long to optimise, and tests spend little time in them.
const OPT_LEVELS: [(&str, u8); 6] = [
    ("vigil-backend", 1),
    ("vigil-api", 1),
    ("vigil-client", 1),
    ("vigil-runtime", 1),
    ("vigil", 0),
    ("vigil-tests", 0),
];

/// What the steps that start real nodes need.
struct Built {
    vigil: PathBuf,
    black_box_tests: Vec<TestBinary>,
}

/// Runs the whole suite, or the tests of one crate.
pub(crate) fn run(mut args: Args) -> Result<bool, Error> {
    let mut report = Report::new();
    match args.words()?.split_first() {
        Some((name, filters)) => report.run(&[Step::new("tests", name, || quick::test(name, filters))]),
        None => run_everything(&Workspace::read()?, &mut report),
    }
    Ok(report.finish())
}

fn run_everything(workspace: &Workspace, report: &mut Report) {
    let built = OnceLock::new();
    let build_step = Step::new("build", "the program and its black-box tests", || {
        let result = build(workspace)?;
        built.get_or_init(|| result);
        Ok(Vec::new())
    });
    let mut preparation = check::source_steps();
    preparation.push(Step::new("tools", "the clients and servers that tests use", fetch_tools));
    report.run_side_by_side(&[&preparation, &[build_step]]);
    let Some(Built { vigil, black_box_tests }) = built.get() else {
        return report.skip("all tests, clippy and the simulations", "the build failed");
    };

    let mut with_nodes = vec![
        Step::new("nodes", "black-box tests of the program", || {
            Ok(Run { vigil: Some(vigil), ..Run::default() }.findings(black_box_tests))
        }),
        Step::new("python", "ruff, mypy and pytest of the Python SDK", || script("scripts/test-python", vigil)),
        Step::new("sdks", "the client libraries", || script("scripts/test-sdks", vigil)),
        Step::new("models", "the model runner against scikit-learn", || script("scripts/test-models", vigil)),
        Step::new("web", "lint, types, build and browser tests", || script("scripts/test-web", vigil)),
        Step::new("manual", "links and generated pages", || script("scripts/docs", vigil)),
    ];
    match obstacle_to_packages(vigil) {
        Some(reason) => report.skip("packages", reason),
        None => {
            with_nodes.push(Step::new("packages", "the release packages", || script("scripts/test-packages", vigil)))
        }
    }
    if Command::new("micromamba").arg("--version").output().is_ok() {
        with_nodes.push(Step::new("deploy", "the deployment files", || script("scripts/test-deploy", vigil)));
    } else {
        report.skip("deploy", "its tools come from conda-forge and micromamba is not installed");
    }
    let in_background = [
        check::clippy(Priority::Background),
        Step::new("crates", "the tests of every other crate", || crate_tests(workspace)),
        Step::new("sim", "simulations", || sim::findings(&Plan::for_suite(workspace)?, Priority::Background)),
    ];
    report.run_side_by_side(&[&with_nodes, &in_background]);
    let reasons: BTreeSet<String> = black_box_tests.iter().flat_map(TestBinary::reasons_for_skipping).collect();
    for reason in reasons {
        report.skip("some black-box tests", &reason);
    }
}

/// Returns why `vigil` cannot be packaged on this machine.
fn obstacle_to_packages(vigil: &Path) -> Option<&'static str> {
    if Command::new("dpkg-query").arg("--version").output().is_err() {
        return Some("they need Debian or Ubuntu");
    }
    let libraries = cargo::output(Command::new("ldd").arg(vigil)).unwrap_or_default();
    libraries.contains("librocksdb").then_some("the program needs a shared RocksDB")
}

fn fetch_tools() -> Result<Vec<String>, Error> {
    for script in ["scripts/clients", "scripts/providers", "scripts/resolvers", "scripts/servers"] {
        cargo::output(&mut Command::new(script))?;
    }
    Ok(Vec::new())
}

fn suite_cargo(priority: Priority, verb: &str, workspace: &Workspace) -> Command {
    let mut command = cargo::release_variant(priority, verb, workspace, "suite");
    command.args(OPT_LEVELS.map(|(name, level)| format!("--config=profile.release.package.{name}.opt-level={level}")));
    command
}

fn build(workspace: &Workspace) -> Result<Built, Error> {
    // The other programs keep the processors busy while the last crates of `vigil` compile one after another.
    cargo::output(suite_cargo(Priority::Normal, "build", workspace).args(["--workspace", "--bins"]))?;
    let vigil = cargo::build_with(&mut suite_cargo(Priority::Normal, "build", workspace), "bin", "vigil")?;
    let black_box_tests = build_tests(workspace, Member::is_black_box, Priority::Normal)?;
    Ok(Built { vigil, black_box_tests })
}

fn crate_tests(workspace: &Workspace) -> Result<Vec<String>, Error> {
    let binaries = build_tests(workspace, |member| !member.is_black_box(), Priority::Background)?;
    let mut findings = Run::default().findings(&binaries);
    if doc_examples::exist()? {
        let doctests = ["--workspace", "--doc", "--no-fail-fast"];
        findings.extend(cargo::findings(suite_cargo(Priority::Background, "test", workspace).args(doctests))?);
    }
    Ok(findings)
}

fn build_tests(
    workspace: &Workspace,
    wanted: fn(&Member) -> bool,
    priority: Priority,
) -> Result<Vec<TestBinary>, Error> {
    let members: Vec<&Member> = workspace.members.iter().filter(|member| wanted(member)).collect();
    test_binaries::build(suite_cargo(priority, "test", workspace).arg("--no-run").args(cargo::select_tests(&members)))
}

/// Runs a script that tests the program.
fn script(path: &str, vigil: &Path) -> Result<Vec<String>, Error> {
    cargo::findings(Command::new(path).env("VIGIL_BIN", vigil).env("VIGIL_BINARY", vigil))
}
