//! Lists the backups in a directory.

use std::path::{Path, PathBuf};

use super::manifest::{FILE, Manifest};
use super::{BackupError, Stamp, files};

/// A backup found on disk.
#[derive(Debug)]
pub struct Backup {
    pub path: PathBuf,
    /// The manifest, or the error from reading it.
    pub manifest: Result<Manifest, BackupError>,
}

/// Returns the backups in `dir`, oldest first, or `dir` itself if it is a backup.
pub fn list(dir: &Path) -> Result<Vec<Backup>, BackupError> {
    if dir.join(FILE).is_file() {
        return Ok(vec![open(dir.to_owned())]);
    }
    let stamped = files::names(dir)?.into_iter().filter(|name| Stamp::parse(name).is_some());
    Ok(stamped.map(|name| open(dir.join(name))).collect())
}

fn open(path: PathBuf) -> Backup {
    let manifest = Manifest::load(&path);
    Backup { path, manifest }
}
