//! Tests what TraceQL finds on real nodes.

use serde_json::{Value, json};
use vigil_tests::{Client, Cluster};

use super::{EPOCH, get, numbers, send, shop, span};

const SEARCH: &str = "/v1/traces/search";

fn found(client: &Client, query: &str) -> Vec<u64> {
    numbers(&get(client, SEARCH, &[("q", query)])["traces"], "trace_id")
}

#[test]
fn the_newest_matches_are_returned() {
    let cluster = shop();
    let client = cluster.sites[0].client();
    assert_eq!(found(&client, "{ rootServiceName = `web` }"), [3, 2, 1]);
    assert_eq!(found(&client, "{ event.cause =~ `time.*` } < {}"), [2]);
    assert_eq!(found(&client, "{ .code >= 200 } !< { name = `checkout` }"), [3, 1]);
    let page = get(&client, SEARCH, &[("limit", "2"), ("timeout", "60s")]);
    assert_eq!(numbers(&page["traces"], "trace_id"), [3, 2]);
    assert_eq!(page["more"], true);
    assert_eq!(get(&client, SEARCH, &[("limit", "3")])["more"], false);
    let refused = client.get(SEARCH, &[("q", "{ oops }")]).expect("reachable");
    assert_eq!(refused.json()["error"]["span"], json!({"start": 2, "end": 6}));
}

#[test]
fn nothing_is_lost_or_counted_twice_between_pages_and_batches() {
    let cluster = Cluster::start(1);
    let client = cluster.sites[0].client();
    let mut spans: Vec<Value> = (2..=700).map(|trace| span(trace, 1, "single")).collect();
    spans.extend((1..=5_000).map(|id| span(1, id, "wide")));
    send(&client, "web", &spans);
    send(&client, "web", &spans);
    assert_eq!(found(&client, "{} | count() = 5000"), [1]);
    for (query, count) in [("{} | count_over_time()", 5_699.0), ("{} > {} | count_over_time()", 4_999.0)] {
        let counted = get(&client, "/api/metrics/query", &[("q", query), ("start", "1")]);
        assert_eq!(counted["series"][0]["value"], count, "{query}");
    }
}

#[test]
fn relatives_count_however_far_they_are_from_the_range() {
    const DAY: u64 = 86_400;
    let cluster = Cluster::start(1);
    let client = cluster.sites[0].client();
    let late = |trace| {
        let mut late = span(trace + 2 * DAY, 2, "mail");
        late["traceId"] = json!(format!("{trace:032x}"));
        late
    };
    let spans: Vec<Value> = (1..=50).flat_map(|trace| [span(trace, 1, "checkout"), late(trace)]).collect();
    send(&client, "web", &spans);
    let [start, between, end] = [0, DAY, 3 * DAY].map(|offset| (EPOCH + offset).to_string());
    for (query, from, to) in
        [("{ name = `checkout` } > {}", &between, &end), ("{ name = `mail` } < {}", &start, &between)]
    {
        for limit in [5, 50] {
            let result =
                get(&client, SEARCH, &[("q", query), ("from", from), ("to", to), ("limit", &limit.to_string())]);
            assert_eq!(numbers(&result["traces"], "trace_id").len(), limit, "{query}");
        }
    }
}

#[test]
fn a_span_counts_that_starts_long_before_its_root() {
    let cluster = Cluster::start(1);
    let client = cluster.sites[0].client();
    let early = |trace| {
        let mut early = span(trace, 2, "slow clock");
        early["startTimeUnixNano"] = json!("1000");
        early
    };
    let spans: Vec<Value> = (1..=600).flat_map(|trace| [span(trace, 1, "checkout"), early(trace)]).collect();
    send(&client, "web", &spans);
    let found = get(&client, SEARCH, &[("q", "{} < {}"), ("from", &EPOCH.to_string()), ("limit", "1000")]);
    assert_eq!((numbers(&found["traces"], "trace_id").len(), &found["complete"]), (600, &json!(true)));

    let spans: Vec<Value> = (601..=3_000).flat_map(|trace| [span(trace, 1, "checkout"), early(trace)]).collect();
    send(&client, "web", &spans);
    let found = get(&client, SEARCH, &[("q", "{} < {} < {}"), ("from", &EPOCH.to_string()), ("limit", "1000")]);
    assert!(found["warnings"].to_string().contains("were not looked for"), "{found}");
}

#[test]
fn spans_outside_of_a_scope_are_neither_shown_nor_relatives() {
    let cluster = shop();
    let site = &cluster.sites[0];
    let client = site.client();
    let bearer = |token: Value| format!("Bearer {}", token["secret"].as_str().expect("a secret"));
    let admin = bearer(site.post("/v1/tokens", r#"{"name": "admin", "role": "admin"}"#).1);
    let order = br#"{"name": "pay", "role": "reader", "filter": "service.name:=pay", "classes": ["traces"]}"#;
    let reader = bearer(client.post("/v1/tokens", &[("authorization", &admin)], order).expect("reachable").json());
    let ask = |path, query| client.get_with(path, &[("q", query)], &[("authorization", &reader)]).expect("reachable");
    let paths = [SEARCH, "/api/search", "/api/v2/traces/1", "/api/search/tag/name/values", "/jaeger/api/traces"];
    for path in paths {
        let text = ask(path, "{}").text;
        assert!(text.contains("charge") && !text.contains("checkout"), "{path}: {text}");
    }
    assert_eq!(ask(SEARCH, "{ name = `checkout` } > {}").json()["traces"], json!([]));
}

#[test]
fn a_trace_from_two_sites_matches_on_both_and_a_missing_site_is_reported() {
    let mut cluster = Cluster::start(2);
    send(&cluster.sites[0].client(), "web", &[span(1, 1, "checkout")]);
    send(&cluster.sites[1].client(), "pay", &[span(1, 2, "charge")]);
    for site in &cluster.sites {
        site.wait("both spans", |site| found(&site.client(), "{ name = `checkout` } > { name = `charge` }") == [1]);
    }
    cluster.sites[1].stop();
    for (path, pointer) in [
        (SEARCH, "/warnings"),
        ("/api/search", "/traces/0/spanSets/0/attributes"),
        ("/api/v2/traces/1", "/message"),
        ("/jaeger/api/traces/1", "/data/0/warnings"),
        ("/jaeger/api/v3/traces/1", "/result"),
    ] {
        cluster.sites[0].wait(path, |site| {
            get(&site.client(), path, &[]).pointer(pointer).is_some_and(|text| text.to_string().contains("site-b"))
        });
    }
}

#[test]
fn the_command_lists_traces_spans_and_metrics() {
    let cluster = shop();
    let printed = |arguments: &[&str]| {
        let output = vigil_tests::run(&[&["traces", "--url", &cluster.sites[0].node().url], arguments].concat());
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).expect("text")
    };
    let tables = [
        printed(&["{ status = error }"]),
        printed(&["{ status = error } | select(span.code)", "--spans", "1"]),
        printed(&["{} | avg_over_time(duration) by (name)", "--from", "2023-01-01"]),
    ];
    expect_test::expect![[r#"
        trace                             start                 duration  spans  errors  service  name
        00000000000000000000000000000002  2023-11-14T22:13:22Z    1.00 s      2       1  web      checkout
        trace                             duration  service  name    attributes
        00000000000000000000000000000002    500 ms  pay      charge  span.code=503 status="error"
        series         value
        name=charge      0.5
        name=checkout      1
    "#]]
    .assert_eq(&tables.concat());
}
