//! Tests sliding thresholds and the end of an absence on real nodes.

use serde_json::json;
use vigil_tests::remote_write::now_millis;
use vigil_tests::{Receiver, Site};

use crate::{incident, notifications_for};

const MINUTE_MS: i64 = 60_000;

fn send(site: &Site, message: &str, time_ms: i64) {
    site.client().ingest(&json!({"time": time_ms, "host": "web-1", "message": message}).to_string());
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
