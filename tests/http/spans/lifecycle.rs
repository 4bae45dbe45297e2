//! Tests that scopes, erasure, holds, retention and cold storage apply to traces and to their statistics.

use serde_json::{Value, json};
use vigil_tests::{Cluster, files_with};

use super::{NOON, call, promql, vql};

#[test]
fn a_scope_limits_traces_the_map_and_series() {
    let cluster = Cluster::start(1);
    let client = cluster.sites[0].client();
    let [root, child] = call(7, "scarlet", NOON);
    client.export_spans(&[root.child(3, "blue"), root, child]);
    let token = |headers: &[(&str, &str)], order: Value| {
        let made = client.post("/v1/tokens", headers, order.to_string().as_bytes()).expect("reachable").json();
        format!("Bearer {}", made["secret"].as_str().expect("a secret"))
    };
    let admin = token(&[], json!({"name": "admin", "role": "admin"}));
    let reader = |name: &str, filter: &str, classes: &[&str]| {
        token(
            &[("authorization", &admin)],
            json!({"name": name, "role": "reader", "filter": filter, "classes": classes}),
        )
    };
    let limited = reader("limited", "service.name:in(web, blue)", &["traces", "metrics"]);
    let without_traces = reader("other", "", &["logs", "metrics"]);
    for path in [
        "/v1/traces/7",
        "/v1/traces/services?from=2026-01-01T00:00:00Z",
        "/v1/query?q=*&class=traces",
        "/api/v1/label/server/values",
        &format!("/api/v1/query?query=traces_spanmetrics_calls_total&time={}", NOON + 60),
    ] {
        for (token, expected) in [(&admin, [true, true]), (&limited, [true, false]), (&without_traces, [false, false])]
        {
            let text = client.get_with(path, &[], &[("authorization", token)]).expect("reachable").text;
            assert_eq!(["blue", "scarlet"].map(|service| text.contains(service)), expected, "{path}: {text}");
        }
    }
}

#[test]
fn an_erasure_takes_every_copy_of_a_span_and_its_counts() {
    const WHO: &str = "qzvakbwxjyct";
    let cluster = Cluster::start(2);
    let spans = [call(1, "cart", NOON).map(|span| span.with("user", WHO)), call(2, "cart", NOON)].concat();
    cluster.sites.iter().for_each(|site| site.client().export_spans(&spans));
    cluster.wait_in_step();
    for site in &cluster.sites {
        assert_eq!(site.client().service_edges(), ["web>cart 2"]);
    }
    let order = json!({"where": format!("user:={WHO}"), "reason": "asked for", "no_late": true});
    assert_eq!(cluster.sites[0].post("/v1/privacy/erase", &order.to_string()).0, 200);
    for site in &cluster.sites {
        let client = site.client();
        let erasures = || client.get("/v1/privacy/erasures", &[]).expect("reachable").json();
        site.wait("it is done", |_| erasures()["erasures"][0]["state"] == "done");
        assert_eq!(client.trace(1, &[])["error"]["code"], "no_such_trace");
        assert_eq!(client.service_edges(), ["web>cart 1"]);
        assert_eq!(promql(&client, "sum(traces_spanmetrics_calls_total)", NOON + 60), ["{} 2"]);
        site.wait("no file has the name", |site| files_with(&site.dir, WHO).is_empty());
    }

    let site = &cluster.sites[0];
    let order = json!({"ids": [vql(&site.client(), "service:cart")[0]["_id"]], "reason": "asked for"});
    assert_eq!(site.post("/v1/privacy/erase", &order.to_string()).0, 200);
    site.wait("no copy takes its place", |site| site.client().trace(2, &[])["span_count"] == 1);
}

#[test]
fn spans_expire_unless_they_are_held() {
    let cluster = Cluster::with_settings(&[("site", "")]);
    let site = &cluster.sites[0];
    let client = site.client();
    client.export_spans(&call(1, "cart", NOON));
    client.export_spans(&call(2, "held", NOON).map(|span| span.with("case", "seven")));
    assert_eq!(client.service_edges().len(), 2);
    let hold = json!({"name": "case-7", "filter": "case:=seven"});
    assert_eq!(site.post("/v1/privacy/holds", &hold.to_string()).0, 200);
    site.write_settings("retention: {grace: 0s, traces: {age: 1s}}");
    site.wait("one expires", |_| client.service_edges() == ["web>held 1"]);
    assert_eq!(client.trace(1, &[])["error"]["code"], "no_such_trace");
    assert_eq!(client.trace(2, &[])["span_count"], 2);
    assert_eq!(site.delete("/v1/privacy/holds/case-7").0, 200);
    site.wait("the other expires", |_| client.service_edges().is_empty());
}

#[test]
fn a_trace_in_cold_storage_is_reported_and_fetched_on_request() {
    let place = tempfile::tempdir().expect("a directory");
    let settings = format!("archive: {{to: 'file://{}', after: 1s, keep_local: 1s}}", place.path().display());
    let cluster = Cluster::with_settings(&[("site", &settings)]);
    let site = &cluster.sites[0];
    let client = site.client();
    client.export_spans(&call(1, "cart", NOON));
    site.wait("it leaves the disk", |_| client.trace(1, &[])["error"].to_string().contains("archive=true"));
    assert_eq!(client.service_map()["missing"][0]["kind"], "archived");
    assert_eq!(client.trace(1, &[("archive", "true")])["span_count"], 2);
}
