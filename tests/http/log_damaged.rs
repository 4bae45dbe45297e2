//! Tests that every response reports a damaged log, even after the index was rebuilt from it.

use std::path::{Path, PathBuf};

use serde_json::Value;
use vigil_tests::{NodeOptions, NodeProcess, accepted, eventually, run, unsettled};

const EVENTS: u64 = 6_000;

/// Ingests incompressible events, so that the damaged byte belongs to one of them.
fn fill(node: &NodeProcess) {
    let mut x = 0x9e37_79b9_7f4a_7c15_u64;
    let mut word = || {
        x ^= x << 13;
        x ^= x >> 7;
        x ^= x << 17;
        format!("{x:016x}")
    };
    for part in 0..6 {
        let mut line = |n: u64| {
            let noise: Vec<_> = (0..24).map(|_| word()).collect();
            format!("{{\"n\":{n},\"host\":\"web-{}\",\"message\":\"{}\"}}\n", n % 4, noise.join(" "))
        };
        let body: String = (part * 1_000..(part + 1) * 1_000).map(&mut line).collect();
        assert_eq!(node.client().ingest(&body)["accepted"], 1_000);
    }
}

/// Flips a bit in the largest file with this extension, and returns its name.
fn flip_in_largest(dir: &Path, extension: &str) -> String {
    let files = std::fs::read_dir(dir).expect("the log is there").flatten().map(|entry| entry.path());
    let files = files.filter(|path| path.extension().is_some_and(|end| end == extension));
    let size = |path: &PathBuf| path.metadata().map_or(0, |data| data.len());
    let largest = files.max_by_key(size).expect("there is such a file");
    let mut bytes = std::fs::read(&largest).expect("readable");
    let middle = bytes.len() / 2;
    bytes[middle] ^= 0x10;
    std::fs::write(&largest, bytes).expect("writable");
    largest.file_name().expect("a file").to_string_lossy().into_owned()
}

fn ask(node: &NodeProcess, query: &str) -> Value {
    let answer = node.client().get("/v1/query", &[("q", query), ("limit", "10000")]).expect("reachable");
    assert_eq!(answer.status, 200, "{}", answer.text);
    answer.json()
}

/// The numbers of the events that are found.
fn found(answer: &Value) -> Vec<u64> {
    let rows = answer["rows"].as_array().expect("rows");
    rows.iter().map(|row| row["n"].as_u64().expect("a number")).collect()
}

fn assert_named(answer: &Value) {
    assert_eq!(answer["complete"], false, "{answer}");
    let problems = answer["problems"].to_string();
    assert!(problems.contains(" seq "), "the block is named: {problems}");
}

#[test]
fn unreadable_data_is_reported_before_and_after_a_rebuild() {
    let place = tempfile::tempdir().expect("a place for tests");
    let dir = place.path().join("data");
    let node = NodeProcess::start(&dir);
    fill(&node);
    node.wait_indexed();
    assert_eq!(node.stop().code, Some(0));
    assert_eq!(NodeProcess::start(&dir).stop().code, Some(0));
    flip_in_largest(&dir.join("log"), "sst");

    let node = NodeProcess::start(&dir);
    let before = ask(&node, "message:*");
    assert_named(&before);
    let left = found(&before);
    assert!(left.len() < EVENTS as usize && left.len() > 3_000, "{} are left", left.len());
    assert_eq!(node.stop().code, Some(0));

    std::fs::remove_dir_all(dir.join("index")).expect("the index is there");
    let node = NodeProcess::start(&dir);
    let after = ask(&node, "message:*");
    assert_named(&after);
    assert_eq!(found(&after), left, "everything that can be read is found");
    let count = ask(&node, "* | stats count() as n");
    assert_named(&count);
    assert_eq!(count["rows"][0]["n"], left.len(), "only what can be read is counted");
    assert_named(&ask(&node, "nosuchword"));
    assert_eq!(node.client().ingest("{\"host\":\"after\"}\n")["accepted"], 1, "the node goes on");
    assert_eq!(found(&ask(&node, "n:*")), left);
    assert_eq!(node.stop().code, Some(0));
}

/// Flips a bit in the first row of the largest file of this table, and returns its path.
fn damage_table(data: &Path, table: &str) -> String {
    let files = std::fs::read_dir(data.join("log")).expect("the log is there").flatten().map(|entry| entry.path());
    let (file, mut bytes) = files
        .filter(|path| path.extension().is_some_and(|end| end == "sst"))
        .map(|path| (path.clone(), std::fs::read(path).expect("readable")))
        .filter(|(_, bytes)| bytes.windows(table.len()).any(|name| name == table.as_bytes()))
        .max_by_key(|(_, bytes)| bytes.len())
        .expect("the table was flushed");
    bytes[30] ^= 0x10;
    std::fs::write(&file, bytes).expect("writable");
    file.to_string_lossy().into_owned()
}

/// Stores 200 blocks of two events, one of them with `user:a`, and damages several of their rows in `table`.
fn with_damaged(data: &Path, table: &str) {
    let node = NodeProcess::start(data);
    (0..200).for_each(|_| drop(node.client().ingest("{\"user\":\"a\"}\n{\"user\":\"b\"}\n")));
    node.wait_indexed();
    node.stop();
    NodeProcess::start(data).stop();
    damage_table(data, table);
}

/// Starts a node whose scrubber does not find the damage first.
fn start_without_scrubber(data: &Path, settings: &str) -> NodeProcess {
    let config = data.with_extension("yaml");
    std::fs::write(&config, format!("audit: {{scrub_every: 0s}}\n{settings}\n")).expect("writable");
    let arguments = vec!["--config".to_owned(), config.to_string_lossy().into_owned()];
    NodeProcess::start_with(data, &NodeOptions { arguments, ..NodeOptions::default() })
}

fn erase_a(node: &NodeProcess) -> std::process::Output {
    run(&["privacy", "erase", "--where", "user:a", "--reason", "r", "--yes", "--no-late", "--url", &node.url])
}

#[test]
fn an_erasure_that_finds_damage_first_is_incomplete_and_the_node_goes_on() {
    let place = tempfile::tempdir().expect("a place for tests");
    let data = place.path().join("data");
    with_damaged(&data, "body_logs");
    let _unsettled = unsettled("no worker may meet the damage before the erasure does");
    let node = start_without_scrubber(&data, "");
    let erased = erase_a(&node);
    assert_eq!(erased.status.code(), Some(6), "{erased:?}");
    assert_eq!(run(&["audit", "verify", "--url", &node.url]).status.code(), Some(7));
    assert_eq!(node.stop().code, Some(0));
}

#[test]
fn erased_events_after_a_damaged_header_are_hidden() {
    let place = tempfile::tempdir().expect("a place for tests");
    let data = place.path().join("data");
    with_damaged(&data, "headers");
    let node = start_without_scrubber(&data, "");
    assert_eq!(node.client().count("user:a"), 200);
    erase_a(&node);
    assert_eq!((node.client().count("user:a"), node.client().count("user:b")), (0, 200));
}

#[test]
fn retention_drops_damaged_bodies() {
    let place = tempfile::tempdir().expect("a place for tests");
    let data = place.path().join("data");
    with_damaged(&data, "body_logs");
    let node = start_without_scrubber(&data, "retention: {logs: {age: 1s}, grace: 0s}");
    eventually("no event is left, and none is missing", || {
        let answer = node.client().get("/v1/query", &[("q", "*")]).expect("reachable").json();
        accepted(answer, |answer| answer["complete"] == true && answer["rows"].as_array().is_some_and(Vec::is_empty))
    });
}

#[test]
fn damaged_control_records_prevent_the_start_with_the_file_and_a_remedy() {
    let place = tempfile::tempdir().expect("a place for tests");
    let data = place.path().join("data");
    for _ in 0..2 {
        assert_eq!(NodeProcess::start(&data).stop().code, Some(0));
    }
    let name = damage_table(&data, "body_control");
    let message = NodeProcess::refused(&data, &NodeOptions::default());
    assert!(message.contains(&name) && message.contains("vigil rebuild"), "{message}");
}

#[test]
fn a_damaged_file_without_events_is_named_by_verification_and_replaced_without_a_peer() {
    let place = tempfile::tempdir().expect("a place for tests");
    let data = place.path().join("data");
    for _ in 0..2 {
        let node = NodeProcess::start(&data);
        node.client().ingest("{\"host\":\"a\"}\n");
        assert_eq!(node.stop().code, Some(0));
    }
    let name = damage_table(&data, "frontier");

    let verified = run(&["audit", "verify", "--json", "--data-dir", &data.to_string_lossy()]);
    assert_eq!(verified.status.code(), Some(0), "the events are intact");
    assert!(String::from_utf8_lossy(&verified.stdout).contains(&name), "{verified:?}");
    let node = NodeProcess::start(&data);
    eventually("the file is replaced", || !data.join("log").join(&name).is_file());
    assert_eq!(node.client().count("host:a"), 2);
}

#[test]
fn a_damaged_write_ahead_log_is_named_even_without_an_index() {
    let place = tempfile::tempdir().expect("a place for tests");
    let data = place.path().join("data");
    let node = NodeProcess::start(&data);
    fill(&node);
    node.kill();
    let name = flip_in_largest(&data.join("log"), "log");
    std::fs::remove_dir_all(data.join("index")).expect("the index is there");

    let node = NodeProcess::start(&data);
    assert!(node.client().count("*") < EVENTS);
    let warnings = node.client().get("/v1/status", &[]).expect("reachable").json()["warnings"].to_string();
    assert!(warnings.contains(&name) && warnings.contains("lost by the disk"), "{warnings}");
    assert!(warnings.contains("Check the latest changes to members, tokens"), "{warnings}");
}

#[test]
fn a_damaged_write_ahead_log_does_not_remove_the_tokens_of_a_quiet_node() {
    for is_killed in [true, false] {
        let place = tempfile::tempdir().expect("a place for tests");
        let data = place.path().join("data");
        let log = place.path().join("data/log");
        let logs = || {
            let all = std::fs::read_dir(&log).expect("the log is there").flatten().map(|entry| entry.path());
            all.filter(|path| path.extension().is_some_and(|end| end == "log"))
        };
        let node = NodeProcess::start(&data);
        let first = logs().min().expect("there is a write-ahead log");
        assert!(run(&["token", "create", "me", "--role", "admin", "--url", &node.url]).status.success());
        if is_killed {
            // A flush ends with the deletion of the first write-ahead log.
            eventually("the store is flushed", || first.metadata().is_err());
            node.kill();
        } else {
            assert_eq!(node.stop().code, Some(0));
        }
        logs().for_each(|file| std::fs::write(file, [0xff; 100]).expect("writable"));

        let node = NodeProcess::start(&data);
        assert_eq!(node.client().get("/v1/status", &[]).expect("reachable").status, 401);
    }
}

#[test]
fn a_node_that_has_lost_its_only_token_stays_closed_until_it_is_recovered() {
    let place = tempfile::tempdir().expect("a place for tests");
    let data = place.path().join("data");
    let node = NodeProcess::start(&data);
    assert!(run(&["token", "create", "me", "--role", "admin", "--url", &node.url]).status.success());
    node.kill();
    std::fs::remove_dir_all(data.join("log")).expect("the log is there");

    let node = NodeProcess::start(&data);
    assert_eq!(node.client().get("/v1/status", &[]).expect("reachable").status, 401);
    assert!(node.printed().contains("vigil user recover"), "{}", node.printed());
    let recovered = run(&["user", "recover", "ada", "--make-admin", "--data-dir", &data.display().to_string()]);
    assert!(recovered.status.success(), "{recovered:?}");
}
