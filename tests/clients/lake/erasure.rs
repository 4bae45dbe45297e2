//! Tests that an erasure is done only once no file of the lake has its events.

use serde_json::json;
use vigil_tests::{Cluster, Site, files_with, run};

use super::{Lake, WHO, erase, erasure, erasure_state, events, flush, ids_in_vigil, status};

/// Waits until all members are done with a request, and checks that its table is not.
fn assert_only_a_table_is_left(site: &Site, request: &str) {
    site.wait("only the table is left", |site| {
        let rows = erasure(site, request)["members"].as_array().cloned().unwrap_or_default();
        let (tables, members): (Vec<_>, Vec<_>) = rows.iter().partition(|row| row["table"].is_string());
        members.iter().all(|row| row["state"] == "done")
            && tables.iter().any(|row| row["unreached"].to_string().contains("vigil lake forget"))
    });
    assert_eq!(erasure_state(site, request), "under way");
}

#[test]
fn a_receipt_waits_for_the_files_and_a_legal_hold_keeps_its_rows() {
    let lake = Lake::new();
    let cluster = Cluster::with_settings(&[("site-a", &lake.settings("1h"))]);
    let site = &cluster.sites[0];
    site.client().ingest(&events(0..200));
    flush(site);
    let hold = json!({"name": "case-7", "filter": "message:\"request 13\""});
    assert_eq!(site.post("/v1/privacy/holds", &hold.to_string()).0, 200);

    lake.set_mounted(false);
    let request = erase(site);
    site.wait("the obstacle is named", |site| erasure(site, &request)["members"][0].to_string().contains("lake"));
    assert_eq!(erasure(site, &request)["members"][0]["state"], "waiting");
    assert!(!lake.table().try_exists().expect("readable"), "no new table hides the loss");

    lake.set_mounted(true);
    site.wait_equal("held", |site| erasure_state(site, &request));
    let found = lake.read();
    assert_eq!((found.about_the_person(), found.ids()), (1, ids_in_vigil(site)));

    assert_eq!(site.delete("/v1/privacy/holds/case-7").0, 200);
    site.wait_equal("done", |site| erasure_state(site, &request));
    let found = lake.read();
    assert_eq!((found.about_the_person(), found.rows.len(), found.ids()), (0, 180, ids_in_vigil(site)));
    assert!(files_with(&lake.table(), WHO).is_empty());
}

#[test]
fn the_table_of_a_removed_member_keeps_an_erasure_open_until_another_takes_over_or_it_is_forgotten() {
    let [taken_over, deleted] = [Lake::new(), Lake::new()];
    let mut cluster = Cluster::with_settings(&[
        ("site-a", ""),
        ("site-b", &taken_over.settings("1h")),
        ("site-c", &deleted.settings("1h")),
    ]);
    cluster.sites[1].client().ingest(&events(0..100));
    cluster.wait_in_step();
    let [_, deleted_table] = [1, 2].map(|n| flush(&cluster.sites[n]));
    cluster.wait_in_step();
    for (n, name) in [(1, "site-b"), (2, "site-c")] {
        cluster.sites[n].kill();
        assert_eq!(cluster.sites[0].delete(&format!("/v1/peers/{name}?now=true")).0, 200);
    }
    let site = &mut cluster.sites[0];
    let request = erase(site);
    assert_only_a_table_is_left(site, &request);
    assert_eq!(run(&["lake", "status", "--url", &site.node().url]).status.code(), Some(1));

    let id = deleted_table["id"].as_str().expect("an id");
    assert!(run(&["lake", "forget", id, "--yes", "--url", &site.node().url]).status.success());
    assert_eq!(status(site)["other_tables"].as_array().map(Vec::len), Some(1));
    assert_only_a_table_is_left(site, &request);

    site.restart_with_settings(&taken_over.settings("1h"));
    site.wait_equal("done", |site| erasure_state(site, &request));
    let found = taken_over.read();
    assert_eq!((found.rows.len(), found.ids()), (90, ids_in_vigil(site)));
}

#[test]
fn a_damaged_file_holds_up_only_the_merges_and_erasures_that_need_it() {
    let lake = Lake::new();
    let cluster = Cluster::with_settings(&[("site-a", &lake.settings("1h"))]);
    let site = &cluster.sites[0];
    let files_of = |day: &str| -> Vec<_> {
        let entries = std::fs::read_dir(lake.table().join(format!("day=2026-01-{day}"))).expect("it is exported");
        entries.flatten().map(|entry| entry.path()).collect()
    };
    // Eight files of a day are merged.
    for _ in 0..7 {
        site.client().ingest(r#"{"time": "2026-01-01T00:00:00Z", "user": "bert"}"#);
        site.client().ingest(&events(0..10));
        flush(site);
    }
    let damaged = &files_of("01")[0];
    let sound = std::fs::read(damaged).expect("readable");
    std::fs::write(damaged, b"damaged").expect("writable");
    site.client().ingest(r#"{"time": "2026-01-01T00:00:00Z", "user": "bert"}"#);
    site.client().ingest(&events(0..10));
    let (code, failure) = site.post("/v1/lake/flush", "");
    assert!(code != 200 && failure.to_string().contains("is damaged"), "{failure}");
    assert!(lake.table().join("_merged/day=2026-01-31").is_dir(), "the other days are merged");

    let request = erase(site);
    site.wait_equal("done", |site| erasure_state(site, &request));
    let order = json!({"where": "user:bert", "classes": ["logs"], "reason": "request 18", "no_late": true});
    let (_, answer) = site.post("/v1/privacy/erase", &order.to_string());
    let blocked = answer["request"].as_str().expect("a request");
    site.wait("the sound files are rewritten", |_| files_of("01").len() == 1);
    assert_eq!(erasure_state(site, blocked), "under way");

    std::fs::write(damaged, sound).expect("writable");
    site.wait_equal("done", |site| erasure_state(site, blocked));
    assert_eq!(lake.read().ids(), ids_in_vigil(site));
}

#[test]
fn a_filter_on_ids_is_refused_because_rows_are_searched_without_them() {
    let lake = Lake::new();
    let cluster = Cluster::with_settings(&[("site-a", &lake.settings("1h"))]);
    let site = &cluster.sites[0];
    site.client().ingest(&events(0..20));
    flush(site);
    let spared = &ids_in_vigil(site)[0];
    let order = json!({"where": format!("user:* NOT _id:=\"{spared}\""), "reason": "request 18"});
    let (code, refusal) = site.post("/v1/privacy/erase", &order.to_string());
    assert!(code == 400 && refusal.to_string().contains("--event"), "{refusal}");
    assert_eq!(site.client().count("*"), 20);
}
