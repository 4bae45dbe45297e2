//! Purges the old values of rewritten rows from all files.
//!
//! Overwriting a row leaves its old value behind: in the write-ahead log until that is deleted, in SST files until they
//! are compacted, and in the compacted files until RocksDB deletes them. This module triggers each step and verifies
//! it, because RocksDB does not report a failed compaction or a file that a reader keeps alive.

use std::collections::BTreeSet;
use std::ops::Range;
use std::path::Path;
use std::time::Duration;

use rocksdb::{DB, Error};
use vigil_crdt::engine::Table;

use crate::engine::family;
use crate::files::{self, TableFile};

/// Interval and number of polls for the deletion of files that a reader may still hold.
const POLL_INTERVAL: Duration = Duration::from_millis(20);
const POLLS_MAX: u32 = 1_500;

/// A compaction may only move a file one level down, and there are seven levels. At the lowest level the file is
/// rewritten.
const MERGES: u32 = 8;

/// File names in a store.
type Names = BTreeSet<String>;

type Keys = Range<Vec<u8>>;

/// Files that still hold old values although RocksDB reported no error.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Unpurged {
    #[error("{files} files were not rewritten; there may not be enough free space")]
    NotRewritten { files: usize },
    #[error("{} still hold old values; a backup or a long read may need them", names.join(", "))]
    NotDeleted { names: Vec<String> },
}

/// Purges the old values of the rows of `table` within `keys` from every file in `dir`. The memtables must have been
/// flushed, following a write that was not flushed before, so that the write-ahead logs from before the flush
/// (`older_logs`) are obsolete.
pub(crate) fn purge(
    database: &DB,
    dir: &Path,
    table: Table,
    keys: Vec<Keys>,
    older_logs: &Names,
) -> Result<Result<(), Unpurged>, Error> {
    let older = Names::from_iter(files::names(dir, ".sst"));
    for keys in coalesce(keys, &files::of(database, table)?) {
        let left = rewrite(database, table, &keys, &older)?;
        if left > 0 {
            return Ok(Err(Unpurged::NotRewritten { files: left }));
        }
    }
    for _ in 0..POLLS_MAX {
        // Makes RocksDB delete obsolete files now rather than later.
        database.disable_file_deletions()?;
        database.enable_file_deletions()?;
        if remaining(database, dir, &older, older_logs)?.is_empty() {
            return Ok(Ok(()));
        }
        std::thread::sleep(POLL_INTERVAL);
    }
    let left = remaining(database, dir, &older, older_logs)?;
    Ok(Err(Unpurged::NotDeleted { names: left }))
}

/// Joins ranges that have no whole file between them, so that a file with many short logs is rewritten once.
fn coalesce(mut ranges: Vec<Keys>, files: &[TableFile]) -> Vec<Keys> {
    ranges.sort_by(|a, b| a.start.cmp(&b.start));
    ranges.dedup_by(|next, kept| {
        let joins = !files.iter().any(|file| kept.end <= file.first && file.last < next.start);
        if joins && kept.end < next.end {
            kept.end.clone_from(&next.end);
        }
        joins
    });
    ranges
}

/// Compacts a range until none of the `older` files overlaps it; returns how many still do.
fn rewrite(database: &DB, table: Table, keys: &Keys, older: &Names) -> Result<usize, Error> {
    let is_left = |file: &&TableFile| file.first < keys.end && keys.start <= file.last && older.contains(&file.name);
    let mut left = 0;
    for _ in 0..MERGES {
        files::compact(database, table, &keys.start, &keys.end);
        left = files::of(database, table)?.iter().filter(is_left).count();
        if left == 0 {
            break;
        }
        // CompactRange skips upper levels whose files span the range but have no key in it, which looks like a failure
        // here. A tombstone for an unused key makes it start at the top level.
        database.delete_cf(family(database, table), [&keys.start[..], &[0]].concat())?;
    }
    Ok(left)
}

/// Returns the obsolete files that still exist.
fn remaining(database: &DB, dir: &Path, older: &Names, older_logs: &Names) -> Result<Vec<String>, Error> {
    let live: Names = files::live(database)?.into_iter().map(|file| file.name).collect();
    let sorted = files::names(dir, ".sst").into_iter().filter(|name| older.contains(name) && !live.contains(name));
    let logs = files::names(dir, ".log").into_iter().filter(|name| older_logs.contains(name));
    Ok(sorted.chain(logs).collect())
}
