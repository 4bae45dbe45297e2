//! Derives the progress of each erasure request on each member from the receipts.

use vigil_backend::{ErasureStatus, MemberErasure};
use vigil_crdt::control::{Control, Receipt, Request};
use vigil_model::{NodeId, RequestId, Timestamp};

use crate::membership::members::Members;

/// Returns all requests whose id starts with `prefix`, oldest first. `late` returns until when this node searches for
/// late events.
pub(super) fn erasures(
    members: &Members,
    prefix: &str,
    deadline_ms: u64,
    now: Timestamp,
    late: &dyn Fn(&RequestId) -> Option<Timestamp>,
) -> Vec<ErasureStatus> {
    let snapshot = members.snapshot();
    let name = |node: &NodeId| members.name(node);
    let mut requests: Vec<(&RequestId, &Request)> = snapshot.erasures().requests().collect();
    requests.retain(|(id, _)| id.to_string().starts_with(prefix));
    requests.sort_by_key(|(id, request)| (request.at, **id));
    let of = |(id, request): (&RequestId, &Request)| {
        let deadline = request.at.plus_millis(i64::try_from(deadline_ms).unwrap_or(i64::MAX));
        let members = of_members(&snapshot, id, request, &name);
        ErasureStatus {
            request: id.to_string(),
            by: name(&request.by),
            at: request.at.to_string(),
            reason: request.reason.clone(),
            events: request.events(),
            deadline: deadline.to_string(),
            state: state(&members, now > deadline).to_owned(),
            late_until: late(id).map(|until| until.to_string()),
            members,
        }
    };
    requests.into_iter().map(of).collect()
}

fn of_members(
    snapshot: &Control,
    id: &RequestId,
    request: &Request,
    name: &dyn Fn(&NodeId) -> String,
) -> Vec<MemberErasure> {
    let receipts = snapshot.erasures().receipts(id);
    let member = |node: NodeId| {
        let receipt = receipts.get(&node);
        let all = receipt.filter(|receipt| receipt.covers(request));
        let count = |of: fn(&Receipt) -> u64| receipt.map_or(0, of);
        MemberErasure {
            node: name(&node),
            state: match all {
                None => "waiting",
                Some(receipt) if receipt.held > 0 => "held",
                Some(_) => "done",
            }
            .to_owned(),
            since: all.map_or(request.at, |receipt| receipt.at).to_string(),
            destroyed: count(|receipt| receipt.destroyed),
            absent: count(|receipt| receipt.absent),
            held: count(|receipt| receipt.held),
        }
    };
    snapshot.active_members().map(|node| member(*node)).collect()
}

fn state(members: &[MemberErasure], is_late: bool) -> &'static str {
    let any = |state: &str| members.iter().any(|member| member.state == state);
    match (any("waiting"), any("held"), is_late) {
        (true, _, true) => "late",
        (true, _, false) => "under way",
        (false, true, _) => "held",
        (false, false, _) => "done",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_is_as_far_as_the_slowest_member() {
        let of = |states: &[&str]| -> Vec<MemberErasure> {
            let member = |state: &&str| MemberErasure { state: (*state).to_owned(), ..MemberErasure::default() };
            states.iter().map(member).collect()
        };
        assert_eq!(state(&of(&["done", "done"]), true), "done");
        assert_eq!(state(&of(&["done", "held"]), false), "held");
        assert_eq!(state(&of(&["held", "waiting"]), false), "under way");
        assert_eq!(state(&of(&["done", "waiting"]), true), "late");
    }
}
