//! Tests that tools are scrubbed, audited and confined to the caller's scope.

use serde_json::{Value, json};
use vigil_tests::Site;
use vigil_tests::remote_write::now_millis;

use super::{assert_no_secret, audited, shop};

/// Returns the text of a tool's result or error.
fn call(site: &Site, token: Option<&str>, tool: &str, arguments: &Value) -> Result<String, String> {
    let parameters = json!({"name": tool, "arguments": arguments});
    let request = json!({"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": parameters});
    let bearer = token.map(|secret| format!("Bearer {secret}"));
    let mut headers = vec![("content-type", "application/json"), ("accept", "application/json, text/event-stream")];
    headers.extend(bearer.as_deref().map(|bearer| ("authorization", bearer)));
    let answer = site.client().post("/mcp", &headers, request.to_string().as_bytes()).expect("an answer").json();
    let text = answer["result"]["content"][0]["text"].as_str().unwrap_or_else(|| panic!("{answer}")).to_owned();
    if answer["result"]["isError"] == true { Err(text) } else { Ok(text) }
}

#[test]
fn results_are_scrubbed_and_calls_are_audited() {
    let cluster = shop(&json!({}));
    let site = &cluster.sites[0];
    assert!(site.client().count("hunterseven") > 0, "the secrets are stored");
    let calls = [
        ("search_logs", json!({"query": "level:error"})),
        ("list_values", json!({"field": "password"})),
        ("explain", json!({"query": "level:error", "from": "-10m"})),
    ];
    for (tool, arguments) in &calls {
        let text = call(site, None, tool, arguments).expect("a result");
        assert_no_secret(&text);
        assert!(text.contains("REDACTED"), "{text}");
        site.wait("the call is audited", |site| audited(site, &format!("assistant.tool:={tool}")).len() == 1);
    }
    site.wait("the operator is warned", |site| site.node().printed().contains("a source has `scrub: off`"));
    for (arguments, expected) in [
        (json!({"query": "* | rename password as p"}), "names a secret"),
        (json!({"query": "* | nonsense("}), "^"),
        (json!({"q": "*"}), "this tool takes query, from"),
        (json!({"query": "*", "limit": 101}), "from 1 to 100"),
        (json!({"query": "*", "from": "soon"}), "parameter `from`"),
    ] {
        let error = call(site, None, "search_logs", &arguments).expect_err("refused");
        assert!(error.contains(expected), "{error}");
    }
    call(site, None, "get_incident", &json!({"id": "changes"})).expect_err("not the stream of changes");
}

#[test]
fn a_message_keeps_no_secret_apart_from_its_event() {
    let cluster = shop(&json!({}));
    for (tool, arguments) in [
        ("search_logs", json!({"query": "message:~\"refused|token\" | top by (message)"})),
        ("search_logs", json!({"query": "_time:1h | patterns | stats count() by pattern"})),
        ("list_values", json!({"field": "message"})),
        // The error is as frequent as in this baseline, and so is quoted as ruled out.
        ("explain", json!({"from": "-4m", "baseline_from": "-8m"})),
    ] {
        let text = call(&cluster.sites[0], None, tool, &arguments).expect("a result");
        assert!(text.contains("login with"), "{text}");
        assert_no_secret(&text);
    }
}

#[test]
fn the_default_range_does_not_cut_that_of_the_query() {
    let cluster = shop(&json!({}));
    let site = &cluster.sites[0];
    site.client().ingest(&json!({"time": now_millis() - 7_200_000, "message": "earlier"}).to_string());
    let text = call(site, None, "search_logs", &json!({"query": "_time:24h earlier"})).expect("a result");
    assert!(text.contains("message=earlier"), "{text}");
}

#[test]
fn tools_see_only_what_the_caller_may() {
    let cluster = shop(&json!({}));
    let site = &cluster.sites[0];
    let hidden = site.client().rows("service:payments | limit 1")[0]["_id"].clone();
    let (_, admin) = site.post("/v1/tokens", r#"{"name": "root", "role": "admin"}"#);
    let bearer = format!("Bearer {}", admin["secret"].as_str().expect("a secret"));
    let wanted = br#"{"name": "team", "role": "reader", "filter": "service:checkout"}"#;
    let token = site.client().post("/v1/tokens", &[("authorization", &bearer)], wanted).expect("an answer").json();
    let call = |tool, arguments| call(site, token["secret"].as_str(), tool, &arguments);

    let services = call("list_values", json!({"field": "service"})).expect("a result");
    assert!(services.contains("checkout") && !services.contains("payments"), "{services}");
    assert!(!call("explain", json!({"from": "-10m"})).expect("a result").contains("payments"));
    call("get_event", json!({"id": hidden})).expect_err("outside the filter");
    call("search_logs", json!({"query": "*", "class": "audit"})).expect_err("outside the classes");
    call("list_incidents", json!({})).expect_err("incidents need the whole scope");
}
