//! Finds the objects that a removed member has uploaded without any other member hearing of it.
//!
//! One whose blocks all count is listed, so that queries read it and erasures clean it. One with later blocks cannot be:
//! members would drop its earlier bodies, and queries would not read it. It is a *stray*, of which the operator is told.

use std::collections::BTreeMap;
use std::time::Duration;

use vigil_cold::index;
use vigil_cold::object::{ObjectName, name};
use vigil_crdt::control::{ColdObject, Control};
use vigil_model::NodeId;

use super::ColdStorage;
use super::error::ColdStorageError;
use super::unlisted::AT_ONCE;
use crate::base::wait::Attempts;

/// How long a removal waits for the first look.
const LOOK_TIME_LIMIT: Duration = Duration::from_secs(10);
const LOOK_POLL: Duration = Duration::from_millis(20);

/// The names of the strays of each removed member whose objects were looked at.
pub(super) type Strays = BTreeMap<NodeId, Vec<String>>;

impl ColdStorage {
    /// Returns the removed members whose objects this node may list.
    pub(super) fn removed_members(&self) -> Vec<NodeId> {
        let control = self.members.snapshot();
        let may_list = self.is_on() && control.is_full(&self.members.me());
        control.members().keys().filter(|node| may_list && !control.active(node)).copied().collect()
    }

    /// Whether the store may have objects of removed members that this node has neither listed nor reported.
    pub(crate) fn may_have_unknown_objects(&self) -> bool {
        self.removed_members().iter().any(|owner| !self.tracker.strays.lock().contains_key(owner))
    }

    /// Lists what a removed member has left, and adds it to `adopted`.
    pub(super) fn visit_removed(&self, owner: NodeId, adopted: &mut Vec<ColdObject>) -> Result<(), ColdStorageError> {
        let mut unlisted = self.stored_objects_of(&owner)?;
        for object in self.members.snapshot().cold_objects().filter(|object| object.log.node == owner) {
            unlisted.remove(&name(object));
        }
        let unlisted = Vec::from_iter(unlisted.into_iter().filter(|found| index::object_of(found).is_none()));
        let mut strays = Vec::new();
        for names in unlisted.chunks(AT_ONCE) {
            let _alone = self.busy.lock();
            let control = self.members.snapshot();
            let mut sound = Vec::new();
            for (found, named) in names.iter().filter_map(|found| Some((found, ObjectName::parse(found)?))) {
                // An erasure may have listed it meanwhile.
                let is_listed = || control.cold_objects_of(&named.log, named.class).any(|it| name(it) == *found);
                match self.listing_of_removed(&control, found, &named)? {
                    Some(object) => sound.push(object),
                    None if is_listed() || self.is_over(&control, found, &named)? => {}
                    None => strays.push(found.clone()),
                }
            }
            self.list_verified(&mut sound)?;
            adopted.extend(sound);
        }
        self.tracker.strays.lock().insert(owner, strays);
        Ok(())
    }

    fn listing_of_removed(
        &self,
        control: &Control,
        found: &str,
        named: &ObjectName,
    ) -> Result<Option<ColdObject>, ColdStorageError> {
        // Its author's signature no longer proves anything, so every block must match a header here.
        let blocks_here = self.store.log_head(&named.log).map_or(0, |head| head.seq + 1);
        if named.until > blocks_here.min(control.bound(&named.log).unwrap_or(u64::MAX)) {
            return Ok(None);
        }
        match self.unlisted(found) {
            Err(error) if error.is_frozen() || matches!(error, ColdStorageError::NoArchiveKey { .. }) => Ok(None),
            listing => listing,
        }
    }

    /// Describes the strays of each removed member, and the objects that were put back.
    pub(crate) fn stray_texts(&self) -> Vec<String> {
        let describe = |(owner, names): (&NodeId, &Vec<String>)| {
            let first = names.first()?;
            Some(format!(
                "the removed member {} has left objects in cold storage that no query reads and no erasure reaches ({} \
                 in all, such as {first}); extract their events with `vigil export --blocks`, and delete them",
                self.members.name(owner),
                names.len(),
            ))
        };
        let mut texts: Vec<String> = self.tracker.strays.lock().iter().filter_map(describe).collect();
        let put_back = self.tracker.put_back.lock();
        texts.extend(put_back.first().map(|first| {
            format!(
                "no query reads the objects in cold storage that expired under an earlier rule ({} in all, such as \
                 {first}); bring their events back with `vigil import FILE --recover`, or delete them",
                put_back.len()
            )
        }));
        texts
    }

    /// Waits until the objects of a member that was just removed have been looked at, and describes all strays.
    pub(crate) async fn strays_after_removal(&self) -> Vec<String> {
        let is_over = || !self.may_have_unknown_objects() || !self.tracker.problem.lock().is_empty();
        Attempts::every(LOOK_POLL).within(LOOK_TIME_LIMIT).until(is_over).await;
        self.stray_texts()
    }
}
