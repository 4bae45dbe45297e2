//! Tests the form of the table, and that every event gets there once despite crashes, restores and other writers.

use serde_json::json;
use vigil_tests::{Cluster, run};

use super::{Lake, engines, events, flush, ids_in_vigil, status};

fn vigil(arguments: &[&str]) -> String {
    let output = run(arguments);
    assert!(output.status.success(), "{arguments:?}: {output:?}");
    String::from_utf8_lossy(&output.stdout).into_owned()
}

#[test]
fn many_commits_make_few_files_with_the_rows_of_a_fixed_export() {
    let lake = Lake::new();
    let cluster = Cluster::with_settings(&[("site-a", &lake.settings("1h"))]);
    let site = &cluster.sites[0];
    for n in 0..45 {
        site.client().ingest(&events(n * 4..n * 4 + 4));
        flush(site);
    }
    // Readers must get by with the checkpoint.
    let log = lake.table().join("_delta_log");
    (0..50).for_each(|version| std::fs::remove_file(log.join(format!("{version:020}.json"))).expect("a commit"));
    let found = lake.read();
    assert_eq!((found.rows.len(), found.ids()), (180, ids_in_vigil(site)));
    // Each day has five merged files and five newer ones. A reader of plain files still finds all that were written.
    assert_eq!((&status(site)["tables"][0]["files"], found.files), (&json!(20), 90));
    let first = found.rows.iter().find(|row| row["message"] == "request 0 of other").expect("the first event");
    assert_eq!((&first["_time"], &first["host"]), (&json!(1_769_817_599_123_456_u64), &json!("a")));
    assert_eq!(first["fields"], r#"{"Host":"A","host":"a","n":0,"user":"other"}"#);
    let tables = std::fs::read_dir(lake.table().join("..")).expect("readable");
    assert_eq!(Vec::from_iter(tables.map(|entry| entry.expect("readable").file_name())), ["logs"]);

    let url = &site.node().url;
    let file = lake.0.path().join("fixed.parquet").to_string_lossy().into_owned();
    vigil(&["export", "*", "--fixed-schema", "--file", &file, "--url", url]);
    assert_eq!(engines(&["parquet", &file]), json!(found.rows));
    let counts = run(&["export", "* | stats count()", "--fixed-schema", "--force", "--file", &file, "--url", url]);
    assert_eq!(counts.status.code(), Some(2), "{counts:?}");
    assert!(vigil(&["lake", "status", "--url", url]).contains("180 events in"));
    assert!(String::from_utf8_lossy(&run(&["doctor", "--url", url]).stdout).contains("logs: 180 events in"));
    assert!(
        site.client().get("/metrics", &[]).expect("reachable").text.contains("vigil_lake_events{class=\"logs\"} 180")
    );
}

#[test]
fn crashes_and_a_restored_backup_leave_neither_duplicates_nor_orphans() {
    let lake = Lake::new();
    let mut cluster = Cluster::with_settings(&[("site-a", &lake.settings("1h"))]);
    let site = &mut cluster.sites[0];
    flush(site);
    let files = || -> usize {
        let days = std::fs::read_dir(lake.table()).expect("readable").map(|day| day.expect("readable").path());
        days.filter(|day| !day.ends_with("_delta_log")).map(|day| day.read_dir().map_or(0, Iterator::count)).sum()
    };
    for round in 0..3 {
        // Many days make many files, so the process dies between the first upload and the commit.
        let days = (0..40).map(|day| vigil_tests::dated_events(0..10, "crash", -86_400 * (day + 40 * round)));
        site.client().ingest(&days.collect::<String>());
        let before = files();
        let client = site.client();
        let flushing = std::thread::spawn(move || drop(client.post("/v1/lake/flush", &[], b"")));
        site.wait("an upload begins", |_| files() > before);
        site.kill();
        flushing.join().expect("the request ends");
        site.start();
        flush(site);
    }
    assert_eq!(lake.read().ids(), ids_in_vigil(site));

    // The backup has events that are exported only after it.
    site.client().ingest(&events(0..100));
    let path = |name: &str| lake.0.path().join(name).to_string_lossy().into_owned();
    vigil(&["backup", &path("backups"), "--with-identity", "--url", &site.node().url]);
    flush(site);
    site.kill();
    let day = lake.table().join("day=2026-01-30");
    let file = day.read_dir().expect("readable").next().expect("a file").expect("readable").path();
    for left_over in ["vigil-uncommitted.parquet", "vigil-unfinished.parquet#1"] {
        std::fs::copy(&file, day.join(left_over)).expect("writable");
    }
    vigil(&["restore", &path("backups"), "--data-dir", &path("restored")]);
    site.dir = path("restored").into();
    site.start();
    site.client().ingest(&events(100..200));
    flush(site);
    let found = lake.read();
    assert_eq!((found.rows.len(), found.ids()), (1_400, ids_in_vigil(site)));
}

#[test]
fn two_members_share_a_table_and_export_for_a_third_but_a_stranger_is_refused() {
    let lake = Lake::new();
    let settings = lake.settings("1s");
    let mut cluster = Cluster::with_settings(&[("site-a", &settings), ("site-b", &settings), ("site-c", "")]);
    for round in 0..5 {
        cluster.sites.iter().for_each(|site| drop(site.client().ingest(&events(round * 50..round * 50 + 50))));
        cluster.wait_in_step();
        if round < 4 {
            std::thread::scope(|scope| cluster.sites[..2].iter().for_each(|site| drop(scope.spawn(|| flush(site)))));
        }
    }
    cluster.sites[0].wait("the interval exports the rest", |site| status(site)["tables"][0]["events"] == 750);
    let expected = ids_in_vigil(&cluster.sites[2]);
    cluster.sites[1].stop();
    flush(&cluster.sites[0]);
    assert_eq!(lake.read().ids(), expected);

    let config = cluster.sites[0].dir.with_extension("yaml");
    let stranger = cluster.add("stranger", &["--config", &config.to_string_lossy()]);
    stranger.start();
    let (code, refusal) = stranger.post("/v1/lake/flush", "");
    assert!(code == 502 && refusal.to_string().contains("another cluster"), "{refusal}");
}
