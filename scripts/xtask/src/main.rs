//! `cargo xtask`: the single entry point for developer automation.

mod args;
mod bench;
mod cargo;
mod check;
mod dist;
mod doc_examples;
mod error;
mod fuzz;
mod golden;
mod nextest;
mod out;
mod quick;
mod sim;
mod snapshot;
mod soak;
mod source;
mod step;
mod suite;
mod tracked;
mod workspace;

use std::process::ExitCode;

use crate::args::Args;
use crate::error::Error;

const HELP: &str = "\
Development tasks for Vigil.

Usage: cargo xtask <verb> [options]

  build    Build the program: quickly and unoptimised while you edit, or for real use
  check    Formatting, lints, layers, headers, bans, licences, tests of layers 0 to 3
  test     Everything: check, simulations, the tests of the whole workspace; or quickly one crate's tests
  sim      Simulate nodes under a virtual clock with a failing disk, seed by seed
  bench    Benchmark a node against the project's performance targets
  soak     Run real nodes under load through random faults, for ten minutes
  fuzz     Run coverage-guided fuzzing on the parsers
  dist     Build the files of a release: tarball, Debian package, image, wheel, SBOM
  golden   Update the expected output inside tests, and list the changed files

`cargo xtask <verb> --help` explains a verb. Exit codes: 0 ok, 1 something failed, 2 usage.
";

fn main() -> ExitCode {
    match run(std::env::args().skip(1).collect()) {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            out::complain(&format!("error: {error}"));
            ExitCode::from(error.exit_code())
        }
    }
}

/// The function that runs a verb with its arguments.
type Act = fn(Args) -> Result<bool, Error>;

/// Runs one verb. `Ok(false)` means that it ran and found problems.
fn run(mut words: Vec<String>) -> Result<bool, Error> {
    if words.is_empty() || matches!(words[0].as_str(), "help" | "--help" | "-h") {
        out::print_line(HELP.trim_end());
        return Ok(true);
    }
    let verb = words.remove(0);
    let (help, act): (&str, Act) = match verb.as_str() {
        "build" => (quick::HELP, quick::run),
        "check" => (check::HELP, check::run),
        "test" => (suite::HELP, suite::run),
        "sim" => (sim::HELP, sim::run),
        "bench" => (bench::HELP, bench::run),
        "soak" => (soak::HELP, soak::run),
        "fuzz" => (fuzz::HELP, fuzz::run),
        "dist" => (dist::HELP, dist::run),
        "golden" => (golden::HELP, golden::run),
        _ => return Err(Error::Usage { what: format!("there is no verb `{verb}`"), verb: String::new() }),
    };
    if words.iter().any(|word| matches!(word.as_str(), "--help" | "-h")) {
        out::print_line(help.trim_end());
        return Ok(true);
    }
    let args = Args::new(&verb, words);
    cargo::enter_workspace()?;
    act(args)
}
