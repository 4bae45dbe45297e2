//! Builds rules and findings for tests, in the same way as a node.

use std::collections::{BTreeMap, BTreeSet};

use vigil_model::{Class, Episode, Epoch, EventId, LogId, NodeId, Record, RecordBuilder, Severity, Timestamp, Value};
use vigil_query::Filter;

use crate::finding::Aspects;
use crate::{Comparison, Condition, Correlate, Correlation, Correlator, Finding, LogSource, Match, Rule, RuleKind};

pub(super) const SECOND: i64 = 1_000_000_000;
pub(super) const NOW: Timestamp = Timestamp(0);

/// An event and the rules that match it.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Found {
    pub(super) by: &'static str,
    pub(super) at: i64,
    pub(super) user: &'static str,
    pub(super) amount: i64,
    pub(super) number: u8,
}

pub(super) fn found(by: &'static str, at: i64, number: u8) -> Found {
    Found { by, at, user: "ann", amount: i64::from(number), number }
}

impl Found {
    /// Events are spread over the logs of three nodes.
    pub(super) fn id(&self) -> EventId {
        let log = LogId { node: NodeId([self.number % 3; 32]), epoch: Epoch([1; 16]) };
        EventId { log, seq: u64::from(self.number), class: Class::Logs, offset: 0 }
    }

    pub(super) fn findings(&self, rules: &[Rule]) -> Vec<Finding> {
        let mut builder = RecordBuilder::new();
        builder.push("user", Value::Str(self.user));
        builder.push("amount", Value::Int(self.amount));
        builder.push("host", Value::Str("web-1"));
        let mut bytes = Vec::new();
        builder.finish(Timestamp(self.at), false, &mut bytes).expect("small");
        let record = Record::view(&bytes).expect("a record");
        let aspects = Aspects::new(rules);
        let matched = rules.iter().filter(|rule| self.by.split(' ').any(|by| by == rule.id));
        matched.filter_map(|rule| Finding::of(rule, &record, self.id(), &aspects)).collect()
    }
}

pub(super) fn rule(id: &str, kind: RuleKind) -> Rule {
    Rule {
        id: id.to_owned(),
        name: None,
        title: format!("Rule {id}"),
        description: String::new(),
        runbook: None,
        confidence: None,
        severity: Severity::High,
        tags: Vec::new(),
        version: [1; 8],
        kind,
    }
}

pub(super) fn matches(id: &str, alone: bool) -> Rule {
    rule(id, RuleKind::Match(Match { source: LogSource::default(), filter: Filter::All, alone }))
}

/// Builds a correlation grouped by user.
pub(super) fn correlation(id: &str, rules: &[&str], span: i64, test: Correlate) -> Rule {
    let rules = rules.iter().map(|rule| (*rule).to_owned()).collect();
    let group_by = vec!["user".to_owned()];
    rule(id, RuleKind::Correlation(Correlation { rules, test, group_by, aliases: BTreeMap::new(), span }))
}

/// The rules `a`, `b` and `c` for events, and a correlation `x` over them with a span of ten seconds.
pub(super) fn rules(test: Correlate) -> Vec<Rule> {
    let over = ["a", "b", "c"];
    let mut rules: Vec<Rule> = over.iter().map(|id| matches(id, false)).collect();
    rules.push(correlation("x", &over, 10 * SECOND, test));
    rules
}

pub(super) fn at_least(number: f64) -> Condition {
    Condition(vec![(Comparison::GreaterOrEqual, number)])
}

/// Returns every kind of correlation, with conditions that more findings make true and ones that they make false.
pub(super) fn tests() -> Vec<Correlate> {
    use Comparison::{Equal, Greater, Less, LessOrEqual, NotEqual};
    let amount = || "amount".to_owned();
    let condition = |comparison, bound| Condition(vec![(comparison, bound)]);
    let range = Condition(vec![(Comparison::GreaterOrEqual, 2.0), (LessOrEqual, 3.0)]);
    vec![
        Correlate::EventCount(at_least(3.0)),
        Correlate::EventCount(range.clone()),
        Correlate::EventCount(condition(Equal, 2.0)),
        Correlate::EventCount(condition(NotEqual, 3.0)),
        Correlate::ValueCount(vec![amount()], at_least(3.0)),
        Correlate::ValueCount(vec![amount(), "user".to_owned()], condition(Less, 3.0)),
        Correlate::ValueSum(amount(), condition(Greater, 5.0)),
        Correlate::ValueAverage(amount(), condition(Greater, 2.0)),
        Correlate::ValuePercentile(amount(), 75.0, condition(Greater, 2.0)),
        Correlate::Temporal(None),
        Correlate::Temporal(Some(at_least(2.0))),
        Correlate::Ordered(None),
        Correlate::Ordered(Some(at_least(2.0))),
        Correlate::Ordered(Some(condition(Less, 2.0))),
    ]
}

pub(super) fn episodes(correlator: &Correlator) -> Vec<Episode> {
    correlator.episodes().cloned().collect()
}

/// Returns the episodes when all these events are added in one batch.
pub(super) fn at_once(rules: &[Rule], events: &[Found]) -> Vec<Episode> {
    let mut correlator = Correlator::new(rules);
    events.iter().flat_map(|event| event.findings(rules)).for_each(|finding| correlator.add(&finding));
    correlator.settle(NOW);
    episodes(&correlator)
}

/// Returns the event numbers of each episode.
pub(super) fn evidence(rules: &[Rule], events: &[Found]) -> Vec<Vec<u8>> {
    let number = |id: &EventId| events.iter().find(|event| event.id() == *id).expect("one of them").number;
    at_once(rules, events).iter().map(|episode| episode.evidence.iter().map(number).collect()).collect()
}

pub(super) fn ids(events: &[Found]) -> BTreeSet<EventId> {
    events.iter().map(Found::id).collect()
}
