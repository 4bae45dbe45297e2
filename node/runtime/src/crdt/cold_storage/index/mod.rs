//! The index of an object: a signed file beside it with the object's times and terms
//! (`docs/internals/formats/archive.md`).
//!
//! It only ever rules an object out. Without a usable index the object is fetched, so losing one costs only time.
//!
//! It holds words of events, so it must go when they are erased. Its name is that of a leftover copy of its object, and
//! so the releases that do not know indexes delete it too, before they report an erasure.

mod build;
mod file;
mod filter;
mod format;
mod lookup;
#[cfg(test)]
mod tests;

use vigil_crdt::control::ColdObject;
use vigil_model::Class;

pub(super) use self::file::IndexForm;
pub(super) use self::lookup::{IndexCache, Verdict};
use super::ColdStorage;
use super::encryption::Writing;
use super::error::ColdStorageError;
use super::object::{Opened, name};
use crate::base::encryption::envelope::stored_bytes;

const OBJECT_ENDING: &str = ".vigil";
const INDEX_ENDING: &str = "-index.vigil";

/// Returns the name of an object's index.
pub(super) fn name_for(object: &str) -> String {
    format!("{}{INDEX_ENDING}", object.strip_suffix(OBJECT_ENDING).unwrap_or(object))
}

/// Returns the name of the object to which an index belongs; `None` if `found` is no index.
pub(super) fn object_of(found: &str) -> Option<String> {
    found.strip_suffix(INDEX_ENDING).map(|stem| format!("{stem}{OBJECT_ENDING}"))
}

/// Samples have no terms of their own, and are read together with the definitions before them.
fn is_indexed(class: Class) -> bool {
    class != Class::Metrics
}

impl ColdStorage {
    /// Writes the index of an object. The caller holds [`ColdStorage::busy`].
    pub(super) fn write_index(
        &self,
        listed: &ColdObject,
        opened: &Opened,
        writing: &Writing,
    ) -> Result<(), ColdStorageError> {
        if !is_indexed(listed.class) {
            return Ok(());
        }
        let bytes = build::index_of(&*self.store, listed, opened, &self.identity.key)?;
        self.wait(self.opened()?.put(&name_for(&name(listed)), writing.encode(bytes)?))
    }

    /// Writes the index of one of this node's objects, unless it is there and correct. Only the author does so, because
    /// another member could write it just after the author has erased events from the object.
    pub(super) fn mend_index(&self, listed: &ColdObject, opened: &Opened) -> Result<(), ColdStorageError> {
        if !is_indexed(listed.class) || listed.log.node != self.members.me() {
            return Ok(());
        }
        let objects = self.opened()?;
        let index = name_for(&name(listed));
        let correct = build::index_of(&*self.store, listed, opened, &self.identity.key)?;
        let stored = self.wait(objects.get(&index, stored_bytes(correct.len() as u64)));
        let content = stored.and_then(|stored| self.decode(&index, stored.unwrap_or_default()));
        if content.is_ok_and(|content| content == correct) {
            return Ok(());
        }
        let _alone = self.busy.lock();
        if self.is_listed(listed) {
            self.wait(objects.put(&index, self.writing()?.encode(correct)?))?;
            self.indexes.clear();
            tracing::info!(name = index, "wrote the index of an object in cold storage");
        }
        Ok(())
    }
}
