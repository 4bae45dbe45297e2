//! Tests what a node makes of the spans that it receives.

use serde_json::{Value, json};
use vigil_tests::{Client, Cluster, files_with};

use super::{NOON, call, vql};

const TRACE: u128 = 0x5b8e_fff7_9803_8103_d269_b633_813f_c60c;
/// A span id that is also a valid card number.
const CARD: &str = "4111111111111111";

fn attribute(key: &str, value: &str) -> Value {
    json!({"key": key, "value": {"stringValue": value}})
}

fn span() -> Value {
    json!({"traceId": format!("{TRACE:X}"), "spanId": CARD, "name": "pay", "startTimeUnixNano": "1000", "endTimeUnixNano": 3000})
}

fn export(client: &Client, spans: &[Value]) -> Value {
    let resource = [attribute("service.name", "shop"), attribute("host.name", "web-1"), attribute("name", "other")];
    let of_scope = json!({"scope": {"name": "library"}, "spans": spans});
    let body = json!({"resourceSpans": [{"resource": {"attributes": resource}, "scopeSpans": [of_scope]}]});
    let headers = [("content-type", "application/json")];
    client.post("/v1/traces", &headers, body.to_string().as_bytes()).expect("reachable").json()
}

#[test]
fn a_span_comes_back_whole_and_an_invalid_one_is_reported() {
    let cluster = Cluster::start(1);
    let client = cluster.sites[0].client();
    let mut rich = span();
    rich["kind"] = json!(2);
    rich["traceState"] = json!("a=b,ot=th:c");
    rich["status"] = json!({"code": "STATUS_CODE_ERROR", "message": "declined"});
    rich["attributes"] = json!([attribute("host.name", "peer"), {"key": "tries", "value": {"intValue": "3"}}]);
    rich["events"] =
        json!([{"name": "sent"}, {"name": "failed", "timeUnixNano": 2500, "attributes": [attribute("why", "funds")]}]);
    let mut invalid = span();
    invalid["spanId"] = json!("abcd");
    let rejected = json!({"rejectedSpans": "1", "errorMessage": "record 1: the span id has 2 bytes instead of 8"});
    assert_eq!(export(&client, &[invalid, rich])["partialSuccess"], rejected);

    let shown = &client.trace(TRACE, &[])["spans"][0];
    for (path, expected) in [
        ("/name", json!("pay")),
        ("/kind", json!("server")),
        ("/status", json!("error")),
        ("/duration_ns", json!(2000)),
        ("/attributes", json!({"host.name": "peer", "tries": 3})),
        ("/resource", json!({"service.name": "shop", "host.name": "web-1", "name": "other"})),
        ("/scope/name", json!("library")),
        ("/events/0/attributes", json!({})),
        ("/events/1/attributes", json!({"why": "funds"})),
        ("/events/1/offset_ns", json!(1500)),
    ] {
        assert_eq!(shown.pointer(path), Some(&expected), "{path}");
    }
    let found = vql(&client, &format!("trace_id:{TRACE:x} event.why:funds | stats count() as n by service, host"));
    assert_eq!(found, json!([{"service": "shop", "host": "web-1", "n": 1}]));
    assert_eq!(client.service_map()["services"][0]["errors"], 4, "the sender keeps a quarter of its traces");
}

#[test]
fn secrets_are_scrubbed_everywhere_but_no_stage_changes_an_id() {
    const SECRET: &str = "tulipxqzvkw";
    let settings =
        "pipeline: [{scrub: {fields: [span_id, user.badge]}}, {remove: [trace_id, note]}, {keep: 'level:error'}]";
    let cluster = Cluster::with_settings(&[("site", settings)]);
    let site = &cluster.sites[0];
    let password = |number: u8| json!([attribute("password", &format!("{SECRET}{number}"))]);
    let configured = ["user.badge", "note"].map(|key| attribute(key, &format!("{SECRET}-{key}")));
    let mut span = span();
    span["name"] = json!(format!("GET https://ann:{SECRET}0@shop.example"));
    span["attributes"] = password(1);
    let labelled = [attribute("name", "DB_PASSWORD"), attribute("value", &format!("4{SECRET}"))];
    span["events"] = json!([
        {"name": "first", "attributes": configured},
        {"name": "login", "attributes": password(2)},
        {"name": "setting", "attributes": labelled},
    ]);
    span["links"] = json!([{"traceId": format!("{TRACE:x}"), "spanId": CARD, "attributes": password(3)}]);
    assert_eq!(export(&site.client(), &[span]), json!({}));
    let shown = &site.client().trace(TRACE, &[])["spans"][0];
    assert_eq!([&shown["span_id"], &shown["links"][0]["span_id"]], [CARD; 2], "{shown}");
    assert_eq!(shown["events"][1]["attributes"], json!({"password": "***REDACTED***"}));
    assert!(!shown.to_string().contains(SECRET), "{shown}");
    assert!(files_with(&site.dir, SECRET).is_empty());
}

#[test]
fn all_nodes_sample_the_same_traces() {
    let settings = "pipeline: [{sample: {keep: 25%, by: trace_id}}, {sample: {keep: 1%}}]";
    let cluster = Cluster::with_settings(&[("one", settings), ("other", settings)]);
    for (side, site) in cluster.sites.iter().enumerate() {
        let halves: Vec<_> = (1..=200).map(|trace| call(trace, "cart", NOON)[side].clone()).collect();
        site.client().export_spans(&halves);
    }
    cluster.wait_in_step();
    let client = cluster.sites[0].client();
    let kept = vql(&client, "* | stats count_uniq(trace_id) as n")[0]["n"].as_u64().expect("a number");
    assert!((30..70).contains(&kept), "{kept}");
    cluster.sites[0].wait("each is whole", |_| client.service_edges() == [format!("web>cart {}", 4 * kept)]);
}
