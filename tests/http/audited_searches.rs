//! Tests that exports, and on request all searches, leave an audit event.

use serde_json::{Value, json};

use crate::inputs::Node;

/// Returns the audit events of this action, without the searches of the test itself.
fn audited(node: &Node, admin: &str, action: &str) -> Vec<Value> {
    node.rows(admin, "audit", &format!("event.action:={action} user.name:=eyes | sort by (_time)"))
}

fn node_with_reader(settings: &str) -> (Node, [String; 2]) {
    let node = Node::start(settings);
    node.process.client().ingest(r#"{"job":"j","message":"needle"}"#);
    let admin = node.first_admin();
    let reader = node.token(&admin, &json!({"name": "eyes", "role": "reader"}));
    (node, [admin, reader])
}

#[test]
fn exports_are_audited_by_default_and_searches_are_not() {
    let (node, [admin, reader]) = node_with_reader("");
    node.get(&reader, "/v1/query", &[("q", "searched")]);
    node.get(&reader, "/select/logsql/query", &[("query", "searched"), ("limit", "10")]);
    node.get(&reader, "/select/logsql/query", &[("query", "searched | limit 10")]);
    node.get(&reader, "/select/logsql/query", &[("query", "searched | stats count()")]);
    node.post(&reader, "/v1/query", &json!({"q": "as_csv", "format": "csv"}).to_string());
    node.get(&reader, "/select/logsql/query", &[("query", "unlimited")]);
    let mut export = vigil_tests::clean_command();
    let token_file = node.place.path().join("token");
    std::fs::write(&token_file, &reader).expect("a file");
    export.args(["--url", &node.process.url, "--token-file"]).arg(token_file);
    let output = export
        .args(["export", "--file"])
        .arg(node.place.path().join("out.ndjson"))
        .arg("needle")
        .output()
        .expect("it runs");
    assert!(output.status.success(), "{output:?}");

    let exports = audited(&node, &admin, "query.export");
    let texts: Vec<&Value> = exports.iter().map(|event| &event["query.text"]).collect();
    assert_eq!(texts, ["as_csv", "unlimited", "needle"]);
    assert!(audited(&node, &admin, "query.search").is_empty());
}

#[test]
fn every_front_end_is_audited_on_request() {
    let (node, [admin, reader]) = node_with_reader("audit: {queries: all}\n");
    let selector = r#"{job="j"}"#;
    let searches = [
        ("/v1/query", "q", "needle"),
        ("/v1/fields", "q", "needle"),
        ("/v1/values/job", "q", "needle"),
        ("/v1/hits", "q", "needle"),
        ("/loki/api/v1/query_range", "query", selector),
        ("/loki/api/v1/series", "match[]", selector),
        ("/select/logsql/hits", "query", "needle"),
        ("/select/logsql/stats_query", "query", "* | stats count()"),
        ("/v1/query", "q", "(unclosed"),
        ("/api/v1/query", "query", "sum(up)"),
        ("/api/v1/series", "match[]", selector),
    ];
    for (path, name, query) in searches {
        node.get(&reader, path, &[(name, query)]);
    }
    let events = audited(&node, &admin, "query.search");
    let found: Vec<Value> = events.iter().map(|event| json!([event["url.path"], event["query.text"]])).collect();
    assert_eq!(found, searches.map(|(path, _, query)| json!([path, query])));
    assert_eq!([&events[0]["event.outcome"], &events[8]["event.outcome"]], ["success", "failure"]);

    let password = ["tr0ub4dor", "and3horses"].concat();
    node.get(&reader, "/v1/query", &[("q", &format!("\"password={password}\" OR {reader}"))]);
    let events = json!(audited(&node, &admin, "query.search")).to_string();
    assert!(!events.contains(&password) && !events.contains(&reader), "{events}");
}

#[test]
fn the_audit_of_exports_can_be_turned_off() {
    let (node, [admin, reader]) = node_with_reader("audit: {queries: off}\n");
    assert_eq!(node.get(&reader, "/v1/query", &[("q", "*"), ("format", "csv")]).status, 200);
    assert!(audited(&node, &admin, "query.export").is_empty());
}
