//! Tests that a corrupted byte on one of three nodes is reported and repaired from a peer.

use std::path::Path;

use serde_json::Value;
use vigil_tests::{Cluster, Site, run};

const EVENTS: u64 = 6_000;

/// Returns incompressible events.
pub(crate) fn noisy(numbers: std::ops::Range<u64>) -> String {
    let mut x = 0x9e37_79b9_7f4a_7c15_u64 ^ (numbers.start << 20);
    let mut word = || {
        x ^= x << 13;
        x ^= x >> 7;
        x ^= x << 17;
        format!("{x:016x}")
    };
    let line = |n: u64| {
        let noise: Vec<_> = (0..24).map(|_| word()).collect();
        format!("{{\"n\":{n},\"message\":\"{}\"}}\n", noise.join(" "))
    };
    numbers.map(line).collect()
}

pub(crate) fn flip_in_largest_table(dir: &Path) {
    let tables = std::fs::read_dir(dir).expect("the log is there").flatten().map(|entry| entry.path());
    let tables = tables.filter(|path| path.extension().is_some_and(|end| end == "sst"));
    let largest = tables.max_by_key(|path| path.metadata().map_or(0, |data| data.len())).expect("there are tables");
    let mut bytes = std::fs::read(&largest).expect("readable");
    let middle = bytes.len() / 2;
    bytes[middle] ^= 0x10;
    std::fs::write(&largest, bytes).expect("writable");
}

fn status(site: &Site) -> Value {
    site.client().get("/v1/audit/verify", &[]).expect("reachable").json()
}

fn answer(site: &Site) -> Value {
    let query = [("q", "message:* | stats count() as n, count_uniq(n) as different")];
    site.client().get("/v1/query", &query).expect("reachable").json()
}

/// Starts a cluster and changes a byte of site-b while it is stopped. `scrub_every` configures its scrubber.
fn damaged(scrub_every: &str) -> Cluster {
    let mut cluster = Cluster::start(3);
    for part in 0..6 {
        cluster.sites[0].client().ingest(&noisy(part * EVENTS / 6..(part + 1) * EVENTS / 6));
    }
    cluster.wait_in_step();
    // A restart flushes the previous run's write-ahead log into tables.
    cluster.sites[1].stop();
    cluster.sites[1].start();
    cluster.sites[1].stop();
    flip_in_largest_table(&cluster.sites[1].dir.join("log"));
    cluster.sites[1].set("VIGIL_AUDIT__SCRUB_EVERY", scrub_every);
    cluster
}

fn is_whole(site: &Site) -> bool {
    let rows = &answer(site)["rows"][0];
    rows["n"] == EVENTS && rows["different"] == EVENTS
}

#[test]
fn one_changed_byte_is_named_and_healed_from_a_peer() {
    let mut cluster = damaged("0s");
    let dir = cluster.sites[1].dir.to_str().expect("a plain path").to_owned();
    let named = run(&["audit", "verify", "--json", "--data-dir", &dir]);
    assert_eq!(named.status.code(), Some(7), "{}", String::from_utf8_lossy(&named.stderr));
    // With a peer in reach, the node may heal the body before the command gets to it.
    cluster.sites[0].stop();
    cluster.sites[2].stop();
    cluster.sites[1].start();
    let named = run(&["audit", "verify", "--json", "--url", &cluster.sites[1].node().url]);
    assert_eq!(named.status.code(), Some(7), "{}", String::from_utf8_lossy(&named.stderr));
    let found = serde_json::from_slice::<Value>(&named.stdout).expect("JSON");
    assert_eq!(found["verify"]["damages"][0]["part"], "body logs", "{found}");
    cluster.sites[0].start();
    cluster.sites[2].start();
    cluster.sites[1].wait("it is healed", |site| {
        let status = status(site);
        status["open"].as_array().is_some_and(Vec::is_empty) && status["healed"].as_u64() >= Some(1)
    });
    let again = run(&["audit", "verify", "--json", "--url", &cluster.sites[1].node().url]);
    assert_eq!(again.status.code(), Some(0), "{}", String::from_utf8_lossy(&again.stderr));
    cluster.wait_in_step();
    cluster.sites[1].wait("all is found once", is_whole);
    cluster.same_rows("message:* | sort by n | limit 7000 | fields n, _id, _time");
    // The repair also holds when the files are read offline.
    cluster.sites[1].stop();
    assert_eq!(run(&["audit", "verify", "--data-dir", &dir]).status.code(), Some(0));
}

#[test]
fn damage_that_a_query_finds_first_is_healed() {
    let mut cluster = damaged("0s");
    cluster.sites[1].start();
    cluster.sites[1].wait("all is found once", is_whole);
    cluster.sites[1].wait("it is counted as healed", |site| status(site)["healed"].as_u64() >= Some(1));
    assert_eq!(run(&["audit", "verify", "--url", &cluster.sites[1].node().url]).status.code(), Some(0));
}

#[test]
fn the_scrubber_finds_and_heals_by_itself() {
    let mut cluster = damaged("2s");
    cluster.sites[1].start();
    cluster.sites[1].wait("it is found and healed", |site| {
        let status = status(site);
        status["found"].as_u64() >= Some(1)
            && status["found"] == status["healed"]
            && status["last_whole"] != Value::Null
    });
    cluster.sites[1].wait("all is found once", is_whole);
    let text = cluster.sites[1].client().get("/metrics", &[]).expect("reachable").text;
    assert!(text.contains("\nvigil_audit_damage_open 0\n"), "{text}");
}
