//! `cargo xtask check`: enforces the conventions of the workspace.

mod headers;
mod layers;
mod leftovers;
mod modules;
mod pure;
mod runtime;
mod scan;
mod supply;
mod test_rules;

use crate::args::Args;
use crate::error::Error;
use crate::step::{Report, Step};
use crate::workspace::Workspace;
use crate::{cargo, quick, tracked};

pub(crate) const HELP: &str = "\
Checks the conventions of the workspace. All steps run, even after a failure.

Usage: cargo xtask check [STEP…]

  fmt        rustfmt would change nothing
  headers    every .rs file begins with a `//!` comment that says what it is or does
  leftovers  Git has no empty file, and none that a tool leaves behind, such as *.profraw or *.orig
  scan       no IO, clock, randomness or unordered map in layers 0 to 3; nowhere an unbounded channel,
             an unfinished macro or a path in a home directory; no test that is turned off, and no Rust file
             that nothing compiles; no sleep in the runtime; no sleep or deadline in the tests with real processes
  layers     imports point downward, between crates and between the groups of the runtime; no engine below
             layer 4; each engine in one crate
  supply     licences, banned crates and sources of dependencies, as deny.toml states them
  clippy     no warning in any target
  tests      tests of layers 0 to 3

Without STEP, all of them. `cargo xtask check layers scan` runs two.
An unordered map in layers 0 to 3 needs `// lookup only: why` on its line or the line above.
A line of sample data that looks like a home path carries `sample data` in a comment.
A pause in a test needs the comment `nothing happens: what` on its line or the line above, and a
comparison of times needs `no deadline: why`.
";

/// Runs the named steps, or all.
pub(crate) fn run(mut args: Args) -> Result<bool, Error> {
    let names = args.words()?;
    let mut steps = source_steps();
    steps.push(Step::new("clippy", "cargo clippy, every target, warnings are errors", clippy));
    steps.push(Step::new("tests", "tests of layers 0 to 3", pure_tests));
    for name in &names {
        if !steps.iter().any(|step| step.name == name) {
            let known: Vec<&str> = steps.iter().map(|step| step.name).collect();
            return Err(args.usage(format!("there is no step `{name}`; the steps are {}", known.join(", "))));
        }
    }
    steps.retain(|step| names.is_empty() || names.iter().any(|name| name == step.name));
    let mut report = Report::new();
    report.run(&steps);
    Ok(report.finish())
}

/// The steps that only read the sources.
pub(crate) fn source_steps() -> Vec<Step<'static>> {
    vec![
        Step::new("fmt", "cargo fmt --all --check", || {
            cargo::findings(cargo::cargo().args(["fmt", "--all", "--check"]))
        }),
        Step::new("headers", "every .rs file begins with a `//!` comment", || {
            Ok(headers::findings(&tracked::text_files()?))
        }),
        Step::new("leftovers", "no files that tools leave behind", || {
            // A file that nobody has added may belong to an open editor, or receive the output of this run.
            Ok(leftovers::findings(&tracked::staged_paths()?))
        }),
        Step::new("scan", "banned words in sources", || {
            let workspace = Workspace::read()?;
            let files = tracked::text_files()?;
            let modules = modules::reached_from(workspace.members.iter().flat_map(|member| &member.roots), &files);
            Ok([scan::findings(&files, &modules, &workspace), modules::unused(&files, &modules, &workspace)].concat())
        }),
        Step::new("layers", "imports point downward, engines stay above", || {
            let mut findings = layers::findings(&Workspace::read()?);
            findings.extend(runtime::findings(&tracked::text_files()?));
            Ok(findings)
        }),
        Step::new("supply", "licences, bans and sources by deny.toml", supply::findings),
    ]
}

fn clippy() -> Result<Vec<String>, Error> {
    const CLIPPY: [&str; 7] = ["clippy", "--release", "--workspace", "--all-targets", "--", "-D", "warnings"];
    cargo::findings(cargo::cargo().args(CLIPPY))
}

fn pure_tests() -> Result<Vec<String>, Error> {
    let workspace = Workspace::read()?;
    let pure: Vec<_> = workspace.members.iter().filter(|member| member.is_pure()).collect();
    cargo::findings(&mut quick::tests(&workspace, &pure)?)
}
