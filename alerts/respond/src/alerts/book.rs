//! All alerts that the nodes have reported.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use vigil_model::{EventId, GroupKey, Timestamp};

use super::history::History;
use super::{AlertDetails, AlertKey, AlertReport, AlertSource, Standing};
use crate::limits::{ALERTS_MAX, recent_since};
use crate::registrar::{Proposal, Source};

/// The reports of all nodes, by alert.
#[derive(Debug, Default)]
pub struct AlertBook {
    alerts: BTreeMap<AlertKey, Alert>,
    /// The alerts that have yet to be proposed again, with the earliest run that has changed.
    changed: BTreeMap<AlertKey, Timestamp>,
    /// When this node last evaluated each source.
    evaluated: BTreeMap<AlertSource, Timestamp>,
}

#[derive(Debug, Default)]
struct Alert {
    history: History,
    /// Those of its latest episode.
    details: Option<Arc<AlertDetails>>,
    /// The event that they were read from. It is not read again, because it may have left this node since.
    details_of: Option<EventId>,
    /// Whether this node lacks the data to decide about it. Other nodes may have it.
    is_unknown: bool,
}

impl Alert {
    fn standing(&self) -> Option<Standing> {
        Some(self.history.spells().last()?.standing(self.details.clone()))
    }

    fn is_open(&self) -> bool {
        self.standing().is_some_and(|standing| standing.occurrence.is_open())
    }
}

impl AlertBook {
    /// Adds a report. Duplicates are ignored.
    pub fn add(&mut self, report: &AlertReport, now: Timestamp) {
        if report.is_from_the_future(now) {
            return;
        }
        self.alerts.entry(report.key.clone()).or_default().history.add(report);
        let earliest = self.changed.entry(report.key.clone()).or_insert(report.since);
        *earliest = report.since.min(*earliest);
        if self.alerts.len() > ALERTS_MAX {
            self.make_room();
        }
    }

    /// Drops a tenth of the alerts: those that have ended before the others, and the oldest first.
    fn make_room(&mut self) {
        let rank = |(key, alert): (&AlertKey, &Alert)| (alert.is_open(), alert.history.last_at(), key.clone());
        let mut ranked: Vec<_> = self.alerts.iter().map(rank).collect();
        ranked.sort_unstable();
        for (_, _, key) in ranked.into_iter().take(ALERTS_MAX / 10) {
            self.alerts.remove(&key);
            self.changed.remove(&key);
        }
    }

    /// Drops the alerts that have had no report for long.
    pub fn forget(&mut self, now: Timestamp) {
        let oldest = recent_since(now);
        self.alerts.retain(|_, alert| alert.history.last_at() >= oldest);
        self.evaluated.retain(|_, at| *at >= oldest);
    }

    pub fn is_empty(&self) -> bool {
        self.alerts.is_empty()
    }

    pub fn standing(&self, key: &AlertKey) -> Option<Standing> {
        self.alerts.get(key)?.standing()
    }

    /// Notes that this node has evaluated a source, and could not decide about the alerts with these labels.
    pub fn note_evaluation(&mut self, source: AlertSource, unknown: &BTreeSet<GroupKey>, at: Timestamp) {
        for (key, alert) in self.alerts.range_mut(first_key(source)..).take_while(|(key, _)| key.source == source) {
            self.evaluated.insert(source, at);
            let is_unknown = unknown.contains(&key.labels);
            if std::mem::replace(&mut alert.is_unknown, is_unknown) != is_unknown
                && let Some(standing) = alert.standing()
            {
                self.changed.entry(key.clone()).or_insert(standing.occurrence.since);
            }
        }
    }

    pub fn last_evaluation(&self, source: AlertSource) -> Option<Timestamp> {
        self.evaluated.get(&source).copied()
    }

    /// Returns the alerts of one source, including those that have ended.
    pub fn of_source(&self, source: AlertSource) -> impl Iterator<Item = (&AlertKey, Standing)> {
        let alerts = self.alerts.range(first_key(source)..).take_while(move |(key, _)| key.source == source);
        alerts.filter_map(|(key, alert)| Some((key, alert.standing()?)))
    }

    /// Returns the alerts that fire.
    pub fn open(&self) -> impl Iterator<Item = (&AlertKey, Standing)> {
        let all = self.alerts.iter().filter_map(|(key, alert)| Some((key, alert.standing()?)));
        all.filter(|(_, standing)| standing.occurrence.is_open())
    }

    /// Makes [`AlertBook::take_proposals`] read the details again of the alerts that have such an event.
    pub fn relabel(&mut self, is_affected: impl Fn(&EventId) -> bool) {
        for (key, alert) in &mut self.alerts {
            if alert.history.spells().iter().any(|spell| spell.evidence().any(|event| is_affected(&event))) {
                alert.details_of = None;
                self.changed.insert(key.clone(), Timestamp::MIN);
            }
        }
    }

    /// Returns the episodes that are new or may have changed, with the details of their latest readable event.
    pub fn take_proposals(&mut self, mut read: impl FnMut(&EventId) -> Option<AlertDetails>) -> Vec<Proposal> {
        let mut proposals = Vec::new();
        for (key, earliest) in std::mem::take(&mut self.changed) {
            let Some(alert) = self.alerts.get_mut(&key) else { continue };
            for spell in alert.history.spells().iter().filter(|spell| spell.last_run() >= earliest) {
                let with_details = |event| {
                    let known = alert.details.clone().filter(|_| alert.details_of == Some(event));
                    Some((event, known.or_else(|| read(&event).map(Arc::new))?))
                };
                (alert.details_of, alert.details) = spell.evidence().rev().find_map(with_details).unzip();
                let case = spell.case(&key, alert.details.clone(), alert.is_unknown);
                proposals.extend(case.map(|case| Proposal { case, source: Source::Alert(alert.details_of) }));
            }
        }
        proposals
    }
}

fn first_key(source: AlertSource) -> AlertKey {
    AlertKey { source, labels: GroupKey::default(), rule: String::new() }
}
