//! The ONNX files in the data directory. Each is a note in Base64, named by its hash, and verified whenever it is read.
//!
//! Hashes come from checked recipes, or from [`Files::hashes`]. Everything here may block.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::ErrorKind;
use std::path::PathBuf;
use std::sync::Arc;

use aws_lc_rs::digest;
use data_encoding::{BASE64, HEXLOWER};
use parking_lot::Mutex;
use vigil_encryption::Notes;
use vigil_model::cipher::Cipher;

use crate::base::error::RunError;
use crate::base::os::files::{FileVersion, sync_dir};

/// A file with its hash. A clone is cheap.
#[derive(Clone)]
pub(super) struct ModelFile {
    pub(super) sha256: String,
    pub(super) bytes: Arc<[u8]>,
}

impl ModelFile {
    pub(super) fn new(bytes: Vec<u8>) -> ModelFile {
        ModelFile { sha256: HEXLOWER.encode(digest::digest(&digest::SHA256, &bytes).as_ref()), bytes: bytes.into() }
    }

    pub(super) fn base64(&self) -> String {
        BASE64.encode(&self.bytes)
    }
}

pub(super) struct Files {
    notes: Notes,
    /// The file that is being added. It is stored only once a document names it, so a refused one leaves nothing behind.
    pub(super) upload: Mutex<Option<ModelFile>>,
    /// By hash: whether the file was intact when it was last read.
    verified: Mutex<BTreeMap<String, (FileVersion, bool)>>,
    /// Two writes of one file would share a temporary file.
    writing: Mutex<()>,
}

impl Files {
    pub(super) fn new(dir: PathBuf, cipher: Option<Arc<dyn Cipher>>) -> Files {
        let notes = Notes::new(dir, cipher);
        Files { notes, upload: Mutex::default(), verified: Mutex::default(), writing: Mutex::default() }
    }

    /// Lists what is on disk, even if it is damaged or half written.
    pub(super) fn hashes(&self) -> BTreeSet<String> {
        self.notes.files().iter().filter_map(|path| Some(path.file_stem()?.to_str()?.to_owned())).collect()
    }

    /// Whether [`Files::read`] would succeed. An intact file is read again only if it has changed.
    pub(super) fn has(&self, sha256: &str) -> bool {
        if self.uploaded(sha256).is_some() {
            return true;
        }
        let verified = self.verified.lock().get(sha256).copied();
        match verified {
            Some((version, true)) if Some(version) == FileVersion::of(&self.path(sha256)) => true,
            _ => self.read(sha256).is_some(),
        }
    }

    /// Returns `None` if the file is missing or damaged.
    pub(super) fn read(&self, sha256: &str) -> Option<ModelFile> {
        if let Some(file) = self.uploaded(sha256) {
            return Some(file);
        }
        let path = self.path(sha256);
        let version = FileVersion::of(&path)?;
        let bytes = self.notes.read(&path).and_then(|text| BASE64.decode(text.as_bytes()).ok());
        let file = bytes.map(ModelFile::new).filter(|file| file.sha256 == sha256);
        let before = self.verified.lock().insert(sha256.to_owned(), (version, file.is_some()));
        if file.is_none() && before != Some((version, false)) {
            tracing::warn!(sha256, "the file of a model is damaged or unreadable");
        }
        file
    }

    /// Durable on return.
    pub(super) fn write(&self, file: &ModelFile) -> Result<(), RunError> {
        let _writing = self.writing.lock();
        Ok(self.notes.write(&self.path(&file.sha256), &file.base64())?)
    }

    /// Deletes a file if `is_unwanted` still says so while none is being written.
    pub(super) fn delete_if(&self, sha256: &str, is_unwanted: impl FnOnce() -> bool) -> Result<(), RunError> {
        let _writing = self.writing.lock();
        if !is_unwanted() {
            return Ok(());
        }
        self.verified.lock().remove(sha256);
        for path in [self.path(sha256), self.temporary_path(sha256)] {
            match fs::remove_file(&path) {
                Ok(()) => tracing::info!(sha256, "deleted the file of a model"),
                Err(error) if error.kind() == ErrorKind::NotFound => {}
                Err(error) => return Err(RunError::file("delete", &path, error)),
            }
        }
        sync_dir(&self.path(sha256))
    }

    pub(super) fn uploaded(&self, sha256: &str) -> Option<ModelFile> {
        self.upload.lock().clone().filter(|file| file.sha256 == sha256)
    }

    fn path(&self, sha256: &str) -> PathBuf {
        self.notes.dir.join(sha256)
    }

    /// The draft of [`vigil_os::replace`], which a crash may leave.
    fn temporary_path(&self, sha256: &str) -> PathBuf {
        self.path(sha256).with_extension("new")
    }
}
