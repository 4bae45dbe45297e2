//! Tests that queries end with their caller, and share one memory budget.

use std::io::Write;
use std::net::TcpStream;

use vigil_tests::eventually;

use crate::inputs::Node;

/// Makes ten thousand rows of every event, which takes hours if nothing stops it.
fn endless() -> String {
    let steps = "| format '<message><i>' as x ".repeat(100);
    format!("* | windows range 1d step 1s from 2026-01-01T01:00:00Z count 10000 {steps} | sort by (x) | stats count()")
}

fn node_with_events(settings: &str, events: usize) -> Node {
    let node = Node::start(settings);
    let line = |i: usize| format!(r#"{{"_time":"2026-01-01T00:00:00Z","job":"j","i":{i},"message":"{i:x>200}"}}"#);
    node.process.client().ingest(&(0..events).map(line).collect::<Vec<_>>().join("\n"));
    node
}

fn metric(node: &Node, name: &str) -> u64 {
    let text = node.get("", "/metrics", &[]).text;
    let value = text.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' ')?.parse().ok());
    value.unwrap_or_else(|| panic!("no {name} in {text}"))
}

#[test]
fn a_timeout_or_a_disconnect_ends_the_work_within_a_body() {
    let node = node_with_events("", 1_000);
    // A query's duration is recorded when its work has ended.
    let ended = || metric(&node, "vigil_query_seconds_count");
    let before = ended();
    assert_eq!(node.get("", "/v1/query", &[("q", &endless()), ("timeout", "1s")]).status, 504);
    eventually("the work ends after the timeout", || ended() == before + 1);

    let body = serde_json::json!({"q": endless(), "timeout": "600s"}).to_string();
    let mut socket = TcpStream::connect(node.process.url.trim_start_matches("http://")).expect("it listens");
    let head = "POST /v1/query HTTP/1.1\r\nhost: localhost\r\ncontent-type: application/json";
    write!(socket, "{head}\r\ncontent-length: {}\r\n\r\n{body}", body.len()).expect("it reads");
    eventually("the query runs", || metric(&node, "vigil_query_memory_bytes") > 0);
    assert_eq!(node.process.client().count("i:<10"), 10, "other queries are answered meanwhile");
    drop(socket);
    eventually("the work ends after the disconnect", || ended() == before + 3);
    eventually("its memory is free", || metric(&node, "vigil_query_memory_bytes") == 0);
}

#[test]
fn a_query_beyond_the_memory_budget_fails_in_every_front_end() {
    let node = node_with_events("query: {memory: 1MiB}\n", 6_000);
    let groups = "* | stats by (message) count_uniq(i), median(i)";
    let answer = node.get("", "/v1/query", &[("q", groups)]);
    assert_eq!(
        (answer.status, answer.json()["error"]["code"].as_str()),
        (422, Some("query_memory")),
        "{}",
        answer.text
    );

    let range = [("start", "2026-01-01T00:00:00Z"), ("end", "2026-01-01T03:00:00Z"), ("step", "1")];
    let samples = [&[("query", r#"sum by (i) (count_over_time({job="j"} | i < 20 [1h]))"#)], &range[..]].concat();
    for answer in [
        node.get("", "/v1/query", &[("q", &format!("message:in({groups} | fields message)"))]),
        node.get("", "/select/logsql/stats_query", &[("query", "* | stats by (message) count_uniq(i) as n")]),
        node.get("", "/loki/api/v1/query_range", &samples),
    ] {
        assert!(answer.status == 422 && answer.text.contains("query.memory"), "{} {:.300}", answer.status, answer.text);
    }
    assert_eq!(node.process.client().count("*"), 6_000);
    assert_eq!(metric(&node, "vigil_query_memory_exceeded_total"), 4);
    assert_eq!(metric(&node, "vigil_query_memory_limit_bytes"), 1 << 20);
    eventually("all memory is free", || metric(&node, "vigil_query_memory_bytes") == 0);
}
