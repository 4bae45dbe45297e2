//! Forwarding to a Splunk that acknowledges late or never.

use std::time::Duration;

use serde_json::{Value, json};
use vigil_tests::splunk::Splunk;
use vigil_tests::{Cluster, Site, TestClock, eventually, run};

use super::{fails_with, forwarder, warns, write};

const NEVER: Duration = Duration::MAX;

fn settings(splunk: &Splunk, batch: u64) -> String {
    let out = json!({"to": "hec", "url": splunk.url, "token": Splunk::TOKEN, "compression": "none", "batch": batch});
    json!({"forwarders": {"out": out}}).to_string()
}

#[track_caller]
fn expect_counts(site: &Site, sent: u64, unacknowledged: u64) -> Value {
    let has_counts = |status: &Value| status["sent"] == sent && status["unacknowledged"] == unacknowledged;
    site.wait_for("it has these counts", |site| forwarder(site, "out"), has_counts)
}

/// Lets Splunk answer this many further questions, and waits until the node has acted on them. Its next question shows that.
#[track_caller]
fn answer_questions(splunk: &Splunk, count: usize) {
    let before = splunk.indexer().answered_questions;
    eventually("the node asks again", || splunk.indexer().answered_questions > before + count);
}

fn copies(splunk: &Splunk) -> Vec<usize> {
    splunk.indexer().copies.values().copied().collect()
}

#[test]
fn late_acknowledgements_and_busy_answers_repeat_nothing_and_hold_nothing_back() {
    let splunk = Splunk::start(NEVER);
    let clock = TestClock::start();
    let cluster = Cluster::with_clock(&clock, &[("site", &settings(&splunk, 10))]);
    let site = &cluster.sites[0];

    write(site, 0..500);
    site.wait_equal(500, |_| copies(&splunk).len());
    clock.advance(Duration::from_secs(35));
    answer_questions(&splunk, 1);

    splunk.indexer().refuses_questions = true;
    site.wait("it fails", |site| fails_with(site, "out", "cannot ask for acknowledgements"));
    splunk.indexer().refuses_events = true;
    write(site, 500..600);
    site.wait_equal("retrying", |site| forwarder(site, "out")["state"].take());
    splunk.indexer().refuses_events = false;
    assert_eq!(expect_counts(site, 0, 600)["state"], "sending");
    let listed = run(&["forwarders", "--url", &site.node().url]);
    assert!(String::from_utf8_lossy(&listed.stdout).contains("waiting for Splunk to acknowledge 600 events"));

    splunk.indexer().refuses_questions = false;
    splunk.indexer().delay = Duration::ZERO;
    expect_counts(site, 600, 0);
    assert_eq!(copies(&splunk), [1; 600]);
    assert_eq!(splunk.indexer().channels.len(), 1);
}

#[test]
fn a_batch_of_several_requests_leaves_an_indexer_that_fails_halfway() {
    let splunk = Splunk::start(Duration::ZERO);
    splunk.indexer().refuses_sticky_events = true;
    let cluster = Cluster::with_settings(&[("site", &settings(&splunk, 100))]);
    let site = &cluster.sites[0];
    let events = (0..100).map(|n| json!({"n": n, "message": "late ".repeat(3_000)}).to_string());
    site.client().ingest(&Vec::from_iter(events).join("\n"));
    expect_counts(site, 100, 0);
    assert_eq!(copies(&splunk), [1; 100]);
}

#[test]
fn what_a_restarted_indexer_has_forgotten_is_sent_again() {
    let splunk = Splunk::start(NEVER);
    let clock = TestClock::start();
    let cluster = Cluster::with_clock(&clock, &[("site", &settings(&splunk, 10))]);
    let site = &cluster.sites[0];

    write(site, 0..10);
    expect_counts(site, 0, 10);
    splunk.indexer().restart();
    splunk.indexer().delay = Duration::ZERO;
    // The first of these requests gets the id of the forgotten one, so its acknowledgement could be for either.
    write(site, 10..30);
    expect_counts(site, 10, 20);

    clock.advance(Duration::from_secs(300));
    expect_counts(site, 30, 0);
    assert_eq!(copies(&splunk), [[2; 10], [2; 10], [1; 10]].concat());
    site.wait("it warns", |site| warns(site, "because Splunk did not acknowledge them"));
    site.wait_equal("idle", |site| forwarder(site, "out")["state"].take());
}

#[test]
fn a_restarted_node_sends_exactly_what_was_not_acknowledged() {
    let splunk = Splunk::start(Duration::ZERO);
    let mut cluster = Cluster::with_settings(&[("site", &settings(&splunk, 10))]);
    let site = &mut cluster.sites[0];
    write(site, 0..10);
    expect_counts(site, 10, 0);

    // Two batches share a block, and only the second is acknowledged.
    splunk.indexer().delay = NEVER;
    write(site, 10..30);
    expect_counts(site, 10, 20);
    splunk.indexer().forget_oldest_request();
    splunk.indexer().delay = Duration::ZERO;
    expect_counts(site, 20, 10);

    site.stop();
    site.start();
    expect_counts(site, 10, 0);
    assert_eq!(copies(&splunk), [[1; 10], [2; 10], [1; 10]].concat());
}

#[test]
fn a_member_hands_over_its_turn_only_after_the_acknowledgements() {
    let splunk = Splunk::start(NEVER);
    let settings = settings(&splunk, 10);
    let cluster = Cluster::with_settings(&[("a", &settings), ("b", "")]);
    let [a, b] = [&cluster.sites[0], &cluster.sites[1]];
    write(b, 0..10);
    expect_counts(a, 0, 10);

    b.write_settings(&settings);
    b.wait_equal(json!(["a", "b"]), |site| forwarder(site, "out")["members"].take());
    answer_questions(&splunk, 3);
    splunk.indexer().delay = Duration::ZERO;
    b.wait_equal("idle", |site| forwarder(site, "out")["state"].take());
    write(b, 10..20);
    expect_counts(b, 10, 0);
    assert_eq!(copies(&splunk), [1; 20]);
}

#[test]
fn a_mended_token_is_read_again_and_a_test_waits_for_its_acknowledgement() {
    let splunk = Splunk::start(NEVER);
    let token = tempfile::NamedTempFile::new().expect("a file");
    std::fs::write(&token, "wrong\n").expect("a file");
    let out = json!({"to": "hec", "url": splunk.url, "token_file": token.path(), "timeout": "2s"});
    let cluster = Cluster::with_settings(&[("site", &json!({"forwarders": {"out": out}}).to_string())]);
    let site = &cluster.sites[0];
    let is_delivered = || site.post("/v1/forwarders/out/test", "{}").1["delivered"] == true;

    write(site, 0..3);
    site.wait("it fails", |site| fails_with(site, "out", "check the credentials"));
    std::fs::write(&token, Splunk::TOKEN).expect("a file");
    expect_counts(site, 0, 3);
    assert!(!is_delivered());
    splunk.indexer().delay = Duration::ZERO;
    site.wait("the test event is acknowledged", |_| is_delivered());
}
