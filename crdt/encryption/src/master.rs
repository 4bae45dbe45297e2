//! The master key: its text formats and where it is read from.

use std::path::Path;

use data_encoding::{BASE64, BASE64_NOPAD, BASE64URL_NOPAD, HEXLOWER, HEXLOWER_PERMISSIVE};
use vigil_data_dir::{FileError, KeyFiles};

use crate::{EncryptionError, random};

/// Environment variable that holds the key.
const VARIABLE: &str = "VIGIL_ENCRYPTION_KEY";
/// Environment variable that holds the previous key during a rotation.
const OLD_VARIABLE: &str = "VIGIL_ENCRYPTION_OLD_KEY";

/// The key that wraps the data keys.
pub struct MasterKey(pub(crate) [u8; 32]);

impl MasterKey {
    /// Generates a random key.
    pub fn fresh() -> Result<MasterKey, EncryptionError> {
        random().map(MasterKey)
    }

    /// Parses 64 hexadecimal digits or any variant of base64.
    pub(crate) fn parse(text: &str) -> Option<MasterKey> {
        let text = text.trim().as_bytes();
        let forms = [HEXLOWER_PERMISSIVE, BASE64, BASE64_NOPAD, BASE64URL_NOPAD];
        forms.iter().find_map(|form| form.decode(text).ok()?.try_into().ok()).map(MasterKey)
    }

    /// Reads a file that contains only the key.
    pub fn read(path: &Path) -> Result<MasterKey, EncryptionError> {
        let text = std::fs::read_to_string(path).map_err(|error| FileError::new("read", path, error))?;
        MasterKey::parse(&text).ok_or_else(|| EncryptionError::NoKey(path.display().to_string()))
    }

    /// Formats the key as hexadecimal digits, which [`MasterKey::parse`] accepts.
    pub fn to_hex(&self) -> String {
        HEXLOWER.encode(&self.0)
    }

    /// Returns a short id that distinguishes keys without revealing them.
    pub fn fingerprint(&self) -> String {
        HEXLOWER.encode(&blake3::derive_key("vigil master key fingerprint v1", &self.0)[..6])
    }
}

/// Returns the current and the previous master key, if configured. An environment variable takes precedence over a
/// file.
pub(crate) fn given(files: &KeyFiles) -> Result<(Option<MasterKey>, Option<MasterKey>), EncryptionError> {
    Ok((one(VARIABLE, files.key.as_deref())?, one(OLD_VARIABLE, files.old.as_deref())?))
}

fn one(variable: &str, file: Option<&Path>) -> Result<Option<MasterKey>, EncryptionError> {
    match std::env::var(variable).ok().filter(|text| !text.is_empty()) {
        Some(text) => Ok(Some(MasterKey::parse(&text).ok_or_else(|| EncryptionError::NoKey(variable.to_owned()))?)),
        None => file.map(MasterKey::read).transpose(),
    }
}
