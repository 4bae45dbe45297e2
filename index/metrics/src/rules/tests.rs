//! Tests of rule files, templates, and the life of alerts on nodes that share their reports.

use std::collections::BTreeSet;
use std::ops::ControlFlow;

use expect_test::expect;
use vigil_lifecycle::Gap;
use vigil_model::{Class, Epoch, EventId, LogId, NodeId, Timestamp};
use vigil_promql::{Column, Distortion, Run, Selection, Storage, StorageError};
use vigil_respond::alerts::{AlertBook, AlertChange, AlertDetails, AlertKey, AlertSource};

use super::doubt::abandoned_series;
use super::template::Variables;
use super::*;
use crate::Samples;
use crate::query::TimeSpan;

fn read(text: &str) -> ReadFile {
    let (documents, faults) = vigil_yaml::read_all(text);
    assert_eq!(faults, []);
    read_file("f", &documents, 0)
}

fn rule(yaml: &str) -> Rule {
    let mut file = read(&format!("groups: [{{name: g, rules: [{{{yaml}}}]}}]"));
    assert_eq!(file.faults, []);
    file.groups.remove(0).rules.remove(0)
}

/// Parses `a=1,b=2`.
fn labels(text: &str) -> LabelSet {
    let pairs = text.split(',').filter_map(|pair| pair.split_once('='));
    pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
}

fn results(all: &[&str]) -> Vec<Series<Value>> {
    all.iter().map(|text| Series { labels: labels(text), samples: vec![(0, Value::Float(1.0))] }).collect()
}

/// Returns the doubts of a rule about the results that these missing series can influence.
fn doubts(rule: &Rule, missing: &[&str]) -> Doubts {
    let doubt = Doubt::of_series(missing.iter().map(|text| labels(text)).collect(), "b is missing".to_owned(), 0);
    let mut doubts = Doubts::default();
    rule.expr
        .dependencies()
        .iter()
        .for_each(|dependency| doubts.add(&doubt, Distortion::STOPPED, dependency, &rule.inherited_labels()));
    doubts
}

#[test]
fn every_error_of_a_file_is_reported_with_its_position() {
    let file = read(
        "groups:
- name: a
  interval: 15
  rules:
  - {alert: A, expr: 'rate(x[5m]', fro: 1m}
  - {record: 'b{c=\"d\"}', expr: 'x[5m]', for: 1m}
  - {expr: x}
  - {alert: B, expr: x, annotations: {a: '{{ $value | humanise }}', b: '{{ if }}', c: '{{ $lables.a }}'}}
  - {alert: C, expr: x, labels: {a: '{{ define \"x\" }}x{{ end }}'}}
- name: a
",
    );
    assert!(file.groups.is_empty());
    let lines: Vec<String> = file.faults.iter().map(ToString::to_string).collect();
    expect![[r#"
        3:13: a group: `interval`: `15` is not a duration from 1s to 1d, such as 30s or 1h30m
        5:22: a rule: in the expression, 1:11: expected `,` or `)`, found the end of the query
        5:36: a rule: unknown key `fro`; did you mean `for`?
        6:32: a rule: in the expression, the result must be an instant vector or a scalar, and this is a range vector
        6:5: a rule: a recording rule has no `for`, `keep_firing_for` or `annotations`
        6:14: a rule: `b{c="d"}` is not a metric name; labels go under `labels`
        7:5: a rule: a rule needs either `alert` or `record`, with a name
        8:39: the template is invalid: undefined function: humanise
        8:69: the template is invalid: empty command
        8:84: the template is invalid: undefined variable: $lables
        9:34: a template cannot define other templates
        10:3: another group is named `a`"#]]
    .assert_eq(&lines.join("\n"));
}

#[test]
fn an_interval_of_zero_is_the_default_and_the_series_of_turns_are_reserved() {
    assert_eq!(read("groups: [{name: g, interval: 0s}]").groups[0].interval_ms, 60_000);
    let file = read("groups: [{name: g, rules: [{record: vigil_scrape_lease_seconds, expr: x}]}]");
    assert!(file.faults[0].message.contains("is reserved"), "{:?}", file.faults);
}

#[test]
fn an_edit_keeps_the_identity_of_a_rule_and_twins_differ() {
    assert_eq!(rule("alert: A, expr: x > 1").identity, rule("alert: A, expr: x > 2, for: 1m").identity);
    let file = read("groups: [{name: g, rules: [{alert: A, expr: x}, {alert: A, expr: y}]}]");
    let rules = &file.groups[0].rules;
    assert_ne!(rules[0].identity, rules[1].identity);
}

fn expand(text: &str, value: f64) -> String {
    let labels = labels("instance=db1.example.org:9100,job=node");
    Template::parse(text).unwrap().expand(&Variables { labels: &labels, value })
}

#[test]
fn templates_have_the_variables_and_functions_of_prometheus() {
    let cases = [
        ("{{ $labels.job }}/{{ $labels.none }}/{{ .Labels.job }}/{{ $externalLabels.site }}", 0.0, "node//node/"),
        ("{{ $labels }}", 0.0, "map[instance:db1.example.org:9100 job:node]"),
        ("{{ $value }} {{ printf \"%.2f\" $value }}", 2.5, "2.5 2.50"),
        ("{{ $value | humanize }} {{ $value | humanize1024 }}", 1_234_567.0, "1.235M 1.177Mi"),
        ("{{ humanize $value }} {{ humanizeDuration $value }}", 0.012, "12m 12ms"),
        ("{{ $value | humanizePercentage }}", 0.123_456, "12.35%"),
        ("{{ $value | humanizeDuration }}", 93_605.0, "1d 2h 0m 5s"),
        ("{{ $value | humanizeTimestamp }}", 1_769_860_800.0, "2026-01-31 12:00:00 +0000 UTC"),
        ("{{ pathPrefix }}{{ graphLink \"a>1\" }}", 0.0, "/graph?g0.expr=a%3E1&g0.tab=0"),
        ("{{ $value | humanize }}", f64::INFINITY, "+Inf"),
        ("{{ if gt $value 1.0 }}high{{ else }}low{{ end }}", 2.0, "high"),
        ("{{ if eq $labels.none \"\" }}none{{ end }}", 0.0, "none"),
        ("{{ $labels.instance | stripPort }} {{ $labels.instance | stripDomain }}", 0.0, "db1.example.org db1:9100"),
        ("{{ reReplaceAll \"(.*):.*\" \"$1\" $labels.instance | toUpper }}", 0.0, "DB1.EXAMPLE.ORG"),
    ];
    for (text, value, expected) in cases {
        assert_eq!(expand(text, value), expected, "{text}");
    }
}

#[test]
fn a_template_cannot_exhaust_the_node() {
    let doubling = expand("{{ $x := \"x\" }}{{ range 100 }}{{ $x = print $x $x }}{{ end }}", 0.0);
    assert!(doubling.contains("too long"), "{doubling}");
    let looping = expand("{{ range 100000 }}{{ range 100000 }}{{ end }}{{ end }}", 0.0);
    assert!(looping.starts_with("<error expanding template"), "{looping}");
    assert_eq!(expand("{{ printf \"%100000d\" 1 }}", 0.0).len(), 4_096);
    let hoarding = expand(&"{{ $x := printf \"%60000d\" 1 }}".repeat(1_000), 0.0);
    assert!(hoarding.contains("too much work"), "{hoarding}");
    let compiling = expand("{{ range 999 }}{{ match \"a\" \"\" }}{{ end }}", 0.0);
    assert!(compiling.contains("too much work"), "{compiling}");
}

#[test]
fn a_long_chain_of_branches_is_refused_before_it_is_parsed() {
    for keyword in ["if", "with"] {
        let chain = |length| ["{{K 0}}", &"{{else K 0}}".repeat(length), "{{end}}"].concat().replace('K', keyword);
        assert!(Template::parse(&chain(256)).is_ok());
        assert!(Template::parse(&chain(4_000)).unwrap_err().to_string().contains("256 branches"));
    }
}

#[test]
fn the_function_query_gets_a_warning() {
    let warnings = |text: &str| Template::parse(text).unwrap().lint().is_some();
    assert!(warnings("{{ with query \"up\" }}{{ . | first | value }}{{ end }}"));
    assert!(!warnings("{{ $labels.query }} is a slow query {{ $value }}"));
}

/// Nodes that evaluate one rule, and whose reports reach each other at once.
struct Cluster {
    rule: Rule,
    nodes: [AlertTracker; 2],
    book: AlertBook,
    events: Vec<AlertDetails>,
    at_hand: Option<AtHand>,
}

impl Cluster {
    fn new(yaml: &str) -> Cluster {
        Cluster {
            rule: rule(yaml),
            nodes: Default::default(),
            book: AlertBook::default(),
            events: Vec::new(),
            at_hand: None,
        }
    }

    /// Evaluates on one node, and returns what it reports.
    fn evaluate(&mut self, node: usize, second: i64, present: &[&str], missing: &[&str]) -> Vec<&'static str> {
        let source = AlertSource::Rule(self.rule.identity);
        let evaluation = Evaluation {
            observations: &BTreeMap::new(),
            instant: second * 1_000,
            results: &results(present),
            doubts: &doubts(&self.rule, missing),
            at_hand: self.at_hand.as_ref(),
            missing_members: None,
            reported: &self.book.of_source(source).map(|(key, standing)| (key.labels, standing)).collect(),
            restored: &BTreeMap::new(),
            may_lack_series: false,
            suspect: &BTreeSet::new(),
        };
        let changes = self.nodes[node].advance(&self.rule, self.rule.alerting.as_ref().unwrap(), &evaluation).unwrap();
        changes.into_iter().map(|change| self.report(change, Timestamp::from_millis(second * 1_000))).collect()
    }

    fn report(&mut self, (labels, change): (GroupKey, AlertChange), at: Timestamp) -> &'static str {
        let word = match change {
            AlertChange::Firing { .. } => "firing",
            AlertChange::Recovering { .. } => "recovering",
            AlertChange::Resolved { .. } => "resolved",
        };
        let log = LogId { node: NodeId([0; 32]), epoch: Epoch([0; 16]) };
        let event = EventId { log, seq: self.events.len() as u64, class: Class::Logs, offset: 0 };
        self.events.extend(change.details().cloned());
        let key = AlertKey::new(AlertSource::Rule(self.rule.identity), "f", &self.rule.name, labels);
        self.book.add(&change.report(key, at, &mut std::iter::once(event)).unwrap(), at);
        self.book.take_proposals(|event| self.events.get(event.seq as usize).cloned());
        word
    }
}

const NOTHING: [&str; 0] = [];

#[test]
fn an_alert_fires_once_its_condition_has_held_without_a_break() {
    let mut cluster = Cluster::new("alert: A, expr: x, for: 20s");
    for (second, present) in [(0, &["a=1"][..]), (10, &[]), (20, &["a=1"]), (30, &["a=1"])] {
        assert_eq!(cluster.evaluate(0, second, present, &[]), NOTHING, "{second}");
    }
    assert_eq!(cluster.evaluate(0, 40, &["a=1"], &[]), ["firing"]);
    assert_eq!(cluster.evaluate(0, 50, &["a=1"], &[]), NOTHING);
    assert_eq!(cluster.evaluate(0, 340, &["a=1"], &[]), ["firing"]);
    assert_eq!(cluster.evaluate(0, 350, &[], &[]), ["resolved"]);
}

#[test]
fn keep_firing_for_bridges_gaps_and_ends_on_all_nodes_together() {
    let mut cluster = Cluster::new("alert: A, expr: x, keep_firing_for: 20s");
    assert_eq!(cluster.evaluate(0, 0, &["a=1"], &[]), ["firing"]);
    assert_eq!(cluster.evaluate(0, 10, &[], &[]), ["recovering"]);
    assert_eq!(cluster.evaluate(0, 20, &["a=1"], &[]), ["firing"]);
    assert_eq!(cluster.evaluate(0, 30, &[], &[]), ["recovering"]);
    assert_eq!(cluster.evaluate(0, 40, &[], &[]), NOTHING);
    assert_eq!(cluster.evaluate(1, 40, &[], &[]), NOTHING);
    assert_eq!(cluster.evaluate(0, 50, &[], &[]), ["resolved"]);
    assert_eq!(cluster.evaluate(1, 50, &[], &[]), NOTHING);
    assert_eq!(cluster.nodes[1].alerts().count(), 0);
}

#[test]
fn a_node_neither_repeats_nor_contradicts_what_another_reported_for_the_same_instant() {
    let mut cluster = Cluster::new("alert: A, expr: x");
    assert_eq!(cluster.evaluate(0, 0, &["a=1", "a=2"], &[]), ["firing", "firing"]);
    assert_eq!(cluster.evaluate(1, 0, &["a=1"], &[]), NOTHING);
    assert_eq!(cluster.evaluate(1, 10, &["a=1"], &[]), ["resolved"]);
    assert_eq!(cluster.evaluate(0, 10, &["a=1", "a=2"], &[]), NOTHING);
}

#[test]
fn an_alert_whose_report_arrives_before_its_samples_is_not_resolved() {
    let mut cluster = Cluster::new("alert: A, expr: x");
    assert_eq!(cluster.evaluate(0, 0, &["a=1"], &[]), ["firing"]);
    assert_eq!(cluster.evaluate(1, 60, &[], &[]), NOTHING);
    assert_eq!(cluster.evaluate(1, 70, &["a=1"], &[]), NOTHING);
}

#[test]
fn only_alerts_about_missing_series_are_unknown() {
    let mut cluster = Cluster::new("alert: A, expr: up == 0, labels: {site: any}");
    let missing = ["__name__=up,site=b,instance=1", "__name__=up,site=b,instance=2"];
    assert_eq!(cluster.evaluate(0, 0, &["site=b,instance=1"], &[]), ["firing"]);
    // The second node has only the report, as after a restart.
    for node in 0..2 {
        assert_eq!(cluster.evaluate(node, 10, &["site=b,instance=2"], &missing), NOTHING);
    }
    assert_eq!(cluster.evaluate(0, 20, &["site=a,instance=3"], &missing), ["firing"]);
    assert_eq!(cluster.evaluate(0, 30, &[], &missing), ["resolved"]);
    assert_eq!(cluster.evaluate(1, 40, &[], &[]), ["resolved"]);
}

#[test]
fn an_absence_ends_no_alert_but_one_that_began_without_the_missing_series_can_end() {
    let mut cluster = Cluster::new("alert: A, expr: 'sum by (job) (x) > 5'");
    let missing = ["__name__=x,job=old", "__name__=x,job=new"];
    assert_eq!(cluster.evaluate(0, 0, &["job=old"], &[]), ["firing"]);
    cluster.at_hand = Some(AtHand {
        trusted: ["job=old", "job=new"].map(labels).into(),
        gap: Gap { since: Timestamp::from_millis(5_000), is_fading: true },
    });
    assert_eq!(cluster.evaluate(0, 40, &["job=old", "job=new"], &missing), ["firing"]);
    assert_eq!(cluster.events[1].annotations["missing_data"], "b is missing");
    assert_eq!(cluster.evaluate(0, 50, &[], &missing), ["resolved"]);

    // The other one stays unknown for longer than incidents are kept.
    for day in 1..=45 {
        cluster.evaluate(0, day * 86_400, &[], &missing);
        cluster.book.forget(Timestamp::from_millis(day * 86_400_000));
        assert_eq!(cluster.book.open().count(), 1, "day {day}");
    }
}

/// The series `x` of some instances, each with the minutes at which it has a sample.
struct Instances<'a>(&'a [(&'a str, &'a [i64])]);

impl Storage for Instances<'_> {
    fn select(
        &self,
        selection: &Selection<'_>,
        visit: &mut dyn FnMut(Run<'_>) -> ControlFlow<()>,
    ) -> Result<Vec<String>, StorageError> {
        for (instance, minutes) in self.0 {
            let mut of_instance = selection.matchers.iter().filter(|matcher| matcher.label == "instance");
            if !of_instance.all(|matcher| matcher.test.holds(instance)) {
                continue;
            }
            let times: Vec<i64> = minutes.iter().map(|minute| minute * 60_000).collect();
            let values = vec![1.0; times.len()];
            let floats = Column { times: &times, values: &values, start_times: &[] };
            let labels = [("__name__", "x"), ("instance", *instance)];
            if visit(Run::new(&labels, floats, Column::default())).is_break() {
                break;
            }
        }
        Ok(Vec::new())
    }
}

#[test]
fn a_series_that_was_taken_over_stays_known_after_it_ends() {
    let member = Instances(&[("ended", &[10]), ("going", &[10]), ("late", &[10]), ("left", &[10])]);
    let all = Instances(&[("ended", &[10, 11]), ("going", &[10, 199]), ("late", &[10, 100]), ("left", &[10])]);
    let rule = rule("record: r, expr: sum(x)");
    let now = 200 * 60_000;
    let cut_off = TimeSpan { start: 10 * 60_000, end: now };
    let abandoned = abandoned_series(&member, &all, &rule.expr.dependencies()[0], cut_off, now).unwrap();
    assert_eq!(abandoned, BTreeSet::from([labels("__name__=x,instance=left")]));
}

#[test]
fn a_doubt_passes_through_a_recording_rule() {
    let recording = rule("record: r, expr: 'sum by (job) (x)'");
    let upstream = doubts(&recording, &["__name__=x,job=db,instance=1"]);
    let downstream = |expr: &str| {
        let rule = rule(&format!("alert: A, expr: '{expr}'"));
        let mut doubts = Doubts::default();
        for dependency in rule.expr.dependencies() {
            for doubt in upstream.for_reader("r", &dependency) {
                doubts.add(doubt, Distortion::STOPPED, &dependency, &rule.inherited_labels());
            }
        }
        ["job=db", "job=web"].map(|result| doubts.cover(&labels(result)))
    };
    assert_eq!(downstream("r < 1"), [true, false]);
    assert_eq!(downstream("absent(r)"), [true, true]);
    assert_eq!(downstream("absent(r{job=\"web\"})"), [false, false]);
    assert_eq!(downstream("absent(other)"), [false, false]);
}

#[test]
fn a_recorded_series_ends_only_when_it_is_known_to_be_gone() {
    let rule = rule("record: r, expr: x");
    let mut output = Output::default();
    let mut ended = |present: &[&str], missing: &[&str]| {
        let doubts = doubts(&rule, missing);
        let mut samples = Samples::default();
        output.write(rule.recorded(results(present), &doubts).unwrap(), &doubts, 0, &mut samples);
        let markers = samples.floats.iter().filter(|point| vigil_promql::is_stale(point.value));
        let ended = markers.map(|point| samples.key(point.series).labels().last().unwrap().1.to_owned());
        ended.collect::<BTreeSet<_>>().into_iter().collect::<Vec<_>>()
    };
    assert_eq!(ended(&["a=1", "a=2"], &[]), NOTHING);
    assert_eq!(ended(&[], &["__name__=x,a=2"]), ["1"]);
    assert_eq!(ended(&[], &[]), ["2"]);
    assert_eq!(ended(&[], &[]), NOTHING);
}

#[test]
fn results_that_differ_only_in_what_the_rule_replaces_are_an_error() {
    let recorded = rule("record: r, expr: x, labels: {a: b}").recorded(results(&["a=1", "a=2"]), &Doubts::default());
    assert_eq!(recorded, Err(ResultError::Duplicate));
}
