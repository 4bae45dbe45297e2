//! Tests with OpenTelemetry's Python SDK, over HTTP with protobuf and over gRPC.

use serde_json::json;

use crate::{Node, assert_fields, python};

fn deliver(protocol: &str) {
    let node = Node::with_sources("");
    python("otel.py", &[protocol, node.address(), &crate::EVENTS.to_string()]);
    node.expect_all("service.name:checkout");
    let event = node.one("order.number:=4711");
    assert_fields(
        &event,
        &[
            ("message", json!("order 4711 placed")),
            ("severity_text", json!("WARN")),
            ("level", json!("warn")),
            ("order.number", json!(4711)),
            ("deployment.environment", json!("test")),
            ("source", json!("otlp")),
        ],
    );
}

fn deliver_metrics(protocol: &str) {
    let node = Node::with_sources("");
    python("otel_metrics.py", &[protocol, node.address()]);
    let client = vigil_tests::Client::new(&format!("http://{}", node.address()));
    for (query, expected) in [
        ("sum by (job, payment_method) (orders_placed_total)", r#"{job="checkout", payment_method="card"} 100"#),
        ("sum(histogram_quantile(0.5, order_duration_milliseconds_bucket))", "{} 50"),
        ("sum(histogram_sum(order_size_bytes))", "{} 5050"),
        ("sum(round(histogram_quantile(0.9, order_size_bytes), 10))", "{} 90"),
        ("count by (deployment_environment) (target_info)", r#"{deployment_environment="test"} 1"#),
    ] {
        assert_eq!(client.promql(query), [expected], "{query}");
    }
}

#[test]
fn metrics_over_http() {
    deliver_metrics("http");
}

#[test]
fn metrics_over_grpc() {
    deliver_metrics("grpc");
}

#[test]
fn over_http() {
    deliver("http");
}

#[test]
fn over_grpc() {
    deliver("grpc");
}
