//! Encryption at rest: a data directory can only be read with its master key.
//!
//! The master key is supplied in a file or an environment variable and is never written. It wraps the random data keys,
//! one each for every class of bodies, the index and notes, which are stored wrapped in [`KEY_RING_FILE`]. Every
//! write-once item has its own key, derived from a data key ([`cipher`]). See `docs/internals/formats/encryption.md`.
//!
//! An attacker who can write to the disk can restore an older row or insert a plaintext body. Roots and signatures
//! detect that, as they do without encryption.

mod cipher;
pub mod envelope;
mod error;
mod master;
mod migration;
mod notes;
mod ring;
pub(crate) mod shared_keys;
mod subsystem;

use std::path::Path;
use std::sync::Arc;

use vigil_crdt_rocksdb::is_encrypted;
use vigil_model::cipher::Cipher;
use vigil_settings::KeyFiles;

use crate::base::data_dir::{KEY_RING_FILE, LOG_DIR, is_in_use};
use crate::base::error::RunError;

pub(crate) use cipher::{OneKey, decrypt_with, encrypt_with};
pub use error::EncryptionError;
pub use master::MasterKey;
pub(crate) use migration::BodyEncryptor;
pub(crate) use notes::Notes;
pub use ring::KeyRing;
pub(crate) use subsystem::Encryption;

/// The keys of an encrypted data directory.
pub(crate) struct Unlocked {
    /// The cipher passed to the storage engines.
    pub(crate) cipher: Arc<dyn Cipher>,
    /// Whether the log may still have bodies written before encryption was enabled.
    pub(crate) plain_left: bool,
}

/// Unlocks the data directory with the configured keys. Returns `None` if it is not encrypted and no key is given.
/// Wrong keys leave it untouched.
pub(crate) fn unlock(dir: &Path, files: &KeyFiles) -> Result<Option<Unlocked>, RunError> {
    let (new, old) = master::given(files)?;
    let ring = match (new, ring::exists(dir)) {
        (None, true) => return Err(EncryptionError::Missing(dir.to_owned()).into()),
        (None, false) => return Ok(None),
        (Some(master), true) => whole(dir, &master, open(dir, &master, old.as_ref())?)?,
        (Some(master), false) => begin(dir, &master)?,
    };
    Ok(Some(Unlocked { plain_left: ring.plain_left, cipher: ring.cipher() }))
}

/// Unlocks a directory that is not in use, for reading only.
pub fn unlock_to_read(dir: &Path, files: &KeyFiles) -> Result<Option<Arc<dyn Cipher>>, RunError> {
    if !ring::exists(dir) {
        return Ok(None);
    }
    let (new, _) = master::given(files)?;
    let master = new.ok_or_else(|| EncryptionError::Missing(dir.to_owned()))?;
    Ok(Some(KeyRing::load(dir, &master)?.cipher()))
}

/// Loads the key ring. If it needs the old master key, rewraps it with the new one.
fn open(dir: &Path, master: &MasterKey, old: Option<&MasterKey>) -> Result<KeyRing, RunError> {
    let wrong = match KeyRing::load(dir, master) {
        Err(RunError::Encryption(wrong @ EncryptionError::Wrong { .. })) => wrong,
        other => return other,
    };
    let ring = old.and_then(|old| KeyRing::load(dir, old).ok()).ok_or(wrong)?;
    ring.save(dir, master)?;
    tracing::warn!("the master key was changed; the old one is not needed any more");
    Ok(ring)
}

fn whole(dir: &Path, master: &MasterKey, mut ring: KeyRing) -> Result<KeyRing, RunError> {
    if !ring.is_whole() {
        ring.renew()?;
        ring.save(dir, master)?;
    }
    Ok(ring)
}

/// Creates the key ring on the first start with a key.
fn begin(dir: &Path, master: &MasterKey) -> Result<KeyRing, RunError> {
    let log = dir.join(LOG_DIR);
    if is_encrypted(&log) {
        return Err(EncryptionError::Lost(dir.join(KEY_RING_FILE)).into());
    }
    if is_in_use(&log) {
        return Err(vigil_crdt::StoreError::InUse(log.display().to_string()).into());
    }
    let ring = KeyRing::fresh(log.join("CURRENT").try_exists().unwrap_or(true))?;
    crate::base::data_dir::make_private_dir(dir)?;
    ring.save(dir, master)?;
    Ok(ring)
}

#[cfg(test)]
mod tests;
