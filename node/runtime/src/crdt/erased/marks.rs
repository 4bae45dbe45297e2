//! Marker files that tell the next process which index partitions hold erased data.
//!
//! A mark is durable before anything is destroyed in the log. After a crash in between, the next process rebuilds those
//! partitions before serving them.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{ErrorKind, Write};
use std::path::{Path, PathBuf};

use vigil_data_dir::STALE_INDEX_DIR;
use vigil_index_tantivy::PartitionName;

use crate::base::error::RunError;

/// The marks of a data directory.
pub(crate) struct Marks {
    dir: PathBuf,
}

impl Marks {
    /// Batch number for the running purge, which may rewrite more partitions than its batches name. Its mark is removed
    /// with theirs.
    pub(crate) const PURGE: u64 = 0;

    pub(crate) fn new(data_dir: &Path) -> Marks {
        Marks { dir: data_dir.join(STALE_INDEX_DIR) }
    }

    /// Returns the partitions that an earlier process left marked for rebuilding.
    pub(crate) fn left(&self) -> Result<BTreeSet<PartitionName>, RunError> {
        let mut partitions = BTreeSet::new();
        for path in self.files()? {
            let text = fs::read_to_string(&path).map_err(|error| RunError::file("read", &path, error))?;
            partitions.extend(text.lines().filter_map(PartitionName::parse));
        }
        Ok(partitions)
    }

    /// Removes all marks, after the index was opened without these partitions and has recorded that.
    pub(crate) fn clear(&self) -> Result<(), RunError> {
        self.files()?.iter().try_for_each(|path| remove(path))
    }

    /// Marks partitions for one batch; durable on return.
    pub(crate) fn put(&self, batch: u64, partitions: &BTreeSet<PartitionName>) -> Result<(), RunError> {
        let path = self.path(batch);
        let text: String = partitions.iter().map(|partition| format!("{partition}\n")).collect();
        let wrote = fs::create_dir_all(&self.dir).and_then(|()| {
            let mut file = File::create(&path)?;
            file.write_all(text.as_bytes())?;
            file.sync_all()?;
            vigil_os::sync_dir(&self.dir)?;
            // The directory itself may be new.
            vigil_os::sync_parent(&self.dir)
        });
        wrote.map_err(|error| RunError::file("write", &path, error))
    }

    /// Removes the marks of all batches up to `batch`, whose partitions were purged.
    pub(crate) fn take_upto(&self, batch: u64) -> Result<(), RunError> {
        let number = |path: &PathBuf| path.file_name()?.to_str()?.parse::<u64>().ok();
        self.files()?.iter().filter(|path| number(path).is_none_or(|of| of <= batch)).try_for_each(|path| remove(path))
    }

    fn path(&self, batch: u64) -> PathBuf {
        self.dir.join(batch.to_string())
    }

    fn files(&self) -> Result<Vec<PathBuf>, RunError> {
        let entries = match fs::read_dir(&self.dir) {
            Ok(entries) => entries,
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Vec::new()),
            Err(error) => return Err(RunError::file("list", &self.dir, error)),
        };
        Ok(entries.flatten().map(|entry| entry.path()).collect())
    }
}

fn remove(path: &Path) -> Result<(), RunError> {
    match fs::remove_file(path) {
        Err(error) if error.kind() != ErrorKind::NotFound => Err(RunError::file("remove", path, error)),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn marks_survive_a_restart_and_are_removed_one_by_one() {
        let dir = tempfile::tempdir().expect("a place for tests");
        let partition = |name: &str| PartitionName::parse(name).expect("a name");
        let marks = Marks::new(dir.path());
        assert_eq!(marks.left().expect("readable"), BTreeSet::new());
        marks.put(1, &[partition("2026-01-31"), partition("odd")].into()).expect("writable");
        marks.put(2, &[partition("2026-02-01")].into()).expect("writable");
        let marks = Marks::new(dir.path());
        assert_eq!(marks.left().expect("readable").len(), 3);
        marks.take_upto(1).expect("there");
        marks.take_upto(1).expect("gone already");
        assert_eq!(marks.left().expect("readable"), [partition("2026-02-01")].into());
        marks.clear().expect("writable");
        assert_eq!(marks.left().expect("readable"), BTreeSet::new());
    }
}
