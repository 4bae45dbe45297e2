//! Explains which events this node lacks because of placement.

use std::collections::BTreeSet;

use vigil_backend::Missing;
use vigil_crdt::LogStore;
use vigil_gossip::Placement;
use vigil_model::{Class, NodeId};
use vigil_node::NotHere;

use crate::base::cluster::members::Members;

/// Names the members of whose events this node lacks some because of placement, without having dropped them.
pub(crate) fn not_here(store: &dyn LogStore, members: &Members, placement: &Placement, class: Class) -> Vec<Missing> {
    let has_reopened = || store.dropped().iter().any(|(_, of, dropped)| *of == class && dropped.reopened.is_some());
    if !placement.0.contains_key(&class) && !has_reopened() {
        return Vec::new();
    }
    let me = members.me();
    let heads = store.log_heads();
    let causes: BTreeSet<(NodeId, NotHere)> =
        heads.iter().filter_map(|head| Some((head.log.node, NotHere::of(placement, &me, head, class)?))).collect();
    let describe = |(author, cause): (NodeId, NotHere)| {
        let reason = match cause {
            NotHere::Skipped => {
                let holders = placement.0.get(&class).and_then(|holders| holders.of.get(&author));
                let names: Vec<String> = holders.into_iter().flatten().map(|holder| members.name(holder)).collect();
                format!("not followed: placement keeps its {class} on {}", names.join(" and "))
            }
            NotHere::Reopened => format!("not followed: this node had dropped its {class}, and is fetching them again"),
        };
        Missing { node: members.name(&author), reason, ..Missing::default() }
    };
    causes.into_iter().map(describe).collect()
}
