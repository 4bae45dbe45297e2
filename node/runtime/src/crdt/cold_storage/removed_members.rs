//! Looks after the objects of removed members that are in this node's store: ends them when they are due, and deletes
//! them.
//!
//! Their author no longer marks them as expired, so another member lists an [end mark](ColdObject::end_mark) for each.

use std::collections::{BTreeMap, BTreeSet};

use vigil_cold::object::{ObjectName, name};
use vigil_crdt::control::{ColdObject, Control, Op};
use vigil_crdt::limits::COLD_OBJECTS_PER_RECORD_MAX;
use vigil_model::{NodeId, Timestamp, ranges};

use super::ColdStorage;
use super::error::ColdStorageError;
use crate::crdt::retention::hold_filter;

/// What the worker remembers about removed members.
#[derive(Default)]
pub(super) struct RemovedMembers {
    /// The number of each one's expired blocks when its objects were last swept.
    swept: BTreeMap<NodeId, u64>,
}

impl RemovedMembers {
    /// Does what is due. `trusted_now` is `None` while the clock is in doubt, and nothing is then ended.
    pub(super) fn tend(
        &mut self,
        cold_storage: &ColdStorage,
        trusted_now: Option<Timestamp>,
    ) -> Result<(), ColdStorageError> {
        let control = cold_storage.members.snapshot();
        let mut listed = control.orphaned_objects();
        let mut not_here = BTreeMap::new();
        for owner in control.members().keys().filter(|node| !control.active(node)) {
            let objects = listed.remove(owner).unwrap_or_default();
            if objects.is_empty() && self.swept.get(owner).copied().unwrap_or(0) == expired_blocks(&control, owner) {
                continue;
            }
            let stored = cold_storage.stored_objects_of(owner)?;
            let (here, elsewhere): (Vec<_>, Vec<_>) = objects.into_iter().partition(|it| stored.contains(&name(it)));
            if !elsewhere.is_empty() {
                not_here.insert(*owner, elsewhere);
            }
            if let Some(now) = trusted_now {
                cold_storage.end_due(owner, &here, now)?;
            }
            self.swept.insert(*owner, cold_storage.remove_expired(owner, &stored)?);
        }
        *cold_storage.tracker.not_in_store.lock() = not_here;
        Ok(())
    }
}

fn expired_blocks(control: &Control, owner: &NodeId) -> u64 {
    let marked = control.marked().filter(|(log, _)| log.node == *owner);
    marked.map(|(log, class)| ranges::count(&control.expired(&log, class))).fold(0, u64::saturating_add)
}

impl ColdStorage {
    /// Returns the names of a member's objects and indexes in this node's store.
    pub(super) fn stored_objects_of(&self, owner: &NodeId) -> Result<BTreeSet<String>, ColdStorageError> {
        Ok(self.wait(self.objects()?.list(&owner.to_string()))?.into_iter().collect())
    }

    /// Ends those of a removed member's sorted objects that are too old, unless a legal hold may cover them.
    fn end_due(&self, owner: &NodeId, objects: &[ColdObject], now: Timestamp) -> Result<(), ColdStorageError> {
        let control = self.members.snapshot();
        let legal_holds = hold_filter::legal_holds(control.holds(), &*self.store);
        let objects: Vec<ColdObject> =
            objects.iter().copied().filter(|it| self.settings.classes.has(it.class)).collect();
        let marks = self.view(&control, now).ended_orphans(&objects, &self.retention.lifetimes(), &legal_holds);
        // A hold that is placed meanwhile applies from the next record on.
        let has_same_holds = || self.members.snapshot().holds().is_same(control.holds());
        for objects in marks.chunks(COLD_OBJECTS_PER_RECORD_MAX).take_while(|_| has_same_holds()) {
            self.change(Op::ReplaceObjects { objects: objects.to_vec() })?;
            tracing::info!(member = %owner, objects = objects.len(), "objects of a removed member have expired");
            self.retention.wake_up();
        }
        Ok(())
    }

    /// Deletes those of the `stored` files whose blocks have all expired. Returns the owner's number of expired blocks.
    fn remove_expired(&self, owner: &NodeId, stored: &BTreeSet<String>) -> Result<u64, ColdStorageError> {
        let _alone = self.busy.lock();
        let control = self.members.snapshot();
        for found in stored {
            let Some(ObjectName { log, class, from, until }) = ObjectName::parse(found) else { continue };
            if control.has_expired(&log, class, &(from..until)) {
                self.remove(found)?;
                tracing::info!(name = found, "removed an expired object of a removed member from cold storage");
            }
        }
        Ok(expired_blocks(&control, owner))
    }
}
