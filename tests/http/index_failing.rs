//! Tests that a temporarily unwritable index loses no events, affects no results, and recovers by itself.

use vigil_tests::{NodeProcess, eventually};

fn send(node: &NodeProcess, count: u64) {
    let body: String = (0..count).map(|n| format!("{{\"n\":{n},\"message\":\"number {n}\"}}\n")).collect();
    assert_eq!(node.client().ingest(&body)["accepted"], count);
}

/// Whether a warning reports that the index is not following the log.
fn is_behind(node: &NodeProcess) -> bool {
    let status = node.client().get("/v1/status", &[]).expect("reachable").json();
    status["warnings"].to_string().contains("does not follow the log")
}

/// Replaces the index directory with a file, so that nothing can be written below it. `keep` selects whether the index
/// is then put back or has to be rebuilt.
fn fails_and_mends(keep: bool) {
    let place = tempfile::tempdir().expect("a place for tests");
    let dir = place.path().join("data");
    let node = NodeProcess::start(&dir);
    send(&node, 2_000);
    node.wait_indexed();
    assert_eq!(node.client().count("number"), 2_000);

    let index = dir.join("index");
    let away = place.path().join("away");
    std::fs::rename(&index, &away).expect("the index is there");
    std::fs::write(&index, "").expect("writable");
    send(&node, 1_000);
    eventually("the failure is reported", || is_behind(&node));
    send(&node, 1_000);
    assert_eq!(node.client().count("number"), 4_000, "answers are exact meanwhile");

    std::fs::remove_file(&index).expect("there");
    if keep {
        std::fs::rename(&away, &index).expect("writable");
    }
    eventually("it follows again", || !is_behind(&node));
    node.wait_indexed();
    send(&node, 1_000);
    assert_eq!(node.client().count("number"), 5_000);
    node.wait_indexed();
    assert_eq!(node.client().count("number"), 5_000);
    assert_eq!(node.stop().code, Some(0));

    let node = NodeProcess::start(&dir);
    assert!(!node.printed().contains("panicked at"), "{}", node.printed());
    assert_eq!(node.client().count("number"), 5_000);
}

#[test]
fn an_index_that_becomes_usable_again_is_continued() {
    fails_and_mends(true);
}

#[test]
fn an_index_that_is_lost_while_the_node_runs_is_rebuilt() {
    fails_and_mends(false);
}
