//! The document service: one life cycle for every kind, and merges between sites.

use serde_json::{Value, json};
use vigil_tests::{Cluster, NodeProcess};

use super::{RULE, call, get, node, ok, refusal};

const BOARD: &str = "/v1/documents/dashboards/board";
const ROOT: &str = "/v1/documents/rules/root";

fn board(first: &str, second: &str) -> String {
    format!("title: Board\npanels:\n  - query: {first}\n    title: A\n  - query: {second}\n    title: B\n")
}

fn save(node: &NodeProcess, path: &str, text: &str) -> Value {
    let request = json!({"text": text, "activate": path == ROOT});
    ok(node, &format!("PUT {path}"), &request)["saved"][0]["version"].clone()
}

fn shown(node: &NodeProcess, path: &str) -> Value {
    call(node, &format!("GET {path}"), &[], &Value::Null).json()
}

#[test]
fn a_document_is_compared_rolled_back_exported_and_imported() {
    let (node, _place) = node("", &[]);
    // Long enough to be read back from the log.
    let long = "x".repeat(1_000);
    let first = save(&node, BOARD, &board(&long, "b"));
    save(&node, BOARD, &board(&long, "c"));
    assert_eq!(refusal(&node, &format!("PUT {BOARD}"), &json!({"text": "title: A", "base": [first]})), "edit_conflict");
    let diff = get(&node, &format!("{BOARD}/diff"));
    assert!(diff["diff"].as_str().expect("a text").contains("-  - query: b\n+  - query: c\n"), "{diff}");
    assert_eq!(ok(&node, &format!("POST {BOARD}/rollback"), &json!({"version": first}))["text"], board(&long, "b"));

    let file = call(&node, "GET /v1/export/documents/dashboards", &[], &Value::Null).text;
    ok(&node, &format!("DELETE {BOARD}"), &Value::Null);
    let broken = json!({"text": format!("{file}---\nid: other\ncontent: {{}}\n")});
    assert_eq!(refusal(&node, "POST /v1/documents/dashboards", &broken), "bad_dashboard");
    assert_eq!(get(&node, "/v1/documents/dashboards")["documents"], json!([]));
    ok(&node, "POST /v1/documents/dashboards", &json!({"text": file}));
    assert_eq!(get(&node, BOARD)["text"], board(&long, "b"));
}

#[test]
fn a_deleted_rule_that_is_activated_again_is_exported() {
    let (node, _place) = node("", &[]);
    let text = format!("\u{feff}{RULE}");
    let version = save(&node, ROOT, &text);
    ok(&node, &format!("DELETE {ROOT}"), &Value::Null);
    assert_eq!(ok(&node, &format!("POST {ROOT}/activate"), &json!({"version": version}))["state"], "active");

    let file = call(&node, "GET /v1/export/documents/rules", &[], &Value::Null).text;
    ok(&node, &format!("DELETE {ROOT}"), &Value::Null);
    ok(&node, "POST /v1/documents/rules", &json!({"text": file}));
    assert_eq!(get(&node, ROOT)["text"], text);
}

#[test]
fn a_refused_request_does_not_put_a_private_id_into_the_audit_log() {
    let cluster = Cluster::start(1);
    let node = cluster.sites[0].node();
    let refused = call(node, "GET /v1/documents/private-searches/bob", &[("authorization", "Bearer x")], &Value::Null);
    assert_eq!(refused.status, 401);
    let audited = || get(node, "/v1/query?class=audit&q=event.action:access.refuse")["rows"][0].clone();
    cluster.sites[0].wait("the refusal is audited", |_| !audited().is_null());
    assert_eq!(audited()["url.path"], "/v1/documents/private-searches");
}

#[test]
fn the_kind_decides_who_may_write() {
    let (node, _place) = node("", &[]);
    let bearer = |made: Value| format!("Bearer {}", made["secret"].as_str().expect("a secret"));
    let admin = bearer(ok(&node, "POST /v1/tokens", &json!({"name": "admin", "role": "admin"})));
    for (name, role, filter, statuses) in [
        ("reader", "reader", "", [200, 403]),
        ("team", "operator", "a:b", [403, 403]),
        ("all", "operator", "", [200; 2]),
    ] {
        let order = json!({"name": name, "role": role, "filter": filter});
        let token = bearer(call(&node, "POST /v1/tokens", &[("authorization", &admin)], &order).json());
        let status = |route: &str, body: &Value| call(&node, route, &[("authorization", &token)], body).status;
        let read = status("GET /v1/documents/dashboards", &Value::Null);
        assert_eq!([read, status(&format!("PUT {BOARD}"), &json!({"text": "title: A"}))], statuses, "{name}");
    }
}

#[test]
fn edits_on_separated_sites_are_merged_and_a_merged_rule_waits_for_activation() {
    let mut cluster = Cluster::start(2);
    save(cluster.sites[0].node(), BOARD, &board("a", "b"));
    save(cluster.sites[0].node(), ROOT, RULE);
    cluster.sites[1].wait("it is replicated", |site| shown(site.node(), ROOT)["state"] == "active");
    cluster.sites[1].stop();
    save(cluster.sites[0].node(), BOARD, &board("left", "b"));
    save(cluster.sites[0].node(), ROOT, &RULE.replace("high", "low"));
    cluster.sites[0].stop();
    cluster.sites[1].start();
    save(cluster.sites[1].node(), BOARD, &board("a", "right"));
    let reviewed = save(cluster.sites[1].node(), ROOT, &RULE.replace("user: root", "user: admin"));
    cluster.sites[0].start();
    let merged_rule = RULE.replace("high", "low").replace("user: root", "user: admin");
    for site in &cluster.sites {
        for (path, text) in [(BOARD, &board("left", "right")), (ROOT, &merged_rule)] {
            site.wait("the merge is written", |site| {
                let document = shown(site.node(), path);
                document["text"] == **text && document["base"].as_array().is_some_and(|base| base.len() == 1)
            });
        }
        let rule = shown(site.node(), ROOT);
        assert_eq!((&rule["state"], &rule["active_version"]), (&json!("pending"), &reviewed));
    }
    let node = cluster.sites[0].node();
    let diff = get(node, &format!("{ROOT}/diff"))["diff"].as_str().expect("a text").to_owned();
    let added: Vec<&str> = diff.lines().filter(|line| line.starts_with('+')).collect();
    assert_eq!(added.len(), 2, "the edits of both sites: {diff}");
    let activate = format!("POST {ROOT}/activate");
    let merge = shown(node, ROOT)["base"][0].clone();
    for route in [activate.as_str(), "POST /v1/rules/root/enable"] {
        let refused = call(node, route, &[], &json!({}));
        assert_eq!(refused.status, 409, "{}", refused.text);
        assert!(refused.text.contains(merge.as_str().expect("a version")), "{}", refused.text);
    }
    assert_eq!(ok(node, &activate, &json!({"version": merge}))["state"], "active");
    assert_eq!(ok(node, &activate, &json!({}))["state"], "active");
}
