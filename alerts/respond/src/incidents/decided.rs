//! Folds the users' decisions about an incident, in the order that all nodes share.

use vigil_model::Timestamp;

use super::{Case, End, EndReason};
use crate::action::{Decision, Recorded};

/// An acknowledgement of an incident.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Acknowledged {
    /// The users, in the order in which they acknowledged it.
    pub by: Vec<String>,
    /// When it expires; `None` lasts until the incident is over.
    pub until: Option<Timestamp>,
}

/// A resolution of an incident.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Resolved {
    /// The user; empty if a node resolved it.
    pub by: String,
    pub at: Timestamp,
    pub reason: EndReason,
}

/// The outcome of the decisions.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Decided {
    pub(super) acknowledged: Option<Acknowledged>,
    pub(super) resolved: Option<Resolved>,
    pub(super) assigned: Option<String>,
    /// The escalation policies that it was referred to.
    pub(super) referred: Vec<String>,
    pub(super) referred_at: Option<Timestamp>,
    /// Everyone who has acknowledged or resolved it, in order, without duplicates.
    pub(super) taken_by: Vec<String>,
    /// When it last became unattended: unacknowledged, reopened, or its acknowledgement expired.
    pub(super) woke: Option<Timestamp>,
    /// When it was last reopened.
    pub(super) reopened: Option<Timestamp>,
    /// When it was last resolved or reopened, even if later evidence has undone that.
    pub(super) restarted: Option<Timestamp>,
    /// Time of the last decision that changed its state.
    pub(super) changed: Option<Timestamp>,
}

impl Decided {
    /// Folds ordered decisions.
    pub(super) fn of<'a>(decisions: impl Iterator<Item = (&'a Recorded, &'a Decision)>, now: Timestamp) -> Decided {
        let mut decided = Decided::default();
        for (recorded, decision) in decisions {
            decided.decision(&recorded.action.by, recorded.action.at, decision);
        }
        if let Some(until) = decided.acknowledged.as_ref().and_then(|taken| taken.until).filter(|until| *until <= now) {
            decided.acknowledged = None;
            decided.woke = decided.woke.max(Some(until));
        }
        decided
    }

    /// Returns how a case is resolved, if it is. Later evidence undoes a person's resolution, and a person can reopen
    /// what has ended, unless its rule no longer raises it.
    pub(crate) fn resolution(&self, case: &Case) -> Option<Resolved> {
        let by_decision = self.resolved.clone().filter(|resolved| case.episode.due <= resolved.at);
        let stands = |end: &End| case.has_lost_its_rule() || self.reopened.is_none_or(|reopened| reopened < end.at);
        let end = case.ending.end().filter(stands);
        by_decision.or(end.map(|End { at, reason }| Resolved { by: String::new(), at, reason }))
    }

    /// Returns when a person or a node last resolved it, unless somebody has reopened it.
    pub(crate) fn resolved_at(&self) -> Option<Timestamp> {
        self.resolved.as_ref().map(|resolved| resolved.at)
    }

    /// Returns when a case last had evidence, was opened, or became unattended.
    pub(crate) fn fresh(&self, case: &Case) -> Timestamp {
        [self.woke, self.referred_at].into_iter().flatten().fold(case.last_sign(), Timestamp::max)
    }

    fn decision(&mut self, by: &str, at: Timestamp, decision: &Decision) {
        let takes = matches!(decision, Decision::Acknowledge(_) | Decision::Resolve);
        if takes && !by.is_empty() && !self.taken_by.iter().any(|person| person == by) {
            self.taken_by.push(by.to_owned());
        }
        match decision {
            Decision::Acknowledge(until) => {
                let mut people = self.acknowledged.take().map_or_else(Vec::new, |before| before.by);
                people.retain(|person| person != by);
                // A renewal names nobody.
                people.extend((!by.is_empty()).then(|| by.to_owned()));
                self.acknowledged = Some(Acknowledged { by: people, until: *until });
            }
            Decision::Unacknowledge => {
                self.acknowledged = None;
                self.woke = Some(at);
            }
            Decision::Resolve => {
                self.acknowledged = None;
                // A node resolves a problem that it no longer observes.
                let reason = if by.is_empty() { EndReason::Recovered } else { EndReason::ByHand };
                self.resolved = Some(Resolved { by: by.to_owned(), at, reason });
                self.restarted = Some(at);
            }
            Decision::Reopen => {
                self.acknowledged = None;
                self.resolved = None;
                self.reopened = Some(at);
                self.restarted = Some(at);
                self.woke = Some(at);
            }
            Decision::Assign(to) => {
                self.assigned = (!to.is_empty()).then(|| to.clone());
                return;
            }
            Decision::Refer(policy) => {
                if !self.referred.contains(policy) {
                    self.referred.push(policy.clone());
                    self.referred_at = Some(at);
                }
                return;
            }
            Decision::Note => return,
        }
        self.changed = Some(at);
    }
}
