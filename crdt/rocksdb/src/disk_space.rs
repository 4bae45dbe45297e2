//! Checks whether there is enough disk space for another block.

use std::path::{Path, PathBuf};

use parking_lot::Mutex;
use vigil_crdt::CommitError;
use vigil_crdt::engine::{Op, Table};
use vigil_model::ClassSet;

/// Free bytes that even control and audit records leave, so that the store can still flush and open again.
const KEPT_FROM_RESERVE_BYTES: u64 = 8 << 20;

/// Tracks the disk usage and free space of a store.
pub(crate) struct DiskSpace {
    dir: PathBuf,
    max_disk: Option<u64>,
    min_free: u64,
    used: Mutex<Used>,
}

/// The last measured size and the bytes written since. Measuring on every write would be too expensive.
#[derive(Default)]
struct Used {
    measured: u64,
    since: u64,
}

impl DiskSpace {
    pub(crate) fn new(dir: &Path, max_disk: Option<u64>, min_free: u64) -> DiskSpace {
        let used = Mutex::new(Used { measured: disk_bytes(dir), since: 0 });
        DiskSpace { dir: dir.to_owned(), max_disk, min_free, used }
    }

    /// Checks whether a batch may be written. The limits stop events, but not the classes that every node replicates:
    /// those revoke access and erase events, and the node bounds them by its reserve.
    pub(crate) fn check_write(&self, ops: &[Op<'_>]) -> Result<(), CommitError> {
        if !ops.iter().any(Op::is_data) {
            return Ok(());
        }
        let new = ops.iter().map(|op| op.value.as_ref().map_or(0, |value| value.len() as u64)).sum();
        let is_reserved = |op: &Op<'_>| matches!(op.table, Table::Body(class) if ClassSet::ALWAYS.has(class));
        if ops.iter().filter(|op| op.is_data()).all(is_reserved) {
            return self.check_keeping(new, KEPT_FROM_RESERVE_BYTES.min(self.min_free));
        }
        self.check(new)
    }

    /// Checks whether `new` bytes may be written.
    pub(crate) fn check(&self, new: u64) -> Result<(), CommitError> {
        self.check_free(new)?;
        self.check_used(new)
    }

    /// Checks free space only, ignoring the store's size limit. For writes that rewrite existing data.
    pub(crate) fn check_free(&self, new: u64) -> Result<(), CommitError> {
        self.check_keeping(new, self.min_free)
    }

    fn check_keeping(&self, new: u64, kept: u64) -> Result<(), CommitError> {
        let Ok(disk) = rustix::fs::statvfs(&self.dir) else { return Ok(()) };
        let free = disk.f_bavail.saturating_mul(disk.f_frsize);
        if free >= kept.saturating_add(new) {
            return Ok(());
        }
        let dir = self.dir.display();
        let free = mib(free);
        let kept = mib(kept);
        Err(CommitError::Full(format!("{free} MiB are free at {dir}, and {kept} MiB are kept free; delete something")))
    }

    fn check_used(&self, new: u64) -> Result<(), CommitError> {
        let Some(max) = self.max_disk else { return Ok(()) };
        let mut used = self.used.lock();
        if used.measured + used.since + new > max {
            *used = Used { measured: disk_bytes(&self.dir), since: 0 };
        }
        if used.measured + used.since + new > max {
            let used = mib(used.measured);
            let max = mib(max);
            return Err(CommitError::Full(format!("the log uses {used} MiB of {max} MiB; raise storage.max_disk")));
        }
        used.since += new;
        Ok(())
    }
}

fn mib(bytes: u64) -> u64 {
    bytes >> 20
}

/// Returns the total size of the files in `dir`. Files deleted concurrently are not counted.
pub(crate) fn disk_bytes(dir: &Path) -> u64 {
    let Ok(entries) = std::fs::read_dir(dir) else { return 0 };
    entries
        .flatten()
        .filter_map(|entry| entry.metadata().ok())
        .filter(|file| file.is_file())
        .map(|file| file.len())
        .sum()
}
