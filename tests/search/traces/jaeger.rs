//! Tests both versions of Jaeger's API.

use expect_test::expect;
use serde_json::json;

use super::{get, numbers, send, shop, span};

#[test]
fn one_span_must_meet_all_conditions_of_a_search() {
    let cluster = shop();
    let client = cluster.sites[0].client();
    let cases: [(&str, &str, &[u64]); 9] = [
        ("operation", "checkout", &[]),
        ("tags", r#"{"error": "true", "code": "503", "cause": "timeout", "span.kind": "server"}"#, &[2]),
        ("tags", r#"{"error": "false"}"#, &[3, 1]),
        ("tag", "code:200", &[1]),
        ("minDuration", "501ms", &[]),
        ("maxDuration", "499999us", &[]),
        ("start", "1700000002000000", &[3, 2]),
        ("end", "1700000002000000", &[2, 1]),
        ("limit", "1", &[3]),
    ];
    for (name, value, traces) in cases {
        let found = get(&client, "/jaeger/api/traces", &[("service", "pay"), (name, value)]);
        assert_eq!(numbers(&found["data"], "traceID"), traces, "{name}={value}");
    }
    let spellings = [("query.serviceName", "pay"), ("query.start_time_min", "2023-11-14T22:13:23Z")];
    assert_eq!(numbers(&get(&client, "/jaeger/api/v3/trace-summaries", &spellings)["summaries"], "traceId"), [3]);
}

#[test]
fn responses_have_jaegers_shapes() {
    let cluster = shop();
    let client = cluster.sites[0].client();
    let ask = |path: &str| client.get(&format!("/jaeger/api/{path}"), &[]).expect("reachable").json();
    assert_eq!(ask("services")["data"], json!(["pay", "web"]));
    assert_eq!(ask("services/web/operations")["data"], json!(["checkout"]));
    assert_eq!(ask("v3/operations?service=pay"), json!({"operations": [{"name": "charge", "spanKind": "server"}]}));
    assert_eq!(ask("traces/9")["errors"][0]["code"], 404);
    assert_eq!(ask("v3/traces/oops")["error"]["httpCode"], 400);
    assert_eq!(
        ask("v3/traces/2")["result"]["resourceSpans"][0]["scopeSpans"][0]["spans"][0]["spanId"],
        "0000000000000002"
    );
    expect![[r#"{"duration":500000,"logs":[{"fields":[{"key":"event","type":"string","value":"retry"},{"key":"cause","type":"string","value":"timeout"}],"timestamp":1700000002500000}],"operationName":"charge","processID":"p1","references":[{"refType":"CHILD_OF","spanID":"0000000000000001","traceID":"00000000000000000000000000000002"}],"spanID":"0000000000000002","startTime":1700000002000000,"tags":[{"key":"code","type":"int64","value":503},{"key":"span.kind","type":"string","value":"server"},{"key":"otel.status_code","type":"string","value":"ERROR"},{"key":"otel.status_description","type":"string","value":"declined"},{"key":"error","type":"bool","value":true}],"traceID":"00000000000000000000000000000002","warnings":[]}"#]].assert_eq(&ask("traces/2")["data"][0]["spans"][0].to_string());
    let edges = json!([{"parent": "web", "child": "pay", "callCount": 3}]);
    cluster.sites[0].wait("the edge", |_| ask("dependencies?endTs=1700000100000")["data"] == edges);
}

#[test]
fn the_name_of_a_service_may_have_slashes() {
    let cluster = shop();
    let client = cluster.sites[0].client();
    send(&client, "shop/web", &[span(4, 1, "browse")]);
    for name in ["shop/web", "shop%2Fweb"] {
        assert_eq!(get(&client, &format!("/jaeger/api/services/{name}/operations"), &[])["data"], json!(["browse"]));
    }
}
