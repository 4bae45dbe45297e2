//! Backtest, scrubbing test, provenance, and what pages show of rules and notifications.

use serde_json::{Value, json};
use vigil_tests::{Cluster, Receiver, Site};

use super::{RULE, activate_rule, get, node, ok, refusal};

const BACKTEST: &str = "POST /v1/backtest";
const SCRUB: &str = "POST /v1/scrub/test";

#[test]
fn a_backtest_counts_stored_events_and_replays_window_rules() {
    let (node, _place) = node("", &[]);
    let event = |host: &str| json!({"time": "2020-01-01T10:00:00Z", "host": host, "user": "root"}).to_string() + "\n";
    node.client().ingest(&(["a", "b", "a", "a"].map(event).concat() + "{\"user\":\"root\"}\n{\"user\":\"user1\"}\n"));
    let result = |order: Value| ok(&node, BACKTEST, &order)["results"][0].clone();
    assert_eq!(result(json!({"text": RULE}))["events"], 1);
    let found = result(json!({"text": RULE, "from": "2019-12-01", "limit": 2}));
    assert_eq!((&found["events"], &found["complete"]), (&json!(5), &json!(true)));
    assert_eq!(found["rows"].as_array().map(Vec::len), Some(2));
    assert_eq!(node.client().count(found["query"].as_str().expect("a query")), 5);

    let window = "id: often\ntitle: Often\nquery: user:=root\ngroup-by: [host]\nwindow: 1m\nwhen: count >= 3\n";
    let incidents = &result(json!({"text": window, "from": "2019-12-01"}))["incidents"];
    let at = "2020-01-01T10:00:00Z";
    assert_eq!(incidents, &json!([{"group": {"host": "a"}, "from": at, "to": at, "count": 3}]));
    assert_eq!(refusal(&node, BACKTEST, &json!({"text": "id: broken\ndetection: 7\n"})), "bad_rule");
    let many: Vec<String> = (0..17).map(|n| window.replace("often", &format!("often{n}"))).collect();
    assert_eq!(refusal(&node, BACKTEST, &json!({"text": many.join("---\n")})), "no_backtest");

    activate_rule(&node);
    let rule = get(&node, "/v1/rules/root");
    assert_eq!((&rule["tags"], &rule["query"]), (&json!(["attack.t1078"]), &found["query"]));
}

#[test]
fn a_backtest_sees_what_its_token_sees() {
    let (node, _place) = node("", &[]);
    node.client().ingest("{\"user\":\"root\",\"team\":\"blue\"}\n{\"user\":\"root\",\"team\":\"red\"}\n");
    let post = |route, by: &Value, body: Value| {
        let bearer = format!("Bearer {}", by["secret"].as_str().expect("a secret"));
        super::call(&node, route, &[("authorization", &bearer)], &body).json()
    };
    let admin = ok(&node, "POST /v1/tokens", &json!({"name": "admin", "role": "admin"}));
    let blue = post("POST /v1/tokens", &admin, json!({"name": "blue", "role": "reader", "filter": "team:blue"}));
    let found = post(BACKTEST, &blue, json!({"text": RULE}));
    assert!(found["results"][0]["events"] == 1 && !found.to_string().contains("\"red\""), "{found}");
}

#[test]
fn the_scrubbing_test_follows_the_settings_and_stores_nothing() {
    let (node, _place) = node("sources:\n  raw:\n    door: loki\n    pipeline: [scrub: off]\n", &[]);
    let text = "password=hunter2 by user1@example.com";
    let scrubbed = ok(&node, SCRUB, &json!({"text": text}));
    let shown = scrubbed["text"].as_str().expect("a text");
    assert!(!shown.contains("hunter2") && shown.contains("user1@example.com"), "{scrubbed}");
    assert_eq!((&scrubbed["findings"][0]["from"], &scrubbed["enabled"]), (&json!(9), &json!(true)));
    assert!(!ok(&node, SCRUB, &json!({"text": text, "strict": true})).to_string().contains("user1@"));
    let raw = ok(&node, SCRUB, &json!({"text": text, "source": "raw"}));
    assert_eq!(raw, json!({"text": text, "findings": [], "enabled": false}));
    let event = ok(&node, SCRUB, &json!({"text": "{\"password\":\"hunter2\"}", "event": true}));
    assert_eq!(event["findings"][0]["field"], "password");
    assert_eq!(refusal(&node, SCRUB, &json!({"text": text, "event": true})), "bad_event");
    assert_eq!(refusal(&node, SCRUB, &json!({"text": text, "source": "other"})), "unknown_source");
    assert!(!(get(&node, "/v1/query?q=*&class=audit").to_string() + &node.printed()).contains("hunter2"));
}

#[test]
fn provenance_names_author_and_replicas() {
    let mut cluster = Cluster::start(3);
    cluster.sites[2].stop();
    cluster.sites[0].client().ingest("{\"message\":\"hello\"}\n");
    let id = cluster.sites[0].client().rows("hello")[0]["_id"].clone();
    let route = format!("GET /v1/events/{}/provenance", id.as_str().expect("an id"));
    let provenance = |site: &Site| super::call(site.node(), &route, &[], &Value::Null).json();
    let replica = |name: &str, state: &str| json!({"name": name, "this_node": name == "site-b", "state": state});
    let replicas = json!([replica("site-b", "held"), replica("site-a", "held"), replica("site-c", "unknown")]);
    cluster.sites[1].wait("the replicas are known", |site| provenance(site)["replicas"] == replicas);
    ok(cluster.sites[0].node(), "POST /v1/audit/checkpoints", &json!({}));
    cluster.sites[1].wait("it is witnessed", |site| provenance(site)["witnesses"] == json!(["site-b"]));
    let shown = provenance(&cluster.sites[1]);
    assert_eq!((&shown["author"], &shown["verified"]), (&json!("site-a"), &json!(true)));
    assert!(shown["checkpoint"].is_string() && shown["signature"].as_str().is_some_and(|hex| hex.len() == 128));
}

#[test]
fn a_receiver_is_tested_by_name_and_a_timeline_shows_its_failure() {
    let receiver = Receiver::start();
    let (_place, cluster) = receiver.watched(1, &[RULE]);
    let site = &cluster.sites[0];
    let node = cluster.sites[0].node();
    let listed = get(node, "/v1/receivers");
    let name = listed["receivers"][0].as_str().expect("a receiver");
    assert_eq!(listed["channels"][name], json!(["webhook"]));
    let sent = ok(node, &format!("POST /v1/receivers/test?receiver={name}"), &json!({}));
    assert_eq!((&sent["deliveries"], receiver.got().len()), (&json!([{"channel": name, "error": null}]), 1));
    assert_eq!(refusal(node, "POST /v1/receivers/test?receiver=other", &json!({})), "unknown_receiver");

    receiver.answer(404);
    node.client().ingest("{\"user\":\"root\"}\n");
    let attempt = || {
        let id = get(node, "/v1/incidents?rule=root")["incidents"][0]["id"].as_str()?.to_owned();
        let story = get(node, &format!("/v1/incidents/{id}"));
        story["timeline"].as_array()?.iter().find(|moment| moment["failed"].is_object()).cloned()
    };
    site.wait("the failure shows", |_| attempt().is_some());
    let attempt = attempt().expect("it was just there");
    assert_eq!(
        json!([attempt["what"], attempt["receiver"], attempt["failed"]["refused"]]),
        json!(["telling", name, true])
    );
    assert!(attempt["failed"]["error"].as_str().is_some_and(|why| why.contains("404")), "{attempt}");
}
