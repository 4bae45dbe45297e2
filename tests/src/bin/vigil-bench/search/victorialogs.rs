//! Runs the search benchmark against VictoriaLogs: a program that is started here, or a server at a URL.

use std::path::Path;
use std::process::Command;
use std::time::Duration;

use serde_json::{Value, json};
use vigil_tests::{Answer, Client, Usage, dir_size, free_port};

use super::data::Data;
use super::during;
use super::queries::{Question, Wanted};
use super::system::{self, Phase, Request, Storing, System};
use crate::ingest::{requests, round};
use crate::peer::Peer;

/// Names the fields of log lines, then those of Windows events.
const INSERT: &str =
    "/insert/jsonline?_msg_field=message,Message&_time_field=ts,@timestamp&_stream_fields=host,service,Hostname";
/// A little longer than VictoriaLogs caches its metrics.
const METRICS_EVERY: Duration = Duration::from_millis(1_100);

struct VictoriaLogs(Client);

/// Returns the figures. Those about CPU time, memory and disk need a program rather than a URL.
pub(super) fn measure(program_or_url: &str, data: &Data) -> anyhow::Result<Value> {
    if !program_or_url.contains("://") {
        return measure_program(Path::new(program_or_url), data);
    }
    let victoria = VictoriaLogs(Client::new(program_or_url.trim_end_matches('/')));
    let loaded = system::load(&victoria, data)?;
    victoria.merge()?;
    let questions = system::ask_all(&victoria, &loaded)?;
    Ok(json!({ "questions": questions, "during_ingest": during::measure(&victoria, data, &loaded)? }))
}

/// Goes through the same phases as with Vigil.
fn measure_program(program: &Path, data: &Data) -> anyhow::Result<Value> {
    let place = tempfile::tempdir()?;
    let dir = place.path().join("data");
    let (process, victoria) = start(program, &dir)?;
    let loaded = system::load(&victoria, data)?;
    let loading = finish(process, &dir)?;

    let (process, victoria) = start(program, &dir)?;
    victoria.merge()?;
    let merging = finish(process, &dir)?;

    let (process, victoria) = start(program, &dir)?;
    let questions = system::ask_all(&victoria, &loaded)?;
    Ok(json!({
        "storing": Storing::new(&loaded, &loading, &merging),
        "questions": questions,
        "query_rss_peak_mib": round(Usage::of(process.pid()).rss_peak_mib),
        "during_ingest": during::measure(&victoria, data, &loaded)?,
    }))
}

/// Starts the program on a free loopback port and waits until it is ready.
fn start(program: &Path, dir: &Path) -> anyhow::Result<(Peer, VictoriaLogs)> {
    let address = format!("127.0.0.1:{}", free_port());
    let mut command = Command::new(program);
    command.args([format!("-httpListenAddr={address}"), format!("-storageDataPath={}", dir.display())]);
    // By default it drops events that are dated more than a week back or two days ahead.
    command.args(["-retentionPeriod=100y", "-futureRetention=100y"]);
    let process = Peer::start(&mut command, &address, "/health", dir)?;
    let victoria = VictoriaLogs(process.client.clone());
    Ok((process, victoria))
}

/// Stops it and measures it.
fn finish(process: Peer, dir: &Path) -> anyhow::Result<Phase> {
    let usage = Usage::of(process.pid());
    process.stop()?;
    Ok(Phase { usage, disk_bytes: dir_size(dir) })
}

impl VictoriaLogs {
    fn get(&self, path: &str) -> anyhow::Result<String> {
        Ok(Request { path: path.to_owned(), parameters: Vec::new() }.send(&self.0)?.0.text)
    }

    /// Merges all parts, and waits until no merge is running.
    fn merge(&self) -> anyhow::Result<()> {
        self.get("/internal/force_merge")?;
        loop {
            std::thread::sleep(METRICS_EVERY);
            let is_about_merges = |line: &&str| line.starts_with("vl_active_") && line.contains("merges");
            if self.get("/metrics")?.lines().filter(is_about_merges).all(|line| line.ends_with(" 0")) {
                return Ok(());
            }
        }
    }
}

impl System for VictoriaLogs {
    fn client(&self) -> &Client {
        &self.0
    }

    fn send(&self, events: &str) -> anyhow::Result<()> {
        for request in requests(events) {
            let answer = self.0.post(INSERT, &[("content-type", "application/stream+json")], request.as_bytes())?;
            anyhow::ensure!(answer.status == 200, "VictoriaLogs: HTTP {}: {}", answer.status, answer.text);
        }
        Ok(())
    }

    fn wait_ingested(&self) -> anyhow::Result<()> {
        self.get("/internal/force_flush").map(drop)
    }

    fn requests(&self, question: &Question) -> Vec<Request> {
        let filter = &question.logsql;
        let request = |parameters| Request { path: "/select/logsql/query".to_owned(), parameters };
        let piped = |pipe: &str| request(vec![("query", format!("{filter} | {pipe}"))]);
        match question.wanted {
            Wanted::Stats(pipe) => vec![piped(pipe)],
            Wanted::Distinct(field) => vec![piped(&format!("stats count_uniq_hash({field}) as n"))],
            // The parameter bisects the time range instead of sorting. Which is faster depends on the data.
            Wanted::Latest(limit) => vec![
                piped(&format!("sort by (_time desc) limit {limit}")),
                request(vec![("query", filter.clone()), ("limit", limit.to_string())]),
            ],
            Wanted::Any(limit) => vec![piped(&format!("limit {limit}"))],
            Wanted::ById => Vec::new(),
        }
    }

    fn rows(&self, answer: &Answer) -> anyhow::Result<Vec<Value>> {
        Ok(answer.text.lines().map(serde_json::from_str).collect::<Result<_, _>>()?)
    }
}
