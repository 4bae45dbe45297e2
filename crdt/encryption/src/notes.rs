//! Notes: small text files stored next to the log, encrypted if the data directory is.
//!
//! ```text
//! file: the text itself, or `encrypted ` and the encrypted text, hexadecimal; the context is the file's name
//! ```

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use data_encoding::HEXLOWER;
use vigil_data_dir::{FileError, write_private};
use vigil_model::cipher::{self, Cipher, EncryptionDomain};

const MARK: &str = "encrypted ";

/// A directory of notes.
pub struct Notes {
    pub dir: PathBuf,
    cipher: Option<Arc<dyn Cipher>>,
}

impl Notes {
    /// Opens the notes in `dir`. If there is a cipher, plaintext notes are rewritten encrypted.
    pub fn new(dir: PathBuf, cipher: Option<Arc<dyn Cipher>>) -> Notes {
        let notes = Notes { dir, cipher };
        if notes.cipher.is_some() {
            notes.files().iter().for_each(|path| notes.encrypt(path));
        }
        notes
    }

    /// Lists all files in the directory.
    pub fn files(&self) -> Vec<PathBuf> {
        let Ok(entries) = fs::read_dir(&self.dir) else { return Vec::new() };
        entries.flatten().map(|entry| entry.path()).collect()
    }

    /// Writes a note that only the owner of the process can read; durable on return.
    pub fn write(&self, path: &Path, text: &str) -> Result<(), FileError> {
        fs::create_dir_all(&self.dir).map_err(|error| FileError::new("create", &self.dir, error))?;
        let Some(cipher) = &self.cipher else { return write_private(path, text) };
        let mut encrypted = Vec::new();
        cipher::encrypt(&**cipher, EncryptionDomain::Notes, &context(path), text.as_bytes(), &mut encrypted);
        write_private(path, &format!("{MARK}{}", HEXLOWER.encode(&encrypted)))
    }

    /// Reads a note; `None` if it is missing or unreadable.
    pub fn read(&self, path: &Path) -> Option<String> {
        let text = fs::read_to_string(path).ok()?;
        let Some(encrypted) = text.strip_prefix(MARK) else { return Some(text) };
        let encrypted = HEXLOWER.decode(encrypted.as_bytes()).ok()?;
        String::from_utf8(cipher::decrypt(
            &**self.cipher.as_ref()?,
            EncryptionDomain::Notes,
            &context(path),
            &encrypted,
        )?)
        .ok()
    }

    fn encrypt(&self, path: &Path) {
        let plain = fs::read_to_string(path).ok().filter(|text| !text.starts_with(MARK));
        if let Some(Err(error)) = plain.map(|text| self.write(path, &text)) {
            tracing::warn!(%error, "an older note stays unencrypted on disk");
        }
    }
}

fn context(path: &Path) -> Vec<u8> {
    path.file_name().map(|name| name.as_encoded_bytes().to_vec()).unwrap_or_default()
}
