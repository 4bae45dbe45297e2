//! Looks after the objects of removed members that are in this node's store: ends them when they are due, and deletes
//! them.
//!
//! Their author no longer marks them as expired, so another member lists an [end mark](ColdObject::end_mark) for each.
//! That deletes their events on all members, which is why every member's rule must agree.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use vigil_crdt::control::{ColdObject, Control, Op};
use vigil_crdt::limits::COLD_OBJECTS_PER_RECORD_MAX;
use vigil_model::{Class, NodeId, Timestamp, ranges};

use super::ColdStorage;
use super::error::ColdStorageError;
use super::object::{ObjectName, name};
use crate::base::limits::NUMBERING_TIME_MAX;
use crate::crdt::retention::legal_holds::LegalHolds;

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
        let legal_holds = LegalHolds::read(control.holds(), &*self.store);
        let mut marks = Vec::new();
        for of_log in objects.chunk_by(|a, b| (a.log, a.class) == (b.log, b.class)) {
            let class = of_log[0].class;
            let Some(life) = self.life_of_orphans(&control, owner, class) else { continue };
            let is_due = |object: &&ColdObject| {
                self.aged_from(object) < now.minus(life) && !legal_holds.may_keep(class, object.first, object.last)
            };
            if class == Class::Metrics {
                // The samples of the following objects may need the definitions in one that stays.
                marks.extend(of_log.iter().take_while(is_due).map(ColdObject::end_mark));
            } else {
                marks.extend(of_log.iter().filter(is_due).map(ColdObject::end_mark));
            }
        }
        // A hold that is placed meanwhile applies from the next record on.
        let has_same_holds = || self.members.snapshot().holds().is_same(control.holds());
        for objects in marks.chunks(COLD_OBJECTS_PER_RECORD_MAX).take_while(|_| has_same_holds()) {
            self.change(Op::ReplaceObjects { objects: objects.to_vec() })?;
            tracing::info!(member = %owner, objects = objects.len(), "objects of a removed member have expired");
            self.retention.wake_up();
        }
        Ok(())
    }

    /// Returns the age at which a removed member's objects end; `None` if some rule may keep their events for ever.
    fn life_of_orphans(&self, control: &Control, owner: &NodeId, class: Class) -> Option<Duration> {
        if !self.settings.classes.has(class) {
            return None;
        }
        let mut life = self.age_limit(class, false)?;
        let age_ms = |node: &NodeId| {
            let policy = control.storage_policy(node)?;
            policy.max_age_ms.get(&class).copied().max(policy.archive_age_ms)
        };
        let keep_rules = |node: &NodeId| control.storage_policy(node).map_or(0, |policy| policy.keep_rules);
        // The author would have ended the events on all members, whatever their own rules.
        let ends_everywhere = age_ms(owner).is_some();
        let me = self.members.me();
        for node in control.full_members().chain([owner]).filter(|node| **node != me) {
            // Only the digest of another node's keep rules is known.
            if ![0, keep_rules(&me)].contains(&keep_rules(node)) {
                return None;
            }
            match age_ms(node) {
                Some(age_ms) => life = life.max(Duration::from_millis(age_ms)),
                None if ends_everywhere || node == owner => {}
                None => return None,
            }
        }
        Some(if class == Class::Metrics { life.saturating_add(NUMBERING_TIME_MAX) } else { life })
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
