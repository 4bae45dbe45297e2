//! Errors of unlocking a data directory, and of making keys.

use std::path::PathBuf;

use vigil_crdt::StoreError;
use vigil_data_dir::FileError;

/// Why a key cannot be read, made or saved.
#[derive(Debug, thiserror::Error)]
pub enum EncryptionError {
    /// The given value is not a key.
    #[error(
        "{0} holds no key: 32 bytes are expected, as 64 hexadecimal digits or in base64; \
         `vigil encryption key` makes one"
    )]
    NoKey(String),
    /// The directory needs a key.
    #[error(
        "{0} is encrypted, and no key was given; nothing was touched. \
         Name its file in storage.encryption.key_file, or put the key into VIGIL_ENCRYPTION_KEY"
    )]
    Missing(PathBuf),
    /// The directory is encrypted with another key.
    #[error(
        "{dir} is encrypted with key {needed}, and the key that was given is {given}; nothing was touched. \
         Give the right one; to change keys see `vigil encryption rotate`"
    )]
    Wrong {
        dir: PathBuf,
        /// Fingerprint of the directory's master key.
        needed: String,
        /// Fingerprint of the given key.
        given: String,
    },
    /// The file of data keys is damaged.
    #[error(
        "{0} is not a valid key file for this directory: {1}; restore it from a backup, nothing can be read without it"
    )]
    Ring(PathBuf, String),
    /// The file of data keys is missing.
    #[error("the log is encrypted, and {0}, which has its keys, is gone; restore it from a backup")]
    Lost(PathBuf),
    #[error(transparent)]
    File(#[from] FileError),
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error("cannot get random bytes from the operating system: {0}")]
    Random(#[source] getrandom::Error),
}
