//! `cargo xtask fuzz`: fuzzes the parsers.

use std::process::Command;

use crate::args::Args;
use crate::cargo;
use crate::error::Error;

pub(crate) const HELP: &str = "\
Runs coverage-guided fuzzing on the parsers: no input may cause a panic, take long, or fail to round-trip.

Usage: cargo xtask fuzz [TARGET] [--seconds N]

  TARGET        a query language (vql, logql, json), an event format (syslog, cef, …), scrub, a protocol
                (loki, bulk, datadog, alertmanager, remote_write, otlp_metrics, otlp_traces), or archive
                [default: each of them]
  --seconds N   how long each target runs [default: 60]

Needs cargo-fuzz: cargo install cargo-fuzz
";

/// The manifest of the fuzz crate. Every target declared there is run.
const MANIFEST: &str = include_str!("../../../tests/fuzz/Cargo.toml");
/// Timeout for one input, in seconds. A linear-time parser needs a thousandth of that.
const TEXT_SECONDS: &str = "2";

/// Runs one target or all.
pub(crate) fn run(mut args: Args) -> Result<bool, Error> {
    let seconds: u64 = args.number("--seconds")?.unwrap_or(60);
    let chosen: Vec<&str> = match args.words()?.as_slice() {
        [] => targets().collect(),
        [name] => targets().filter(|target| target == name).collect(),
        _ => Vec::new(),
    };
    if chosen.is_empty() {
        return Err(args.usage(format!("there are the targets {}", targets().collect::<Vec<_>>().join(", "))));
    }
    for target in chosen {
        if !cargo::succeeds(&mut fuzz(target, seconds))? {
            return Ok(false);
        }
    }
    Ok(true)
}

/// The name of every `[[bin]]`.
fn targets() -> impl Iterator<Item = &'static str> {
    let programs = MANIFEST.split("[[bin]]").skip(1);
    programs.filter_map(|program| program.trim().strip_prefix("name = \"")?.split('"').next())
}

/// Builds the command without a sanitizer, which would need another compiler. The parsers have no unsafe code for it to
/// check.
fn fuzz(target: &str, seconds: u64) -> Command {
    let mut command = cargo::cargo();
    command.args(["fuzz", "run", "--fuzz-dir", "tests/fuzz", "--sanitizer", "none", target, "--"]);
    command.arg(format!("-max_total_time={seconds}"));
    command.args(["-max_len=4096", &format!("-timeout={TEXT_SECONDS}"), "-print_final_stats=1"]);
    command
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_target_is_found() {
        assert!(targets().any(|target| target == "archive"));
        assert_eq!(targets().count(), MANIFEST.matches("path = \"fuzz_targets/").count());
    }
}
