//! Turns the results of an alerting rule into the conditions of its alerts.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use vigil_lifecycle::{Condition, Footing, Gap, Lifecycle};
use vigil_model::{GroupKey, Timestamp};
use vigil_promql::{LabelSet, METRIC_NAME, Series, Value};
use vigil_respond::EndReason;
use vigil_respond::alerts::{ALERT_NAME, AlertChange, AlertDetails, AlertKey, MISSING_DATA, Observation, Standing};

use super::template::{Template, Variables};
use super::{ALERTS, ALERTS_FOR_STATE, Alerting, Doubts, ResultError, Rule, anomaly};
use crate::limits::RULE_ALERTS_MAX;

/// The label of [`ALERTS`] that says `pending` or `firing`.
pub(super) const STATE_LABEL: &str = "alertstate";

/// One evaluation of an alerting rule.
pub struct Evaluation<'a> {
    pub instant: i64,
    pub results: &'a [Series<Value>],
    pub doubts: &'a Doubts,
    /// `None` while all results in doubt are unknown.
    pub at_hand: Option<&'a AtHand>,
    /// Says which members are missing. They may have begun series that this node knows nothing about.
    pub missing_members: Option<&'a str>,
    /// What `anomaly_score` saw and expected, by the labels of the series.
    pub observations: &'a BTreeMap<LabelSet, String>,
    /// What the cluster has reported about this rule's alerts, by the hash of their labels.
    pub reported: &'a BTreeMap<GroupKey, Standing>,
    /// When the alerts began that were active before this process started, by their labels.
    pub restored: &'a BTreeMap<LabelSet, i64>,
    /// Whether the node may lack series that it knows nothing about. It then ends only alerts that it has seen itself.
    pub may_lack_series: bool,
    /// The results that may be due to samples which the node has just missed. They start no alert, but keep one going.
    pub suspect: &'a BTreeSet<LabelSet>,
}

/// What the data at hand says about the results in doubt.
pub struct AtHand {
    /// The results that the absence itself cannot have caused.
    pub trusted: BTreeSet<LabelSet>,
    pub gap: Gap,
}

/// A pending or firing alert.
#[derive(Clone, Debug, PartialEq)]
pub struct ActiveAlert {
    /// Empty if another node has raised it, and its event is not on this one.
    pub labels: LabelSet,
    pub annotations: LabelSet,
    /// NaN until this node has seen it in a result.
    pub value: f64,
    pub lifecycle: Lifecycle,
    footing: Footing,
    /// Whether it has been among the results on this node, and whether it has been missing from them.
    was_seen: bool,
    was_absent: bool,
    /// See [`Evaluation::suspect`].
    is_suspect: bool,
}

/// The active alerts of one rule, by the hash of their labels.
#[derive(Debug, Default)]
pub struct AlertTracker {
    active: BTreeMap<GroupKey, ActiveAlert>,
}

impl AlertTracker {
    /// Applies an evaluation. A change that does not reach [`Evaluation::reported`] is returned again the next time.
    pub fn advance(
        &mut self,
        rule: &Rule,
        alerting: &Alerting,
        evaluation: &Evaluation<'_>,
    ) -> Result<Vec<(GroupKey, AlertChange)>, ResultError> {
        let mut present = alerts_of(rule, alerting, evaluation)?;
        continue_renamed(&mut present, rule, evaluation.reported);
        self.follow_cluster(evaluation.reported);
        present.retain(|hash, alert| {
            !alert.is_suspect || self.active.contains_key(hash) || evaluation.restored.contains_key(&alert.labels)
        });
        for (hash, alert) in &present {
            let holding_since = evaluation.restored.get(&alert.labels).copied().map(Timestamp::from_millis);
            let lifecycle = Lifecycle { holding_since, ..Lifecycle::default() };
            self.active.entry(*hash).or_insert_with(|| ActiveAlert { lifecycle, ..ActiveAlert::unseen() });
        }
        let mut changes = Vec::new();
        for (hash, alert) in &mut self.active {
            let standing = evaluation.reported.get(hash);
            let reported = standing.and_then(|standing| standing.details.as_deref());
            let is_edited = reported.is_some_and(|details| !rule.has_raised(details));
            let observation = Observation {
                condition: match present.remove(hash) {
                    Some(current) => alert.note_presence(current, evaluation),
                    None => alert.note_absence(evaluation),
                },
                at: Timestamp::from_millis(evaluation.instant),
                timing: &alerting.timing,
                standing,
                // All nodes evaluate the same instants.
                settling: Duration::ZERO,
                // A node that does not replicate the events of others needs one of its own to notify.
                has_new_details: is_edited || (standing.is_some() && reported.is_none()),
            };
            let details = || AlertDetails {
                labels: alert.labels.clone(),
                annotations: alert.annotations.clone(),
                expr: rule.expr.text().to_owned(),
                generator_url: String::new(),
            };
            let reason = if is_edited { EndReason::RuleChanged } else { EndReason::Recovered };
            changes
                .extend(observation.apply(&mut alert.lifecycle, details).map(|change| (*hash, change.because(reason))));
        }
        self.active.retain(|_, alert| alert.lifecycle.active_since().is_some());
        Ok(changes)
    }

    /// Takes up the alerts that other nodes, or an earlier process, have raised.
    fn follow_cluster(&mut self, reported: &BTreeMap<GroupKey, Standing>) {
        for (hash, standing) in reported.iter().filter(|(_, standing)| standing.occurrence.is_open()) {
            let alert = self.active.entry(*hash).or_insert_with(ActiveAlert::unseen);
            alert.lifecycle.adopt(Some(standing.occurrence));
            if !alert.was_seen {
                let details = standing.details.as_deref().cloned().unwrap_or_default();
                alert.labels = details.labels;
                alert.annotations = details.annotations;
            }
        }
    }

    /// Returns the hashes of the alerts about which the last evaluation could not decide.
    pub fn unknown(&self) -> BTreeSet<GroupKey> {
        self.active.iter().filter(|(_, alert)| alert.lifecycle.is_unknown).map(|(hash, _)| *hash).collect()
    }

    /// Returns the alerts whose labels are known.
    pub fn alerts(&self) -> impl Iterator<Item = &ActiveAlert> {
        self.active.values().filter(|alert| !alert.labels.is_empty())
    }

    /// Returns the series of [`ALERTS`] and [`ALERTS_FOR_STATE`] at `time`.
    pub fn series(&self, time: i64) -> Vec<Series<Value>> {
        let mut all = Vec::new();
        for alert in self.alerts().filter(|alert| !alert.lifecycle.is_unknown) {
            let series = |name: &str, value: f64| {
                let mut labels = alert.labels.clone();
                labels.insert(METRIC_NAME.to_owned(), name.to_owned());
                Series { labels, samples: vec![(time, Value::Float(value))] }
            };
            let mut state = series(ALERTS, 1.0);
            state.labels.insert(STATE_LABEL.to_owned(), alert.state_name().to_owned());
            all.push(state);
            all.push(series(ALERTS_FOR_STATE, alert.since().millis() as f64 / 1000.0));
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
            lifecycle: Lifecycle::default(),
            footing: Footing::Unknown,
            was_seen: false,
            was_absent: false,
            is_suspect: false,
        }
    }

    /// Returns when its condition began to hold.
    pub fn since(&self) -> Timestamp {
        self.lifecycle.active_since().expect("a tracker keeps only active alerts")
    }

    pub fn is_firing(&self) -> bool {
        self.lifecycle.open().is_some()
    }

    fn state_name(&self) -> &'static str {
        if self.is_firing() { "firing" } else { "pending" }
    }

    fn note_presence(&mut self, current: ActiveAlert, now: &Evaluation<'_>) -> Condition {
        let footing = Footing::of_holding(&self.lifecycle, Timestamp::from_millis(now.instant), now.gap());
        *self = ActiveAlert { lifecycle: self.lifecycle, footing, ..current };
        Condition::Holds
    }

    fn note_absence(&mut self, now: &Evaluation<'_>) -> Condition {
        let is_in_doubt = if self.labels.is_empty() { !now.doubts.is_empty() } else { now.doubts.cover(&self.labels) };
        // When a partition heals during an evaluation, the report of an alert can overtake its samples.
        let may_be_elsewhere = !self.was_seen && (now.may_lack_series || !self.was_absent);
        self.was_absent = true;
        if may_be_elsewhere {
            return Condition::Unknown;
        }
        if is_in_doubt { self.footing.condition(&self.lifecycle, now.gap()) } else { Condition::Clear }
    }
}

impl Evaluation<'_> {
    fn gap(&self) -> Option<Gap> {
        self.at_hand.map(|at_hand| at_hand.gap)
    }

    fn trusts(&self, result: &LabelSet) -> bool {
        !self.doubts.cover(result) || self.at_hand.is_some_and(|at_hand| at_hand.trusted.contains(result))
    }

    /// Returns the annotation that says what a result was decided without.
    fn caveat(&self, result: &LabelSet) -> Option<(String, String)> {
        let reasons = match self.doubts.cover(result) {
            true => Vec::from_iter(self.doubts.reasons()).join("; "),
            false => self.missing_members?.to_owned(),
        };
        Some((MISSING_DATA.to_owned(), reasons))
    }
}

/// Gives each alert that fires under an earlier name of its rule the hash that it has there.
fn continue_renamed(
    present: &mut BTreeMap<GroupKey, ActiveAlert>,
    rule: &Rule,
    reported: &BTreeMap<GroupKey, Standing>,
) {
    let is_open = |standing: &Standing| standing.occurrence.is_open();
    for (hash, standing) in reported.iter().filter(|(_, standing)| is_open(standing)) {
        let Some(details) = standing.details.as_deref().filter(|_| !present.contains_key(hash)) else { continue };
        let mut labels = details.labels.clone();
        labels.insert(ALERT_NAME.to_owned(), rule.name.clone());
        let renamed = AlertKey::hash_of(&labels);
        if !reported.get(&renamed).is_some_and(is_open)
            && let Some(alert) = present.remove(&renamed)
        {
            present.insert(*hash, alert);
        }
    }
}

impl Rule {
    /// Whether it still has the name and the expression under which an alert was last reported.
    fn has_raised(&self, details: &AlertDetails) -> bool {
        // An event that was too large has neither in full.
        let is_shortened = details.expr.is_empty();
        is_shortened || (details.expr == self.expr.text() && details.labels.get(ALERT_NAME) == Some(&self.name))
    }
}

/// Returns an alert for each result that can be trusted, as if it were new.
fn alerts_of(
    rule: &Rule,
    alerting: &Alerting,
    evaluation: &Evaluation<'_>,
) -> Result<BTreeMap<GroupKey, ActiveAlert>, ResultError> {
    if evaluation.results.len() > RULE_ALERTS_MAX {
        return Err(ResultError::TooMany { found: evaluation.results.len(), limit: RULE_ALERTS_MAX });
    }
    let mut alerts = BTreeMap::new();
    for series in evaluation.results.iter().filter(|series| evaluation.trusts(&series.labels)) {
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
        let own = observation.into_iter().chain(evaluation.caveat(&series.labels));
        let annotations = own.chain(alerting.annotation_templates.iter().map(expand)).collect();
        let hash = AlertKey::hash_of(&labels);
        let is_suspect = evaluation.suspect.contains(&series.labels);
        let alert = ActiveAlert { labels, annotations, value, was_seen: true, is_suspect, ..ActiveAlert::unseen() };
        if alerts.insert(hash, alert).is_some() {
            return Err(ResultError::Duplicate);
        }
    }
    Ok(alerts)
}
