//! Tests that a user is paged through their contacts, and that these stay private and erasable.

use serde_json::{Value, json};
use vigil_tests::{Cluster, Receiver, eventually};

use super::{Caller, node};

const ADDRESS: &str = "pager-of-zebra";

#[test]
fn a_user_is_paged_at_an_address_that_others_cannot_see_and_that_is_erased_with_them() {
    let receiver = Receiver::start();
    let (node, _place) = node("");
    let ada = Caller::first_admin(&node);
    let zebra = ada.colleague(&json!({"name": "zebra", "role": "operator"}));
    let reader = ada.colleague(&json!({"name": "ben", "role": "reader"}));
    let activate = |path: &str, text: &str| {
        ada.ok("PUT", &format!("/v1/documents/{path}"), &json!({"text": text, "activate": true}))
    };
    activate("receivers/gateway", &format!("webhook: {}", receiver.url));
    let contacts = json!({"methods": [{"via": "gateway", "address": ADDRESS}]});
    let path = "/v1/oncall/contacts/zebra";
    assert_eq!(zebra.refusal("PUT", path, &json!({"methods": [{"via": "sms", "address": ADDRESS}]})), "bad_contacts");
    zebra.ok("PUT", "/v1/oncall/contacts/me", &contacts);
    assert_eq!(ada.get(path), contacts);
    assert_eq!(reader.refusal("GET", path, &Value::Null), "role_needed");
    assert_eq!(reader.refusal("PUT", path, &json!({})), "role_needed");
    assert_eq!(reader.refusal("POST", &format!("{path}/test"), &json!({})), "role_needed");
    assert_eq!(reader.refusal("PUT", "/v1/oncall/contacts/me", &contacts), "role_needed", "it is a team's receiver");
    assert_eq!(reader.refusal("GET", "/v1/documents/receivers/gateway", &Value::Null), "role_needed");

    activate("policies/night", "steps: [{person: zebra, escalate_after: 1h}]\nlast_resort: {receiver: gateway}\n");
    activate("routes/all", "match: rule=disk\npolicy: night\ngroup_wait: 0s\n");
    activate("rules/disk", "title: Disk full\nid: disk\nlevel: high\nquery: disk\nwindow: 1d\nwhen: count > 0\n");
    ada.ok("POST", "/v1/ingest", &json!({"message": "disk full"}));
    let counts = || reader.get("/v1/oncall/report")["people"][0].clone();
    eventually("the page is recorded", || counts()["pages"] == 1 && !receiver.got().is_empty());
    let page = receiver.got().remove(0);
    assert_eq!(page["data"]["address"], ADDRESS);
    let incident = format!("/v1/incidents/{}", page["data"]["incidents"][0].as_str().expect("an id"));
    zebra.ok("POST", &incident, &json!({"decision": "acknowledge"}));
    eventually("the acknowledgement is counted", || counts()["acknowledged"] == 1);
    assert_eq!(counts()["name"], "zebra");
    let draft = || reader.get(&format!("{incident}/postmortem")).to_string();
    assert!(draft().contains("| acknowledged | zebra |") && !draft().contains(ADDRESS), "{}", draft());
    for class in ["audit", "findings"] {
        let stored = ada.get(&format!("/v1/query?class={class}&q=zebra"));
        assert_eq!(stored["rows"], json!([]), "{class}");
    }

    assert!(ada.get("/v1/users/zebra").to_string().contains(ADDRESS));
    ada.ok("DELETE", "/v1/users/zebra", &Value::Null);
    assert_eq!(ada.refusal("GET", path, &Value::Null), "unknown_user");
    assert_eq!(ada.get("/v1/oncall/routing")["problems"][0]["id"], "night");
    eventually("the name is gone", || !draft().contains("zebra") && counts()["name"] != "zebra");
}

#[test]
fn renaming_or_disabling_the_person_on_call_warns_at_once() {
    let (node, _place) = node("");
    let ada = Caller::first_admin(&node);
    let activate = |path: &str, text: &str| {
        ada.ok("PUT", &format!("/v1/documents/{path}"), &json!({"text": text, "activate": true}))
    };
    activate("receivers/gateway", &format!("webhook: {}", Receiver::start().url));
    for name in ["ben", "cy"] {
        ada.colleague(&json!({"name": name, "role": "operator"}));
        let contacts = json!({"methods": [{"via": "gateway", "address": ADDRESS}]});
        ada.ok("PUT", &format!("/v1/oncall/contacts/{name}"), &contacts);
    }
    let rota = "{zone: UTC, layers: [{start: 2020-01-01, people: [ben]}]}";
    ada.ok("PUT", "/v1/documents/schedules/rota", &json!({ "text": rota }));
    activate("policies/night", "steps: [{schedule: rota}, {person: cy}]\nlast_resort: {receiver: gateway}\n");
    activate("routes/all", "policy: night\n");

    let renamed = ada.ok("POST", "/v1/users/ben/profile", &json!({"name": "benedict"}));
    assert!(renamed["warning"].to_string().contains("`ben` cannot be paged"), "{renamed}");
    let disabled = ada.post("/v1/users/cy/disable");
    assert!(disabled["warning"].to_string().contains("`cy` cannot be paged"), "{disabled}");
}

#[test]
fn an_edit_that_a_concurrent_one_replaces_is_reported_until_the_next() {
    let mut cluster = Cluster::start(2);
    let ada = Caller::first_admin(cluster.sites[0].node());
    let save = |node: &_, minutes: usize| {
        ada.at(node).ok("PUT", "/v1/oncall/contacts/me", &json!({"next_after": format!("{minutes}m")}));
    };
    let is_reported = |node: &_| ada.at(node).get("/v1/oncall/routing").to_string().contains("two nodes at once");
    eventually("the session has arrived", || ada.at(cluster.sites[1].node()).is_signed_in());
    cluster.each_alone(|index, site| {
        save(site.node(), index + 1);
        save(site.node(), index + 3);
        assert!(!is_reported(site.node()));
    });
    eventually("both report it", || cluster.sites.iter().all(|site| is_reported(site.node())));
    save(cluster.sites[0].node(), 5);
    eventually("it is settled", || cluster.sites.iter().all(|site| !is_reported(site.node())));
}
