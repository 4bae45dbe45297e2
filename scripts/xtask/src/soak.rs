//! `cargo xtask soak`: runs the chaos test for longer, and with another seed.

use crate::args::Args;
use crate::error::Error;
use crate::{cargo, snapshot};

pub(crate) const HELP: &str = "\
Runs the chaos test of tests/cluster for longer than the test command does, and with another seed.

Usage: cargo xtask soak [--seconds N] [--seed N]

  --seconds N   how long new rounds of all faults begin, up to 1800 [default: 600]
  --seed N      decides the order of the faults and whom they hit [default: a new one]
";

/// The test counts its batches with one query, whose rows are limited.
const SECONDS_MAX: u64 = 1_800;

pub(crate) fn run(mut args: Args) -> Result<bool, Error> {
    let seconds: u64 = args.number("--seconds")?.unwrap_or(600).min(SECONDS_MAX);
    let seed: u64 = args.number("--seed")?.unwrap_or_else(|| std::process::id().into());
    args.finish()?;
    let _snapshot = snapshot::enter()?;
    let vigil = cargo::build_binary("vigil")?;
    let mut command = cargo::cargo();
    command.args(["test", "--release", "--workspace", "--test", "cluster", "--", "chaos::", "--nocapture"]);
    command.env("VIGIL_SOAK_SEED", seed.to_string()).env("VIGIL_SOAK_SECONDS", seconds.to_string());
    cargo::succeeds(command.env("VIGIL_BIN", vigil))
}
