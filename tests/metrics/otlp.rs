//! Tests of OpenTelemetry's metrics in JSON. The tests of clients send protobuf with the real SDK.

use serde_json::{Value, json};
use vigil_tests::{Answer, Client};

use crate::{NOON, Node};

const CUMULATIVE: u8 = 2;
const DELTA: u8 = 1;

fn counter(name: &str, temporality: u8) -> Value {
    let point = json!({"timeUnixNano": (NOON * 1_000_000).to_string(), "asInt": "3"});
    json!({"name": name, "sum": {"aggregationTemporality": temporality, "isMonotonic": true, "dataPoints": [point]}})
}

fn export(client: &Client, path: &str, metrics: &[Value]) -> Answer {
    let attribute = |key: &str, value: &str| json!({"key": key, "value": {"stringValue": value}});
    let resource = json!({"attributes": [attribute("service.name", "shop"), attribute("host.name", "web-1")]});
    let body = json!({"resourceMetrics": [{"resource": resource, "scopeMetrics": [{"metrics": metrics}]}]});
    client.post(path, &[("content-type", "application/json")], body.to_string().as_bytes()).expect("reachable")
}

#[test]
fn every_path_stores_series_with_translated_names() {
    let node = Node::start("");
    let client = node.client();
    let paths = ["/v1/metrics", "/otlp/v1/metrics", "/api/v1/otlp/v1/metrics", "/insert/opentelemetry/v1/metrics"];
    for (n, path) in paths.iter().enumerate() {
        let answer = export(&client, path, &[counter(&format!("orders.n{n}"), CUMULATIVE)]);
        assert_eq!((answer.status, answer.text.as_str()), (200, "{}"), "{path}");
        let name = format!("orders_n{n}_total");
        assert_eq!(client.promql_at(&name, NOON), [format!(r#"{name}{{job="shop"}} 3"#)]);
    }
    assert_eq!(client.promql_at("target_info", NOON), [r#"target_info{host_name="web-1", job="shop"} 1"#]);
    let described = client.prometheus("metadata", &[("metric", "orders_n0_total"), ("start", "0")]);
    assert_eq!(described["data"]["orders_n0_total"][0]["type"], "counter", "{described}");
}

#[test]
fn deltas_are_refused_with_advice_and_the_other_points_are_stored() {
    let node = Node::start("");
    let client = node.client();
    let partial = export(&client, "/v1/metrics", &[counter("jobs", DELTA), counter("orders", CUMULATIVE)]);
    assert_eq!((partial.status, &partial.json()["partialSuccess"]["rejectedDataPoints"]), (200, &json!("1")));
    assert!(partial.text.contains("jobs") && partial.text.contains("deltatocumulative"), "{}", partial.text);
    assert_eq!(client.promql_at(r#"{__name__=~".+_total"}"#, NOON), [r#"orders_total{job="shop"} 3"#]);

    let refused = export(&client, "/v1/metrics", &[counter("jobs", DELTA)]);
    assert_eq!((refused.status, &refused.json()["code"]), (400, &json!(3)), "{}", refused.text);
}

#[test]
fn closing_the_source_refuses_metrics_too() {
    let node = Node::start("sources: {otlp: {enabled: false}}");
    assert_eq!(export(&node.client(), "/v1/metrics", &[counter("orders", CUMULATIVE)]).status, 403);
}
