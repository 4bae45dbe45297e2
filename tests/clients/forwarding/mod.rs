//! Tests that forwarded events reach real servers and other nodes, whichever side is killed.

mod cluster;
mod nats;
mod protocols;
mod splunk;

use std::ops::Range;

use serde_json::{Value, json};
use vigil_tests::Site;

/// Stores one event for each number.
fn write(site: &Site, numbers: Range<u64>) {
    let event = |n| json!({"n": n, "message": format!("order\n{n} is \"late\""), "level": "warn", "service": "shop"});
    site.client().ingest(&numbers.map(|n| format!("{}\n", event(n))).collect::<String>());
}

/// Waits until the events of a filter have this many different messages.
#[track_caller]
fn expect_distinct(site: &Site, filter: &str, count: u64) {
    let query = format!("{filter} late | stats count_uniq(message) as n");
    site.wait_for(&query, |site| site.client().rows(&query), |rows| rows.first().is_some_and(|row| row["n"] == count));
}

fn first_row(site: &Site, query: &str) -> Option<Value> {
    site.client().rows(query).into_iter().next()
}

/// Returns the status of a forwarder, or null.
fn forwarder(site: &Site, name: &str) -> Value {
    let list = site.client().get("/v1/forwarders", &[]).expect("the node answers").json();
    list["forwarders"].as_array().into_iter().flatten().find(|it| it["name"] == name).cloned().unwrap_or_default()
}

/// Whether a forwarder fails with these words. Any error has the empty ones.
fn fails_with(site: &Site, name: &str, words: &str) -> bool {
    forwarder(site, name)["error"].as_str().is_some_and(|error| error.contains(words))
}

/// Whether the node's status has these words.
fn warns(site: &Site, words: &str) -> bool {
    site.client().get("/v1/status", &[]).expect("the node answers").text.contains(words)
}

/// Writes a certificate for 127.0.0.1 and its key, and returns their paths.
fn certificate(place: &std::path::Path) -> [std::path::PathBuf; 2] {
    let made = rcgen::generate_simple_self_signed(vec!["127.0.0.1".to_owned()]).expect("a certificate");
    [("cert.pem", made.cert.pem()), ("key.pem", made.signing_key.serialize_pem())].map(|(name, text)| {
        std::fs::write(place.join(name), text).expect("a file");
        place.join(name)
    })
}
