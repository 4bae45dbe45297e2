//! Ranks hosts, users and other entities by the combined risk of the incidents about them.

use std::collections::{BTreeMap, BTreeSet};

use vigil_assets::Criticality;
use vigil_backend::{RiskPart, RiskReasons, RiskStatus};
use vigil_detect::Confidence;
use vigil_detect::risk::{Factors, Risk};
use vigil_model::{Severity, Timestamp};
use vigil_respond::limits::recent_since;
use vigil_respond::{EndReason, Incident, OWN_LABELS};

use super::Responder;
use crate::alerts::assets::shown_affected;

/// Incidents that the reasons for a score name.
const PARTS_MAX: usize = 5;

/// A label and its value: `host`, `web1`.
type Entity<'i> = (&'i str, &'i str);

/// Returns all entities that have had incidents in the last 30 days, highest risk first. Actions on incidents have no influence, so nodes with
/// the same findings and assets agree.
pub(super) fn risks(responder: &Responder, now: Timestamp) -> Vec<RiskStatus> {
    let incidents = responder.notifier.memory().active_since(recent_since(now), now);
    let mut about: BTreeMap<Entity<'_>, Vec<&Incident>> = BTreeMap::new();
    for incident in incidents.iter().filter(|incident| counts(incident, responder)) {
        entities(incident).into_iter().for_each(|entity| about.entry(entity).or_default().push(incident));
    }
    let mut risks: Vec<RiskStatus> =
        about.into_iter().map(|(entity, incidents)| status(entity, &incidents, responder)).collect();
    risks.sort_by_key(|risk| std::cmp::Reverse((risk.score, risk.tactics)));
    risks
}

/// Whether a rule about events has raised it, and still would.
fn counts(incident: &Incident, responder: &Responder) -> bool {
    let is_in_force = incident.case.is_of_log_rule() && responder.rules.rule(&incident.case.episode.rule).is_some();
    is_in_force && incident.end_reason() != Some(EndReason::RuleChanged)
}

/// Returns the labels that come from events.
fn entities(incident: &Incident) -> BTreeSet<Entity<'_>> {
    let labels = incident.case.labels_by_host().flatten();
    labels.map(|(name, value)| (name.as_str(), value.as_str())).filter(|(name, _)| !OWN_LABELS.contains(name)).collect()
}

fn status((label, value): Entity<'_>, incidents: &[&Incident], responder: &Responder) -> RiskStatus {
    let rule = |incident: &Incident| responder.rules.rule(&incident.case.episode.rule);
    let confidence = |incident: &Incident| rule(incident).and_then(|rule| rule.confidence);
    let risk = Risk::of(incidents.iter().map(|incident| Factors {
        severity: incident.case.episode.severity,
        confidence: confidence(incident).unwrap_or(Confidence::FULL),
        tags: rule(incident).map_or(&[][..], |rule| &rule.tags),
    }));
    let affected = responder.notifier.inventory().affected([(label, value)]).into_iter().next();
    let weight = affected.as_ref().and_then(|it| it.asset.criticality).map_or(1.0, Criticality::weight);

    let part = |(position, points): &(usize, f64)| {
        let incident = incidents[*position];
        RiskPart {
            incident: incident.id.to_string(),
            title: incident.case.episode.title.clone(),
            severity: incident.case.episode.severity.into(),
            confidence: confidence(incident).map(Confidence::percent),
            points: in_tenths(*points),
        }
    };
    let reasons = RiskReasons {
        points: in_tenths(risk.score),
        parts: risk.parts.iter().take(PARTS_MAX).map(part).collect(),
        asset: affected.map(|affected| shown_affected(&affected, responder.notifier.settings())),
        weight,
    };
    let episodes = || incidents.iter().map(|incident| &incident.case.episode);
    RiskStatus {
        label: label.to_owned(),
        value: value.to_owned(),
        score: risk.weighted(weight).round() as u64,
        tactics: risk.tactics as u64,
        incidents: incidents.len() as u64,
        worst: episodes().map(|episode| episode.severity).max().unwrap_or(Severity::Informational).into(),
        last: episodes().map(|episode| episode.to).max().unwrap_or(Timestamp::MIN).to_string(),
        reasons: Some(reasons),
    }
}

fn in_tenths(points: f64) -> f64 {
    (points * 10.0).round() / 10.0
}
