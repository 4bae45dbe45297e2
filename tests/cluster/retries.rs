//! Tests of requests that are repeated with their idempotency key at another member.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::time::Duration;

use serde_json::Value;
use vigil_tests::{Answer, Cluster, Release, Site, run, test_each_release, throughout};

use crate::events;
use crate::remote::metric;

/// Enough for several blocks.
const EVENTS: u64 = 2_500;
const NDJSON: &str = "application/x-ndjson";
const A: usize = 0;
const B: usize = 1;
const C: usize = 2;

/// Sends events under the one key of these tests, and repeats that while the node is busy.
fn send_of(site: &Site, host: &str, parameters: &str) -> Answer {
    let headers = [("content-type", NDJSON), ("idempotency-key", "batch-1")];
    let (path, body) = (format!("/v1/ingest?{parameters}"), events(0..EVENTS, host));
    let post = |site: &Site| site.client().post(&path, &headers, body.as_bytes()).expect("reachable");
    let answer = site.wait_for("it is not busy", post, |answer| answer.status != 429);
    assert_eq!(answer.json()["accepted"], EVENTS, "{}", answer.text);
    answer
}

fn send(site: &Site) -> Value {
    send_of(site, "web", "").json()
}

#[track_caller]
fn assert_recognised(site: &Site, first: &Value) {
    site.wait("it has the receipt", |site| metric(site, "vigil_receipts_copied_total") > 0);
    let retry = send(site);
    assert_eq!((&retry["replayed"], &retry["receipt"]), (&Value::Bool(true), &first["receipt"]));
}

#[track_caller]
fn assert_stored_again(site: &Site) {
    let before = site.records_here("logs");
    assert_eq!(send(site)["replayed"], Value::Null);
    site.wait_equal(before + EVENTS, |site| site.records_here("logs"));
}

#[test]
fn a_retry_is_recognised_after_the_first_node_died_and_by_a_member_that_was_away() {
    let mut cluster = Cluster::start(3);
    cluster.wait_in_step();
    cluster.sites[C].stop();
    let first = send(&cluster.sites[A]);
    cluster.wait_in_step();
    assert_recognised(&cluster.sites[B], &first);

    cluster.sites[A].kill();
    cluster.sites[B].kill();
    cluster.sites[B].start();
    let alone = send_of(&cluster.sites[B], "web", "replicas=1&timeout=1s");
    assert_eq!(alone.json()["receipt"]["blocks"], first["receipt"]["blocks"]);
    assert_eq!(alone.status, 202, "the dead node is no copy");

    cluster.sites[C].start();
    assert_eq!(send_of(&cluster.sites[B], "web", "replicas=1&timeout=60s").status, 200);
    assert_recognised(&cluster.sites[C], &first);
    cluster.running().for_each(|site| assert_eq!(site.client().count("*"), EVENTS));

    let other_request = send_of(&cluster.sites[B], "db", "");
    assert_eq!((other_request.status, &other_request.json()["replayed"]), (200, &Value::Null));
}

#[test]
fn a_request_that_waited_at_a_frozen_node_is_not_stored_after_its_retry() {
    let cluster = Cluster::start(2);
    send_of(&cluster.sites[B], "earlier", "");
    let frozen = &cluster.sites[A];
    frozen.wait("it follows the receipts", |site| metric(site, "vigil_receipts_copied_total") > 0);
    // With many, some are sure to overtake the receipts.
    let batches = || (0..30).map(|n| (format!("waiting-{n}"), events(n..n + 1, "web")));
    let post_unanswered = |(key, body): (String, String)| {
        let mut stream = TcpStream::connect(frozen.http()).expect("the kernel accepts it");
        let head = format!("host: localhost\r\nconnection: close\r\ncontent-type: {NDJSON}\r\nidempotency-key: {key}");
        let request = format!("POST /v1/ingest HTTP/1.1\r\n{head}\r\ncontent-length: {}\r\n\r\n{body}", body.len());
        stream.write_all(request.as_bytes()).expect("it fits into the socket");
        stream
    };

    frozen.node().signal("-STOP");
    let waiting: Vec<TcpStream> = batches().map(post_unanswered).collect();
    // The timeout of a proxy.
    throughout(Duration::from_secs(3), "nothing is stored", || cluster.sites[B].records_here("logs") == EVENTS);
    for (key, body) in batches() {
        let headers = [("content-type", NDJSON), ("idempotency-key", &key)];
        let retry = |site: &Site| site.client().post("/v1/ingest", &headers, body.as_bytes()).expect("reachable");
        cluster.sites[B].wait("the retry is stored", |site| retry(site).status == 200);
    }
    frozen.node().signal("-CONT");
    waiting.into_iter().for_each(|mut stream| assert!(stream.read_to_end(&mut Vec::new()).expect("an answer") > 0));
    cluster.wait_in_step();
    cluster.running().for_each(|site| assert_eq!(site.client().count("host:web"), 30));
}

#[test]
fn under_placement_a_retry_is_recognised_while_a_holder_answers() {
    let mut cluster = Cluster::asking_members(&[("a", ""), ("b", ""), ("c", "")]);
    cluster.place("logs", 2);
    let first = send(&cluster.sites[A]);
    let (holder, third) = if cluster.sites[A].holders("logs", "a")[1] == "b" { (B, C) } else { (C, B) };
    cluster.sites[holder].wait_equal(EVENTS, |site| site.records_here("logs"));
    cluster.wait_records("logs", 2 * EVENTS);
    cluster.wait_same_headers();
    assert_recognised(&cluster.sites[third], &first);
    assert_eq!(send_of(&cluster.sites[third], "web", "replicas=1&timeout=60s").status, 200);
    assert_eq!(send_of(&cluster.sites[third], "web", "replicas=2&timeout=1s").status, 202);

    cluster.sites[A].stop();
    assert_recognised(&cluster.sites[third], &first);
    cluster.sites[holder].stop();
    assert_stored_again(&cluster.sites[third]);
}

#[test]
fn events_that_a_removal_has_voided_are_stored_again() {
    let mut cluster = Cluster::start(3);
    cluster.wait_in_step();
    cluster.sites[A].stop();
    let first = send(&cluster.sites[C]);
    cluster.wait_in_step();
    assert_recognised(&cluster.sites[B], &first);
    cluster.sites[C].kill();
    cluster.sites[B].stop();
    cluster.sites[A].start();
    let removed = run(&["peers", "remove", "site-c", "-y", "--stolen", "--url", &cluster.sites[A].node().url]);
    assert!(removed.status.success(), "{removed:?}");
    cluster.sites[B].start();
    cluster.sites[B].wait_equal(0, |site| site.client().count("*"));
    assert_stored_again(&cluster.sites[B]);
}

#[test]
fn the_same_request_at_a_site_with_other_labels_is_no_retry() {
    let [berlin, paris] = ["berlin", "paris"].map(|city| format!("sources: {{ingest: {{labels: {{city: {city}}}}}}}"));
    let cluster = Cluster::with_settings(&[("a", &berlin), ("b", &paris), ("c", &berlin)]);
    let first = send(&cluster.sites[A]);
    cluster.wait_in_step();
    assert_recognised(&cluster.sites[C], &first);
    cluster.sites[B].wait("it has the receipt", |site| metric(site, "vigil_receipts_copied_total") > 0);
    assert_stored_again(&cluster.sites[B]);
    assert_eq!(cluster.sites[B].client().count("city:=paris"), EVENTS);
}

#[test]
fn a_restricted_member_suppresses_no_request() {
    let mut cluster = Cluster::with_settings(&[("hq", "")]);
    cluster.join_restricted("shop", "");
    send(&cluster.sites[B]);
    cluster.sites[A].wait_equal(EVENTS, |site| site.records_here("logs"));
    assert_stored_again(&cluster.sites[A]);
}

test_each_release!(an_earlier_release_replicates_beside_members_that_share_receipts);
fn an_earlier_release_replicates_beside_members_that_share_receipts(release: Release) {
    let mut cluster = Cluster::start(2);
    cluster.join_released(release);
    let first = send(&cluster.sites[A]);
    send_of(&cluster.sites[C], "db", "");
    cluster.running().for_each(|site| site.wait_equal(2 * EVENTS, |site| site.client().count("*")));
    assert_recognised(&cluster.sites[B], &first);
}
