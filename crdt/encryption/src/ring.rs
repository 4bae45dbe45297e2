//! The data keys of a directory, and the file that stores them wrapped.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use data_encoding::HEXLOWER;
use serde::{Deserialize, Serialize};
use vigil_data_dir::{FileError, KEY_RING_FILE, write_private};
use vigil_model::cipher::{Cipher, EncryptionDomain, Key, NOTE_BYTES};

use crate::cipher::{DataKeys, OneKey, Secret, fresh_note};
use crate::{EncryptionError, MasterKey, random};

const FORMAT: u32 = 1;

/// Data keys, unwrapped.
pub struct KeyRing {
    keys: BTreeMap<(EncryptionDomain, u32), Secret>,
    /// Whether plaintext bodies from before encryption may remain.
    pub plain_left: bool,
}

/// Contents of the key file.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Written {
    format: u32,
    /// Fingerprint of the master key.
    master: String,
    plain_left: bool,
    keys: Vec<WrittenKey>,
}

/// A data key: note and encrypted key, hexadecimal.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct WrittenKey {
    of: String,
    number: u32,
    wrapped: String,
}

/// Returns whether a directory is encrypted.
pub(crate) fn exists(dir: &Path) -> bool {
    // An inaccessible file may exist; reading it reports the error.
    dir.join(KEY_RING_FILE).try_exists().unwrap_or(true)
}

/// Records that no plaintext body remains.
pub fn mark_fully_encrypted(dir: &Path) -> Result<(), EncryptionError> {
    let written = Written { plain_left: false, ..read(dir)? };
    write(dir, &written)
}

impl KeyRing {
    /// Creates a ring with one key for each purpose.
    pub(crate) fn fresh(plain_left: bool) -> Result<KeyRing, EncryptionError> {
        let mut ring = KeyRing { keys: BTreeMap::new(), plain_left };
        ring.renew()?;
        Ok(ring)
    }

    /// Adds a new key for each purpose, used for writes from the next start on. Older keys stay for the data that they
    /// encrypt.
    pub fn renew(&mut self) -> Result<u32, EncryptionError> {
        let number = self.keys.keys().map(|(_, number)| *number).max().unwrap_or(0) + 1;
        for of in EncryptionDomain::all() {
            self.keys.insert((of, number), random()?);
        }
        Ok(number)
    }

    /// Unwraps the keys of a directory.
    pub fn load(dir: &Path, master: &MasterKey) -> Result<KeyRing, EncryptionError> {
        let written = read(dir)?;
        if written.master != master.fingerprint() {
            let needed = written.master;
            let given = master.fingerprint();
            return Err(EncryptionError::Wrong { dir: dir.to_owned(), needed, given });
        }
        let damaged = || EncryptionError::Ring(dir.join(KEY_RING_FILE), "a key cannot be unwrapped".to_owned());
        let keys: Option<BTreeMap<_, _>> = written.keys.iter().map(|key| key.unwrap(master)).collect();
        Ok(KeyRing { keys: keys.ok_or_else(damaged)?, plain_left: written.plain_left })
    }

    /// Returns whether there is a key for every purpose; an older version may have had fewer.
    pub(crate) fn is_whole(&self) -> bool {
        EncryptionDomain::all().all(|of| self.keys.keys().any(|(guarded, _)| *guarded == of))
    }

    /// Wraps the keys again and writes them; durable on return.
    pub fn save(&self, dir: &Path, master: &MasterKey) -> Result<(), EncryptionError> {
        let wrap =
            |(&(of, number), secret): (&(EncryptionDomain, u32), &Secret)| WrittenKey::wrap(of, number, secret, master);
        let keys = self.keys.iter().map(wrap).collect();
        write(dir, &Written { format: FORMAT, master: master.fingerprint(), plain_left: self.plain_left, keys })
    }

    /// Returns the cipher for the storage engines.
    pub(crate) fn cipher(self) -> Arc<dyn Cipher> {
        Arc::new(DataKeys(self.keys))
    }
}

impl WrittenKey {
    fn wrap(of: EncryptionDomain, number: u32, secret: &Secret, master: &MasterKey) -> WrittenKey {
        let note = fresh_note(number);
        let mut wrapped = note.to_vec();
        OneKey::of(&master.0, &note).encrypt(0, of.name().as_bytes(), secret, &mut wrapped);
        WrittenKey { of: of.name().to_owned(), number, wrapped: HEXLOWER.encode(&wrapped) }
    }

    fn unwrap(&self, master: &MasterKey) -> Option<((EncryptionDomain, u32), Secret)> {
        let of = EncryptionDomain::all().find(|of| of.name() == self.of)?;
        let wrapped = HEXLOWER.decode(self.wrapped.as_bytes()).ok()?;
        let (note, encrypted) = wrapped.split_first_chunk::<NOTE_BYTES>()?;
        let mut secret = Vec::new();
        let is_ours = note[..4] == self.number.to_le_bytes();
        let opened = OneKey::of(&master.0, note).decrypt(0, of.name().as_bytes(), encrypted, &mut secret);
        (is_ours && opened).then_some(((of, self.number), secret.try_into().ok()?))
    }
}

fn read(dir: &Path) -> Result<Written, EncryptionError> {
    let path = dir.join(KEY_RING_FILE);
    let text = std::fs::read_to_string(&path).map_err(|error| FileError::new("read", &path, error))?;
    let unlike = |why: String| EncryptionError::Ring(path.clone(), why);
    let written: Written = serde_json::from_str(&text).map_err(|error| unlike(error.to_string()))?;
    if written.format != FORMAT {
        return Err(unlike(format!("it has format {}, this program knows {FORMAT}", written.format)));
    }
    Ok(written)
}

fn write(dir: &Path, written: &Written) -> Result<(), EncryptionError> {
    let text = serde_json::to_string_pretty(written).expect("plain data");
    Ok(write_private(&dir.join(KEY_RING_FILE), &format!("{text}\n"))?)
}
