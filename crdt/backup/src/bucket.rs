//! Backups in object storage.
//!
//! ```text
//! PREFIX/20260131T120000.000Z/manifest.json, manifest.blake3
//! PREFIX/files/NODE/HASH.0, HASH.1, …        the content of each file, in pieces
//! ```
//! Files are named by their hash, so a node's backups share them. The manifest is written last and deleted first, so an
//! interrupted backup leaves only files that no manifest lists. The node's next pruning deletes those.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Cursor, Read};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use tokio::runtime::{Builder, Runtime};
use vigil_client::{ColdStorageTransport, Outbound};
use vigil_crdt_object_store::{BUCKET_SCHEMES, Objects, ObjectsError, S3, StoreLocation};

use crate::manifest::{FILE, FileRow};
use crate::{BackupError, Stamp, files};

/// The size of the objects that a file is divided into. It is part of the format.
const PIECE_BYTES: u64 = 16 << 20;

/// Whether a path is the URL of a bucket, or of a backup in one.
pub fn is_in_bucket(path: &Path) -> bool {
    path.to_str().and_then(|text| text.split_once("://")).is_some_and(|(scheme, _)| BUCKET_SCHEMES.contains(&scheme))
}

/// The sizes of objects, by name.
pub(crate) type Listing = BTreeMap<String, u64>;

/// A bucket with a prefix. Every method blocks.
pub(crate) struct Bucket {
    url: PathBuf,
    objects: Objects,
    /// The commands have no runtime. It is an `Option` so that it can be shut down without waiting.
    runtime: Option<Runtime>,
}

impl Drop for Bucket {
    fn drop(&mut self) {
        self.runtime.take().into_iter().for_each(Runtime::shutdown_background);
    }
}

impl Bucket {
    pub(crate) fn open(url: &Path, s3: &S3, outbound: &Outbound) -> Result<Bucket, BackupError> {
        let failed = |why: String| BackupError::Bucket { path: url.to_owned(), why };
        let runtime = Builder::new_current_thread().enable_all().build().map_err(|error| failed(error.to_string()))?;
        let transport = ColdStorageTransport::new(outbound.clone()).map_err(|failure| failed(failure.message))?;
        let location = StoreLocation { to: url.display().to_string(), s3: s3.clone() };
        let objects = Objects::open(&location, Arc::new(transport)).map_err(|error| failed(reason(error)))?;
        Ok(Bucket { url: url.to_owned(), objects, runtime: Some(runtime) })
    }

    fn wait<T>(&self, operation: impl Future<Output = Result<T, ObjectsError>>) -> Result<T, BackupError> {
        let outcome = self.runtime.as_ref().expect("it is taken only when the bucket is dropped").block_on(operation);
        outcome.map_err(|error| BackupError::Bucket { path: self.url.clone(), why: reason(error) })
    }

    pub(crate) fn get(&self, name: &str, bytes_max: u64) -> Result<Option<Vec<u8>>, BackupError> {
        self.wait(self.objects.get(name, bytes_max))
    }

    /// Writes an object, and reads it back.
    pub(crate) fn put(&self, name: &str, bytes: &[u8]) -> Result<(), BackupError> {
        self.wait(self.objects.put(name, bytes.to_vec()))?;
        let is_intact = self.get(name, bytes.len() as u64)?.is_some_and(|stored| stored == bytes);
        if is_intact { Ok(()) } else { Err(BackupError::Torn(self.url.join(name))) }
    }

    pub(crate) fn remove(&self, name: &str) -> Result<(), BackupError> {
        self.wait(self.objects.remove(name))
    }

    /// Returns the names of the backups, oldest first.
    pub(crate) fn backups(&self) -> Result<BTreeSet<String>, BackupError> {
        let names = self.wait(self.objects.list(""))?;
        let backup = |name: &String| name.strip_suffix(FILE)?.strip_suffix('/').and_then(Stamp::parse);
        Ok(names.iter().filter_map(backup).map(|stamp| stamp.as_str().to_owned()).collect())
    }

    /// Lists the pieces of a node's files.
    pub(crate) fn pieces_of(&self, node: &str) -> Result<Listing, BackupError> {
        Ok(self.wait(self.objects.list_with_sizes(&format!("files/{node}")))?.into_iter().collect())
    }

    pub(crate) fn upload(&self, node: &str, row: &FileRow, from: &Path) -> Result<(), BackupError> {
        let mut file = files::open(from)?;
        for (name, length) in pieces(node, row) {
            let mut piece = vec![0; length as usize];
            file.read_exact(&mut piece).map_err(|error| BackupError::file("read", from, error))?;
            self.put(&name, &piece)?;
        }
        Ok(())
    }

    /// Returns a reader of a file. It ends early at a piece that is missing.
    pub(crate) fn download(&self, node: &str, row: &FileRow) -> impl Read + use<'_> {
        Download { bucket: self, pieces: pieces(node, row).into_iter(), current: Cursor::default() }
    }
}

/// Returns the names and lengths of the objects that a file consists of.
pub(crate) fn pieces(node: &str, row: &FileRow) -> Vec<(String, u64)> {
    let piece = |n: u64| (format!("files/{node}/{}.{n}", row.blake3), (row.bytes - n * PIECE_BYTES).min(PIECE_BYTES));
    (0..row.bytes.div_ceil(PIECE_BYTES)).map(piece).collect()
}

/// Whether a listing has all pieces of a file, at their lengths.
pub(crate) fn has_file(listing: &Listing, node: &str, row: &FileRow) -> bool {
    pieces(node, row).iter().all(|(name, length)| listing.get(name) == Some(length))
}

/// Words an error without speaking of cold storage.
fn reason(error: ObjectsError) -> String {
    match error {
        ObjectsError::Place { why, .. } => why.to_string(),
        ObjectsError::Store(why) => format!("the bucket cannot be reached: {why}"),
        other => other.to_string(),
    }
}

struct Download<'b> {
    bucket: &'b Bucket,
    pieces: std::vec::IntoIter<(String, u64)>,
    current: Cursor<Vec<u8>>,
}

impl Read for Download<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.current.position() == self.current.get_ref().len() as u64
            && let Some((name, _)) = self.pieces.next()
        {
            let piece = self.bucket.get(&name, PIECE_BYTES).map_err(io::Error::other)?;
            self.current = Cursor::new(piece.unwrap_or_default());
        }
        self.current.read(buffer)
    }
}
