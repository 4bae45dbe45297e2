//! Tests that the scope of a token limits every route that reads or writes series.

use serde_json::json;
use vigil_tests::remote_write::{Series, now_millis};
use vigil_tests::{Answer, Client};

use crate::{Node, admin_token, token};

/// Calls every route that reads series, asking for all of them.
fn read_everything(client: &Client, token: &str) -> Vec<(&'static str, Answer)> {
    let all = r#"{__name__=~".+"}"#;
    let end = now_millis() / 1000 + 1;
    let start = (end - 60).to_string();
    let end = end.to_string();
    let parameters = [("query", all), ("match[]", all), ("start", &start), ("end", &end), ("step", "10")];
    let routes =
        ["query", "query_range", "query_exemplars", "series", "labels", "label/team/values", "metadata", "status/tsdb"];
    let call = |route| client.get_with(&format!("/api/v1/{route}"), &parameters, &[("authorization", token)]);
    routes.into_iter().map(|route| (route, call(route).expect("reachable"))).collect()
}

/// Sends a gauge with a description and an exemplar. All of its names contain that of the team.
fn send_gauge(client: &Client, team: &str) {
    let time = (now_millis() * 1_000_000).to_string();
    let attribute = |key: &str| json!({"key": key, "value": {"stringValue": team}});
    let exemplar = json!({"timeUnixNano": time, "asDouble": 1, "filteredAttributes": [attribute("by")]});
    let attributes = [attribute("team"), attribute(&format!("{team}_label"))];
    let point = json!({"timeUnixNano": time, "asDouble": 1, "attributes": attributes, "exemplars": [exemplar]});
    let metric = json!({"name": format!("{team}_load"), "description": team, "gauge": {"dataPoints": [point]}});
    let body = json!({"resourceMetrics": [{"scopeMetrics": [{"metrics": [metric]}]}]}).to_string();
    let answer = client.post("/v1/metrics", &[("content-type", "application/json")], body.as_bytes());
    assert_eq!(answer.expect("reachable").text, "{}");
}

#[test]
fn no_route_shows_anything_of_a_series_outside_of_the_scope() {
    let node = Node::start("");
    let client = node.client();
    send_gauge(&client, "blue");
    send_gauge(&client, "scarlet");
    let admin = admin_token(&client);
    let reader = |name: &str, filter: &str, class: &str| {
        let order = json!({"name": name, "role": "reader", "filter": filter, "classes": [class]});
        token(&client, &[("authorization", &admin)], &order)
    };
    for (route, answer) in read_everything(&client, &admin) {
        assert!(answer.text.contains("blue") && answer.text.contains("scarlet"), "{route}: {}", answer.text);
    }
    for limited in [reader("one", "team:=blue", "metrics"), reader("others", "NOT team:=scar*", "metrics")] {
        for (route, answer) in read_everything(&client, &limited) {
            assert!(answer.text.contains("blue") && !answer.text.contains("scarlet"), "{route}: {}", answer.text);
        }
    }
    for denied in [reader("logs", "", "logs"), reader("words", "team:blue", "metrics")] {
        for (route, answer) in read_everything(&client, &denied) {
            assert_eq!((answer.status, &answer.json()["errorType"]), (403, &json!("forbidden")), "{route}");
        }
    }
}

#[test]
fn a_writer_with_a_filter_writes_only_the_series_that_match() {
    let node = Node::start("");
    let client = node.client();
    let admin = admin_token(&client);
    let as_admin = [("authorization", admin.as_str())];
    let writer = token(&client, &as_admin, &json!({"name": "blue", "role": "writer", "filter": "team:=blue"}));
    let up = |team: &str| Series::new("up", &[("team", team)]).sample(now_millis(), 1.0);

    let answer = client.try_remote_write(&[up("red"), up("blue")], &[("authorization", &writer)]);
    assert_eq!(answer.status, 400);
    assert!(answer.text.starts_with(r#"up{team="red"}: the token may only write"#), "{}", answer.text);
    let teams = client.get_with("/api/v1/label/team/values", &[], &as_admin).expect("reachable").json();
    assert_eq!(teams["data"], json!(["blue"]));
}
