//! Measures whether the cost of an event stays the same over hours, with rules, retention, erasures and encryption.
//!
//! `VIGIL_BENCH_MINUTES` is the duration. `VIGIL_BENCH_RULES` names a folder of Sigma rules, and `VIGIL_BENCH_DATA` an
//! NDJSON file of events for them, which are mixed into the generated ones.

mod cluster;
mod period;
mod workload;

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use anyhow::Context;
use serde_json::{Value, json};
use vigil_tests::{Cluster, Receiver, Site};

use cluster::output;
use period::Period;
use workload::Workload;

const MINUTES: u64 = 120;
const PERIOD_MINUTES: u64 = 10;
/// Precedes the first period, so that retention and cold storage are at work in all of them.
const WARM_UP: Duration = Duration::from_secs(400);

/// Reports the cost in each period, and what the nodes logged.
pub(crate) fn all() -> anyhow::Result<Value> {
    let minutes = std::env::var("VIGIL_BENCH_MINUTES").map_or(Ok(MINUTES), |minutes| minutes.parse());
    let minutes = minutes.context("--minutes takes a whole number")?;
    let place = tempfile::tempdir()?;
    let receiver = Receiver::start();
    let cluster = cluster::start(place.path(), &receiver)?;
    let edge = cluster.sites.last().expect("the edge node is started last");
    let mut workload = Workload::start(&cluster)?;
    let warm_up = measure(&cluster, &mut workload, WARM_UP)?;
    crate::print_stderr(&format!("warm-up\n{}", warm_up.describe()));
    let mut periods = Vec::new();
    for from in (0..minutes).step_by(PERIOD_MINUTES as usize) {
        let to = minutes.min(from + PERIOD_MINUTES);
        let begun = Instant::now();
        let period = measure(&cluster, &mut workload, WARM_UP + Duration::from_secs(to * 60))?;
        crate::print_stderr(&format!("minutes {from} to {to}\n{}", period.describe()));
        // Figures of a node that cannot do its work would mislead.
        output(&["archive", "status", "--url", &edge.node().url]).context("cold storage does not work")?;
        periods.push(json!({ "minutes": [from, to], "wall_s": begun.elapsed().as_secs(), "nodes": period.costs() }));
    }
    cluster.wait_same_headers();
    Ok(json!({
        "events": workload.events(),
        "erasures": workload.finish_erasures(),
        "notifications": receiver.got().len(),
        "warm_up": warm_up.costs(),
        "periods": periods,
        "messages": messages(&cluster),
    }))
}

/// Runs the workload until it has lasted for `until`.
fn measure(cluster: &Cluster, workload: &mut Workload<'_>, until: Duration) -> anyhow::Result<Period> {
    let mut period = Period::default();
    period.sample(cluster, workload.events())?;
    while workload.elapsed() < until {
        workload.run_round()?;
        period.sample(cluster, workload.events())?;
    }
    Ok(period)
}

/// Counts the warnings and errors that the nodes logged, ignoring times and other numbers.
fn messages(cluster: &Cluster) -> BTreeMap<String, u64> {
    let mut counts = BTreeMap::new();
    for printed in cluster.running().map(Site::node).map(|node| node.printed()) {
        for line in printed.lines().filter(|line| line.contains(" WARN ") || line.contains(" ERROR ")) {
            let words: Vec<_> = line.split_whitespace().filter(|word| !word.contains(char::is_numeric)).collect();
            *counts.entry(words.join(" ")).or_default() += 1;
        }
    }
    counts
}
