//! Finds the missing bodies that no member can send any more, because they have moved to cold storage.

use std::collections::BTreeSet;

use vigil_fate::reported_by_peers;
use vigil_model::{Class, ClassSet, LogId, NodeId};

use super::ColdStorage;
use crate::base::clock;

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
    let view = cold_storage.view(&control, clock::now());
    for head in store.log_heads() {
        let log = head.log;
        for class in ClassSet::ALL.without(ClassSet::ALWAYS).iter() {
            let gaps = view.archived_gaps(&head, class);
            if gaps.is_empty() {
                continue;
            }
            let reported = admin.inspect(move |node| reported_by_peers(node, &log, class, clock::now())).flatten();
            let until = reported.and_then(|reported| view.only_archived_until(&head, class, &gaps, &reported));
            lost.extend(until.map(|until| (log, class, until)));
        }
    }
    lost
}
