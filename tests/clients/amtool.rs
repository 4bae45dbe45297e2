//! Tests with `amtool`, Alertmanager's command line: it lists incidents as alerts, creates, finds and expires silences,
//! and posts alerts as Prometheus does.

use std::process::Command;

use serde_json::Value;
use vigil_tests::eventually;

use crate::{Node, program, succeed};

fn amtool(node: &Node, arguments: &[&str]) -> Command {
    let mut command = program("usr/bin/amtool");
    // Ignore the settings of the user who runs the test.
    command.env("HOME", node.place.path());
    command.args(["--alertmanager.url", &node.process.url, "--output", "json"]).args(arguments);
    command
}

fn printed_by(node: &Node, arguments: &[&str]) -> String {
    let output = succeed(&mut amtool(node, arguments), "amtool");
    String::from_utf8(output.stdout).expect("text").trim().to_owned()
}

fn list(node: &Node, arguments: &[&str]) -> Vec<Value> {
    let text = printed_by(node, arguments);
    serde_json::from_str(&text).unwrap_or_else(|error| panic!("{error} in {text}"))
}

#[test]
fn alerts_are_listed_and_silences_come_and_go() {
    let node = Node::with_sources("");
    assert!(list(&node, &["alert", "query"]).is_empty(), "a node without events has no incidents");

    let id = printed_by(&node, &["silence", "add", "host=~web.*", "severity!=critical", "--comment", "a new disk"]);
    let found = list(&node, &["silence", "query", "host=~web.*"]);
    assert_eq!(found.len(), 1, "{found:#?}");
    let silence = &found[0];
    assert_eq!((&silence["id"], &silence["comment"]), (&Value::from(id.as_str()), &Value::from("a new disk")));
    assert_eq!(silence["status"]["state"], "active");
    let matcher = serde_json::json!({ "name": "host", "value": "web.*", "isRegex": true, "isEqual": true });
    assert!(silence["matchers"].as_array().is_some_and(|matchers| matchers.contains(&matcher)), "{silence:#}");

    let changed = printed_by(&node, &["silence", "update", "--duration", "3h", "--comment", "two disks", &id]);
    let changed: Vec<Value> = serde_json::from_str(&changed).expect("a list");
    let id = changed[0]["id"].as_str().expect("an id").to_owned();
    printed_by(&node, &["silence", "expire", &id]);
    assert!(list(&node, &["silence", "query"]).is_empty(), "amtool leaves out what is over");
    let all = node.process.client().get("/api/v2/silences", &[]).expect("the node answers").json();
    assert!(all.as_array().expect("a list").iter().all(|silence| silence["status"]["state"] == "expired"), "{all:#}");
}

#[test]
fn a_wrong_silence_is_refused_with_the_reason() {
    let node = Node::with_sources("");
    let output = amtool(&node, &["silence", "add", "host=~.*", "--comment", "x"]).output().expect("it runs");
    assert!(!output.status.success(), "it would mute everything");
    assert!(String::from_utf8_lossy(&output.stderr).contains("a silence needs a test"), "{output:?}");
}

#[test]
fn posted_alerts_become_events_and_incidents() {
    let node = Node::with_sources("");
    printed_by(&node, &["alert", "add", "alertname=DiskFull", "host=web1", "--annotation", "summary=No room on web1"]);
    eventually("the alert is stored", || node.process.client().count("source:alertmanager") > 0);
    let event = node.one("source:alertmanager status:firing");
    assert_eq!((&event["message"], &event["labels.host"]), (&Value::from("No room on web1"), &Value::from("web1")));
    eventually("it is an incident", || !list(&node, &["alert", "query", "alertname=DiskFull"]).is_empty());
}
