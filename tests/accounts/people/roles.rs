//! Tests of what roles and groups let a user see, when changes take effect, and how they are audited.

use std::io::Read;

use serde_json::{Value, json};

use super::{Caller, TEAMS, node};

#[test]
fn a_person_sees_the_events_of_their_groups_from_the_next_request_on() {
    let (node, _place) = node("");
    node.client().ingest(TEAMS);
    let ada = Caller::first_admin(&node);
    ada.ok("PUT", "/v1/groups/blue", &json!({"role": "reader", "filter": "team:=blue # ours"}));
    ada.ok("PUT", "/v1/groups/red", &json!({"role": "reader", "filter": "team:=red"}));
    let ben = ada.colleague(&json!({"name": "ben", "groups": ["blue"]}));
    assert_eq!(ben.teams(), ["blue"]);
    assert_eq!(ben.call("GET", "/v1/query?q=*&class=audit", &Value::Null).status, 403);
    ada.ok("PUT", "/v1/groups/red/members/ben", &json!({}));
    assert_eq!(ben.teams(), ["blue", "red"]);
    // A writer has no filter, which must not lift the filter of a reader.
    ada.ok("POST", "/v1/users/ben/role", &json!({"role": "writer"}));
    assert_eq!(ben.teams(), ["blue", "red"]);
    ben.ok("POST", "/v1/ingest", &json!({"message": "by ben"}));
    ada.ok("DELETE", "/v1/groups/blue/members/ben", &Value::Null);
    assert_eq!(ben.teams(), ["red"]);
    ada.ok("DELETE", "/v1/groups/red", &Value::Null);
    ada.ok("PUT", "/v1/groups/red", &json!({"role": "reader"}));
    assert_eq!(ben.refusal("GET", "/v1/query?q=*", &Value::Null), "role_needed", "a new group has no members");
}

#[test]
fn sessions_are_renewed_and_end_for_good() {
    let (node, _place) = node("");
    let ada = Caller::first_admin(&node);
    let ben = ada.colleague(&json!({"name": "ben", "role": "reader"}));
    let renewed = ben.with(&ben.post("/v1/auth/renew")["session"]);
    let other = ben.sign_in("ben").expect("enabled");
    assert_eq!(renewed.get("/v1/me")["ends"], ben.get("/v1/me")["ends"]);
    renewed.post("/v1/auth/logout");
    assert_eq!([&ben, &renewed, &other].map(Caller::is_signed_in), [false, false, true]);

    let mut tail = other.send("GET", "/v1/tail?q=*", &Value::Null);
    assert_eq!(tail.status(), 200);
    ada.post("/v1/users/ben/disable");
    let ended = tail.body_mut().as_reader().read_to_end(&mut Vec::new());
    assert!(!ended.is_err_and(|error| error.to_string().contains("timeout")), "a live tail ends with its session");
    assert!(ben.sign_in("ben").is_none());
    ada.post("/v1/users/ben/enable");
    assert_eq!(other.refusal("POST", "/v1/auth/renew", &json!({})), "session_ended");
    let again = ben.sign_in("ben").expect("enabled");
    ada.post("/v1/users/ben/logout");
    assert!(!again.is_signed_in() && ada.is_signed_in());
}

#[test]
fn no_change_leaves_a_node_without_an_administrator() {
    let (node, _place) = node("");
    let anonymous = Caller::anonymous(&node);
    assert_eq!(anonymous.refusal("POST", "/v1/users", &json!({"name": "eve", "role": "admin"})), "first_user");
    let ada = Caller::first_admin(&node);
    assert_eq!(anonymous.refusal("GET", "/v1/status", &Value::Null), "token_needed");
    assert_eq!(ada.refusal("POST", "/v1/users", &json!({"name": "ADA"})), "name_taken");
    assert_eq!(ada.refusal("POST", "/v1/users", &json!({"name": "a b"})), "bad_profile");
    assert_eq!(
        ada.refusal("POST", "/v1/users", &json!({"name": "b", "role": "reader", "filter": "a:("})),
        "bad_filter"
    );
    assert_eq!(ada.get("/v1/tokens")["tokens"][0]["name"], "ends-free-access", "for members of earlier releases");
    ada.ok("POST", "/v1/users", &json!({"name": "never-invited", "role": "admin"}));
    ada.ok("POST", "/v1/tokens", &json!({"name": "leaked", "role": "admin"}));
    ada.ok("DELETE", "/v1/tokens/leaked", &Value::Null);
    assert_eq!(ada.refusal("POST", "/v1/users/ada/disable", &json!({})), "last_admin");
    assert_eq!(ada.refusal("POST", "/v1/users/ada/role", &json!({"role": "reader"})), "last_admin");
    assert_eq!(ada.refusal("DELETE", "/v1/users/ada", &Value::Null), "last_admin");
    ada.ok("PUT", "/v1/groups/admins", &json!({"role": "admin"}));
    ada.ok("PUT", "/v1/groups/admins/members/ada", &json!({}));
    ada.ok("POST", "/v1/users/ada/role", &json!({"role": "none"}));
    assert_eq!(ada.refusal("DELETE", "/v1/groups/admins", &Value::Null), "last_admin");
    ada.ok("POST", "/v1/tokens", &json!({"name": "rescue", "role": "admin"}));
    ada.ok("DELETE", "/v1/groups/admins", &Value::Null);
}

#[test]
fn logs_name_people_by_id_and_answers_add_the_name() {
    let (node, _place) = node("");
    let ada = Caller::first_admin(&node);
    let ben = ada.colleague(&json!({"name": "benedikt", "email": "b.quirl@x.example", "role": "operator"}));
    let silence = json!({"tests": ["host=a"], "until": "now+1h", "comment": "test", "by": "Quirl"});
    assert_eq!(ben.ok("POST", "/v1/silences", &silence)["by"], "benedikt");
    assert_eq!(ben.refusal("POST", "/v1/users/b.quirl@x.example/enable", &json!({})), "role_needed");
    let id = ada.post("/v1/users/b.quirl@x.example/disable")["id"].clone();

    let audit = ada.rows("audit");
    let event = audit.iter().find(|row| row["event.action"] == "user.disable").expect("it is written down");
    assert_eq!((&event["user.id"], &event["user.target.id"]), (&ada.get("/v1/me")["user"]["id"], &id));
    let shown = ["user.name", "user.target.name", "authentication.method", "source.ip"].map(|name| &event[name]);
    assert_eq!(shown, ["ada", "benedikt", "password", "127.0.0.1"]);
    let reader = json!({"name": "all", "role": "reader", "classes": ["control", "audit", "findings"]});
    let reader = ada.with(&ada.ok("POST", "/v1/tokens", &reader)["secret"]);
    for class in ["control", "audit", "findings"] {
        // Filters operate on the stored values.
        let stored = reader.get(&format!("/v1/query?q=*benedikt*%20OR%20*quirl*&class={class}"));
        assert_eq!(stored["rows"], json!([]), "{class}");
        let all = json!(reader.rows(class)).to_string() + &node.printed();
        assert!(["x.example", "argon2", super::PASSWORD, &ben.secret].iter().all(|text| !all.contains(text)), "{all}");
    }
}
