//! Test cases for metric rules, in the format of `promtool test rules`. They run on the code that a node uses.

mod read;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use vigil_model::{Class, Epoch, EventId, GroupKey, LogId, NodeId, Timestamp};
use vigil_promql::{Engine, EvalError, LabelSet, Options, Query, QueryResult, Series, Value};
use vigil_respond::alerts::{AlertBook, AlertKey, AlertSource};

pub use self::read::read_each;
use super::{AlertTracker, Doubts, Evaluation, Group, Overlay, ResultError, Rule, UnstoredSeries, series_of};

/// The alerts of a test have no events.
const NO_EVENT: EventId =
    EventId { log: LogId { node: NodeId([0; 32]), epoch: Epoch([0; 16]) }, seq: 0, class: Class::Logs, offset: 0 };
/// Sums are rounded in the order of their series, which differs from Prometheus's.
const RELATIVE_TOLERANCE: f64 = 1e-12;

/// What the cases of one file share.
pub struct TestSettings {
    /// All groups are evaluated at its multiples, whatever their own interval is.
    interval_ms: i64,
    group_order: Vec<String>,
}

/// Series, and what the rules must make of them. Times are milliseconds after the start.
pub struct TestCase {
    start: i64,
    input: Arc<UnstoredSeries>,
    alerts: Vec<ExpectedAlerts>,
    results: Vec<ExpectedResults>,
}

struct ExpectedAlerts {
    after: i64,
    name: String,
    /// The labels and annotations of those that fire, sorted.
    firing: Vec<(LabelSet, LabelSet)>,
}

struct ExpectedResults {
    after: i64,
    query: Query,
    samples: BTreeMap<LabelSet, Value>,
}

/// An expectation that is not met.
#[derive(Debug, thiserror::Error)]
#[error("{subject}\n  expected: {}\n  got:      {}", listed(expected), listed(got))]
pub struct Mismatch {
    pub subject: String,
    pub expected: Vec<String>,
    pub got: Vec<String>,
}

#[derive(Debug, thiserror::Error)]
enum RuleError {
    #[error(transparent)]
    Query(#[from] EvalError),
    #[error(transparent)]
    Result(#[from] ResultError),
}

/// The state of the rules during one case.
struct Simulation {
    options: Options,
    /// What each rule has written, and then the input.
    series: Vec<Arc<UnstoredSeries>>,
    trackers: BTreeMap<GroupKey, AlertTracker>,
    book: AlertBook,
}

impl TestCase {
    pub fn run(&self, settings: &TestSettings, groups: &[Arc<Group>]) -> Vec<Mismatch> {
        let mut groups: Vec<&Group> = groups.iter().map(Arc::as_ref).collect();
        groups.sort_by_key(|group| settings.group_order.iter().position(|name| *name == group.name).unwrap_or(0));
        let rules: Vec<_> =
            groups.iter().flat_map(|group| group.rules.iter().map(move |rule| (*group, rule))).collect();
        let mut simulation = Simulation {
            options: Options { subquery_step: settings.interval_ms, ..Options::default() },
            series: rules.iter().map(|_| Arc::default()).chain([self.input.clone()]).collect(),
            trackers: BTreeMap::new(),
            book: AlertBook::default(),
        };
        let times = self.alerts.iter().map(|it| it.after).chain(self.results.iter().map(|it| it.after));
        let last = times.max().unwrap_or(0);

        let mut mismatches = Vec::new();
        for round in 0..=last / settings.interval_ms {
            let after = round * settings.interval_ms;
            for (position, (group, rule)) in rules.iter().enumerate() {
                if let Err(error) = simulation.evaluate(position, group, rule, self.start + after) {
                    let expected = vec!["that the rule can be evaluated".to_owned()];
                    return vec![Mismatch {
                        subject: subject(&rule.name, after),
                        expected,
                        got: vec![error.to_string()],
                    }];
                }
            }
            for expected in self.alerts.iter().filter(|expected| expected.after / settings.interval_ms == round) {
                let named = rules.iter().filter(|(_, rule)| rule.name == expected.name);
                mismatches
                    .extend(expected.compare(named.filter_map(|(_, rule)| simulation.trackers.get(&rule.identity))));
            }
        }
        for expected in &self.results {
            let time = self.start + expected.after;
            mismatches.extend(expected.compare(simulation.query(&expected.query, time).map(|it| series_of(it, time))));
        }
        mismatches
    }
}

impl Simulation {
    fn query(&self, query: &Query, time: i64) -> Result<QueryResult, EvalError> {
        let storage = Overlay { stored: None, unstored: &self.series };
        Ok(Engine { storage: &storage, options: self.options, is_cancelled: &|| false }.instant(query, time)?.result)
    }

    fn evaluate(&mut self, position: usize, group: &Group, rule: &Rule, instant: i64) -> Result<(), RuleError> {
        let time = instant - group.offset_ms;
        let results = group.results(self.query(&rule.expr, time)?, time)?;
        let doubts = &Doubts::default();
        let Some(alerting) = &rule.alerting else {
            Arc::make_mut(&mut self.series[position]).record(rule.recorded(results, doubts)?, time);
            return Ok(());
        };
        let source = AlertSource::Rule(rule.identity);
        let evaluation = Evaluation {
            instant,
            results: &results,
            doubts,
            at_hand: None,
            missing_members: None,
            observations: &BTreeMap::new(),
            reported: &self.book.of_source(source).map(|(key, standing)| (key.labels, standing)).collect(),
            restored: &BTreeMap::new(),
            may_lack_series: false,
            suspect: &BTreeSet::new(),
        };
        let tracker = self.trackers.entry(rule.identity).or_default();
        let at = Timestamp::from_millis(instant);
        for (labels, change) in tracker.advance(rule, alerting, &evaluation)? {
            let key = AlertKey::new(source, &group.file, &rule.name, labels);
            change.report(key, at, &mut std::iter::once(NO_EVENT)).iter().for_each(|report| self.book.add(report, at));
        }
        Arc::make_mut(&mut self.series[position]).record(tracker.series(time), time);
        Ok(())
    }
}

impl ExpectedAlerts {
    fn compare<'t>(&self, trackers: impl Iterator<Item = &'t AlertTracker>) -> Option<Mismatch> {
        let firing = trackers.flat_map(AlertTracker::alerts).filter(|alert| alert.is_firing());
        let mut got: Vec<_> = firing.map(|alert| (alert.labels.clone(), alert.annotations.clone())).collect();
        got.iter_mut().for_each(|(_, annotations)| annotations.retain(|_, text| !text.is_empty()));
        got.sort();
        let shown = |alerts: &[(LabelSet, LabelSet)]| {
            alerts
                .iter()
                .map(|(labels, annotations)| format!("labels {labels:?}, annotations {annotations:?}"))
                .collect()
        };
        let subject = subject(&self.name, self.after);
        (got != self.firing).then(|| Mismatch { subject, expected: shown(&self.firing), got: shown(&got) })
    }
}

impl ExpectedResults {
    fn compare(&self, results: Result<Vec<Series<Value>>, EvalError>) -> Option<Mismatch> {
        let shown =
            |all: &BTreeMap<LabelSet, Value>| all.iter().map(|(labels, value)| format!("{labels:?} {value}")).collect();
        let mismatch =
            |got| Mismatch { subject: subject(self.query.text(), self.after), expected: shown(&self.samples), got };
        let got: BTreeMap<LabelSet, Value> = match results {
            Ok(results) => results.into_iter().filter_map(|mut it| Some((it.labels, it.samples.pop()?.1))).collect(),
            Err(error) => return Some(mismatch(vec![error.to_string()])),
        };
        let is_same = got.keys().eq(self.samples.keys()) && got.values().zip(self.samples.values()).all(is_close);
        (!is_same).then(|| mismatch(shown(&got)))
    }
}

fn is_close((got, expected): (&Value, &Value)) -> bool {
    match (got, expected) {
        (Value::Float(got), Value::Float(expected)) if expected.is_finite() => {
            (got - expected).abs() <= RELATIVE_TOLERANCE * expected.abs()
        }
        _ => got.to_string() == expected.to_string(),
    }
}

fn subject(name: &str, after: i64) -> String {
    let after = std::time::Duration::from_millis(after.unsigned_abs());
    format!("`{}` at {}", name.trim(), vigil_model::units::duration_text(after))
}

fn listed(items: &[String]) -> String {
    if items.is_empty() { "nothing".to_owned() } else { items.join("\n            ") }
}
