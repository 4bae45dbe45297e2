//! Whose turn it is. Members stand in the same order as for a notification, and nothing is elected.

use std::collections::BTreeMap;

use vigil_model::{Hash, NodeId, Timestamp, TopicId};
use vigil_turns::{Place, Roster, policies};

use crate::runs::Change;

/// Attempts after which the next member goes first, since it may have a better connection.
const ATTEMPTS_PER_TURN: u32 = 3;

/// This member's place in the order for one attempt.
pub(super) struct Turn {
    place: Place,
    before: Vec<NodeId>,
}

impl Turn {
    /// The order depends on the workflow and not on the incident, which members may know under different ids.
    pub(super) fn new(me: NodeId, peers: &Roster, workflow: &str, attempt: u32) -> Turn {
        let hash = Hash::of("vigil workflow topic v1", workflow.as_bytes());
        let mut order = peers.order(&TopicId(std::array::from_fn(|at| hash.0[at])));
        let passed = (attempt / ATTEMPTS_PER_TURN) as usize % order.len().max(1);
        order.rotate_left(passed);
        let place = peers.place(&me, &order);
        Turn { place, before: order.into_iter().take_while(|member| *member != me).collect() }
    }

    /// Whether another member goes first than in the attempt before.
    pub(super) fn changes_at(attempt: u32) -> bool {
        attempt > 0 && attempt.is_multiple_of(ATTEMPTS_PER_TURN)
    }

    pub(super) fn is_first(&self) -> bool {
        self.before.is_empty()
    }

    pub(super) fn yields_to(&self, member: &NodeId) -> bool {
        self.before.contains(member)
    }

    /// Returns the milliseconds for which something that is due is left to others.
    pub(super) fn patience(&self, readiness: Readiness) -> i64 {
        let place = match readiness {
            Readiness::Leading => Place { ahead: 0, ..self.place },
            Readiness::Ready => self.place,
            Readiness::Lacking => Place { lacks: 1, ..self.place },
        };
        policies::WORKFLOWS.wait(place).millis()
    }
}

#[derive(Clone, Copy)]
pub(super) enum Readiness {
    /// It has taken the run this far, so those before it have already let their turn pass.
    Leading,
    Ready,
    /// It lacks a secret, a receiver or knowledge of the incident, which others may have.
    Lacking,
}

/// What a member waits to do.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Awaited {
    Writing(Change),
    /// The end of this claim, or the right to act on it.
    Claim(Change),
}

/// Since when this member has seen things as due. Turns are measured on its own clock, because clocks differ.
#[derive(Debug, Default)]
pub(super) struct Stopwatches {
    previous: BTreeMap<(String, Awaited), Timestamp>,
    current: BTreeMap<(String, Awaited), Timestamp>,
}

impl Stopwatches {
    /// Forgets what was not asked about since the last call.
    pub(super) fn begin_round(&mut self) {
        self.previous = std::mem::take(&mut self.current);
    }

    /// Returns the milliseconds for which it has been due.
    pub(super) fn elapsed(&mut self, run: &str, awaited: Awaited, now: Timestamp) -> i64 {
        let key = (run.to_owned(), awaited);
        let since = self.previous.get(&key).map_or(now, |since| now.min(*since));
        self.current.insert(key, since);
        now.millis() - since.millis()
    }
}
