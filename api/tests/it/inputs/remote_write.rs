//! Tests that failures of remote write have the statuses on which Prometheus sends again, falls back or gives up.

use vigil_api::HttpOptions;
use vigil_crdt::control::{Role, Scope};
use vigil_node::Refusal;
use vigil_signin::rate_limits::Rate;

use super::field;
use crate::client::{Node, options};
use crate::fake::{Script, busy};

const PATH: &str = "/api/v1/write";

/// A request of version 1.0 with one sample.
fn body() -> Vec<u8> {
    let label = field(1, &[field(1, b"__name__"), field(2, b"up")].concat());
    let request = field(1, &[label, field(2, b"\x10\x01")].concat());
    snap::raw::Encoder::new().compress_vec(&request).expect("short")
}

#[tokio::test]
async fn a_request_without_headers_is_version_1_with_snappy() {
    let answer = Node::new(Script::default()).post(PATH, &[], body()).await;
    assert_eq!(answer.status, 204);
}

#[tokio::test]
async fn what_may_succeed_later_is_503() {
    for refusal in [busy(), Refusal::Stopping, Refusal::Store("the disk fails".to_owned())] {
        let node = Node::new(Script { always: Some(refusal.clone()), ..Script::default() });
        assert_eq!(node.post(PATH, &[], body()).await.status, 503, "{refusal}");
    }
}

#[tokio::test]
async fn the_rate_limit_is_503_with_a_time_to_wait() {
    let mut options: HttpOptions = options();
    options.rates.token = Rate { per_second: 0.001, burst: 1.0 };
    let node = Node::with(Script::default(), options);
    node.fake.add_token(Role::Writer, Scope::default());
    let token = [("authorization", "Bearer writer")];
    assert_eq!(node.post(PATH, &token, body()).await.status, 204);
    let limited = node.post(PATH, &token, body()).await;
    assert_eq!(limited.status, 503);
    assert!(limited.header("retry-after").is_some());
}

#[tokio::test]
async fn unknown_messages_are_415_and_broken_ones_400() {
    let node = Node::new(Script::default());
    for header in [
        ("content-type", "application/x-protobuf;proto=io.prometheus.write.v3.Request"),
        ("content-type", "application/json"),
        ("content-encoding", "br"),
        ("content-encoding", "gzip"),
    ] {
        assert_eq!(node.post(PATH, &[header], body()).await.status, 415, "{header:?}");
    }
    let version_2 = ("content-type", "application/x-protobuf;proto=io.prometheus.write.v2.Request");
    assert_eq!(node.post(PATH, &[version_2], body()).await.status, 400);
    assert_eq!(node.post(PATH, &[], "\x05up 1").await.status, 400);
}
