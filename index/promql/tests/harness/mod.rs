//! Runs scripts in the format of Prometheus's PromQL tests: `load`, `clear`, `eval` and `expect`.
//!
//! Vigil words its errors and annotations itself, so any error will do, and annotations are compared by kind.

mod annotations;
mod check;
mod notation;
mod script;
mod store;

use std::fmt::Write;

use vigil_promql::{NameRemoval, Options};

pub(crate) use check::same_series;
pub(crate) use store::MemoryStore;

use self::script::Command;

/// A script that cannot be read, or a result that differs from the expected one.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(crate) struct Mismatch(String);

type Result<T> = std::result::Result<T, Mismatch>;

/// The outcome of a script.
#[derive(Debug, Default)]
pub(crate) struct Score {
    pub(crate) passed: usize,
    /// The number of `eval` commands.
    pub(crate) total: usize,
    /// A description of each failure, with its line.
    pub(crate) report: String,
}

/// Runs all commands of a script. If data cannot be loaded, the cases fail until the next `clear`.
pub(crate) fn run(text: &str, name_removal: NameRemoval) -> Score {
    let mut score = Score::default();
    let mut store = MemoryStore::default();
    let mut is_loaded = true;
    for block in script::blocks(text) {
        let is_case = block.head.starts_with("eval");
        let outcome = block.parse().and_then(|command| match command {
            Command::Clear => {
                store = MemoryStore::default();
                is_loaded = true;
                Ok(())
            }
            Command::Load(load) => store.load(&load),
            Command::Eval(_) if !is_loaded => Err(Mismatch("its data could not be loaded".to_owned())),
            Command::Eval(case) => check::case(&case, &store, Options { name_removal, ..Options::default() }),
        });
        score.total += usize::from(is_case);
        match outcome {
            Ok(()) => score.passed += usize::from(is_case),
            Err(mismatch) => {
                is_loaded &= is_case;
                writeln!(score.report, "line {}: {}\n    {mismatch}", block.line, block.head).expect("a string grows");
            }
        }
    }
    score
}

fn invalid(what: &str, text: &str) -> Mismatch {
    Mismatch(format!("invalid {what}: {text}"))
}
