//! Keeps the bodies of verified objects on disk for the next queries.

use std::collections::{BTreeMap, VecDeque};
use std::fs::{File, OpenOptions};
use std::io::Write;
use std::os::unix::fs::FileExt;
use std::sync::Arc;

use parking_lot::Mutex;
use vigil_cold::object::Opened;
use vigil_crdt::control::ColdObject;
use vigil_encryption::{OneKey, random};
use vigil_model::cipher::{Key, Note};
use vigil_model::{Class, Hash, Timestamp};

use super::ColdStorage;
use super::error::ColdStorageError;
use crate::base::limits::COLD_OBJECTS_OPEN_MAX;

/// The bodies of a verified object, in an unlinked file that disappears with its last reader.
pub(super) struct Fetched {
    file: File,
    /// Exists only in memory, so the blocks that the file leaves on the disk reveal nothing.
    key: OneKey,
    /// Locations of the bodies, by block seq.
    pub(super) places: BTreeMap<u64, Place>,
}

/// The location of a body in the file.
pub(super) struct Place {
    at: u64,
    length: usize,
    /// The earliest and latest event time in the body.
    pub(super) times: (Timestamp, Timestamp),
}

impl Fetched {
    fn keep(opened: &Opened, class: Class, mut file: File) -> std::io::Result<Fetched> {
        let key = OneKey::of(&random().map_err(std::io::Error::other)?, &Note::default());
        let mut places = BTreeMap::new();
        let mut at = 0;
        let mut encrypted = Vec::new();
        for (seq, digest, packed) in opened.bodies(class) {
            encrypted.clear();
            key.encrypt(seq, &[], packed, &mut encrypted);
            file.write_all(&encrypted)?;
            places.insert(seq, Place { at, length: encrypted.len(), times: (digest.first, digest.last) });
            at += encrypted.len() as u64;
        }
        Ok(Fetched { file, key, places })
    }

    /// Reads the body of a block, if it is in the object.
    pub(super) fn read(&self, seq: u64) -> std::io::Result<Option<Vec<u8>>> {
        let Some(place) = self.places.get(&seq) else { return Ok(None) };
        let mut encrypted = vec![0; place.length];
        self.file.read_exact_at(&mut encrypted, place.at)?;
        let mut packed = Vec::new();
        if !self.key.decrypt(seq, &[], &encrypted, &mut packed) {
            return Err(std::io::Error::new(std::io::ErrorKind::InvalidData, "the cached copy is damaged"));
        }
        Ok(Some(packed))
    }
}

/// Locked while its object is fetched, so that concurrent queries fetch it once.
type Slot = Arc<Mutex<Option<Arc<Fetched>>>>;

struct Entry {
    hash: Hash,
    bytes: u64,
    slot: Slot,
}

/// LRU cache of fetched objects, most recently used last.
#[derive(Default)]
pub(super) struct Cache(VecDeque<Entry>);

impl Cache {
    fn find(&mut self, object: &ColdObject) -> Option<Slot> {
        let at = self.0.iter().rposition(|entry| entry.hash == object.hash)?;
        let entry = self.0.remove(at)?;
        let slot = entry.slot.clone();
        self.0.push_back(entry);
        Some(slot)
    }

    /// Returns the slot of an object. A new one displaces the oldest that do not fit in `most` bytes.
    fn slot(&mut self, object: &ColdObject, most: u64) -> Slot {
        if let Some(slot) = self.find(object) {
            return slot;
        }
        let slot = Slot::default();
        self.0.push_back(Entry { hash: object.hash, bytes: object.bytes, slot: slot.clone() });
        let mut bytes: u64 = self.0.iter().map(|entry| entry.bytes).sum();
        while bytes > most || self.0.len() > COLD_OBJECTS_OPEN_MAX {
            bytes -= self.0.pop_front().map_or(0, |entry| entry.bytes);
        }
        slot
    }
}

impl ColdStorage {
    /// Returns an object if that needs no waiting.
    pub(super) fn cached(&self, object: &ColdObject) -> Option<Arc<Fetched>> {
        let slot = self.cache.lock().find(object)?;
        slot.try_lock()?.clone()
    }

    pub(super) fn fetch_cached(&self, object: &ColdObject) -> Result<Arc<Fetched>, ColdStorageError> {
        let slot = self.cache.lock().slot(object, self.settings.cache);
        let mut slot = slot.lock();
        if let Some(fetched) = &*slot {
            return Ok(fetched.clone());
        }
        let opened = self.fetch(object)?;
        let kept = self.temporary_file().and_then(|file| Fetched::keep(&opened, object.class, file));
        Ok(slot.insert(Arc::new(kept.map_err(ColdStorageError::Cache)?)).clone())
    }

    /// Forgets all objects and indexes, for an erasure.
    pub(super) fn clear_caches(&self) {
        self.cache.lock().0.clear();
        self.indexes.clear();
    }

    /// Creates an unlinked temporary file, which a crash does not leave behind.
    fn temporary_file(&self) -> std::io::Result<File> {
        let path = self.dir.join(format!("archive.{:?}.fetched", std::thread::current().id()));
        let file = OpenOptions::new().read(true).write(true).create(true).truncate(true).open(&path)?;
        std::fs::remove_file(&path)?;
        Ok(file)
    }
}
