//! Finds the earlier erasures for which an erasure by filter must wait.
//!
//! A search cannot see events that another request has hidden or destroyed where it runs. Some of them may match, and
//! another member may still have their bytes. That member is done only once it has finished the other request too.

use std::collections::BTreeMap;

use vigil_model::{ClassSet, NodeId, RequestId};

use super::fold::Control;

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
        for (id, request) in self.erasures().requests() {
            let receipts = self.erasures().receipts(id);
            let has_finished = |member: &&NodeId| receipts.get(member).is_some_and(|receipt| receipt.covers(request));
            let members: Vec<&NodeId> = self.active_members().filter(|member| !has_finished(member)).collect();
            if members.is_empty() {
                continue;
            }
            let unfinished = Unfinished {
                id: *id,
                classes: request.bodies().map(|(_, _, class, _)| class).collect(),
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
    /// Whether any of them names events of these classes.
    pub fn concern(&self, classes: ClassSet) -> bool {
        self.by_member.values().flatten().any(|other| other.concerns(classes))
    }

    /// Returns a request that a member has not finished, and that may have hidden events from the search of `request`.
    pub fn before(&self, request: &RequestId, member: &NodeId) -> Option<RequestId> {
        let others = self.by_member.get(member)?;
        let (classes, reports) = self.control.search_reports(request)?;
        let searched_at = reports.iter().map(|key| self.control.latest().depth(key)).max()?;
        let may_hide =
            |other: &&Unfinished| other.id != *request && other.depth < searched_at && other.concerns(classes);
        others.iter().find(may_hide).map(|other| other.id)
    }
}
