//! Tests of the input `host`. Other programs run on the machine too, so each test looks only for what it has caused.

mod mounted;
mod polling;
mod sensor;

use std::path::Path;
use std::process::{Child, Command};

use serde_json::{Value, json};
use vigil_tests::{Cluster, Site, eventually};

use crate::get;

/// Returns settings with a source `machine` that looks five times a second.
fn settings(mut keys: Value) -> String {
    keys["input"] = json!("host");
    keys["poll"] = json!("200ms");
    keys["interval"] = json!("500ms");
    json!({"sources": {"machine": keys}}).to_string()
}

fn start(keys: Value) -> Cluster {
    Cluster::with_settings(&[("site-a", &settings(keys))])
}

/// Returns a directory whose path has no link in it.
fn directory() -> tempfile::TempDir {
    tempfile::tempdir_in(std::env::temp_dir().canonicalize().expect("it exists")).expect("a directory")
}

fn status(site: &Site) -> Value {
    get(site, "/v1/status", &[])["host"].take()
}

fn has_gap(site: &Site, text: &str) -> bool {
    status(site)["gaps"].to_string().contains(text)
}

/// Waits for an event, and returns the newest.
#[track_caller]
fn event(site: &Site, filter: &str) -> Value {
    event_after(site, filter, || ())
}

/// Repeats an action until it has its event. What happens before the first look at the host has none.
#[track_caller]
fn event_after(site: &Site, filter: &str, mut action: impl FnMut()) -> Value {
    eventually(filter, || {
        action();
        site.client().rows(filter).into_iter().next()
    })
}

/// Changes a file in a watched directory until that is noticed.
#[track_caller]
fn assert_watched(site: &Site, local: &Path, name_on_host: &str) {
    let mut count = 0;
    event_after(site, &format!("TargetFilename:={:?}", format!("{name_on_host}/probe")), || {
        count += 1;
        std::fs::write(local.join("probe"), count.to_string()).expect("writable");
    });
}

/// Enables a Sigma rule for Linux.
fn add_rule(site: &Site, title: &str, mut source: Value, selection: &Value) {
    source["product"] = json!("linux");
    let text = format!(
        "title: {title}\nid: {title}\nlevel: high\nlogsource: {source}\ndetection:\n  it: {selection}\n  condition: it\n"
    );
    let before = site.rule_set();
    let (status, answer) = site.post("/v1/rules", &json!({"rules": [{"text": text}], "activate": true}).to_string());
    assert_eq!(status, 200, "{answer}");
    site.wait("the rule is in force", |site| site.rule_set() != before);
}

fn has_incident(site: &Site, title: &str) -> bool {
    get(site, "/v1/incidents", &[])["incidents"].to_string().contains(title)
}

fn sha256(path: impl AsRef<Path>) -> String {
    let digest = aws_lc_rs::digest::digest(&aws_lc_rs::digest::SHA256, &std::fs::read(path).expect("readable"));
    format!("SHA256={}", data_encoding::HEXLOWER.encode(digest.as_ref()))
}

/// A shell that waits for its input, and has these further arguments. It is killed on drop.
struct Waiting(Child);

impl Waiting {
    fn with(arguments: &[&str]) -> Waiting {
        let mut command = Command::new("/bin/sh");
        command.args(["-c", "read line"]).args(arguments).stdin(std::process::Stdio::piped());
        Waiting(command.spawn().expect("sh runs"))
    }
}

impl Drop for Waiting {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}
