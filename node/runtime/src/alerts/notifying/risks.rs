//! Ranks hosts, users and other entities by the combined risk of the incidents about them.

use std::collections::BTreeMap;

use vigil_backend::RiskStatus;
use vigil_detect::risk::Risk;
use vigil_model::{Severity, Timestamp};
use vigil_respond::{Case, Incident, OWN_LABELS, State};

use super::Responder;

/// A label and its value: `host`, `web1`.
type Entity<'i> = (&'i str, &'i str);

/// Returns all entities that have incidents, highest risk first. Actions on incidents have no influence, so nodes with
/// the same findings agree.
pub(super) fn risks(responder: &Responder, now: Timestamp) -> Vec<RiskStatus> {
    let incidents = responder.notifier.incidents(now);
    let mut about: BTreeMap<Entity<'_>, Vec<&Case>> = BTreeMap::new();
    for incident in incidents.iter().filter(|incident| incident.state != State::Withdrawn) {
        entities(incident).for_each(|entity| about.entry(entity).or_default().push(&incident.case));
    }
    let mut risks: Vec<RiskStatus> =
        about.into_iter().map(|(entity, cases)| status(entity, &cases, responder)).collect();
    risks.sort_by_key(|risk| std::cmp::Reverse((risk.score, risk.tactics)));
    risks
}

/// Returns the labels that come from events. Incidents that a node reports by itself have none, nor have alerts.
fn entities(incident: &Incident) -> impl Iterator<Item = Entity<'_>> {
    let case = &incident.case;
    let labels = if case.is_reported() || case.alert.is_some() { None } else { Some(&case.labels) };
    let labels = labels.into_iter().flatten();
    labels.map(|(name, value)| (name.as_str(), value.as_str())).filter(|(name, _)| !OWN_LABELS.contains(name))
}

fn status((label, value): Entity<'_>, cases: &[&Case], responder: &Responder) -> RiskStatus {
    let tags = |case: &Case| responder.rule(&case.episode.rule).map_or(&[][..], |rule| &rule.tags);
    let risk = Risk::of(cases.iter().map(|case| (case.episode.severity, tags(case))));
    let worst = cases.iter().map(|case| case.episode.severity).max().unwrap_or(Severity::Informational);
    let last = cases.iter().map(|case| case.episode.to).max().unwrap_or(Timestamp::MIN);
    RiskStatus {
        label: label.to_owned(),
        value: value.to_owned(),
        score: risk.score.round() as u64,
        tactics: risk.tactics as u64,
        incidents: cases.len() as u64,
        worst: worst.into(),
        last: last.to_string(),
    }
}
