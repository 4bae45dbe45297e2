//! Errors that prevent a task from running, with messages that say what to do.

use std::fmt;
use std::io;
use std::path::PathBuf;

/// Why a verb could not be run. A check that ran and found problems is not an error.
#[derive(Debug)]
pub(crate) enum Error {
    /// The command line is invalid.
    Usage {
        /// What is wrong with it.
        what: String,
        /// The verb, or empty when the verb itself is unknown.
        verb: String,
    },
    /// A program did not start.
    Start { program: String, cause: io::Error },
    /// A required program ran and failed.
    Failed {
        /// The command line.
        command: String,
    },
    /// `cargo metadata` returned unexpected output.
    Metadata(String),
    /// A file could not be read or written.
    File { path: PathBuf, cause: io::Error },
    /// Cargo built no binary of this name.
    NoBinary(String),
    /// The program or this machine is unfit for a release.
    Unfit(String),
    /// The workspace has no crate with this name or in this folder.
    NoCrate(String),
    /// The environment names no directory for caches.
    NoCache,
    /// nextest returned an unexpected list or report.
    Report(String),
}

impl Error {
    /// Returns 2 for a usage error, otherwise 1.
    pub(crate) fn exit_code(&self) -> u8 {
        if matches!(self, Error::Usage { .. }) { 2 } else { 1 }
    }

    /// For `map_err` on file access.
    pub(crate) fn file(path: impl Into<PathBuf>) -> impl FnOnce(io::Error) -> Error {
        let path = path.into();
        move |cause| Error::File { path, cause }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Error::Usage { what, verb } if verb.is_empty() => write!(f, "{what}; see `cargo xtask --help`"),
            Error::Usage { what, verb } => write!(f, "{what}; see `cargo xtask {verb} --help`"),
            Error::Start { program, cause } => {
                write!(f, "cannot start `{program}`: {cause}; install it or put it on PATH")
            }
            Error::Failed { command } => write!(f, "`{command}` failed; its own output above says why"),
            Error::Metadata(what) => write!(f, "cannot use the output of `cargo metadata`: {what}"),
            Error::Report(what) => write!(f, "cannot use the output of nextest: {what}"),
            Error::NoCache => write!(f, "there is no directory for caches; set HOME or XDG_CACHE_HOME"),
            Error::File { path, cause } => write!(f, "cannot access {}: {cause}", path.display()),
            Error::Unfit(why) => write!(f, "cannot make the packages: {why}"),
            Error::NoCrate(word) => {
                write!(f, "there is no crate `{word}`; name one like `vigil-query` or `index/query`")
            }
            Error::NoBinary(name) => {
                write!(f, "the workspace builds no binary `{name}`; its crate needs src/main.rs or src/bin/{name}.rs")
            }
        }
    }
}
