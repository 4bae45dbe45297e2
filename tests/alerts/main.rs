//! Tests that a receiver is notified exactly once of what any node saw, despite failures of nodes and receivers.

mod actions;
mod anomalies;
mod assets;
mod busy_detection;
mod channels;
mod checks;
mod edits;
mod escalation;
mod executor;
mod explain;
mod explain_activity;
mod history;
mod lifecycle;
mod mail;
mod missed;
mod mixed_cluster;
mod mutes;
mod operations;
mod paging;
mod renamed_keys;
mod report;
mod restricted;
mod routing;
mod schemas;
mod secrets;
mod status_page;
mod windows;
mod workflows;

use serde_json::{Value, json};
use vigil_tests::{Receiver, Site, run};

/// Three wrong passwords for one host.
const RULE: &str = "title: Somebody tries passwords\nid: tries\nlevel: high\nquery: '\"failed password\"'\n\
                    group-by: [host]\nwindow: 1h\nwhen: count >= 3\n";

fn get(site: &Site, path: &str) -> Value {
    site.client().get(path, &[]).expect("the node is reachable").json()
}

fn tries(site: &Site, host: &str, count: usize) {
    let line = json!({ "host": host, "message": "Failed password for root" }).to_string() + "\n";
    site.client().ingest(&line.repeat(count));
}

/// Returns a site's view of the incident about a host.
fn incident(site: &Site, host: &str) -> Option<Value> {
    let all = get(site, "/v1/incidents?limit=1000");
    all["incidents"].as_array()?.iter().find(|incident| incident["labels"]["host"] == host).cloned()
}

/// Whether the site knows that a receiver was notified of the incident.
fn is_notified(site: &Site, host: &str) -> bool {
    let Some(incident) = incident(site, host) else { return false };
    let story = get(site, &format!("/v1/incidents/{}", incident["id"].as_str().expect("it has an id")));
    story["timeline"].as_array().is_some_and(|all| all.iter().any(|moment| moment["what"] == "told"))
}

fn notifications_for(receiver: &Receiver, host: &str) -> Vec<Value> {
    receiver.got().into_iter().filter(|notice| notice["data"]["labels"]["host"] == host).collect()
}

#[test]
fn what_three_nodes_saw_together_is_one_incident_and_one_message() {
    let receiver = Receiver::start();
    let (_place, cluster) = receiver.watched(3, &[RULE]);
    // No single node has seen enough events.
    cluster.sites.iter().for_each(|site| tries(site, "web-1", 1));
    for site in &cluster.sites {
        site.wait("the notification is recorded", |site| is_notified(site, "web-1"));
    }
    let ids: Vec<Value> =
        cluster.sites.iter().map(|site| incident(site, "web-1").expect("there")["id"].clone()).collect();
    assert!(ids.iter().all(|id| *id == ids[0]), "{ids:?}");
    let notifications = notifications_for(&receiver, "web-1");
    assert_eq!(notifications.len(), 1, "{notifications:?}");
    assert_eq!(notifications[0]["data"]["count"], 3, "{notifications:?}");
}

#[test]
fn a_silence_of_one_node_is_heeded_by_all_and_an_acknowledgement_too() {
    let receiver = Receiver::start();
    let (_place, cluster) = receiver.watched(2, &[RULE]);
    let a = &cluster.sites[0];
    let b = &cluster.sites[1];
    assert!(run(&["log-level", "debug", "--module", "notification", "--url", &a.node().url]).status.success());
    let silence = json!({ "tests": ["host=\"web-2\""], "until": "now+1h", "comment": "new disk", "by": "anna" });
    let (status, made) = b.post("/v1/silences", &silence.to_string());
    assert_eq!(status, 200, "{made}");
    a.wait("the silence is known", |site| get(site, "/v1/silences")["silences"][0]["id"] == made["id"]);
    tries(a, "web-2", 3);
    a.wait("it is silenced", |site| incident(site, "web-2").is_some_and(|incident| incident["state"] == "silenced"));
    tries(a, "web-3", 3);
    a.wait("the other incident is notified", |site| is_notified(site, "web-3"));
    assert_eq!(notifications_for(&receiver, "web-2"), Vec::<Value>::new());
    let id = incident(a, "web-3").expect("there")["id"].as_str().expect("an id").to_owned();
    let taken = json!({ "decision": "acknowledge", "by": "anna" });
    assert_eq!(a.post(&format!("/v1/incidents/{id}"), &taken.to_string()).0, 200);
    b.wait("it is taken there, too", |site| {
        incident(site, "web-3").is_some_and(|incident| incident["state"] == "acknowledged")
    });
    for reason in ["not notifying: the incident is silenced", "not notifying: the incident is acknowledged"] {
        a.wait(reason, |site| site.node().printed().contains(reason));
    }
    let printed = a.node().printed();
    assert_eq!(printed.matches("the incident is silenced").count(), 1, "a reason is logged once: {printed}");
    assert!(!printed.contains("anna") && !printed.contains("web-2"), "{printed}");
}

#[test]
fn an_isolated_node_notifies_and_the_others_agree_when_they_are_back() {
    let receiver = Receiver::start();
    let (_place, mut cluster) = receiver.watched(3, &[RULE]);
    cluster.sites[0].stop();
    cluster.sites[1].stop();
    tries(&cluster.sites[2], "web-4", 3);
    cluster.sites[2].wait("it notifies", |site| is_notified(site, "web-4"));
    let id = incident(&cluster.sites[2], "web-4").expect("there")["id"].clone();
    cluster.sites[0].start();
    cluster.sites[1].start();
    for site in &cluster.sites {
        site.wait("the notification is recorded", |site| is_notified(site, "web-4"));
        assert_eq!(incident(site, "web-4").expect("there")["id"], id);
    }
    assert_eq!(notifications_for(&receiver, "web-4").len(), 1);
}

#[test]
fn events_just_before_a_crash_are_detected_and_a_receiver_that_was_down_is_notified() {
    let receiver = Receiver::start();
    let (_place, mut cluster) = receiver.watched(1, &[RULE]);
    let site = &mut cluster.sites[0];
    tries(site, "first", 3);
    site.wait("rules are at work", |site| is_notified(site, "first"));
    receiver.answer(503);
    tries(site, "web-5", 3);
    site.kill();
    site.start();
    site.wait("it is found", |site| incident(site, "web-5").is_some());
    receiver.answer(200);
    site.wait("the receiver is notified", |site| is_notified(site, "web-5"));
    assert_eq!(notifications_for(&receiver, "web-5").len(), 1);
    assert_eq!(notifications_for(&receiver, "first").len(), 1, "a restart says nothing again");
}
