//! Measures notification latency, and how long a rule edited on one node takes to be in force on another.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use vigil_tests::{Cluster, Receiver, Site};

use crate::latency::{keep_sending, quantiles};

/// Number of probes of each kind.
const PROBES: usize = 200;
/// Interval between probes.
const PROBE: Duration = Duration::from_millis(50);
const EDITS: usize = 20;
/// Time after which a probe counts as lost.
const TIME_LIMIT: Duration = Duration::from_secs(30);
/// A rule that matches each event individually.
const SIGMA: &str = "title: Probe\nid: probe\nlevel: high\nlogsource: {category: probe}\n\
                     detection:\n  selection: {message: probe}\n  condition: selection\n";
/// A rule that counts events in a window.
const WINDOW: &str =
    "title: Probes\nid: probes\nlevel: high\nquery: message:counted\ngroup-by: host\nwindow: 1h\nwhen: count > 0\n";

/// Runs three nodes and ingests on the first.
pub(crate) fn all() -> anyhow::Result<Value> {
    let receiver = Receiver::start();
    let (_place, cluster) = receiver.watched(3, &[SIGMA, WINDOW]);
    let stop = AtomicBool::new(false);
    let client = cluster.sites[0].client();
    let (background, [found, counted]) = std::thread::scope(|scope| {
        let background = scope.spawn(|| keep_sending(&client, &stop));
        let latencies = ["probe", "counted"].map(|kind| notification_latency(&cluster.sites[0], &receiver, kind));
        stop.store(true, Ordering::Relaxed);
        (background.join().expect("the background load stops on request"), latencies)
    });
    let edited = edited(&cluster)?;
    Ok(json!({
        "background_events": background, "event_to_webhook": found?, "count_to_webhook": counted?, "rule_edited": edited,
    }))
}

/// Measures the time from a node's acknowledgement until the webhook is called.
fn notification_latency(site: &Site, receiver: &Receiver, kind: &str) -> anyhow::Result<Value> {
    let client = site.client();
    let mut sent = BTreeMap::new();
    for n in 0..PROBES {
        let host = format!("{kind}-{n}");
        client.ingest(&format!("{}\n", json!({ "host": host, "message": kind, "logsource.category": kind })));
        sent.insert(host, Instant::now());
        std::thread::sleep(PROBE);
    }
    let begun = Instant::now();
    loop {
        let got = receiver.got_at();
        let host = |notice: &Value| notice["data"]["labels"]["host"].as_str().map(str::to_owned);
        let waits: Vec<Duration> = got
            .iter()
            .filter_map(|(at, notice)| Some(at.saturating_duration_since(*sent.get(&host(notice)?)?)))
            .collect();
        if waits.len() >= PROBES {
            anyhow::ensure!(waits.len() == PROBES, "{} messages about {PROBES} incidents", waits.len());
            return Ok(quantiles(waits));
        }
        anyhow::ensure!(begun.elapsed() < TIME_LIMIT, "notified of {} of {PROBES} incidents", waits.len());
        std::thread::sleep(PROBE);
    }
}

/// Measures the time from storing and enabling a rule on the first node until it is in force on the last.
fn edited(cluster: &Cluster) -> anyhow::Result<Value> {
    let mut waits = Vec::new();
    for n in 0..EDITS {
        let before = cluster.sites[2].rule_set();
        let text = format!("{SIGMA}description: edit {n}\n");
        let rules = json!({ "rules": [{ "text": text }], "activate": true });
        let begun = Instant::now();
        let (status, answer) = cluster.sites[0].post("/v1/rules", &rules.to_string());
        anyhow::ensure!(status == 200, "the edit was refused: {answer}");
        while cluster.sites[2].rule_set() == before {
            anyhow::ensure!(begun.elapsed() < TIME_LIMIT, "the edit did not arrive");
            std::thread::sleep(Duration::from_millis(5));
        }
        waits.push(begun.elapsed());
    }
    Ok(quantiles(waits))
}
