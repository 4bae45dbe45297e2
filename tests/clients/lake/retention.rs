//! Tests that expiry reaches the lake, and that a lack of local space neither skips nor deletes rows.

use serde_json::json;
use vigil_tests::{Cluster, dated_events};

use super::{Lake, erase, erasure_state, events, flush, ids_in_vigil, status};

const DAY: i64 = 86_400;
const SIZE_LIMIT: &str = "retention: {grace: 0s, logs: {size: 1MiB}}\n";

/// More than the size limit.
fn bulk() -> String {
    format!("{}\n", json!({"message": "x".repeat(20_000)})).repeat(100)
}

#[test]
fn expired_rows_go_unless_a_legal_hold_keeps_them() {
    let lake = Lake::new();
    let mut cluster = Cluster::with_settings(&[("site-a", &lake.settings("1h"))]);
    let site = &mut cluster.sites[0];
    for (case, age_days) in [("older", 9), ("old", 3), ("held", 3), ("new", 0)] {
        site.client().ingest(&dated_events(0..50, case, -age_days * DAY));
    }
    assert_eq!(site.post("/v1/privacy/holds", &json!({"name": "case-7", "filter": "case:held"}).to_string()).0, 200);
    assert_eq!(flush(site)["events"], 200);

    site.restart_with_settings(&(lake.settings("1h") + "retention: {grace: 0s, logs: {age: 1d}}\n"));
    site.wait("old rows expire", |site| site.client().count("*") == 100 && flush(site)["events"] == 100);
    assert_eq!(lake.read().ids(), ids_in_vigil(site));

    assert_eq!(site.delete("/v1/privacy/holds/case-7").0, 200);
    site.wait("released rows expire", |site| flush(site)["events"] == 50);
    assert_eq!(lake.read().ids(), ids_in_vigil(site));
}

#[test]
fn a_size_limit_waits_for_the_export_and_an_erasure_finds_rows_that_only_the_lake_has() {
    let lake = Lake::new();
    let mut cluster = Cluster::with_settings(&[("site-a", &lake.settings("1h"))]);
    let site = &mut cluster.sites[0];
    flush(site);
    site.client().ingest(&events(0..100));
    site.client().ingest(&bulk());
    let all = ids_in_vigil(site);

    lake.set_mounted(false);
    site.restart_with_settings(&(lake.settings("1h") + SIZE_LIMIT));
    site.wait("retention tries to delete", |site| {
        let metrics = site.client().get("/metrics", &[]).expect("reachable").text;
        let failures = metrics.lines().find_map(|line| line.strip_prefix("vigil_lake_failures_total "));
        !metrics.contains("vigil_retention_retired_total 0")
            && failures.is_some_and(|count| !["0", "1"].contains(&count))
    });
    assert_eq!(site.client().count("*"), 200);

    lake.set_mounted(true);
    site.wait("the oldest events leave the disk", |site| site.client().count("user:*") == 0);
    flush(site);
    assert_eq!(lake.read().ids(), all);

    let request = erase(site);
    site.wait_equal("done", |site| erasure_state(site, &request));
    let found = lake.read();
    assert_eq!((found.about_the_person(), found.rows.len()), (0, 190));
}

#[test]
fn events_that_left_before_the_export_began_are_reported() {
    let lake = Lake::new();
    let mut cluster = Cluster::with_settings(&[("site-a", "")]);
    let site = &mut cluster.sites[0];
    site.client().ingest(&bulk());
    site.restart_with_settings(SIZE_LIMIT);
    site.wait("events leave the disk", |site| site.client().count("*") < 100);
    site.restart_with_settings(&lake.settings("1s"));
    site.wait("the gap is named", |site| status(site)["tables"][0]["gaps"][0]["node"] == "site-a");
    assert_eq!(flush(site)["events"], site.client().count("*"));
}

#[test]
fn the_rows_of_a_restricted_member_expire_by_the_rule_of_the_writer() {
    let lake = Lake::new();
    let mut cluster = Cluster::with_settings(&[("hq", &lake.settings("1h"))]);
    cluster.join_restricted("branch", "");
    for (case, age_days) in [("old", 3), ("new", 0)] {
        cluster.sites[1].client().ingest(&dated_events(0..50, case, -age_days * DAY));
    }
    let hq = &mut cluster.sites[0];
    hq.wait("they are exported", |hq| flush(hq)["events"] == 100);

    hq.restart_with_settings(&(lake.settings("1h") + "retention: {grace: 0s, logs: {age: 1d}}\n"));
    hq.wait("old rows expire", |hq| flush(hq)["events"] == 50);
}
