//! Measures one system under one load.

use std::time::{Duration, Instant};

use serde_json::{Value, json};
use vigil_tests::remote_write::{PATH, V1_HEADERS};
use vigil_tests::{Client, Usage, ended_children_cpu_s};

use super::Load;
use super::fleet::Requests;
use super::queries::{self, QUERIES};
use super::systems::{Setup, System};

/// How long a system may be too busy for one request.
const BUSY_TIMEOUT: Duration = Duration::from_secs(60);

pub(super) fn measure(system: &System, load: &Load, requests: &Requests) -> anyhow::Result<Value> {
    let place = tempfile::tempdir()?;
    let dir = place.path().join("data");
    let earlier_cpu_s = ended_children_cpu_s();
    let running = system.start(&dir, &Setup::default())?;
    let client = running.client();
    send_all(&client, requests)?;
    running.settle()?;
    let loaded = Usage::of(running.pid());

    let asked = if load.is_measured_fully { &QUERIES[..] } else { &QUERIES[..1] };
    let mut timed = serde_json::Map::new();
    for query in asked {
        timed.insert(query.name.to_owned(), queries::time(query, &client, running.pid(), requests)?);
    }
    let queried = Usage::of(running.pid());
    let samples = requests.samples as f64;
    let mut figures = json!({
        "samples_per_cpu_s": samples / loaded.cpu_s,
        "rss_peak_mib": queried.rss_peak_mib,
        "queries": timed,
    });
    if load.is_measured_fully {
        let disk_bytes = running.compact(&dir)?;
        let storing_cpu_s = ended_children_cpu_s() - earlier_cpu_s - (queried.cpu_s - loaded.cpu_s);
        figures["storing_cpu_s"] = json!(storing_cpu_s);
        figures["compacted_samples_per_cpu_s"] = json!(samples / storing_cpu_s);
        figures["disk_bytes"] = json!(disk_bytes);
        figures["bytes_per_sample"] = json!(disk_bytes as f64 / samples);
    }
    Ok(figures)
}

fn send_all(client: &Client, requests: &Requests) -> anyhow::Result<()> {
    std::thread::scope(|scope| {
        let senders: Vec<_> = requests
            .bodies
            .iter()
            .map(|bodies| scope.spawn(move || bodies.iter().try_for_each(|body| send(client, body))))
            .collect();
        senders.into_iter().try_for_each(|sender| sender.join().expect("a sender does not panic"))
    })
}

pub(super) fn send(client: &Client, body: &[u8]) -> anyhow::Result<()> {
    let begun = Instant::now();
    loop {
        let answer = client.post(PATH, &V1_HEADERS, body)?;
        match answer.status {
            204 => return Ok(()),
            503 if begun.elapsed() < BUSY_TIMEOUT => std::thread::sleep(Duration::from_millis(100)),
            status => anyhow::bail!("remote write: HTTP {status}: {}", answer.text),
        }
    }
}
