//! Writes and asks the [indexes](vigil_cold::index) of the objects in cold storage.

mod file;

use std::ops::Range;

use vigil_cold::index::{LookupError, StoredIndex, index_of, is_indexed, name_for};
use vigil_cold::object::{Opened, name};
use vigil_crdt::control::ColdObject;
use vigil_encryption::envelope::stored_bytes;
use vigil_index::Prune;
use vigil_model::NodeId;
use vigil_query::TimeRange;

use self::file::IndexFile;
pub(super) use self::file::IndexForm;
use super::ColdStorage;
use super::encryption::Writing;
use super::error::ColdStorageError;

/// What an index says about its object and a query.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Verdict {
    MayMatch,
    RuledOut,
    /// The object has no usable index.
    Unindexed,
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
        let bytes = index_of(&*self.store, listed, opened, &self.identity.key)?;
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
        let correct = index_of(&*self.store, listed, opened, &self.identity.key)?;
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

    /// Whether the index can rule an object out that [`ColdStorage::lacking`] has returned for this time.
    pub(crate) fn is_worth_asking(object: &ColdObject, prune: &Prune, time: &TimeRange) -> bool {
        let may_fall_in_a_pause = !time.contains(object.first) && !time.contains(object.last);
        is_indexed(object.class) && (*prune != Prune::All || may_fall_in_a_pause)
    }

    /// Returns what the index says about an object, and the size of the parts that this took.
    pub(crate) fn ask_index(
        &self,
        object: &ColdObject,
        prune: &Prune,
        time: &TimeRange,
    ) -> Result<(Verdict, u64), ColdStorageError> {
        let name = name_for(&name(object));
        let file = IndexFile { cold_storage: self, name: &name, object: object.hash };
        let read = |range: Range<usize>| file.read(range);
        // Members rewrite the objects of a removed one.
        let may_sign = |signer: &NodeId| *signer == object.log.node || self.members.snapshot().is_full(signer);
        let index = StoredIndex { object: object.hash, read: &read, may_sign: &may_sign, cache: &self.indexes };
        match index.may_match(prune, time) {
            Ok((true, bytes)) => Ok((Verdict::MayMatch, bytes)),
            Ok((false, bytes)) => Ok((Verdict::RuledOut, bytes)),
            Err(LookupError::Store(error)) => Err(error),
            Err(LookupError::Unusable(why)) => {
                tracing::debug!(name, %why, "an index in cold storage is not used");
                // Its author may have written it again, with another salt.
                self.index_forms.remove(&object.hash);
                self.indexes.forget(object.hash);
                Ok((Verdict::Unindexed, 0))
            }
        }
    }
}
