//! Tracks the delivery state of a topic: since when a notification is pending, which nodes are attempting it, and with
//! what result.
//!
//! This state may be lost in a crash. The records say what was sent; this only avoids duplicates.

use std::collections::BTreeMap;

use vigil_model::{Backoff, Hash, Jitter, NodeId, Timestamp, TopicId};
use vigil_turns::{Line, Place, Roster, policies};

use super::pacing::Pacer;
use crate::action::{ActionKind, Failure, FollowUp, NoticeRecord, Recorded};

/// The delivery state of one topic.
#[derive(Debug, Default)]
pub(super) struct DeliveryState {
    /// When a notification first became necessary.
    pub(super) pending_since: Option<Timestamp>,
    /// When it first became due.
    pub(super) due_since: Option<Timestamp>,
    /// The latest reported attempt of each member, including this node.
    claims: BTreeMap<NodeId, DeliveryClaim>,
    /// How many of the tries in this node's claim were never made.
    forfeited: u32,
    /// The notification that this node has in flight.
    pub(super) flight: Option<Flight>,
    /// When this node may retry after a failure.
    pub(super) next_try: Option<Timestamp>,
}

/// A member's claim that it is delivering the notification.
#[derive(Debug)]
struct DeliveryClaim {
    via: String,
    /// See [`Failure::tries`].
    tries: u32,
    /// When the claim expires, by this node's clock.
    until: Timestamp,
    /// When it was made, by the member's clock. Records may arrive out of order.
    made_at: Timestamp,
    /// Whether `via` is down, so that the claim does not hold up a fallback.
    is_down: bool,
}

/// A notification in flight.
#[derive(Debug)]
pub(super) struct Flight {
    pub(super) notice_record: NoticeRecord,
    pub(super) since: Timestamp,
    pub(super) stage: FlightStage,
    /// If it is a follow-up: what to record once the receiver has accepted it.
    pub(super) follow_up: Option<FollowUp>,
}

impl Flight {
    /// Returns the record of its success.
    pub(super) fn success(&self) -> ActionKind {
        match &self.follow_up {
            Some(follow_up) => ActionKind::FollowUp(self.notice_record.clone(), follow_up.clone()),
            None => ActionKind::Sent(self.notice_record.clone()),
        }
    }
}

/// What a notification in flight waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FlightStage {
    /// The receiver's answer.
    Sending,
    /// Its record in the log. The receiver has accepted it.
    Recording,
}

/// The inputs for computing a node's turn.
pub(super) struct TurnQuery<'a> {
    pub(super) me: &'a NodeId,
    pub(super) roster: &'a Roster,
    pub(super) pacer: &'a Pacer,
    pub(super) topic: &'a TopicId,
    pub(super) via: &'a str,
    /// Whether this node lacks something that `via` needs, such as a secret.
    pub(super) is_unavailable: bool,
    /// The nodes that `via` recently refused, and when.
    pub(super) refused: &'a BTreeMap<NodeId, Timestamp>,
    /// Since when the notification has been due.
    pub(super) due: Timestamp,
    pub(super) now: Timestamp,
}

/// When a node may send, and why.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Turn {
    /// Its position in the order, from 0.
    pub(super) rank: usize,
    /// Number of members in the order.
    pub(super) of: usize,
    /// The earliest time to send.
    pub(super) at: Timestamp,
    /// The member that is currently attempting delivery.
    pub(super) claimed_by: Option<NodeId>,
}

/// Timeout of one attempt, in milliseconds. The shell gives up earlier.
pub(super) const ATTEMPT: i64 = 20_000;
/// Timeout of an attempt by mail. SMTP takes several round trips, and the server may have accepted the message even if
/// its last reply is late.
pub(super) const ATTEMPT_BY_MAIL: i64 = 45_000;
/// How long a retrying member has the receiver to itself, unless it renews its claim.
pub(super) const CLAIM_DURATION: i64 = 60_000;
/// Consecutive failures after which the next member takes over, since this node's network path may be at fault.
pub(super) const TRIES_PER_TURN: u32 = 6;
/// An attempt that takes this long to fail has hung, and ends the turn: six of them would hold a page for minutes.
pub(super) const HUNG_AFTER: i64 = 3_000;
/// How long a receiver that refused is not retried.
pub(super) const REFUSED: i64 = 15 * 60_000;
/// Age after which attempt records are ignored. Clocks may be ten minutes off in either direction.
pub(super) const STALE: i64 = 30 * 60_000;

impl DeliveryState {
    /// Records a member's attempt or failure, received at `now`. `time_limit` is the timeout of an attempt.
    pub(super) fn record_claim(&mut self, recorded: &Recorded, time_limit: i64, now: Timestamp) {
        let age = now.0.saturating_sub(recorded.action.at.0) / 1_000_000;
        if age > STALE {
            return;
        }
        let (via, tries, span) = match &recorded.action.kind {
            ActionKind::Attempt(notice_record) => (&notice_record.via, notice_record.tries, time_limit),
            ActionKind::Failed(failure) => (&failure.via, failure.tries, i64::from(failure.goes_on_ms).min(STALE)),
            _ => return,
        };
        let author = recorded.author();
        let made_at = recorded.action.at;
        if self.claims.get(&author).is_none_or(|known| known.made_at <= made_at) {
            let is_down = matches!(&recorded.action.kind, ActionKind::Failed(failure) if failure.down);
            let claim = DeliveryClaim { via: via.clone(), tries, until: now.plus_millis(span), made_at, is_down };
            self.claims.insert(author, claim);
        }
    }

    /// Resets the state after a successful notification. One in flight from this node ends only with its own record.
    pub(super) fn mark_sent(&mut self, notice_record: &NoticeRecord, by_me: bool) {
        let is_own_record = |flight: &Flight| by_me && flight.notice_record.notice == notice_record.notice;
        let still_in_flight = self.flight.take().filter(|flight| !is_own_record(flight));
        *self = DeliveryState { flight: still_in_flight, ..DeliveryState::default() };
    }

    /// Returns the number of this node's failed and forfeited tries.
    pub(super) fn tries(&self, me: &NodeId, via: &str) -> u32 {
        self.claims.get(me).filter(|claim| claim.via == via).map_or(0, |claim| claim.tries)
    }

    /// Returns how many of those tries were forfeited.
    pub(super) fn forfeited(&self, me: &NodeId, via: &str) -> u32 {
        if self.tries(me, via) == 0 { 0 } else { self.forfeited }
    }

    /// Records a failure of this node immediately, without waiting for its record.
    pub(super) fn failed(&mut self, me: NodeId, failure: &Failure, until: Timestamp) {
        let claim = DeliveryClaim {
            via: failure.via.clone(),
            tries: failure.tries,
            until,
            made_at: Timestamp::MAX,
            is_down: failure.down,
        };
        self.claims.insert(me, claim);
        self.forfeited = failure.forfeited;
    }

    /// Whether a notification waits for its turn or is in flight.
    pub(super) fn is_due(&self) -> bool {
        self.due_since.is_some() || self.flight.is_some()
    }

    /// Whether any member is attempting delivery.
    pub(super) fn is_claimed(&self, now: Timestamp) -> bool {
        self.claims.values().any(|claim| claim.until > now)
    }

    /// Returns until when the other members believe that this node is attempting delivery.
    pub(super) fn claimed_until(&self, me: &NodeId) -> Option<Timestamp> {
        self.claims.get(me).map(|claim| claim.until)
    }

    /// Returns when the node may send, or `None` if it cannot notify this receiver.
    pub(super) fn turn(&self, query: &TurnQuery<'_>) -> Option<Turn> {
        let claim_of = |id: &NodeId| self.claims.get(id).filter(|claim| claim.via == query.via);
        let failed_turns = |id: &NodeId| {
            let by_tries = claim_of(id).map_or(0, |claim| claim.tries / TRIES_PER_TURN);
            by_tries + u32::from(query.refused.contains_key(id))
        };
        let Line { order, place } = query.roster.line(query.me, query.topic, query.via, failed_turns)?;
        let wait = policies::NOTIFICATIONS.wait(Place { lacks: usize::from(query.is_unavailable), ..place });
        // If two members are attempting, as after a partition, the first in the order continues.
        let is_attempting = |id: &&NodeId| claim_of(id).is_some_and(|claim| claim.until > query.now);
        let claimed_by = order.iter().find(is_attempting).copied();

        // Each of the following rules can only delay the turn.
        let mut at = query.due;
        if claimed_by != Some(*query.me) {
            // Turns are counted from when the last claim was given up or expired.
            let binding = self.claims.values().filter(|claim| claim.via == query.via || !claim.is_down);
            if let Some(last_claim_end) = binding.map(|claim| claim.until).max() {
                at = at.max(last_claim_end);
            }
            at = at.plus_millis(wait.turns_ms + wait.unheard_ms);
        }
        if wait.behind_ms > 0 {
            // This node catches up while others attempt, so the wait does not begin anew after each claim.
            at = at.max(query.due.plus_millis(wait.turns_ms + wait.unheard_ms + wait.behind_ms));
        }
        if let Some(next_try) = self.next_try.filter(|_| claim_of(query.me).is_some()) {
            at = at.max(next_try);
        }
        if let Some(refused_at) = query.refused.get(query.me) {
            at = at.max(refused_at.plus_millis(REFUSED));
        }
        let turns_ms = if claimed_by == Some(*query.me) { 0 } else { wait.turns_ms };
        at = at.max(query.pacer.earliest(query.via, query.due, turns_ms));
        // A node that cannot send waits for all others. Its attempt then records why nothing has arrived.
        at = at.plus_millis(wait.lacking_ms);
        Some(Turn { rank: place.ahead, of: order.len(), at, claimed_by })
    }
}

/// Returns the milliseconds to wait after `tries` consecutive failures: 1, 2, 4, 8, 15, 15 … seconds, with up to ±20 %
/// of hash-based jitter so that nodes and topics do not retry in lockstep.
pub(super) fn backoff(tries: u32, topic: &TopicId, me: &NodeId) -> i64 {
    const RETRY: Backoff = Backoff::doubling_ms(1_000, 15_000);
    const JITTER: Jitter = Jitter { from_percent: -20, to_percent: 20 };
    let mut bytes = topic.0.to_vec();
    bytes.extend_from_slice(&me.0);
    bytes.extend_from_slice(&tries.to_le_bytes());
    let draw = Hash::of("vigil backoff v1", &bytes).0[0];
    RETRY.jittered_ms(tries.saturating_sub(1), JITTER, draw) as i64
}
