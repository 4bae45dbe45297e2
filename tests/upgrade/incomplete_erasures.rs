//! Tests that erasures which an earlier release wrongly reported as done are completed after the upgrade.
//!
//! The directory was written by that release: eight people of one block were erased in quick succession, every receipt
//! says `done`, and the events of five of them are still there.

use serde_json::Value;
use vigil_tests::{NodeProcess, accepted, eventually, input};

use crate::unpack;

const PACKED: &str = "upgrade/undone-erasures.tar.gz";

fn erasures(node: &NodeProcess) -> Vec<Value> {
    let answer = node.client().get("/v1/privacy/erasures", &[]).expect("reachable").json();
    answer["erasures"].as_array().cloned().expect("a list")
}

/// Returns when this node wrote its receipt for a completed request.
fn receipt(erasure: &Value) -> Option<&str> {
    let member = &erasure["members"][0];
    assert!(member["destroyed"].as_u64() <= Some(3), "{erasure}");
    (erasure["state"] == "done").then(|| member["since"].as_str()).flatten()
}

#[test]
fn erasures_that_were_called_done_are_done_and_their_receipts_corrected() {
    let place = tempfile::tempdir().expect("a place for tests");
    let dir = unpack(&input(PACKED), place.path());
    let node = NodeProcess::start(&dir);
    // The old receipts date from the day on which the directory was created.
    let is_new = |erasure: &Value| receipt(erasure).is_some_and(|at| at > "2026-12-24T08:37");
    eventually("the events are gone", || node.client().count("who:*") == 0);
    let are_corrected = |all: &Vec<Value>| all.iter().filter(|it| is_new(it)).count() >= 5;
    eventually("the receipts are corrected", || accepted(erasures(&node), are_corrected));
    node.stop();
    let node = NodeProcess::start(&dir);
    let again: Vec<Value> = erasures(&node);
    assert!(again.len() == 8 && again.iter().all(|it| it["state"] == "done"), "{again:?}");
    assert_eq!(node.client().count("who:*"), 0);
}
