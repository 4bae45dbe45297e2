//! Finds the missing bodies that no member can send any more, because they have moved to cold storage.

use std::cell::LazyCell;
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
            let gaps = archived_gaps(&**store, &control, &head, class);
            let Some(last) = gaps.last() else { continue };
            let (log, peers) = (head.log, peers.clone());
            let Some(reported) = admin.inspect(move |node| reported_by(node, &peers, &log, class)).flatten() else {
                continue;
            };
            // A report includes the blocks that have no body of the class.
            if !gaps.iter().any(|gap| may_list_body(&**store, &head, class, ranges::clip(&reported, gap.clone()))) {
                lost.insert((log, class, last.end));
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

/// Returns the first missing bodies of a log, as far as cold storage has them and no earlier body is here. Expired
/// bodies may lie between them, which a removed author never marks.
fn archived_gaps(store: &dyn LogStore, control: &Control, head: &LogHead, class: Class) -> Ranges {
    let first_held = LazyCell::new(|| Bodies::from(store, head.number, class, floor(head, class)).next());
    let covered =
        LazyCell::new(|| ranges::union(&control.archived(&head.log, class), &control.expired(&head.log, class)));
    let mut gaps = Ranges::new();
    for gap in &head.missing[usize::from(class.number())] {
        let Some(until) = ranges::containing(&covered, gap.start).map(|covered| covered.end.min(gap.end)) else {
            break;
        };
        if first_held.is_some_and(|body| body.seq < until) {
            break;
        }
        gaps.push(gap.start..until);
        if may_list_body(store, head, class, std::iter::once(until..gap.end)) {
            break;
        }
    }
    gaps
}

/// Whether one of these blocks has a body of the class, or neither a readable header nor a waiver.
pub(super) fn may_list_body(
    store: &dyn LogStore,
    head: &LogHead,
    class: Class,
    seqs: impl IntoIterator<Item = Range<u64>>,
) -> bool {
    let unwaived = ranges::subtract(&Vec::from_iter(seqs), &store.pruned(head.number).waived());
    unwaived.into_iter().flatten().any(|seq| match store.header(BlockRef { log: head.number, seq }) {
        Ok(Some(signed)) => signed.header.body(class).is_some(),
        Ok(None) | Err(_) => true,
    })
}
