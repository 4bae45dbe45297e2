//! What differs between the systems: how they start, when they have caught up, and how they compact their data.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use vigil_tests::{Client, NodeOptions, NodeProcess, TestClock, data_size, dir_size, free_port};

use crate::peer::Peer;

pub(super) const VIGIL: &str = "Vigil";
pub(super) const PROMETHEUS: &str = "Prometheus";
pub(super) const VICTORIA_METRICS: &str = "VictoriaMetrics";

/// A little longer than VictoriaMetrics caches its metrics, and takes to make new series searchable.
const VICTORIA_DELAY: Duration = Duration::from_millis(1_100);

pub(super) enum System {
    Vigil,
    Prometheus(PathBuf),
    VictoriaMetrics(PathBuf),
}

pub(super) enum Running {
    Vigil(NodeProcess),
    Prometheus(Peer),
    VictoriaMetrics(Peer),
}

/// What differs from the defaults.
#[derive(Default)]
pub(super) struct Setup {
    /// The content of `prometheus.yml`, on one line.
    pub(super) scraping: Option<String>,
    /// Lets Vigil live through the times of the samples. The others go by those times alone.
    pub(super) clock: Option<TestClock>,
    pub(super) vigil_settings: &'static str,
}

impl System {
    pub(super) fn from_environment() -> Vec<System> {
        let program = |variable| std::env::var_os(variable).map(PathBuf::from);
        let mut systems = vec![System::Vigil];
        systems.extend(program("VIGIL_BENCH_PROMETHEUS").map(System::Prometheus));
        systems.extend(program("VIGIL_BENCH_VICTORIAMETRICS").map(System::VictoriaMetrics));
        systems
    }

    pub(super) fn name(&self) -> &'static str {
        match self {
            System::Vigil => VIGIL,
            System::Prometheus(_) => PROMETHEUS,
            System::VictoriaMetrics(_) => VICTORIA_METRICS,
        }
    }

    /// Starts it on a free loopback port.
    pub(super) fn start(&self, dir: &Path, setup: &Setup) -> anyhow::Result<Running> {
        let address = format!("127.0.0.1:{}", free_port());
        let settings = dir.with_extension("yaml");
        std::fs::write(&settings, setup.scraping.as_deref().unwrap_or_default())?;
        match self {
            System::Vigil => {
                // The largest load is slightly beyond the default.
                let environment = vec![("VIGIL_METRICS__MAX_SERIES".to_owned(), "1100000".to_owned())];
                let scraping = setup.scraping.as_ref().map(|jobs| format!("scrape: {jobs}\n")).unwrap_or_default();
                std::fs::write(&settings, scraping + setup.vigil_settings)?;
                let mut arguments = vec!["--config".to_owned(), settings.display().to_string()];
                arguments.extend(setup.clock.iter().flat_map(TestClock::arguments));
                let options = NodeOptions { http: Some(address), environment, arguments, ..NodeOptions::default() };
                Ok(Running::Vigil(NodeProcess::start_with(dir, &options)))
            }
            System::Prometheus(program) => {
                let mut command = Command::new(program);
                command.arg(format!("--config.file={}", settings.display()));
                command.arg(format!("--storage.tsdb.path={}", dir.display()));
                command.arg(format!("--web.listen-address={address}"));
                command.args(["--web.enable-remote-write-receiver", "--web.enable-admin-api"]);
                command.arg("--storage.tsdb.retention.time=2y");
                Peer::start(&mut command, &address, "/-/ready", dir).map(Running::Prometheus)
            }
            System::VictoriaMetrics(program) => {
                let mut command = Command::new(program);
                command.args([format!("-httpListenAddr={address}"), format!("-storageDataPath={}", dir.display())]);
                command.args(["-search.disableCache", "-retentionPeriod=2y"]);
                command.args(setup.scraping.iter().map(|_| format!("-promscrape.config={}", settings.display())));
                Peer::start(&mut command, &address, "/health", dir).map(Running::VictoriaMetrics)
            }
        }
    }
}

impl Running {
    pub(super) fn client(&self) -> Client {
        match self {
            Running::Vigil(node) => node.client(),
            Running::Prometheus(peer) | Running::VictoriaMetrics(peer) => peer.client.clone(),
        }
    }

    pub(super) fn pid(&self) -> u32 {
        match self {
            Running::Vigil(node) => node.pid(),
            Running::Prometheus(peer) | Running::VictoriaMetrics(peer) => peer.pid(),
        }
    }

    /// Waits until queries see everything that was sent.
    pub(super) fn settle(&self) -> anyhow::Result<()> {
        match self {
            Running::Vigil(node) => wait_indexed(node)?,
            Running::Prometheus(_) => {}
            Running::VictoriaMetrics(peer) => {
                peer.client.get("/internal/force_flush", &[])?;
                std::thread::sleep(VICTORIA_DELAY);
            }
        }
        Ok(())
    }

    /// Brings the data into the form in which it is kept, stops the system, and returns the size of samples and index.
    pub(super) fn compact(self, dir: &Path) -> anyhow::Result<u64> {
        match self {
            Running::Vigil(node) => {
                node.stop();
                let node = NodeProcess::start_with(dir, &NodeOptions::merging());
                node.wait_merged();
                wait_indexed(&node)?;
                node.stop();
                // A stop leaves the write-ahead log, with rows that were replaced since. A start turns it into tables.
                NodeProcess::start(dir).stop();
                Ok(data_size(dir))
            }
            Running::Prometheus(peer) => {
                // It writes the head as a block. The write-ahead log does not count, because it is dropped later.
                let answer = peer.client.post("/api/v1/admin/tsdb/snapshot", &[], &[])?;
                anyhow::ensure!(answer.status == 200, "no snapshot: {}", answer.text);
                peer.stop()?;
                Ok(dir_size(&dir.join("snapshots")))
            }
            Running::VictoriaMetrics(peer) => {
                merge(&peer.client)?;
                peer.stop()?;
                Ok(dir_size(&dir.join("data")) + dir_size(&dir.join("indexdb")))
            }
        }
    }
}

fn wait_indexed(node: &NodeProcess) -> anyhow::Result<()> {
    node.wait_indexed();
    loop {
        // A query brings the status of the series index up to date.
        node.client().get("/api/v1/query", &[("query", "nothing")])?;
        if node.client().get("/v1/status", &[])?.json()["series"]["index_lag_blocks"] == 0 {
            return Ok(());
        }
        std::thread::sleep(Duration::from_millis(100));
    }
}

/// Lets VictoriaMetrics merge all parts, and waits until no merge is running.
fn merge(client: &Client) -> anyhow::Result<()> {
    client.get("/internal/force_merge", &[])?;
    loop {
        std::thread::sleep(VICTORIA_DELAY);
        let is_about_merges = |line: &&str| line.starts_with("vm_active_") && line.contains("merges");
        if client.get("/metrics", &[])?.text.lines().filter(is_about_merges).all(|line| line.ends_with(" 0")) {
            return Ok(());
        }
    }
}
