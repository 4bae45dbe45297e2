//! Measures the size of the data directory.

use std::collections::BTreeMap;
use std::fs::{self, DirEntry, Metadata};
use std::io;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use parking_lot::Mutex;
use vigil_model::Timestamp;

use crate::{CHECKPOINT_DIR, SERIES_DIR};

/// The checkpoints of a backup, of the repair of a file, and of a rebuild.
const LINK_DIRS: [&str; 3] = [CHECKPOINT_DIR, "log.repair", "log.reading"];

/// An index partition in which no file was created or removed for this long is not being written.
const QUIET: Duration = Duration::from_secs(60 * 60);

/// Sizes of quiet index partitions, each with the modification time of its directory.
type Partitions = BTreeMap<PathBuf, (SystemTime, u64)>;

/// Remembers the sizes of index partitions: every day adds one, and the size is checked every second.
#[derive(Default)]
pub struct DiskUsage {
    known: Mutex<Partitions>,
}

impl DiskUsage {
    /// Returns the total size of the files in a data directory. Files deleted in the meantime count as zero.
    pub fn measure(&self, data_dir: &Path, now: Timestamp) -> u64 {
        let now = SystemTime::UNIX_EPOCH + Duration::from_nanos(now.0.try_into().unwrap_or(0));
        let mut known = self.known.lock();
        let before = std::mem::take(&mut *known);
        let size = |(entry, data): (DirEntry, Metadata)| match entry.file_name() == "index" && data.is_dir() {
            true => partitions_size(&before, &mut known, &entry.path(), now),
            false => size(&entry, &data),
        };
        entries(data_dir).map(size).sum()
    }
}

/// The folders of the series index are remembered like partitions.
fn partitions_size(before: &Partitions, known: &mut Partitions, dir: &Path, now: SystemTime) -> u64 {
    let size = |(entry, data): (DirEntry, Metadata)| match entry.file_name() == SERIES_DIR && data.is_dir() {
        true => partitions_size(before, known, &entry.path(), now),
        false => partition_size(before, known, &entry, &data, now),
    };
    entries(dir).map(size).sum()
}

fn partition_size(
    before: &Partitions,
    known: &mut Partitions,
    entry: &DirEntry,
    data: &Metadata,
    now: SystemTime,
) -> u64 {
    let is_quiet = |modified: &SystemTime| now.duration_since(*modified).is_ok_and(|age| age >= QUIET);
    let Some(modified) = data.modified().ok().filter(is_quiet) else { return size(entry, data) };
    let unchanged = before.get(&entry.path()).filter(|(time, _)| *time == modified);
    let complete = unchanged.map_or_else(|| files_size(&entry.path()), |(_, bytes)| Ok(*bytes));
    let Ok(bytes) = complete else { return size(entry, data) };
    known.insert(entry.path(), (modified, bytes));
    bytes
}

/// Unlike [`size`], fails if anything is unreadable.
fn files_size(dir: &Path) -> io::Result<u64> {
    fs::read_dir(dir)?.map(|entry| Ok(entry?.metadata()?.len())).sum()
}

fn entries(dir: &Path) -> impl Iterator<Item = (DirEntry, Metadata)> + use<> {
    let entries = fs::read_dir(dir).into_iter().flatten().flatten();
    entries.filter_map(|entry| entry.metadata().ok().map(|data| (entry, data)))
}

fn size(entry: &DirEntry, data: &Metadata) -> u64 {
    match data.is_dir() {
        // Checkpoint files are hard links to files already counted, or are deleted soon.
        true if LINK_DIRS.iter().any(|name| entry.file_name() == *name) => 0,
        true => entries(&entry.path()).map(|(entry, data)| size(&entry, &data)).sum(),
        false => data.len(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_quiet_index_partitions_are_not_measured_again() {
        measures_only_what_is_not_quiet("index/2026-01-01", "index/2026-01-02");
        measures_only_what_is_not_quiet("index/series/00000", "index/series/00001");
    }

    fn measures_only_what_is_not_quiet(old: &str, new: &str) {
        let place = tempfile::tempdir().expect("a place for tests");
        let [log, old, new] = ["log", old, new].map(|dir| place.path().join(dir));
        let write = |dir: &Path, name: &str, bytes: usize| {
            fs::create_dir_all(dir).expect("writable");
            fs::write(dir.join(name), vec![0; bytes]).expect("writable");
        };
        [&log, &old, &new].iter().for_each(|dir| write(dir, "file", 1));
        for dir in [&log, &old] {
            fs::File::open(dir).and_then(|dir| dir.set_modified(SystemTime::UNIX_EPOCH)).expect("writable");
        }
        let usage = DiskUsage::default();
        assert_eq!(usage.measure(place.path(), Timestamp(0).plus(QUIET)), 3);
        [(&log, 10), (&old, 100), (&new, 1_000)].iter().for_each(|(dir, bytes)| write(dir, "file", *bytes));
        assert_eq!(usage.measure(place.path(), Timestamp(0).plus(QUIET)), 1_011);
        write(&old, "another", 10_000);
        assert_eq!(usage.measure(place.path(), Timestamp(0).plus(QUIET)), 11_110);
    }
}
