//! Tests that the classes of a token limit what it reads and writes.
//!
//! `classes.txt` continues `permissions.txt` with operators of some classes: `-` is refused, `+` is admitted, and `?`
//! was told that the empty request is invalid. `UPDATE_EXPECT=1` regenerates the file.

use std::fmt::Write as _;

use expect_test::expect_file;
use serde_json::{Value, json};
use vigil_tests::{Answer, Client, eventually};

use crate::inputs::{Node, through_every_input};
use crate::permissions::{call, heading, status};

const COLUMNS: [&str; 8] = [
    "audit",
    "findings",
    "logs",
    "metrics",
    "traces",
    "logs,findings",
    "logs,findings,audit",
    "logs,findings,metrics,traces",
];

const LOG_WORD: &str = "payroll";
const METRIC_WORD: &str = "turnover";
const SPAN_WORD: &str = "takeover";

fn token(node: &Node, admin: &str, role: &str, classes: &str) -> String {
    let name = format!("{role}-{}", classes.replace(',', "-"));
    node.token(admin, &json!({"name": name, "role": role, "classes": classes.split(',').collect::<Vec<_>>()}))
}

fn now_nanos() -> String {
    std::time::UNIX_EPOCH.elapsed().expect("the clock is set").as_nanos().to_string()
}

fn send_sample(node: &Node, secret: &str) -> Answer {
    let metric =
        json!({"name": METRIC_WORD, "gauge": {"dataPoints": [{"timeUnixNano": now_nanos(), "asDouble": 4711}]}});
    node.post(
        secret,
        "/v1/metrics",
        &json!({"resourceMetrics": [{"scopeMetrics": [{"metrics": [metric]}]}]}).to_string(),
    )
}

fn send_span(node: &Node, secret: &str) -> Answer {
    let span = json!({
        "traceId": "1".repeat(32), "spanId": "2".repeat(16), "name": SPAN_WORD,
        "startTimeUnixNano": now_nanos(), "endTimeUnixNano": now_nanos(),
    });
    node.post(secret, "/v1/traces", &json!({"resourceSpans": [{"scopeSpans": [{"spans": [span]}]}]}).to_string())
}

fn activate(node: &Node, secret: &str, path: &str, text: &str) -> Answer {
    let body = json!({"text": text, "activate": true}).to_string();
    Client::with_token(&node.process.url, secret).put(path, body.as_bytes()).expect("reachable")
}

#[track_caller]
fn expect(status: u16, answer: &Answer) {
    assert_eq!(answer.status, status, "{}", answer.text);
}

/// Returns a node with a sample, a span, and a log event that a workflow has copied; and its admin token.
fn furnished() -> (Node, String) {
    let node = Node::start("");
    let admin = node.first_admin();
    expect(200, &node.post(&admin, "/v1/ingest", &json!({"message": LOG_WORD, "team": "red"}).to_string()));
    expect(200, &send_sample(&node, &admin));
    expect(200, &send_span(&node, &admin));
    let workflow = "policy: {name: Copy, conditions: ['rule:=none'], workflow: [{query: 'team:=red'}]}";
    expect(200, &activate(&node, &admin, "/v1/documents/workflows/copy", workflow));
    eventually("the run starts", || node.post(&admin, "/v1/workflows/runs", r#"{"workflow":"copy"}"#).status == 200);
    eventually("the row is copied", || json!(node.rows(&admin, "audit", "*")).to_string().contains(LOG_WORD));
    (node, admin)
}

#[test]
fn every_route_keeps_to_the_classes_of_a_token() {
    let (node, admin) = furnished();
    let secrets = COLUMNS.map(|classes| token(&node, &admin, "operator", classes));
    let document: Value = node.get("", "/openapi.json", &[]).json();
    let mut table = heading(COLUMNS.into_iter());
    for (path, item) in document["paths"].as_object().expect("paths") {
        for (method, operation) in item.as_object().expect("operations") {
            if !matches!(operation["x-role"].as_str(), Some("reader" | "writer" | "operator")) {
                continue;
            }
            let method = method.to_uppercase();
            for (classes, secret) in COLUMNS.iter().zip(&secrets) {
                let answer = call(&node.process, &method, &example_of(path), Some(secret));
                for (class, word) in [("logs", LOG_WORD), ("metrics", METRIC_WORD), ("traces", SPAN_WORD)] {
                    assert!(classes.contains(class) || !answer.contains(word), "{path} as {classes}: {answer}");
                }
                table += match status(&answer) {
                    "403" => "- ",
                    "400" | "415" => "? ",
                    _ => "+ ",
                };
            }
            writeln!(table, " {method} {path}").expect("a string takes everything");
        }
    }
    expect_file!["classes.txt"].assert_eq(&table);
}

/// Fills in a path, and adds a query where the route would otherwise not get as far as reading.
fn example_of(path: &str) -> String {
    const QUERIES: [(&str, &str); 3] = [
        ("/loki/", "?query=%7Bteam%3D%22red%22%7D"),
        ("/select/logsql/", "?query=*&field=message&step=1h"),
        ("/v1/query", "?q=*"),
    ];
    let query = QUERIES.iter().find(|(start, _)| path.starts_with(start)).map_or("", |(_, query)| query);
    let path = path.replace("{kind}", "rules").replace("traces/{id}", &format!("traces/{}", "1".repeat(32)));
    path.replace(['{', '}'], "") + query
}

#[test]
fn rows_that_a_workflow_has_copied_need_the_class_of_their_originals() {
    let (node, admin) = furnished();
    let auditor = token(&node, &admin, "reader", "audit");
    let seen = json!(node.rows(&auditor, "audit", "*")).to_string();
    assert!(seen.contains("workflow.run.start") && !seen.contains(LOG_WORD), "{seen}");
    let trail = "event.action:=workflow.run.detail";
    assert!(!node.rows(&auditor, "audit", trail).is_empty(), "only the field is hidden");
    for probe in [
        LOG_WORD,
        "payroll OR nothing",
        "workflow.detail:payroll",
        "workflow.detail:*",
        "workflow.detail:eq_field(workflow.detail)",
        "* | where payroll",
        "workflow.run:in(payroll | fields workflow.run)",
        "* | stats count() if (workflow.detail:payroll) as n | where n:>0",
        "* | stats count(workflow.detail) as n | where n:>0",
        "* | copy workflow.detail as d | where d:payroll",
        "* | pack_json as d | where d:payroll",
        "* | top 9 by (workflow.detail) | where payroll",
        "* | field_values workflow.detail | where payroll",
        "event.action:=workflow.run.start | stream_context after 50 | where payroll",
    ] {
        let finds = [&admin, &auditor].map(|secret| !node.rows(secret, "audit", probe).is_empty());
        assert_eq!(finds, [true, false], "{probe}");
    }

    let copies = node.rows(&token(&node, &admin, "reader", "audit,logs,findings"), "audit", "workflow.detail:*");
    let copy = copies.iter().find(|row| row.to_string().contains(LOG_WORD)).expect("a reader of logs sees it");
    let id = copy["_id"].as_str().expect("an id");
    for path in [format!("/v1/events/{id}"), format!("/v1/events/{id}/context")] {
        let answer = node.get(&auditor, &path, &[]);
        assert!(answer.status == 200 && !answer.text.contains(LOG_WORD), "{}", answer.text);
    }
    expect(404, &node.get(&auditor, &format!("/v1/audit/proof/{id}"), &[]));
}

#[test]
fn an_operator_cannot_make_the_node_read_other_classes() {
    let (node, admin) = furnished();
    let responder = token(&node, &admin, "operator", "logs,findings");
    let editor = token(&node, &admin, "operator", "logs,findings,audit");

    let threshold = json!({"type": "metric_threshold", "metric": METRIC_WORD, "threshold": 1, "window": "1h"});
    let workflow = json!({"policy": {"name": "Peek", "conditions": [threshold], "workflow": [{"query": "*"}]}});
    let dry_run =
        |secret| node.post(secret, "/v1/workflows/dry-run", &json!({"text": workflow.to_string()}).to_string());
    eventually("an admin sees the value", || dry_run(&admin).text.contains("4711"));
    expect(403, &dry_run(&responder));
    expect(403, &dry_run(&editor));

    expect(200, &activate(&node, &admin, "/v1/documents/checks/backup", "{name: Backup, heartbeat: 1h}"));
    eventually("an editor sees the address", || node.post(&editor, "/v1/checks/backup/url", "{}").status == 200);
    expect(403, &node.post(&responder, "/v1/checks/backup/url", "{}"));

    let rule = format!("id: peek\ngroups: [{{name: peek, rules: [{{alert: Peek, expr: {METRIC_WORD}}}]}}]");
    expect(403, &node.post(&editor, "/v1/rules", &json!({"rules": [{"name": "peek", "text": rule}]}).to_string()));
    expect(403, &activate(&node, &editor, "/v1/rules/peek", &rule));
    expect(403, &activate(&node, &editor, "/v1/documents/rules/peek", &rule));
    expect(200, &activate(&node, &editor, "/v1/rules/sigma", "id: sigma\ndetection: {s: {a: 1}, condition: s}\n"));

    let stored = activate(&node, &admin, "/v1/rules/peek", &rule).json();
    let version = json!({"version": stored["stored"][0]["version"]}).to_string();
    expect(200, &node.post(&editor, "/v1/switch/rules", r#"{"disable":["peek","sigma"]}"#));
    for path in ["/v1/rules/peek/enable", "/v1/documents/rules/peek/activate", "/v1/documents/rules/peek/rollback"] {
        expect(403, &node.post(&editor, path, &version));
    }
    expect(403, &node.post(&editor, "/v1/switch/rules", r#"{"enable":["sigma","peek"]}"#));
    expect(200, &node.post(&editor, "/v1/rules/sigma/enable", "{}"));
}

#[test]
fn a_token_writes_only_the_classes_that_were_named() {
    let node = Node::start("");
    let admin = node.first_admin();
    let [of_logs, of_metrics, of_traces] =
        ["logs", "metrics", "traces"].map(|class| token(&node, &admin, "writer", class));
    for sent in through_every_input("team", "red") {
        let answer = node.post(&of_metrics, sent.path, &sent.body);
        assert_eq!(answer.status, 403, "{}: {}", sent.path, answer.text);
    }
    expect(403, &node.post(&of_metrics, "/api/v2/alerts", r#"[{"labels":{"alertname":"a"}}]"#));
    assert!(node.rows(&admin, "logs", "*").is_empty());
    expect(200, &node.post(&of_logs, "/v1/ingest", "{\"n\":1}"));

    let only_filtered = node.token(&admin, &json!({"name": "agent", "role": "writer", "filter": "NOT team:=red"}));
    let writers = [&of_logs, &of_metrics, &of_traces, &only_filtered];
    assert_eq!(writers.map(|secret| send_sample(&node, secret).status), [403, 200, 403, 200]);
    assert_eq!(writers.map(|secret| send_span(&node, secret).status), [403, 403, 200, 200]);
    let listed = node.get(&admin, "/v1/tokens", &[]).json();
    assert_eq!(listed["tokens"][1]["writable"], json!(["logs"]));
    assert_eq!(listed["tokens"][4]["writable"], json!(["logs", "metrics", "traces"]));
}

#[test]
fn a_plain_reader_of_a_new_cluster_sees_rules_but_no_audit_log() {
    let node = Node::start("");
    let admin = node.first_admin();
    let reader = node.token(&admin, &json!({"name": "plain", "role": "reader"}));
    expect(403, &node.get(&reader, "/v1/query", &[("q", "*"), ("class", "audit")]));
    expect(200, &node.get(&reader, "/v1/documents/rules", &[]));
    let user = node.post(&admin, "/v1/users", r#"{"name":"ben","role":"reader"}"#).json();
    assert_eq!(user["grant"]["classes"], json!(["findings", "logs", "metrics", "traces"]));

    let auditor = token(&node, &admin, "reader", "audit,findings,logs,metrics,traces");
    assert!(!node.rows(&auditor, "audit", "*").is_empty());
}
