//! Tests that a live tail leaves out no event silently on a node that lacks bodies.

use std::io::{BufRead, BufReader};
use std::time::Duration;

use serde_json::Value;
use vigil_tests::{Cluster, Site, TIME_LIMIT, TestClock};

use super::{EDGE, assert_all_count, events};
use crate::states::events_here;

/// Returns the lines of a tail until the time limit is over.
fn tail(site: &Site, parameter: &str) -> impl Iterator<Item = Value> + use<> {
    tail_of(site, "level:error", parameter)
}

pub(crate) fn first_cursor(site: &Site) -> String {
    let cursor = tail(site, "").find_map(|line| line["_cursor"].as_str().map(str::to_owned));
    cursor.expect("a tail begins with its cursor")
}

pub(crate) fn tail_of(site: &Site, query: &str, parameter: &str) -> impl Iterator<Item = Value> + use<> {
    let request = ureq::get(format!("{}/v1/tail?q={query}&cursors=true&{parameter}", site.node().url));
    let response = request.config().timeout_global(Some(TIME_LIMIT)).build().call();
    let lines = BufReader::new(response.expect("the tail opens").into_body().into_reader()).lines();
    lines.map_while(Result::ok).filter_map(|line| serde_json::from_str(&line).ok())
}

#[test]
fn a_tail_reports_the_past_events_for_which_no_holder_answers() {
    let mut cluster = Cluster::asking_members(&[("full", ""), ("edge", EDGE)]);
    cluster.sites[0].client().ingest(&events(0..8));
    assert_all_count(&cluster, 8);
    cluster.sites[0].stop();
    let edge = &cluster.sites[1];

    let skipped = tail(edge, "since=2026-01-01T00:00:00Z").find_map(|line| line["_skipped"].as_u64());
    assert_eq!(skipped, Some(8));

    // This format cannot report a gap.
    let parameters = [("query", "*"), ("start_offset", "100y")];
    let refusal = edge.client().get("/select/logsql/tail", &parameters).expect("reachable");
    assert!(refusal.status >= 400 && refusal.text.contains("no member answered for the events of full"), "{refusal:?}");
}

#[test]
fn a_tail_resumes_with_the_events_that_a_small_node_has_dropped_meanwhile() {
    let mut cluster = Cluster::asking_members(&[("big", ""), ("small", "")]);
    let cursor = first_cursor(&cluster.sites[1]);
    cluster.sites[0].client().ingest(&events(0..8));
    cluster.sites[1].wait_equal(8, events_here);
    cluster.sites[1].restart_with_settings("storage: {peer_age: 1d}");
    cluster.sites[1].wait_equal(0, events_here);
    assert_all_count(&cluster, 8);

    let resumed = tail(&cluster.sites[1], &format!("cursor={cursor}"));
    assert_eq!(resumed.filter_map(|line| line["n"].as_u64()).take(2).collect::<Vec<_>>(), [3, 7]);
}

#[test]
fn a_tail_waits_for_a_holder_that_restarts() {
    let mut cluster = Cluster::asking_members(&[("full", ""), ("edge", EDGE)]);
    let cursor = first_cursor(&cluster.sites[1]);
    cluster.sites[1].client().ingest(&events(0..4));
    cluster.sites[0].client().ingest(&events(4..8));
    assert_all_count(&cluster, 8);
    cluster.sites[0].stop();

    let lines = tail(&cluster.sites[1], &format!("cursor={cursor}"));
    let mut numbers = lines.filter_map(|line| line["n"].as_u64().or(line["_skipped"].as_u64()));
    assert_eq!(numbers.next(), Some(3));
    cluster.sites[0].start();
    assert_eq!(numbers.next(), Some(7));
}

#[test]
fn a_gap_is_reported_once_although_the_events_before_it_are_sent_in_parts() {
    let clock = TestClock::start();
    let mut cluster = Cluster::asking_members_with_clock(&clock, &[("full", ""), ("edge", EDGE)]);
    let cursor = first_cursor(&cluster.sites[1]);
    cluster.sites[1].client().ingest(&events(0..200));
    cluster.sites[0].client().ingest(&events(200..208));
    assert_all_count(&cluster, 208);
    cluster.sites[0].stop();
    clock.advance(Duration::from_secs(60));

    let widened = format!("*%7Cformat+'{}'+as+wide", "%3Cmessage%3E".repeat(1_000));
    let lines = tail_of(&cluster.sites[1], &widened, &format!("cursor={cursor}"));
    let gaps = lines.take_while(|line| line["n"] != 199).filter_map(|line| line["_skipped"].as_u64());
    assert_eq!(gaps.collect::<Vec<_>>(), [8]);
}
