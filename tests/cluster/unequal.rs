//! Tests retention on members that keep different amounts: what each deletes, and what its answers say about that.

use std::ops::Range;

use serde_json::Value;
use vigil_tests::{Cluster, Site, TestClock, dated_events, unsettled};

const DAY: i64 = 86_400;

fn count(site: &Site, filter: &str) -> u64 {
    site.client().count(filter)
}

fn ask(site: &Site, query: &str) -> Value {
    site.client().get("/v1/query", &[("q", query)]).expect("reachable").json()
}

fn reasons(answer: &Value) -> Vec<&str> {
    let missing = answer["missing"].as_array().into_iter().flatten();
    missing.filter_map(|missing| missing["reason"].as_str()).collect()
}

/// Sends about 120 bytes per event, in requests of 1,000 events.
fn send_bulk(site: &Site, numbers: Range<u64>, case: &str) {
    for first in numbers.clone().step_by(1_000) {
        site.client().ingest(&dated_events(first..numbers.end.min(first + 1_000), case, 0));
    }
}

/// Changes a site's settings, which starts a retention pass.
fn set_retention(site: &Site, rules: &str) {
    site.write_settings(&format!("retention: {{grace: 0s, {rules}}}\n"));
}

#[test]
fn an_answer_is_incomplete_where_a_peer_keeps_longer() {
    let cluster = Cluster::with_settings(&[("hq", ""), ("small", "")]);
    let [hq, small] = &cluster.sites[..] else { panic!("two sites") };
    hq.client().ingest(&dated_events(0..90, "anna", -20 * DAY));
    hq.client().ingest(&dated_events(90..100, "anna", 0));
    cluster.wait_in_step();
    set_retention(small, "logs: {age: 7d}");
    small.wait("the old events go", |site| count(site, "case:anna") == 10);

    let answer = ask(small, "case:anna | stats count() as n");
    assert_eq!(answer["complete"], false, "{answer}");
    assert!(reasons(&answer).iter().any(|why| why.starts_with("dropped_here") && why.ends_with("ask hq")), "{answer}");
    small.wait("recent times are complete", |site| ask(site, "_time:1d case:anna")["complete"] == true);
    assert_eq!(count(hq, "case:anna"), 100);
    let newest = &ask(small, "n:=99")["rows"][0]["_id"];
    let context = |before| {
        let path = format!("/v1/events/{}/context", newest.as_str().expect("an id"));
        small.client().get(&path, &[("before", before)]).expect("reachable").json()
    };
    assert_eq!(context("20")["complete"], false);
    small.wait("its next neighbours are complete", |_| context("5")["complete"] == true);

    // Once the author's rule has expired them too, no member has them.
    set_retention(hq, "logs: {age: 14d}");
    small.wait("all times are complete", |site| ask(site, "case:anna")["complete"] == true);
}

#[test]
fn events_that_a_hold_has_saved_on_a_peer_are_not_taken_for_expired() {
    let mut cluster = Cluster::asking_members(&[("author", ""), ("court", "")]);
    cluster.sites[0].client().ingest(&dated_events(0..100, "anna", -20 * DAY));
    cluster.wait_in_step();

    // Each side acts while the other is away.
    cluster.sites[0].stop();
    assert_eq!(cluster.sites[1].post("/v1/privacy/holds", r#"{"name":"case-7","filter":"case:anna"}"#).0, 200);
    cluster.sites[1].stop();
    cluster.sites[0].start();
    set_retention(&cluster.sites[0], "logs: {age: 7d}");
    cluster.sites[0].wait("the old events go", |site| site.records_here("logs") == 0);
    cluster.sites[1].start();
    cluster.wait_same_headers();

    let query = [("q", "case:anna | stats count() as n")];
    let counted = |site: &Site| site.whole_answer("/v1/query", &query)["rows"][0]["n"].clone();
    assert_eq!(counted(&cluster.sites[0]), 100);
    cluster.sites[0].stop();
    cluster.sites[0].start();
    assert_eq!(counted(&cluster.sites[0]), 100, "after a restart");

    assert_eq!(cluster.sites[1].delete("/v1/privacy/holds/case-7").0, 200);
    cluster.running().for_each(|site| site.wait("the release frees them", |site| counted(site) == 0));
}

#[test]
fn the_volume_of_another_site_deletes_only_copies() {
    let cluster = Cluster::with_settings(&[("big", ""), ("small", "")]);
    let [big, small] = &cluster.sites[..] else { panic!("two sites") };
    small.client().ingest(&dated_events(0..100, "own", -DAY));
    send_bulk(big, 0..20_000, "bulk");
    cluster.wait_in_step();
    set_retention(small, "logs: {size: 1MiB}");
    small.wait("the copies go", |site| count(site, "case:bulk") < 15_000);
    assert_eq!((count(small, "case:own"), count(big, "case:own"), count(big, "case:bulk")), (100, 100, 20_000));
    assert_eq!(ask(small, "*")["complete"], false);

    // Its own volume deletes its own oldest events, but only here.
    send_bulk(small, 100..20_000, "more");
    big.wait("they are replicated", |site| count(site, "case:more") == 19_900);
    set_retention(small, "logs: {size: 1000KiB}");
    small.wait("its own events go", |site| count(site, "case:own") == 0);
    cluster.wait_same_headers();
    assert_eq!(count(big, "*"), 40_000);
    let marks = big.client().get("/v1/query", &[("q", "control.kind:retention*"), ("class", "control")]);
    assert_eq!(marks.expect("reachable").json()["rows"], serde_json::json!([]));

    // A copy of a later block is still confirmed, although the front of the log is gone there.
    let body = dated_events(0..1, "confirmed", 0);
    let answer = big.client().post("/v1/ingest?replicas=1", &[], body.as_bytes()).expect("reachable");
    assert_eq!(answer.status, 200, "{}", answer.text);
}

#[test]
fn a_copy_that_an_edge_node_relies_on_stays_until_a_member_with_room_has_it() {
    let limited = "retention: {grace: 0s, logs: {size: 1MiB}}\n";
    let mut cluster = Cluster::with_clock(&TestClock::start(), &[("small", ""), ("edge", "profile: edge\n")]);
    cluster.sites[0].client().ingest(&dated_events(0..100, "own", -DAY));
    send_bulk(&cluster.sites[1], 0..20_000, "edge");
    cluster.sites[0].wait("the events arrive", |site| count(site, "case:edge") == 20_000);
    cluster.sites[0].write_settings(limited);
    cluster.sites[0].hurry("the stall is an incident", |site| {
        site.client().get("/v1/incidents", &[]).expect("reachable").text.contains("retention")
    });
    assert_eq!(count(&cluster.sites[0], "*"), 20_100);

    {
        let _unsettled = unsettled("no copy may go before the new member has it");
        cluster.join_with_settings("big", "");
    }
    cluster.sites[0].wait("the copies go", |site| count(site, "case:edge") < 15_000);
    // The new member may still be pulling, but it has at least as many as have gone.
    let gone = 20_000 - count(&cluster.sites[0], "case:edge");
    assert!(count(&cluster.sites[2], "case:edge") >= gone);
    cluster.sites[2].wait_equal(20_000, |site| count(site, "case:edge"));
    assert_eq!(count(&cluster.sites[0], "case:own"), 100);
}

#[test]
fn one_event_does_not_pin_the_rest_of_its_log() {
    let mut cluster = Cluster::with_settings(&[("author", ""), ("peer", "")]);
    let client = cluster.sites[0].client();
    client.ingest(&dated_events(0..1, "future", 3_650 * DAY));
    client.ingest(&dated_events(0..100, "old", -20 * DAY));
    // More ranges than gossip can name.
    for n in 0..24 {
        client.ingest(&dated_events(n..n + 1, "kept", -20 * DAY));
        client.ingest(&dated_events(0..10, "old", -20 * DAY));
    }
    client.ingest(&dated_events(0..10, "new", 0));
    cluster.wait_in_step();
    set_retention(&cluster.sites[0], "logs: {age: 7d}, keep: [{where: 'case:kept', age: 100d}]");
    for site in &cluster.sites {
        site.wait("the old events go", |site| count(site, "case:old") == 0);
        assert_eq!(count(site, "_time:[2000-01-01T00:00:00Z, 2100-01-01T00:00:00Z]"), 35);
    }

    // What stays reaches a new member, and nothing comes back after a crash.
    cluster.sites[0].kill();
    cluster.sites[0].start();
    cluster.join_with_settings("late", "");
    cluster.wait_in_step();
    for site in &cluster.sites {
        site.wait("the kept events are there", |site| count(site, "case:kept") == 24);
        assert_eq!(count(site, "case:old"), 0);
    }
    cluster.sites[0].wait("a complete answer", |site| ask(site, "*")["complete"] == true);
    let verified = vigil_tests::run(&["--url", &cluster.sites[0].node().url, "audit", "verify"]);
    assert!(verified.status.success(), "{verified:?}");

    // The event in the future ages from its arrival.
    set_retention(&cluster.sites[0], "logs: {age: 1s}");
    cluster.sites[0].wait("everything goes", |site| count(site, "_time:>2000-01-01T00:00:00Z") == 0);
}

#[test]
fn a_deleted_event_in_the_future_leaves_the_present_complete() {
    let cluster = Cluster::with_settings(&[("hq", ""), ("small", "")]);
    let [hq, small] = &cluster.sites[..] else { panic!("two sites") };
    hq.client().ingest(&(dated_events(0..1, "future", 3_650 * DAY) + &dated_events(0..9, "old", -20 * DAY)));
    cluster.wait_in_step();
    set_retention(small, "logs: {age: 1s}");
    small.wait("the events go", |site| count(site, "case:old") == 0);
    let tomorrow = [("q", "*"), ("from", "now+1d"), ("to", "now+2d")];
    small.wait("a complete answer", |site| {
        site.client().get("/v1/query", &tomorrow).expect("reachable").json()["complete"] == true
    });
    assert_eq!(ask(small, "_time:>2030-01-01T00:00:00Z")["complete"], false);
}
