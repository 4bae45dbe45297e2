//! What the metric rules report about themselves: to Prometheus's API, the node's status and its metrics.

use std::fmt::Display;
use std::sync::atomic::Ordering;
use std::time::Duration;

use vigil_backend::{
    MetricAlert, MetricAlertState, MetricRule, MetricRuleGroup, MetricRuleHealth, MetricRuleKind, Metrics,
};
use vigil_metrics::rules::{ActiveAlert, AlertTracker, Doubts, Group, Rule};
use vigil_model::Timestamp;
use vigil_promql::Value;

use super::MetricRules;
use crate::alerts::rule_health::{Evaluator, Trouble};
use crate::base::clock;

/// How Prometheus writes the time of what has not happened.
const NEVER: &str = "0001-01-01T00:00:00Z";

/// A rule is late if an evaluation ends this long after the next was due.
const DELAY_MS_MAX: i64 = 10_000;

/// The last evaluation of a rule.
#[derive(Default)]
pub(super) struct Outcome {
    pub(super) health: MetricRuleHealth,
    pub(super) learning: Option<String>,
    /// Whether this node lacks samples by design, and a connected member has them.
    pub(super) is_left_to_others: bool,
    /// Milliseconds from the instant to the end of the evaluation.
    delay_ms: i64,
    /// Why it is not healthy.
    reason: String,
    instant: Option<i64>,
    took: Duration,
    alerts: Vec<MetricAlert>,
}

impl Outcome {
    pub(super) fn new(instant: i64, took: Duration, doubts: &Doubts, alerts: &AlertTracker) -> Outcome {
        Outcome {
            health: if doubts.is_empty() { MetricRuleHealth::Ok } else { MetricRuleHealth::Unknown },
            reason: doubts.reasons().into_iter().collect::<Vec<_>>().join("; "),
            instant: Some(instant),
            learning: None,
            is_left_to_others: false,
            delay_ms: clock::now().millis() - instant,
            took,
            alerts: alerts.alerts().map(alert_status).collect(),
        }
    }

    fn troubles(&self, group: &Group) -> impl Iterator<Item = Trouble> {
        let overdue_ms = self.instant.map_or(0, |instant| clock::now().millis() - instant - group.interval_ms);
        let is_late = self.delay_ms.max(overdue_ms) > group.interval_ms + DELAY_MS_MAX;
        let of_health = match self.health {
            MetricRuleHealth::Err => Some(Trouble::Failing),
            MetricRuleHealth::Unknown if !self.is_left_to_others => Some(Trouble::Unknown),
            _ => None,
        };
        of_health.into_iter().chain(is_late.then_some(Trouble::Late))
    }

    pub(super) fn fail(&mut self, error: &dyn Display) {
        self.health = MetricRuleHealth::Err;
        self.reason = error.to_string();
    }
}

impl MetricRules {
    pub(super) fn group_statuses(&self) -> Vec<MetricRuleGroup> {
        let groups = self.active_groups();
        let outcomes = self.outcomes.lock();
        let unevaluated = Outcome::default();
        let status = |group: &Group| {
            let of_rules: Vec<&Outcome> =
                group.rules.iter().map(|rule| outcomes.get(&rule.identity).unwrap_or(&unevaluated)).collect();
            MetricRuleGroup {
                name: group.name.clone(),
                file: group.file.clone(),
                rules: group.rules.iter().zip(&of_rules).map(|(rule, outcome)| rule_status(rule, outcome)).collect(),
                interval: seconds(group.interval_ms),
                limit: group.limit.unwrap_or(0),
                evaluation_time: of_rules.iter().map(|outcome| outcome.took).sum::<Duration>().as_secs_f64(),
                last_evaluation: time_or_never(of_rules.iter().filter_map(|outcome| outcome.instant).max()),
            }
        };
        groups.iter().map(|group| status(group)).collect()
    }

    /// Notes the troubles of the metric rules, and reports those of all rules.
    pub(super) fn report_health(&self) {
        let groups = self.active_groups();
        let outcomes = self.outcomes.lock();
        let rules = groups.iter().flat_map(|group| group.rules.iter().map(move |rule| (group, rule)));
        let troubles = rules.flat_map(|(group, rule)| {
            let of_rule = outcomes.get(&rule.identity).into_iter().flat_map(|outcome| outcome.troubles(group));
            of_rule.map(|trouble| (trouble, format!("{}/{}", group.file, rule.name)))
        });
        let rule_health = &self.reporter.state.rule_health;
        rule_health.note(Evaluator::MetricRules, troubles);
        rule_health.report(&self.queries.shared.health);
    }

    fn count(&self, health: MetricRuleHealth) -> usize {
        self.outcomes.lock().values().filter(|outcome| outcome.health == health).count()
    }

    /// The reasons may quote labels, which not everybody who sees the status may read.
    pub(super) fn warnings(&self) -> Vec<String> {
        let states =
            [(MetricRuleHealth::Err, "fail"), (MetricRuleHealth::Unknown, "lack samples and are partly unknown")];
        let warning = |(health, what)| match self.count(health) {
            0 => None,
            count => Some(format!("{count} of the metric rules {what}; `vigil rules health` says why")),
        };
        states.into_iter().filter_map(warning).collect()
    }

    pub(super) fn collect_metrics(&self, metrics: &mut Metrics) {
        let enabled: usize = self.active_groups().iter().map(|group| group.rules.len()).sum();
        metrics.gauge("vigil_metric_rules_active", "Recording and alerting rules in force here.", enabled);
        let failing = self.count(MetricRuleHealth::Err);
        metrics.gauge("vigil_metric_rules_failing", "Metric rules whose last evaluation failed.", failing);
        let unknown = self.count(MetricRuleHealth::Unknown);
        metrics.gauge(
            "vigil_metric_rules_unknown",
            "Metric rules with results that depend on missing samples.",
            unknown,
        );
        let evaluations = self.evaluations.load(Ordering::Relaxed);
        metrics.counter("vigil_metric_rule_evaluations_total", "Evaluations of metric rules.", evaluations);
        let missed = self.missed_rounds.load(Ordering::Relaxed);
        let help = "Evaluations of groups that were skipped because the one before took too long.";
        metrics.counter("vigil_metric_rule_rounds_missed_total", help, missed);
    }
}

fn rule_status(rule: &Rule, outcome: &Outcome) -> MetricRule {
    let kind = rule.alerting.as_ref().map_or(MetricRuleKind::Recording, |alerting| MetricRuleKind::Alerting {
        state: outcome.alerts.iter().map(|alert| alert.state).max().unwrap_or(MetricAlertState::Inactive),
        duration: alerting.timing.pending.as_secs_f64(),
        keep_firing_for: alerting.timing.keep_firing.as_secs_f64(),
        annotations: alerting.annotations.clone(),
        alerts: outcome.alerts.clone(),
    });
    MetricRule {
        name: rule.name.clone(),
        query: rule.expr.text().to_owned(),
        labels: rule.labels.clone(),
        health: outcome.health,
        learning: outcome.learning.clone(),
        last_error: outcome.reason.clone(),
        evaluation_time: outcome.took.as_secs_f64(),
        last_evaluation: time_or_never(outcome.instant),
        kind,
    }
}

fn alert_status(alert: &ActiveAlert) -> MetricAlert {
    MetricAlert {
        labels: alert.labels.clone(),
        annotations: alert.annotations.clone(),
        state: if alert.is_firing() { MetricAlertState::Firing } else { MetricAlertState::Pending },
        active_at: alert.since().to_string(),
        keep_firing_since: alert.lifecycle.open().and_then(|open| open.clear_since).map(|since| since.to_string()),
        value: Value::Float(alert.value).to_string(),
        unknown: alert.lifecycle.is_unknown,
    }
}

fn seconds(millis: i64) -> f64 {
    millis as f64 / 1000.0
}

fn time_text(millis: i64) -> String {
    Timestamp::from_millis(millis).to_string()
}

fn time_or_never(millis: Option<i64>) -> String {
    millis.map_or_else(|| NEVER.to_owned(), time_text)
}
