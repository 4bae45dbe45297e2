//! Tests that one reader cannot take from rules and from other readers.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;

use serde_json::json;
use vigil_tests::{TIME_LIMIT, eventually};

use crate::inputs::Node;

/// It would take hours.
const SLOW_PROMQL: &str =
    "/api/v1/query?timeout=600s&query=max_over_time(quantile_over_time(0.5,sin(vector(time()))[5d:1s])[5d:1s])";

/// Sends a request, which stays open until the connection is dropped.
fn open(node: &Node, token: &str, path: &str) -> BufReader<TcpStream> {
    let host = node.process.url.trim_start_matches("http://");
    let mut connection = TcpStream::connect(host).expect("the node listens");
    let request = format!("GET {path} HTTP/1.0\r\nHost: {host}\r\nAuthorization: Bearer {token}\r\n\r\n");
    connection.write_all(request.as_bytes()).expect("the node reads");
    connection.set_read_timeout(Some(TIME_LIMIT)).expect("it is open");
    BufReader::new(connection)
}

fn status(connection: &mut BufReader<TcpStream>) -> u16 {
    let line = connection.lines().next().and_then(Result::ok).expect("the node answers");
    line.split(' ').nth(1).and_then(|status| status.parse().ok()).expect("a status")
}

fn readers(node: &Node, admin: &str) -> [String; 2] {
    ["greedy", "modest"].map(|name| node.token(admin, &json!({"name": name, "role": "reader"})))
}

#[test]
fn rules_and_other_readers_go_on_while_one_reader_has_every_slot() {
    let node = Node::start("query: {concurrency: 2}");
    let admin = node.first_admin();
    let [greedy, modest] = readers(&node, &admin);
    let _running = [(); 4].map(|()| open(&node, &greedy, SLOW_PROMQL));
    let quick = |token: &str, timeout| node.get(token, "/api/v1/query", &[("query", "1"), ("timeout", timeout)]).status;
    eventually("the slots are taken", || quick(&greedy, "1s") != 200);

    assert_eq!(node.get(&modest, "/v1/query", &[("q", "*")]).status, 200);
    assert_eq!(quick(&modest, "60s"), 200);
    let rule = "groups: [{name: g, interval: 1s, rules: [{alert: Always, expr: vector(1)}]}]";
    let stored = node.post(&admin, "/v1/rules", &json!({"rules": [{"text": rule}], "activate": true}).to_string());
    assert_eq!(stored.status, 200, "{}", stored.text);
    eventually("the rule fires", || node.get(&modest, "/v1/incidents", &[]).text.contains("Always"));
    assert_ne!(quick(&greedy, "1s"), 200, "the slow queries still run");
}

#[test]
fn one_reader_cannot_take_all_tails_or_connections() {
    for (settings, share) in [("", 64), ("limits: {connections: 32}", 24)] {
        let node = Node::start(settings);
        let [greedy, modest] = readers(&node, &node.first_admin());
        let tail = |token: &str| {
            let mut tail = open(&node, token, "/v1/tail?q=*");
            (status(&mut tail) == 200).then_some(tail)
        };
        let held: Vec<_> = std::iter::from_fn(|| tail(&greedy)).take(100).collect();
        assert_eq!(held.len(), share);
        assert!(tail(&modest).is_some());
    }
}

#[test]
fn a_tail_that_sends_one_batch_in_parts_has_every_event_once() {
    let node = Node::start("");
    let admin = node.first_admin();
    let mut tail = open(&node, &admin, &format!("/v1/tail?q=*%7Cformat+'{}'+as+wide", "%3Cpad%3E".repeat(100)));
    assert_eq!(status(&mut tail), 200);
    let events: String = (0..100).map(|n| format!("{}\n", json!({"n": n, "pad": "pad ".repeat(250)}))).collect();
    assert_eq!(node.post(&admin, "/v1/ingest?format=ndjson", &events).status, 200);
    let number = |line: String| serde_json::from_str::<serde_json::Value>(&line).ok()?["n"].as_u64();
    let numbers: Vec<u64> = tail.lines().map_while(Result::ok).filter_map(number).take(100).collect();
    assert_eq!(numbers, Vec::from_iter(0..100));
}

#[test]
fn unread_responses_of_one_reader_take_only_a_part_of_a_small_nodes_memory() {
    let node = Node::start("query: {memory: 512MiB}");
    let admin = node.first_admin();
    let [greedy, modest] = readers(&node, &admin);
    let events = format!("{}\n", json!({"pad": "pad ".repeat(250)})).repeat(300);
    assert_eq!(node.post(&admin, "/v1/ingest?format=ndjson", &events).status, 200);
    let thirty_megabytes = format!("/v1/query?limit=300&q=*%7Cformat+'{}'+as+wide", "%3Cpad%3E".repeat(100));
    let mut unread = Vec::new();
    let statuses = [(); 5].map(|()| {
        let mut response = open(&node, &greedy, &thirty_megabytes);
        let status = status(&mut response);
        unread.push(response);
        status
    });
    assert_eq!(statuses, [200, 200, 200, 200, 429]);
    assert_eq!(node.get(&modest, "/v1/query", &[("q", "*"), ("limit", "300")]).status, 200);
}
