//! Folds the users' decisions about an incident, in the order that all nodes share.

use vigil_model::Timestamp;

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
}

/// The outcome of the decisions.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Decided {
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
    /// Folds ordered decisions for an incident whose last evidence is at `to`, and which resolves itself after
    /// `resolve_after` milliseconds without activity.
    pub(super) fn of<'a>(
        decisions: impl Iterator<Item = (&'a Recorded, &'a Decision)>,
        to: Timestamp,
        resolve_after: i64,
        now: Timestamp,
    ) -> Decided {
        let mut decided = Decided::default();
        for (recorded, decision) in decisions {
            decided.decision(&recorded.action.by, recorded.action.at, decision);
        }
        decided.let_time_pass(to, resolve_after, now);
        decided
    }

    /// Resolves an alert whose source says that it ended at this time, unless a person has decided otherwise.
    pub(super) fn end(&mut self, at: Timestamp) {
        if self.resolved.is_none() && self.reopened.is_none_or(|reopened| reopened < at) {
            self.resolved = Some(Resolved { by: String::new(), at });
            self.changed = self.changed.max(Some(at));
        }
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
                people.push(by.to_owned());
                self.acknowledged = Some(Acknowledged { by: people, until: *until });
            }
            Decision::Unacknowledge => {
                self.acknowledged = None;
                self.woke = Some(at);
            }
            Decision::Resolve => {
                self.acknowledged = None;
                self.resolved = Some(Resolved { by: by.to_owned(), at });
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

    /// Applies time-based changes: later evidence reopens a resolved incident, and an acknowledgement may expire.
    fn let_time_pass(&mut self, to: Timestamp, resolve_after: i64, now: Timestamp) {
        self.resolved = self.resolved.take().filter(|resolved| to <= resolved.at);
        let ran_out = self.acknowledged.as_ref().and_then(|taken| taken.until).filter(|until| *until <= now);
        if let Some(until) = ran_out {
            self.acknowledged = None;
            // An expiry does not revive an incident that was over by then.
            if until < self.woke.max(Some(to)).unwrap_or(to).plus_millis(resolve_after) {
                self.woke = self.woke.max(Some(until));
            }
        }
    }
}
