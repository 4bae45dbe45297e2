//! Tests that a node reports the lost end of its write-ahead log although no index has seen the events.

use vigil_tests::{Cluster, Site};

use crate::events;

/// Damages the write-ahead log of a crashed node from the first byte of its last batch on, and returns its warnings.
fn warnings_after(damage: impl Fn(&mut [u8])) -> String {
    let mut cluster = Cluster::start(1);
    let site = &mut cluster.sites[0];
    site.client().ingest(&events(0..1, "first"));
    site.kill();
    site.start();
    assert!(!warnings(site).contains("lost by the disk"), "a crash alone is no damage");

    let files = std::fs::read_dir(site.dir.join("log")).expect("readable").map(|entry| entry.expect("readable").path());
    let file = files.filter(|path| path.extension().is_some_and(|it| it == "log")).max().expect("there is one");
    site.client().ingest(&events(0..1, "last"));
    site.kill();
    let mut bytes = std::fs::read(&file).expect("readable");
    let last = last_record(&bytes);
    damage(&mut bytes[last..]);
    std::fs::write(&file, bytes).expect("writable");
    std::fs::remove_dir_all(site.dir.join("index")).expect("the index is there");
    site.start();
    warnings(site)
}

/// Returns the offset of the last record of a log that fits into one of RocksDB's blocks.
fn last_record(bytes: &[u8]) -> usize {
    assert!(bytes.len() < 30 << 10, "{} bytes", bytes.len());
    let mut at = 0;
    loop {
        let next = at + 7 + usize::from(u16::from_le_bytes([bytes[at + 4], bytes[at + 5]]));
        if next + 7 > bytes.len() {
            return at;
        }
        at = next;
    }
}

fn warnings(site: &Site) -> String {
    site.client().get("/v1/status", &[]).expect("reachable").json()["warnings"].to_string()
}

#[test]
fn a_zeroed_end_is_reported() {
    let warnings = warnings_after(|record| record.fill(0));
    assert!(warnings.contains("lost by the disk"), "{warnings}");
}

#[test]
fn a_wrong_length_of_the_last_record_is_reported() {
    let warnings = warnings_after(|record| record[5] += 1);
    assert!(warnings.contains("lost by the disk"), "{warnings}");
}
