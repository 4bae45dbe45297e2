//! Tests that a checkpoint kept elsewhere exposes a truncated data directory.

use vigil_tests::{NodeProcess, run};

use crate::{copy, events, text};

#[test]
fn a_truncated_directory_differs_from_the_checkpoint() {
    let place = tempfile::tempdir().expect("a place for tests");
    let dir = place.path().join("data");
    let cut = place.path().join("cut");
    let kept = place.path().join("kept.json");
    let node = NodeProcess::start(&dir);
    node.client().ingest(&events(0..100));
    assert_eq!(node.stop().code, Some(0));
    copy(&dir, &cut);
    let node = NodeProcess::start(&dir);
    node.client().ingest(&events(100..200));
    let stated = node.client().post("/v1/audit/checkpoints", &[("content-type", "application/json")], b"{}");
    assert_eq!(stated.expect("reachable").status, 200);
    assert!(run(&["audit", "checkpoints", "--export", text(&kept), "--url", &node.url]).status.success());
    assert_eq!(node.stop().code, Some(0));

    let verify = |dir| run(&["audit", "verify", "--data-dir", text(dir), "--checkpoint", text(&kept)]);
    let whole = verify(&dir);
    assert_eq!(whole.status.code(), Some(0), "{whole:?}");
    let found = verify(&cut);
    let output_text = String::from_utf8_lossy(&found.stderr);
    assert_eq!(found.status.code(), Some(7), "{output_text}");
    assert!(output_text.contains("not as in the checkpoint"), "{output_text}");
}
