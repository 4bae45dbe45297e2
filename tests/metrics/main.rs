//! Tests of metrics on real nodes.

mod cluster;
mod commands;
mod downsampling;
mod erasure;
mod histories;
mod lifecycle;
mod otlp;
mod query_api;
mod remote;
mod remote_write;
mod rows;
mod rules;
mod scopes;
mod storage;

use serde_json::{Value, json};
use tempfile::TempDir;
use vigil_tests::{Client, NodeOptions, NodeProcess};

/// 2026-01-31T12:00:00Z in milliseconds since 1970, and as the API takes it.
const NOON: i64 = 1_769_860_800_000;
const NOON_SECONDS: &str = "1769860800";

/// A node in a temporary directory.
struct Node {
    process: NodeProcess,
    _place: TempDir,
}

impl Node {
    /// Starts a node with the text of a settings file.
    fn start(settings: &str) -> Node {
        let place = tempfile::tempdir().expect("a directory");
        let file = place.path().join("vigil.yaml");
        std::fs::write(&file, settings).expect("writable");
        let arguments = vec!["--config".to_owned(), file.to_string_lossy().into_owned()];
        let process =
            NodeProcess::start_with(&place.path().join("data"), &NodeOptions { arguments, ..NodeOptions::default() });
        Node { process, _place: place }
    }

    fn client(&self) -> Client {
        self.process.client()
    }
}

/// Creates the first token, and returns its `Authorization` header.
fn admin_token(client: &Client) -> String {
    token(client, &[], &json!({"name": "admin", "role": "admin"}))
}

/// Creates a token, and returns its `Authorization` header.
fn token(client: &Client, headers: &[(&str, &str)], order: &Value) -> String {
    let made = client.post("/v1/tokens", headers, order.to_string().as_bytes()).expect("reachable");
    assert_eq!(made.status, 200, "{}", made.text);
    format!("Bearer {}", made.json()["secret"].as_str().expect("a secret"))
}
