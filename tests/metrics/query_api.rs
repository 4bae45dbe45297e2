//! Tests the calls of Grafana's Prometheus data source, and the errors that it shows.

use expect_test::expect;
use serde_json::json;
use vigil_tests::remote_write::Series;

use crate::{NOON, NOON_SECONDS, Node};

/// Starts a node with two counters that grow by one and by two each second, for the ten minutes before noon.
pub(crate) fn node_with_counters() -> Node {
    let node = Node::start("");
    let counter = |method: &str, rate: f64| {
        let samples = (0..=40).map(move |n| (NOON - 600_000 + n * 15_000, (n * 15) as f64 * rate));
        Series::new("requests_total", &[("job", "shop"), ("http.method", method)]).samples(samples)
    };
    let traced = counter("GET", 1.0).exemplar(&[("trace_id", "abc")], NOON - 500, 0.25);
    node.client().remote_write(&[traced, counter("PUT", 2.0), Series::new("up", &[("job", "db")]).sample(NOON, 1.0)]);
    node
}

#[test]
fn the_calls_with_which_grafana_starts_succeed() {
    let node = Node::start("");
    let client = node.client();
    let health = client.prometheus("query", &[("query", "1+1"), ("time", "4")]);
    assert_eq!(health, json!({"status": "success", "data": {"resultType": "scalar", "result": [4, "2"]}}));
    let build = client.prometheus("status/buildinfo", &[]);
    assert!(build["data"]["version"].is_string() && build["data"].get("features").is_none(), "{build}");
    // Grafana sends these times in milliseconds.
    let probe = [("query", "test"), ("start", "1769859000000"), ("end", "1769860800000")];
    assert_eq!(client.prometheus("query_exemplars", &probe), json!({"status": "success", "data": []}));
    assert_eq!(client.prometheus("label/__name__/values", &[("limit", "40000")])["data"], json!([]));
    assert_eq!(client.prometheus("metadata", &[])["data"], json!({}));
}

#[test]
fn queries_are_answered_by_get_and_by_form() {
    let node = node_with_counters();
    let client = node.client();
    let form = "query=sum(irate(requests_total%5B1m%5D))&start=1769860740&end=2026-01-31T12:00:00Z&step=30s";
    let headers = [("content-type", "application/x-www-form-urlencoded")];
    let range = client.post("/api/v1/query_range", &headers, form.as_bytes()).expect("reachable");
    expect![[r#"{"status":"success","data":{"resultType":"matrix","result":[{"metric":{},"values":[[1769860740,"3"],[1769860770,"3"],[1769860800,"3"]]}]}}"#]]
        .assert_eq(range.text.trim_end());
    let raw = client.prometheus("query", &[("query", r#"{"http.method"="PUT"}[30s]"#), ("time", NOON_SECONDS)]);
    assert_eq!(raw["data"]["result"][0]["values"], json!([[1_769_860_785, "1170"], [1_769_860_800, "1200"]]));
}

#[test]
fn the_queries_of_a_large_dashboard_wait_for_their_turn() {
    let node = Node::start("query: {concurrency: 1}");
    let url = &node.process.url;
    let panel = || vigil_tests::Client::new(url).promql_at("count_over_time(vector(1)[3h:1s])", NOON);
    std::thread::scope(|scope| {
        let panels: Vec<_> = (0..200).map(|_| scope.spawn(panel)).collect();
        for panel in panels {
            assert_eq!(panel.join().expect("it is not refused as busy"), ["{} 10800"]);
        }
    });
}

#[test]
fn listings_follow_selectors_times_and_limits() {
    let node = node_with_counters();
    let client = node.client();
    let data = |route: &str, parameters: &[(&str, &str)]| client.prometheus(route, parameters)["data"].clone();
    assert_eq!(data("labels", &[]), json!(["__name__", "http.method", "job"]));
    assert_eq!(data("labels", &[("match[]", "up")]), json!(["__name__", "job"]));
    assert_eq!(data("label/U__http_2e_method/values", &[]), json!(["GET", "PUT"]));
    assert_eq!(data("label/job/values", &[("match[]", "up"), ("match[]", "requests_total")]), json!(["db", "shop"]));
    assert_eq!(data("label/job/values", &[("start", "2026-03-01T00:00:00Z")]), json!([]));
    assert_eq!(data("series", &[("match[]", r#"{job=~"d.*"}"#)]), json!([{"__name__": "up", "job": "db"}]));

    let cut = client.prometheus("series", &[("match[]", "requests_total"), ("limit", "1")]);
    assert_eq!(cut["data"].as_array().map(Vec::len), Some(1));
    assert_eq!(cut["warnings"], json!(["results truncated due to limit"]));

    let exemplars = data("query_exemplars", &[("query", "sum(rate(requests_total[5m]))"), ("end", NOON_SECONDS)]);
    let exemplar = json!({"labels": {"trace_id": "abc"}, "value": "0.25", "timestamp": 1_769_860_799.5});
    assert_eq!(exemplars[0]["exemplars"], json!([exemplar]), "{exemplars}");
}

#[test]
fn errors_have_a_type_and_a_position() {
    let node = node_with_counters();
    let client = node.client();
    let error = |route: &str, parameters: &[(&str, &str)]| {
        let answer = client.get(&format!("/api/v1/{route}"), parameters).expect("reachable");
        let text = |name: &str| answer.json()[name].as_str().expect("a text").to_owned();
        format!("{} {}: {}\n", answer.status, text("errorType"), text("error"))
    };
    let errors = [
        error("query", &[("query", "sum(\n  rate(up[5m)\n)")]),
        error("query", &[("query", "rate(up)")]),
        error("query", &[("query", "requests_total + on (job) requests_total"), ("time", NOON_SECONDS)]),
        error("query", &[("query", "up"), ("time", "yesterday")]),
        error("query_range", &[("query", "up"), ("start", "0"), ("end", NOON_SECONDS), ("step", "1")]),
        error("query_range", &[("query", "up[5m]"), ("start", "0"), ("end", "1"), ("step", "1")]),
        error("series", &[]),
        error("labels", &[("match[]", "sum(up)")]),
    ];
    expect![[r#"
        400 bad_data: invalid parameter "query": 2:13: expected `]`, found `)`
        400 bad_data: invalid parameter "query": 1:6: `rate` needs a range vector here, and this is an instant vector; add a range such as [5m]
        422 execution: 1:1: several series of the right side have the labels {job="shop"}: match on more labels, or write group_left or group_right
        400 bad_data: parameter `time`: `yesterday` is not a time such as 1769860800.5 (seconds) or 2026-01-31T12:00:00Z
        400 bad_data: 1769860801 steps between start and end; the limit is 11000: use a larger step or a shorter time range
        400 bad_data: a range query must return a scalar or an instant vector, and this is a range vector
        400 bad_data: parameter `match[]`: is missing; give a selector such as `up`
        400 bad_data: invalid parameter "match[]": 1:1: expected a series selector, such as up{job="api"}
    "#]].assert_eq(&errors.concat());
}

#[test]
fn a_matcher_may_list_thousands_of_hosts() {
    let node = Node::start("");
    let client = node.client();
    let host = |number: usize| format!("web-{number}.north.prod.example.com:9100");
    client.remote_write(
        &[7, 299, 9_999].map(|number| Series::new("load", &[("instance", &host(number))]).sample(NOON, 1.0)),
    );
    for (count, dot) in [(300, "."), (5_000, "."), (5_000, r"\\.")] {
        let list = (0..count).map(host).collect::<Vec<_>>().join("|").replace('.', dot);
        let query = format!("10*sum(load{{instance=~\"({list})\"}})-sum(load{{instance!~\"({list})\"}})");
        let form = format!("time={NOON_SECONDS}&query={query}");
        let headers = [("content-type", "application/x-www-form-urlencoded")];
        let answer = client.post("/api/v1/query", &headers, form.as_bytes()).expect("reachable").json();
        assert_eq!(answer["data"]["result"][0]["value"][1], "19", "{answer}");
    }
}
