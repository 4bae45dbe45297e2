//! Tests that while a lost index partition is rebuilt, the node answers promptly and exactly, and accepts events.

use std::path::{Path, PathBuf};

use vigil_tests::{NodeProcess, eventually, unsettled};

/// Events of the node, spread over [`DAYS`] days.
const EVENTS: u64 = 200_000;
const DAYS: u64 = 4;

fn send(node: &NodeProcess, from: u64, count: u64) {
    let line = |n: u64| {
        let day = 1 + n % DAYS;
        let second = n / DAYS % 60;
        format!(
            "{{\"time\":\"2026-04-0{day}T00:00:{second:02}Z\",\"host\":\"web-{}\",\"message\":\"number {n}\"}}\n",
            n % 3
        )
    };
    let body: String = (from..from + count).map(line).collect();
    assert_eq!(node.client().ingest(&body)["accepted"], count);
}

/// Checks counts that must be the same with a complete index and with none.
fn check(node: &NodeProcess, events: u64) {
    let client = node.client();
    assert_eq!(client.count("*"), events);
    assert_eq!(client.count("host:web-1"), (events + 1) / 3);
    assert_eq!(client.count("_time:2026-04-02"), events / DAYS);
    assert_eq!(client.count("\"number 777\""), 1);
    assert_eq!(client.rows("number | limit 5").len(), 5);
}

fn is_rebuilding(node: &NodeProcess) -> bool {
    let status = node.client().get("/v1/status", &[]).expect("reachable").json();
    status["warnings"].to_string().contains("index: rebuilding")
}

/// Checks the counts again and again, until the index is whole.
fn check_during_rebuild(node: &NodeProcess, events: u64) {
    eventually("the index is whole again", || {
        check(node, events);
        !is_rebuilding(node)
    });
    node.wait_indexed();
}

fn partition_of_the_second_day(data: &Path) -> PathBuf {
    let partition = data.join("index/2026-04-02");
    assert!(partition.is_dir(), "one partition for each day");
    partition
}

/// Overwrites a byte of every postings file.
fn damage(partition: &Path) {
    for entry in std::fs::read_dir(partition).expect("readable").flatten() {
        if entry.path().extension().is_some_and(|end| end == "idx") {
            let mut bytes = std::fs::read(entry.path()).expect("readable");
            bytes[10] ^= 0x40;
            std::fs::write(entry.path(), bytes).expect("writable");
        }
    }
}

#[test]
fn results_are_exact_while_a_partition_is_rebuilt() {
    let place = tempfile::tempdir().expect("a place for tests");
    let data = place.path().join("data");
    let node = NodeProcess::start(&data);
    (0..4).for_each(|n| send(&node, n * EVENTS / 4, EVENTS / 4));
    node.wait_indexed();
    check(&node, EVENTS);
    assert_eq!(node.stop().code, Some(0));

    damage(&partition_of_the_second_day(&data));
    let _unsettled = unsettled("it is queried and killed while it rebuilds the partition");
    let node = NodeProcess::start(&data);
    check(&node, EVENTS);
    send(&node, EVENTS, 1_200);
    check(&node, EVENTS + 1_200);
    node.kill();

    // It dies during the rebuild or just after, and loses the same partition again.
    std::fs::remove_dir_all(data.join("index/2026-04-02")).ok();
    let node = NodeProcess::start(&data);
    check(&node, EVENTS + 1_200);
    check_during_rebuild(&node, EVENTS + 1_200);
    check(&node, EVENTS + 1_200);
    assert!(partition_of_the_second_day(&data).is_dir());
    let printed = node.printed();
    assert!(printed.contains("rebuilding it") || printed.contains("will be rebuilt"), "{printed}");
    assert_eq!(node.stop().code, Some(0));

    let node = NodeProcess::start(&data);
    check(&node, EVENTS + 1_200);
    check_during_rebuild(&node, EVENTS + 1_200);
    let since = node.printed().split_off(printed.len());
    assert!(!since.contains("rebuil") && !since.contains("whole again"), "nothing is left to rebuild: {since}");
    assert!(!node.printed().contains("panicked at"), "{}", node.printed());
}

#[test]
fn answers_are_exact_while_the_whole_index_is_rebuilt() {
    let place = tempfile::tempdir().expect("a place for tests");
    let data = place.path().join("data");
    let node = NodeProcess::start(&data);
    send(&node, 0, 60_000);
    assert_eq!(node.stop().code, Some(0));
    std::fs::remove_dir_all(data.join("index")).expect("there");
    let _unsettled = unsettled("it is queried while its index is rebuilt");
    let node = NodeProcess::start(&data);
    check(&node, 60_000);
    send(&node, 60_000, 600);
    check(&node, 60_600);
    check_during_rebuild(&node, 60_600);
    check(&node, 60_600);
    assert!(node.printed().contains("being rebuilt from the log"), "{}", node.printed());
}
