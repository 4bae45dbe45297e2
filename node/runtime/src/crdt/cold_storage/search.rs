//! Finds the events in cold storage that match the filter of an erasure.
//!
//! Objects are read one at a time, so unlike a query this is not limited by the size of the cache.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;

use vigil_cold::index;
use vigil_cold::object::name;
use vigil_crdt::control::ColdObject;
use vigil_index::Prune;
use vigil_model::{Class, ClassSet, EventId, NodeId, RequestId};
use vigil_query::{Filter, Permission, Query, TimeRange};

use super::ColdStorage;
use super::erased_series::ArchivedSeries;
use super::error::ColdStorageError;
use super::index::Verdict;

/// Number of unreadable objects of one owner after which its others are not tried. The store is probably unreachable.
const UNREADABLE_MAX: usize = 8;

/// The result of searching objects.
#[derive(Default)]
pub(crate) struct ColdMatches {
    pub(crate) ids: Vec<EventId>,
    /// Why objects could not be searched, by their owner.
    pub(crate) unreadable: BTreeMap<NodeId, Vec<String>>,
}

impl ColdMatches {
    fn add_unreadable(&mut self, owner: NodeId, why: String) {
        let reasons = self.unreadable.entry(owner).or_default();
        if reasons.len() < UNREADABLE_MAX {
            reasons.push(why);
        }
    }
}

impl ColdStorage {
    /// Searches the objects of the selected owners whose events are not all on this disk. `filter` is `None` if it
    /// cannot be applied to single events.
    pub(crate) fn search(
        &self,
        request: &RequestId,
        filter: Option<&Permission>,
        classes: ClassSet,
        time: &TimeRange,
        owners: &dyn Fn(&NodeId) -> bool,
    ) -> ColdMatches {
        let mut matches = ColdMatches::default();
        let knows_own_objects = !self.is_on() || self.knows_list.load(Ordering::Acquire);
        if !knows_own_objects || self.may_have_unknown_objects() {
            let why = "this node has not looked for unlisted objects in cold storage yet; see: vigil archive status";
            matches.add_unreadable(self.members.me(), why.to_owned());
        }
        for why in classes.iter().filter_map(|class| self.unlisted_frozen_problem(class)) {
            matches.add_unreadable(self.members.me(), why);
        }
        let control = self.members.snapshot();
        let of_time = Query { time: *time, filter: Filter::All, pipes: Vec::new() };
        let of_series = filter.and_then(|filter| filter.allow(of_time, Class::Metrics).ok());

        // The definition of a series has the time of its arrival, and must be read before its samples.
        let times = |class| if class == Class::Metrics { &TimeRange::ALL } else { time };
        let mut objects: Vec<_> =
            classes.iter().flat_map(|class| self.lacking(&control, class, times(class))).collect();
        objects.sort_by_key(|object| (object.log, object.from));
        objects.retain(|object| owners(&object.log.node));
        let mut failures: BTreeMap<NodeId, usize> = BTreeMap::new();
        for of_log in objects.chunk_by(|one, other| one.log == other.log) {
            let log = of_log[0].log;
            let mut series =
                of_series.as_ref().map(|permitted| ArchivedSeries::new(permitted.query(), log, &*self.store));
            for object in of_log {
                let failures = failures.entry(log.node).or_default();
                if *failures >= UNREADABLE_MAX {
                    break;
                }
                match self.search_object(object, filter, series.as_mut()) {
                    Ok(ids) => matches.ids.extend(ids),
                    Err(why) if why.is_frozen() => {
                        if !filter.is_some_and(|filter| self.is_ruled_out(object, filter)) {
                            self.tracker.awaited.lock().by_erasures.insert(name(object));
                            matches.add_unreadable(log.node, why.to_string());
                        }
                    }
                    Err(why) => {
                        *failures += 1;
                        matches.add_unreadable(log.node, format!("object {}: {why}", name(object)));
                    }
                }
            }
            let Some(series) = series else { continue };
            // Read only now, so that the request names every definition that the search could not see.
            match series.finish(self.members.snapshot().erasures().request(request)) {
                Ok(ids) => matches.ids.extend(ids),
                Err(why) => matches.add_unreadable(log.node, format!("the metrics that follow its objects: {why}")),
            }
        }
        matches.ids.sort_unstable();
        matches.ids.dedup();
        matches
    }

    /// Whether the index shows that an object has no match, which spares restoring it.
    fn is_ruled_out(&self, object: &ColdObject, filter: &Permission) -> bool {
        let everything = Query { time: TimeRange::ALL, filter: Filter::All, pipes: Vec::new() };
        let Ok(permitted) = filter.allow(everything, object.class) else { return false };
        let matching = permitted.query().filter.clone();
        let matching = if object.class == Class::Traces { matching.with_span_attributes() } else { matching };
        matches!(self.ask_index(object, &Prune::of(&matching), &TimeRange::ALL), Ok((Verdict::RuledOut, _)))
    }

    /// Returns the matching events. The bodies of metrics go to `series` instead.
    fn search_object(
        &self,
        object: &ColdObject,
        filter: Option<&Permission>,
        mut series: Option<&mut ArchivedSeries<'_>>,
    ) -> Result<Vec<EventId>, ColdStorageError> {
        let ColdObject { log, class, .. } = *object;
        // The operator has declared it destroyed. No erasure will name its events, so their words must go now.
        if self.wait(self.opened()?.size(&name(object)))? == Some(0) {
            self.remove(&index::name_for(&name(object)))?;
            return Ok(Vec::new());
        }
        let filter = filter.ok_or(ColdStorageError::Subquery)?;
        let mut ids = Vec::new();
        for (seq, _, packed) in self.fetch(object)?.bodies(class) {
            let (_, records) = self.store.decode(class, packed)?;
            if let (Class::Metrics, Some(series)) = (class, &mut series) {
                series.add(object, seq, &records)?;
                continue;
            }
            for (offset, record) in (0..).zip(records.iter()) {
                if record.is_some_and(|record| filter.admits(class, &record)) {
                    ids.push(EventId { log, seq, class, offset });
                }
            }
        }
        Ok(ids)
    }
}
