//! Which member sends the mail of a page.
//!
//! The members stand in a fixed order, and each waits for the ones before it. One that can send writes a claim, waits
//! until a simultaneous claim would have arrived, and keeps the turn for as long as its records go on. A member that
//! lacks the mail settings, fails or dies simply writes none.

use std::collections::BTreeMap;

use vigil_model::{Hash, NodeId, Timestamp, TopicId};
use vigil_turns::{Place, Roster, policies};

use super::Outbox;

/// How long a record keeps the turn for its author.
const CLAIM_MS: i64 = 30_000;
/// How often the sender must write a record.
pub const RENEW_MS: i64 = CLAIM_MS / 3;
/// How long a member stands back after a failure. Its claim ends sooner, so that another member can try.
const RETRY_MS: i64 = 2 * CLAIM_MS;
/// A record that is older than this on arrival is history, and claims nothing. Clocks may differ by less.
const SKEW_MS_MAX: i64 = 300_000;

/// The cluster, as one member sees it.
#[derive(Clone, Debug)]
pub struct Members {
    pub me: NodeId,
    /// All members in turn order, each with whether it is reachable.
    pub roster: Vec<(NodeId, bool)>,
    /// Milliseconds between two turns.
    pub spacing: i64,
    /// Whether this member has all records of the reachable ones.
    pub in_step: bool,
}

/// The latest claim of each member, by the local clock.
#[derive(Debug, Default)]
pub(super) struct Claims(BTreeMap<NodeId, Claim>);

#[derive(Clone, Copy, Debug)]
struct Claim {
    since: Timestamp,
    renewed: Timestamp,
}

impl Claim {
    fn holds(self, now: Timestamp) -> bool {
        now < self.renewed.plus_millis(CLAIM_MS)
    }
}

impl Claims {
    pub(super) fn note(&mut self, author: NodeId, written: Timestamp, me: NodeId, now: Timestamp) {
        if written < now.plus_millis(-SKEW_MS_MAX) {
            return;
        }
        let renewed = if author == me { written.min(now) } else { now };
        let running = self.0.get(&author).filter(|claim| claim.holds(renewed));
        let since = running.map_or(renewed, |claim| claim.since);
        self.0.insert(author, Claim { since, renewed });
    }

    /// Of simultaneous claims, that of the earlier member counts.
    fn holder(&self, members: &Members, now: Timestamp) -> Option<(NodeId, Claim)> {
        let claims = members.roster.iter().filter_map(|(node, _)| Some((*node, *self.0.get(node)?)));
        claims.into_iter().find(|(_, claim)| claim.holds(now))
    }
}

/// What a member does next about mail that it could send.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    Wait,
    /// Write an empty record.
    Claim,
    Send,
}

/// One member's place in the queue for one page. It starts anew whenever nothing is owed.
#[derive(Debug, Default)]
pub struct Turn {
    /// Since when mail has been owed without a claim.
    unclaimed_since: Option<Timestamp>,
    failed_at: Option<Timestamp>,
}

impl Turn {
    pub fn step(&mut self, outbox: &Outbox, page: &str, members: &Members, now: Timestamp) -> Step {
        let holder = outbox.claims.get(page).and_then(|claims| claims.holder(members, now));
        if holder.is_some() {
            self.unclaimed_since = None;
        }
        if self.failed_at.is_some_and(|failed| now < failed.plus_millis(RETRY_MS)) {
            return Step::Wait;
        }
        let Some((holder, claim)) = holder else {
            let since = *self.unclaimed_since.get_or_insert(now);
            return if now >= since.plus_millis(members.patience()) { Step::Claim } else { Step::Wait };
        };
        let settling = if members.roster.len() > 1 { members.spacing / 2 } else { 0 };
        if holder != members.me {
            Step::Wait
        } else if now >= claim.renewed.plus_millis(RENEW_MS) {
            Step::Claim
        } else if now >= claim.since.plus_millis(settling) {
            Step::Send
        } else {
            Step::Wait
        }
    }

    /// Notes that this member could not use the mail server.
    pub fn fail(&mut self, now: Timestamp) {
        self.failed_at = Some(now);
    }
}

impl Members {
    /// Puts the members in the order of a page.
    pub fn of_page(page: &str, me: NodeId, roster: &Roster) -> Members {
        let hash = Hash::of("vigil status mail v1", page.as_bytes());
        let order = roster.order(&TopicId(std::array::from_fn(|at| hash.0[at])));
        Members {
            me,
            roster: order.into_iter().map(|node| (node, roster.members[&node].reachable)).collect(),
            spacing: roster.spacing(),
            in_step: roster.in_step,
        }
    }

    /// Returns how long this member leaves unclaimed mail to the others.
    fn patience(&self) -> i64 {
        let counted = Place::in_order(&self.me, self.roster.iter().copied());
        policies::STATUS_MAIL.wait(Place { is_behind: !self.in_step, spacing_ms: self.spacing, ..counted }).millis()
    }
}
