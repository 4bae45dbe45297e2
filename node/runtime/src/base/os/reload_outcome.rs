//! The answer to SIGHUP. A signal has none, so the node leaves it in its data directory for `vigil config reload`.

use std::io::{self, ErrorKind};
use std::path::Path;

use super::files::write_private;

const FILE: &str = "reload-outcome";

/// How a reload of the settings has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReloadOutcome {
    Applied,
    /// Some of the changed settings take effect only at the next start.
    NeedsRestart,
    Refused,
}

impl ReloadOutcome {
    fn word(self) -> &'static str {
        match self {
            ReloadOutcome::Applied => "applied",
            ReloadOutcome::NeedsRestart => "needs-restart",
            ReloadOutcome::Refused => "refused",
        }
    }

    pub(crate) fn leave_in(self, data_dir: &Path) {
        if let Err(error) = write_private(&data_dir.join(FILE), self.word()) {
            tracing::warn!(%error, "cannot report the outcome of a reload");
        }
    }

    /// Removes and returns the outcome that a node has left, if any.
    pub fn take_from(data_dir: &Path) -> io::Result<Option<ReloadOutcome>> {
        let path = data_dir.join(FILE);
        let word = match std::fs::read_to_string(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound && data_dir.is_dir() => return Ok(None),
            read => read?,
        };
        std::fs::remove_file(&path)?;
        let all = [ReloadOutcome::Applied, ReloadOutcome::NeedsRestart, ReloadOutcome::Refused];
        Ok(all.into_iter().find(|outcome| outcome.word() == word))
    }
}
