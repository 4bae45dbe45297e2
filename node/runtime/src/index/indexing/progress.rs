//! How far the index has got, as its thread reports it for the node's status.

use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::Mutex;
use vigil_backend::IndexStatus;

/// Written only by the indexing worker.
pub(crate) struct IndexProgress {
    /// The local sequence number up to which everything is indexed.
    pub(super) indexed: AtomicU64,
    /// Number of index partitions.
    pub(super) partitions: AtomicU64,
    /// Why indexing has stopped; empty while it runs.
    pub(super) problem: Mutex<String>,
    /// Progress of a rebuild; 100 while there is none.
    pub(super) rebuilt_percent: AtomicU64,
    /// How often the index, or a part of it, was rebuilt from the first block of the log on.
    pub(super) rebuilds: AtomicU64,
}

impl IndexProgress {
    pub(crate) fn new(indexed: u64, partitions: u64) -> IndexProgress {
        IndexProgress {
            indexed: AtomicU64::new(indexed),
            partitions: AtomicU64::new(partitions),
            problem: Mutex::default(),
            rebuilt_percent: AtomicU64::new(100),
            rebuilds: AtomicU64::new(0),
        }
    }

    /// `lag_bytes` is the size of the in-memory buffer.
    pub(crate) fn status(&self, lag_bytes: u64) -> IndexStatus {
        IndexStatus {
            local_seq: self.indexed.load(Ordering::Relaxed),
            lag_bytes,
            rebuilds: self.rebuilds.load(Ordering::Relaxed),
            partitions: self.partitions.load(Ordering::Relaxed),
        }
    }

    pub(crate) fn warnings(&self) -> Vec<String> {
        let mut warnings = Vec::new();
        let problem = self.problem.lock().clone();
        if !problem.is_empty() {
            warnings.push(format!("the index does not follow the log: {problem}; retrying automatically"));
        }
        let percent = self.rebuilt_percent.load(Ordering::Relaxed);
        if percent < 100 {
            warnings.push(format!(
                "index: rebuilding, {percent} %; answers are exact, and slow where they read the log instead"
            ));
        }
        warnings
    }
}
