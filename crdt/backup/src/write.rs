//! Copies a staged backup to its directory or bucket, where it gets its name only once it is complete and verified.
//!
//! The files of events and models are immutable. Those that an earlier backup has (by hash and length) are shared with it.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};

use ed25519_dalek::SigningKey;
use vigil_data_dir::MODELS_DIR;
use vigil_model::{Hash, Timestamp};

use crate::bucket::{self, Bucket};
use crate::manifest::{FileRow, Manifest};
use crate::{Backup, BackupError, Stamp, Stores, files};

/// How many names a backup tries, each a millisecond earlier than the last.
const NAMES_TRIED_MAX: i64 = 1_000;

/// Progress of the running backup, readable from other threads.
#[derive(Debug, Default)]
pub struct Progress {
    /// Total number of files.
    pub files: AtomicU64,
    /// Number of files done.
    pub files_done: AtomicU64,
    /// Total number of bytes.
    pub bytes: AtomicU64,
    /// Number of bytes done.
    pub bytes_done: AtomicU64,
}

/// A backup to write.
pub struct Job<'a> {
    /// The directory with all its files, which no longer change.
    pub stage: &'a Path,
    pub stores: &'a Stores,
    /// The directory or bucket that holds the backups.
    pub dest: &'a Path,
    /// The last backup of this same store, or the one that it was restored from. Other backups may be from a store that
    /// diverged before a restore and used the same names for different files.
    pub previous: Option<PathBuf>,
    /// The start time, which names this backup.
    pub began: Timestamp,
    /// The manifest, to which the files are added.
    pub manifest: Manifest,
    /// The node's key, which signs the manifest.
    pub key: &'a SigningKey,
}

/// A completed backup.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Written {
    /// The directory or URL of the backup.
    pub path: PathBuf,
    pub manifest: Manifest,
    /// Bytes that no earlier backup had.
    pub new_bytes: u64,
    /// Log files whose contents differ from the previous backup. These files are immutable, so one of the two copies is
    /// damaged.
    pub changed: Vec<String>,
}

/// The immutable files of earlier backups, by hash and length.
type Earlier = BTreeMap<(String, u64), PathBuf>;

impl Job<'_> {
    pub fn write(mut self, progress: &Progress) -> Result<Written, BackupError> {
        let names = files::below(self.stage)?;
        let length = |name: &String| fs::metadata(self.stage.join(name)).map_or(0, |data| data.len());
        progress.files.store(names.len() as u64, Ordering::Relaxed);
        progress.bytes.store(names.iter().map(length).sum(), Ordering::Relaxed);
        let (path, new_bytes) = match self.stores.bucket(self.dest)? {
            Some(bucket) => self.upload(&bucket, names, progress)?,
            None => self.write_directory(names, progress)?,
        };
        let previous = self.previous.and_then(|previous| self.stores.open(&previous).and_then(|it| it.manifest).ok());
        let changed = previous.map_or_else(Vec::new, |previous| changed(&previous, &self.manifest));
        Ok(Written { path, manifest: self.manifest, new_bytes, changed })
    }

    /// Lists each file in the manifest once `add` has added it. Returns the bytes that no earlier backup had.
    fn add_files(
        &mut self,
        names: Vec<String>,
        progress: &Progress,
        mut add: impl FnMut(&Path, String) -> Result<(FileRow, Novelty), BackupError>,
    ) -> Result<u64, BackupError> {
        let mut new_bytes = 0;
        for name in names {
            let (row, novelty) = add(&self.stage.join(&name), name)?;
            progress.files_done.fetch_add(1, Ordering::Relaxed);
            progress.bytes_done.fetch_add(row.bytes, Ordering::Relaxed);
            new_bytes += if novelty == Novelty::New { row.bytes } else { 0 };
            self.manifest.files.push(row);
        }
        Ok(new_bytes)
    }

    /// Removes the leftovers of interrupted backups first.
    fn write_directory(&mut self, names: Vec<String>, progress: &Progress) -> Result<(PathBuf, u64), BackupError> {
        files::make_dir(self.dest)?;
        let ours = format!(".part-{}-", self.manifest.node);
        for name in files::names(self.dest)?.iter().filter(|name| name.starts_with(&ours)) {
            files::remove_dir(&self.dest.join(name))?;
        }
        let part = self.dest.join(format!("{ours}{}", Stamp::of(self.began).as_str()));
        let new_bytes = self.write_files(&part, names, progress).inspect_err(|_| {
            // Report the original error; the next backup removes whatever remains.
            let _ = files::remove_dir(&part);
        })?;
        let path = give_name(&part, self.began)?;
        files::sync_dir(self.dest)?;
        Ok((path, new_bytes))
    }

    fn write_files(&mut self, part: &Path, names: Vec<String>, progress: &Progress) -> Result<u64, BackupError> {
        let earlier = earlier(&self.stores.list(self.dest)?);
        let new_bytes = self.add_files(names, progress, |from, name| place(from, &part.join(&name), name, &earlier))?;
        for (name, text) in self.manifest.sign(self.key) {
            files::write(&part.join(name), text)?;
        }
        files::sync_parents(part, self.manifest.files.iter().map(|row| row.path.as_str()))?;
        Ok(new_bytes)
    }

    fn upload(
        &mut self,
        bucket: &Bucket,
        names: Vec<String>,
        progress: &Progress,
    ) -> Result<(PathBuf, u64), BackupError> {
        let node = self.manifest.node.clone();
        let stored = bucket.pieces_of(&node)?;
        let new_bytes = self.add_files(names, progress, |from, path| {
            let (hash, bytes) = files::hash(from)?;
            let row = FileRow { path, bytes, blake3: hash.to_hex() };
            // A damaged object would otherwise spoil every later backup, while pruning deletes the sound ones.
            let is_shared = bucket::has_file(&stored, &node, &row)
                && files::hash_of(bucket.download(&node, &row), from)? == (hash, bytes);
            if is_shared {
                return Ok((row, Novelty::Shared));
            }
            bucket.upload(&node, &row, from)?;
            Ok((row, Novelty::New))
        })?;

        let stamp = free_name(&bucket.backups()?, self.began, &node);
        for (name, text) in self.manifest.sign(self.key) {
            bucket.put(&format!("{}/{name}", stamp.as_str()), text.as_bytes())?;
        }
        Ok((self.dest.join(stamp.as_str()), new_bytes))
    }
}

/// Names a backup in a bucket. Members that share one may begin together, and cannot claim a name atomically, so each
/// takes the milliseconds from its id.
fn free_name(taken: &BTreeSet<String>, began: Timestamp, node: &str) -> Stamp {
    let of_node = node.bytes().fold(0, |sum, byte| (sum * 31 + i64::from(byte)) % 1_000);
    let first = began.plus_millis(-(began.millis() - of_node).rem_euclid(1_000));
    let mut names = (0..).map(|seconds| Stamp::of(first.plus_millis(seconds * 1_000)));
    names.find(|name| !taken.contains(name.as_str())).expect("only some names are taken")
}

/// Whether an earlier backup has a file.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Novelty {
    New,
    Shared,
}

/// Renames a finished backup. Members that share a directory may have begun in the same millisecond.
fn give_name(part: &Path, began: Timestamp) -> Result<PathBuf, BackupError> {
    let mut attempt = 1;
    loop {
        let path = part.with_file_name(Stamp::of(began.plus_millis(1 - attempt)).as_str());
        match fs::rename(part, &path) {
            Ok(()) => return Ok(path),
            Err(_) if path.is_dir() && attempt < NAMES_TRIED_MAX => attempt += 1,
            Err(error) => return Err(BackupError::file("name", &path, error)),
        }
    }
}

/// Returns the SST files that the previous backup has with the same name and length but different contents.
fn changed(previous: &Manifest, made: &Manifest) -> Vec<String> {
    let sorted = previous.files.iter().filter(|file| is_sorted_file(&file.path));
    let before: BTreeMap<_, _> = sorted.map(|file| ((&file.path, file.bytes), &file.blake3)).collect();
    let differs = |file: &&FileRow| before.get(&(&file.path, file.bytes)).is_some_and(|hash| **hash != file.blake3);
    made.files.iter().filter(differs).map(|file| file.path.clone()).collect()
}

/// Collects the immutable files of the existing backups.
fn earlier(backups: &[Backup]) -> Earlier {
    let mut earlier = Earlier::new();
    for backup in backups {
        // Skip backups whose manifest is unreadable.
        let Ok(manifest) = &backup.manifest else { continue };
        for file in manifest.files.iter().filter(|file| is_immutable(&file.path)) {
            let Some(path) = files::inside(&backup.path, &file.path) else { continue };
            earlier.insert((file.blake3.clone(), file.bytes), path);
        }
    }
    earlier
}

/// RocksDB writes an SST file once and never changes it; its other files are small and grow.
fn is_sorted_file(path: &str) -> bool {
    path.ends_with(".sst")
}

/// The file of a model is only ever replaced as a whole.
fn is_immutable(path: &str) -> bool {
    is_sorted_file(path) || Path::new(path).starts_with(MODELS_DIR)
}

/// Adds a file to a backup in a directory.
fn place(from: &Path, to: &Path, path: String, earlier: &Earlier) -> Result<(FileRow, Novelty), BackupError> {
    files::make_parent(to)?;
    if !is_immutable(&path) {
        return Ok((copied(from, to, path)?, Novelty::New));
    }
    let (hash, bytes) = files::hash(from)?;
    let row = FileRow { path, bytes, blake3: hash.to_hex() };
    let known = earlier.get(&(row.blake3.clone(), bytes));
    // On the log's file system, a hard link is the file itself.
    let linked = fs::hard_link(from, to).is_ok() || known.is_some_and(|known| share(known, to, &hash));
    if !linked {
        let copy = copied(from, to, row.path.clone())?;
        if copy != row {
            return Err(BackupError::Torn(to.to_owned()));
        }
    }
    Ok((row, if known.is_some() { Novelty::Shared } else { Novelty::New }))
}

/// Hard-links a file from an earlier backup, if it is still intact.
fn share(known: &Path, to: &Path, hash: &Hash) -> bool {
    if fs::hard_link(known, to).is_err() {
        return false;
    }
    let sound = files::hash(to).is_ok_and(|(found, _)| found == *hash);
    if !sound {
        tracing::warn!(file = %known.display(), "a file of an earlier backup is damaged: that backup cannot be \
            restored");
        // If the link remains, the following copy fails and reports it.
        let _ = fs::remove_file(to);
    }
    sound
}

/// Copies a file and verifies the copy by reading it back.
fn copied(from: &Path, to: &Path, path: String) -> Result<FileRow, BackupError> {
    let (hash, bytes) = files::copy(files::open(from)?, from, to)?;
    if files::hash(to)? != (hash, bytes) {
        return Err(BackupError::Torn(to.to_owned()));
    }
    Ok(FileRow { path, bytes, blake3: hash.to_hex() })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn backups_that_began_in_the_same_millisecond_get_different_names() {
        let dest = tempfile::tempdir().expect("a place for tests");
        let names = [".part-a", ".part-b"].map(|part| {
            let part = dest.path().join(part);
            fs::create_dir_all(part.join("log")).expect("writable");
            give_name(&part, Timestamp::from_millis(5)).expect("a name is free")
        });
        assert_eq!(names, ["19700101T000000.005Z", "19700101T000000.004Z"].map(|name| dest.path().join(name)));
    }
}
