//! Tests that a node which lacks events answers like one that holds them all.

pub(crate) mod failures;
mod front_ends;
mod full_node;
mod load_balancer;
mod reader;
mod rules;
pub(crate) mod tails;

use std::ops::Range;

use serde_json::{Value, json};
use vigil_tests::{Cluster, Site};

/// 2026-01-01T00:00:00Z
const START_S: u64 = 1_767_225_600;
const EDGE: &str = "profile: edge\n";
const COUNT: &str = "* | stats count() as n";

/// Returns events that are a second apart. Each has about 150 bytes.
fn events(numbers: Range<u64>) -> String {
    let event = |n: u64| {
        let level = ["info", "info", "warn", "error"][n as usize % 4];
        let message = format!("request {n} of user=u{} took={} ms", n % 7, n * 7 % 1_000);
        let (host, took) = (format!("web-{}", n % 5), (n * 7 % 1_000) as f64 / 8.0);
        format!(
            "{}\n",
            json!({"time": START_S + n, "n": n, "host": host, "level": level, "took": took, "message": message})
        )
    };
    numbers.map(event).collect()
}

/// Sends the events in requests of 50, to each of these sites in turn.
fn send_in_turns(sites: &[&Site], numbers: Range<u64>) {
    for (site, first) in sites.iter().cycle().zip(numbers.clone().step_by(50)) {
        site.client().ingest(&events(first..numbers.end.min(first + 50)));
    }
}

#[track_caller]
fn get(site: &Site, path: &str, parameters: &[(&str, &str)]) -> Value {
    let answer = site.client().get(path, parameters).expect("reachable");
    assert_eq!(answer.status, 200, "{path} {parameters:?}: {}", answer.text);
    answer.json()
}

#[track_caller]
fn ask(site: &Site, query: &str) -> Value {
    get(site, "/v1/query", &[("q", query)])
}

/// Like [`ask`], but waits for an answer that admits no gap.
#[track_caller]
fn whole(site: &Site, query: &str) -> Value {
    site.whole_answer("/v1/query", &[("q", query)])
}

fn count(site: &Site) -> Value {
    ask(site, COUNT)
}

/// Every site must come to have the same headers, and to count so many events in a complete answer.
#[track_caller]
fn assert_all_count(cluster: &Cluster, events: u64) {
    cluster.wait_same_headers();
    for site in cluster.running() {
        site.wait("it counts all events", |site| {
            let answer = count(site);
            answer["rows"][0]["n"] == events && answer["complete"] == true
        });
    }
}

/// Returns the sum of the samples of a metric whose lines start like this.
pub(crate) fn metric(site: &Site, start: &str) -> u64 {
    let text = site.client().get("/metrics", &[]).expect("reachable").text;
    let samples: Vec<u64> = text
        .lines()
        .filter(|line| line.starts_with(start))
        .filter_map(|line| line.rsplit(' ').next()?.parse().ok())
        .collect();
    assert!(!samples.is_empty(), "no {start} in {text}");
    samples.iter().sum()
}

/// Returns the entries of an answer about blocks that no holder has answered for.
fn without_holder(answer: &Value) -> Vec<&Value> {
    answer["missing"].as_array().into_iter().flatten().filter(|missing| missing["kind"] == "no_holder").collect()
}
