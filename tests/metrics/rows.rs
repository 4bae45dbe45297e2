//! Tests that VQL sees samples as rows, within the scope of a token.

use serde_json::{Value, json};
use vigil_tests::Client;
use vigil_tests::remote_write::Series;

use crate::{NOON, Node, admin_token, token};

fn ask(client: &Client, query: &str, more: &[(&str, &str)]) -> Value {
    let answer = client.get("/v1/query", &[&[("q", query), ("class", "metrics")], more].concat()).expect("reachable");
    assert_eq!(answer.status, 200, "{}", answer.text);
    answer.json()
}

fn load(team: &str, second: i64) -> Series {
    Series::new("load", &[("team", team)]).sample(NOON + second * 1_000, second as f64)
}

#[test]
fn samples_are_rows_for_filters_pipes_and_pages() {
    let node = Node::start("");
    let client = node.client();
    client.ingest(r#"{"team":"blue"}"#);
    // Only the first write defines the series, and each batch begins before its last samples.
    for first in [0, 30, 60] {
        let series: Vec<_> =
            (first..first + 30).flat_map(|second| [load("blue", second), load("red", second)]).collect();
        client.remote_write(&series);
    }
    let rows = |query| ask(&client, query, &[])["rows"].clone();
    assert_eq!(
        rows("team:=red | limit 1 | delete _id"),
        json!([{"_time": "2026-01-31T12:01:29Z", "__name__": "load", "_value": 89, "team": "red"}])
    );
    assert_eq!(rows("* | stats count() as n"), json!([{"n": 180}]));
    assert_eq!(rows("blue _value:>=87 | stats count() as n"), json!([{"n": 3}]));
    assert_eq!(rows("_value:in(team:=red _value:<2 | fields _value) | stats count() as n"), json!([{"n": 4}]));
    let seconds = [("from", "2026-01-31T12:00:50Z"), ("to", "2026-01-31T12:00:55Z")];
    assert_eq!(ask(&client, "* | stats count() as n", &seconds)["rows"], json!([{"n": 10}]));
    assert_eq!(client.count("*"), 1, "queries of events see no samples");

    let mut page = ask(&client, "*", &[("limit", "7")]);
    let mut paged = page["rows"].as_array().expect("rows").clone();
    while let Some(cursor) = page["cursor"].as_str().map(str::to_owned) {
        page = ask(&client, "*", &[("limit", "7"), ("cursor", &cursor)]);
        paged.extend_from_slice(page["rows"].as_array().expect("rows"));
    }
    assert_eq!(json!(paged), ask(&client, "*", &[("limit", "1000")])["rows"]);
    let path = format!("/v1/events/{}", paged[9]["_id"].as_str().expect("an id"));
    assert_eq!(client.get(&format!("{path}/provenance"), &[]).expect("reachable").status, 200);
    let shown = client.get(&path, &[]);
    assert!(shown.expect("reachable").text.contains(&paged[9]["_time"].to_string()));
}

#[test]
fn no_route_for_events_shows_a_series_outside_of_the_scope() {
    let node = Node::start("");
    let client = node.client();
    client.remote_write(&[load("blue", 1), load("scarlet", 2)]);
    let hidden = ask(&client, "team:=scarlet", &[])["rows"][0]["_id"].as_str().expect("an id").to_owned();
    let admin = admin_token(&client);
    let order = json!({"name": "others", "role": "reader", "filter": "NOT team:=scarlet", "classes": ["metrics"]});
    let limited = token(&client, &[("authorization", &admin)], &order);
    let get = |path: &str, parameters: &[(&str, &str)]| {
        client.get_with(path, parameters, &[("authorization", &limited)]).expect("reachable")
    };
    for query in ["*", "* | union (*)", "* | context before 5 after 5"] {
        let answer = get("/v1/query", &[("q", query), ("class", "metrics")]);
        assert_eq!(answer.status, 200, "{}", answer.text);
        assert!(!answer.text.contains("scarlet") && !answer.text.contains("__values__"), "{}", answer.text);
    }
    assert!(get("/v1/query", &[("q", "*"), ("class", "metrics")]).text.contains("blue"));

    // The third record of the body is the batch, which has no label that the filter could exclude.
    let batch = format!("{}.2", hidden.rsplit_once('.').expect("an offset").0);
    for id in [&hidden, &batch] {
        assert_eq!(get(&format!("/v1/events/{id}"), &[]).status, 404);
        assert_eq!(get(&format!("/v1/events/{id}/context"), &[]).status, 400);
    }
    assert_eq!(get("/v1/tail", &[("q", "*"), ("class", "metrics")]).status, 400);
}
