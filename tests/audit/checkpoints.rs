//! Tests that three nodes compare and witness each other's checkpoints, and that a proof includes them.

use std::time::Duration;

use serde_json::Value;
use vigil_tests::{Cluster, Site, TestClock, run};

use crate::{events, id_of, text, verify};

/// The checkpoints that a site knows.
fn known(site: &Site) -> Vec<Value> {
    let answer = site.client().get("/v1/audit/checkpoints", &[]).expect("reachable").json();
    answer["checkpoints"].as_array().expect("a list").clone()
}

#[test]
fn a_change_is_in_force_once_it_is_acknowledged() {
    let cluster = Cluster::start(1);
    let site = &cluster.sites[0];
    for n in 0..50 {
        site.client().ingest(&events(n..n + 1));
        let (status, written) = site.post("/v1/audit/checkpoints", "{}");
        let stated = written["checkpoints"].as_array().map(Vec::len);
        assert_eq!((status, stated), (200, Some(1)), "the {n}th: {written}");
    }
}

#[test]
fn two_nodes_witness_the_checkpoint_of_a_third() {
    let cluster = Cluster::start(3);
    let site = &cluster.sites[0];
    site.client().ingest(&events(0..200));
    let (status, written) = site.post("/v1/audit/checkpoints", "{}");
    assert_eq!((status, written["checkpoints"][0]["by"].as_str()), (200, Some("site-a")), "{written}");
    for site in &cluster.sites {
        site.wait("two witnesses", |site| {
            let all = known(site);
            all.iter().any(|one| one["by"] == "site-a" && one["witnesses"].as_array().is_some_and(|all| all.len() == 2))
        });
    }
    let place = tempfile::tempdir().expect("a place for tests");
    // A witness needs only the headers.
    cluster.wait_in_step();
    // Any member can prove an event; this one did not write it.
    let url = &cluster.sites[1].node().url;
    let id = id_of(&cluster.sites[1].client(), 150);
    let proof = place.path().join("proof");
    let made = run(&["audit", "prove", &id, "-o", text(&proof), "--url", url]);
    assert!(made.status.success(), "{made:?}");
    let output = verify(&[text(&proof)]);
    let output_text = String::from_utf8_lossy(&output.stdout).into_owned();
    assert!(output.status.success(), "{output:?}");
    assert_eq!(output_text.matches("found the same in its own copy").count(), 2, "{output_text}");
    let bytes = std::fs::metadata(&proof).expect("it is there").len();
    println!("a proof with two witnesses has {bytes} bytes");
    assert!(bytes <= 4_096, "{bytes} bytes");
    let kept = place.path().join("kept.json");
    assert!(run(&["audit", "checkpoints", "--export", text(&kept), "--url", url]).status.success());
    assert!(run(&["audit", "check", text(&proof), "--checkpoint", text(&kept)]).status.success());
}

#[test]
fn an_idle_cluster_stops_writing_checkpoints() {
    let clock = TestClock::start();
    let settings = "audit: {checkpoint_every: 1s}";
    let cluster = Cluster::with_clock(&clock, &[("site-a", settings), ("site-b", settings)]);
    let site = &cluster.sites[0];
    site.wait("checkpoints come to rest", |site| {
        let before = known(site).len();
        for _interval in 0..5 {
            clock.advance(Duration::from_secs(1));
        }
        before >= 2 && known(site).len() == before
    });
    let before = known(site).len();
    site.client().ingest(&events(0..1));
    site.wait("a new event gets a checkpoint", |site| known(site).len() > before);
}
