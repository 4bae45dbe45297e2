//! Restores a data directory from a backup.

use std::fs::{self};
use std::path::{Path, PathBuf};

use ed25519_dalek::SigningKey;
use vigil_data_dir::{
    CLOSED_FILE, HOME_FILE, KEY_FILE, LAST_BACKUP_FILE, LOG_DIR, RESTORED_FILE, RESTORING_DIR, is_in_use,
};

use crate::manifest::{FileRow, Manifest};
use crate::stage::{ENCRYPTED, decrypt};
use crate::{Backup, BackupError, Verifier, files};

/// Returns whether a restore into this directory was interrupted or is still running. Earlier releases started a new
/// node next to such leftovers; that node has a log and may keep running.
pub fn is_unfinished(dir: &Path) -> bool {
    dir.join(RESTORING_DIR).is_dir() && !dir.join(LOG_DIR).join("FORMAT").is_file()
}

/// The result of a restore.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Restored {
    /// Whether the node keeps its identity.
    pub identity: bool,
    /// Number of files copied.
    pub files: usize,
    /// Number of bytes copied.
    pub bytes: u64,
}

/// Restores a backup to the data directory `to`. `key` is the node's key and its file, for a backup that lacks it.
///
/// A backup in a directory is verified before the first byte is written. One in a bucket is downloaded only once, and
/// verified meanwhile.
pub fn restore(
    backup: &Backup,
    manifest: &Manifest,
    to: &Path,
    key: Option<(&SigningKey, &Path)>,
    mut on_progress: impl FnMut(u64),
) -> Result<Restored, BackupError> {
    let key_file = key.map(|(_, file)| file);
    let leftovers = leftovers(to, manifest, key_file)?;
    if backup.bucket.is_none() {
        let damaged = Verifier::default().verify(backup, manifest, &mut on_progress)?;
        if !damaged.is_empty() {
            return Err(BackupError::Damaged(Vec::from_iter(damaged.iter().map(ToString::to_string)).join("; ")));
        }
    }
    for path in leftovers {
        fs::remove_file(&path).map_err(|error| BackupError::file("remove", &path, error))?;
    }
    let draft = to.join(RESTORING_DIR);
    files::make_dir(&draft)?;

    let identity = manifest.identity || key.is_some();
    let mut restored = Restored { identity, files: 0, bytes: 0 };
    let is_wanted = |row: &&FileRow| identity || row.path != HOME_FILE && !row.path.ends_with(ENCRYPTED);
    let mut names = Vec::new();
    for row in manifest.files.iter().filter(is_wanted) {
        let name = row.path.strip_prefix("log/").map_or_else(|| row.path.clone(), |it| format!("{RESTORING_DIR}/{it}"));
        let target = files::inside(to, &name);
        let target = target.ok_or_else(|| BackupError::Damaged(format!("{name}: it lies outside of the backup")))?;
        files::make_parent(&target)?;
        let (hash, _) = files::copy(backup.read(manifest, row)?, &backup.path.join(&row.path), &target)?;
        if hash.to_hex() != row.blake3 {
            return Err(BackupError::Damaged(format!("{}: its contents do not match the manifest", row.path)));
        }
        if let Some(((key, _), plain_name)) = key.zip(name.strip_suffix(ENCRYPTED)) {
            decrypt_file(&target, key, plain_name)?;
        }
        restored.files += 1;
        restored.bytes += row.bytes;
        on_progress(row.bytes);
        names.push(name);
    }

    if let Some(file) = key_file {
        files::copy(files::open(file)?, file, &to.join(KEY_FILE))?;
    }
    files::write(&to.join(RESTORED_FILE), format!("{}\n", manifest.made))?;
    // A restore knows no settings. The mark has no effect without `bootstrap.closed`.
    files::write(&to.join(CLOSED_FILE), "")?;
    // The URL of a bucket is no path of this machine.
    let place = backup.path.canonicalize().unwrap_or_else(|_| backup.path.clone());
    files::write(&to.join(LAST_BACKUP_FILE), format!("{}\n", place.display()))?;
    files::sync_parents(to, names.iter().map(String::as_str))?;
    let log = to.join(LOG_DIR);
    fs::rename(&draft, &log).map_err(|error| BackupError::file("name", &log, error))?;
    files::sync_dir(to)?;
    Ok(restored)
}

/// Replaces a file that is encrypted with the node's key by the file `name` beside it.
fn decrypt_file(path: &Path, key: &SigningKey, name: &str) -> Result<(), BackupError> {
    let encrypted = fs::read(path).map_err(|error| BackupError::file("read", path, error))?;
    let plain = decrypt(key, name, &encrypted);
    let plain = plain.ok_or_else(|| BackupError::Damaged(format!("{name}: the node's key does not decrypt it")))?;
    files::write(&path.with_file_name(name), plain)?;
    fs::remove_file(path).map_err(|error| BackupError::file("remove", path, error))
}

/// Returns the files left by an interrupted restore. Fails if the directory holds anything else.
fn leftovers(dir: &Path, manifest: &Manifest, key: Option<&Path>) -> Result<Vec<PathBuf>, BackupError> {
    if files::names(dir)?.iter().all(|name| name == files::LOST_AND_FOUND) {
        return Ok(Vec::new());
    }
    if is_unfinished(dir) {
        // A key may only be deleted if it is a copy of the one that will be restored.
        let here = dir.join(KEY_FILE);
        let is_copy = |key: &Path| {
            key.canonicalize().ok() != here.canonicalize().ok() && fs::read(key).ok() == fs::read(&here).ok()
        };
        let is_ours = |name: &String| {
            Path::new(name).starts_with(RESTORING_DIR)
                || (!Path::new(name).starts_with(LOG_DIR) && manifest.has(name))
                || manifest.has(&format!("{name}{ENCRYPTED}"))
                || [RESTORED_FILE, CLOSED_FILE, LAST_BACKUP_FILE].contains(&name.as_str())
                || (name == KEY_FILE && key.is_some_and(is_copy))
        };
        let names = files::below(dir)?;
        if names.iter().all(is_ours) {
            return Ok(names.iter().map(|name| dir.join(name)).collect());
        }
    }
    let more = if is_in_use(&dir.join(LOG_DIR)) { ", and a node runs on it" } else { "" };
    Err(BackupError::NotEmpty { path: dir.to_owned(), more })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_started_after_an_interrupted_restore_keeps_running() {
        let place = tempfile::tempdir().expect("a place for tests");
        let dir = place.path();
        assert!(!is_unfinished(dir));
        fs::create_dir(dir.join(RESTORING_DIR)).expect("writable");
        assert!(is_unfinished(dir));
        fs::create_dir(dir.join(LOG_DIR)).expect("writable");
        assert!(is_unfinished(dir), "a node that never wrote anything has no events to lose");
        fs::write(dir.join(LOG_DIR).join("FORMAT"), "").expect("writable");
        assert!(!is_unfinished(dir));
    }
}
