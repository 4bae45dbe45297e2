//! Finds the earlier erasures for which an erasure by filter must wait.
//!
//! A search cannot see events that another request has hidden or destroyed where it runs. Some of them may match, and
//! another member may still have their bytes. That member is done only once it has finished the other request too.

use std::cell::LazyCell;
use std::collections::BTreeMap;

use vigil_model::{ClassSet, NodeId, RequestId};

use super::fold::Control;
use super::{ColdObject, RemovedProgress};

/// The requests that members have yet to finish, at one moment.
pub struct UnfinishedErasures<'a> {
    control: &'a Control,
    by_member: BTreeMap<NodeId, Vec<Unfinished>>,
}

#[derive(Clone, Copy)]
struct Unfinished {
    id: RequestId,
    classes: ClassSet,
    /// The causal depth of its earliest record.
    depth: u64,
}

impl Control {
    /// Returns the requests whose events some member's receipt does not cover yet.
    pub fn unfinished_erasures(&self) -> UnfinishedErasures<'_> {
        let mut by_member: BTreeMap<NodeId, Vec<Unfinished>> = BTreeMap::new();
        // These erase only the filters of searches, which no search takes.
        let closing = LazyCell::new(|| self.closing_requests());
        for (id, request) in self.erasures().requests() {
            let receipts = self.erasures().receipts(id);
            let has_finished = |member: &&NodeId| receipts.get(member).is_some_and(|receipt| receipt.covers(request));
            let members: Vec<&NodeId> = self.active_members().filter(|member| !has_finished(member)).collect();
            if members.is_empty() || closing.contains(id) {
                continue;
            }
            let unfinished = Unfinished {
                id: *id,
                classes: request.classes,
                depth: request.starts.values().map(|key| self.latest().depth(key)).min().unwrap_or(0),
            };
            members.into_iter().for_each(|member| by_member.entry(*member).or_default().push(unfinished));
        }
        UnfinishedErasures { control: self, by_member }
    }
}

impl Unfinished {
    fn concerns(&self, classes: ClassSet) -> bool {
        self.classes.iter().any(|class| classes.has(class))
    }
}

impl UnfinishedErasures<'_> {
    /// Whether a member, or the cold storage of a removed one, may have events of these classes that a request hides.
    pub fn concern(&self, classes: ClassSet) -> bool {
        let control = self.control;
        let is_uncleaned = |(member, objects): (&NodeId, &Vec<ColdObject>)| {
            let mut progress =
                control.erasures().requests().map(|(id, _)| control.removed_progress(id, member, objects));
            progress.any(|progress| matches!(progress, Some(RemovedProgress::Uncleaned(_))))
        };
        self.by_member.values().flatten().any(|other| other.concerns(classes))
            || control.orphaned_objects().iter().any(is_uncleaned)
    }

    /// Returns the members that have not finished a request which may have hidden events from the search of `request`,
    /// each with one such request.
    pub fn before(&self, request: &RequestId) -> BTreeMap<NodeId, RequestId> {
        let search = self.control.search_reports(request).filter(|_| !self.by_member.is_empty());
        let Some((classes, reports)) = search else { return BTreeMap::new() };
        let searched_at = reports.iter().map(|key| self.control.latest().depth(key)).max().unwrap_or(0);
        let may_hide =
            |other: &&Unfinished| other.id != *request && other.depth < searched_at && other.concerns(classes);
        let awaited = |(member, others): (&NodeId, &Vec<Unfinished>)| Some((*member, others.iter().find(may_hide)?.id));
        self.by_member.iter().filter_map(awaited).collect()
    }
}
