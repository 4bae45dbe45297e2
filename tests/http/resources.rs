//! Tests that a node works with few file descriptors, and that its metrics show what it uses.

use std::io::Read;
use std::net::TcpStream;

use vigil_tests::{NodeOptions, NodeProcess, TIME_LIMIT, eventually, free_port, run};

const EVENTS: u64 = 100;

fn limited() -> NodeOptions {
    NodeOptions { open_files: Some(256), ..NodeOptions::default() }
}

/// Sends [`EVENTS`] events, and checks that the node then holds `total`.
fn ingest_and_count(node: &NodeProcess, total: u64) {
    let body: String = (0..EVENTS).map(|n| format!("{{\"host\":\"web\",\"message\":\"number {n}\"}}\n")).collect();
    assert_eq!(node.client().ingest(&body)["accepted"], EVENTS);
    assert_eq!(node.client().count("host:web"), total);
}

fn metric(node: &NodeProcess, name: &str) -> u64 {
    let text = node.client().get("/metrics", &[]).expect("reachable").text;
    let value = text.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' ')?.parse::<u64>().ok());
    value.unwrap_or_else(|| panic!("no {name} in: {text}"))
}

#[test]
fn a_node_with_few_file_descriptors_works_warns_and_restarts() {
    let place = tempfile::tempdir().expect("a place for tests");
    let data = place.path().join("data");
    let node = NodeProcess::start_with(&data, &limited());
    ingest_and_count(&node, EVENTS);
    let status = node.client().get("/v1/status", &[]).expect("reachable").json();
    assert!(status["warnings"].to_string().contains("only 256 files may be open"), "{status}");
    assert_eq!(metric(&node, "vigil_warnings"), 1);
    assert_eq!(node.stop().code, Some(0));

    let node = NodeProcess::start_with(&data, &limited());
    ingest_and_count(&node, 2 * EVENTS);
    assert!(!node.printed().contains("Too many open files"), "{}", node.printed());
}

#[test]
fn idle_connections_do_not_use_up_the_file_descriptors() {
    let place = tempfile::tempdir().expect("a place for tests");
    let data = place.path().join("data");
    for round in 1..=2 {
        let node = NodeProcess::start_with(&data, &limited());
        let address = node.url.trim_start_matches("http://");
        let idle: Vec<TcpStream> = (0..300).map(|_| TcpStream::connect(address).expect("reachable")).collect();
        // A client that arrives within the burst may be told to try again.
        eventually("a client is served", || node.is_ready());
        ingest_and_count(&node, round * EVENTS);
        assert!(!node.printed().contains("Too many open files"), "{}", node.printed());
        node.kill();
        drop(idle);
    }
}

#[test]
fn connections_to_a_source_do_not_use_up_the_file_descriptors() {
    let place = tempfile::tempdir().expect("a place for tests");
    let port = free_port();
    let file = place.path().join("vigil.yaml");
    std::fs::write(&file, format!("sources: {{syslog: {{listen: 'tcp://127.0.0.1:{port}'}}}}")).expect("writable");
    let arguments = vec!["--config".to_owned(), file.display().to_string()];
    let node = NodeProcess::start_with(&place.path().join("data"), &NodeOptions { arguments, ..limited() });
    let idle: Vec<TcpStream> = (0..300).map(|_| TcpStream::connect(("127.0.0.1", port)).expect("reachable")).collect();
    let mut last = idle.last().expect("there are some");
    last.set_read_timeout(Some(TIME_LIMIT)).expect("a timeout");
    assert_eq!(last.read(&mut [0]).expect("it is closed"), 0);
    ingest_and_count(&node, EVENTS);
    assert!(!node.printed().contains("Too many open files"), "{}", node.printed());
}

#[test]
fn metrics_show_files_control_records_and_rebuilds() {
    let place = tempfile::tempdir().expect("a place for tests");
    let data = place.path().join("data");
    let node = NodeProcess::start_with(&data, &limited());
    ingest_and_count(&node, EVENTS);
    node.wait_indexed();
    assert_eq!(metric(&node, "process_max_fds"), 256);
    for (name, plausible) in [
        ("process_open_fds", 5..256),
        ("vigil_log_files", 1..100),
        ("vigil_log_bytes", 1_000..200_000_000),
        ("vigil_control_records", 0..100),
    ] {
        let value = metric(&node, name);
        assert!(plausible.contains(&value), "{name} is {value}");
    }
    assert_eq!(metric(&node, "vigil_index_rebuilds_total"), 0);
    assert_eq!(node.stop().code, Some(0));

    std::fs::remove_dir_all(data.join("index")).expect("the index is there");
    let node = NodeProcess::start(&data);
    node.wait_indexed();
    assert_eq!(metric(&node, "vigil_index_rebuilds_total"), 1);
    let status = run(&["status", "--url", &node.url]);
    assert!(String::from_utf8_lossy(&status.stdout).contains("1 rebuild since start"));
}
