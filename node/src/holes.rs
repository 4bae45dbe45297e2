//! Tells the holes that an erasure will explain from those that none does.
//!
//! Logs arrive side by side, so a body often comes before the request that erased some of its events. The body is
//! refused, but that says nothing about its sender. A hole is held against a peer only if no request names it although
//! this node has since received all control records that the peer had.

use std::collections::BTreeMap;

use vigil_crdt::control::Control;
use vigil_gossip::{Fault, PeerView};
use vigil_model::{Class, EventId, NodeId};

use crate::input::Ticket;
use crate::limits::UNEXPLAINED_HOLES_MAX;
use crate::node::Node;

/// Milliseconds that a peer has to write the request. A node that has just joined repeats those of its former cluster.
const GRACE_MS: u64 = 10_000;

/// For each peer, the erased events that it has sent and no request names, with the time at which each first came.
#[derive(Debug, Default)]
pub(crate) struct UnexplainedHoles(BTreeMap<NodeId, BTreeMap<EventId, u64>>);

impl UnexplainedHoles {
    /// Forgets the holes that a request names, and those of former members.
    pub(crate) fn forget_explained(&mut self, control: &Control) {
        self.0.retain(|peer, holes| {
            holes.retain(|event, _| !control.erasures().contains(event));
            control.active(peer) && !holes.is_empty()
        });
    }
}

impl Node {
    /// Notes the holes that the check of a peer's block has found.
    pub(crate) fn note_holes(&mut self, ticket: Ticket, holes: &[EventId]) {
        let Some(offer) = self.pipeline.offer_of(ticket).filter(|offer| !offer.imported) else { return };
        // The request may have arrived during the check.
        for event in holes.iter().filter(|event| !self.control.erasures().contains(event)) {
            let of_peer = self.holes.0.entry(offer.peer).or_default();
            if of_peer.len() < UNEXPLAINED_HOLES_MAX {
                of_peer.entry(*event).or_insert(self.clock.elapsed().millis());
            }
        }
    }

    /// Adds to the faults of each peer the holes whose requests would have arrived by now.
    pub(crate) fn add_unexplained_holes(&self, peers: &mut [PeerView]) {
        if self.holes.0.is_empty() {
            return;
        }
        let caught_up = self.gossip.caught_up();
        let has_control_until = |member: &NodeId| caught_up.get(member)?[usize::from(Class::Control.number())];
        for view in peers {
            let Some(holes) = self.holes.0.get(&view.peer) else { continue };
            let mut known_until = has_control_until(&view.peer);
            if self.control.is_restricted(&view.peer) {
                // This node need not take the logs of others from a restricted member, so it asks their authors.
                let others = self.control.full_members().filter(|member| **member != self.log().node);
                known_until = others.map(has_control_until).fold(known_until, Option::min);
            }
            let overdue = holes.values().filter(|came_at| Some(**came_at + GRACE_MS) < known_until).count();
            if overdue > 0 {
                view.faults.insert(Fault::Holes, overdue as u64);
            }
        }
    }
}
