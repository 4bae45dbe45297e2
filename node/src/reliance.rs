//! Decides which copies other members depend on.
//!
//! An edge node drops its own bodies once a member has confirmed them, possibly days later and while it is offline. That
//! member therefore cannot know which of its copies are the last ones, and treats all of the edge node's bodies as such.
//! It may delete them for their size only after a member without a size limit has confirmed them too.

use vigil_crdt::control::Profile;
use vigil_model::{Class, ClassSet, LogId, NodeId};

use crate::node::Node;

impl Node {
    /// Returns the seq below which this node may delete a log's bodies of a class to limit their size or to free disk
    /// space.
    pub fn evictable_until(&self, log: &LogId, class: Class) -> u64 {
        if !self.is_relied_on(log, class) {
            return u64::MAX;
        }
        let has_room = |peer: &NodeId| {
            let policy = self.control.storage_policy(peer);
            self.control.active(peer) && policy.is_some_and(|policy| policy.has_room_for(class))
        };
        self.confirmed_until(log, class, has_room)
    }

    /// Returns the first seq whose body of a class this node has not dropped, and no member that `counts` has confirmed.
    pub(crate) fn confirmed_until(&self, log: &LogId, class: Class, counts: impl Fn(&NodeId) -> bool) -> u64 {
        let mut from = self.holdings.floor(log, class);
        loop {
            let until = self.gossip.held_until(log, class, from, &counts);
            from = self.holdings.after_dropped(log, class, until);
            if from == until {
                return until;
            }
        }
    }

    fn is_relied_on(&self, log: &LogId, class: Class) -> bool {
        let author = &log.node;
        if *author == self.log().node || ClassSet::ALWAYS.has(class) {
            return false;
        }
        if let Some(policy) = self.control.storage_policy(author) {
            return policy.relies_on_copies;
        }
        // An earlier release declares nothing. What it has dropped although this node still holds it did not expire.
        let is_edge = self.control.member(author).is_some_and(|member| member.profile == Profile::Edge);
        is_edge || self.gossip.dropped_below(author, log, class) > self.holdings.floor(log, class)
    }
}
