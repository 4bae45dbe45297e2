//! Writes a backup into a temporary directory, which is renamed only once it is complete and verified.
//!
//! The files of events and models are immutable, so those that an earlier backup in the directory has (by hash and
//! length) are hard-linked.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};

use ed25519_dalek::SigningKey;
use vigil_model::{Hash, Timestamp};

use super::list::list;
use super::manifest::{FileRow, Manifest};
use super::{BackupError, Stamp, files};
use crate::base::data_dir::{LOG_DIR, MODELS_DIR};

/// How many names a backup tries, each a millisecond earlier than the last.
const NAMES_TRIED_MAX: i64 = 1_000;

/// Progress of the running backup, readable from other threads.
#[derive(Debug, Default)]
pub(crate) struct Progress {
    /// Total number of files.
    pub(crate) files: AtomicU64,
    /// Number of files done.
    pub(crate) files_done: AtomicU64,
    /// Total number of bytes.
    pub(crate) bytes: AtomicU64,
    /// Number of bytes done.
    pub(crate) bytes_done: AtomicU64,
}

/// A file to back up besides the log.
#[derive(Clone, Debug)]
pub(crate) struct Extra {
    /// Source path.
    pub(crate) from: PathBuf,
    /// File name in the backup.
    pub(crate) name: &'static str,
}

/// A backup to write.
#[derive(Debug)]
pub(crate) struct Job<'a> {
    /// An immutable checkpoint of the log.
    pub(crate) log: &'a Path,
    /// The node's directory of model files, which may be missing.
    pub(crate) models: &'a Path,
    /// Additional files; missing ones are skipped.
    pub(crate) extras: Vec<Extra>,
    /// The directory that holds the backups.
    pub(crate) dest: &'a Path,
    /// The last backup of this same store, or the one that it was restored from. Other backups may be from a store that
    /// diverged before a restore and used the same names for different files.
    pub(crate) previous: Option<PathBuf>,
    /// The start time, which names this backup.
    pub(crate) began: Timestamp,
    /// The manifest, to which the files are added.
    pub(crate) manifest: Manifest,
    /// The node's key, which signs the manifest.
    pub(crate) key: &'a SigningKey,
}

/// A completed backup.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Written {
    /// Directory of the backup.
    pub(crate) path: PathBuf,
    pub(crate) manifest: Manifest,
    /// Bytes that no earlier backup had.
    pub(crate) new_bytes: u64,
    /// Log files whose contents differ from the previous backup. These files are immutable, so one of the two copies is
    /// damaged.
    pub(crate) changed: Vec<String>,
}

/// The immutable files of earlier backups, by hash and length.
type Earlier = BTreeMap<(String, u64), PathBuf>;

impl Job<'_> {
    /// Writes the backup, after removing the leftovers of interrupted ones.
    pub(crate) fn write(mut self, progress: &Progress) -> Result<Written, BackupError> {
        files::make_dir(self.dest)?;
        let ours = format!(".part-{}-", self.manifest.node);
        for name in files::names(self.dest)?.iter().filter(|name| name.starts_with(&ours)) {
            files::remove_dir(&self.dest.join(name))?;
        }
        let part = self.dest.join(format!("{ours}{}", Stamp::of(self.began).as_str()));
        let new_bytes = self.write_files(&part, progress).inspect_err(|_| {
            // Report the original error; the next backup removes whatever remains.
            let _ = files::remove_dir(&part);
        })?;
        let path = give_name(&part, self.began)?;
        files::sync_dir(self.dest)?;
        let previous = self.previous.and_then(|previous| Manifest::load(&previous).ok());
        let changed = previous.map_or_else(Vec::new, |previous| changed(&previous, &self.manifest));
        Ok(Written { path, manifest: self.manifest, new_bytes, changed })
    }

    fn write_files(&mut self, part: &Path, progress: &Progress) -> Result<u64, BackupError> {
        files::make_dir(&part.join(LOG_DIR))?;
        let earlier = earlier(self.dest)?;
        let log = files::below(self.log)?;
        let work: Vec<(PathBuf, String)> =
            log.into_iter().map(|name| (self.log.join(&name), format!("{LOG_DIR}/{name}"))).collect();
        self.announce(&work, progress);
        // They come first, as close to the checkpoint as possible.
        let mut new_bytes = self.write_models(part, &earlier)?;
        for (from, path) in work {
            let (row, known) = place(&from, &part.join(&path), path, &earlier)?;
            progress.files_done.fetch_add(1, Ordering::Relaxed);
            progress.bytes_done.fetch_add(row.bytes, Ordering::Relaxed);
            new_bytes += if known { 0 } else { row.bytes };
            self.manifest.files.push(row);
        }
        for extra in self.extras.iter().filter(|extra| extra.from.is_file()) {
            let row = copied(&extra.from, &part.join(extra.name), extra.name.to_owned())?;
            new_bytes += row.bytes;
            self.manifest.files.push(row);
        }
        self.manifest.files.sort_by(|a, b| a.path.cmp(&b.path));
        files::sync_dir(&part.join(LOG_DIR))?;
        self.manifest.save(part, self.key)?;
        Ok(new_bytes)
    }

    /// Returns the bytes that no earlier backup had.
    fn write_models(&mut self, part: &Path, earlier: &Earlier) -> Result<u64, BackupError> {
        let mut names = files::names(self.models)?;
        // A complete file is named by its hash alone.
        names.retain(|name| Hash::from_hex(name).is_some());
        if names.is_empty() {
            return Ok(0);
        }
        let dir = part.join(MODELS_DIR);
        files::make_dir(&dir)?;
        let mut new_bytes = 0;
        for name in names {
            let from = self.models.join(&name);
            match place(&from, &dir.join(&name), format!("{MODELS_DIR}/{name}"), earlier) {
                Ok((row, known)) => {
                    new_bytes += if known { 0 } else { row.bytes };
                    self.manifest.files.push(row);
                }
                // The model was deleted meanwhile, and nothing of it was written.
                Err(_) if matches!(from.try_exists(), Ok(false)) && !dir.join(&name).is_file() => {}
                Err(error) => return Err(error),
            }
        }
        files::sync_dir(&dir)?;
        Ok(new_bytes)
    }

    fn announce(&self, work: &[(PathBuf, String)], progress: &Progress) {
        let bytes = work.iter().filter_map(|(from, _)| fs::metadata(from).ok()).map(|data| data.len()).sum();
        progress.files.store(work.len() as u64, Ordering::Relaxed);
        progress.bytes.store(bytes, Ordering::Relaxed);
    }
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
fn earlier(dest: &Path) -> Result<Earlier, BackupError> {
    let mut earlier = Earlier::new();
    for backup in list(dest)? {
        // Skip backups whose manifest is unreadable.
        let Ok(manifest) = &backup.manifest else { continue };
        for file in manifest.files.iter().filter(|file| is_immutable(&file.path)) {
            let Some(path) = files::inside(&backup.path, &file.path) else { continue };
            earlier.insert((file.blake3.clone(), file.bytes), path);
        }
    }
    Ok(earlier)
}

/// RocksDB writes an SST file once and never changes it; its other files are small and grow.
fn is_sorted_file(path: &str) -> bool {
    path.ends_with(".sst")
}

/// The file of a model is only ever replaced as a whole.
fn is_immutable(path: &str) -> bool {
    is_sorted_file(path) || Path::new(path).starts_with(MODELS_DIR)
}

/// Adds a file to a backup. Also returns whether an earlier backup has it.
fn place(from: &Path, to: &Path, path: String, earlier: &Earlier) -> Result<(FileRow, bool), BackupError> {
    if !is_immutable(&path) {
        return Ok((copied(from, to, path)?, false));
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
    Ok((row, known.is_some()))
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
    let (hash, bytes) = files::copy(from, to)?;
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
            fs::create_dir_all(part.join(LOG_DIR)).expect("writable");
            give_name(&part, Timestamp::from_millis(5)).expect("a name is free")
        });
        assert_eq!(names, ["19700101T000000.005Z", "19700101T000000.004Z"].map(|name| dest.path().join(name)));
    }
}
