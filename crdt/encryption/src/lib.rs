//! Encryption at rest: a data directory can only be read with its master key.
//!
//! The master key is supplied in a file or an environment variable and is never written. It wraps the random data keys,
//! one each for every class of bodies, the index and notes, which are stored wrapped in [`KEY_RING_FILE`]. Every
//! write-once item has its own key, derived from a data key (`cipher.rs`). See `docs/internals/formats/encryption.md`.
//!
//! An attacker who can write to the disk can restore an older row or insert a plaintext body. Roots and signatures
//! detect that, as they do without encryption.

mod cipher;
pub mod envelope;
mod error;
mod master;
mod notes;
mod ring;
pub mod shared_keys;

use std::path::Path;
use std::sync::Arc;

use vigil_crdt_rocksdb::is_encrypted;
use vigil_data_dir::{KEY_RING_FILE, KeyFiles, LOG_DIR, is_in_use};
use vigil_model::cipher::Cipher;

pub use cipher::{OneKey, decrypt_with, encrypt_with};
pub use error::EncryptionError;
pub use master::MasterKey;
pub use notes::Notes;
pub use ring::{KeyRing, mark_fully_encrypted};

/// The keys of an encrypted data directory.
pub struct Unlocked {
    /// The cipher passed to the storage engines.
    pub cipher: Arc<dyn Cipher>,
    /// Whether the log may still have bodies written before encryption was enabled.
    pub plain_left: bool,
}

/// Unlocks the data directory with the configured keys. Returns `None` if it is not encrypted and no key is given.
/// Wrong keys leave it untouched.
pub fn unlock(dir: &Path, files: &KeyFiles) -> Result<Option<Unlocked>, EncryptionError> {
    let (new, old) = master::given(files)?;
    let ring = match (new, ring::exists(dir)) {
        (None, true) => return Err(EncryptionError::Missing(dir.to_owned())),
        (None, false) => return Ok(None),
        (Some(master), true) => whole(dir, &master, open(dir, &master, old.as_ref())?)?,
        (Some(master), false) => begin(dir, &master)?,
    };
    Ok(Some(Unlocked { plain_left: ring.plain_left, cipher: ring.cipher() }))
}

/// Unlocks a directory that is not in use, for reading only.
pub fn unlock_to_read(dir: &Path, files: &KeyFiles) -> Result<Option<Arc<dyn Cipher>>, EncryptionError> {
    if !ring::exists(dir) {
        return Ok(None);
    }
    let (new, _) = master::given(files)?;
    let master = new.ok_or_else(|| EncryptionError::Missing(dir.to_owned()))?;
    Ok(Some(KeyRing::load(dir, &master)?.cipher()))
}

/// Loads the key ring. If it needs the old master key, rewraps it with the new one.
fn open(dir: &Path, master: &MasterKey, old: Option<&MasterKey>) -> Result<KeyRing, EncryptionError> {
    let wrong = match KeyRing::load(dir, master) {
        Err(wrong @ EncryptionError::Wrong { .. }) => wrong,
        other => return other,
    };
    let ring = old.and_then(|old| KeyRing::load(dir, old).ok()).ok_or(wrong)?;
    ring.save(dir, master)?;
    tracing::warn!("the master key was changed; the old one is not needed any more");
    Ok(ring)
}

fn whole(dir: &Path, master: &MasterKey, mut ring: KeyRing) -> Result<KeyRing, EncryptionError> {
    if !ring.is_whole() {
        ring.renew()?;
        ring.save(dir, master)?;
    }
    Ok(ring)
}

/// Creates the key ring on the first start with a key.
fn begin(dir: &Path, master: &MasterKey) -> Result<KeyRing, EncryptionError> {
    let log = dir.join(LOG_DIR);
    if is_encrypted(&log) {
        return Err(EncryptionError::Lost(dir.join(KEY_RING_FILE)));
    }
    if is_in_use(&log) {
        return Err(vigil_crdt::StoreError::InUse(log.display().to_string()).into());
    }
    let ring = KeyRing::fresh(log.join("CURRENT").try_exists().unwrap_or(true))?;
    vigil_data_dir::make_private_dir(dir)?;
    ring.save(dir, master)?;
    Ok(ring)
}

/// Returns random bytes from the operating system.
pub fn random<const N: usize>() -> Result<[u8; N], EncryptionError> {
    let mut bytes = [0; N];
    getrandom::fill(&mut bytes).map_err(EncryptionError::Random)?;
    Ok(bytes)
}

#[cfg(test)]
mod tests;
