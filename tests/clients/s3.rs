//! Tests with an S3 server as a node's cold storage.

use std::process::Command;
use std::time::{Duration, Instant};

use serde_json::Value;
use vigil_tests::{Client, NodeOptions, NodeProcess, run};

use crate::{Daemon, EVENTS, clients, free_port, python};

fn wait(what: &str, so: impl Fn() -> bool) {
    let begun = Instant::now();
    while !so() {
        assert!(begun.elapsed() < Duration::from_secs(120), "not within two minutes: {what}");
        std::thread::sleep(Duration::from_millis(100));
    }
}

fn archived(client: &Client) -> Value {
    let asked = [("q", "* | stats count() as n"), ("archive", "true")];
    client.get("/v1/query", &asked).expect("reachable").json()
}

fn old_events() -> String {
    let line = |n| format!("{{\"time\":\"2025-01-02T00:00:00Z\",\"n\":{n},\"message\":\"number {n} of many\"}}\n");
    (0..EVENTS).map(line).collect()
}

#[test]
fn old_events_move_to_a_bucket() {
    let port = free_port();
    let endpoint = format!("http://127.0.0.1:{port}");
    let mut server = Command::new(clients().join("venv/bin/moto_server"));
    server.args(["-H", "127.0.0.1", "-p", &port.to_string()]);
    let server = Daemon(server.spawn().expect("moto's server can be run"));
    wait("the server answers", || std::net::TcpStream::connect(("127.0.0.1", port)).is_ok());
    python("s3.py", &[&endpoint, "make"]);

    let place = tempfile::tempdir().expect("a directory");
    let file = place.path().join("vigil.yaml");
    let settings = "archive:\n  to: s3://old-logs/of/vigil\n  endpoint: ${STORE}\n  region: eu-north-1\n  after: 1s\n  \
         keep_local: 1s\n  object_size: 64KiB\n";
    std::fs::write(&file, settings).expect("a file");
    let arguments = vec!["--config".to_owned(), file.display().to_string()];
    let variables = [("STORE", endpoint.as_str()), ("AWS_ACCESS_KEY_ID", "key"), ("AWS_SECRET_ACCESS_KEY", "secret")];
    let environment = variables.map(|(name, value)| (name.to_owned(), value.to_owned())).to_vec();
    let options = NodeOptions { arguments, environment, ..NodeOptions::default() };
    let node = NodeProcess::start_with(&place.path().join("data"), &options);
    let client = node.client();
    client.ingest(&old_events());
    wait("the events go into the bucket", || client.count("*") == 0);
    let answer = archived(&client);
    assert_eq!((&answer["rows"][0]["n"], &answer["complete"]), (&EVENTS.into(), &true.into()), "{answer}");
    let verify = || run(&["--url", &node.url, "archive", "verify"]);
    assert!(verify().status.success(), "{:?}", verify());
    python("s3.py", &[&endpoint, "damage"]);
    assert_eq!(verify().status.code(), Some(7), "a byte was changed");

    // An unreachable server is reported, and no more events leave the disk.
    drop(server);
    client.ingest(&old_events());
    let status = || client.get("/v1/archive", &[]).expect("reachable").json();
    wait("the problem is reported", || {
        status()["problem"].as_str().is_some_and(|why| why.contains("cannot be reached"))
    });
    assert_eq!(client.count("*") as usize, EVENTS);
    assert_eq!(node.stop().code, Some(0));
}
