//! Supports taking a member out of the cluster without losing events: the member pauses its ingest and its changes, and
//! the node that removes it learns what still depends on it.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use vigil_crdt::control::{Control, MemberRole, Op};
use vigil_gossip::{Event, Link, Message};
use vigil_model::{Class, LogId, NodeId, ranges};

use crate::clock::Elapsed;
use crate::input::Ticket;
use crate::node::Node;

/// Milliseconds for which one request pauses ingest. It is repeated while the drain lasts, so a drain that is given up
/// or whose node crashes needs no undoing.
const PAUSE_MS: u64 = 10_000;

/// A pause of ingest.
#[derive(Debug, Default)]
pub(crate) struct Pause {
    until: Elapsed,
    /// The last block that may hold events from before the pause; `None` while some wait in the open block.
    last: Option<Ticket>,
    /// Links whose peers asked what this node holds. They are answered once those events are durable.
    asked: BTreeSet<Link>,
}

/// What the cluster would lose with a member, as far as this node knows.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Undrained {
    /// Blocks of the member's logs that it or another peer holds, and whose headers are not stored here.
    pub blocks: u64,
    /// Bodies that no other member is known to hold. A range may include blocks without such a body.
    pub bodies: Vec<(LogId, Class, Range<u64>)>,
}

impl Node {
    /// Whether ingest is paused and every event accepted before is durable.
    pub fn has_paused(&self) -> bool {
        self.is_pausing() && self.pause.last.is_some_and(|last| self.pipeline.is_durable(last))
    }

    /// Whether a change must be refused because this node's removal, which is under way, would undo it.
    pub fn is_too_late_for(&self, op: &Op) -> bool {
        // A full member can ask for a pause, and must not be able to prevent its own removal or demotion that way.
        let is_removal =
            matches!(op, Op::Remove { .. } | Op::Void { .. } | Op::SetRole { role: MemberRole::Restricted(_), .. });
        self.is_pausing() && !is_removal && !op.is_statement()
    }

    /// Returns what depends on `member`, which may be this node. Of the member's own records only those in `trusted`
    /// are relied on, since its removal voids later ones. The copies of the members in `doubted` do not count.
    pub fn undrained(&self, member: &NodeId, trusted: &Control, doubted: &BTreeSet<NodeId>) -> Undrained {
        let stays = |node: &NodeId| node != member && !doubted.contains(node);
        let others: Vec<NodeId> = self.control.full_members().copied().filter(stays).collect();
        let mut bodies = Vec::new();
        for log in self.holdings.logs() {
            // Only a log's author retires it or lists its objects.
            let control = if log.node == *member { trusted } else { &self.control };
            for class in Class::ALL.into_iter().filter(|class| *class != Class::Control) {
                // What has expired everywhere, is lost already or is in cold storage does not depend on the member.
                let only = self.gossip.bodies_only_with(member, &others, log, class, stays(&log.node));
                let gone = ranges::union(&control.expired(log, class), control.lost(log, class));
                let live = ranges::subtract(&only, &ranges::union(&gone, &control.archived(log, class)));
                bodies.extend(live.into_iter().map(|seqs| (*log, class, seqs)));
            }
        }
        Undrained { blocks: self.unreceived_blocks(member), bodies }
    }

    fn unreceived_blocks(&self, member: &NodeId) -> u64 {
        let mut longest: BTreeMap<LogId, u64> = BTreeMap::new();
        for peer in self.control.active_members().filter(|peer| *peer == member || self.control.is_full(peer)) {
            for (log, blocks) in self.gossip.heads_of(peer).into_iter().filter(|(log, _)| log.node == *member) {
                let known = longest.entry(log).or_default();
                *known = blocks.min(self.bound(&log).blocks()).max(*known);
            }
        }
        longest.iter().map(|(log, blocks)| blocks.saturating_sub(self.holdings.blocks(log))).sum()
    }

    /// Whether this node was asked to pause because it is being taken out of its cluster.
    pub fn is_pausing(&self) -> bool {
        self.clock.elapsed() < self.pause.until
    }

    /// Starts a pause of ingest, or prolongs it.
    pub(crate) fn pause_ingest(&mut self) {
        if !self.is_pausing() {
            self.pause.last = None;
        }
        self.pause.until = self.clock.elapsed().plus_millis(PAUSE_MS);
    }

    /// Holds back a peer's question while accepted events are not durable yet. Returns whether it did.
    pub(crate) fn defers_question(&mut self, link: Link) -> bool {
        let defers = self.is_pausing() && !self.has_paused();
        if defers {
            self.pause.asked.insert(link);
        }
        defers
    }

    /// Passes on the questions that were held back, once they can be answered.
    pub(crate) fn advance_pause(&mut self) {
        if self.pause.last.is_none() && self.open.is_empty() {
            self.pause.last = Some(self.pipeline.last());
        }
        if self.has_paused() || !self.is_pausing() {
            for link in std::mem::take(&mut self.pause.asked) {
                self.queue_gossip(Event::Message { link, message: Message::Ask });
            }
        }
    }
}
