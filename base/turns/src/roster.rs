//! The members that take turns, and the orders in which they stand.

use std::collections::{BTreeMap, BTreeSet};

use vigil_model::{Hash, NodeId, TopicId};

use crate::Place;

/// The members, as this node sees them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Roster {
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

/// The reachable members that can notify a receiver, and this node's place among them.
#[derive(Debug)]
pub struct Line {
    pub order: Vec<NodeId>,
    pub place: Place,
}

impl Member {
    fn can_notify(&self, receiver: &str) -> bool {
        self.serves.as_ref().is_none_or(|receivers| receivers.contains(receiver))
    }
}

impl Roster {
    /// Returns the milliseconds between two turns: long enough to learn what the previous member did.
    pub fn spacing(&self) -> i64 {
        self.gossip_p99.saturating_mul(3).clamp(STEP_MIN, STEP_MAX)
    }

    /// Returns all members in the order of a topic, whether they are reachable or not.
    pub fn order(&self, topic: &TopicId) -> Vec<NodeId> {
        let mut order = self.order_of_ids();
        order.sort_by_cached_key(|id| weight(topic, id));
        order
    }

    /// Returns all members in the order for work that has no topic.
    pub fn order_of_ids(&self) -> Vec<NodeId> {
        self.members.keys().copied().collect()
    }

    /// Returns the place of `me` in an order of members.
    pub fn place(&self, me: &NodeId, order: &[NodeId]) -> Place {
        let counted = Place::in_order(me, order.iter().map(|id| (*id, self.reaches(id))));
        Place { is_behind: !self.in_step, spacing_ms: self.spacing(), ..counted }
    }

    /// Lines up the members for a notification, or returns `None` if `me` cannot notify the receiver. Members with more
    /// `failed_turns` go last, since their network path may be at fault.
    pub fn line(
        &self,
        me: &NodeId,
        topic: &TopicId,
        receiver: &str,
        failed_turns: impl Fn(&NodeId) -> u32,
    ) -> Option<Line> {
        let mut order = self.order(topic);
        order.retain(|id| self.members[id].can_notify(receiver));
        // Unreachable members may not know of the failures, so they count by the topic's order alone.
        let mut place = self.place(me, &order);

        order.retain(|id| id == me || self.reaches(id));
        order.sort_by_key(failed_turns);
        place.ahead = order.iter().position(|id| id == me)?;
        place.is_anyone_missing = order.len() < self.members.len();
        Some(Line { order, place })
    }

    fn reaches(&self, id: &NodeId) -> bool {
        self.members.get(id).is_some_and(|member| member.reachable)
    }

    /// Whether `me` reaches less than half of the members. In an even split, the half without the smallest member id is
    /// cut off.
    pub fn is_cut_off(&self, me: &NodeId) -> bool {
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
fn weight(topic: &TopicId, node: &NodeId) -> Hash {
    let mut bytes = [0; 48];
    bytes[..16].copy_from_slice(&topic.0);
    bytes[16..].copy_from_slice(&node.0);
    Hash::of("vigil turn v1", &bytes)
}
