//! Tests that DuckDB and the `deltalake` reader find exactly the events of Vigil in its lake.

mod bucket;
mod erasure;
mod export;
mod retention;

use std::path::PathBuf;
use std::process::Command;

use serde_json::{Value, json};
use vigil_tests::{Site, eventually, input};

use crate::{clients, succeed};

/// A string that occurs only in the events that tests erase.
const WHO: &str = "qzvakbwxjyct";

/// A directory for `lake.to`.
struct Lake(tempfile::TempDir);

impl Lake {
    fn new() -> Lake {
        let place = tempfile::tempdir().expect("a directory");
        std::fs::create_dir(place.path().join("lake")).expect("writable");
        Lake(place)
    }

    fn settings(&self, interval: &str) -> String {
        format!("lake: {{to: \"file://{}\", interval: {interval}}}\n", self.0.path().join("lake").display())
    }

    fn table(&self) -> PathBuf {
        self.0.path().join("lake/logs")
    }

    /// Leaves an empty directory in its place, or brings it back.
    fn set_mounted(&self, is_mounted: bool) {
        let mut places = [self.table(), self.0.path().join("elsewhere")];
        if is_mounted {
            places.reverse();
        }
        std::fs::rename(&places[0], &places[1]).expect("movable");
    }

    fn read(&self) -> Found {
        Found::at(&[&self.table().to_string_lossy()])
    }
}

/// What both engines agree on.
struct Found {
    files: u64,
    /// Sorted by id.
    rows: Vec<Value>,
}

impl Found {
    /// Reads a table until a glob and the Delta log yield the same rows. They differ while a writer replaces files.
    fn at(location: &[&str]) -> Found {
        eventually("the engines agree", || {
            let output = engines_command(&[&["read"], location].concat()).output().expect("Python can be run");
            let answer: Value = serde_json::from_slice(&output.stdout).unwrap_or_default();
            match answer["glob"].as_array().filter(|rows| json!(ids(rows)) == answer["delta"]) {
                Some(rows) => Ok(Found { files: answer["files"].as_u64().expect("a count"), rows: rows.clone() }),
                None => Err(format!("{output:?}")),
            }
        })
    }

    fn ids(&self) -> Vec<String> {
        ids(&self.rows)
    }

    fn about_the_person(&self) -> usize {
        self.rows.iter().filter(|row| row.to_string().contains(WHO)).count()
    }
}

fn ids(rows: &[Value]) -> Vec<String> {
    let mut ids: Vec<String> = rows.iter().map(|row| row["_id"].as_str().expect("an id").to_owned()).collect();
    ids.sort();
    ids
}

fn ids_in_vigil(site: &Site) -> Vec<String> {
    ids(&site.client().rows("* | fields _id"))
}

fn engines_command(arguments: &[&str]) -> Command {
    let mut command = Command::new(clients().join("engines/bin/python"));
    command.arg(input("clients/programs/lake.py")).args(arguments);
    command.env_clear().env("AWS_EC2_METADATA_DISABLED", "true");
    command
}

fn engines(arguments: &[&str]) -> Value {
    let output = succeed(&mut engines_command(arguments), "lake.py");
    serde_json::from_slice(&output.stdout).expect("JSON")
}

/// Numbered events of two days. Every tenth is about the person, and `n` is a number only in half of them.
fn events(numbers: std::ops::Range<u64>) -> String {
    let line = |n: u64| {
        let time = format!("2026-01-{}T23:59:59.123456789Z", 30 + n % 2);
        let user = if n % 10 == 3 { WHO } else { "other" };
        let number = if n % 4 < 2 { json!(n) } else { json!(n.to_string()) };
        let message = format!("request {n} of {user}");
        format!("{}\n", json!({"time": time, "n": number, "user": user, "Host": "A", "host": "a", "message": message}))
    };
    numbers.map(line).collect()
}

fn status(site: &Site) -> Value {
    site.client().get("/v1/lake", &[]).expect("reachable").json()
}

/// Exports what waits, and returns the status of the table.
fn flush(site: &Site) -> Value {
    // A sweep by another node can make an upload to a directory fail once.
    site.wait("a flush succeeds", |site| site.post("/v1/lake/flush", "").0 == 200);
    status(site)["tables"][0].clone()
}

/// Erases the person, and returns the request.
fn erase(site: &Site) -> String {
    let order = json!({"where": format!("user:{WHO}"), "classes": ["logs"], "reason": "request 17", "no_late": true});
    let (code, answer) = site.post("/v1/privacy/erase", &order.to_string());
    assert_eq!(code, 200, "{answer}");
    answer["request"].as_str().expect("a request").to_owned()
}

fn erasure(site: &Site, request: &str) -> Value {
    site.client().get("/v1/privacy/erasures", &[("request", request)]).expect("reachable").json()["erasures"][0].clone()
}

fn erasure_state(site: &Site, request: &str) -> Value {
    erasure(site, request)["state"].take()
}
