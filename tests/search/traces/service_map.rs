//! Tests the edges that come from client spans and links.

use serde_json::{Value, json};
use vigil_tests::Cluster;

use super::{send, span};

#[test]
fn a_server_that_is_down_and_a_linked_consumer_have_edges_on_every_node() {
    let cluster = Cluster::asking_members(&[("full", ""), ("edge", "profile: edge\n")]);
    let client = cluster.sites[0].client();
    let request = |trace| {
        let mut request = span(trace, 1, "GET");
        request["kind"] = json!(3);
        request["attributes"] = json!([{"key": "server.address", "value": {"stringValue": "10.0.0.5"}}]);
        request["status"] = json!({"code": if trace > 2 { 2 } else { 0 }});
        request
    };
    send(&client, "web", &(1..=10).map(request).collect::<Vec<Value>>());
    let answers = [span(1, 2, "get"), span(2, 2, "get")];
    send(&client, "cart", &answers);
    let mut consumer = span(100, 1, "process");
    consumer["links"] = answers.iter().map(|it| json!({"traceId": it["traceId"], "spanId": it["spanId"]})).collect();
    send(&client, "mail", &[consumer]);
    for site in &cluster.sites {
        site.wait_equal(["cart>mail 2", "web>cart 10"], |site| site.client().service_edges());
        assert_eq!(site.client().service_map()["edges"][1]["errors"], 8);
    }
}
