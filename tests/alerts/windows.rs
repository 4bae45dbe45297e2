//! Tests sliding thresholds and the end of an absence on real nodes.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use serde_json::json;
use vigil_tests::remote_write::now_millis;
use vigil_tests::{Cluster, Receiver, Site, TestClock, eventually, settle, unsettled};

use crate::{RULE, get, incident, notifications_for, tries};

const MINUTE_MS: i64 = 60_000;

fn send(site: &Site, message: &str, time_ms: i64) {
    site.client().ingest(&json!({"time": time_ms, "host": "web-1", "message": message}).to_string());
}

/// Afterwards, the rules that were activated together with [`RULE`] are at work too.
fn raise_an_incident(site: &Site, host: &str) {
    site.wait("the rules are at work", |site| {
        tries(site, host, 3);
        incident(site, host).is_some()
    });
}

#[test]
fn a_burst_across_two_windows_and_two_nodes_is_notified() {
    let rule = "title: T\nid: tries\nquery: failed\ngroup-by: host\nwindow: 5m\nsliding: true\nwhen: count >= 4\n";
    let receiver = Receiver::start();
    let (_place, cluster) = receiver.watched(2, &[rule]);
    let boundary = now_millis() / (5 * MINUTE_MS) * (5 * MINUTE_MS);
    for site in &cluster.sites {
        send(site, "failed", boundary - 2_000);
        send(site, "failed", boundary);
    }
    cluster.sites[0].wait("it is notified", |_| !notifications_for(&receiver, "web-1").is_empty());
    assert_eq!(notifications_for(&receiver, "web-1")[0]["data"]["count"], 4);
}

#[test]
fn the_incident_about_a_silent_host_resolves_when_it_returns() {
    let rule = "title: T\nid: silent\nquery: heartbeat\ngroup-by: host\nwindow: 2m\nwhen: count < 1\n";
    let receiver = Receiver::start();
    let (_place, cluster) = receiver.watched(1, &[rule]);
    let site = &cluster.sites[0];
    send(site, "heartbeat", now_millis() - 10 * MINUTE_MS);
    site.wait("it is notified", |_| !notifications_for(&receiver, "web-1").is_empty());

    send(site, "heartbeat", now_millis());
    site.wait("it resolves", |site| incident(site, "web-1").is_some_and(|incident| incident["state"] == "resolved"));
}

#[test]
fn a_node_that_is_suspended_while_it_evaluates_rules_waits_for_the_senders() {
    let silent = "title: T\nid: silent\nquery: heartbeat\ngroup-by: host\nwindow: 5m\nwhen: count < 1\n";
    let clock = TestClock::start();
    let cluster = Cluster::with_clock(&clock, &[("a", "")]);
    let site = &cluster.sites[0];
    site.post("/v1/rules", &json!({"rules": [{"text": silent}, {"text": RULE}], "activate": true}).to_string());
    send(site, "heartbeat", now_millis());
    raise_an_incident(site, "web-2");

    // Detection begins when a request is acknowledged, so many of the jumps fall into its rounds.
    let traffic = "{\"message\":\"an order was placed\"}\n".repeat(2_000);
    let client = site.client();
    for jump in 0..40 {
        let _unsettled = unsettled("the jumps must find detection at work");
        let acknowledged = AtomicUsize::new(0);
        std::thread::scope(|scope| {
            scope.spawn(|| {
                for _request in 0..2 {
                    client.ingest(&traffic);
                    acknowledged.fetch_add(1, Ordering::Relaxed);
                }
            });
            eventually("a request is acknowledged", || acknowledged.load(Ordering::Relaxed) > jump % 2);
            clock.advance(Duration::from_secs(20 * 60));
        });
    }
    settle();
    assert_eq!(incident(site, "web-1"), None);
    site.hurry("the silence is reported after the grace period", |site| incident(site, "web-1").is_some());
}

#[test]
fn a_second_restart_does_not_end_the_wait_for_the_senders() {
    let silent = "title: T\nid: silent\nquery: heartbeat\ngroup-by: host\nwindow: 1m\ngrace: 2m\nwhen: count < 1\n";
    let clock = TestClock::start();
    let mut cluster = Cluster::with_clock(&clock, &[("a", "")]);
    let site = &mut cluster.sites[0];
    site.post("/v1/rules", &json!({"rules": [{"text": silent}, {"text": RULE}], "activate": true}).to_string());
    raise_an_incident(site, "web-2");
    send(site, "heartbeat", now_millis());
    site.stop();
    clock.advance(Duration::from_secs(20 * 60));
    site.start();
    site.stop();
    site.start();

    raise_an_incident(site, "web-3");
    assert_eq!(incident(site, "web-1"), None);
    site.hurry("the silence is reported after the grace period", |site| incident(site, "web-1").is_some());
}

#[test]
fn the_downtime_of_a_node_is_not_taken_for_silence_if_its_senders_do_not_buffer() {
    let silent = "title: T\nid: silent\nquery: heartbeat\ngroup-by: host\nwindow: 1m\ngrace: 2m\nwhen: count < 1\n";
    let clock = TestClock::start();
    let mut cluster = Cluster::with_clock(&clock, &[("a", "")]);
    let site = &mut cluster.sites[0];
    site.post("/v1/rules", &json!({"rules": [{"text": silent}, {"text": RULE}], "activate": true}).to_string());
    raise_an_incident(site, "web-2");
    send(site, "heartbeat", clock.now().as_millis() as i64);
    site.stop();
    clock.advance(Duration::from_secs(10 * 60));
    site.start();
    for _ in 0..10 {
        send(site, "heartbeat", clock.now().as_millis() as i64);
        settle();
        clock.advance(Duration::from_secs(30));
    }
    raise_an_incident(site, "web-3");
    assert_eq!(incident(site, "web-1"), None);
}

#[test]
fn an_incident_goes_on_if_new_events_overtake_the_backlog_of_a_downtime() {
    let rule = "title: T\nid: boom\nquery: boom\ngroup-by: host\nwindow: 1m\ngrace: 5m\nwhen: count >= 1\nkeep_firing_for: 0s\n";
    let clock = TestClock::start();
    let mut cluster = Cluster::with_clock(&clock, &[("a", "")]);
    let site = &mut cluster.sites[0];
    site.post("/v1/rules", &json!({"rules": [{"text": rule}, {"text": RULE}], "activate": true}).to_string());
    raise_an_incident(site, "web-2");
    send(site, "boom", clock.now().as_millis() as i64);
    site.hurry("it is open", |site| incident(site, "web-1").is_some());
    site.stop();
    clock.advance(Duration::from_secs(10 * 60));
    site.start();

    send(site, "boom", clock.now().as_millis() as i64);
    let listed = |site: &Site| get(site, "/v1/incidents?rule=boom")["incidents"].take();
    let events =
        |site: &Site| -> u64 { listed(site).as_array().unwrap().iter().filter_map(|it| it["events"].as_u64()).sum() };
    site.hurry("both events are counted", |site| events(site) == 2);
    // No backlog comes, and the grace period ends.
    for _minute in 0..7 {
        clock.advance(Duration::from_secs(60));
        send(site, "boom", clock.now().as_millis() as i64);
        settle();
    }
    let states = Vec::from_iter(listed(site).as_array().unwrap().iter().map(|it| it["state"].clone()));
    assert_eq!(states, ["open"]);
}

#[test]
fn an_alert_that_was_over_while_its_node_was_down_has_recovered() {
    let rule = "title: T\nid: boom\nquery: boom\ngroup-by: host\nwindow: 1m\nwhen: count >= 1\nkeep_firing_for: 0s\n";
    let clock = TestClock::start();
    let mut cluster = Cluster::with_clock(&clock, &[("a", "alerts: {resolve_after: 10m}")]);
    let site = &mut cluster.sites[0];
    site.post("/v1/rules", &json!({"rules": [{"text": rule}, {"text": RULE}], "activate": true}).to_string());
    raise_an_incident(site, "web-2");
    send(site, "boom", clock.now().as_millis() as i64);
    site.wait("it is open", |site| incident(site, "web-1").is_some());
    site.stop();
    clock.advance(Duration::from_secs(30 * 60));
    site.start();

    site.hurry("it ends", |site| incident(site, "web-1").is_some_and(|incident| incident["state"] == "resolved"));
    assert_eq!(incident(site, "web-1").unwrap()["reason"], "recovered");
}

#[test]
fn a_threshold_that_only_both_sides_of_a_partition_reach_is_notified_when_they_meet() {
    let (clock, receiver) = (TestClock::start(), Receiver::start());
    let settings = receiver.settings().to_string();
    let mut cluster = Cluster::with_clock(&clock, &[("a", &settings), ("b", &settings)]);
    cluster.sites[0].post("/v1/rules", &json!({"rules": [{"text": RULE}], "activate": true}).to_string());
    raise_an_incident(&cluster.sites[1], "web-2");
    let time = clock.now().as_millis() as i64;
    cluster.each_alone(|place, site| {
        (0..2).for_each(|_| send(site, "Failed password", time));
        settle();
        if place == 1 {
            clock.advance(Duration::from_secs(2 * 3_600));
        }
    });
    cluster.sites[0].hurry("it is notified", |_| !notifications_for(&receiver, "web-1").is_empty());
}
