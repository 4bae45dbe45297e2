//! Runs Prometheus's PromQL tests from a checkout: `conformance CHECKOUT [NAME…]`.
//!
//! It prints each failure, then the cases passed in each file. Names such as `functions` select files.

#[path = "../tests/harness/mod.rs"]
#[expect(unused_imports, reason = "the crate's own tests use more of it")]
mod harness;

use std::error::Error;
use std::fs;
use std::io::{Write, stdout};
use std::path::Path;
use std::process::ExitCode;

use vigil_promql::NameRemoval;

const TEST_FOLDER: &str = "promql/promqltest/testdata";

fn main() -> Result<ExitCode, Box<dyn Error>> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let (checkout, selected) = arguments.split_first().ok_or("usage: conformance CHECKOUT [NAME…]")?;
    let folder = Path::new(checkout).join(TEST_FOLDER);
    let names = if selected.is_empty() { names_in(&folder)? } else { selected.to_vec() };

    let mut out = stdout().lock();
    let mut scores = Vec::new();
    for name in &names {
        let path = folder.join(format!("{name}.test"));
        let script = fs::read_to_string(&path).map_err(|error| format!("{}: {error}", path.display()))?;
        // Prometheus runs these files with its feature `promql-delayed-name-removal`.
        let score = harness::run(&script, NameRemoval::Delayed);
        if !score.report.is_empty() {
            writeln!(out, "== {name}\n{}", score.report)?;
        }
        scores.push(score);
    }
    for (name, score) in names.iter().zip(&scores) {
        writeln!(out, "{name:<24}{:>5} / {}", score.passed, score.total)?;
    }
    let passed: usize = scores.iter().map(|score| score.passed).sum();
    let total: usize = scores.iter().map(|score| score.total).sum();
    writeln!(out, "{:<24}{passed:>5} / {total}", "all")?;
    Ok(if total > 0 && passed == total { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Returns the sorted names of the test files, without their extension.
fn names_in(folder: &Path) -> Result<Vec<String>, Box<dyn Error>> {
    let mut names = Vec::new();
    for entry in fs::read_dir(folder).map_err(|error| format!("{}: {error}", folder.display()))? {
        names.extend(entry?.file_name().to_string_lossy().strip_suffix(".test").map(str::to_owned));
    }
    names.sort();
    Ok(names)
}
