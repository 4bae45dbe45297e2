//! Runs the product's tracker of metric alerts on one member. The errors of each beat stand for the samples of a query.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use vigil_lifecycle::Timing;
use vigil_metrics::rules::{AlertTracker, Doubt, Doubts, Evaluation, FormerIdentities, Group, Standings, Sweeper};
use vigil_model::{Class, EventId, GroupKey, Timestamp};
use vigil_promql::{Distortion, LabelSet, METRIC_NAME, Series, Value};
use vigil_respond::alerts::{AlertBook, AlertDetails, AlertKey, AlertReport, AlertSource};
use vigil_respond::registrar::Proposal;
use vigil_watch::{Answer, Outbox, Replica};

use super::documents;
use super::history::Rule;
use super::logs::{Content, Logs, Pending, log, node};

/// What a member can see of the hosts in one beat.
#[derive(Default)]
pub(super) struct Samples {
    pub(super) errors: BTreeMap<&'static str, u64>,
    /// The hosts whose members it does not reach.
    pub(super) out_of_reach: BTreeSet<&'static str>,
}

pub(super) struct MetricAlerts {
    member: usize,
    pub(super) book: AlertBook,
    rule: Option<(Rule, Arc<Group>)>,
    /// For the rule with this identity.
    tracker: (GroupKey, AlertTracker),
    sweeper: Sweeper,
    former: FormerIdentities,
}

fn labels(pairs: &[(&str, &str)]) -> LabelSet {
    pairs.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect()
}

impl MetricAlerts {
    pub(super) fn new(member: usize, now: Timestamp) -> MetricAlerts {
        let (book, tracker, former) = Default::default();
        MetricAlerts { member, book, rule: None, tracker, sweeper: Sweeper::new(node(member), now), former }
    }

    pub(super) fn set_rule(&mut self, rule: Option<Rule>, now: Timestamp) {
        self.rule = rule.map(|rule| (rule, Arc::new(documents::metric_group(&rule))));
        self.sweeper.set_rules(self.rule.iter().map(|(_, group)| group.clone()).collect(), &self.former, now);
        let identity = self.rule.as_ref().map(|(_, group)| group.rules[0].identity).unwrap_or_default();
        if identity != self.tracker.0 {
            self.tracker = (identity, AlertTracker::default());
        }
    }

    /// Ends the alerts of rules that are gone, and returns the episodes that have changed.
    pub(super) fn propose(&mut self, logs: &Logs, outbox: &mut Pending, now: Timestamp) -> Vec<Proposal> {
        let proposals = self.book.take_proposals(|id| match logs.event(id) {
            Answer::Found(event) => Some(AlertDetails::read(&event.get(0)?)),
            Answer::Elsewhere | Answer::Gone => None,
        });
        let swept = self.sweeper.sweep(&self.book, &Timing::default(), now);
        self.former = swept.former;
        swept.reports.iter().for_each(|report| self.report(report, outbox, now));
        proposals
    }

    pub(super) fn evaluate(&mut self, samples: &Samples, logs: &mut Logs, outbox: &mut Pending, now: Timestamp) {
        let Some((Rule { logic, .. }, group)) = self.rule.clone() else { return };
        let rule = &group.rules[0];
        let is_result = |(host, errors): &(&&str, &u64)| **errors >= logic.threshold && Some(**host) != logic.excluded;
        let series = |(host, errors): (&&str, &u64)| Series {
            labels: labels(&[("host", host)]),
            samples: vec![(now.millis(), Value::Float(*errors as f64))],
        };
        let missing = samples.out_of_reach.iter().map(|host| labels(&[(METRIC_NAME, "errors"), ("host", host)]));
        let doubt = Doubt::of_series(missing.collect(), "a member is missing".to_owned(), now.millis());
        let mut doubts = Doubts::default();
        rule.expr
            .dependencies()
            .iter()
            .for_each(|it| doubts.add(&doubt, Distortion::STOPPED, it, &rule.inherited_labels()));

        let standings = Standings::of(rule.identity, &self.book, &self.former);
        let evaluation = Evaluation {
            instant: now.millis(),
            results: &Vec::from_iter(samples.errors.iter().filter(is_result).map(series)),
            doubts: &doubts,
            at_hand: None,
            missing_members: None,
            observations: &BTreeMap::new(),
            reported: &standings.by_labels,
            restored: &BTreeMap::new(),
            may_lack_series: false,
            suspect: &BTreeSet::new(),
        };
        let alerting = rule.alerting.as_ref().expect("it is an alerting rule");
        let changes = self.tracker.1.advance(rule, alerting, &evaluation).expect("the results differ");
        let source = AlertSource::Rule(rule.identity);
        self.book.note_evaluation(source, &self.tracker.1.unknown(), now);

        let mut events = Pending::default();
        changes
            .iter()
            .filter_map(|(_, change)| change.details())
            .for_each(|it| events.push(now, |fields| it.write(fields)));
        let block = EventId { log: log(self.member), seq: logs.len(self.member) as u64, class: Class::Logs, offset: 0 };
        if !events.0.is_empty() {
            logs.append(self.member, Content::Events(Arc::new(events.0)), now);
        }
        let mut ids = (0..).map(|offset| EventId { offset, ..block });
        for (labels, change) in changes {
            let key = standings.key(labels, || AlertKey::new(source, &group.file, &rule.name, labels));
            self.report(&change.report(key, now, &mut ids).expect("each has an event"), outbox, now);
        }
    }

    fn report(&mut self, report: &AlertReport, outbox: &mut Pending, now: Timestamp) {
        outbox.push(report.at, |fields| report.write(fields));
        self.book.add(report, now);
    }
}
