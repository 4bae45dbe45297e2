//! Tracks that a node restored from a backup does not yet know which events were erased since.
//!
//! `vigil restore` leaves a file with the time up to which erasures are known. Query results and the status carry a
//! warning until the node has synced with a member, which sends erasure requests before any data.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use vigil_data_dir::{RESTORED_FILE, write_private};

use crate::base::cluster::peer_status::PeerRows;
use crate::base::worker::{Next, Outcome, Worker};

/// How often to check whether the node is in sync with a member.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// The marker file and the time up to which erasures are certainly known; `None` once in sync with a member.
#[derive(Default)]
pub(crate) struct Restored(Mutex<Option<(PathBuf, String)>>);

impl Restored {
    /// Reads the marker file of a data directory, if it has one.
    pub(crate) fn open(&self, dir: &Path) {
        let path = dir.join(RESTORED_FILE);
        let text = fs::read_to_string(&path).ok();
        *self.0.lock() = text.map(|text| (path, text.trim().to_owned()));
    }

    /// Returns the time up to which erasures are known, while later ones may be missing.
    pub(crate) fn known_until(&self) -> Option<String> {
        self.0.lock().as_ref().map(|(_, until)| until.clone())
    }

    /// Advances the time up to which erasures are known.
    pub(crate) fn move_to(&self, until: &str) {
        if let Some((path, known)) = self.0.lock().as_mut().filter(|(_, known)| known.as_str() < until) {
            until.clone_into(known);
            report(path, write_private(path, &format!("{until}\n")));
        }
    }

    /// Clears the marker: all erasures are known.
    fn forget(&self) {
        if let Some((path, _)) = self.0.lock().take() {
            report(&path, fs::remove_file(&path));
        }
    }
}

/// Logs a failed write. The information is recovered after the next start.
fn report(path: &Path, done: Result<(), impl std::fmt::Display>) {
    if let Err(error) = done {
        tracing::warn!(%error, path = %path.display(), "cannot record up to when erasures are known");
    }
}

/// Clears the restore marker once the node is in sync with a member.
pub(crate) struct ClearWhenSynced(pub(crate) Arc<PeerRows>);

impl Worker for ClearWhenSynced {
    async fn round(&mut self) -> Outcome {
        let restored = &self.0.shared.restored;
        if restored.known_until().is_none() {
            return Ok(Next::Never);
        }
        if self.0.is_in_sync_with_a_peer() {
            restored.forget();
            tracing::info!("in sync with a member: all erasures since the backup are known");
        }
        Ok(Next::After(POLL_INTERVAL))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_marker_only_moves_forward_until_it_is_cleared() {
        let dir = tempfile::tempdir().expect("a place for tests");
        let restored = Restored::default();
        restored.open(dir.path());
        assert_eq!(restored.known_until(), None);
        fs::write(dir.path().join(RESTORED_FILE), "2026-01-31T12:00:00Z\n").expect("writable");
        restored.open(dir.path());
        restored.move_to("2026-01-30T12:00:00Z");
        assert_eq!(restored.known_until().as_deref(), Some("2026-01-31T12:00:00Z"));
        restored.move_to("2026-02-01T12:00:00Z");
        restored.open(dir.path());
        assert_eq!(restored.known_until().as_deref(), Some("2026-02-01T12:00:00Z"));
        restored.forget();
        restored.open(dir.path());
        assert_eq!(restored.known_until(), None);
    }
}
