//! Finds this node's objects in cold storage that no record lists, verifies them, and lists them again. A node that was
//! restored from a backup, or has only its key left, does not know what it uploaded later.

use std::cmp::Reverse;
use std::sync::atomic::Ordering;

use vigil_cold::InvalidObject;
use vigil_cold::index;
use vigil_cold::object::{self, ObjectName, name};
use vigil_crdt::control::ColdObject;
use vigil_crdt::limits::{COLD_OBJECT_BYTES_MAX, COLD_OBJECTS_PER_RECORD_MAX};
use vigil_model::Hash;

use super::ColdStorage;
use super::error::ColdStorageError;

/// Number of objects checked before other writers get the lock.
pub(super) const AT_ONCE: usize = 64;

impl ColdStorage {
    /// Lists the unlisted objects and appends them to `listed`. One that fails verification is left in place and
    /// reported in the status.
    pub(super) fn list_unlisted(&self, listed: &mut Vec<ColdObject>) -> Result<(), ColdStorageError> {
        let names = self.wait(self.objects()?.list(&self.members.me().to_string()))?;
        self.list_in_turns(&names, listed)?;
        self.knows_list.store(true, Ordering::Release);
        Ok(())
    }

    /// Like [`ColdStorage::list_unlisted`], for those that were frozen at the last attempt.
    pub(super) fn list_restored(&self, listed: &mut Vec<ColdObject>) -> Result<(), ColdStorageError> {
        let names: Vec<String> = self.tracker.awaited.lock().unlisted.iter().cloned().collect();
        self.list_in_turns(&names, listed)
    }

    fn list_in_turns(&self, names: &[String], listed: &mut Vec<ColdObject>) -> Result<(), ColdStorageError> {
        for names in names.chunks(AT_ONCE) {
            let _alone = self.busy.lock();
            listed.extend(self.list_sound(names)?);
        }
        Ok(())
    }

    /// Lists those of these objects that are intact and unlisted, and returns them. The caller holds
    /// [`ColdStorage::busy`].
    pub(super) fn list_sound(&self, names: &[String]) -> Result<Vec<ColdObject>, ColdStorageError> {
        let mut sound = Vec::new();
        let mut settled = Vec::new();
        for name in names.iter().filter(|name| index::object_of(name).is_none()) {
            match self.unlisted(name) {
                Err(error) if error.is_frozen() => drop(self.tracker.awaited.lock().unlisted.insert(name.clone())),
                found => {
                    sound.extend(found?);
                    settled.push(name);
                }
            }
        }
        self.list_verified(&mut sound)?;
        // Only now, so that results name these objects as missing until they are listed.
        let mut awaited = self.tracker.awaited.lock();
        for name in settled {
            awaited.unlisted.remove(name);
        }
        Ok(sound)
    }

    /// Lists verified objects of one member, and leaves those in `objects` that it has listed.
    pub(super) fn list_verified(&self, objects: &mut Vec<ColdObject>) -> Result<(), ColdStorageError> {
        // A record lists only one object for the same blocks: the one with the highest rank.
        objects.sort_by_key(|object| (ObjectName::of(object), Reverse(rank(object))));
        objects.dedup_by_key(|object| ObjectName::of(object));
        for objects in objects.chunks(COLD_OBJECTS_PER_RECORD_MAX) {
            // Other members need the keys that were found in these objects.
            self.share_keys()?;
            self.list(objects.to_vec())?;
            let events: u64 = objects.iter().map(|object| object.records).sum();
            tracing::info!(objects = objects.len(), events, "listed objects found unlisted in cold storage");
        }
        Ok(())
    }

    /// Returns the listing for an object; `None` if it is already listed, obsolete, damaged or foreign.
    pub(super) fn unlisted(&self, found: &str) -> Result<Option<ColdObject>, ColdStorageError> {
        let control = self.members.snapshot();
        let Some(named) = ObjectName::parse(found) else { return Ok(None) };
        let rival = control.cold_objects_of(&named.log, named.class).find(|object| ObjectName::of(object) == named);
        if rival.is_some_and(|rival| name(rival) == found) {
            return Ok(None);
        }
        // An object that replaced a listed one must not be swept: a member may know of it, and the list then prefers
        // it.
        let is_over = self.is_over(&control, found, &named)?;
        if is_over && rival.is_none() {
            return Ok(None);
        }
        let bytes = match self.download(found, COLD_OBJECT_BYTES_MAX) {
            Err(error) if error.is_frozen() && is_over => None,
            bytes => bytes?,
        };
        let Some(bytes) = bytes else { return Ok(None) };
        let described = object::describe(&*self.store, &named, &bytes);
        let why = match described {
            Ok(object) if name(&object) == found => {
                return Ok(rival.is_none_or(|rival| rank(rival) < rank(&object)).then_some(object));
            }
            _ if is_over => return Ok(None),
            Ok(_) => InvalidObject::DiffersFromName,
            Err(why) => why,
        };
        tracing::warn!(name = found, why = why.to_string(), "an object in cold storage is damaged and was not listed");
        self.tracker.broken.lock().insert(found.to_owned());
        Ok(None)
    }
}

/// Of two objects with the same blocks, the list names the one with the higher rank.
fn rank(object: &ColdObject) -> (u64, Hash) {
    (object.erased, object.hash)
}
