//! Tests that the personal data of accounts is reported, erased on request, and not lost otherwise.

use serde_json::{Value, json};
use vigil_tests::{NodeProcess, eventually};

use super::{Caller, node};

fn stored_values(admin: &Caller) -> usize {
    admin.rows("audit").iter().filter(|row| row["event.action"] == "personal.store").count()
}

#[test]
fn report_and_erase_cover_an_account() {
    let (node, place) = node("");
    node.client().ingest("{\"user.email\":\"ben@x.example\"}\n");
    let ada = Caller::first_admin(&node);
    let before = stored_values(&ada);
    let ben = ada.colleague(&json!({"name": "ben", "email": "ben@x.example", "role": "reader"}));
    ada.ok("POST", "/v1/users/ben/profile", &json!({"full_name": "Ben Quirl"}));
    let report = "/v1/privacy/report?subject=user.email:%22ben@x.example%22";
    let account = ada.get(report)["accounts"][0].clone();
    assert_eq!(account["full_name"], "Ben Quirl");
    assert_eq!(account["data"].get("secret-password"), Some(&Value::Null), "named, and not shown");
    assert!(ada.call("GET", &format!("{report}&export=true"), &Value::Null).text.contains("Ben Quirl"));
    assert_eq!(ben.get(report).get("accounts"), None, "accounts are for administrators");

    let erase = |filter: &str, dry_run| {
        ada.ok("POST", "/v1/privacy/erase", &json!({"where": filter, "reason": "test", "dry_run": dry_run}))
    };
    assert_eq!(erase("ben", true).get("accounts"), None, "a word alone names no account");
    assert_eq!(erase("user.email:\"ben@x.example\"", true)["accounts"][0], account);
    assert!(ben.is_signed_in());
    let erased = erase("user.email:\"ben@x.example\"", false);
    assert_eq!((&erased["events"], erased["account_requests"].as_array().map(Vec::len)), (&json!(1), Some(1)));
    assert!(!ben.is_signed_in() && ben.sign_in("ben").is_none());
    eventually("every version is destroyed", || {
        let erasures = ada.get("/v1/privacy/erasures");
        erasures["erasures"].as_array().expect("a list").iter().all(|erasure| erasure["state"] == "done")
    });
    assert_eq!(stored_values(&ada), before);

    node.stop();
    let node = NodeProcess::start(&place.path().join("data"));
    let ada = ada.at(&node);
    let user = ada.get(&format!("/v1/users/{}", account["id"].as_str().expect("an id")));
    assert_eq!([&user["state"], &user["name"], &user["email"]], ["erased", "", ""]);
    assert!(!json!(ada.rows("audit")).to_string().contains("\"ben\""));
    ada.colleague(&json!({"name": "ben"}));
}

#[test]
fn erasing_the_audit_log_leaves_accounts_alone() {
    let (node, _place) = node("");
    let ada = Caller::first_admin(&node);
    ada.ok(
        "POST",
        "/v1/privacy/erase",
        &json!({"where": "*", "classes": ["audit"], "reason": "test", "no_late": true}),
    );
    let rows = ada.rows("audit");
    let value = rows.iter().find(|row| row["event.action"] == "personal.store").expect("it stays");
    let by_id = ada.call("POST", "/v1/privacy/erase", &json!({"ids": [value["_id"]], "reason": "test"}));
    assert_eq!(by_id.status, 400, "{}", by_id.text);
    assert!(ada.sign_in("ada").is_some());
}

#[test]
fn retention_spares_accounts_and_deletes_later_events() {
    let (node, _place) = node("retention:\n  grace: 0s\n  audit: {age: 2s}\n");
    let ada = Caller::first_admin(&node);
    ada.ok("PUT", "/v1/groups/marker", &json!({}));
    let is_there = || ada.rows("audit").iter().any(|row| row["event.action"] == "group.set");
    eventually("an audit event after the account is retired", || !is_there());
    assert!(ada.sign_in("ada").is_some());
}
