//! Keeps the bookmark of each machine and subscription in a file of its own, so that a batch writes only a few bytes.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fs, io};

use serde::{Deserialize, Serialize};
use tokio::sync::{Mutex, OwnedMutexGuard};
use tokio::task::spawn_blocking;
use vigil_os::Durability;
use vigil_wef::MachineKey;

/// Number of locks, and so of batches that can be stored at once.
const LOCKS: usize = 1_024;

/// The bookmarks of all sources. It outlasts a change of settings, during which two listeners may serve one machine.
pub(crate) struct Bookmarks {
    directory: PathBuf,
    locks: Vec<Arc<Mutex<()>>>,
}

/// The file of one machine and subscription.
pub(super) struct BookmarkFile {
    path: PathBuf,
    lock: Arc<Mutex<()>>,
}

/// The content of a file.
#[derive(Serialize, Deserialize)]
pub(super) struct Saved {
    /// Lets an operator find the files of a machine.
    pub(super) machine: String,
    pub(super) bookmark: String,
    /// When a heartbeat was last stored together with a bookmark, in nanoseconds since 1970.
    pub(super) heartbeat_ns: i64,
    /// The fingerprint of the last batch, which the machine repeats if the acknowledgement was lost.
    #[serde(default)]
    pub(super) batch: Option<String>,
}

/// What a file holds.
pub(super) enum Found {
    Nothing,
    Damaged,
    Saved(Saved),
}

/// A file of bookmarks is not accessible.
#[derive(Debug, thiserror::Error)]
#[error("{}: {source}", path.display())]
pub(super) struct FileError {
    path: PathBuf,
    source: io::Error,
}

impl Bookmarks {
    pub(crate) fn new(directory: &Path) -> Bookmarks {
        Bookmarks { directory: directory.to_owned(), locks: (0..LOCKS).map(|_| Arc::default()).collect() }
    }

    pub(super) fn file(&self, source: &str, machine: &MachineKey, subscription: &str) -> BookmarkFile {
        // The subject says its own length, so the two cannot run into each other.
        let hash = blake3::Hasher::new().update(&machine.subject).update(machine.name.as_bytes()).finalize();
        let name = format!("{source}.bookmarks/{}.{subscription}.json", &hash.to_hex()[..32]);
        let [low, high, ..] = *blake3::hash(name.as_bytes()).as_bytes();
        let lock = &self.locks[usize::from(u16::from_le_bytes([low, high])) % LOCKS];
        BookmarkFile { path: self.directory.join(name), lock: Arc::clone(lock) }
    }
}

impl BookmarkFile {
    /// Waits until no other message of this machine and subscription is being stored. A writer must hold the result.
    pub(super) async fn lock(&self) -> OwnedMutexGuard<()> {
        Arc::clone(&self.lock).lock_owned().await
    }

    pub(super) async fn read(&self) -> Result<Found, FileError> {
        self.access(|path| match fs::read(path) {
            Ok(bytes) => Ok(serde_json::from_slice(&bytes).map_or(Found::Damaged, Found::Saved)),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Found::Nothing),
            Err(error) => Err(error),
        })
        .await
    }

    /// Returns once the bookmark would survive a power cut.
    pub(super) async fn write(&self, saved: Saved) -> Result<(), FileError> {
        self.access(move |path| {
            if let Some(directory) = path.parent()
                && !directory.try_exists()?
            {
                fs::create_dir_all(directory)?;
                directory.ancestors().take(2).try_for_each(vigil_os::sync_parent)?;
            }
            vigil_os::replace(path, &serde_json::to_vec(&saved)?, vigil_os::PRIVATE, Durability::Durable)
        })
        .await
    }

    async fn access<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Path) -> io::Result<T> + Send + 'static,
    ) -> Result<T, FileError> {
        let path = self.path.clone();
        let outcome = spawn_blocking(move || work(&path)).await.unwrap_or_else(|error| Err(error.into()));
        outcome.map_err(|source| FileError { path: self.path.clone(), source })
    }
}
