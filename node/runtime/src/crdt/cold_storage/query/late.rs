//! Notices the bodies that reach the disk after a query has taken its view of the data.
//!
//! The query does not see them there, and asks no member for what is in cold storage. Unless it goes on reading them
//! from cold storage, it reads them from nowhere. The same holds for a body that arrives between two pages.

use std::collections::BTreeMap;
use std::ops::Range;

use vigil_crdt::{LogStore, StoreError};
use vigil_model::{BlockRef, Class, LogNumber};

use crate::base::follower::LogFollower;

/// The bodies of one class that have arrived after a local sequence number, for headers that were there before.
pub(super) struct LateBodies {
    class: Class,
    follower: LogFollower,
    /// One span for each log. It may include other bodies, which only costs a download.
    spans: BTreeMap<LogNumber, Range<u64>>,
    /// Set if the local sequence could not be read, so that any body may be late.
    is_unknown: bool,
}

impl LateBodies {
    pub(super) fn after(local_seq: u64, class: Class) -> LateBodies {
        LateBodies { class, follower: LogFollower::after(local_seq), spans: BTreeMap::new(), is_unknown: false }
    }

    /// Takes in all arrivals up to now. Call it after asking the store whether it has a body, so that none is
    /// overlooked.
    pub(super) fn catch_up(&mut self, store: &dyn LogStore) {
        if let Err(error) = self.read_arrivals(store) {
            tracing::warn!(%error, "cannot tell which bodies have just arrived; reading cold storage instead");
            self.is_unknown = true;
        }
    }

    /// Whether a body of these blocks may be late.
    pub(super) fn touches(&self, log: LogNumber, seqs: Range<u64>) -> bool {
        self.is_unknown || self.spans.get(&log).is_some_and(|span| span.start < seqs.end && seqs.start < span.end)
    }

    fn read_arrivals(&mut self, store: &dyn LogStore) -> Result<(), StoreError> {
        let end = store.last_local_seq();
        while let Some(entries) = self.follower.next_blocks(store, end)? {
            for entry in entries.iter().filter(|entry| entry.backfill) {
                // The entry itself omits a body that has been dropped again.
                if store.arrived_at(entry.local_seq)?.has(self.class) {
                    self.add(entry.block);
                }
            }
        }
        Ok(())
    }

    fn add(&mut self, BlockRef { log, seq }: BlockRef) {
        let span = self.spans.entry(log).or_insert(seq..seq + 1);
        span.start = span.start.min(seq);
        span.end = span.end.max(seq + 1);
    }
}
