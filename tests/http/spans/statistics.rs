//! Tests the service map, and the series that PromQL computes from spans.

use std::io::{BufRead, BufReader};

use serde_json::{Value, json};
use vigil_tests::remote_write::{Series, now_millis};
use vigil_tests::spans::Span;
use vigil_tests::{Client, Cluster, NodeOptions, NodeProcess, run};

use super::{NOON, call, promql, vql};

const MIDNIGHT: u64 = NOON + 12 * 3_600;
const CALLS: &str = "traces_service_graph_request_total";

fn spans_read(client: &Client) -> u64 {
    let metrics = client.get("/metrics", &[]).expect("reachable").text;
    let value = metrics.lines().find_map(|line| line.strip_prefix("vigil_span_statistics_read_total "));
    value.and_then(|value| value.parse().ok()).expect("a number")
}

#[test]
fn rates_are_right_across_midnight_and_a_late_span_costs_only_its_minute() {
    let place = tempfile::tempdir().expect("a directory");
    let node = NodeProcess::start_with(&place.path().join("data"), &NodeOptions::merging());
    let client = node.client();
    let seconds = (MIDNIGHT - 7_200..MIDNIGHT + 600).step_by(5);
    let mut spans: Vec<_> = seconds.flat_map(|second| call(second.into(), "cart", second)).collect();
    // Some children thus start in the minute after their parents.
    spans.iter_mut().filter(|span| span.parent == 0).for_each(|span| span.start_ns -= 1);
    client.export_spans(&spans);
    client.export_spans(&spans[..500]);
    node.wait_indexed();
    node.wait_merged();

    assert_eq!(client.service_edges(), ["web>cart 1560"]);
    assert_eq!(vql(&client, "* | stats count() as n"), json!([{"n": 3120}]));
    for second in [MIDNIGHT - 607, MIDNIGHT, MIDNIGHT + 127, MIDNIGHT + 600] {
        let increase = promql(&client, &format!("round(increase({CALLS}[5m]), 0.01)"), second);
        assert_eq!(increase, [r#"{client="web", server="cart"} 60"#], "{second}");
    }
    let buckets = r#"sum by (le) (traces_spanmetrics_latency_bucket{service="cart", le=~"0.008|0.016"})"#;
    assert_eq!(promql(&client, buckets, MIDNIGHT), [r#"{le="0.008"} 0"#, r#"{le="0.016"} 1440"#]);

    let before = spans_read(&client);
    client.export_spans(&call(1, "cart", MIDNIGHT - 4_000));
    assert_eq!(promql(&client, &format!("sum({CALLS})"), MIDNIGHT), ["{} 1441"]);
    assert_eq!(spans_read(&client) - before, 26);

    assert_eq!(client.prometheus("label/service/values", &[])["data"], json!(["cart", "web"]));
    assert_eq!(client.prometheus("labels", &[("match[]", CALLS)])["data"], json!(["__name__", "client", "server"]));
    assert!(client.prometheus("label/__name__/values", &[]).to_string().contains(CALLS));

    client.remote_write(&[Series::new(CALLS, &[]).sample(MIDNIGHT as i64 * 1_000, 5.0)]);
    assert_eq!(promql(&client, &format!("sum({CALLS})"), MIDNIGHT), ["{} 5"], "a stored metric wins");
}

#[test]
fn a_rule_alerts_on_spans_and_knows_when_it_lacks_some() {
    let mut cluster = Cluster::with_settings(&[("here", ""), ("there", "")]);
    let place = tempfile::tempdir().expect("a directory");
    let file = place.path().join("calls.yml");
    let rule = json!({"alert": "Called", "expr": format!("rate({CALLS}[30m]) > 0")});
    let rules = format!("groups:\n- name: calls\n  interval: 1s\n  rules: [{rule}]\n");
    std::fs::write(&file, rules).expect("writable");
    let imported =
        run(&["rules", "import", &file.to_string_lossy(), "--enable", "--url", &cluster.sites[0].node().url]);
    assert!(imported.status.success(), "{imported:?}");
    cluster.sites[1].client().export_spans(&call(1, "cart", now_millis() as u64 / 1_000 - 60));
    let here = cluster.sites[0].client();
    cluster.sites[0]
        .wait("it fires", |_| here.prometheus("alerts", &[])["data"]["alerts"][0]["labels"]["server"] == "cart");
    cluster.sites[1].stop();
    cluster.sites[0]
        .wait("it is undecided", |_| here.prometheus("rules", &[]).to_string().contains("lacks spans of there"));
}

#[test]
fn a_span_that_was_sent_twice_counts_once_in_tails_hits_and_values() {
    let place = tempfile::tempdir().expect("a directory");
    let node = NodeProcess::start(&place.path().join("data"));
    let client = node.client();
    let tail = |parameters: &str| {
        let response = ureq::get(format!("{}/v1/tail?q=*&class=traces{parameters}", node.url)).call();
        let lines = BufReader::new(response.expect("the tail opens").into_body().into_reader()).lines();
        let rows = lines.filter_map(|line| serde_json::from_str::<Value>(&line.expect("readable")).ok());
        rows.filter_map(|row| row["trace_id"].as_str()?.parse::<u64>().ok()).take(2)
    };
    let live = tail("");
    for trace in [1_u64, 1, 2] {
        client.export_spans(&[Span::root(trace.into(), "cart", NOON + trace)]);
    }
    assert_eq!(live.collect::<Vec<_>>(), [1, 2]);
    assert_eq!(tail(&format!("&since={NOON}")).collect::<Vec<_>>(), [1, 2]);

    let [from, to] = [NOON, NOON + 60].map(|second| second.to_string());
    let get = |path| client.get(path, &[("class", "traces"), ("from", &from), ("to", &to)]).expect("reachable").json();
    assert_eq!(get("/v1/values/trace_id")["values"][0]["hits"], 1);
    assert_eq!(get("/v1/hits")["series"][0]["total"], 2);
}

#[test]
fn names_with_ids_are_capped_and_reported() {
    let cluster = Cluster::start(1);
    let client = cluster.sites[0].client();
    let visit = |id: u64| Span { name: format!("GET /users/{id}"), ..Span::root(id.into(), "web", NOON + id) };
    client.export_spans(&(1..=5_000).map(visit).collect::<Vec<_>>());
    assert_eq!(promql(&client, "count(traces_spanmetrics_calls_total)", MIDNIGHT), ["{} 101"]);
    let merged = r#"sum(traces_spanmetrics_calls_total{span_name="GET /users/{id}"})"#;
    assert_eq!(promql(&client, merged, MIDNIGHT), ["{} 4900"]);
    let map = client.service_map();
    assert_eq!(map["complete"], true);
    assert!(map["warnings"].to_string().contains("web has too many span names"), "{}", map["warnings"]);
}

#[test]
fn the_slowest_span_is_the_exemplar_of_its_bucket() {
    let cluster = Cluster::start(1);
    let client = cluster.sites[0].client();
    let slow = Span { duration_ns: 3_000_000_000, ..Span::root(2, "web", NOON) };
    client.export_spans(&[Span::root(1, "web", NOON), slow, Span::root(3, "cart", NOON)]);
    let [start, end] = [NOON - 60, NOON + 60].map(|second| second.to_string());
    let query = r#"traces_spanmetrics_latency_bucket{service="web"}"#;
    let found = client.prometheus("query_exemplars", &[("query", query), ("start", &start), ("end", &end)]);
    assert_eq!(found["data"].as_array().map(Vec::len), Some(1), "{found}");
    assert_eq!(found["data"][0]["seriesLabels"]["le"], "4.096");
    assert_eq!(found["data"][0]["exemplars"][0]["labels"]["traceID"], format!("{:032x}", 2));
}
