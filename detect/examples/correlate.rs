//! Generates a million findings and processes them, for external profiling: `correlate make|read|join quiet|busy`.
//!
//! `make` only generates them, `read` encodes and decodes each one, and `join` feeds them to the correlator. The
//! findings are failed logins: with `quiet`, of 100,000 users, too rarely to trigger a correlation; with `busy`, some
//! users fail repeatedly.

use std::collections::BTreeMap;
use std::process::ExitCode;

use vigil_detect::finding::Aspects;
use vigil_detect::{
    Comparison, Condition, Correlate, Correlation, Correlator, Finding, LogSource, Match, Rule, RuleKind,
};
use vigil_model::{Class, EventId, LogId, Record, RecordBuilder, Severity, Timestamp, Value};
use vigil_query::Filter;

const FINDINGS: usize = 1_000_000;
const USERS: usize = 100_000;
/// Number of findings between two calls to `settle`.
const BATCH: usize = 1_000;
/// Time between events: 1,000 per second.
const STEP: i64 = 1_000_000;

fn main() -> ExitCode {
    let words: Vec<String> = std::env::args().skip(1).collect();
    let (reads, joins, busy) = match words.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        ["make", _] => (false, false, false),
        ["read", _] => (true, false, false),
        ["join", "quiet"] => (false, true, false),
        ["join", "busy"] => (false, true, true),
        _ => return ExitCode::from(2),
    };
    let rules = rules();
    let mut users = users(&rules);
    let mut correlator = Correlator::new(&rules);
    let mut revisions = 0;
    let mut builder = RecordBuilder::new();
    let mut bytes = Vec::new();
    for n in 0..FINDINGS {
        // Squares have few distinct remainders, so some users repeat.
        let finding = &mut users[if busy { n * n } else { n * 7_919 } % USERS];
        finding.time = Timestamp(n as i64 * STEP);
        finding.event.seq = n as u64;
        if reads {
            builder.clear();
            finding.write(&mut builder);
            bytes.clear();
            builder.finish(finding.time, false, &mut bytes).expect("a finding is small");
            let read = Record::view(&bytes).and_then(|record| Finding::read(&record));
            assert_eq!(read.as_ref(), Some(&*finding), "it was just written");
        }
        if joins {
            correlator.add(finding);
        }
        if n % BATCH == 0 {
            revisions += correlator.settle(finding.time).len();
        }
    }
    // Without an episode nothing was measured.
    if joins && revisions == 0 { ExitCode::FAILURE } else { ExitCode::SUCCESS }
}

/// A rule that opens incidents by itself, and three correlations over it.
fn rules() -> Vec<Rule> {
    let at_least = |number| Condition(vec![(Comparison::GreaterOrEqual, number)]);
    let tests = [
        Correlate::EventCount(at_least(5.0)),
        Correlate::ValueCount(vec!["source.ip".to_owned()], at_least(3.0)),
        Correlate::Temporal(None),
    ];
    let login = Match { source: LogSource::default(), filter: Filter::All, alone: true };
    let correlations = tests.into_iter().enumerate().map(|(n, test)| {
        let rules = vec!["login".to_owned()];
        let group_by = vec!["user".to_owned()];
        let correlation = Correlation { rules, test, group_by, aliases: BTreeMap::new(), span: 60_000 * STEP };
        rule(&format!("correlation {n}"), RuleKind::Correlation(correlation))
    });
    std::iter::once(rule("login", RuleKind::Match(login))).chain(correlations).collect()
}

fn rule(id: &str, kind: RuleKind) -> Rule {
    Rule {
        id: id.to_owned(),
        name: None,
        title: "Failed login".to_owned(),
        description: String::new(),
        runbook: None,
        severity: Severity::Medium,
        tags: Vec::new(),
        version: [0; 8],
        kind,
    }
}

/// A finding for each user.
fn users(rules: &[Rule]) -> Vec<Finding> {
    let aspects = Aspects::new(rules);
    let id = EventId { log: LogId::default(), seq: 0, class: Class::Logs, offset: 0 };
    let finding = |user: usize| {
        let mut builder = RecordBuilder::new();
        let mut bytes = Vec::new();
        builder.push("user", Value::Str(&format!("user-{user}")));
        builder.push("source.ip", Value::Str(&format!("192.0.2.{}", user % 200)));
        builder.push("host", Value::Str(&format!("host-{}", user % 500)));
        builder.finish(Timestamp(0), false, &mut bytes).expect("an event is small");
        let event = Record::view(&bytes).expect("it was just written");
        Finding::of(&rules[0], &event, id, &aspects).expect("it has a time")
    };
    (0..USERS).map(finding).collect()
}
