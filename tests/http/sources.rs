//! Tests that configured inputs are opened and reloaded when the settings change, and that no secret reaches the disk.

use std::io::Write;
use std::net::TcpStream;
use std::path::Path;

use serde_json::Value;
use vigil_tests::{Client, NodeOptions, NodeProcess, eventually, files_with, free_port};

fn start(place: &Path, settings: &str) -> NodeProcess {
    std::fs::write(place.join("vigil.yaml"), settings).expect("a file");
    let arguments = vec!["--config".to_owned(), place.join("vigil.yaml").display().to_string()];
    NodeProcess::start_with(&place.join("data"), &NodeOptions { arguments, ..NodeOptions::default() })
}

fn send(port: u16, lines: &str) {
    let mut socket = TcpStream::connect(("127.0.0.1", port)).expect("the source listens");
    socket.write_all(lines.as_bytes()).expect("the source reads");
}

fn status(client: &Client) -> Value {
    client.get("/v1/status", &[]).expect("the node answers").json()
}

fn settings(port: u16, stages: &str) -> String {
    format!(
        "sources:\n  app:\n    door: socket\n    listen: tcp://127.0.0.1:{port}\n    format: logfmt\n    pipeline: {stages}\n"
    )
}

#[test]
fn changed_settings_take_effect_whole_or_not_at_all() {
    let place = tempfile::tempdir().expect("a directory");
    let port = free_port();
    let node = start(place.path(), &settings(port, "[normalise, scrub]"));
    let client = node.client();
    send(port, "level=debug msg=first\n");
    eventually("the first event is found", || client.count("msg:first") == 1);

    let file = place.path().join("vigil.yaml");
    std::fs::write(&file, settings(port, "[normalise, scrub, {drop: 'level:debug'}]")).expect("a file");
    eventually("events of level debug are dropped", || {
        send(port, "level=debug msg=second\n");
        status(&client)["ingest"]["sources"][0]["dropped"]["drop"].as_u64().is_some_and(|dropped| dropped > 0)
    });

    std::fs::write(&file, settings(port, "[normalise, scrubb]")).expect("a file");
    let warned = |status: &Value| status["warnings"].to_string().contains("did you mean `scrub`?");
    eventually("the error is reported", || warned(&status(&client)));
    let before = client.count("msg:third");
    send(port, "level=debug msg=third\nlevel=info msg=third\n");
    eventually("the settings before stay in force", || client.count("msg:third") == before + 1);
    assert_eq!(client.count("msg:third level:debug"), 0);

    std::fs::write(&file, settings(port, "[normalise, scrub]")).expect("a file");
    eventually("the mistake is forgotten", || !warned(&status(&client)));
    node.stop();
}

#[test]
fn a_wrong_source_keeps_the_node_from_starting_and_says_where() {
    let place = tempfile::tempdir().expect("a directory");
    let file = place.path().join("vigil.yaml");
    std::fs::write(&file, "sources:\n  fw:\n    door: syslgo\n  app:\n    door: file\n").expect("a file");
    let output = vigil_tests::run(&["config", "check", &file.display().to_string()]);
    let output_text = String::from_utf8_lossy(&output.stdout).into_owned();
    assert_eq!(output.status.code(), Some(3), "{output_text}");
    assert!(output_text.contains("vigil.yaml:3:11: error: source `fw`: `syslgo` is not an input"), "{output_text}");
    assert!(output_text.contains("source `app`: `paths` is missing"), "{output_text}");
}

#[test]
fn no_secret_reaches_the_disk_through_any_input() {
    let place = tempfile::tempdir().expect("a directory");
    let port = free_port();
    let node = start(place.path(), &settings(port, "[]"));
    let client = node.client();
    // Split, so that this file does not contain the secret either.
    let secret = ["tr0ub4dor", "and3horses"].concat();
    send(port, &format!("level=info user=ada password={secret} msg=socket\n"));
    let json = [("content-type", "application/json")];
    let loki =
        format!(r#"{{"streams":[{{"stream":{{"job":"x"}},"values":[["1785585600000000000","password={secret}"]]}}]}}"#);
    let otlp = format!(
        r#"{{"resourceLogs":[{{"scopeLogs":[{{"logRecords":[{{"body":{{"stringValue":"token={secret}"}}}}]}}]}}]}}"#
    );
    let bulk =
        format!("{{\"create\":{{\"_index\":\"x\"}}}}\n{{\"message\":\"m\",\"db\":{{\"password\":\"{secret}\"}}}}\n");
    let hec = format!(r#"{{"event":{{"api_key":"{secret}","message":"hec"}}}}"#);
    for (path, body) in [
        ("/v1/ingest", format!("{{\"secret\":\"{secret}\"}}")),
        ("/v1/ingest", format!("{{\"torn\":\"password={secret}")),
        ("/loki/api/v1/push", loki),
        ("/v1/logs", otlp),
        ("/_bulk", bulk),
        ("/services/collector", hec),
        ("/insert/jsonline", format!("{{\"_msg\":\"Authorization: Bearer {secret}\"}}")),
        ("/api/v2/logs", format!(r#"[{{"message":"pwd={secret}"}}]"#)),
    ] {
        client.post(path, &json, body.as_bytes()).expect("the node answers");
    }
    eventually("events of all inputs are found", || client.count("*") >= 8);
    node.wait_indexed();
    // Columns may store a text in pieces, so query results are searched too.
    assert_eq!(client.count(&format!("*{secret}*")), 0);
    let reported = status(&client).to_string();
    assert!(!reported.contains(&secret), "{reported}");
    node.stop();
    assert!(files_with(&place.path().join("data"), &secret).is_empty(), "the secret lies on the disk");
}
