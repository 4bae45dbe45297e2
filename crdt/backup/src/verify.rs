//! Verifies a backup against its manifest.

use std::collections::BTreeMap;
use std::fmt;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use vigil_model::Hash;

use crate::manifest::{FILE, FileRow, HASH_FILE, Manifest};
use crate::{Backup, BackupError, files};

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
    seen: BTreeMap<Content, (Hash, u64)>,
}

/// Identifies the bytes that the files of several backups share.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Content {
    Inode { device: u64, inode: u64 },
    Objects { node: String, hash: String },
}

impl Verifier {
    /// Reads every file in the manifest, and returns those that do not match and those that it does not list.
    /// `on_progress` receives the size of each checked file.
    pub fn verify(
        &mut self,
        backup: &Backup,
        manifest: &Manifest,
        mut on_progress: impl FnMut(u64),
    ) -> Result<Vec<Damage>, BackupError> {
        let mut damaged = Vec::new();
        for row in &manifest.files {
            if let Some(why) = self.fault(backup, manifest, row)? {
                damaged.push(Damage { file: row.path.clone(), why });
            }
            on_progress(row.bytes);
        }
        if backup.bucket.is_some() {
            return Ok(damaged);
        }
        let named = |name: &String| {
            name == FILE
                || name == HASH_FILE
                || manifest.files.binary_search_by(|row| row.path.as_str().cmp(name)).is_ok()
        };
        let unlisted = files::below(&backup.path)?.into_iter().filter(|name| !named(name));
        damaged.extend(unlisted.map(|file| Damage { file, why: "the manifest does not name it".to_owned() }));
        Ok(damaged)
    }

    /// Fails only if a bucket cannot be reached, which is no damage.
    fn fault(&mut self, backup: &Backup, manifest: &Manifest, row: &FileRow) -> Result<Option<String>, BackupError> {
        let Some(path) = files::inside(&backup.path, &row.path) else {
            return Ok(Some("it lies outside of the backup".to_owned()));
        };
        Ok(match self.hash(backup, manifest, row, &path) {
            Err(BackupError::File { source, .. }) => Some(format!("cannot be read: {source}")),
            Err(error) => return Err(error),
            Ok((_, bytes)) if bytes != row.bytes => Some(format!("has {bytes} bytes, the manifest says {}", row.bytes)),
            Ok((hash, _)) if hash.to_hex() != row.blake3 => Some("its contents do not match the manifest".to_owned()),
            Ok(_) => None,
        })
    }

    fn hash(
        &mut self,
        backup: &Backup,
        manifest: &Manifest,
        row: &FileRow,
        path: &Path,
    ) -> Result<(Hash, u64), BackupError> {
        let content = match backup.bucket {
            Some(_) => Content::Objects { node: manifest.node.clone(), hash: row.blake3.clone() },
            None => inode_of(path)?,
        };
        if let Some(seen) = self.seen.get(&content) {
            return Ok(*seen);
        }
        let read = files::hash_of(backup.read(manifest, row)?, path)?;
        self.seen.insert(content, read);
        Ok(read)
    }
}

fn inode_of(path: &Path) -> Result<Content, BackupError> {
    let data = std::fs::symlink_metadata(path).map_err(|error| BackupError::file("read", path, error))?;
    if !data.is_file() {
        return Err(BackupError::file("read", path, std::io::Error::other("it is not a regular file")));
    }
    Ok(Content::Inode { device: data.dev(), inode: data.ino() })
}
