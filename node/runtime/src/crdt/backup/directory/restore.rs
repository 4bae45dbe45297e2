//! Restores a data directory from a backup.

use std::fs::{self};
use std::path::{Path, PathBuf};

use super::manifest::Manifest;
use super::{BackupError, HOME_FILE, KEY_FILE, LAST_FILE, Verifier, files};
use crate::base::data_dir::{CLOSED_FILE, LOG_DIR, MODELS_DIR, RESTORED_FILE, is_in_use};

/// Directory of the log until it is fully restored. A node refuses to start while it exists, because it would start as
/// a new node.
const UNFINISHED: &str = "log.restoring";

/// Returns whether a restore into this directory was interrupted or is still running. Earlier releases started a new
/// node next to such leftovers; that node has a log and may keep running.
pub fn is_unfinished(dir: &Path) -> bool {
    dir.join(UNFINISHED).is_dir() && !dir.join(LOG_DIR).join("FORMAT").is_file()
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

/// Restores the backup in `from` to the data directory `to`. Verifies everything before writing the first byte. `key`
/// is a file with the node's key, for a backup that lacks it.
pub fn restore(
    from: &Path,
    manifest: &Manifest,
    to: &Path,
    key: Option<&Path>,
    mut on_progress: impl FnMut(u64),
) -> Result<Restored, BackupError> {
    let leftovers = leftovers(to, manifest, key)?;
    let damaged = Verifier::default().verify(from, manifest, &mut on_progress)?;
    if !damaged.is_empty() {
        let named: Vec<String> = damaged.iter().map(ToString::to_string).collect();
        return Err(BackupError::Damaged(named.join("; ")));
    }
    for path in leftovers {
        fs::remove_file(&path).map_err(|error| BackupError::file("remove", &path, error))?;
    }
    files::make_dir(to)?;
    let draft = to.join(UNFINISHED);
    files::make_dir(&draft)?;
    let models = to.join(MODELS_DIR);
    files::make_dir(&models)?;
    let identity = manifest.identity || key.is_some();
    let mut restored = Restored { identity, files: 0, bytes: 0 };
    for row in manifest.files.iter().filter(|row| identity || row.path != HOME_FILE) {
        let source = files::inside(from, &row.path).expect("it was verified");
        let target = match row.path.strip_prefix("log/") {
            Some(name) => draft.join(name),
            None => to.join(&row.path),
        };
        let (hash, _) = files::copy(&source, &target)?;
        if hash.to_hex() != row.blake3 {
            return Err(BackupError::Torn(target));
        }
        restored.files += 1;
        restored.bytes += row.bytes;
        on_progress(row.bytes);
    }
    if let Some(key) = key {
        files::copy(key, &to.join(KEY_FILE))?;
    }
    files::write(&to.join(RESTORED_FILE), &format!("{}\n", manifest.made))?;
    // A restore knows no settings. The mark has no effect without `bootstrap.closed`.
    files::write(&to.join(CLOSED_FILE), "")?;
    let backup = from.canonicalize().map_err(|error| BackupError::file("read", from, error))?;
    files::write(&to.join(LAST_FILE), &format!("{}\n", backup.display()))?;
    files::sync_dir(&models)?;
    files::sync_dir(&draft)?;
    let log = to.join(LOG_DIR);
    fs::rename(&draft, &log).map_err(|error| BackupError::file("name", &log, error))?;
    files::sync_dir(to)?;
    Ok(restored)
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
            Path::new(name).starts_with(UNFINISHED)
                || (!Path::new(name).starts_with(LOG_DIR) && manifest.has(name))
                || [RESTORED_FILE, CLOSED_FILE, LAST_FILE].contains(&name.as_str())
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
        fs::create_dir(dir.join(UNFINISHED)).expect("writable");
        assert!(is_unfinished(dir));
        fs::create_dir(dir.join(LOG_DIR)).expect("writable");
        assert!(is_unfinished(dir), "a node that never wrote anything has no events to lose");
        fs::write(dir.join(LOG_DIR).join("FORMAT"), "").expect("writable");
        assert!(!is_unfinished(dir));
    }
}
