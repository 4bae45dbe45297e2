//! Derives the progress of each erasure request on each member from the receipts.

use std::collections::BTreeMap;

use vigil_backend::{ErasureState, ErasureStatus, MemberErasure, MemberErasureState};
use vigil_crdt::control::{ColdObject, Control, Extent, Receipt, RemovedProgress, Request, UnfinishedErasures};
use vigil_model::{NodeId, RequestId, Timestamp};

use super::tables;
use crate::base::cluster::members::Members;
use crate::crdt::cold_storage;

/// Maximum number of objects named for one member.
const OBJECTS_MAX: usize = 16;
/// Maximum number of requests that the status warns of.
const WARNINGS_MAX: usize = 3;
/// How long a member may take for its search before the status warns.
pub(super) const SEARCH_PATIENCE_MS: i64 = 60_000;

/// Returns all requests whose id starts with `prefix`, oldest first. `late` returns until when this node searches for
/// late events, and `remains` what a request leaves.
pub(super) fn erasures(
    members: &Members,
    prefix: &str,
    deadline_ms: u64,
    now: Timestamp,
    late: &dyn Fn(&RequestId) -> Option<Timestamp>,
    remains: &dyn Fn(&Control, &RequestId) -> Vec<String>,
) -> Vec<ErasureStatus> {
    let control = members.snapshot();
    let orphaned = control.orphaned_objects();
    let unfinished = control.unfinished_erasures();
    // Erasing the filter of a search is a part of its request, and no request in the user's eyes.
    let closing = control.closing_requests();
    let listed =
        control.erasures().requests().filter(|(id, _)| !closing.contains(id) && id.to_string().starts_with(prefix));
    let mut all: Vec<Progress<'_>> =
        listed.map(|(id, request)| Progress::of(&control, &unfinished, members, id, request)).collect();
    all.sort_by_key(|progress| (progress.at, *progress.id));
    let status = |progress: Progress<'_>| {
        let deadline = progress.at.plus_millis(i64::try_from(deadline_ms).unwrap_or(i64::MAX));
        let rows = progress.rows(&orphaned, now);
        ErasureStatus {
            request: progress.id.to_string(),
            by: members.name(&progress.by),
            at: progress.at.to_string(),
            reason: progress.request.reason.clone(),
            events: progress.request.events(),
            deadline: deadline.to_string(),
            state: state(&rows, now > deadline),
            late_until: late(progress.id).map(|until| until.to_string()),
            members: rows,
            remains: remains(&control, progress.id),
        }
    };
    all.into_iter().map(status).collect()
}

/// Describes the first obstacle of each request that has one. An offline member is reported elsewhere.
pub(super) fn blocked(members: &Members, now: Timestamp) -> Vec<String> {
    let control = members.snapshot();
    let orphaned = control.orphaned_objects();
    let unfinished = control.unfinished_erasures();
    let is_finished =
        |id: &RequestId| control.active_members().all(|member| control.final_receipt(id, member).is_some());
    let outlasts_members = !orphaned.is_empty() || control.tables().next().is_some();
    let open = control.erasures().requests().filter(|(id, _)| outlasts_members || !is_finished(id));
    let describe = |(id, request)| {
        let progress = Progress::of(&control, &unfinished, members, id, request);
        let is_slow = now > progress.at.plus_millis(SEARCH_PATIENCE_MS);
        progress.rows(&orphaned, now).into_iter().find_map(|row| {
            let unsearched = "it has not searched its events; if it runs an earlier release, upgrade it";
            let why = row.unreached.first().map(String::as_str).or((row.searching && is_slow).then_some(unsearched))?;
            Some(format!("erasure {id} waits for {}: {why}; see: vigil privacy status", row.node))
        })
    };
    open.filter_map(describe).take(WARNINGS_MAX).collect()
}

/// One request, and what is needed to describe it.
struct Progress<'a> {
    control: &'a Control,
    /// The earlier request for which each member's part waits, if any.
    awaited: BTreeMap<NodeId, RequestId>,
    members: &'a Members,
    id: &'a RequestId,
    request: &'a Request,
    by: NodeId,
    at: Timestamp,
}

impl<'a> Progress<'a> {
    fn of(
        control: &'a Control,
        unfinished: &UnfinishedErasures<'_>,
        members: &'a Members,
        id: &'a RequestId,
        request: &'a Request,
    ) -> Progress<'a> {
        let (by, at) = control.search_origin(id).map_or((request.by, request.at), |origin| (origin.by, origin.at));
        Progress { control, awaited: unfinished.before(id), members, id, request, by, at }
    }

    fn rows(&self, orphaned: &BTreeMap<NodeId, Vec<ColdObject>>, now: Timestamp) -> Vec<MemberErasure> {
        let active = self.control.active_members().map(|member| self.of_member(member));
        let removed = orphaned.iter().filter_map(|(member, objects)| self.of_removed(member, objects));
        active.chain(removed).chain(tables::rows(self.control, self.id, self.at, now)).collect()
    }

    fn of_member(&self, member: &NodeId) -> MemberErasure {
        let receipt = self.control.erasures().receipts(self.id).get(member);
        let mut finished = self.control.final_receipt(self.id, member);
        let count = |of: fn(&Receipt) -> u64| receipt.map_or(0, of);
        let mut unreached = Vec::new();
        if finished.is_none() {
            unreached = self.control.obstacles(self.id, member).to_vec();
        } else if let Some(earlier) = self.awaited.get(member) {
            finished = None;
            unreached.push(format!("it has not finished the earlier erasure {earlier}, whose events may match too"));
        }
        // It knows the request and has done the rest, so it is not simply offline.
        let owes_search = self.control.search_due(self.id, member) == Some(Extent::First) && receipt.is_some();
        MemberErasure {
            node: self.members.name(member),
            state: finished.map_or(MemberErasureState::Waiting, |receipt| done_or_held(receipt.held)),
            since: finished.map_or(self.at, |receipt| receipt.at).to_string(),
            destroyed: count(|receipt| receipt.destroyed),
            absent: count(|receipt| receipt.absent),
            held: count(|receipt| receipt.held),
            removed: false,
            table: None,
            searching: owes_search,
            unreached,
        }
    }

    /// Returns the row for the cold storage of a removed member, if the request concerns it.
    fn of_removed(&self, member: &NodeId, objects: &[ColdObject]) -> Option<MemberErasure> {
        let row = MemberErasure {
            node: self.members.name(member),
            state: MemberErasureState::Waiting,
            since: self.at.to_string(),
            removed: true,
            ..MemberErasure::default()
        };
        let unreached = |what: &str, objects: &[ColdObject]| {
            let describe = |object| format!("object {} in its cold storage {what}", cold_storage::name(object));
            let mut lines: Vec<String> = objects.iter().take(OBJECTS_MAX).map(describe).collect();
            lines.extend((objects.len() > OBJECTS_MAX).then(|| format!("and {} more", objects.len() - OBJECTS_MAX)));
            lines
        };
        Some(match self.control.removed_progress(self.id, member, objects)? {
            RemovedProgress::Unsearched => MemberErasure { unreached: unreached("was not searched", objects), ..row },
            RemovedProgress::Uncleaned(left) => MemberErasure { unreached: unreached("may have events", &left), ..row },
            RemovedProgress::Cleaned { held } => MemberErasure { state: done_or_held(held), held, ..row },
        })
    }
}

pub(super) fn done_or_held(held: u64) -> MemberErasureState {
    if held > 0 { MemberErasureState::Held } else { MemberErasureState::Done }
}

fn state(members: &[MemberErasure], is_late: bool) -> ErasureState {
    let any = |state: MemberErasureState| members.iter().any(|member| member.state == state);
    match (any(MemberErasureState::Waiting), any(MemberErasureState::Held), is_late) {
        (true, _, true) => ErasureState::Late,
        (true, _, false) => ErasureState::UnderWay,
        (false, true, _) => ErasureState::Held,
        (false, false, _) => ErasureState::Done,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_has_the_progress_of_the_slowest_member() {
        let of = |states: &[&str]| -> Vec<MemberErasure> {
            let member = |state: &&str| MemberErasure { state: (*state).into(), ..MemberErasure::default() };
            states.iter().map(member).collect()
        };
        assert_eq!(state(&of(&["done", "done"]), true), ErasureState::Done);
        assert_eq!(state(&of(&["done", "held"]), false), ErasureState::Held);
        assert_eq!(state(&of(&["held", "waiting"]), false), ErasureState::UnderWay);
        assert_eq!(state(&of(&["done", "waiting"]), true), ErasureState::Late);
    }
}
