//! Decides whose turn it is to notify, by an order of the members that all of them compute identically.
//!
//! There is no election. The first member in the order sends at once; the others wait their turn and first check
//! whether it was sent or is being attempted. A dead node is thus replaced by timeout alone, and disagreement about
//! membership causes a duplicate, never a lost notification.

use std::collections::{BTreeMap, BTreeSet};

use vigil_model::{Hash, NodeId, TopicId};

use super::delivery_state::TurnQuery;

/// The members, as this node sees them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PeerView {
    /// The signed members, including this node.
    pub members: BTreeMap<NodeId, Member>,
    /// The measured 99th percentile of record propagation time between members, in milliseconds.
    pub gossip_p99: i64,
    /// Whether this node has all findings that its reachable members have. A node that just joined or was offline does
    /// not know yet what was sent, and lets others go first.
    pub in_step: bool,
}

/// One member.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Member {
    /// What people call it. It decides nothing.
    pub name: String,
    /// Whether it is reachable now. Always true for this node.
    pub reachable: bool,
    /// The receivers that it can notify; `None` means all.
    pub serves: Option<BTreeSet<String>>,
}

/// Bounds of the milliseconds between two turns.
const STEP_MIN: i64 = 5_000;
const STEP_MAX: i64 = 30_000;

impl PeerView {
    /// Returns the milliseconds between two turns: long enough to learn what the previous member did.
    pub fn spacing(&self) -> i64 {
        self.gossip_p99.saturating_mul(3).clamp(STEP_MIN, STEP_MAX)
    }

    /// Returns the reachable members that can notify `via`, in turn order. `turns` gives each member's failed turns;
    /// members with more go last.
    pub(super) fn order(&self, query: &TurnQuery<'_>, turns: impl Fn(&NodeId) -> u32) -> Vec<NodeId> {
        let able = self.able(query.via).filter(|(id, member)| member.reachable || *id == query.me);
        let mut order: Vec<_> = able.map(|(id, _)| (turns(id), weight(query.topic, id), *id)).collect();
        order.sort_unstable();
        order.into_iter().map(|(_, _, id)| id).collect()
    }

    /// Returns all members in turn order, whether they are reachable or not.
    pub fn roster(&self, topic: &TopicId) -> Vec<NodeId> {
        let mut roster: Vec<NodeId> = self.members.keys().copied().collect();
        roster.sort_by_cached_key(|id| weight(topic, id));
        roster
    }

    /// Counts the unreachable members that would precede `me`. They may still be running.
    pub(super) fn unheard_before(&self, query: &TurnQuery<'_>) -> usize {
        let mine = weight(query.topic, query.me);
        let unheard = self.able(query.via).filter(|(id, member)| !member.reachable && *id != query.me);
        unheard.filter(|(id, _)| weight(query.topic, id) < mine).count()
    }

    fn able(&self, via: &str) -> impl Iterator<Item = (&NodeId, &Member)> {
        self.members
            .iter()
            .filter(move |(_, member)| member.serves.as_ref().is_none_or(|receivers| receivers.contains(via)))
    }

    /// Whether `me` reaches less than half of the members. In an even split, the half without the smallest member id is
    /// cut off.
    pub(super) fn is_cut_off(&self, me: &NodeId) -> bool {
        let is_reachable = |id: &NodeId, member: &Member| member.reachable || id == me;
        let count = self.members.iter().filter(|(id, member)| is_reachable(id, member)).count();
        match (2 * count).cmp(&self.members.len()) {
            std::cmp::Ordering::Less => true,
            std::cmp::Ordering::Greater => false,
            std::cmp::Ordering::Equal => {
                self.members.first_key_value().is_some_and(|(id, first)| !is_reachable(id, first))
            }
        }
    }
}

/// Rendezvous hashing: each topic has its own order, and a member that leaves does not reorder the others.
pub(super) fn weight(topic: &TopicId, node: &NodeId) -> Hash {
    let mut bytes = [0; 48];
    bytes[..16].copy_from_slice(&topic.0);
    bytes[16..].copy_from_slice(&node.0);
    Hash::of("vigil turn v1", &bytes)
}
