//! Divides the reports about one alert into episodes. Neither their order nor duplicates change the result.
//!
//! Reports that agree on when the alert began form a *run*. Two nodes, or two Prometheus servers, often disagree about
//! that by an interval. So a run that begins before the previous ones have ended belongs to the same episode, and gives
//! its incident another name. The latest report of an episode decides whether it has ended.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use vigil_lifecycle::{Lifecycle, Occurrence, Relapses};
use vigil_model::{Episode, EventId, Severity, Timestamp};

use super::{ALERT_NAME, AlertDetails, AlertKey, AlertReport, AlertSource, ReportedState};
use crate::limits::{ALERT_EVIDENCE_MAX, ALERT_RUNS_MAX};
use crate::{Case, EndReason, Ending};

/// The state of an alert's latest episode.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Standing {
    pub occurrence: Occurrence,
    /// The time of its latest report.
    pub last_at: Timestamp,
    /// The latest report that it fires.
    pub last_firing: Option<Firing>,
    /// `None` while its event is not readable on this node.
    pub details: Option<Arc<AlertDetails>>,
}

/// A report that an alert fires.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Firing {
    pub at: Timestamp,
    pub event: EventId,
    pub expires: Option<Timestamp>,
    severity: Severity,
    relapses: Relapses,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Resolution {
    at: Timestamp,
    ended: Timestamp,
    reason: EndReason,
}

/// The reports of a run, or of an episode.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Reports {
    /// The first and the last ones.
    firings: BTreeSet<Firing>,
    last_recovery: Option<Timestamp>,
    last_resolution: Option<Resolution>,
}

/// An episode.
pub(super) struct Spell {
    pub(super) since: Timestamp,
    /// When its other runs began, in ascending order.
    pub(super) later_runs: Vec<Timestamp>,
    reports: Reports,
}

/// The runs of one alert, by their beginning.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct History {
    runs: BTreeMap<Timestamp, Reports>,
}

impl Reports {
    fn add_firing(&mut self, firing: Firing) {
        self.firings.insert(firing);
        if self.firings.len() > ALERT_EVIDENCE_MAX
            && let Some(middle) = self.firings.iter().nth(ALERT_EVIDENCE_MAX / 2).copied()
        {
            self.firings.remove(&middle);
        }
    }

    fn merge(&mut self, other: &Reports) {
        other.firings.iter().for_each(|firing| self.add_firing(*firing));
        self.last_recovery = self.last_recovery.max(other.last_recovery);
        self.last_resolution = self.last_resolution.max(other.last_resolution);
    }

    fn last_firing_at(&self) -> Timestamp {
        self.firings.last().map_or(Timestamp::MIN, |firing| firing.at)
    }

    fn last_at(&self) -> Timestamp {
        let last_clear = self.last_recovery.max(self.last_resolution.map(|resolution| resolution.at));
        self.last_firing_at().max(last_clear.unwrap_or(Timestamp::MIN))
    }

    fn ended(&self) -> Option<Timestamp> {
        let resolution = self.last_resolution.filter(|resolution| resolution.at >= self.last_firing_at())?;
        Some(resolution.ended.max(self.last_firing_at()))
    }
}

impl History {
    pub(super) fn add(&mut self, report: &AlertReport) {
        let run = self.runs.entry(report.since).or_default();
        let at = report.at;
        match report.state {
            ReportedState::Firing { event, severity, expires, relapses } => {
                run.add_firing(Firing { at, event, expires, severity, relapses });
            }
            ReportedState::Recovering => run.last_recovery = run.last_recovery.max(Some(at)),
            ReportedState::Resolved { ended, reason } => {
                run.last_resolution = run.last_resolution.max(Some(Resolution { at, ended, reason }));
            }
        }
        if self.runs.len() > ALERT_RUNS_MAX {
            self.drop_old_run();
        }
    }

    /// The first run of an open episode stays, because it names the incident.
    fn drop_old_run(&mut self) {
        let Some(first) = self.spells().into_iter().next() else { return };
        let is_only_spell = first.later_runs.len() + 1 == self.runs.len();
        if is_only_spell {
            self.runs.remove(&first.later_runs[0]);
        } else {
            self.runs.retain(|since, _| *since > first.last_run());
        }
    }

    /// Returns the time of the latest report.
    pub(super) fn last_at(&self) -> Timestamp {
        self.runs.values().map(Reports::last_at).max().unwrap_or(Timestamp::MIN)
    }

    /// Returns the episodes, earliest first.
    pub(super) fn spells(&self) -> Vec<Spell> {
        let mut spells: Vec<Spell> = Vec::new();
        for (since, run) in &self.runs {
            match spells.last_mut() {
                Some(spell) if spell.reports.ended().is_none_or(|ended| *since < ended) => {
                    spell.later_runs.push(*since);
                    spell.reports.merge(run);
                }
                _ => spells.push(Spell { since: *since, later_runs: Vec::new(), reports: run.clone() }),
            }
        }
        spells
    }
}

impl Spell {
    pub(super) fn last_run(&self) -> Timestamp {
        self.later_runs.last().copied().unwrap_or(self.since)
    }

    pub(super) fn standing(&self, details: Option<Arc<AlertDetails>>) -> Standing {
        let last_firing = self.reports.firings.last().copied();
        Standing { occurrence: self.occurrence(), last_at: self.reports.last_at(), last_firing, details }
    }

    fn occurrence(&self) -> Occurrence {
        let reports = &self.reports;
        let relapses = Relapses {
            latest: reports.firings.last().and_then(|firing| firing.relapses.latest),
            // The reports of an earlier release have no count.
            reopenings: reports.firings.iter().map(|firing| firing.relapses.reopenings).max().unwrap_or(0),
        };
        let clear_since = reports.last_recovery.filter(|at| *at > reports.last_firing_at());
        Occurrence { since: self.since, clear_since, ended: reports.ended(), relapses }
    }

    /// Returns the events of its reports, earliest first.
    pub(super) fn evidence(&self) -> impl DoubleEndedIterator<Item = EventId> {
        self.reports.firings.iter().map(|firing| firing.event)
    }

    /// Returns `None` while only its end is known.
    pub(super) fn case(&self, key: &AlertKey, details: Option<Arc<AlertDetails>>, is_unknown: bool) -> Option<Case> {
        let last = self.reports.firings.last()?;
        let mut aliases: Vec<_> = self.later_runs.iter().map(|since| key.incident(*since)).collect();
        aliases.sort_unstable();
        let evidence: Vec<EventId> = self.evidence().collect();
        let lacks_labels = details.is_none();
        let details = details.unwrap_or_default();
        let episode = Episode {
            id: key.incident(self.since),
            aliases,
            rule: key.rule.clone(),
            title: details.labels.get(ALERT_NAME).map_or(key.name(), String::as_str).to_owned(),
            severity: last.severity,
            group: key.labels,
            from: self.since,
            to: last.at,
            due: last.at,
            count: evidence.len() as u64,
            evidence,
            unheard: Vec::new(),
            withdrawn: false,
        };
        let ending = match (self.reports.ended(), key.source) {
            (Some(ended), _) => {
                Ending::ended(ended, self.reports.last_resolution.map(|it| it.reason).unwrap_or_default())
            }
            (None, AlertSource::Rule(_)) => Ending::WhenReported,
            // The only node that hears from its sender may be gone.
            (None, AlertSource::Received) => Ending::WhenQuiet,
        };
        let case = Case::new(episode, details.labels.clone(), details.description());
        let at_least = self.reports.firings.len() == ALERT_EVIDENCE_MAX;
        let lifecycle = Some(Lifecycle { holding_since: None, occurrence: Some(self.occurrence()), is_unknown });
        Some(Case { lacks_labels, at_least, ending, lifecycle, alert: Some(details), ..case })
    }
}
