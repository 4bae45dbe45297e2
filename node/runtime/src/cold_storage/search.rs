//! Finds the events in cold storage that match the filter of an erasure.
//!
//! Objects are read one at a time, so unlike a query this is not limited by the size of the cache.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;

use vigil_crdt::control::ColdObject;
use vigil_model::{ClassSet, EventId, NodeId};
use vigil_query::{Permission, TimeRange};

use super::ColdStorage;
use super::error::ColdStorageError;
use super::object::name;

/// Number of unreadable objects of one owner after which its others are not tried. The store is probably unreachable.
const UNREADABLE_MAX: usize = 8;

/// The result of searching objects.
#[derive(Default)]
pub(crate) struct ColdMatches {
    pub(crate) ids: Vec<EventId>,
    /// Why objects could not be searched, by their owner.
    pub(crate) unreadable: BTreeMap<NodeId, Vec<String>>,
}

impl ColdStorage {
    /// Searches the objects of the selected owners whose events are not all on this disk. `filter` is `None` if it
    /// cannot be applied to single events.
    pub(crate) fn search(
        &self,
        filter: Option<&Permission>,
        classes: ClassSet,
        time: &TimeRange,
        owners: &dyn Fn(&NodeId) -> bool,
    ) -> ColdMatches {
        let mut matches = ColdMatches::default();
        if self.is_on() && !self.knows_list.load(Ordering::Acquire) {
            let why = "this node has not looked for its objects in cold storage yet; see: vigil archive status";
            matches.unreadable.insert(self.members.me(), vec![why.to_owned()]);
        }
        let control = self.members.snapshot();
        let objects = classes.iter().flat_map(|class| self.lacking(&control, class, time));
        for object in objects.filter(|object| owners(&object.log.node)) {
            let owner = object.log.node;
            if matches.unreadable.get(&owner).is_some_and(|problems| problems.len() >= UNREADABLE_MAX) {
                continue;
            }
            match self.search_object(&object, filter) {
                Ok(ids) => matches.ids.extend(ids),
                Err(why) => {
                    matches.unreadable.entry(owner).or_default().push(format!("object {}: {why}", name(&object)))
                }
            }
        }
        matches
    }

    fn search_object(
        &self,
        object: &ColdObject,
        filter: Option<&Permission>,
    ) -> Result<Vec<EventId>, ColdStorageError> {
        let ColdObject { log, class, .. } = *object;
        // The operator has declared it destroyed.
        if self.wait(self.opened()?.size(&name(object)))? == Some(0) {
            return Ok(Vec::new());
        }
        let filter = filter.ok_or(ColdStorageError::Subquery)?;
        let mut ids = Vec::new();
        for (seq, _, packed) in self.fetch(object)?.bodies(class) {
            let (_, records) = self.store.decode(class, packed)?;
            for (offset, record) in (0..).zip(records.iter()) {
                if record.is_some_and(|record| filter.admits(class, &record)) {
                    ids.push(EventId { log, seq, class, offset });
                }
            }
        }
        Ok(ids)
    }
}
