//! Rewrites damaged or missing objects from events on this disk and from imports.

use std::collections::BTreeMap;
use std::sync::Arc;

use vigil_cold::object::{ObjectName, name};
use vigil_cold::pack::{Bodies, ErasureFilter, Packer};
use vigil_crdt::LogStore;
use vigil_crdt::control::ColdObject;
use vigil_crdt::transfer::{BlockFrame, WireBody};
use vigil_model::{Class, LogId, ranges};

use super::ColdStorage;
use super::error::{ColdStorageError, NoLocalCopy};
use crate::crdt::retention::hold_filter;

impl ColdStorage {
    /// Repairs the objects known to be damaged or missing whose events are all on this disk.
    pub(super) fn repair_from_disk(&self) -> Result<(), ColdStorageError> {
        let mut outcome = Ok(());
        for object in self.broken_objects().iter().filter(|object| is_here(&*self.store, &ObjectName::of(object))) {
            // The operator may have restored an intact copy.
            if !self.check(object)? {
                outcome = outcome.and(self.write_again(&mut self.busy.lock(), object, &Bodies::new()));
            }
        }
        outcome
    }

    /// Replaces a damaged or missing object with a new one of the same blocks. `imported` supplies bodies that this
    /// disk may lack.
    pub(super) fn write_again(
        &self,
        packer: &mut Packer,
        listed: &ColdObject,
        imported: &Bodies,
    ) -> Result<(), ColdStorageError> {
        let control = self.members.snapshot();
        let old = name(listed);
        if !self.is_listed(listed) {
            // An erasure has replaced it in the meantime.
            return Ok(());
        }
        let cannot = |source| ColdStorageError::Unrepairable { name: old.clone(), source };
        let head = self.store.log_head(&listed.log).ok_or_else(|| cannot(NoLocalCopy::NoLog))?;
        let legal_holds = hold_filter::legal_holds(control.holds(), &*self.store);
        let erasure_filter = ErasureFilter { erasures: control.erasures(), legal_holds: &legal_holds };
        packer.layout = self.layout();
        let packed = packer.again(&*self.store, (&head, listed), imported, &erasure_filter);
        let packed = packed.map_err(|error| cannot(NoLocalCopy::Store(error)))?;
        // The list would keep naming the old object, and erased events would be back in cold storage.
        if packed.listed.erased < listed.erased {
            return Err(ColdStorageError::RepairWouldUndoErasure { name: old });
        }
        self.upload(packed.listed, packed.bytes)?;
        tracing::warn!(name = old, "rewrote a damaged or missing object in cold storage");
        if packed.listed.hash == listed.hash { Ok(()) } else { self.remove(&old) }
    }
}

/// Returns whether every body of an object's blocks is on this disk.
pub(super) fn is_here(store: &dyn LogStore, named: &ObjectName) -> bool {
    let Some(head) = store.log_head(&named.log) else { return false };
    let is_whole = !ranges::touches(&head.absent_seqs(named.class), &(named.from..named.until));
    is_whole && named.until <= head.seq + 1
}

/// Collects the bodies of damaged or missing objects from an import, because the store does not accept dropped bodies
/// again.
pub(crate) struct Repairs {
    cold_storage: Arc<ColdStorage>,
    /// Objects to repair, by log, class and exclusive end seq.
    wanted: BTreeMap<(LogId, Class, u64), (ColdObject, Bodies)>,
    /// Objects whose last block has arrived.
    due: Vec<(ColdObject, Bodies)>,
}

impl Repairs {
    /// Starts collecting for the objects currently known to be damaged or missing.
    pub(crate) fn new(cold_storage: Arc<ColdStorage>) -> Repairs {
        let entry = |object: ColdObject| ((object.log, object.class, object.until), (object, Bodies::new()));
        Repairs {
            wanted: cold_storage.broken_objects().into_iter().map(entry).collect(),
            cold_storage,
            due: Vec::new(),
        }
    }

    /// Retains the bodies of a block that are needed for a repair.
    pub(crate) fn offer(&mut self, frame: &BlockFrame) {
        for (class, body) in &frame.bodies {
            let later = (frame.log, *class, frame.seq.saturating_add(1))..=(frame.log, *class, u64::MAX);
            let found = self.wanted.range_mut(later).next().filter(|(_, (object, _))| object.from <= frame.seq);
            let Some((&key, (object, bodies))) = found else { continue };
            let WireBody::Encoded(packed) = body else { continue };
            bodies.insert(frame.seq, packed.clone());
            if frame.seq + 1 == object.until {
                self.due.extend(self.wanted.remove(&key));
            }
        }
    }

    /// Ends the import. Partly imported objects become due too, since the disk may have the rest.
    pub(crate) fn finish(&mut self) {
        self.due.extend(std::mem::take(&mut self.wanted).into_values().filter(|(_, bodies)| !bodies.is_empty()));
    }

    /// Returns a blocking job that writes the due objects, with an outcome for each. Their headers must be in the store
    /// when it runs.
    pub(crate) fn job(&mut self) -> Option<impl FnOnce() -> Vec<Result<(), ColdStorageError>> + use<>> {
        let cold_storage = self.cold_storage.clone();
        let due = std::mem::take(&mut self.due);
        (!due.is_empty()).then_some(move || {
            let repair = |(object, bodies): &(ColdObject, Bodies)| {
                cold_storage.write_again(&mut cold_storage.busy.lock(), object, bodies)
            };
            due.iter().map(repair).collect()
        })
    }
}

#[cfg(test)]
mod tests {
    use vigil_crdt::Commit;
    use vigil_crdt::memory::{MemoryDisk, MemoryStore};
    use vigil_crdt::testing::{Author, records};
    use vigil_model::ClassSet;

    use super::*;

    /// For example, blocks that a node uploaded after the backup that it was restored from.
    #[test]
    fn an_object_with_blocks_that_are_not_here_is_no_second_copy() {
        let store = MemoryStore::open(MemoryDisk::new()).expect("an empty disk");
        let mut author = Author::new(1, 1);
        for n in 0..10 {
            let block = author.seal(Class::Logs, &records(n..n + 1));
            // The body of block 7 has not arrived yet.
            let classes = if n == 7 { ClassSet::ALWAYS } else { ClassSet::ALL };
            let blocks = vec![block.pack_some(&store, n + 1, classes)];
            store.commit(&Commit { blocks, ..Commit::default() }, true).expect("there is room");
        }
        store
            .retire(&author.log(), Class::Logs, &vigil_crdt::testing::prefix(2), vigil_crdt::Deletion::Planned)
            .expect("there is room");
        let is_here = |from, until| is_here(&store, &ObjectName { log: author.log(), class: Class::Logs, from, until });
        assert!(is_here(2, 7) && is_here(8, 10));
        assert!(!is_here(1, 7) && !is_here(6, 8) && !is_here(8, 11));
        let other = ObjectName { log: Author::new(1, 2).log(), class: Class::Logs, from: 0, until: 1 };
        assert!(!super::is_here(&store, &other));
    }
}
