//! Tests that a single node verifies its log: first intact, then with one byte changed in a RocksDB file.

use std::path::{Path, PathBuf};
use std::process::Output;

use serde_json::Value;
use vigil_tests::{NodeProcess, run};

const EVENTS: u64 = 6_000;

/// Ingests incompressible events, so that the changed byte belongs to one of them.
fn fill(node: &NodeProcess) {
    let mut x = 0x9e37_79b9_7f4a_7c15_u64;
    let mut word = || {
        x ^= x << 13;
        x ^= x >> 7;
        x ^= x << 17;
        format!("{x:016x}")
    };
    for part in 0..6 {
        let mut line = |n: u64| {
            let noise: Vec<_> = (0..24).map(|_| word()).collect();
            format!("{{\"n\":{n},\"message\":\"{}\"}}\n", noise.join(" "))
        };
        let body: String = (part * 1_000..(part + 1) * 1_000).map(&mut line).collect();
        assert_eq!(node.client().ingest(&body)["accepted"], 1_000);
    }
}

fn flip_in_largest_table(dir: &Path) {
    let tables = std::fs::read_dir(dir).expect("the log is there").flatten().map(|entry| entry.path());
    let tables = tables.filter(|path| path.extension().is_some_and(|end| end == "sst"));
    let largest = tables.max_by_key(|path| path.metadata().map_or(0, |data| data.len()));
    let largest = largest.expect("a start writes what the last run logged into tables");
    let mut bytes = std::fs::read(&largest).expect("readable");
    let middle = bytes.len() / 2;
    bytes[middle] ^= 0x10;
    std::fs::write(&largest, bytes).expect("writable");
}

fn verify(arguments: &[&str]) -> Output {
    run(&[&["audit", "verify", "--json"], arguments].concat())
}

fn walk(output: &Output) -> Value {
    let text = String::from_utf8_lossy(&output.stdout);
    let answer: Value = serde_json::from_str(&text).unwrap_or_else(|error| {
        panic!("{error}: {text}{}", String::from_utf8_lossy(&output.stderr));
    });
    answer["verify"].clone()
}

/// Returns where damage was found. The reason is left out because it depends on the files that were read.
fn places(walk: &Value) -> Vec<[&Value; 3]> {
    let damages = walk["damages"].as_array().expect("a list");
    damages.iter().map(|damage| [&damage["log"], &damage["seq"], &damage["part"]]).collect()
}

/// Names and bytes of all files of a log.
fn contents(dir: &Path) -> Vec<(PathBuf, Vec<u8>)> {
    let mut all: Vec<_> = std::fs::read_dir(dir).expect("readable").flatten().map(|file| file.path()).collect();
    all.sort();
    all.into_iter().map(|path| (path.clone(), std::fs::read(path).expect("readable"))).collect()
}

#[test]
fn one_changed_byte_is_found_online_and_offline() {
    let place = tempfile::tempdir().expect("a place for tests");
    let dir = place.path().join("data");
    let text = dir.to_str().expect("a plain path");
    let node = NodeProcess::start(&dir);
    fill(&node);
    let sound = verify(&["--url", &node.url]);
    assert_eq!(sound.status.code(), Some(0), "{}", String::from_utf8_lossy(&sound.stderr));
    let whole = walk(&sound);
    assert!(whole["events"].as_u64() >= Some(EVENTS) && whole["done"] == whole["total"], "{whole}");
    let used = verify(&["--data-dir", text]);
    assert_eq!(used.status.code(), Some(1));
    assert!(String::from_utf8_lossy(&used.stderr).contains("in use by a running node"));
    assert_eq!(node.stop().code, Some(0));
    assert_eq!(NodeProcess::start(&dir).stop().code, Some(0));

    let before = contents(&dir.join("log"));
    assert_eq!(verify(&["--data-dir", text]).status.code(), Some(0));
    assert_eq!(contents(&dir.join("log")), before, "reading changes nothing");
    flip_in_largest_table(&dir.join("log"));
    let damaged = verify(&["--data-dir", text]);
    assert_eq!(damaged.status.code(), Some(7));
    let offline = walk(&damaged);
    assert_eq!(offline["damages"][0]["part"], "body logs", "{offline}");
    let seq = &offline["damages"][0]["seq"];
    assert!(String::from_utf8_lossy(&damaged.stderr).contains(&format!("at seq {seq}")));

    let node = NodeProcess::start(&dir);
    let damaged = verify(&["--url", &node.url]);
    assert_eq!(damaged.status.code(), Some(7), "{}", node.printed());
    let online = walk(&damaged);
    assert_eq!((places(&online), &online["damaged"]), (places(&offline), &offline["damaged"]));
    let answer = node.client().get("/v1/query", &[("q", "message:*"), ("limit", "10000")]).expect("reachable").json();
    assert_eq!(answer["complete"], false, "there is no other copy: {}", answer["problems"]);
    let status = node.client().get("/v1/status", &[]).expect("reachable").json();
    assert!(status["warnings"].to_string().contains("the log is damaged"), "{}", status["warnings"]);
    assert_eq!(node.client().ingest("{\"host\":\"after\"}\n")["accepted"], 1, "the node goes on");
    assert_eq!(node.stop().code, Some(0));
}
