//! Compares the CPU time of queries on a node that holds every event with that of the same queries asked through a node
//! that holds none.
//!
//! `VIGIL_BENCH_EVENTS` is the number of events.

use std::time::Instant;

use anyhow::{Context, ensure};
use serde_json::{Map, Value, json};
use vigil_tests::{Cluster, Site};

const EVENTS_DEFAULT: u64 = 1_000_000;
const EVENTS_PER_REQUEST: u64 = 5_000;
/// Each query is repeated for so long, because the kernel counts CPU time in hundredths of a second.
const SECONDS: f64 = 1.0;
/// Local and remote runs take turns this often, so that both meet the same drift of the machine.
const ROUNDS: usize = 9;
const SETTINGS: &str = "storage: {merge_interval: 1s}\nquery: {slow: 0s}\n";
const QUERIES: [(&str, &str); 6] = [
    ("count_by_level", "* | stats count() by (level)"),
    ("histogram", "* | stats count() by (_time:1m, service)"),
    ("filtered_quantiles", "level:error | stats p95(took), avg(took) by (host)"),
    ("extracted", r#"* | extract "user=<user> " | top 10 by (user)"#),
    ("distinct", "* | stats count_uniq(message)"),
    ("latest_100", "*"),
];

pub(crate) fn all() -> anyhow::Result<Value> {
    let count = std::env::var("VIGIL_BENCH_EVENTS").map_or(Ok(EVENTS_DEFAULT), |text| text.parse());
    let count = count.ok().filter(|count| *count >= 1_000).context("--events must be at least 1000")?;
    let cluster = Cluster::asking_members(&[("holder", SETTINGS), ("edge", "profile: edge\nquery: {slow: 0s}\n")]);
    let [holder, edge] = &cluster.sites[..] else { anyhow::bail!("two sites were started") };
    for first in (0..count).step_by(EVENTS_PER_REQUEST as usize) {
        holder.client().ingest(&(first..count.min(first + EVENTS_PER_REQUEST)).map(event).collect::<String>());
    }
    holder.node().wait_indexed();
    holder.node().wait_merged();
    edge.wait("the edge node counts all events", |edge| edge.client().count("*") == count);

    let mut queries = Map::new();
    for (name, query) in QUERIES {
        ensure!(holder.client().rows(query) == edge.client().rows(query), "the answers to `{query}` differ");
        let mut rounds = Vec::new();
        for _ in 0..ROUNDS {
            rounds.push((measure(&cluster, holder, query)?, measure(&cluster, edge, query)?));
        }
        let ratio = |(local, remote): &(Cost, Cost)| remote.cpu_ms / local.cpu_ms;
        rounds.sort_by(|a, b| ratio(a).total_cmp(&ratio(b)));
        let (local, remote) = &rounds[ROUNDS / 2];
        let figures = json!({
            "local_cpu_ms": local.cpu_ms,
            "remote_cpu_ms": remote.cpu_ms,
            "ratio": remote.cpu_ms / local.cpu_ms,
            "bytes": remote.bytes,
            "round_trips": remote.round_trips,
        });
        queries.insert(name.to_owned(), figures);
    }
    Ok(json!({ "events": count, "queries": queries }))
}

/// The mean cost of one query.
struct Cost {
    /// Of both nodes together.
    cpu_ms: f64,
    bytes: f64,
    round_trips: f64,
}

fn measure(cluster: &Cluster, asked: &Site, query: &str) -> anyhow::Result<Cost> {
    let totals = || -> anyhow::Result<[f64; 3]> {
        let text = asked.client().get("/metrics", &[])?.text;
        let sum = |name: &str| {
            let samples = text.lines().filter(|line| line.starts_with(name));
            samples.filter_map(|line| line.rsplit(' ').next()?.parse::<f64>().ok()).sum()
        };
        let cpu_ms = cluster.sites.iter().map(|site| site.node().usage().cpu_s * 1_000.0).sum();
        Ok([cpu_ms, sum("vigil_call_received_bytes_total"), sum("vigil_remote_round_trips_total")])
    };
    let client = asked.client();
    let before = totals()?;
    let begun = Instant::now();
    let mut runs = 0.0;
    while begun.elapsed().as_secs_f64() < SECONDS {
        ensure!(client.get("/v1/query", &[("q", query)])?.status == 200, "`{query}` failed");
        runs += 1.0;
    }
    let after = totals()?;
    let [cpu_ms, bytes, round_trips] = [0, 1, 2].map(|n| (after[n] - before[n]) / runs);
    Ok(Cost { cpu_ms, bytes, round_trips })
}

/// A hundred events a second from 200 hosts.
fn event(number: u64) -> String {
    let noise = number.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 16;
    let event = json!({
        "time": 1_767_225_600 + number / 100,
        "service": format!("service-{}", noise % 8),
        "host": format!("host-{}", noise % 199),
        "level": if noise.is_multiple_of(17) { "error" } else { "info" },
        "took": noise % 997,
        "message": format!("request {noise:x} of user=u{} was answered", noise % 5_003),
    });
    format!("{event}\n")
}
