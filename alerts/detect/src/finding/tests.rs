//! Verifies that findings round-trip and that other records are not parsed as findings.

use std::collections::BTreeMap;

use expect_test::expect;
use proptest::prelude::*;
use vigil_model::{Class, Epoch, LogId, NodeId, Record, RecordBuilder, Value};
use vigil_query::Filter;

use super::*;
use crate::{Condition, Correlate, Correlation, LogSource, Match};

fn event_id(number: u64) -> EventId {
    let log = LogId { node: NodeId([7; 32]), epoch: Epoch([9; 16]) };
    EventId { log, seq: number, class: Class::Logs, offset: 3 }
}

fn rule(id: &str, kind: RuleKind) -> Rule {
    Rule {
        id: id.to_owned(),
        name: None,
        title: "Failed login".to_owned(),
        description: String::new(),
        runbook: None,
        confidence: None,
        severity: Severity::Medium,
        tags: Vec::new(),
        version: [3; 8],
        kind,
    }
}

fn correlation(test: Correlate) -> Correlation {
    let user = BTreeMap::from([("login".to_owned(), "TargetUserName".to_owned())]);
    Correlation {
        rules: vec!["login".to_owned()],
        test,
        group_by: vec!["user".to_owned()],
        aliases: BTreeMap::from([("user".to_owned(), user)]),
        span: 1,
    }
}

fn rules() -> Vec<Rule> {
    let any = || Condition(Vec::new());
    let login = Match { source: LogSource::default(), filter: Filter::All, alone: true };
    let tests = [
        Correlate::EventCount(any()),
        Correlate::Temporal(None),
        Correlate::ValueCount(vec!["source.ip".to_owned()], any()),
        Correlate::ValueSum("bytes".to_owned(), any()),
    ];
    let named = |(n, test)| rule(&format!("correlation {n}"), RuleKind::Correlation(correlation(test)));
    std::iter::once(rule("login", RuleKind::Match(login))).chain(tests.into_iter().enumerate().map(named)).collect()
}

fn record(fields: &[(&str, Value<'_>)], time: i64) -> Vec<u8> {
    let mut builder = RecordBuilder::new();
    fields.iter().for_each(|(name, value)| builder.push(name, *value));
    let mut bytes = Vec::new();
    builder.finish(Timestamp(time), false, &mut bytes).expect("small");
    bytes
}

fn login() -> Finding {
    let fields = [
        ("TargetUserName", Value::Str("ann.miller")),
        ("source.ip", Value::Str("192.0.2.7")),
        ("bytes", Value::Str("512")),
        ("hostname", Value::Str("web-1")),
    ];
    let bytes = record(&fields, 1_234_567_890_123_456_789);
    let rules = rules();
    let event = Record::view(&bytes).expect("a record");
    Finding::of(&rules[0], &event, event_id(5), &Aspects::new(&rules)).expect("it has a time")
}

fn written(write: impl Fn(&mut RecordBuilder), time: Timestamp) -> Vec<u8> {
    let mut builder = RecordBuilder::new();
    let mut bytes = Vec::new();
    write(&mut builder);
    builder.finish(time, false, &mut bytes).expect("small");
    bytes
}

#[test]
fn finding_names_its_event_and_hashes_its_values() {
    let finding = login();
    let bytes = written(|builder| finding.write(builder), finding.time);
    let record = Record::validate(&bytes).expect("canonical");
    assert_eq!(Finding::read(&record), Some(finding.clone()));
    let text = String::from_utf8_lossy(&bytes);
    assert!(!["ann", "miller", "192.0", "web-1"].iter().any(|value| text.contains(value)));
    // Both event counts read the same fields, so they share an aspect.
    let measures: Vec<Measure> = finding.facts.values().map(|facts| facts.measure).collect();
    assert_eq!(measures.len(), 3);
    assert!(measures.contains(&Measure::Nothing) && measures.contains(&Measure::Number(512.0)));
    assert!(finding.facts.values().all(|facts| facts.group == GroupKey::of(["ann.miller"])));
}

/// Changing these bytes changes the format: existing findings would become unreadable.
#[test]
fn the_stored_format_is_stable() {
    let finding = login();
    let bytes = written(|builder| finding.write(builder), finding.time);
    let fields: Vec<String> =
        Record::view(&bytes).expect("a record").fields().map(|(name, value)| format!("{name} = {value}")).collect();
    expect![[r#"
        event.action = rule.match
        event.kind = alert
        finding.event = a4dqobyha4dqobyha4dqobyha4dqobyha4dqobyha4dqobyha4dq.beeqscijbeeqscijbeeqscijbe.5.logs.3
        finding.facts = 0186338ca5a2e33ea8b5bc73e061a50becbf3c9f4bc642b80164bfd702f31c6f887aa9a582dbe988bf587068c34e1bc06ba8b5bc73e061a50becbf3c9f4bc642b800c9e878a57ca95e96a8b5bc73e061a50becbf3c9f4bc642b8020000000000008040
        finding.host = 2af12fd456f00d5466a9619b6d332809
        finding.id = c66926c6aaca677d9c313f99d2e54657
        level = medium
        message = Failed login
        rule.id = login
        rule.version = 0303030303030303"#]].assert_eq(&fields.join("\n"));
}

#[test]
fn correlations_ignore_an_event_without_any_group_field() {
    let bytes = record(&[("bytes", Value::Int(1))], 0);
    let rules = rules();
    let event = Record::view(&bytes).expect("a record");
    let finding = Finding::of(&rules[0], &event, event_id(0), &Aspects::new(&rules)).expect("a finding nevertheless");
    assert!(finding.facts.is_empty());
    assert_eq!(finding.host, GroupKey::of([""]));
}

#[test]
fn the_id_names_rule_version_and_event() {
    let finding = login();
    let others = [
        Finding { rule: "other".to_owned(), ..finding.clone() },
        Finding { version: [4; 8], ..finding.clone() },
        Finding { event: event_id(6), ..finding.clone() },
    ];
    assert!(others.iter().all(|other| other.id() != finding.id()));
    assert_eq!(Finding { title: "Edited".to_owned(), ..finding.clone() }.id(), finding.id());
}

#[test]
fn malformed_finding_is_ignored() {
    let finding = login();
    let bad: [(&str, Value<'_>); 9] = [
        ("event.action", Value::Str("log.forked")),
        ("level", Value::Str("terrible")),
        ("rule.version", Value::Bytes(&[1; 7])),
        ("finding.event", Value::Str("somewhere")),
        ("finding.id", Value::Bytes(&[0; 16])),
        ("finding.host", Value::Int(1)),
        ("finding.facts", Value::Bytes(&[1; 24])),
        ("finding.facts", Value::Bytes(&[3; 25])),
        ("rule.id", Value::Null),
    ];
    for (name, value) in bad {
        let write = |builder: &mut RecordBuilder| {
            finding.write(builder);
            builder.push(name, value);
        };
        let bytes = written(write, finding.time);
        assert_eq!(Finding::read(&Record::view(&bytes).expect("a record")), None, "{name} = {value}");
    }
}

#[test]
fn invalid_number_is_not_summed() {
    let mut fact = vec![1; 24];
    fact.push(2);
    fact.extend_from_slice(&f64::NAN.to_bits().to_le_bytes());
    let finding = login();
    let write = |builder: &mut RecordBuilder| {
        finding.write(builder);
        builder.push("finding.facts", Value::Bytes(&fact));
    };
    assert_eq!(Finding::read(&Record::view(&written(write, finding.time)).expect("a record")), None);
}

fn cursor(from: u64, to: u64, rules: u8) -> Cursor {
    Cursor { log: event_id(0).log, from, to, rules: Hash([rules; 32]) }
}

#[test]
fn a_cursor_is_read_as_written() {
    let bytes = written(|builder| cursor(3, 9, 1).write(builder), Timestamp(1));
    let record = Record::view(&bytes).expect("a record");
    assert_eq!((Cursor::read(&record), Finding::read(&record)), (Some(cursor(3, 9, 1)), None));
    let empty = written(|builder| cursor(3, 3, 1).write(builder), Timestamp(1));
    assert_eq!(Cursor::read(&Record::view(&empty).expect("a record")), None);
}

#[test]
fn a_node_resumes_after_the_last_matched_block() {
    let mut coverage = Coverage::default();
    [cursor(6, 9, 2), cursor(0, 3, 1), cursor(3, 4, 1)].iter().for_each(|cursor| coverage.add(cursor));
    assert_eq!((coverage.next(&event_id(0).log), coverage.next(&LogId::default())), (9, 0));
}

proptest! {
    /// Arbitrary bytes from a peer never cause a panic, and whatever parses encodes to the same bytes.
    #[test]
    fn hostile_facts_are_read_whole_or_not_at_all(bytes in prop::collection::vec(0..3u8, 0..120)) {
        let finding = login();
        let write = |builder: &mut RecordBuilder| {
            finding.write(builder);
            builder.push("finding.facts", Value::Bytes(&bytes));
        };
        let record = written(write, finding.time);
        if let Some(read) = Finding::read(&Record::view(&record).expect("a record")) {
            prop_assert_eq!(written(|builder| read.write(builder), read.time), record);
        }
    }
}
