//! Finds backups, and reads and deletes them wherever they are.

use std::collections::BTreeSet;
use std::fs;
use std::io::{ErrorKind, Read};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use vigil_client::Outbound;
use vigil_crdt_object_store::S3;

use crate::bucket::{self, Bucket, is_in_bucket};
use crate::manifest::{BYTES_MAX, FILE, FileRow, HASH_FILE, Manifest};
use crate::{BackupError, Damage, Stamp, files};

/// What it takes to reach a directory or a bucket of backups. Every method blocks.
#[derive(Clone)]
pub struct Stores {
    s3: S3,
    outbound: Outbound,
}

/// A backup that was found.
pub struct Backup {
    /// Its directory, or its URL.
    pub path: PathBuf,
    /// The manifest, or the error from reading it.
    pub manifest: Result<Manifest, BackupError>,
    pub(crate) bucket: Option<Arc<Bucket>>,
}

impl Stores {
    pub fn new(s3: &S3, outbound: &Outbound) -> Stores {
        Stores { s3: s3.clone(), outbound: outbound.clone() }
    }

    /// Whether a backup is known to be gone or damaged. For a directory, that takes no reading.
    pub fn is_lost(&self, path: &Path) -> bool {
        let has_note = || note_of(path).1.is_file();
        if !is_in_bucket(path) {
            return !path.is_dir() || has_note();
        }
        // A bucket that cannot be reached has not lost it.
        self.open(path).is_ok_and(|backup| backup.manifest.is_err() || matches!(backup.known_damage(), Ok(Some(_))))
    }

    /// Returns `None` for a directory.
    pub(crate) fn bucket(&self, place: &Path) -> Result<Option<Arc<Bucket>>, BackupError> {
        is_in_bucket(place).then(|| Bucket::open(place, &self.s3, &self.outbound).map(Arc::new)).transpose()
    }

    /// Returns the backups in a place, oldest first, or the place itself if it is a backup.
    pub fn list(&self, place: &Path) -> Result<Vec<Backup>, BackupError> {
        let is_named_like_backup = Stamp::parse(&name_of(place)).is_some();
        if place.join(FILE).is_file() || is_in_bucket(place) && is_named_like_backup {
            return Ok(vec![self.open(place)?]);
        }
        let bucket = self.bucket(place)?;
        let names = match &bucket {
            Some(bucket) => Vec::from_iter(bucket.backups()?),
            None => files::names(place)?.into_iter().filter(|name| Stamp::parse(name).is_some()).collect(),
        };
        names.iter().map(|name| Backup::open(place.join(name), bucket.clone())).collect()
    }

    /// Opens one backup. Fails only if its bucket cannot be reached.
    pub fn open(&self, backup: &Path) -> Result<Backup, BackupError> {
        Backup::open(backup.to_owned(), self.bucket(backup.parent().unwrap_or(backup))?)
    }

    /// Deletes those of a node's files in a bucket that none of its backups has. In a directory, each backup has its own
    /// links.
    pub fn delete_unused_files(&self, place: &Path, node: &str) -> Result<(), BackupError> {
        let Some(bucket) = self.bucket(place)? else { return Ok(()) };
        let mut used = BTreeSet::new();
        for backup in self.list(place)? {
            let manifest = match backup.manifest {
                Ok(manifest) => manifest,
                // Another member has just deleted it.
                Err(BackupError::File { .. }) => continue,
                // It may be one of this node's, made by a newer release.
                Err(error) => return Err(error),
            };
            used.extend(
                manifest.files.iter().flat_map(|row| bucket::pieces(&manifest.node, row)).map(|(name, _)| name),
            );
        }
        bucket.pieces_of(node)?.keys().filter(|name| !used.contains(*name)).try_for_each(|name| bucket.remove(name))
    }
}

fn name_of(path: &Path) -> String {
    path.file_name().unwrap_or_default().to_string_lossy().into_owned()
}

/// Returns the name and the path of the note of a verification. It lies beside the backup, which must hold only what its
/// manifest lists.
fn note_of(backup: &Path) -> (String, PathBuf) {
    let path = backup.canonicalize().unwrap_or_else(|_| backup.to_owned());
    let name = format!(".damaged-{}", name_of(&path));
    let file = path.with_file_name(&name);
    (name, file)
}

impl Backup {
    fn open(path: PathBuf, bucket: Option<Arc<Bucket>>) -> Result<Backup, BackupError> {
        let read = |name: &str| {
            let file = path.join(name);
            let Some(bucket) = &bucket else {
                let mut text = Vec::new();
                let read = files::open(&file)?.take(BYTES_MAX + 1).read_to_end(&mut text);
                return read.map(|_| text).map_err(|error| BackupError::file("read", &file, error));
            };
            let text = bucket.get(&format!("{}/{name}", name_of(&path)), BYTES_MAX)?;
            text.ok_or_else(|| BackupError::file("read", &file, ErrorKind::NotFound.into()))
        };
        let hash = match read(HASH_FILE) {
            Err(BackupError::File { .. }) => Vec::new(),
            hash => hash?,
        };
        match read(FILE).and_then(|text| Manifest::parse(&path, &text, &hash)) {
            Err(error @ BackupError::Bucket { .. }) => Err(error),
            manifest => Ok(Backup { path, manifest, bucket }),
        }
    }

    /// Returns a reader of one of the files that its manifest lists.
    pub(crate) fn read(&self, manifest: &Manifest, row: &FileRow) -> Result<Box<dyn Read + '_>, BackupError> {
        Ok(match &self.bucket {
            Some(bucket) => Box::new(bucket.download(&manifest.node, row)),
            None => Box::new(files::open(&self.path.join(&row.path))?),
        })
    }

    /// Returns the first file that is missing or has the wrong length. It reads no file's content.
    pub fn lost_file<'m>(&self, manifest: &'m Manifest) -> Result<Option<&'m str>, BackupError> {
        let listing = self.bucket.as_ref().map(|bucket| bucket.pieces_of(&manifest.node)).transpose()?;
        let length = |file: &FileRow| Some(fs::metadata(files::inside(&self.path, &file.path)?).ok()?.len());
        let is_there = |file: &FileRow| match &listing {
            Some(listing) => bucket::has_file(listing, &manifest.node, file),
            None => length(file) == Some(file.bytes),
        };
        Ok(manifest.files.iter().find(|file| !is_there(file)).map(|file| file.path.as_str()))
    }

    /// Records what a verification found, so that the node stops counting on a damaged backup.
    pub fn note_verified(&self, damaged: &[Damage]) -> Result<(), BackupError> {
        let (name, file) = note_of(&self.path);
        let on_disk = match (&self.bucket, damaged.first()) {
            (Some(bucket), Some(first)) => return bucket.put(&name, first.to_string().as_bytes()),
            (Some(bucket), None) if self.known_damage()?.is_some() => return bucket.remove(&name),
            (None, Some(first)) => fs::write(&file, format!("{first}\n")),
            (None, None) if file.is_file() => fs::remove_file(&file),
            (_, None) => Ok(()),
        };
        on_disk.map_err(|error| BackupError::file("write", &file, error))
    }

    /// Returns the damage that the last verification found.
    pub fn known_damage(&self) -> Result<Option<String>, BackupError> {
        let (name, file) = note_of(&self.path);
        let text = match &self.bucket {
            Some(bucket) => bucket.get(&name, BYTES_MAX)?,
            None if file.is_file() => Some(fs::read(&file).map_err(|error| BackupError::file("read", &file, error))?),
            None => None,
        };
        Ok(text.map(|text| String::from_utf8_lossy(&text).trim_end().to_owned()))
    }

    /// Deletes it. In a bucket, its files stay until [`Stores::delete_unused_files`].
    pub fn delete(&self) -> Result<(), BackupError> {
        match &self.bucket {
            Some(bucket) => {
                let name = name_of(&self.path);
                [FILE, HASH_FILE].iter().try_for_each(|file| bucket.remove(&format!("{name}/{file}")))?;
            }
            None => files::remove_dir(&self.path)?,
        }
        self.note_verified(&[])
    }
}
