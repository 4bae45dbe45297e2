//! `cargo xtask soak`: checks that real nodes converge after a long partition under load, and after many crashes.

use crate::args::Args;
use crate::error::Error;
use crate::{cargo, snapshot};

pub(crate) const HELP: &str = "\
Runs the partition and crash tests of tests/cluster for longer than the test command does.

Usage: cargo xtask soak [--seconds N]

  --seconds N   how long the partition lasts, and how long a node is killed repeatedly [default: 600]
";

/// Runs both tests. The test command runs them only for a minute and for a few rounds.
pub(crate) fn run(mut args: Args) -> Result<bool, Error> {
    let seconds: u64 = args.number("--seconds")?.unwrap_or(600);
    args.finish()?;
    let _snapshot = snapshot::enter()?;
    let vigil = cargo::build_binary("vigil")?;
    let tests = ["partition::", "crash::nothing_acknowledged"];
    let mut command = cargo::cargo();
    command.args(["test", "--release", "--workspace", "--test", "cluster", "--"]).args(tests);
    command.args(["--test-threads=1", "--nocapture"]).env("VIGIL_SOAK_SECONDS", seconds.to_string());
    cargo::succeeds(command.env("VIGIL_BIN", vigil))
}
