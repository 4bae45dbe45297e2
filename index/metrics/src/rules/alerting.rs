//! Follows the alerts of one rule from pending to firing to resolved, and says what the cluster has yet to be told.

use std::collections::BTreeMap;

use vigil_model::{GroupKey, Timestamp};
use vigil_promql::{LabelSet, METRIC_NAME, Series, Value};
use vigil_respond::alerts::{ALERT_NAME, AlertDetails, AlertKey, Standing};

use super::template::{Template, Variables};
use super::{ALERTS, ALERTS_FOR_STATE, Alerting, Doubts, ResultError, Rule, anomaly};
use crate::limits::RULE_ALERTS_MAX;

/// How often a firing alert is reported again. Its incident thus stays recent, and its annotations current.
pub const REPEAT_EVERY_MS: i64 = 5 * 60_000;
/// The label of [`ALERTS`] that says `pending` or `firing`.
pub(super) const STATE_LABEL: &str = "alertstate";

/// One evaluation of an alerting rule.
pub struct Evaluation<'a> {
    pub instant: i64,
    pub results: &'a [Series<Value>],
    pub doubts: &'a Doubts,
    /// What `anomaly_score` saw and expected, by the labels of the series.
    pub observations: &'a BTreeMap<LabelSet, String>,
    /// What the cluster has reported about this rule's alerts, by the hash of their labels.
    pub reported: &'a BTreeMap<GroupKey, Standing>,
    /// When the alerts began that were active before this process started, by their labels.
    pub restored: &'a BTreeMap<LabelSet, i64>,
    /// Whether the node may lack series that it knows nothing about. It then ends only alerts that it has seen itself.
    pub may_lack_series: bool,
}

/// A pending or firing alert.
#[derive(Clone, Debug, PartialEq)]
pub struct ActiveAlert {
    /// Empty if another node has raised it, and its event is not on this one.
    pub labels: LabelSet,
    pub annotations: LabelSet,
    /// NaN until this node has seen it in a result.
    pub value: f64,
    /// When its condition began to hold.
    pub since: i64,
    pub is_firing: bool,
    /// When its condition ceased to hold, if `keep_firing_for` keeps it.
    pub kept_since: Option<i64>,
    /// Whether the last evaluation could not decide about it, so that it stays as it was.
    pub is_unknown: bool,
    /// Whether it has been among the results on this node, and whether it has been missing from them.
    was_seen: bool,
    was_absent: bool,
}

/// What a node must report about the alert whose labels have this hash.
#[derive(Clone, Debug, PartialEq)]
pub enum AlertChange {
    Firing { labels: GroupKey, since: Timestamp, details: AlertDetails },
    Resolved { labels: GroupKey, since: Timestamp },
}

/// The active alerts of one rule, by the hash of their labels.
#[derive(Debug, Default)]
pub struct AlertTracker {
    active: BTreeMap<GroupKey, ActiveAlert>,
}

impl AlertChange {
    /// Returns what the event of a firing alert says.
    pub fn details(&self) -> Option<&AlertDetails> {
        match self {
            AlertChange::Firing { details, .. } => Some(details),
            AlertChange::Resolved { .. } => None,
        }
    }
}

impl AlertTracker {
    /// Applies an evaluation. A change that does not reach [`Evaluation::reported`] is returned again the next time.
    pub fn advance(
        &mut self,
        rule: &Rule,
        alerting: &Alerting,
        evaluation: &Evaluation<'_>,
    ) -> Result<Vec<AlertChange>, ResultError> {
        let mut present = alerts_of(rule, alerting, evaluation)?;
        self.follow_cluster(evaluation.reported);
        let mut changes = Vec::new();
        for (hash, mut alert) in std::mem::take(&mut self.active) {
            let standing = evaluation.reported.get(&hash);
            if let Some(current) = present.remove(&hash) {
                alert = ActiveAlert { since: alert.since, is_firing: alert.is_firing, ..current };
            } else if !alert.outlasts_absence(alerting, standing, evaluation) {
                changes.extend(open(standing).map(|open| AlertChange::Resolved { labels: hash, since: open.since }));
                continue;
            }
            self.active.insert(hash, alert);
        }
        for (hash, mut alert) in present {
            let ended = evaluation.reported.get(&hash).and_then(|standing| standing.ended).map(Timestamp::millis);
            let restored = evaluation.restored.get(&alert.labels).copied();
            let mut beginnings = restored.into_iter().chain([evaluation.instant]);
            // An alert that began before its last end would reopen that incident.
            if let Some(since) = beginnings.find(|since| ended.is_none_or(|ended| ended < *since)) {
                alert.since = since;
                self.active.insert(hash, alert);
            }
        }
        for (hash, alert) in self.active.iter_mut().filter(|(_, alert)| !alert.is_unknown) {
            alert.is_firing |= evaluation.instant - alert.since >= alerting.pending_ms;
            changes.extend(alert.due_report(*hash, rule, evaluation));
        }
        Ok(changes)
    }

    /// Takes over what other nodes, or an earlier process, have decided.
    fn follow_cluster(&mut self, reported: &BTreeMap<GroupKey, Standing>) {
        for (hash, standing) in reported {
            if let Some(ended) = standing.ended {
                if self.active.get(hash).is_some_and(|alert| alert.since <= ended.millis()) {
                    self.active.remove(hash);
                }
                continue;
            }
            let alert = self.active.entry(*hash).or_insert_with(ActiveAlert::unseen);
            alert.since = standing.since.millis();
            alert.is_firing = true;
            if !alert.was_seen {
                let details = standing.details.as_deref().cloned().unwrap_or_default();
                alert.labels = details.labels;
                alert.annotations = details.annotations;
            }
        }
    }

    /// Returns the alerts whose labels are known.
    pub fn alerts(&self) -> impl Iterator<Item = &ActiveAlert> {
        self.active.values().filter(|alert| !alert.labels.is_empty())
    }

    /// Returns the series of [`ALERTS`] and [`ALERTS_FOR_STATE`] at `time`.
    pub fn series(&self, time: i64) -> Vec<Series<Value>> {
        let mut all = Vec::new();
        for alert in self.alerts().filter(|alert| !alert.is_unknown) {
            let series = |name: &str, value: f64| {
                let mut labels = alert.labels.clone();
                labels.insert(METRIC_NAME.to_owned(), name.to_owned());
                Series { labels, samples: vec![(time, Value::Float(value))] }
            };
            let mut state = series(ALERTS, 1.0);
            state.labels.insert(STATE_LABEL.to_owned(), alert.state_name().to_owned());
            all.push(state);
            all.push(series(ALERTS_FOR_STATE, alert.since as f64 / 1000.0));
        }
        all
    }
}

impl ActiveAlert {
    fn unseen() -> ActiveAlert {
        ActiveAlert {
            labels: LabelSet::new(),
            annotations: LabelSet::new(),
            value: f64::NAN,
            since: 0,
            is_firing: false,
            kept_since: None,
            is_unknown: false,
            was_seen: false,
            was_absent: false,
        }
    }

    pub fn state_name(&self) -> &'static str {
        if self.is_firing { "firing" } else { "pending" }
    }

    /// Notes that the alert is not among the results, and returns whether it stays active.
    fn outlasts_absence(&mut self, alerting: &Alerting, standing: Option<&Standing>, now: &Evaluation<'_>) -> bool {
        let is_in_doubt = if self.labels.is_empty() { !now.doubts.is_empty() } else { now.doubts.cover(&self.labels) };
        self.is_unknown = is_in_doubt || now.may_lack_series && !self.was_seen;
        // When a partition heals during an evaluation, the report of an alert can overtake its samples.
        let may_be_early = !self.was_seen && !self.was_absent;
        self.was_absent = true;
        if self.is_unknown || may_be_early {
            return true;
        }
        if !self.is_firing {
            return false;
        }
        // The node that reported it for this instant had samples that this one lacked.
        if last_reported(standing).is_some_and(|at| at >= now.instant) {
            return true;
        }
        let kept_since = *self.kept_since.get_or_insert(now.instant);
        now.instant - kept_since < alerting.keep_firing_ms
    }

    fn due_report(&self, hash: GroupKey, rule: &Rule, evaluation: &Evaluation<'_>) -> Option<AlertChange> {
        // A node that does not replicate the events of others needs one of its own to notify.
        let readable = open(evaluation.reported.get(&hash)).filter(|standing| standing.details.is_some());
        let reported_at = last_reported(readable);
        let is_due = reported_at.is_none_or(|at| evaluation.instant - at >= REPEAT_EVERY_MS);
        if !self.is_firing || !self.was_seen || !is_due {
            return None;
        }
        let details = AlertDetails {
            labels: self.labels.clone(),
            annotations: self.annotations.clone(),
            expr: rule.expr.text().to_owned(),
            generator_url: String::new(),
        };
        Some(AlertChange::Firing { labels: hash, since: Timestamp::from_millis(self.since), details })
    }
}

fn open(standing: Option<&Standing>) -> Option<&Standing> {
    standing.filter(|standing| standing.ended.is_none())
}

fn last_reported(standing: Option<&Standing>) -> Option<i64> {
    Some(standing?.last_firing?.at.millis())
}

/// Returns an alert for each result that is not in doubt, as if it were new.
fn alerts_of(
    rule: &Rule,
    alerting: &Alerting,
    evaluation: &Evaluation<'_>,
) -> Result<BTreeMap<GroupKey, ActiveAlert>, ResultError> {
    if evaluation.results.len() > RULE_ALERTS_MAX {
        return Err(ResultError::TooMany { found: evaluation.results.len(), limit: RULE_ALERTS_MAX });
    }
    let mut alerts = BTreeMap::new();
    for series in evaluation.results.iter().filter(|series| !evaluation.doubts.cover(&series.labels)) {
        let value = match series.samples.first() {
            Some((_, Value::Float(float))) => *float,
            _ => f64::NAN,
        };
        let variables = Variables { labels: &series.labels, value };
        let expand = |(name, template): (&String, &Template)| (name.clone(), template.expand(&variables));
        let mut labels = series.labels.clone();
        labels.remove(METRIC_NAME);
        let observation =
            evaluation.observations.get(&labels).map(|text| (anomaly::ANNOTATION.to_owned(), text.clone()));
        labels.extend(alerting.label_templates.iter().map(expand));
        labels.insert(ALERT_NAME.to_owned(), rule.name.clone());
        labels.retain(|_, value| !value.is_empty());
        let annotations = observation.into_iter().chain(alerting.annotation_templates.iter().map(expand)).collect();
        let hash = AlertKey::hash_of(&labels);
        let alert = ActiveAlert { labels, annotations, value, was_seen: true, ..ActiveAlert::unseen() };
        if alerts.insert(hash, alert).is_some() {
            return Err(ResultError::Duplicate);
        }
    }
    Ok(alerts)
}
