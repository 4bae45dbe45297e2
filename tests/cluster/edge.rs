//! Tests of an edge node with a small disk: it drops what other nodes hold, and never the only copy.

use std::path::Path;

use serde_json::Value;
use vigil_tests::{Client, Cluster, dated_events, eventually};

/// `storage.max_disk` of the edge node.
pub(crate) const MAX: u64 = 64 << 20;
/// Events per request: about 1 MB that zstd barely compresses.
pub(crate) const BATCH: u64 = 1_000;

/// Lines that do not compress well, so that a small disk fills soon.
fn batch(first: u64) -> String {
    let mut state = first.wrapping_mul(0x9e37_79b9_7f4a_7c15) | 1;
    let mut word = || {
        state ^= state << 13;
        state ^= state >> 7;
        state ^= state << 17;
        format!("{state:016x}")
    };
    let line = |n| {
        let noise: String = (0..56).map(|_| word()).collect();
        format!("{{\"n\":{n},\"host\":\"edge\",\"message\":\"event {n}\",\"noise\":\"{noise}\"}}\n")
    };
    (first..first + BATCH).map(line).collect()
}

/// Sends one batch and returns whether all of it was accepted. A refused batch may be partly stored; a retry resumes
/// where it stopped.
pub(crate) fn send(client: &Client, first: u64) -> bool {
    let key = format!("batch-{first}");
    let headers = [("content-type", "application/x-ndjson"), ("idempotency-key", key.as_str())];
    let body = batch(first);
    eventually("the node is not busy", || {
        let answer = client.post("/v1/ingest", &headers, body.as_bytes()).expect("the node is reachable");
        match answer.status {
            200 => Ok(true),
            507 => Ok(false),
            429 => Err(answer.text),
            other => panic!("{other}: {}", answer.text),
        }
    })
}

/// Sends up to `most` batches until one is refused for lack of space. Returns how many were accepted.
fn fill(client: &Client, first: u64, most: u64) -> u64 {
    (0..most).take_while(|n| send(client, first + n * BATCH)).count() as u64
}

fn used(dir: &Path) -> u64 {
    vigil_tests::dir_size(dir)
}

/// Returns the count of a query and the number of events reported as dropped here, or `None` if none are reported.
fn here_and_dropped(edge: &Client) -> Option<(u64, u64)> {
    let answer = edge.get("/v1/query", &[("q", "host:edge | stats count() as n")]).expect("reachable").json();
    assert_eq!(answer["complete"], false, "{answer}");
    let here = answer["rows"][0]["n"].as_u64()?;
    let dropped = |it: &&Value| it["reason"].as_str().is_some_and(|reason| reason.starts_with("dropped_here"));
    let dropped = answer["missing"].as_array()?.iter().find(dropped)?["behind_events"].as_u64()?;
    Some((here, dropped))
}

#[test]
fn an_edge_node_drops_only_what_a_peer_holds() {
    let mut cluster = Cluster::apart(1, &[]);
    let config = cluster.sites[0].dir.with_file_name("edge.yaml");
    let settings = format!("storage:\n  max_disk: {}MiB\nindex:\n  memory: 16MiB\n", MAX >> 20);
    std::fs::write(&config, settings).expect("writable");
    let config = config.to_string_lossy().into_owned();
    cluster.add("edge", &["--profile", "edge", "--config", &config]).start();
    let ticket = cluster.sites[0].invite();
    cluster.sites[1].join_by(&ticket);
    let edge = cluster.sites[1].client();
    let dir = cluster.sites[1].dir.clone();

    // Several times the disk size. All of it is accepted, since the other node keeps up.
    let mut taken = 0;
    let mut most = 0;
    while taken < 200 {
        eventually("room", || send(&edge, taken * BATCH));
        taken += 1;
        most = most.max(used(&dir));
    }
    // The limit is soft (docs/operations/cluster.md).
    assert!(most < MAX / 2 * 3, "{most} bytes of {MAX}");
    let full = cluster.sites[0].client();
    eventually("all is on the full node", || full.count("host:edge") == taken * BATCH);
    eventually("the disk falls", || used(&dir) < MAX / 10 * 9);
    eventually("the answer says what was dropped", || {
        here_and_dropped(&edge).is_some_and(|(here, dropped)| {
            assert!(dropped > 0 && here > 0, "{here} are here, {dropped} were dropped");
            here + dropped == taken * BATCH
        })
    });

    // Without a peer, events that no other node holds stay, and the node refuses new ones.
    cluster.sites[0].kill();
    cluster.sites[1].wait("the full node is seen to be gone", |site| {
        site.peer("site-a").is_some_and(|peer| peer["state"] == "offline")
    });
    let more = fill(&edge, taken * BATCH, 1_000);
    assert!((1..1_000).contains(&more), "{more} batches were taken");
    taken += more;

    // It resumes by itself.
    cluster.sites[0].start();
    eventually("room again", || send(&edge, taken * BATCH));
    taken += 1;
    // Nothing is lost, and nothing is there twice.
    cluster.sites[0].wait_equal(taken * BATCH, |full| full.client().count("host:edge"));
}

#[test]
fn a_line_that_has_expired_at_the_head_office_stops_an_edge_node_only_under_a_legal_hold() {
    let mut cluster = Cluster::with_settings(&[("office", "")]);
    let settings = format!("profile: edge\nstorage: {{max_disk: {}MiB}}\nindex: {{memory: 16MiB}}", MAX >> 20);
    cluster.join_restricted("edge", &settings);
    cluster.sites[1].client().ingest(&dated_events(0..1, "old", -3_650 * 86_400));
    let office = &mut cluster.sites[0];
    office.wait_equal(1, |site| site.client().count("case:old"));
    office.restart_with_settings("retention: {grace: 0s, logs: {age: 30d}}");
    office.wait_equal(0, |site| site.client().count("case:old"));
    let hold = |arguments: &[&str]| {
        let url = ["--url", &cluster.sites[0].node().url];
        let output = vigil_tests::run(&[&["privacy", "hold"], arguments, &url].concat());
        assert!(output.status.success(), "{output:?}");
        vigil_tests::settle();
    };

    hold(&["place", "case-7", "--where", "case:old", "--reason", "asked"]);
    let edge = cluster.sites[1].client();
    let taken = fill(&edge, 0, 150);
    assert_eq!(edge.count("case:old"), 1);
    assert!(taken < 150, "the disk fills behind the line");

    hold(&["release", "case-7"]);
    let all = taken + 20;
    (taken..all).for_each(|n| eventually("room", || send(&edge, n * BATCH)));
    cluster.sites[0].wait_equal(all * BATCH, |site| site.client().count("host:edge"));
}
