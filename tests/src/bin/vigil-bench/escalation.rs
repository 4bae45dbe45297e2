//! Measures how many incidents a node opens per CPU-second, and how late their pages are while all of them escalate.
//!
//! Each incident comes from one ingested event. They form 100 groups, and pass three steps and the last resort together.
//! `VIGIL_BENCH_INCIDENTS` changes their number.

use std::time::{Duration, Instant};

use anyhow::Context;
use serde_json::{Value, json};
use vigil_model::Timestamp;
use vigil_tests::{Cluster, Receiver, Site};

use crate::latency::quantiles;

const INCIDENTS: u64 = 10_000;
const GROUPS: u64 = 100;
/// The receivers of the steps, and of the last resort.
const STAGES: [&str; 4] = ["first", "second", "third", "last"];
/// The time between two steps, and before the first.
const STEP_MS: i64 = 10_000;
const TIME_LIMIT: Duration = Duration::from_secs(180);
const RULE: &str =
    "title: Down\nid: down\nlevel: high\nquery: message:down\ngroup-by: [team, host]\nwindow: 1h\nwhen: count > 0\n";

pub(crate) fn all() -> anyhow::Result<Value> {
    let incidents = std::env::var("VIGIL_BENCH_INCIDENTS").map_or(Ok(INCIDENTS), |text| text.parse())?;
    Ok(json!({ "one_node": measure(1, incidents)?, "three_nodes": measure(3, incidents)? }))
}

fn measure(nodes: usize, incidents: u64) -> anyhow::Result<Value> {
    let receivers = STAGES.map(|_| Receiver::start());
    let cluster = start(nodes, &receivers);
    let site = &cluster.sites[0];
    let event = |n| json!({ "message": "down", "host": format!("host-{n}"), "team": format!("team-{}", n % GROUPS) });
    let events: String = (0..incidents).map(|n| format!("{}\n", event(n))).collect();

    let idle = site.node().usage();
    site.client().ingest(&events);
    wait("all incidents are open", || {
        get(site, "/v1/status").is_ok_and(|status| status["resources"]["incidents"].as_u64() >= Some(incidents))
    })?;
    let opened = site.node().usage();

    wait("all incidents have passed all steps", || receivers.iter().rev().all(|it| paged(it) >= incidents))?;
    let escalated = site.node().usage();
    let mut delays = Vec::new();
    for page in receivers[0].got() {
        delays.extend(lateness(site, page["data"]["incidents"][0].as_str().context("a page without incidents")?)?);
    }
    Ok(json!({
        "incidents": incidents,
        "opened_per_cpu_s": (incidents as f64 / (opened.cpu_s - idle.cpu_s)).round(),
        "lateness": quantiles(delays),
        "paged_twice": receivers.iter().map(|receiver| paged(receiver) - incidents).sum::<u64>(),
        "escalating_cpu_s": escalated.cpu_s - opened.cpu_s,
        "rss_peak_mib": escalated.rss_peak_mib.round(),
    }))
}

fn start(nodes: usize, receivers: &[Receiver]) -> Cluster {
    let delay = format!("{STEP_MS}ms");
    let hooks: Value = STAGES.iter().zip(receivers).map(|(name, it)| (*name, json!({ "webhook": it.url }))).collect();
    let route = json!({ "match": "rule=down", "policy": "bench", "group_by": "team", "group_wait": delay });
    let settings = json!({ "alerts": { "receivers": hooks, "route": { "routes": [route] } } }).to_string();
    let cluster = Cluster::with_settings(&["a", "b", "c"].map(|name| (name, settings.as_str()))[..nodes]);

    let steps: Value = STAGES[..3].iter().map(|name| json!({ "receiver": name, "escalate_after": delay })).collect();
    let policy = json!({ "steps": steps, "last_resort": { "receiver": STAGES[3] } });
    let founder = &cluster.sites[0];
    founder.put("/v1/documents/policies/bench", &json!({ "text": policy.to_string(), "activate": true }));
    founder.put("/v1/rules/down", &json!({ "text": RULE, "activate": true }));
    cluster.wait_in_step();
    cluster
}

/// Counts the incidents in the pages that a receiver got. Each incident has one event.
fn paged(receiver: &Receiver) -> u64 {
    receiver.got().iter().filter_map(|page| page["data"]["count"].as_u64()).sum()
}

/// Returns for each stage how long after its planned time the receiver had accepted the page. The plan counts from the
/// first step, so delays add up.
fn lateness(site: &Site, incident: &str) -> anyhow::Result<Vec<Duration>> {
    let time_of = |story: &Value, what: &str, about: &str| -> Option<Timestamp> {
        let mut entries = story["timeline"].as_array()?.iter().filter(|entry| entry["what"] == what);
        entries.find(|entry| about.is_empty() || entry["about"] == about)?["at"].as_str()?.parse().ok()
    };
    let read = || -> Option<Vec<Duration>> {
        let story = get(site, &format!("/v1/incidents/{incident}")).ok()?;
        let began = time_of(&story, "escalated", "")?;
        let of_stage = |(step, stage): (i64, &str)| {
            let planned = began.plus_millis(step * STEP_MS);
            Some(Duration::from_nanos(time_of(&story, "told", stage)?.0.abs_diff(planned.0)))
        };
        (0..).zip(STAGES).map(of_stage).collect()
    };
    let mut delays = None;
    wait("the pages are recorded", || {
        delays = read();
        delays.is_some()
    })?;
    Ok(delays.unwrap_or_default())
}

fn get(site: &Site, path: &str) -> anyhow::Result<Value> {
    Ok(site.client().get(path, &[])?.json())
}

fn wait(what: &str, mut holds: impl FnMut() -> bool) -> anyhow::Result<()> {
    let begun = Instant::now();
    while !holds() {
        anyhow::ensure!(begun.elapsed() < TIME_LIMIT, "{what}: not within {TIME_LIMIT:?}");
        std::thread::sleep(Duration::from_millis(250));
    }
    Ok(())
}
