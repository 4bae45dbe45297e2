//! The answer to SIGHUP. A signal has none, so `vigil config reload` first places a request in the data directory.
//!
//! A request is an empty file, and the node answers by renaming it. Neither needs a free block on the disk.

use std::fs::File;
use std::io;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

use vigil_data_dir::RELOAD_REQUEST_PREFIX;

/// How a reload of the settings has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReloadOutcome {
    Applied,
    /// Some of the changed settings take effect only at the next start.
    NeedsRestart,
    Refused,
}

impl ReloadOutcome {
    const ALL: [ReloadOutcome; 3] = [ReloadOutcome::Applied, ReloadOutcome::NeedsRestart, ReloadOutcome::Refused];

    fn word(self) -> &'static str {
        match self {
            ReloadOutcome::Applied => "applied",
            ReloadOutcome::NeedsRestart => "needs-restart",
            ReloadOutcome::Refused => "refused",
        }
    }
}

/// One caller's wish to learn how the next reload ends.
#[derive(Debug)]
pub struct ReloadRequest(PathBuf);

impl ReloadRequest {
    /// Places a request under a number that no other caller uses.
    pub fn place(data_dir: &Path, number: u32) -> io::Result<ReloadRequest> {
        let request = ReloadRequest(data_dir.join(format!("{RELOAD_REQUEST_PREFIX}{number}")));
        // A caller that was killed may have had the same number.
        request.remove();
        File::options().write(true).create_new(true).mode(vigil_os::PRIVATE).open(&request.0)?;
        Ok(request)
    }

    /// Returns the unanswered requests. Call it before reading the settings: a later one may be about later settings.
    pub(crate) fn waiting_in(data_dir: &Path) -> Vec<ReloadRequest> {
        let entries = std::fs::read_dir(data_dir).into_iter().flatten().flatten();
        let requests = entries.filter(|entry| entry.file_name().to_string_lossy().starts_with(RELOAD_REQUEST_PREFIX));
        requests.map(|entry| entry.path()).filter(|path| path.extension().is_none()).map(ReloadRequest).collect()
    }

    pub(crate) fn answer(&self, outcome: ReloadOutcome) {
        if let Err(error) = std::fs::rename(&self.0, self.path_after(outcome)) {
            tracing::warn!(%error, "cannot report the outcome of a reload");
        }
    }

    /// Returns the node's answer, once there is one.
    pub fn outcome(&self) -> Option<ReloadOutcome> {
        ReloadOutcome::ALL.into_iter().find(|outcome| self.path_after(*outcome).is_file())
    }

    /// Removes the request or its answer. An empty file that stays does no harm.
    pub fn remove(&self) {
        let _ = std::fs::remove_file(&self.0);
        for outcome in ReloadOutcome::ALL {
            let _ = std::fs::remove_file(self.path_after(outcome));
        }
    }

    fn path_after(&self, outcome: ReloadOutcome) -> PathBuf {
        self.0.with_extension(outcome.word())
    }
}
