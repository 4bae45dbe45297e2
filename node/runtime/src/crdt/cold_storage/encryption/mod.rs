//! Encrypts objects and indexes on their way to the store, and decrypts them on their way back (ADR 35).
//!
//! Names and listings describe the plain bytes, so repairs, erasures and queries are the same for both forms.

mod keys;
mod recovery;
mod sharing;
mod switch;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::Ordering;

use parking_lot::Mutex;
use vigil_cold::object::{ObjectName, name};
use vigil_crdt::control::ColdObject;
use vigil_encryption::envelope::{Decryptor, Encryptor, Header};
use vigil_encryption::shared_keys::{Keys, public_key};
use vigil_model::Hash;

pub(super) use self::recovery::RecoveryKey;
pub(super) use self::sharing::KeySharing;
use super::{ColdStorage, ColdStorageError};

/// The directory of a mark that is named after the public recovery key. It stops a node that lacks the record of that
/// key: one that was restored, is cut off, or has joined another cluster. No node takes the key from there, because
/// whoever can write to the store could put in their own.
const MARKS: &str = "vigil-archive-recovery";
const MARK_TEXT: &[u8] =
    b"This archive is encrypted. A node that does not know this recovery key writes nothing to it.\n";

/// What this process remembers about encryption.
#[derive(Default)]
pub(super) struct Encryption {
    keys: Mutex<Keys>,
    census: Mutex<Option<Census>>,
}

/// The number of unencrypted objects in this node's store.
struct Census {
    plain: u64,
    /// The hash of the list of objects, and of this node's uploads, at the time of counting.
    state: blake3::Hash,
}

/// The form in which new files are written.
pub(super) enum Writing {
    Plain,
    Encrypted(Box<Encryptor>),
}

impl Writing {
    /// Returns the bytes to store for this content.
    pub(super) fn encode(&self, content: Vec<u8>) -> Result<Vec<u8>, ColdStorageError> {
        match self {
            Writing::Plain => Ok(content),
            Writing::Encrypted(encryptor) => encryptor.encrypt(&content).map_err(ColdStorageError::random),
        }
    }
}

impl ColdStorage {
    /// Decides how to write the next files. The caller holds [`ColdStorage::busy`], so one key is made at a time.
    pub(super) fn writing(&self) -> Result<Writing, ColdStorageError> {
        let Some(recovery_key) = self.check_encryption_mark()? else { return Ok(Writing::Plain) };
        let control = self.members.snapshot();
        // A new archive key would not shut out an intruder who has replaced the recovery key.
        if !control.is_full(&recovery_key.set_on) && !recovery_key.others.is_empty() {
            return Err(ColdStorageError::UnconfirmedRecoveryKey);
        }
        Ok(Writing::Encrypted(Box::new(Encryptor {
            recovery_key: public_key(&recovery_key.public.0).ok_or(ColdStorageError::UnconfirmedRecoveryKey)?,
            archive_key: self.key_to_write(&control)?,
            writer: self.identity.key.verifying_key(),
        })))
    }

    /// Marks the store if encryption is on, and returns the recovery key. Fails if the store names an unknown one.
    pub(super) fn check_encryption_mark(&self) -> Result<Option<RecoveryKey>, ColdStorageError> {
        let objects = self.opened()?;
        let marks = self.wait(objects.list(MARKS))?;
        let marked: Vec<Hash> = marks.iter().filter_map(|mark| Hash::from_hex(mark.rsplit('/').next()?)).collect();
        let mark_of = |key: &Hash| format!("{MARKS}/{}", key.to_hex());
        let recovery_key = RecoveryKey::of(&self.members.snapshot());
        let is_known =
            |key: &Hash| recovery_key.as_ref().is_some_and(|it| it.public == *key || it.others.contains(key));
        if let Some(unknown) = marked.iter().find(|key| !is_known(key)) {
            return Err(ColdStorageError::UnknownRecoveryKey { mark: mark_of(unknown) });
        }
        let Some(recovery_key) = recovery_key else { return Ok(None) };
        if !marked.contains(&recovery_key.public) {
            self.wait(objects.put(&mark_of(&recovery_key.public), MARK_TEXT.to_vec()))?;
        }
        for replaced in marked.iter().filter(|key| **key != recovery_key.public) {
            self.wait(objects.remove(&mark_of(replaced)))?;
        }
        Ok(Some(recovery_key))
    }

    /// Returns the content of a stored file. One that cannot be decrypted has none, and so matches no listing.
    pub(super) fn decode(&self, name: &str, stored: Vec<u8>) -> Result<Vec<u8>, ColdStorageError> {
        let Some(header) = Header::parse(&stored) else { return Ok(stored) };
        let is_own = ObjectName::parse(name).is_some_and(|named| named.log.node == self.members.me());
        match self.decryptor(&header) {
            Some(decryptor) => Ok(decryptor.whole(&stored).unwrap_or_default()),
            // A sound file has the key for its writer, so waiting would only keep it from being repaired.
            None if is_own => Ok(Vec::new()),
            None => Err(ColdStorageError::NoArchiveKey { name: name.to_owned() }),
        }
    }

    /// Returns `None` if this node lacks the file's archive key.
    pub(super) fn decryptor(&self, header: &Header) -> Option<Decryptor> {
        self.key_to_read(header).map(|key| header.decryptor(&key))
    }

    /// Counts the unencrypted objects, if encryption is on and objects have changed. It asks the store, where such an
    /// object has exactly its listed size.
    pub(super) fn count_plain_objects(&self) -> Result<(), ColdStorageError> {
        let control = self.members.snapshot();
        if RecoveryKey::of(&control).is_none() {
            return Ok(());
        }
        let mut state = blake3::Hasher::new();
        // A repair may encrypt an object without changing the list.
        state.update(&self.tracker.uploaded.load(Ordering::Relaxed).to_le_bytes());
        for object in control.cold_objects() {
            state.update(&object.hash.0);
        }
        let state = state.finalize();
        if self.encryption.census.lock().as_ref().is_some_and(|census| census.state == state) {
            return Ok(());
        }
        let objects = self.opened()?;
        let mut sizes = BTreeMap::new();
        let authors: BTreeSet<_> = control.cold_objects().map(|object| object.log.node).collect();
        for author in authors {
            sizes.extend(self.wait(objects.list_with_sizes(&author.to_string()))?);
        }
        let is_plain = |object: &&ColdObject| sizes.get(&name(object)) == Some(&object.bytes);
        let plain = control.cold_objects().filter(is_plain).count() as u64;
        *self.encryption.census.lock() = Some(Census { plain, state });
        Ok(())
    }
}
