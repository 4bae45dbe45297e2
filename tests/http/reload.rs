//! Tests that a reload applies all changed settings or none, and that extreme settings work.

use std::io::Write;
use std::net::{TcpListener, TcpStream};

use vigil_tests::{Client, eventually, free_port, run};

use crate::settings_file::Configured;

fn settings(age: &str, receiver: &str, sources: &str) -> String {
    format!(
        "retention:\n  logs: {{age: {age}}}\nalerts:\n  receivers:\n    {receiver}: {{command: {{run: [/bin/true]}}}}\n\
         sources:\n{sources}"
    )
}

fn source(name: &str, input: &str, port: u16) -> String {
    format!("  {name}: {{input: {input}, listen: 'tcp://127.0.0.1:{port}'}}\n")
}

fn serves_http(port: u16) -> bool {
    Client::new(&format!("http://127.0.0.1:{port}")).get("/healthz", &[]).is_ok()
}

/// Returns everything that a reload can change.
fn in_force(node: &Configured) -> String {
    let routed = run(&["alerts", "test-route", "severity=high", "--url", &node.site.node().url]).stdout;
    let sources = node.get("/v1/status")["ingest"]["sources"].as_array().cloned().unwrap_or_default();
    let names: Vec<String> = sources.iter().map(|source| source["name"].to_string()).collect();
    let classes = node.get("/v1/privacy/retention")["classes"].as_array().cloned().expect("a list");
    let rules: Vec<String> = classes.iter().map(|class| class["age_s"].to_string()).collect();
    format!("{rules:?} {} {names:?}", String::from_utf8_lossy(&routed))
}

#[test]
fn a_reload_that_cannot_open_a_port_changes_nothing() {
    let mut node = Configured::new();
    let port = free_port();
    let added = free_port();
    node.configure(&settings("30d", "before", &source("apps", "loki", port)));
    node.site.start();
    let before = in_force(&node);
    for input in ["syslog", "otlp"] {
        let taken = TcpListener::bind("127.0.0.1:0").expect("a free port");
        let busy = taken.local_addr().expect("it is bound").port();
        let sources = source("renamed", "loki", port) + &source("added", "loki", added) + &source("busy", input, busy);
        node.configure(&settings("1d", "after", &sources));
        eventually("it warns", || node.has_warning(&format!(":{busy}")));
        assert_eq!(in_force(&node), before, "{input}");
        assert!(serves_http(port) && !serves_http(added), "{input}");
    }
    node.configure(&settings("1d", "after", &source("renamed", "loki", port)));
    eventually("the warning is gone", || !node.has_warning("not reloaded"));
    node.site.wait("all has changed", |_| {
        let after = in_force(&node);
        ["86400", "after", "renamed"].iter().all(|word| after.contains(word))
    });
    assert!(serves_http(port));
}

#[test]
fn a_port_passes_between_kinds_of_source_in_one_reload() {
    let mut node = Configured::new();
    let one = free_port();
    let other = free_port();
    node.configure(&format!("sources:\n{}{}", source("apps", "loki", one), source("lines", "socket", other)));
    node.site.start();
    node.configure(&format!("sources:\n{}{}", source("apps", "loki", other), source("swapped", "socket", one)));
    node.site.wait("it is reloaded", |_| node.get("/v1/status")["ingest"].to_string().contains("swapped"));
    assert!(serves_http(other));
    TcpStream::connect(("127.0.0.1", one)).and_then(|mut socket| socket.write_all(b"hello\n")).expect("it listens");
    node.site.wait("the line is stored", |site| site.client().count("source:swapped hello") == 1);
}

#[test]
fn the_port_for_status_pages_moves_to_a_wider_address() {
    let mut node = Configured::new();
    let port = free_port();
    node.configure(&format!("status_page: {{listen: '127.0.0.1:{port}'}}\n"));
    node.site.start();
    let answers_at_other_address = || TcpStream::connect(("127.0.0.2", port)).is_ok();
    assert!(!answers_at_other_address());
    node.configure(&format!("status_page: {{listen: '0.0.0.0:{port}'}}\n"));
    node.site.wait("it has moved", |_| answers_at_other_address());
}

#[test]
fn the_index_works_with_more_memory_than_it_can_use() {
    let mut node = Configured::new();
    node.configure("index:\n  memory: 12GiB\n");
    let checked = node.check();
    assert!(checked.status.success() && String::from_utf8_lossy(&checked.stdout).contains("at most"), "{checked:?}");
    node.site.start();
    node.site.client().ingest("{\"message\":\"hello\"}\n");
    node.site.node().wait_indexed();
    eventually("the warning is gone", || !node.has_warning("index"));
}

#[test]
fn alert_durations_below_a_second_are_raised_with_a_warning() {
    let mut node = Configured::new();
    node.configure(
        "alerts:\n  page_within: 0s\n  resolve_after: 500ms\n  \
        route: {receiver: nobody, repeat_interval: 0s}\n",
    );
    let checked = node.check();
    assert!(checked.status.success(), "{checked:?}");
    assert_eq!(format!("{checked:?}").matches("1s is used").count(), 3, "{checked:?}");
    node.site.start();
}
