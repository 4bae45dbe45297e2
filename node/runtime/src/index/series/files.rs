//! The files of the series index, in `index/series`: the manifest, and numbered folders with a file for each segment.
//!
//! A segment's file is a sequence of pages. Each is compressed with LZ4, and then either encrypted with the file's own
//! key, or followed by a checksum. Either way it is bound to its offset.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File, OpenOptions};
use std::io::{self, BufWriter, ErrorKind, Write};
use std::os::unix::fs::{DirBuilderExt, FileExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use parking_lot::Mutex;
use quick_cache::sync::{Cache, DefaultLifecycle};
use quick_cache::{DefaultHashBuilder, OptionsBuilder, Weighter};
use vigil_data_dir::{INDEX_DIR, SERIES_DIR};
use vigil_metrics::index::{Extent, PageError, PageSink, PageSource};
use vigil_model::cipher::{self, Cipher, EncryptionDomain, Key, Note};
use vigil_os::Durability;

use crate::base::error::RunError;
use crate::base::limits::SERIES_PAGES_BYTES;
use crate::base::os::files::sync_dir;
use crate::crdt::retention::FreeSpace;

const MANIFEST: &str = "manifest";
/// The size of the data directory is measured every second, except for folders that have not changed for a while.
const FOLDER_SEGMENTS: u64 = 512;
const SEGMENT_EXTENSION: &str = "segment";
const CHECKSUM_BYTES: usize = 8;
/// Few, because a page must fit in one, and the directory of a million series has megabytes.
const CACHE_SHARDS: usize = 4;
const USUAL_PAGE_BYTES: usize = 4_096;

/// A page's file and offset.
type PagePlace = (u64, u64);

#[derive(Clone)]
struct PageWeight;

impl Weighter<PagePlace, Arc<[u8]>> for PageWeight {
    fn weight(&self, _: &PagePlace, page: &Arc<[u8]>) -> u64 {
        const ENTRY_BYTES: u64 = 64;
        page.len() as u64 + ENTRY_BYTES
    }
}

#[derive(Debug, thiserror::Error)]
#[error("{} is damaged, and is rebuilt from the log; run the query again", .0.display())]
struct Damaged(PathBuf);

pub(super) struct Files {
    dir: PathBuf,
    cipher: Option<Arc<dyn Cipher>>,
    pages: Cache<PagePlace, Arc<[u8]>, PageWeight>,
    /// The segments that a query could not read.
    damaged: Mutex<BTreeSet<u64>>,
}

impl Files {
    pub(super) fn new(data_dir: &Path, cipher: Option<Arc<dyn Cipher>>) -> Arc<Files> {
        let options = OptionsBuilder::new()
            .shards(CACHE_SHARDS)
            .estimated_items_capacity(SERIES_PAGES_BYTES / USUAL_PAGE_BYTES)
            .weight_capacity(SERIES_PAGES_BYTES as u64)
            .build()
            .expect("both capacities are given");
        let pages =
            Cache::with_options(options, PageWeight, DefaultHashBuilder::default(), DefaultLifecycle::default());
        Arc::new(Files { dir: data_dir.join(INDEX_DIR).join(SERIES_DIR), cipher, pages, damaged: Mutex::default() })
    }

    fn folder(&self, file: u64) -> PathBuf {
        self.dir.join(format!("{:05}", file / FOLDER_SEGMENTS))
    }

    fn path(&self, file: u64) -> PathBuf {
        self.folder(file).join(format!("{file:08}.{SEGMENT_EXTENSION}"))
    }

    /// Returns the segments that have a file.
    pub(super) fn list(&self) -> Result<BTreeSet<u64>, RunError> {
        let mut files = BTreeSet::new();
        for folder in entries(&self.dir)?.iter().filter(|path| path.is_dir()) {
            files.extend(entries(folder)?.iter().filter_map(|path| segment_number(path)));
        }
        Ok(files)
    }

    /// Deletes segments, durably.
    pub(super) fn remove(&self, files: &BTreeSet<u64>) -> Result<(), RunError> {
        let mut last_of_folder = BTreeMap::new();
        for file in files {
            let path = self.path(*file);
            match fs::remove_file(&path) {
                Err(error) if error.kind() != ErrorKind::NotFound => {
                    return Err(RunError::file("remove", &path, error));
                }
                _ => last_of_folder.insert(self.folder(*file), path),
            };
        }
        // The cache must not keep erased labels either.
        self.pages.retain(|(file, _), _| !files.contains(file));
        for (folder, path) in last_of_folder.iter().filter(|(folder, _)| folder.is_dir()) {
            sync_dir(path)?;
            // This fails unless the folder is empty.
            let _ = fs::remove_dir(folder);
        }
        Ok(())
    }

    /// Returns the free space of its disk; `None` before the first file is written.
    pub(super) fn free_bytes(&self) -> Option<u64> {
        FreeSpace::of(&self.dir, None).map(|space| space.free)
    }

    pub(super) fn take_damaged(&self) -> BTreeSet<u64> {
        std::mem::take(&mut *self.damaged.lock())
    }

    pub(super) fn create_segment(&self, file: u64) -> Result<SegmentWriter, RunError> {
        let path = self.path(file);
        let out = create(&self.folder(file), &path).map_err(|error| RunError::file("create", &path, error))?;
        let (note, key) = self.cipher.as_ref().map(|cipher| cipher.fresh(EncryptionDomain::Index)).unzip();
        Ok(SegmentWriter { path, out: BufWriter::new(out), note, key, bytes: 0 })
    }

    pub(super) fn open_segment(self: &Arc<Files>, file: u64, note: Option<Note>) -> Arc<dyn PageSource> {
        Arc::new(SegmentFile { files: self.clone(), file, note })
    }

    pub(super) fn has_manifest(&self) -> bool {
        self.dir.join(MANIFEST).try_exists().unwrap_or(true)
    }

    /// Returns `None` if there is none, it is damaged, or it was written before encryption was turned on.
    pub(super) fn read_manifest(&self) -> Result<Option<Vec<u8>>, RunError> {
        let path = self.dir.join(MANIFEST);
        let stored = match fs::read(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            stored => stored.map_err(|error| RunError::file("read", &path, error))?,
        };
        Ok(match &self.cipher {
            Some(cipher) => cipher::decrypt(&**cipher, EncryptionDomain::Index, MANIFEST.as_bytes(), &stored),
            None => without_checksum(0, &stored).map(<[u8]>::to_vec),
        })
    }

    /// Replaces the manifest, durably.
    pub(super) fn write_manifest(&self, manifest: &[u8]) -> Result<(), RunError> {
        let mut stored = Vec::new();
        match &self.cipher {
            Some(cipher) => {
                cipher::encrypt(&**cipher, EncryptionDomain::Index, MANIFEST.as_bytes(), manifest, &mut stored)
            }
            None => stored = [manifest, &checksum(0, manifest)].concat(),
        }
        let path = self.dir.join(MANIFEST);
        create_folder(&self.dir)
            .and_then(|()| vigil_os::replace(&path, &stored, vigil_os::PRIVATE, Durability::Durable))
            .map_err(|error| RunError::file("write", &path, error))
    }
}

/// Returns what a folder contains; nothing if it does not exist.
fn entries(folder: &Path) -> Result<Vec<PathBuf>, RunError> {
    let listed = fs::read_dir(folder).and_then(|entries| entries.map(|entry| Ok(entry?.path())).collect());
    match listed {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(Vec::new()),
        listed => listed.map_err(|error| RunError::file("list", folder, error)),
    }
}

fn segment_number(path: &Path) -> Option<u64> {
    path.file_name()?.to_str()?.strip_suffix(SEGMENT_EXTENSION)?.strip_suffix('.')?.parse().ok()
}

fn create(folder: &Path, path: &Path) -> io::Result<File> {
    create_folder(folder)?;
    OpenOptions::new().write(true).create(true).truncate(true).mode(0o600).open(path)
}

fn create_folder(folder: &Path) -> io::Result<()> {
    fs::DirBuilder::new().recursive(true).mode(0o700).create(folder)
}

fn checksum(offset: u64, bytes: &[u8]) -> [u8; CHECKSUM_BYTES] {
    let hash = blake3::hash(bytes);
    let first = hash.as_bytes().first_chunk().expect("a hash is longer than a checksum");
    (u64::from_le_bytes(*first) ^ offset).to_le_bytes()
}

fn without_checksum(offset: u64, stored: &[u8]) -> Option<&[u8]> {
    let (bytes, found) = stored.split_last_chunk()?;
    (*found == checksum(offset, bytes)).then_some(bytes)
}

/// A segment's file while it is written.
pub(super) struct SegmentWriter {
    path: PathBuf,
    out: BufWriter<File>,
    pub(super) note: Option<Note>,
    key: Option<Arc<dyn Key>>,
    pub(super) bytes: u64,
}

impl SegmentWriter {
    pub(super) fn sync(&mut self) -> Result<(), RunError> {
        let synced = self.out.flush().and_then(|()| self.out.get_ref().sync_all());
        synced.map_err(|error| RunError::file("write", &self.path, error))?;
        sync_dir(&self.path)
    }
}

impl PageSink for SegmentWriter {
    type Error = RunError;

    fn write(&mut self, page: &[u8]) -> Result<Extent, RunError> {
        let offset = self.bytes;
        let compressed = lz4_flex::block::compress_prepend_size(page);
        let mut stored = Vec::new();
        match &self.key {
            Some(key) => key.encrypt(offset, &[], &compressed, &mut stored),
            None => stored = [&compressed[..], &checksum(offset, &compressed)].concat(),
        }
        self.out.write_all(&stored).map_err(|error| RunError::file("write", &self.path, error))?;
        self.bytes += stored.len() as u64;
        Ok(Extent { offset, length: stored.len() as u32 })
    }
}

/// A finished segment. Its file is opened for each page that is not cached, because there are thousands of segments.
struct SegmentFile {
    files: Arc<Files>,
    file: u64,
    note: Option<Note>,
}

impl SegmentFile {
    fn read(&self, extent: Extent) -> Result<Arc<[u8]>, PageError> {
        let path = self.files.path(self.file);
        let file = match File::open(&path) {
            Ok(file) => file,
            Err(error) if error.kind() == ErrorKind::NotFound => {
                // If the index still lists it, somebody else has deleted it.
                self.files.damaged.lock().insert(self.file);
                return Err(PageError::Removed);
            }
            Err(error) => return Err(PageError::Failed(RunError::file("open", &path, error).into())),
        };
        let mut stored = vec![0; extent.length as usize];
        if file.read_exact_at(&mut stored, extent.offset).is_ok()
            && let Some(page) = self.unpack(extent.offset, &stored)
        {
            return Ok(page.into());
        }
        self.files.damaged.lock().insert(self.file);
        Err(PageError::Failed(Damaged(path).into()))
    }

    fn unpack(&self, offset: u64, stored: &[u8]) -> Option<Vec<u8>> {
        let Some(note) = &self.note else {
            return lz4_flex::block::decompress_size_prepended(without_checksum(offset, stored)?).ok();
        };
        let key = self.files.cipher.as_ref()?.known(EncryptionDomain::Index, note)?;
        let mut compressed = Vec::new();
        if !key.decrypt(offset, &[], stored, &mut compressed) {
            return None;
        }
        lz4_flex::block::decompress_size_prepended(&compressed).ok()
    }
}

impl PageSource for SegmentFile {
    fn page(&self, extent: Extent) -> Result<Arc<[u8]>, PageError> {
        self.files.pages.get_or_insert_with(&(self.file, extent.offset), || self.read(extent))
    }
}
