//! `cargo xtask fuzz`: fuzzes the parsers.

use std::fs::{self, File};
use std::path::{self, Path, PathBuf};
use std::process::Command;

use crate::args::Args;
use crate::cargo;
use crate::error::Error;
use crate::out::{complain, print_line};
use crate::workspace::Workspace;

pub(crate) const HELP: &str = "\
Runs coverage-guided fuzzing on the parsers: no input may cause a panic, take long, or fail to round-trip.

Usage: cargo xtask fuzz [TARGET…] [--seconds N]

  TARGET        such as promql, syslog or remote_write; tests/fuzz/src/lib.rs lists them [default: all]
  --seconds N   how long each target runs [default: 300]
";

const WRAPPER: &str = "scripts/fuzz-wrapper";
/// A linear-time parser needs a thousandth of the timeout, which is in seconds.
const OPTIONS: [&str; 5] =
    ["-max_len=4096", "-entropic=0", "-timeout=15", "-dict=dictionary", "-artifact_prefix=findings/"];

/// Runs some targets or all.
pub(crate) fn run(mut args: Args) -> Result<bool, Error> {
    let seconds: u64 = args.number("--seconds")?.unwrap_or(300);
    let named = args.words()?;
    let fuzzer = build()?;
    let all: Vec<String> = cargo::output(&mut Command::new(&fuzzer))?.lines().map(str::to_owned).collect();
    if named.iter().any(|name| !all.contains(name)) {
        return Err(args.usage(format!("the targets are {}", all.join(", "))));
    }
    let folders = Workspace::target_directory()?.join("fuzz");
    let chosen = if named.is_empty() { all } else { named };
    let mut is_clean = true;
    for target in chosen {
        complain(&format!("    fuzzing {target} for {seconds} s"));
        for finding in fuzz(&fuzzer, &folders.join(target), seconds)? {
            print_line(&format!("see {}", finding.display()));
            is_clean = false;
        }
    }
    Ok(is_clean)
}

fn build() -> Result<PathBuf, Error> {
    let mut command = cargo::cargo();
    command.args(["build", "--release", "--features=vigil-fuzz/libfuzzer"]);
    command.env("RUSTC_WORKSPACE_WRAPPER", path::absolute(WRAPPER).map_err(Error::file(WRAPPER))?);
    cargo::build_with(&mut command, "bin", "vigil-fuzz")
}

/// Runs the target after which the folder is named, and returns the files that describe its findings.
fn fuzz(fuzzer: &Path, folder: &Path, seconds: u64) -> Result<Vec<PathBuf>, Error> {
    let findings = folder.join("findings");
    let corpus = folder.join("corpus");
    for needed in [&findings, &corpus] {
        fs::create_dir_all(needed).map_err(Error::file(needed))?;
    }
    // Earlier findings are tried again, and come back unless they are fixed.
    for earlier in files_in(&findings)? {
        fs::rename(&earlier, corpus.join(earlier.file_name().unwrap_or_default())).map_err(Error::file(&earlier))?;
    }

    let log = folder.join("log");
    let mut command = Command::new(fuzzer);
    // It reads its seeds from the sources, and then changes to the folder.
    command.current_dir("tests/fuzz").env("VIGIL_FUZZ_FOLDER", folder);
    command.args(OPTIONS).arg(format!("-max_total_time={seconds}")).args(["corpus", "seeds"]);
    command.stderr(File::create(&log).map_err(Error::file(&log))?);
    let has_finished = cargo::succeeds(&mut command)?;

    let mut files = files_in(&findings)?;
    if !has_finished {
        files.push(log);
    }
    Ok(files)
}

fn files_in(folder: &Path) -> Result<Vec<PathBuf>, Error> {
    let paths = fs::read_dir(folder).and_then(|entries| entries.map(|entry| Ok(entry?.path())).collect());
    paths.map_err(Error::file(folder))
}
