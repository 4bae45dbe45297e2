//! Samples the resource usage that each node reports in its status, and summarises it for one period.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use vigil_tests::Cluster;

#[derive(Deserialize)]
struct Status {
    name: String,
    storage: Storage,
    resources: Resources,
}

#[derive(Deserialize)]
struct Storage {
    disk_bytes: u64,
}

#[derive(Deserialize)]
struct Resources {
    cpu_ms: u64,
    written_bytes: u64,
    memory_bytes: u64,
    open_files: u64,
    unmerged_blocks: u64,
}

/// The cost to one node. Events are those of the whole cluster; the other figures are medians.
#[derive(Serialize)]
pub(super) struct Cost {
    cpu_us_per_event: u64,
    written_bytes_per_event: u64,
    memory_mb: u64,
    open_files: u64,
    disk_mb: u64,
    /// A node that falls behind would look cheaper.
    unmerged_blocks: u64,
}

#[derive(Default)]
pub(super) struct Period {
    /// By node name: the number of events sent at each sample, and the usage.
    samples: BTreeMap<String, Vec<(u64, Status)>>,
}

impl Period {
    pub(super) fn sample(&mut self, cluster: &Cluster, events: u64) -> anyhow::Result<()> {
        for site in &cluster.sites {
            let status: Status = serde_json::from_str(&site.client().get("/v1/status", &[])?.text)?;
            self.samples.entry(status.name.clone()).or_default().push((events, status));
        }
        Ok(())
    }

    /// Returns the cost by node name.
    pub(super) fn costs(&self) -> BTreeMap<&str, Cost> {
        self.samples.iter().map(|(name, samples)| (name.as_str(), cost(samples))).collect()
    }

    /// Returns one line for each node.
    pub(super) fn describe(&self) -> String {
        let line = |(name, cost): (&str, Cost)| {
            let Cost { cpu_us_per_event: cpu, written_bytes_per_event: bytes, memory_mb, open_files, disk_mb, .. } =
                cost;
            format!(
                "  {name:4} {cpu:5} µs and {bytes:5} bytes per event, {memory_mb:4} MB, {open_files:3} open files, {disk_mb:4} MB on disk"
            )
        };
        self.costs().into_iter().map(line).collect::<Vec<_>>().join("\n")
    }
}

fn cost(samples: &[(u64, Status)]) -> Cost {
    let (before, first) = &samples[0];
    let (after, last) = &samples[samples.len() - 1];
    let median = |figure: fn(&Status) -> u64| {
        let mut values: Vec<u64> = samples.iter().map(|(_, status)| figure(status)).collect();
        values.sort_unstable();
        values[values.len() / 2]
    };
    Cost {
        cpu_us_per_event: (last.resources.cpu_ms - first.resources.cpu_ms) * 1_000 / (after - before),
        written_bytes_per_event: (last.resources.written_bytes - first.resources.written_bytes) / (after - before),
        memory_mb: median(|status| status.resources.memory_bytes) / 1_000_000,
        open_files: median(|status| status.resources.open_files),
        disk_mb: median(|status| status.storage.disk_bytes) / 1_000_000,
        unmerged_blocks: median(|status| status.resources.unmerged_blocks),
    }
}
