//! One request for each HTTP input, and a node with settings and tokens to send them to.

use serde_json::{Value, json};
use tempfile::TempDir;
use vigil_tests::{Answer, NodeOptions, NodeProcess, eventually};

/// A node and the directory of its settings and data.
pub(crate) struct Node {
    pub(crate) process: NodeProcess,
    pub(crate) place: TempDir,
}

impl Node {
    /// Starts a node. `PLACE` in the settings stands for its directory.
    pub(crate) fn start(settings: &str) -> Node {
        let place = tempfile::tempdir().expect("a directory");
        let file = place.path().join("vigil.yaml");
        std::fs::write(&file, settings.replace("PLACE", &place.path().display().to_string())).expect("a file");
        let arguments = vec!["--config".to_owned(), file.display().to_string()];
        let options = NodeOptions { arguments, ..NodeOptions::default() };
        Node { process: NodeProcess::start_with(&place.path().join("data"), &options), place }
    }

    /// Sends JSON. An empty secret sends no token.
    pub(crate) fn post(&self, secret: &str, path: &str, body: &str) -> Answer {
        let bearer = format!("Bearer {secret}");
        let mut headers = Vec::new();
        headers.extend((!secret.is_empty()).then_some(("authorization", bearer.as_str())));
        headers.extend(body.starts_with(['{', '[']).then_some(("content-type", "application/json")));
        self.process.client().post(path, &headers, body.as_bytes()).expect("the node answers")
    }

    pub(crate) fn get(&self, secret: &str, path: &str, parameters: &[(&str, &str)]) -> Answer {
        let bearer = format!("Bearer {secret}");
        let headers: Vec<_> = (!secret.is_empty()).then_some(("authorization", bearer.as_str())).into_iter().collect();
        self.process.client().get_with(path, parameters, &headers).expect("the node answers")
    }

    pub(crate) fn rows(&self, secret: &str, class: &str, query: &str) -> Vec<Value> {
        let answer = self.get(secret, "/v1/query", &[("q", query), ("class", class), ("limit", "1000")]);
        answer.json()["rows"].as_array().unwrap_or_else(|| panic!("{}", answer.text)).clone()
    }

    /// Creates a token and returns its secret once it is valid.
    pub(crate) fn token(&self, admin: &str, request: &Value) -> String {
        let answer = self.post(admin, "/v1/tokens", &request.to_string());
        let secret = answer.json()["secret"].as_str().unwrap_or_else(|| panic!("{}", answer.text)).to_owned();
        eventually("the token is valid", || self.get(&secret, "/v1/tokens", &[]).status != 401);
        secret
    }

    pub(crate) fn first_admin(&self) -> String {
        self.token("", &json!({"name": "root", "role": "admin"}))
    }
}

/// A request with one event.
pub(crate) struct Sent {
    /// The name of the input in the settings.
    pub(crate) input: &'static str,
    pub(crate) path: &'static str,
    pub(crate) body: String,
}

/// Returns a request for each way into the node, whose event has this field. A journal has it in upper case.
pub(crate) fn through_every_input(field: &str, value: &str) -> Vec<Sent> {
    let event = json!({"message": "m", field: value});
    let attribute = json!({"key": field, "value": {"stringValue": value}});
    let record = json!({"body": {"stringValue": "m"}, "attributes": [attribute]});
    let stream = json!({"stream": {"job": "j", field: value}, "values": [["1785585600000000000", "m"]]});
    let sent = |input, path, body: String| Sent { input, path, body };
    vec![
        sent("ingest", "/v1/ingest", event.to_string()),
        sent("ingest", "/v1/ingest?format=logfmt", format!("msg=m {field}={value}\n")),
        sent("ingest", "/v1/ingest?format=csv", format!("message,{field}\nm,{value}\n")),
        sent("loki", "/loki/api/v1/push", json!({"streams": [stream]}).to_string()),
        sent("elastic", "/_bulk", format!("{{\"create\":{{\"_index\":\"x\"}}}}\n{event}\n")),
        sent("elastic", "/x/_doc", event.to_string()),
        sent("otlp", "/v1/logs", json!({"resourceLogs": [{"scopeLogs": [{"logRecords": [record]}]}]}).to_string()),
        sent("hec", "/services/collector", json!({"event": event}).to_string()),
        sent("hec", "/services/collector/raw", format!("{event}\n")),
        sent("datadog", "/api/v2/logs", json!([event]).to_string()),
        sent("victoria", "/insert/jsonline", event.to_string()),
        sent("journald", "/upload", format!("MESSAGE=m\n{}={value}\n\n", field.to_uppercase())),
    ]
}
