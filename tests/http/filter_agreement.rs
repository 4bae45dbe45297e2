//! A property test: a random filter selects the same events wherever it is used.

use std::collections::BTreeSet;

use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;
use serde_json::{Value, json};
use vigil_tests::{Cluster, Receiver, Site};

use crate::filter_meaning::events;
use crate::inputs::Node;

/// Tests in VQL, each with its spelling in Sigma. That language has no common fields, and so lists the stored ones.
const TESTS: [(&str, &str); 6] = [
    ("service:=hr", r#"[{"service": "hr"}, {"service.name": "hr"}]"#),
    ("level:>=warn", r#"[{"level": 50}, {"severity": "WARNING"}]"#),
    ("target.id:=bo", r#"{"target.id": "bo"}"#),
    ("target.kind:*", r#"{"target.kind|exists": true}"#),
    ("note:=red", r#"{"note|contains": "red"}"#),
    ("n:>=40", r#"{"n|gte": 40}"#),
];

/// A filter and the equivalent condition of a Sigma rule.
#[derive(Clone, Debug)]
struct Case {
    filter: String,
    condition: String,
}

fn cases(count: usize) -> Vec<Case> {
    let test = (0..TESTS.len()).prop_map(|n| Case { filter: TESTS[n].0.to_owned(), condition: format!("test{n}") });
    let operators = || prop::sample::select(&["and", "or", "and not", "or not"][..]);
    let case = test.prop_recursive(2, 4, 2, move |part| {
        (part.clone(), operators(), part).prop_map(|(left, operator, right)| Case {
            filter: format!("({} {} {})", left.filter, operator.to_uppercase(), right.filter),
            condition: format!("({} {operator} {})", left.condition, right.condition),
        })
    });
    prop::collection::vec(case, count)
        .new_tree(&mut TestRunner::deterministic())
        .expect("no case is rejected")
        .current()
}

fn values<'r>(rows: impl IntoIterator<Item = &'r Value>, name: &str) -> BTreeSet<String> {
    rows.into_iter().map(|row| row[name].to_string().replace('"', "")).collect()
}

#[test]
fn tokens_and_pipelines_agree_with_searches() {
    let cases = cases(20);
    let mut sources = json!({"all": {"input": "ingest"}, "written": {"input": "ingest"}});
    for (n, Case { filter, .. }) in cases.iter().enumerate() {
        sources[format!("keep{n}")] = json!({"input": "ingest", "pipeline": [{"keep": filter}]});
        sources[format!("drop{n}")] = json!({"input": "ingest", "pipeline": [{"drop": format!("NOT {filter}")}]});
    }
    let node = Node::start(&json!({"sources": sources}).to_string());
    let admin = node.first_admin();
    let send =
        |secret: &str, source: &str| node.post(secret, &format!("/v1/ingest?format=ndjson&source={source}"), &events());
    let found = |secret: &str, query: &str| values(&node.rows(secret, "logs", query), "n");
    send(&admin, "all");
    let mut outcomes = BTreeSet::new();
    for (n, Case { filter, .. }) in cases.iter().enumerate() {
        let searched = found(&admin, &format!("source:=all {filter}"));
        for source in [format!("keep{n}"), format!("drop{n}")] {
            send(&admin, &source);
            assert_eq!(found(&admin, &format!("source:={source}")), searched, "{source}: {filter}");
        }
        let token = node.token(&admin, &json!({"name": format!("t{n}"), "role": "operator", "filter": filter}));
        assert_eq!(found(&token, "source:=all"), searched, "{filter}");
        assert_eq!(send(&token, "written").json()["accepted"].as_u64().unwrap_or(0), searched.len() as u64, "{filter}");
        outcomes.insert(searched);
    }
    assert!(outcomes.len() >= 10, "the filters differ");
}

#[test]
fn rules_subscriptions_and_forwarders_agree_with_searches() {
    let cases: Vec<(Case, Receiver)> = cases(12).into_iter().map(|case| (case, Receiver::start())).collect();
    let mut forwarders = json!({});
    let mut rules = Vec::new();
    for (n, (Case { filter, condition }, receiver)) in cases.iter().enumerate() {
        forwarders[format!("f{n}")] = json!({
            "to": "hec", "url": receiver.url, "token": "t", "compression": "none", "batch": 1, "from_start": true, "filter": filter
        });
        let mut detection = json!({"condition": condition});
        for (n, (_, selection)) in TESTS.iter().enumerate() {
            detection[format!("test{n}")] = serde_json::from_str(selection).unwrap();
        }
        let window_rule = json!({
            "id": format!("own{n}"), "title": "own", "query": filter, "group-by": "n", "window": "1h", "when": "count > 0"
        });
        rules.push(window_rule.to_string());
        rules.push(
            json!({"id": format!("sigma{n}"), "title": "sigma", "logsource": {}, "detection": detection}).to_string(),
        );
    }
    let cluster = Cluster::with_settings(&[("a", &json!({"forwarders": forwarders}).to_string())]);
    let site = &cluster.sites[0];
    let rules: Vec<Value> = rules.iter().map(|text| json!({"name": "rule", "text": text})).collect();
    let (status, answer) = site.post("/v1/rules", &json!({"rules": rules, "activate": true}).to_string());
    assert_eq!((status, answer["stored"].as_array().map(Vec::len)), (200, Some(rules.len())), "{answer}");
    site.client().ingest(&events());
    for (n, (Case { filter, .. }, receiver)) in cases.iter().enumerate() {
        let rows = site.client().rows(filter);
        let findings = |site: &Site| found_by(site, &format!("sigma{n}"));
        site.wait_for(&format!("Sigma: {filter}"), findings, |ids| *ids == values(&rows, "_id"));
        let searched = values(&rows, "n");
        site.wait_for(&format!("window: {filter}"), |site| groups_of(site, &format!("own{n}")), |it| *it == searched);
        let forwarded = |_: &Site| values(receiver.got().iter().map(|body| &body["event"]), "n");
        site.wait_for(&format!("forwarder: {filter}"), forwarded, |forwarded| *forwarded == searched);
        if !searched.is_empty() {
            assert_eq!(subscribed(site, n, filter, searched.len()), searched, "{filter}");
        }
    }
}

fn found_by(site: &Site, rule: &str) -> BTreeSet<String> {
    let query = format!("rule.id:={rule} finding.event:*");
    let answer = site.client().get("/v1/query", &[("q", &query), ("class", "findings")]).expect("reachable").json();
    values(answer["rows"].as_array().expect("rows"), "finding.event")
}

fn groups_of(site: &Site, rule: &str) -> BTreeSet<String> {
    let answer = site.client().get("/v1/incidents", &[("rule", rule), ("limit", "1000")]).expect("reachable").json();
    values(answer["incidents"].as_array().expect("a list").iter().map(|incident| &incident["labels"]), "n")
}

fn subscribed(site: &Site, n: usize, filter: &str, limit: usize) -> BTreeSet<String> {
    let path = format!("/v1/subscriptions/s{n}");
    site.put(&path, &json!({"query": filter, "from_start": true}));
    let stream = site
        .client()
        .get(&format!("{path}/events"), &[("limit", &limit.to_string()), ("lease", "1s")])
        .expect("reachable");
    let batches: Vec<Value> = stream.text.lines().filter_map(|line| serde_json::from_str(line).ok()).collect();
    values(batches.iter().filter_map(|batch| batch["events"].as_array()).flatten(), "n")
}

#[test]
fn retention_and_holds_agree_with_searches() {
    let cases = cases(6);
    let mut cluster = Cluster::with_settings(&[("a", "")]);
    let site = &mut cluster.sites[0];
    let mut keep = Vec::new();
    let mut searched = BTreeSet::new();
    for (n, Case { filter, .. }) in cases.iter().chain(&cases).enumerate() {
        // Retention deletes whole blocks, so each event gets its own.
        for event in events().lines().step_by(4) {
            site.client().ingest(&event.replacen('{', &format!(r#"{{"time":"2026-08-01T12:00:00Z","case":{n},"#), 1));
        }
        let filter = format!("case:={n} {filter}");
        searched.extend(values(&site.client().rows(&filter), "_id"));
        if n < cases.len() {
            keep.push(json!({"where": filter, "age": "50y"}));
        } else {
            let hold = json!({"name": format!("h{n}"), "filter": filter});
            assert_eq!(site.post("/v1/privacy/holds", &hold.to_string()).0, 200);
        }
    }
    site.restart_with_settings(&json!({"retention": {"grace": "0s", "logs": {"age": "1h"}, "keep": keep}}).to_string());
    let left = |site: &Site| values(&site.client().rows("* | limit 1000"), "_id");
    site.wait_for("only the matching events are left", left, |left| *left == searched);
}
