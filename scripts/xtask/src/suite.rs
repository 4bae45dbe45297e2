//! `cargo xtask test`: checks the sources, builds and lints everything, and runs all tests in one pool.

mod build;
mod fingerprints;
mod history;
mod inputs;
mod pool;
mod progress;
mod selection;
mod verdict;
mod views;

use std::process::Command;
use std::sync::OnceLock;

use crate::args::Args;
use crate::error::Error;
use crate::step::{Report, Step};
use crate::workspace::Workspace;
use crate::{cargo, check, doc_examples, nextest, quick, snapshot};
use build::Built;
use progress::Progress;
use verdict::Strictness;

pub(crate) const HELP: &str = "\
Runs everything that must pass before a change is shared. All steps run, even after a failed test.

Usage: cargo xtask test [--all] [--quick] [--strict]
       cargo xtask test CRATE [FILTER…]

  --all     also runs the tests that have passed on this machine with the same inputs
  --quick   leaves out the tests that start real processes, such as nodes or a browser
  --strict  fails if a test is unsteady. A test with real processes that fails is run once more, alone, at the
            end. If it passes then, it is reported as unsteady, and without this flag the run passes.
  CRATE     runs only the tests of this crate, named like `vigil-query` or `index/query`, in the quick
            build of `cargo xtask build`; `tests` has the black-box tests
  FILTER    runs only the tests with this word in their names

The whole run works on a snapshot of the checkout, so you can go on editing. Its steps are:

  fmt … supply  the checks of `cargo xtask check` that only read the sources
  tools         fetches the clients and servers that tests use
  build         the release build and all test programs, which are linted as they are compiled
  clippy        no warning in any target
  tests         the tests of all crates, the black-box tests, the simulations, and the scripts that test
                the web interface, the SDKs, the model runner, the manual, the packages and deploy/
";

#[derive(Clone, Copy, PartialEq)]
struct Options {
    memory: Memory,
    scope: Scope,
    strictness: Strictness,
}

/// What to do with the memory of tests that have passed with their present inputs.
#[derive(Clone, Copy, PartialEq)]
enum Memory {
    Use,
    Ignore,
}

#[derive(Clone, Copy, PartialEq)]
enum Scope {
    Whole,
    /// Only the tests that start no real processes.
    Quick,
}

impl Options {
    const DEFAULT: Options = Options { memory: Memory::Use, scope: Scope::Whole, strictness: Strictness::Lenient };

    fn take_from(args: &mut Args) -> Options {
        Options {
            memory: if args.flag("--all") { Memory::Ignore } else { Memory::Use },
            scope: if args.flag("--quick") { Scope::Quick } else { Scope::Whole },
            strictness: if args.flag("--strict") { Strictness::Strict } else { Strictness::Lenient },
        }
    }
}

/// Runs the whole suite, or the tests of one crate.
pub(crate) fn run(mut args: Args) -> Result<bool, Error> {
    let options = Options::take_from(&mut args);
    let mut report = Report::new();
    match args.words()?.split_first() {
        Some(_) if options != Options::DEFAULT => {
            return Err(args.usage("--all, --quick and --strict are for the whole suite, not for a crate".to_owned()));
        }
        Some((name, filters)) => run_crate(name, filters, &mut report),
        None => {
            let _snapshot = snapshot::enter()?;
            let workspace = Workspace::read()?;
            Progress::report_during(|progress| run_everything(&workspace, options, progress, &mut report));
        }
    }
    Ok(report.finish())
}

fn run_crate(name: &str, filters: &[String], report: &mut Report) {
    let not_run = OnceLock::new();
    report.run(&[Step::new("tests", name, || {
        let (has_passed, cases) = quick::test(name, filters)?;
        not_run.get_or_init(|| nextest::not_run(&cases));
        let failure = (!has_passed).then(|| "a test failed, or none matches; see the output above".to_owned());
        Ok(Vec::from_iter(failure))
    })]);
    report.add_notes(not_run.into_inner().unwrap_or_default());
}

fn run_everything(workspace: &Workspace, options: Options, progress: &Progress, report: &mut Report) {
    let built = OnceLock::new();
    let build_step = Step::new("build", "the programs and all tests", || {
        let result = Built::everything(workspace, progress)?;
        built.get_or_init(|| result);
        Ok(Vec::new())
    });
    let mut preparation = check::source_steps();
    if options.scope == Scope::Whole {
        preparation.push(Step::new("tools", "the clients and servers that tests use", fetch_tools));
    }
    report.run_side_by_side(&[&preparation, &[build_step]]);
    let Some(built) = built.get() else {
        return report.skip("clippy and all tests", "the build failed");
    };

    let summary = OnceLock::new();
    report.run(&[
        Step::new("clippy", "no warning in any target", || Ok(built.warnings.iter().cloned().collect())),
        Step::new("tests", "the longest first", || {
            let verdict = selection::run(workspace, built, options, progress)?;
            summary.get_or_init(|| verdict.summary);
            Ok([verdict.failures, doc_tests()?].concat())
        }),
    ]);
    report.add_notes(summary.into_inner().unwrap_or_default());
}

fn fetch_tools() -> Result<Vec<String>, Error> {
    for script in ["scripts/clients", "scripts/providers", "scripts/resolvers", "scripts/servers"] {
        cargo::output(&mut Command::new(script))?;
    }
    Ok(Vec::new())
}

/// Runs the examples in doc comments, which nextest cannot.
fn doc_tests() -> Result<Vec<String>, Error> {
    if !doc_examples::exist()? {
        return Ok(Vec::new());
    }
    cargo::findings(cargo::cargo().args(["test", "--release", "--workspace", "--doc", "--no-fail-fast"]))
}
