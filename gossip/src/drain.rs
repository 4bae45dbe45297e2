//! Determines what the cluster would lose with a member.

use std::ops::Range;

use vigil_model::ranges::{Ranges, clip, subtract, union};
use vigil_model::{Class, LogId, NodeId};

use crate::logs::{Held, Number};
use crate::machine::Gossip;
use crate::message::Message;
use crate::peer::Peer;
use crate::types::{Bound, GossipEffect};

impl Gossip {
    /// Whether a peer is linked and understands [`Message::Pause`].
    pub fn can_pause(&self, peer: &NodeId) -> bool {
        self.peers.get(peer).and_then(Peer::up).is_some_and(|link_state| link_state.catch_up.supported)
    }

    pub(crate) fn pause_peer(&mut self, peer: &NodeId, now: u64, effects: &mut Vec<GossipEffect>) {
        if self.can_pause(peer) {
            Gossip::send(self.link_state(*peer), Message::Pause, effects);
            self.ask(*peer, now, effects);
        }
    }

    /// Returns the bodies of `class`, in a log whose headers are stored, that depend on `member`: none of `others` is
    /// known to hold them. Both may include this node. If `author_stays`, the log's author counts for all that it has
    /// not reported dropping.
    pub fn bodies_only_with(
        &self,
        member: &NodeId,
        others: &[NodeId],
        log: &LogId,
        class: Class,
        author_stays: bool,
    ) -> Vec<Range<u64>> {
        let Some(number) = self.logs.number(log) else { return Vec::new() };
        let mut only = self.at_stake(member, number, class, author_stays);
        for other in others {
            only = subtract(&only, &self.bodies_of_node(other, self.logs.get(number), class));
        }
        only
    }

    /// Returns the bodies that a member holds and for which no other author stands.
    fn at_stake(&self, member: &NodeId, number: Number, class: Class, author_stays: bool) -> Ranges {
        let held = self.logs.get(number);
        let author = held.log.node;
        let until = match held.bound {
            Bound::Open | Bound::Frozen(_) if author != *member && author_stays => {
                self.dropped_by_author(number, class)
            }
            _ => held.blocks(),
        };
        let has_reported = *member == self.config.me || self.peers.contains_key(member);
        let holders = self.placement.0.get(&class).and_then(|holders| holders.of.get(&author));
        let should_hold = author == *member || holders.is_some_and(|holders| holders.contains(member));
        if should_hold && !has_reported {
            return clip(std::slice::from_ref(&(0..held.blocks())), 0..until);
        }
        clip(&self.bodies_of_node(member, held, class), 0..until)
    }

    /// Returns the seq below which the author of a log is known to have dropped its bodies.
    fn dropped_by_author(&self, number: Number, class: Class) -> u64 {
        let held = self.logs.get(number);
        if held.log.node == self.config.me {
            return held.retired(class);
        }
        let holding = self.peers.get(&held.log.node).and_then(|author| author.holding(number));
        holding.and_then(|holding| holding.gaps.as_ref()).map_or(0, |gaps| gaps.floor(class))
    }

    fn bodies_of_node(&self, node: &NodeId, held: &Held, class: Class) -> Ranges {
        if *node != self.config.me {
            return self.bodies_claimed_by(node, &held.log, class);
        }
        let kept = held.retired(class).min(held.blocks())..held.blocks();
        subtract(std::slice::from_ref(&kept), &union(&held.missing(class), held.dropped(class)))
    }
}
