//! Tests that retention removes expired events and frees their space, and that a legal hold protects events until it is
//! released.

use std::path::Path;
use std::time::Duration;

use serde_json::{Value, json};
use vigil_tests::{Client, NodeOptions, NodeProcess, data_size, dir_size, eventually, throughout, unsettled};

use crate::archive::command;

/// Events in one request.
const BATCH: u64 = 10_000;

/// Returns `count` events that are at least `age_days` old, each with unique words.
fn batch(first: u64, count: u64, case: &str, age_days: u64) -> String {
    let now = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH).expect("after 1970").as_secs();
    let line = |n: u64| {
        let time = now - age_days * 86_400 - n % 5 * 86_400 * u64::from(age_days > 0);
        let noise = n.wrapping_mul(0x9e37_79b9_7f4a_7c15);
        format!("{{\"time\":{time},\"n\":{n},\"case\":\"{case}\",\"message\":\"request {n} of {noise:016x}\"}}\n")
    };
    (first..first + count).map(line).collect()
}

fn ingest(client: &Client, numbers: std::ops::Range<u64>, case: &str, age_days: u64) {
    let mut first = numbers.start;
    while first < numbers.end {
        let count = BATCH.min(numbers.end - first);
        client.ingest(&batch(first, count, case, age_days));
        first += count;
    }
}

fn start(dir: &Path, settings: &str) -> NodeProcess {
    let config = dir.with_extension("yaml");
    std::fs::write(&config, settings).expect("writable");
    let arguments = vec!["--config".to_owned(), config.to_string_lossy().into_owned()];
    NodeProcess::start_with(dir, &NodeOptions { arguments, ..NodeOptions::default() })
}

fn shown(client: &Client) -> Value {
    let answer = client.get("/v1/privacy/retention", &[]).expect("reachable").json();
    let classes = answer["classes"].as_array().expect("a list");
    classes.iter().find(|class| class["class"] == "logs").expect("every class").clone()
}

fn assert_complete(client: &Client) {
    let answer = client.get("/v1/query", &[("q", "*"), ("limit", "1")]).expect("reachable").json();
    assert_eq!(answer["complete"], true, "what a rule took is no lack: {answer}");
}

const RULES: &str = "retention:\n  grace: 0s\n  logs: {age: 1h}\n";

#[test]
fn expired_events_free_their_disk_space_and_do_not_return() {
    let place = tempfile::tempdir().expect("a place for tests");
    let dir = place.path().join("data");
    let node = start(&dir, "");
    ingest(&node.client(), 0..60_000, "old", 3);
    ingest(&node.client(), 60_000..61_000, "new", 0);
    node.wait_indexed();
    assert!(shown(&node.client())["held_from"].is_string());
    assert_eq!(node.client().count("*"), 61_000, "without a rule all is kept for ever");
    assert_eq!(node.stop().code, Some(0));
    let before = data_size(&dir);

    // The rule is added while the node runs.
    let node = start(&dir, "");
    std::fs::write(dir.with_extension("yaml"), RULES).expect("writable");
    let client = node.client();
    eventually("the old events go", || client.count("*") < 61_000);
    eventually("all of them that fill blocks of their own", || client.count("case:old") == 0);
    assert_eq!(client.count("case:new"), 1_000);
    assert_complete(&client);
    eventually("the disk falls", || data_size(&dir) < before / 3);
    eventually("days of the index go", || days(&dir) <= 2);
    let logs = shown(&client);
    assert_eq!((&logs["age_s"], &logs["records"]), (&json!(3600), &json!(1_000)), "{logs}");
    assert!(logs["retired"].as_u64() >= Some(60_000), "{logs}");

    node.kill();
    let _unsettled = unsettled("the first answer after a crash must be right");
    let node = start(&dir, "");
    assert_eq!(node.client().count("*"), 1_000, "nothing is back after a crash, and without the rule");
    assert_complete(&node.client());
    assert_eq!(node.stop().code, Some(0));
}

#[test]
fn an_age_of_months_or_minutes_deletes_nothing_until_it_is_clarified() {
    let place = tempfile::tempdir().expect("a place for tests");
    let dir = place.path().join("data");
    let config = dir.with_extension("yaml");
    let rules = |age: &str| format!("{}  keep: [{{where: 'case:kept', age: {age}}}]\n", RULES.replace("1h", "1h30m"));
    let node = start(&dir, "");
    ingest(&node.client(), 0..100, "old", 3);
    ingest(&node.client(), 100..200, "kept", 3);
    assert_eq!(node.stop().code, Some(0));

    let node = start(&dir, &rules("6M"));
    let client = node.client();
    let output = |name: &str| {
        let output = command(&node, &[name]);
        String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned()
    };
    eventually("the other events go", || client.count("case:old") == 0);
    assert_eq!(client.count("case:kept"), 100);
    for text in ["status", "doctor"].map(output) {
        assert!(text.contains("`6M` could mean months or minutes, so it deletes nothing"), "{text}");
    }
    let checked = command(&node, &["config", "check", &config.to_string_lossy()]);
    // A reload through systemd and the Ansible role run this check first, so it only warns.
    assert!(checked.status.success() && format!("{checked:?}").contains("180d"), "{checked:?}");

    std::fs::write(&config, rules("12M")).expect("writable");
    eventually("a new one is refused", || output("status").contains("`12M` could mean months or minutes; write"));
    assert_eq!(client.count("case:kept"), 100);

    std::fs::write(&config, rules("6m")).expect("writable");
    eventually("the clarified rule deletes", || client.count("case:kept") == 0);
    eventually("the warnings end", || !output("status").contains("months or minutes"));
    assert_eq!(node.stop().code, Some(0));
}

#[test]
fn expired_events_leave_the_index_without_a_rebuild() {
    let place = tempfile::tempdir().expect("a place for tests");
    let dir = place.path().join("data");
    let node = start(&dir, "");
    let client = node.client();
    ingest(&client, 0..11_000, "old", 3);
    // These share their day with the node's control records, which never expire.
    ingest(&client, 11_000..31_000, "new", 0);
    node.wait_indexed();
    let before = dir_size(&dir.join("index"));
    std::fs::write(dir.with_extension("yaml"), RULES.replace("1h", "2s")).expect("writable");
    eventually("the events go", || client.count("*") == 0);
    eventually("their words go", || dir_size(&dir.join("index")) < before / 10);
    eventually("the old days go", || days(&dir) <= 2);
    let metrics = client.get("/metrics", &[]).expect("reachable").text;
    assert!(metrics.contains("\nvigil_index_rebuilds_total 0\n"), "{metrics}");
    let status = client.get("/v1/status", &[]).expect("reachable").json();
    assert_eq!(status["storage"]["events"], 0, "what went counts no more");
}

fn days(dir: &Path) -> usize {
    let entries = std::fs::read_dir(dir.join("index")).expect("the index is there").flatten();
    entries.filter(|entry| entry.path().is_dir() && entry.file_name().to_string_lossy().starts_with("20")).count()
}

#[test]
fn a_hold_beats_the_rule_until_it_is_released() {
    let place = tempfile::tempdir().expect("a place for tests");
    let dir = place.path().join("data");
    let node = start(&dir, "");
    let client = node.client();
    ingest(&client, 0..3_000, "noise", 3);
    ingest(&client, 3_000..3_010, "eve", 3);
    ingest(&client, 4_000..7_000, "noise", 3);
    let hold = json!({"name": "case-7", "filter": "case:eve", "reason": "a court"}).to_string();
    let headers = [("content-type", "application/json")];
    let placed = client.post("/v1/privacy/holds", &headers, hold.as_bytes()).expect("reachable");
    assert_eq!(placed.status, 200, "{}", placed.text);
    let again = client.post("/v1/privacy/holds", &headers, hold.as_bytes()).expect("reachable");
    assert_eq!(again.status, 409, "{}", again.text);
    std::fs::write(dir.with_extension("yaml"), RULES).expect("writable");
    eventually("what lies around it goes", || client.count("case:noise") == 0);
    assert_eq!(client.count("case:eve"), 10);
    eventually("the hold is named", || shown(&client)["protected"][0]["by"] == "hold case-7");
    throughout(Duration::from_secs(2), "no later pass takes the held events", || client.count("case:eve") == 10);

    let released = client.delete("/v1/privacy/holds/case-7").expect("reachable");
    assert_eq!(released.status, 200, "{}", released.text);
    eventually("all of it goes", || client.count("*") == 0);
    assert_complete(&client);
    let holds = client.get("/v1/privacy/holds", &[]).expect("reachable").json();
    assert_eq!(holds["holds"][0]["active"], false, "{holds}");
    let audit =
        client.get("/v1/query", &[("q", "event.action:hold.place OR event.action:hold.release"), ("class", "audit")]);
    assert!(audit.expect("reachable").json()["rows"].as_array().is_some_and(|rows| rows.len() >= 2));
    assert_eq!(node.stop().code, Some(0));
}

#[test]
fn a_keep_rule_extends_retention() {
    let place = tempfile::tempdir().expect("a place for tests");
    let dir = place.path().join("data");
    let rules = "retention:\n  grace: 0s\n  logs: {age: 1h}\n  keep:\n    - {where: 'case:kept', age: 100d}\n";
    let node = start(&dir, "");
    let client = node.client();
    ingest(&client, 0..10, "kept", 3);
    ingest(&client, 10..20, "other", 3);
    client.ingest(&batch(20, 10, "new", 0));
    std::fs::write(dir.with_extension("yaml"), rules).expect("writable");
    eventually("a retention pass", || shown(&client)["protected"][0]["by"] == "keep keep 1");
    eventually("the other old events go", || client.count("case:other") == 0);
    assert_eq!(client.count("case:kept"), 10);
    assert_eq!(node.stop().code, Some(0));
}

#[test]
fn events_that_stay_with_kept_ones_are_reported() {
    let place = tempfile::tempdir().expect("a place for tests");
    let rules = "retention: {grace: 0s, logs: {age: 1h}, keep: [{where: 'case:kept', age: 100d}]}";
    let dir = place.path().join("data");
    let node = start(&dir, "");
    let client = node.client();
    let aged = |numbers, case| vigil_tests::dated_events(numbers, case, -3 * 86_400);
    client.ingest(&format!("{}\n{}", aged(0..2, "kept"), aged(2..9, "other")));
    std::fs::write(dir.with_extension("yaml"), rules).expect("writable");
    let warns = || client.get("/v1/status", &[]).expect("reachable").text.contains("retention cannot delete 7 events");
    eventually("the status warns", warns);
    assert_eq!(shown(&client)["protected"][0]["others"], 7);
    std::fs::write(dir.with_extension("yaml"), "retention: {grace: 0s, logs: {age: 1h}}").expect("writable");
    eventually("the warning goes with the events", || client.count("*") == 0 && !warns());
}
