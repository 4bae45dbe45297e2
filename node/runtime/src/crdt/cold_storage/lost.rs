//! Finds the missing bodies that no member can send any more, because they have moved to cold storage.

use std::collections::BTreeSet;
use std::ops::Range;

use vigil_crdt::control::Control;
use vigil_crdt::{LogHead, LogStore};
use vigil_model::ranges::{self, Ranges};
use vigil_model::{BlockRef, Class, ClassSet, LogId, NodeId};
use vigil_node::Node;

use super::ColdStorage;
use crate::base::clock;
use crate::crdt::retention::{Bodies, floor};

/// Returns, for each class of a log, the seq below which its bodies are neither here nor on any member. A member that
/// is offline may hold any body, so nothing is returned then.
pub(super) fn only_in_cold_storage(cold_storage: &ColdStorage) -> BTreeSet<(LogId, Class, u64)> {
    let ColdStorage { store, members, rows, admin, .. } = cold_storage;
    let control = members.snapshot();
    let peers: Vec<NodeId> = control.active_members().copied().filter(|node| *node != members.me()).collect();
    let mut lost = BTreeSet::new();
    if control.cold_objects().next().is_none() || peers.is_empty() || !peers.iter().all(|it| rows.is_reachable(it)) {
        return lost;
    }
    for head in store.log_heads() {
        for class in ClassSet::ALL.without(ClassSet::ALWAYS).iter() {
            let Some(seqs) = archived_gap(&**store, &control, &head, class) else { continue };
            let (log, peers) = (head.log, peers.clone());
            let Some(reported) = admin.inspect(move |node| reported_by(node, &peers, &log, class)).flatten() else {
                continue;
            };
            // A report includes the blocks that have no body of the class.
            let may_have_body = |seq| match store.header(BlockRef { log: head.number, seq }) {
                Ok(Some(signed)) => signed.header.body(class).is_some(),
                Ok(None) | Err(_) => true,
            };
            if !ranges::clip(&reported, seqs.clone()).into_iter().flatten().any(may_have_body) {
                lost.insert((log, class, seqs.end));
            }
        }
    }
    lost
}

/// Returns the bodies that peers have reported; `None` unless this node has heard all that each has to say.
fn reported_by(node: &Node, peers: &[NodeId], log: &LogId, class: Class) -> Option<Ranges> {
    let freshness = node.freshness();
    let is_heard = peers.iter().all(|peer| freshness.caught_up_at(peer, Class::Control, clock::now()).is_some());
    let reported = peers.iter().flat_map(|peer| node.gossip().bodies_with(peer, log, class));
    is_heard.then(|| ranges::normalise(reported.collect()))
}

/// Returns the first missing bodies of a log, as far as cold storage has them and no earlier body is here.
fn archived_gap(store: &dyn LogStore, control: &Control, head: &LogHead, class: Class) -> Option<Range<u64>> {
    let gap = head.missing[usize::from(class.number())].first()?;
    let until = gap.end.min(control.cold_storage_until(&head.log, class, control.retired(&head.log, class)));
    let has_earlier_body = || {
        let first_held = Bodies::from(store, head.number, class, floor(head, class)).next();
        first_held.is_some_and(|body| body.seq < until)
    };
    (until > gap.start && !has_earlier_body()).then_some(gap.start..until)
}
