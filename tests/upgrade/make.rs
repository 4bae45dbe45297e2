//! Generates this version's sample data directory, with a little of everything that a node stores.

use std::fs;
use std::path::Path;
use std::process::Command;

use serde_json::{Value, json};
use vigil_tests::{NodeOptions, NodeProcess, eventually, input};

use crate::{KEPT, ask};

/// The name of the directory inside the tarball.
pub(crate) const NAME: &str = "data";

/// Returns events of three days. Every 50th is about a person who is erased.
fn events(numbers: std::ops::Range<u64>) -> String {
    let line = |n: u64| {
        let user = if n % 50 == 7 { "gone@person.example".to_owned() } else { format!("user{}@other.example", n % 9) };
        let level = ["info", "warn", "error"][n as usize % 3];
        let event = json!({
            "_time": format!("2026-01-{:02}T{:02}:{:02}:00.5Z", 10 + n % 3, n / 3 % 24, n % 60),
            "n": n, "host": format!("web-{}", n % 4), "level": level, "user": user,
            "took": n * 7 % 1_000, "ratio": n as f64 / 8.0, "ok": n.is_multiple_of(2), "tags": ["a", n % 5],
            "message": format!("the quick fox {n} jumped over {} dogs", n * 31 % 977),
        });
        format!("{event}\n")
    };
    numbers.map(line).collect()
}

fn post(node: &NodeProcess, path: &str, body: &Value) -> Value {
    let headers = [("content-type", "application/json")];
    let answer = node.client().post(path, &headers, body.to_string().as_bytes()).expect("reachable");
    assert_eq!(answer.status, 200, "{path}: {}", answer.text);
    answer.json()
}

fn erasure_state(node: &NodeProcess) -> Value {
    node.client().get("/v1/privacy/erasures", &[]).expect("reachable").json()["erasures"][0]["state"].clone()
}

/// Regenerates the sample and records its responses.
pub(crate) fn directory_of_this_version() {
    let place = tempfile::tempdir().expect("a place for tests");
    let dir = place.path().join(NAME);
    // Each start is an epoch.
    for epoch in 0..3 {
        let node = NodeProcess::start(&dir);
        node.client().ingest(&events(epoch * 400..(epoch + 1) * 400));
        node.wait_indexed();
        node.stop();
    }
    // Two bodies without the erased person, which remain a pack.
    let node = NodeProcess::start(&dir);
    node.client().ingest(&events(1_208..1_250));
    node.client().ingest(&events(1_258..1_300));
    node.stop();
    let node = NodeProcess::start_with(&dir, &NodeOptions::merging());
    node.wait_merged();
    node.stop();
    let node = NodeProcess::start(&dir);
    let hold = json!({ "name": "case-7", "filter": "host:web-2", "reason": "a file number" });
    post(&node, "/v1/privacy/holds", &hold);
    let wanted = json!({ "where": "user:gone@person.example", "reason": "request 17", "no_late": true });
    post(&node, "/v1/privacy/erase", &wanted);
    eventually("the erasure is done", || erasure_state(&node) == "done");
    post(&node, "/v1/audit/checkpoints", &json!({}));
    let token = post(&node, "/v1/tokens", &json!({ "name": "keeper", "role": "admin" }));
    let secret = token["secret"].as_str().expect("shown once");
    node.wait_indexed_with(secret);
    let known = ask(&node, secret);
    node.stop();
    pack(&dir, &serde_json::to_string_pretty(&known).expect("plain data"));
}

/// Removes RocksDB's LOG and OPTIONS files, which contain local paths and are not needed.
fn remove_notes(log: &Path) {
    for path in fs::read_dir(log).expect("a log").flatten().map(|entry| entry.path()) {
        let name = path.file_name().expect("a file has a name").to_string_lossy();
        if name.starts_with("LOG") || name.starts_with("OPTIONS") {
            fs::remove_file(&path).expect("writable");
        }
    }
}

/// Compresses the directory. It is named after the store's format, so that a later version with the same format
/// replaces it.
fn pack(dir: &Path, known: &str) {
    remove_notes(&dir.join("log"));
    let format = fs::read_to_string(dir.join("log/FORMAT")).expect("a store names its format");
    let name = input(KEPT).join(format.trim().replace(' ', "-"));
    let parent = dir.parent().expect("it lies in a place for tests");
    let packed = name.with_extension("tar.gz");
    let status = Command::new("tar").arg("-czf").arg(&packed).arg("-C").arg(parent).arg(NAME).status();
    assert!(status.expect("tar is there").success());
    fs::write(name.with_extension("json"), format!("{known}\n")).expect("writable");
}
