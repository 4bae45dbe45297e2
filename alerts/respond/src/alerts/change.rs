//! Moves an alert through its lifecycle together with the other nodes, and says what they have yet to be told.
//!
//! Once an alert has fired, its state is what the reports say. A node keeps only since when the condition has held.

use std::time::Duration;

use vigil_lifecycle::{Condition, Lifecycle, Occurrence, Relapses, Timing};
use vigil_model::{EventId, Timestamp};

use super::{AlertDetails, AlertKey, AlertReport, ReportedState, Standing};
use crate::EndReason;

/// How often a firing alert is reported again. Its incident thus stays recent, and its annotations current.
pub const REPEAT_EVERY: Duration = Duration::from_secs(5 * 60);
/// The same while its condition does not hold, only so that its incident does not expire.
const KEEP_ALIVE_EVERY: Duration = Duration::from_secs(14 * 24 * 60 * 60);

/// What a node has observed about one alert.
#[derive(Clone, Copy, Debug)]
pub struct Observation<'a> {
    pub condition: Condition,
    pub at: Timestamp,
    pub timing: &'a Timing,
    /// What the cluster has reported about it.
    pub standing: Option<&'a Standing>,
    /// For how long a report is not contradicted, since it may rest on data that is still on its way here.
    pub settling: Duration,
    /// Whether the reported labels and annotations should be replaced without waiting for the next repetition.
    pub has_new_details: bool,
}

/// What a node must report about the occurrence that began at `since`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AlertChange {
    Firing { since: Timestamp, relapses: Relapses, details: AlertDetails },
    Recovering { since: Timestamp },
    Resolved { since: Timestamp, reason: EndReason },
}

impl Observation<'_> {
    /// Applies the observation. A change that does not reach the book is returned again the next time.
    pub fn apply(&self, lifecycle: &mut Lifecycle, details: impl FnOnce() -> AlertDetails) -> Option<AlertChange> {
        lifecycle.adopt(self.standing.map(|standing| standing.occurrence));
        if self.standing.is_some_and(|standing| self.at <= standing.last_at.plus(self.settling)) {
            return None;
        }
        let before = lifecycle.open();
        lifecycle.observe(self.condition, self.at, self.timing);
        let Some(open) = lifecycle.open() else {
            return before.map(|before| AlertChange::Resolved { since: before.since, reason: EndReason::Recovered });
        };
        let Occurrence { since, relapses, .. } = open;
        let has_changed = before != Some(open);
        let details = match self.condition {
            Condition::Holds if has_changed || self.has_new_details || self.is_older_than(REPEAT_EVERY) => details(),
            Condition::Clear if has_changed => return Some(AlertChange::Recovering { since }),
            Condition::Unknown if self.is_older_than(KEEP_ALIVE_EVERY) => {
                self.standing?.details.as_deref().cloned().unwrap_or_else(details)
            }
            _ => return None,
        };
        Some(AlertChange::Firing { since, relapses, details })
    }

    fn is_older_than(&self, age: Duration) -> bool {
        self.standing.and_then(|standing| standing.last_firing).is_none_or(|last| self.at >= last.at.plus(age))
    }
}

impl AlertChange {
    /// Gives a resolution another reason.
    pub fn because(self, reason: EndReason) -> AlertChange {
        match self {
            AlertChange::Resolved { since, .. } => AlertChange::Resolved { since, reason },
            AlertChange::Firing { .. } | AlertChange::Recovering { .. } => self,
        }
    }

    /// Returns what the event of a firing alert says.
    pub fn details(&self) -> Option<&AlertDetails> {
        match self {
            AlertChange::Firing { details, .. } => Some(details),
            AlertChange::Recovering { .. } | AlertChange::Resolved { .. } => None,
        }
    }

    /// Returns its report. A change with details takes the next of `events`.
    pub fn report(
        &self,
        key: AlertKey,
        at: Timestamp,
        events: &mut impl Iterator<Item = EventId>,
    ) -> Option<AlertReport> {
        let (since, state) = match *self {
            AlertChange::Firing { since, relapses, ref details } => {
                let severity = details.severity();
                (since, ReportedState::Firing { event: events.next()?, severity, expires: None, relapses })
            }
            AlertChange::Recovering { since } => (since, ReportedState::Recovering),
            AlertChange::Resolved { since, reason } => (since, ReportedState::Resolved { ended: at, reason }),
        };
        Some(AlertReport { key, since, at, state })
    }
}
