//! Runs the search benchmark against a Vigil node.

use std::path::Path;

use serde_json::{Value, json};
use vigil_tests::{Answer, Client, NodeOptions, NodeProcess, data_size, dir_size};

use super::data::Data;
use super::during;
use super::queries::{Question, Wanted};
use super::system::{self, Loaded, Phase, Request, Storing, System};
use crate::ingest::{round, send};

/// More groups than any question has.
const GROUPS_MAX: u64 = 10_000;

struct Vigil {
    node: NodeProcess,
    client: Client,
}

/// Loads, merges and queries, each in a process of its own. Returns what was loaded and the figures.
pub(super) fn measure(data: &Data) -> anyhow::Result<(Loaded, Value)> {
    let place = tempfile::tempdir()?;
    let dir = place.path().join("data");
    let vigil = Vigil::start(&dir);
    let loaded = system::load(&vigil, data)?;
    let loading = finish(vigil.node);

    let node = NodeProcess::start_with(&dir, &NodeOptions::merging());
    node.wait_merged();
    let merging = finish(node);
    let index_bytes = dir_size(&dir.join("index"));

    let vigil = Vigil::start(&dir);
    vigil.wait_ingested()?;
    let questions = system::ask_all(&vigil, &loaded)?;
    let figures = json!({
        "storing": Storing::new(&loaded, &loading, &merging),
        "index_percent_of_raw": round(100.0 * index_bytes as f64 / loaded.bytes as f64),
        "questions": questions,
        "query_rss_peak_mib": round(vigil.node.usage().rss_peak_mib),
        "during_ingest": during::measure(&vigil, data, &loaded)?,
    });
    Ok((loaded, figures))
}

/// Stops a node and measures it.
fn finish(node: NodeProcess) -> Phase {
    let usage = node.usage();
    let dir = node.dir.clone();
    node.stop();
    // A stop leaves the write-ahead log, with rows that were replaced since. A start turns it into tables.
    NodeProcess::start(&dir).stop();
    Phase { usage, disk_bytes: data_size(&dir) }
}

impl Vigil {
    fn start(dir: &Path) -> Vigil {
        let node = NodeProcess::start(dir);
        Vigil { client: node.client(), node }
    }
}

impl System for Vigil {
    fn client(&self) -> &Client {
        &self.client
    }

    fn send(&self, events: &str) -> anyhow::Result<()> {
        let accepted = send(&self.client, events)?;
        let sent = events.lines().count() as u64;
        anyhow::ensure!(accepted == sent, "{accepted} of {sent} events were accepted");
        Ok(())
    }

    fn wait_ingested(&self) -> anyhow::Result<()> {
        self.node.wait_indexed();
        Ok(())
    }

    fn requests(&self, question: &Question) -> Vec<Request> {
        let filter = &question.vql;
        let (query, limit) = match question.wanted {
            Wanted::Stats(pipe) => (format!("{filter} | {pipe}"), GROUPS_MAX),
            Wanted::Distinct(field) => (format!("{filter} | stats count_uniq({field}) as n"), 1),
            Wanted::Latest(limit) | Wanted::Any(limit) => (filter.clone(), limit),
            Wanted::ById => {
                let rows = self.client.rows(&format!("{filter} | limit 1"));
                let id = rows.first().and_then(|row| row["_id"].as_str()).expect("a loaded event is found");
                return vec![Request { path: format!("/v1/events/{id}"), parameters: Vec::new() }];
            }
        };
        vec![Request { path: "/v1/query".to_owned(), parameters: vec![("q", query), ("limit", limit.to_string())] }]
    }

    fn rows(&self, answer: &Answer) -> anyhow::Result<Vec<Value>> {
        let answer = answer.json();
        anyhow::ensure!(answer["complete"] != false, "an answer is not complete: {}", answer["partial_reason"]);
        // An event that is requested by id comes alone.
        Ok(answer["rows"].as_array().cloned().unwrap_or_else(|| vec![answer]))
    }
}
