//! Tests of scraping, with real nodes and exporters inside the test, and of the input `host`.

mod backfill;
mod discovery;
mod exporter;
mod fleet;
mod host;
mod requests;
mod series;
mod takeover;
mod tls;

use std::path::PathBuf;

use serde_json::{Value, json};
use vigil_tests::{Cluster, Site};

/// Returns settings with these jobs, which are scraped twice a second. JSON is YAML.
fn settings(jobs: &[Value]) -> String {
    json!({"scrape": {"global": {"scrape_interval": "500ms"}, "scrape_configs": jobs}}).to_string()
}

/// Returns a job with one target, and further keys.
fn job(name: &str, address: &str, mut keys: Value) -> Value {
    keys["job_name"] = json!(name);
    keys["static_configs"] = json!([{"targets": [address]}]);
    keys
}

/// Starts a single node.
fn start(jobs: &[Value]) -> Cluster {
    Cluster::with_settings(&[("site-a", &settings(jobs))])
}

/// Returns the path of a file beside the site's settings.
fn beside_settings(site: &Site, name: &str) -> PathBuf {
    site.dir.with_file_name(name)
}

/// Replaces a file beside the site's settings in one step.
fn write_file(site: &Site, name: &str, text: &str) {
    let temporary = beside_settings(site, ".new");
    std::fs::write(&temporary, text).expect("writable");
    std::fs::rename(temporary, beside_settings(site, name)).expect("writable");
}

fn get(site: &Site, path: &str, parameters: &[(&str, &str)]) -> Value {
    let answer = site.client().get(path, parameters).expect("the node is reachable");
    assert_eq!(answer.status, 200, "{path}: {}", answer.text);
    answer.json()
}

fn targets(site: &Site) -> Vec<Value> {
    get(site, "/api/v1/targets", &[])["data"]["activeTargets"].as_array().expect("a list").clone()
}

/// Returns the first target of a job, or null.
fn target(site: &Site, job: &str) -> Value {
    targets(site).into_iter().find(|target| target["scrapePool"] == job).unwrap_or_default()
}

/// Returns the series of an instant query.
fn query(site: &Site, promql: &str) -> Vec<Value> {
    site.client().prometheus("query", &[("query", promql)])["data"]["result"].as_array().expect("a list").clone()
}

/// Returns the first series of an instant query.
fn first_series(site: &Site, promql: &str) -> Option<Value> {
    query(site, promql).into_iter().next()
}

/// Whether the last error of a job's target contains `text`.
fn fails_with(site: &Site, job: &str, text: &str) -> bool {
    target(site, job)["lastError"].as_str().is_some_and(|error| error.contains(text))
}

/// Runs a command against the site, and returns all that it printed.
fn command(site: &Site, arguments: &[&str]) -> String {
    let output = vigil_tests::run(&[arguments, &["--url", &site.node().url]].concat());
    String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned()
}
