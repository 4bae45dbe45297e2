//! Encrypts the bodies written before encryption was enabled.
//!
//! Bodies are rewritten in small batches, with other writes in between. Finally the older files are compacted away;
//! only then is no plaintext left. A node that stops earlier starts over and quickly skips what is done.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use vigil_crdt::{CommitError, LogStore};
use vigil_crdt_rocksdb::RocksStore;
use vigil_encryption::{EncryptionError, mark_fully_encrypted};
use vigil_model::{Backoff, Class};

use super::subsystem::EncryptionProgress;
use crate::base::shared::Shared;
use crate::base::subsystem::Tasks;
use crate::base::wait::Attempts;
use crate::base::worker::{BlockingWorker, Next, Outcome, Plan};

/// Maximum time by which a pause delays shutdown, except during a compaction.
const SLICE: Duration = Duration::from_millis(250);
/// Delay before a retry, doubled after each further failure: a failure may force the store to reopen.
const RETRY: Backoff = Backoff::doubling(Duration::from_secs(60), Duration::from_secs(24 * 60 * 60));

/// Why an attempt to encrypt the older bodies failed.
#[derive(Debug, thiserror::Error)]
enum MigrationError {
    #[error(transparent)]
    Store(#[from] CommitError),
    /// The key file does not say yet that all bodies are encrypted.
    #[error(transparent)]
    NotRecorded(#[from] EncryptionError),
}

/// Encrypts existing plaintext bodies.
pub(crate) struct BodyEncryptor {
    pub(crate) store: Arc<RocksStore>,
    pub(crate) dir: PathBuf,
}

struct Migration {
    encryptor: BodyEncryptor,
    shared: Arc<Shared>,
    progress: Arc<EncryptionProgress>,
}

impl BlockingWorker for Migration {
    fn round(&mut self) -> Outcome {
        if let Err(why) = self.encryptor.run(&self.shared, &self.progress) {
            self.progress.set(format!("on, but not of all that was there before: {why}"));
            return Err(why.into());
        }
        Ok(Next::Never)
    }
}

impl BodyEncryptor {
    pub(super) fn start(self, progress: Arc<EncryptionProgress>, tasks: &mut Tasks) {
        let migration = Migration { encryptor: self, shared: tasks.shared.clone(), progress };
        tasks.blocking_worker(Plan::new("encryption").retry(RETRY).long_rounds(), migration);
    }

    /// Makes one attempt, to completion or until the node stops.
    fn run(&self, shared: &Shared, progress: &EncryptionProgress) -> Result<(), MigrationError> {
        let mut passed = 0;
        let mut damaged = 0;
        let mut sound = Vec::new();
        for class in Class::ALL {
            let found = self.class(class, &mut passed, shared, progress)?;
            damaged += found;
            // A damaged file cannot be compacted: every attempt would fail.
            sound.extend((found == 0).then_some(class));
        }
        if !shared.is_stopping() {
            progress.set("on, older files are being replaced");
        }
        for class in sound {
            if shared.is_stopping() {
                return Ok(());
            }
            self.store.purge_class(class)?;
        }
        if damaged > 0 {
            tracing::warn!(damaged, "some older bodies are damaged: their files stay unchanged until the next start");
            let text = format!("on, but files with {damaged} damaged bodies are plain still: vigil audit verify");
            progress.set(text);
            return Ok(());
        }
        mark_fully_encrypted(&self.dir)?;
        tracing::info!("all bodies are encrypted");
        progress.set("on");
        Ok(())
    }

    /// Encrypts the bodies of a class and returns how many are damaged.
    fn class(
        &self,
        class: Class,
        passed: &mut u64,
        shared: &Shared,
        progress: &EncryptionProgress,
    ) -> Result<u64, CommitError> {
        let mut from = Some(Vec::new());
        let mut damaged = 0;
        while let Some(key) = from
            && !shared.is_stopping()
        {
            let began = Instant::now();
            let step = self.store.encrypt_some(class, &key)?;
            *passed += step.passed;
            damaged += step.damaged;
            from = step.next;
            // Every block is visited once per class.
            let all = self.store.stats().blocks.max(1) * Class::ALL.len() as u64;
            progress.set(format!("on, {} % of what was there before", (*passed * 100 / all).min(99)));
            // Yield to other writers for as long as they were blocked.
            Attempts::every(SLICE).within(began.elapsed()).until_blocking(|| shared.is_stopping());
        }
        Ok(damaged)
    }
}
