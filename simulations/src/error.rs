//! The reasons why the simulator cannot run a command, a story or a scenario to its end.

use std::io;
use std::path::{Path, PathBuf};

use vigil_crdt::StoreError;

use crate::checkers::Violation;

#[derive(Debug, thiserror::Error)]
pub enum SimError {
    /// A mistake in an argument, a story or a scenario.
    #[error("{0}")]
    Invalid(String),
    /// The simulated nodes did not do what a story or a scenario waits for.
    #[error("{0}")]
    Unmet(String),
    #[error(transparent)]
    Violation(#[from] Violation),
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error("{path}: {source}")]
    File { path: PathBuf, source: io::Error },
    #[error("baseline.json: {0}")]
    Baseline(#[from] serde_json::Error),
    #[error("a thread of the simulator panicked")]
    Panicked,
    /// Another error, with the line or the scenario in which it occurred.
    #[error("{place}: {source}")]
    At { place: String, source: Box<SimError> },
}

impl SimError {
    pub fn invalid(why: impl Into<String>) -> SimError {
        SimError::Invalid(why.into())
    }

    pub(crate) fn unmet(why: impl Into<String>) -> SimError {
        SimError::Unmet(why.into())
    }

    pub(crate) fn file(path: &Path, source: io::Error) -> SimError {
        SimError::File { path: path.to_owned(), source }
    }

    pub(crate) fn at(self, place: impl Into<String>) -> SimError {
        SimError::At { place: place.into(), source: Box::new(self) }
    }
}

/// Parses a number of an argument, a story or a scenario.
pub fn number(word: &str) -> Result<u64, SimError> {
    word.parse().map_err(|_| SimError::invalid(format!("`{word}` is not a number")))
}
