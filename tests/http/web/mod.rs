//! What a node offers the web interface: its files, setup, live updates, dashboards and tools. The pages have browser tests.

mod assets;
mod dashboards;
mod documents;
mod live;
mod setup;
mod tools;

use serde_json::{Value, json};
use tempfile::TempDir;
use vigil_tests::{Answer, NodeOptions, NodeProcess, TIME_LIMIT};

const RULE: &str = "id: root\ntitle: Root signs in\nlevel: high\ntags: [attack.t1078]\n\
    detection: {s: {user: root}, condition: s}\n";

/// A node with this settings file and these variables.
fn node(settings: &str, environment: &[(&str, &str)]) -> (NodeProcess, TempDir) {
    let place = tempfile::tempdir().expect("a directory");
    let file = place.path().join("vigil.yaml");
    std::fs::write(&file, settings).expect("writable");
    let options = NodeOptions {
        arguments: vec!["--config".into(), file.display().to_string()],
        environment: environment.iter().map(|(name, value)| ((*name).into(), (*value).into())).collect(),
        ..NodeOptions::default()
    };
    (NodeProcess::start_with(&place.path().join("data"), &options), place)
}

/// Sends `route`, such as `GET /v1/live`, and follows no redirect. The body of the response is not read yet.
fn send(node: &NodeProcess, route: &str, headers: &[(&str, &str)], body: &Value) -> ureq::http::Response<ureq::Body> {
    let (method, path) = route.split_once(' ').expect("a method and a path");
    let mut request = ureq::http::Request::builder().method(method).uri(format!("{}{path}", node.url));
    for (name, value) in headers {
        request = request.header(*name, *value);
    }
    let config = ureq::Agent::config_builder().http_status_as_error(false).max_redirects(0).proxy(None);
    let agent: ureq::Agent = config.timeout_global(Some(TIME_LIMIT)).build().into();
    let response = match body {
        Value::Null => agent.run(request.body(()).expect("a request")),
        _ => agent.run(request.body(body.to_string()).expect("a request")),
    };
    response.expect("reachable")
}

fn call(node: &NodeProcess, route: &str, headers: &[(&str, &str)], body: &Value) -> Answer {
    Answer::read(send(node, route, headers, body)).expect("a whole answer")
}

#[track_caller]
fn ok(node: &NodeProcess, route: &str, body: &Value) -> Value {
    let answer = call(node, route, &[], body);
    assert_eq!(answer.status, 200, "{route}: {}", answer.text);
    answer.json()
}

#[track_caller]
fn get(node: &NodeProcess, path: &str) -> Value {
    ok(node, &format!("GET {path}"), &Value::Null)
}

/// The code of the refusal, or null.
fn refusal(node: &NodeProcess, route: &str, body: &Value) -> Value {
    call(node, route, &[], body).json()["error"]["code"].clone()
}

fn activate_rule(node: &NodeProcess) {
    ok(node, "PUT /v1/rules/root", &json!({"text": RULE, "activate": true}));
}
