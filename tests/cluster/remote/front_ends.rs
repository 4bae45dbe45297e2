//! Compares the answers of an edge node, a node with some of the events and a full replica.

use std::io::{BufRead, BufReader};

use serde_json::{Value, json};
use vigil_tests::spans::Span;
use vigil_tests::{Answer, Cluster, Site};

use super::{COUNT, EDGE, START_S, ask, assert_all_count, events, get, metric, send_in_turns, whole};
use crate::states::events_here;

const EVENTS: u64 = 3_000;
const FROM: &str = "2026-01-01T00:00:00Z";
const TO: &str = "2026-01-01T01:00:00Z";

const QUERIES: &[&str] = &[
    "level:error | limit 70",
    "* | stats count() as n, sum(took), count_uniq(message), p95(took), last(n) by (host, _time:10m)",
    "* | sort by (took desc, n) | limit 40 | fields n, took, _site",
    "_site:some | top 3 by (level)",
    "n:in(level:error n:<90 | fields n) | join by (host) (* | stats max(n) as m by (host))",
    "* | patterns | top 3 by (pattern)",
    "n:in(49, 1500) | context before 3 after 60",
    "* | facets",
];

/// The parts of an answer that are the same on every node.
fn essence(mut answer: Value) -> Value {
    if let Some(fields) = answer.as_object_mut() {
        fields.retain(|name, _| !["as_of", "stats", "answered_by", "cursor", "metrics"].contains(&name.as_str()));
        fields.values_mut().for_each(|value| *value = essence(value.take()));
    }
    answer
}

#[track_caller]
fn same(cluster: &Cluster, path: &str, parameters: &[(&str, &str)]) -> Value {
    let expected = essence(cluster.sites[0].whole_answer(path, parameters));
    for site in &cluster.sites[1..] {
        assert_eq!(essence(site.whole_answer(path, parameters)), expected, "{path} {parameters:?}");
    }
    expected
}

/// Follows the cursors, and calls `between` after each page.
fn all_pages(site: &Site, query: &str, mut between: impl FnMut()) -> Vec<Value> {
    let mut rows = Vec::new();
    let mut cursor = String::new();
    loop {
        let page = site.whole_answer("/v1/query", &[("q", query), ("limit", "200"), ("cursor", &cursor)]);
        rows.extend(page["rows"].as_array().expect("rows").clone());
        let Some(next) = page["cursor"].as_str() else { return rows };
        next.clone_into(&mut cursor);
        between();
    }
}

#[test]
fn every_front_end_answers_alike_on_every_node() {
    let cluster = Cluster::asking_members(&[("full", ""), ("some", "peers: {classes: none}\n"), ("edge", EDGE)]);
    let [full, some, edge] = &cluster.sites[..] else { panic!("three sites") };
    send_in_turns(&[full, some], 0..EVENTS - 100);
    send_in_turns(&[edge], EVENTS - 100..EVENTS);
    assert_all_count(&cluster, EVENTS);
    full.wait_equal(EVENTS, events_here);

    for query in QUERIES {
        let answer = same(&cluster, "/v1/query", &[("q", query)]);
        assert!(answer["complete"] == true && answer["rows"][0].is_object(), "{query}: {answer}");
    }
    assert_eq!(whole(some, COUNT)["answered_by"][0], "some");
    assert!(whole(edge, COUNT)["answered_by"].as_array().is_some_and(|names| names.len() > 1));

    let range = [("q", "*"), ("from", FROM), ("to", TO)];
    same(&cluster, "/v1/fields", &range);
    same(&cluster, "/v1/hits", &range);
    for logql in [
        r#"{host="web-1"} |= "user=u3" | logfmt | line_format "{{.user | upper}}""#,
        r#"sum by (user) (count_over_time({host=~"web.*"} | logfmt [10m]))"#,
    ] {
        let answer = same(
            &cluster,
            "/loki/api/v1/query_range",
            &[("query", logql), ("start", FROM), ("end", TO), ("step", "600")],
        );
        assert!(answer["data"]["result"][0].is_object(), "{answer}");
    }
    same(&cluster, "/select/logsql/field_values", &[("query", "level:warn"), ("field", "host")]);

    let row = &ask(full, "n:=49")["rows"][0];
    let path = format!("/v1/events/{}", row["_id"].as_str().expect("an id"));
    assert_eq!(same(&cluster, &path, &[])["n"], 49);
    let context = same(&cluster, &format!("{path}/context"), &[("before", "5"), ("after", "120")]);
    assert_eq!((context["rows"].as_array().map(Vec::len), &context["complete"]), (Some(126), &json!(true)));

    spans_are_found_everywhere(&cluster);
    little_is_transferred(full, edge);

    // Events that arrive after the first page belong to none.
    for query in ["level:error", "level:error | sort by (took, n)"] {
        let expected = all_pages(full, query, || {});
        assert_eq!(all_pages(edge, query, || drop(full.client().ingest(&events(3..4)))), expected);
        cluster.wait_same_headers();
    }
}

fn spans_are_found_everywhere(cluster: &Cluster) {
    let root = Span::root(7, "shop", START_S);
    cluster.sites[0].client().export_spans(&[root.clone(), root.clone()]);
    cluster.sites[1].client().export_spans(&[root.child(2, "billing")]);
    cluster.wait_same_headers();
    let spans = |site: &Site| get(site, "/v1/query", &[("q", "* | stats count() as n"), ("class", "traces")]);
    cluster.sites.iter().for_each(|site| site.wait("each span counts once", |site| spans(site)["rows"][0]["n"] == 2));
    same(cluster, "/v1/traces/7", &[]);
    let traceql = r#"{ resource.service.name = "shop" } > { resource.service.name = "billing" }"#;
    let (start, end) = ((START_S - 60).to_string(), (START_S + 60).to_string());
    let found = same(cluster, "/api/search", &[("q", traceql), ("start", &start), ("end", &end)]);
    assert!(found["traces"][0].is_object(), "{found}");
}

fn little_is_transferred(full: &Site, edge: &Site) {
    let cost = |site: &Site, query: &str| {
        let totals =
            || ["vigil_remote_round_trips_total", "vigil_call_received_bytes_total"].map(|it| metric(site, it));
        let before = totals();
        whole(site, query);
        let after = totals();
        (after[0] - before[0], after[1] - before[1])
    };
    // A holder that is slow for once costs a further round trip.
    for (query, bytes_max) in [("*", 2 * 101 * 300), ("* | stats count(), avg(took) by (host)", 2_000)] {
        let is_cheap = |(round_trips, bytes): &(u64, u64)| (1..=2).contains(round_trips) && *bytes < bytes_max;
        edge.wait_for(query, |edge| cost(edge, query), is_cheap);
    }
    // Only the hint about a stored field of that name needs other members.
    edge.wait_equal(1, |edge| cost(edge, "_site:edge").0);
    assert_eq!((cost(full, "*").0, whole(full, COUNT).get("answered_by")), (0, None));
}

#[test]
fn a_tail_scopes_and_erasures_reach_other_members() {
    let cluster = Cluster::asking_members(&[("full", ""), ("edge", EDGE)]);
    let [full, edge] = &cluster.sites[..] else { panic!("two sites") };
    full.client().ingest(&events(0..8));
    assert_all_count(&cluster, 8);

    let tail = |parameter: &str| {
        let response = ureq::get(format!("{}/v1/tail?q=level:error&cursors=true&{parameter}", edge.node().url)).call();
        let lines = BufReader::new(response.expect("the tail opens").into_body().into_reader()).lines();
        lines.filter_map(|line| serde_json::from_str::<Value>(&line.expect("readable")).ok())
    };
    let numbers = |lines: &mut dyn Iterator<Item = Value>, count| -> Vec<u64> {
        lines.filter_map(|line| line["n"].as_u64()).take(count).collect()
    };
    let mut lines = tail(&format!("since={FROM}"));
    assert_eq!(numbers(&mut lines, 2), [3, 7]);
    full.client().ingest(&events(8..16));
    assert_eq!(numbers(&mut lines, 2), [11, 15]);
    let cursor = lines.find_map(|line| line["_cursor"].as_str().map(str::to_owned)).expect("a cursor follows");
    drop(lines);
    full.client().ingest(&events(16..20));
    assert_all_count(&cluster, 20);
    edge.client().ingest(&events(20..24));
    assert_eq!(numbers(&mut tail(&format!("cursor={cursor}")), 2), [19, 23]);

    let id = ask(full, "n:=5")["rows"][0]["_id"].as_str().expect("an id").to_owned();
    assert_all_count(&cluster, 24);
    let hold = json!({"name": "case-7", "filter": "host:=web-2"});
    assert_eq!(edge.post("/v1/privacy/holds", &hold.to_string()).0, 200);
    let dry_run = |edge: &Site| edge.post("/v1/privacy/erase", r#"{"where": "n:<20", "dry_run": true}"#).1;
    let counted = edge.wait_for("a dry run finds all", dry_run, |counted| counted["events"] == 20);
    assert_eq!(counted["held"], 4, "{counted}");

    let (status, erased) = edge.post("/v1/privacy/erase", r#"{"where": "n:=5", "reason": "asked for"}"#);
    assert_eq!((status, &erased["events"], &erased["members_search"]), (200, &json!(1), &json!(true)), "{erased}");
    assert_eq!(ask(edge, "n:=5")["rows"], json!([]));
    edge.wait_equal(410, |edge| edge.client().get(&format!("/v1/events/{id}"), &[]).expect("reachable").status);

    let bearer_of = |token: Value| format!("Bearer {}", token["secret"].as_str().expect("a secret"));
    let admin = bearer_of(edge.post("/v1/tokens", r#"{"name": "admin", "role": "admin"}"#).1);
    let order = br#"{"name": "narrow", "role": "reader", "filter": "host:=web-1"}"#;
    let bearer =
        bearer_of(edge.client().post("/v1/tokens", &[("authorization", &admin)], order).expect("reachable").json());
    let as_reader = |path: &str, parameters: &[(&str, &str)]| {
        edge.client().get_with(path, parameters, &[("authorization", &bearer)]).expect("reachable")
    };
    let by_host = |_: &Site| as_reader("/v1/query", &[("q", "* | stats count() as n by (host)")]);
    let answer = edge.wait_for("the answer is whole", by_host, Answer::is_whole).json();
    assert_eq!(answer["rows"], json!([{"host": "web-1", "n": 5}]));
    let other = id.strip_suffix('5').expect("its offset").to_owned() + "4";
    let lookup = |_: &Site| as_reader(&format!("/v1/events/{other}"), &[]).status;
    assert_eq!(edge.wait_for("the holder answers", lookup, |status| *status < 500), 404);
}
