//! Tests that a private search is only its owner's, and that the content of searches stays out of the logs.

use serde_json::{Value, json};

use super::{Caller, node};

#[test]
fn a_private_search_is_hidden_from_other_users_and_from_the_logs() {
    let (node, _place) = node("");
    let ada = Caller::first_admin(&node);
    let ben = ada.colleague(&json!({"name": "ben", "role": "reader"}));
    let path = "/v1/documents/private-searches/zebra";
    for query in ["user:zebra", "user:zebra level:error"] {
        ben.ok("PUT", path, &json!({"text": format!("name: zebra\nquery: {query}\nfrom: -1h\n")}));
    }
    assert_eq!(ben.get(path)["content"]["query"], "user:zebra level:error");
    assert_eq!(ben.get(&format!("{path}/history"))["versions"].as_array().map(Vec::len), Some(2));
    assert_eq!(ada.get("/v1/documents/private-searches")["documents"], json!([]));
    let report = ada.get("/v1/users/ben").to_string();
    assert!(report.contains("private-search") && !report.contains("zebra"), "{report}");
    let token = ada.ok("POST", "/v1/tokens", &json!({"name": "control", "role": "reader", "classes": ["control"]}));
    let control = ada.with(&token["secret"]).rows("control");
    assert!(control.iter().all(|row| row["control.document_kind"] != "private-search"));
    for rows in [control, ada.rows("audit")] {
        let text = json!(rows).to_string();
        assert!(text.contains("personal") && !text.contains("zebra"), "{text}");
    }
    let shared = json!({"text": "name: A\nquery: a\n"});
    assert_eq!(ben.refusal("PUT", "/v1/documents/searches/a", &shared), "role_needed");
    ben.ok("DELETE", path, &Value::Null);
    assert_eq!(ben.refusal("GET", &format!("{path}/history"), &Value::Null), "unknown_private_search");
}

#[test]
fn the_audit_log_names_a_shared_search_but_not_its_content() {
    let (node, _place) = node("");
    let ada = Caller::first_admin(&node);
    let path = "/v1/documents/searches/first";
    assert_eq!(ada.refusal("PUT", path, &json!({"text": "name: A\nquery: a\nzebra: 1\n"})), "bad_search");
    ada.ok("PUT", path, &json!({"text": "name: zebra\nquery: user:zebra\n"}));
    ada.ok("DELETE", path, &Value::Null);
    let rows = ada.rows("audit");
    assert_eq!(rows.iter().filter(|row| row["document.id"] == "first").count(), 3);
    assert!(!json!(rows).to_string().contains("zebra"), "{rows:?}");
}
