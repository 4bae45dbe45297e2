//! Tests that a half-stored request can be completed although a plugin has dropped some of its events.

use vigil_node::Refusal;

use crate::client::{Node, lines};
use crate::fake::Script;

/// A node whose plugin drops the first ten events of each chunk, and which refuses the second submission.
fn node() -> Node {
    let full = Refusal::NoSpace("full".to_owned());
    Node::new(Script { plugin_drops: Some(10), refusals: [None, Some(full)].into(), ..Script::default() })
}

#[tokio::test]
async fn a_keyed_request_resumes_only_if_the_same_events_are_dropped() {
    let node = node();
    let send = || node.post("/v1/ingest", &[("idempotency-key", "k")], lines(2_000));
    assert_eq!(send().await.json()["accepted"], 1_014);
    node.fake.script(|script| script.plugin_drops = Some(11));
    assert_eq!(send().await.code(), (422, "key_reused".to_owned()));
    node.fake.script(|script| script.plugin_drops = Some(10));
    assert_eq!(send().await.json()["accepted"], 1_980);
    let sent: Vec<String> = lines(2_000).lines().map(str::to_owned).collect();
    assert_eq!(node.fake.messages(), [&sent[10..1_024], &sent[1_034..]].concat());
}

#[tokio::test]
async fn refused_events_are_named_by_their_position_in_the_request() {
    let answer = node().ingest(lines(2_000)).await.text();
    assert!(answer.contains("events 1035 to 2000 were not taken"), "{answer}");
}
