//! Tests what becomes of calendar feeds and schedules when an account or token ends.

use serde_json::{Value, json};

use super::{Caller, node};

#[test]
fn a_feed_works_without_signing_in_until_its_maker_is_gone() {
    let (node, _place) = node("");
    let ada = Caller::first_admin(&node);
    let ben = ada.colleague(&json!({"name": "ben", "email": "ben@example.com", "role": "reader"}));
    let robot = ada.with(&ada.ok("POST", "/v1/tokens", &json!({"name": "robot", "role": "reader"}))["secret"]);
    let text = "{zone: UTC, layers: [{start: 2020-01-01, people: [Ben@example.com]}]}";
    ada.ok("PUT", "/v1/documents/schedules/rota", &json!({ "text": text }));
    let feed_of = |maker: &Caller| {
        let feed = maker.ok("POST", "/v1/oncall/feeds", &json!({"person": "ben"}));
        feed["url"].as_str().and_then(|url| url.strip_prefix(&node.url)).expect("a URL of the node").to_owned()
    };
    let works = |path: &str| Caller::anonymous(&node).call("GET", path, &Value::Null).text.contains("On call: rota");

    let first = feed_of(&ben);
    assert_eq!(feed_of(&ben), first);
    assert_eq!(robot.refusal("DELETE", "/v1/oncall/feeds?person=ben", &Value::Null), "unknown_feed");
    assert!(works(&first) && !works(&format!("{first}0")));
    let secret = first.rsplit('.').next().expect("a secret");
    assert!(!json!([ada.get("/v1/users/ben"), ada.rows("audit")]).to_string().contains(secret));
    ada.ok("DELETE", "/v1/oncall/feeds?person=ben", &Value::Null);
    assert!(!works(&first));

    let feeds = [feed_of(&ben), feed_of(&robot)];
    ada.ok("POST", "/v1/users/ben/role", &json!({"role": "reader", "filter": "team:=blue"}));
    assert!(!works(&feeds[0]), "a reader with a scope sees no schedules");
    ada.ok("POST", "/v1/users/ben/role", &json!({"role": "reader"}));
    assert!(feeds.iter().all(|feed| works(feed)));
    ada.post("/v1/users/ben/disable");
    ada.ok("DELETE", "/v1/tokens/robot", &Value::Null);
    assert!(!feeds.iter().any(|feed| works(feed)));
}

#[test]
fn an_erasure_reports_the_schedules_whose_history_names_the_user() {
    let (node, _place) = node("");
    let ada = Caller::first_admin(&node);
    ada.colleague(&json!({"name": "ben", "email": "ben@example.com", "role": "reader"}));
    for (id, person) in [("rota", "Ben@example.com"), ("rota", "ada"), ("other", "benno")] {
        let schedule = json!({"zone": "UTC", "layers": [{"start": "2020-01-01", "people": [person]}]});
        ada.ok("PUT", &format!("/v1/documents/schedules/{id}"), &json!({"text": schedule.to_string()}));
    }
    let expected = json!(["the user's name stays in these schedules or their history until they are deleted: rota"]);
    let preview = ada.ok("POST", "/v1/privacy/erase", &json!({"where": "user.name:=ben", "dry_run": true}));
    assert_eq!(preview["accounts"][0]["warnings"], expected);
    assert_eq!(ada.ok("DELETE", "/v1/users/ben", &Value::Null)["warnings"], expected);
}
