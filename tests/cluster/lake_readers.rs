//! Tests that a merge in the lake takes no file from a running reader, shows no row twice, and hides none from an
//! erasure.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Duration;

use serde_json::{Value, json};
use vigil_tests::{Cluster, Release, Site, TestClock, files_with, releases_are_available};

use crate::states::first_erasure_state;

const WHO: &str = "qzvakbwxjyct";
const HOUR: Duration = Duration::from_secs(60 * 60);

fn settings(lake: &Path) -> String {
    format!("lake: {{to: 'file://{}', interval: 1d}}", lake.display())
}

fn flush(site: &Site) {
    site.wait("a flush succeeds", |site| site.post("/v1/lake/flush", "").0 == 200);
}

/// Exports files with one event each. Eight are merged.
fn export_files(site: &Site, files: usize) {
    for _ in 0..files {
        site.client().ingest(&json!({"time": "2026-01-31T12:00:00Z", "user": WHO}).to_string());
        flush(site);
    }
}

/// Returns the files that a reader of the Delta log would open now.
fn listed(table: &Path) -> BTreeSet<PathBuf> {
    let mut files = BTreeSet::new();
    let commit = |version: u64| std::fs::read_to_string(table.join(format!("_delta_log/{version:020}.json"))).ok();
    for line in (0..).map_while(commit).collect::<String>().lines() {
        let action: Value = serde_json::from_str(line).expect("JSON");
        if let Some(path) = action["remove"]["path"].as_str() {
            files.remove(&table.join(path));
        }
        files.extend(action["add"]["path"].as_str().map(|path| table.join(path)));
    }
    files
}

/// Returns the files that a reader of the plain files would open now.
fn plain(table: &Path) -> BTreeSet<PathBuf> {
    let entries = std::fs::read_dir(table.join("day=2026-01-31")).expect("it is exported");
    entries.map(|entry| entry.expect("readable").path()).collect()
}

fn exist(files: &BTreeSet<PathBuf>) -> bool {
    files.iter().all(|file| file.is_file())
}

#[test]
fn merged_files_stay_for_an_hour_unless_an_erasure_comes() {
    let lake = tempfile::tempdir().expect("a place for tests");
    let table = lake.path().join("logs");
    let clock = TestClock::start();
    let cluster = Cluster::with_clock(&clock, &[("hq", &settings(lake.path()))]);
    let site = &cluster.sites[0];
    export_files(site, 7);
    let before_merge = listed(&table);
    export_files(site, 1);
    let after_merge = listed(&table);
    assert!(exist(&before_merge) && exist(&after_merge));
    assert_eq!((after_merge.len(), plain(&table).len()), (1, 8));
    assert!(after_merge.is_disjoint(&plain(&table)));

    clock.advance(HOUR);
    flush(site);
    flush(site);
    assert_eq!((listed(&table).len(), listed(&table)), (1, plain(&table)));
    assert!(exist(&after_merge));
    clock.advance(HOUR);
    flush(site);
    assert!(!exist(&after_merge));

    // One merged file has moved, and another is staged.
    export_files(site, 7);
    clock.advance(HOUR);
    flush(site);
    export_files(site, 7);
    assert_eq!(files_with(&table.join("_merged"), WHO).len(), 2);
    let order = json!({"where": format!("user:{WHO}"), "classes": ["logs"], "reason": "request 17", "no_late": true});
    assert_eq!(site.post("/v1/privacy/erase", &order.to_string()).0, 200);
    site.wait_equal("done", first_erasure_state);
    assert_eq!(files_with(&table, WHO), [] as [PathBuf; 0]);
}

#[test]
fn nothing_is_staged_while_an_earlier_release_writes_the_table() {
    if !releases_are_available() {
        return;
    }
    let lake = tempfile::tempdir().expect("a place for tests");
    let table = lake.path().join("logs");
    let mut cluster = Cluster::with_settings(&[("hq", &settings(lake.path()))]);
    cluster.join_released(Release::Format8);
    let released = &mut cluster.sites[1];
    released.stop();
    released.set("VIGIL_LAKE__TO", &format!("file://{}", lake.path().display()));
    released.start();
    flush(released);
    cluster.wait_in_step();

    export_files(&cluster.sites[0], 8);
    assert_eq!(listed(&table), plain(&table));
    export_files(&cluster.sites[1], 1);
}
