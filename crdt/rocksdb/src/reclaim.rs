//! Reclaims the disk space of removed key ranges.
//!
//! Files that contain only removed keys are deleted immediately. The rest needs a compaction, which may rewrite
//! hundreds of megabytes of live data, so it is deferred until enough has been removed, or for an hour.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use rocksdb::{DB, Error, Range, properties};
use vigil_crdt::engine::Table;

use crate::engine::family;

/// A compaction is worthwhile once 1/`SHARE` of the table, or `WORTH_BYTES`, has been removed.
const SHARE: u64 = 32;
const WORTH_BYTES: u64 = 32 << 20;
/// Tables smaller than this are compacted immediately.
const CHEAP_BYTES: u64 = 4 << 20;
/// Fewer replaced bytes are not worth a flush of all tables.
const REPLACED_BYTES_MIN: u64 = 1 << 20;
/// The same while more is being replaced, as after an upgrade.
const BACKLOG_BYTES_MIN: u64 = 64 << 20;
const WAIT_MAX: Duration = Duration::from_secs(60 * 60);

/// Removed ranges that are still in files, by table and first key.
#[derive(Default)]
pub(crate) struct Reclaimer(Mutex<BTreeMap<(Table, Vec<u8>), Waiting>>);

struct Waiting {
    until: Vec<u8>,
    since: Instant,
}

impl Reclaimer {
    /// The removal of `keys` must have been flushed. `at_once` is for stores with a disk limit: a deferred tombstone is
    /// compacted together with new rows, which needs twice the space of everything between them.
    pub(crate) fn reclaim(
        &self,
        database: &DB,
        table: Table,
        keys: std::ops::Range<&[u8]>,
        at_once: bool,
    ) -> Result<(), Error> {
        let from = keys.start;
        let until = keys.end;
        let family = family(database, table);
        // RocksDB treats the end as inclusive, and a file may end with the first row that is retained.
        let Some(last) = before(until).filter(|last| from <= last.as_slice()) else { return Ok(()) };
        database.delete_file_in_range_cf(family, from, &last)?;
        let removed: u64 = database.get_approximate_sizes_cf(family, &[Range::new(from, until)]).iter().sum();
        let all = database.property_int_value_cf(family, properties::LIVE_SST_FILES_SIZE)?.unwrap_or(0);
        let key = (table, from.to_vec());
        let since = self.0.lock().remove(&key).map_or_else(Instant::now, |waiting| waiting.since);
        if at_once || all < CHEAP_BYTES || removed >= (all / SHARE).min(WORTH_BYTES) {
            database.compact_range_cf(family, Some(from), Some(until));
        } else {
            self.0.lock().insert(key, Waiting { until: until.to_vec(), since });
        }
        Ok(())
    }

    /// Compacts the ranges that have waited long enough.
    pub(crate) fn reclaim_overdue(&self, database: &DB) {
        let mut overdue = Vec::new();
        self.0.lock().retain(|key, waiting| {
            let is_overdue = waiting.since.elapsed() >= WAIT_MAX;
            overdue.extend(is_overdue.then(|| (key.clone(), waiting.until.clone())));
            !is_overdue
        });
        for ((table, from), until) in overdue {
            database.compact_range_cf(family(database, table), Some(from), Some(until));
        }
    }
}

/// Whether to compact away `replaced` bytes of old values. Under a disk limit they must remain a small share of it.
pub(crate) fn is_worth_compacting(
    database: &DB,
    table: Table,
    replaced: u64,
    more_follows: bool,
    max_disk: Option<u64>,
) -> Result<bool, Error> {
    let all = database.property_int_value_cf(family(database, table), properties::LIVE_SST_FILES_SIZE)?.unwrap_or(0);
    let worth = if more_follows { BACKLOG_BYTES_MIN } else { (all / SHARE).clamp(REPLACED_BYTES_MIN, WORTH_BYTES) };
    Ok(replaced >= worth.min(max_disk.map_or(u64::MAX, |max| max / 256)))
}

/// Returns the preceding key of the same length.
fn before(key: &[u8]) -> Option<Vec<u8>> {
    let mut before = key.to_vec();
    for byte in before.iter_mut().rev() {
        let borrows = *byte == 0;
        *byte = byte.wrapping_sub(1);
        if !borrows {
            return Some(before);
        }
    }
    None
}
