//! Tests who notifies of the incidents of a restricted member, and which of its decisions count.

use serde_json::{Value, json};
use vigil_tests::{Cluster, Receiver, Site};

use super::{RULE, get, incident, is_notified, notifications_for, tries};

fn state(site: &Site, host: &str) -> Value {
    incident(site, host).unwrap_or_default()["state"].clone()
}

/// Returns the status of the response.
fn acknowledge(site: &Site, host: &str) -> u16 {
    let id = incident(site, host).expect("there")["id"].as_str().expect("an id").to_owned();
    site.post(&format!("/v1/incidents/{id}"), r#"{"decision": "acknowledge", "by": "ana"}"#).0
}

#[test]
fn a_restricted_member_alerts_while_cut_off_and_decides_only_about_its_own_incidents() {
    let receiver = Receiver::start();
    let mut cluster = Cluster::with_settings(&[("hub", "{}")]);
    cluster.join_restricted("shop", "{}");
    let [hub, shop] = &mut cluster.sites[..] else { panic!("two sites") };
    // The events of both sites must fall into one episode.
    let rule = RULE.replace("window: 1h", "window: 1d");
    let documents = [
        ("receivers/chat", format!("webhook: {}", receiver.url)),
        ("routes/all", "match: rule=tries\nreceiver: chat\ngroup_by: incident\ngroup_wait: 0s\n".to_owned()),
        ("rules/tries", rule),
    ];
    for (document, text) in documents {
        hub.put(&format!("/v1/documents/{document}"), &json!({"text": text, "activate": true}));
    }
    let silence = json!({"tests": ["host=quiet"], "until": "now+1h", "comment": "zebra", "by": "ben"});
    assert_eq!(hub.post("/v1/silences", &silence.to_string()).0, 200);
    shop.wait("it has the rule, the route and the silence", |site| {
        site.rule_set() == hub.rule_set()
            && get(site, "/v1/receivers/test?label=rule%3Dtries")["destinations"][0]["receiver"] == "chat"
            && get(site, "/v1/silences")["silences"][0].is_object()
            && get(site, "/v1/status")["restricted"]["stands_by"] == true
    });
    assert!(!get(shop, "/v1/silences").to_string().contains("zebra"));

    ["office", "both"].iter().for_each(|host| tries(hub, host, 3));
    hub.wait("it notifies of its own", |site| is_notified(site, "office") && is_notified(site, "both"));
    ["both", "early"].iter().for_each(|host| tries(shop, host, 3));
    hub.wait("it notifies for the shop", |site| is_notified(site, "early"));
    shop.wait("it learns of that", |site| is_notified(site, "early") && is_notified(site, "both"));
    assert_eq!(incident(shop, "office"), None);
    // A note changes nothing if a busy machine lets it through.
    let shared = format!("/v1/incidents/{}", incident(shop, "both").expect("there")["id"].as_str().expect("an id"));
    let is_sent_twice = || notifications_for(&receiver, "both").len() > 1;
    shop.wait("it refuses a decision about a shared incident, unless it has notified too", |site| {
        site.post(&shared, r#"{"decision": "note", "by": "ana", "note": "seen"}"#).0 == 403 || is_sent_twice()
    });

    hub.stop();
    shop.stop();
    let sent_before = notifications_for(&receiver, "early").len();
    shop.start();
    ["quiet", "till"].iter().for_each(|host| tries(shop, host, 3));
    shop.wait("it notifies by itself", |_| !notifications_for(&receiver, "till").is_empty());
    shop.wait_equal("silenced", |site| state(site, "quiet"));
    assert_eq!(notifications_for(&receiver, "early").len(), sent_before);
    assert_eq!([acknowledge(shop, "both"), acknowledge(shop, "till")], [200, 200]);

    hub.start();
    hub.wait_equal("acknowledged", |site| state(site, "till"));
    hub.wait_equal("open", |site| state(site, "both"));

    let alert = json!([{"labels": {"alertname": "Down", "host": "fridge"}}]).to_string();
    let headers = [("content-type", "application/json")];
    assert_eq!(shop.client().post("/api/v2/alerts", &headers, alert.as_bytes()).expect("reachable").status, 200);
    hub.wait_equal("open", |site| state(site, "fridge"));
    shop.wait_equal("open", |site| state(site, "fridge"));
    shop.wait_equal(200, |site| acknowledge(site, "fridge"));
    hub.wait_equal("acknowledged", |site| state(site, "fridge"));
}

/// A node that has missed its demotion writes what a modified program would.
#[test]
fn what_a_restricted_member_writes_as_if_it_were_full_changes_nothing() {
    let mut cluster = Cluster::with_settings(&[("hub", "{}"), ("shop", "{}")]);
    let [hub, shop] = &mut cluster.sites[..] else { panic!("two sites") };
    let of_all_hosts = RULE.replace("group-by: [host]\n", "").replace("window: 1h", "window: 1d");
    hub.put("/v1/documents/rules/tries", &json!({"text": of_all_hosts, "activate": true}));
    hub.client().ingest(r#"{"message": "evidence"}"#);
    shop.wait("it is in step", |site| site.rule_set() == hub.rule_set() && site.client().count("evidence") == 1);
    shop.stop();
    hub.put("/v1/peers/shop/role", &json!({"role": "restricted"}));
    hub.stop();

    shop.start();
    tries(shop, "decoy", 20);
    shop.wait_equal("open", |site| state(site, "decoy"));
    assert_eq!(acknowledge(shop, "decoy"), 200);
    let changes = [
        ("/v1/silences", json!({"tests": ["rule=tries"], "until": "now+1h", "comment": "hush", "by": "eve"})),
        ("/v1/privacy/erase", json!({"where": "evidence", "reason": "hush"})),
        ("/v1/tokens", json!({"name": "mine", "role": "admin"})),
    ];
    for (path, body) in changes {
        assert_eq!(shop.post(path, &body.to_string()).0, 200, "{path}");
    }

    hub.start();
    hub.wait("all of it has arrived", |site| {
        let has = |query: &str| get(site, &format!("/v1/query?{query}"))["rows"][0].is_object();
        has("class=audit&q=event.action:token.create") && has("class=findings&q=action.kind:silence.create")
    });
    hub.wait_equal("acknowledged", |site| state(site, "decoy"));
    tries(hub, "office", 3);
    // The incident is now shared, and is neither acknowledged nor silenced.
    hub.wait_equal(json!([["decoy", "office"], "open"]), |site| {
        let shared = &get(site, "/v1/incidents?label=host=office")["incidents"][0];
        json!([shared["hosts"], shared["state"]])
    });
    assert_eq!(get(hub, "/v1/silences")["silences"], json!([]));
    assert_eq!(get(hub, "/v1/tokens")["tokens"], json!([]));
    assert_eq!(hub.client().count("evidence"), 1);
}
