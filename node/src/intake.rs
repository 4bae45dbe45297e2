//! Decides what a node that is short of room still accepts, and notices when it misses control records.
//!
//! Control records, audit events and findings are *essential*: they revoke access and erase events, so they have
//! reserved space and do not wait for the index. A peer's essential records come only with the headers of all its
//! blocks, which are therefore essential too.

use std::collections::BTreeMap;

use vigil_gossip::Event;
use vigil_model::{Class, ClassSet, LogId};

use crate::node::Node;
use crate::space::SpaceState;

/// What the node accepts from its peers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Intake {
    Everything,
    /// Only headers and essential bodies.
    Essential,
    /// Nothing, for this reason.
    Nothing(String),
}

/// Blocks that peers hold and this node could not accept. Any of them may revoke access or erase events.
#[derive(Debug)]
pub(crate) struct Missed {
    pub(crate) why: String,
    /// The number of blocks needed, by log.
    blocks: BTreeMap<LogId, u64>,
}

/// Whether all these classes are essential.
pub(crate) fn is_essential(classes: ClassSet) -> bool {
    classes.without(ClassSet::ALWAYS).is_empty()
}

impl Node {
    /// Returns what the disk and the index allow the node to accept from its peers.
    pub(crate) fn intake(&self) -> Intake {
        if self.lag.bytes() >= self.essential_lag_max() {
            return Intake::Nothing("the index is too far behind".to_owned());
        }
        match self.space.state() {
            SpaceState::Open if self.index_has_room() && !self.has_no_room_for_peers() => Intake::Everything,
            SpaceState::Open => Intake::Essential,
            SpaceState::NoSpace(_) if self.space.has_reserve_for_peers() => Intake::Essential,
            SpaceState::NoSpace(why) => Intake::Nothing(self.describe_used_reserve(why)),
            SpaceState::Broken(why) => Intake::Nothing(format!("its store fails ({why})")),
        }
    }

    fn describe_used_reserve(&self, why: &str) -> String {
        match self.space.largest_user_of_reserve().and_then(|node| self.control.member(node)) {
            Some(member) => format!("its reserved space is used up, the largest part by {} ({why})", member.name),
            None => format!("its reserved space is used up ({why})"),
        }
    }

    /// Whether the index can take the largest block. If it cannot, that block would hold up the rest of its log.
    fn index_has_room(&self) -> bool {
        let limits = &self.config.limits;
        let largest_block = (Class::ALL.len() * limits.body_bytes).min(limits.index_lag_bytes / 8);
        self.lag.bytes() + largest_block as u64 <= limits.index_lag_bytes as u64
    }

    /// Returns how far the index may lag before essential records are refused too. Data alone never gets it there.
    pub(crate) fn essential_lag_max(&self) -> u64 {
        let limits = &self.config.limits;
        let of_data = limits.index_lag_bytes + limits.pending_bytes + limits.received_bytes;
        (of_data + limits.index_lag_bytes / 4) as u64
    }

    /// Tells the replication state machine when it must stop or may resume pulling data.
    pub(crate) fn report_intake(&mut self) {
        if self.postpones_restricted() != self.restrictions.are_postponed {
            self.apply_roles();
        }
        let paused = match self.intake() {
            Intake::Everything => false,
            Intake::Essential => true,
            // Nothing is pulled anyway.
            Intake::Nothing(_) => return,
        };
        if paused != self.data_paused {
            self.data_paused = paused;
            self.queue_gossip(Event::DataPaused(paused));
        }
    }

    /// Notes the blocks that cannot be accepted, and forgets them once they are stored.
    pub(crate) fn track_missed(&mut self) {
        if let Intake::Nothing(why) = self.intake() {
            for (log, blocks) in self.gossip.unfetched() {
                let missed = self.missed.get_or_insert_with(|| Missed { why: why.clone(), blocks: BTreeMap::new() });
                let needed = missed.blocks.entry(log).or_default();
                *needed = blocks.max(*needed);
            }
        }
        if self.missed.as_ref().is_some_and(|missed| self.has_made_up(missed)) {
            self.missed = None;
        }
    }

    fn has_made_up(&self, missed: &Missed) -> bool {
        let is_stored =
            |(log, blocks): (&LogId, &u64)| self.holdings.blocks(log) >= self.bound(log).blocks().min(*blocks);
        if missed.blocks.iter().all(is_stored) {
            return true;
        }
        // With room again but no peer to fetch from, the node is like any other that is cut off.
        let has_room = self.intake() == Intake::Everything && self.space.has_reserve();
        has_room && self.pipeline.peer_blocks() == 0 && !self.gossip.wants_headers()
    }
}
