//! Verifies a backup against its manifest.

use std::collections::BTreeMap;
use std::fmt;
use std::fs::Metadata;
use std::path::{Path, PathBuf};

use vigil_model::Hash;

use super::manifest::{FILE, FileRow, HASH_FILE, Manifest};
use super::{BackupError, files};

/// A file that does not match the manifest.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Damage {
    /// Path relative to the backup.
    pub file: String,
    /// What is wrong with it.
    pub why: String,
}

impl fmt::Display for Damage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.file, self.why)
    }
}

/// Verifies backups, reading a file that several share only once.
#[derive(Debug, Default)]
pub struct Verifier {
    seen: BTreeMap<(u64, u64), (Hash, u64)>,
}

impl Verifier {
    /// Reads every file in the manifest, and returns those that do not match and those that it does not list.
    /// `on_progress` receives the size of each checked file.
    pub fn verify(
        &mut self,
        dir: &Path,
        manifest: &Manifest,
        mut on_progress: impl FnMut(u64),
    ) -> Result<Vec<Damage>, BackupError> {
        let mut damaged = Vec::new();
        for row in &manifest.files {
            if let Some(why) = self.fault(dir, row) {
                damaged.push(Damage { file: row.path.clone(), why });
            }
            on_progress(row.bytes);
        }
        let named = |name: &String| {
            name == FILE
                || name == HASH_FILE
                || manifest.files.binary_search_by(|row| row.path.as_str().cmp(name)).is_ok()
        };
        let unlisted = files::below(dir)?.into_iter().filter(|name| !named(name));
        damaged.extend(unlisted.map(|file| Damage { file, why: "the manifest does not name it".to_owned() }));
        Ok(damaged)
    }

    fn fault(&mut self, dir: &Path, row: &FileRow) -> Option<String> {
        let Some(path) = files::inside(dir, &row.path) else { return Some("it lies outside of the backup".to_owned()) };
        match self.hash(&path) {
            Err(BackupError::File { source, .. }) => Some(format!("cannot be read: {source}")),
            Err(error) => Some(error.to_string()),
            Ok((_, bytes)) if bytes != row.bytes => Some(format!("has {bytes} bytes, the manifest says {}", row.bytes)),
            Ok((hash, _)) if hash.to_hex() != row.blake3 => Some("its contents do not match the manifest".to_owned()),
            Ok(_) => None,
        }
    }

    fn hash(&mut self, path: &Path) -> Result<(Hash, u64), BackupError> {
        let data = std::fs::symlink_metadata(path).map_err(|error| BackupError::file("read", path, error))?;
        if !data.is_file() {
            let error = std::io::Error::other("it is not a regular file");
            return Err(BackupError::file("read", path, error));
        }
        let place = place(&data);
        if let Some(seen) = self.seen.get(&place) {
            return Ok(*seen);
        }
        let read = files::hash(path)?;
        self.seen.insert(place, read);
        Ok(read)
    }
}

/// Records beside a backup what a verification found, so that the node stops counting on a damaged one.
pub fn note_verified(dir: &Path, damaged: &[Damage]) -> std::io::Result<()> {
    let note = note_of(&dir.canonicalize()?);
    match damaged.first() {
        Some(first) => std::fs::write(note, format!("{first}\n")),
        None if note.is_file() => std::fs::remove_file(note),
        None => Ok(()),
    }
}

/// Returns the damage that the last verification of a backup found.
pub(crate) fn known_damage(dir: &Path) -> Option<String> {
    std::fs::read_to_string(note_of(dir)).ok().map(|text| text.trim_end().to_owned())
}

/// The note is outside the backup, which must hold only what its manifest lists.
pub(crate) fn note_of(dir: &Path) -> PathBuf {
    dir.with_file_name(format!(".damaged-{}", dir.file_name().unwrap_or_default().to_string_lossy()))
}

/// Returns the device and inode, which all hard links of a file share.
fn place(data: &Metadata) -> (u64, u64) {
    use std::os::unix::fs::MetadataExt;
    (data.dev(), data.ino())
}
