//! Tests that an event is proved on a node and verified without one.

use vigil_tests::{NodeProcess, run};

use crate::{events, id_of, text, verify};

#[test]
fn an_event_is_proved_and_checked_without_a_node() {
    let place = tempfile::tempdir().expect("a place for tests");
    let node = NodeProcess::start(&place.path().join("node"));
    node.client().ingest(&events(0..100));
    let id = id_of(&node.client(), 42);
    let alone = place.path().join("alone");
    let stated = place.path().join("stated");
    let made = run(&["audit", "prove", &id, "-o", text(&alone), "--url", &node.url]);
    assert!(made.status.success(), "{made:?}");
    let written = run(&["audit", "checkpoint", "--url", &node.url]);
    assert!(written.status.success(), "{written:?}");
    let made = run(&["audit", "prove", &id, "-o", text(&stated), "--url", &node.url]);
    assert!(made.status.success(), "{made:?}");
    let kept = place.path().join("kept.json");
    let exported = run(&["audit", "checkpoints", "--export", text(&kept), "--url", &node.url]);
    assert!(exported.status.success(), "{exported:?}");
    node.stop();

    for (file, expected) in [(&alone, "none covers it yet"), (&stated, "the author alone vouches")] {
        for output in [verify(&[text(file)]), run(&["audit", "check", text(file)])] {
            let output_text = String::from_utf8_lossy(&output.stdout).into_owned();
            assert!(
                output.status.success() && output_text.contains(&id) && output_text.contains(expected),
                "{output:?}"
            );
        }
    }
    let author = id.split('.').next().expect("an id begins with its author");
    let output = verify(&[text(&stated), "--node", author, "--checkpoint", text(&kept)]);
    assert!(output.status.success(), "{output:?}");
    assert_eq!(verify(&[text(&alone), "--checkpoint", text(&kept)]).status.code(), Some(7));
    let other = "a".repeat(52);
    assert_eq!(run(&["audit", "check", text(&stated), "--node", &other]).status.code(), Some(7));

    let forged = std::fs::read_to_string(&stated).expect("text").replace("request 42", "request 43");
    std::fs::write(&stated, forged).expect("room");
    for output in [verify(&[text(&stated)]), run(&["audit", "check", text(&stated)])] {
        assert_eq!(output.status.code(), Some(7), "{output:?}");
        assert!(String::from_utf8_lossy(&output.stderr).contains("changed"), "{output:?}");
    }
}
