//! Tests that an erasure reaches events that the requesting node does not hold, and is not done before it has.

use std::path::{Path, PathBuf};

use serde_json::{Value, json};
use vigil_tests::{Cluster, Site, dated_events};

use crate::{WHO, erase, files_with, request_of};

const DAY: i64 = 86_400;
const SEVEN_DAYS: &str = "retention: {grace: 0s, logs: {age: 7d}}\n";

fn filter() -> String {
    format!("case:\"{WHO}\"")
}

fn request_erasure(site: &Site) -> String {
    let answer = erase(site, &json!({ "where": filter(), "reason": "request 17", "no_late": true }));
    request_of(&answer).to_owned()
}

fn status(site: &Site, request: &str) -> Value {
    site.client().get("/v1/privacy/erasures", &[("request", request)]).expect("reachable").json()["erasures"][0].clone()
}

fn state(site: &Site, request: &str) -> Value {
    status(site, request)["state"].clone()
}

/// A search is closed some time after its request is done, by erasing its filter from the log.
#[track_caller]
fn wait_search_closed(site: &Site) {
    site.wait("the filter is erased too", |site| {
        let audit = site.client().get("/v1/query", &[("q", "erasure.encrypted_filter:*"), ("class", "audit")]);
        audit.expect("reachable").json()["rows"] == json!([])
    });
}

/// The request must come to name something that it has not reached, stay under way, and cause a warning.
#[track_caller]
fn assert_held_up_by(site: &Site, request: &str, obstacle: &str) {
    site.wait("the obstacle is named", |site| status(site, request)["members"].to_string().contains(obstacle));
    let node = site.client().get("/v1/status", &[]).expect("reachable").json();
    assert!(node["warnings"].to_string().contains(request), "{node}");
    assert_eq!(state(site, request), "under way");
}

/// Returns `hq` with 100 events of the person, and `small` with the newest 10 of them.
fn hq_and_small() -> Cluster {
    let cluster = Cluster::with_settings(&[("hq", ""), ("small", "")]);
    let hq = cluster.sites[0].client();
    hq.ingest(&dated_events(0..90, WHO, -20 * DAY));
    hq.ingest(&(dated_events(90..100, WHO, 0) + &dated_events(0..5, "other", 0)));
    cluster.wait_in_step();
    cluster.sites[1].write_settings(SEVEN_DAYS);
    cluster.sites[1].wait("the old events go", |site| site.client().count(&filter()) == 10);
    cluster
}

#[test]
fn an_erasure_on_a_small_node_reaches_what_only_its_peer_holds() {
    let cluster = hq_and_small();
    let [hq, small] = &cluster.sites[..] else { panic!("two sites") };
    let url = &small.node().url;
    let filter = filter();
    for arguments in [&["report", &filter][..], &["report", &filter, "--export"]] {
        let report = vigil_tests::run(&[&["--url", url, "privacy"], arguments].concat());
        assert_eq!(report.status.code(), Some(6), "{report:?}");
    }

    let erase = ["privacy", "erase", "--where", &filter, "--reason", "request 17", "--yes", "--no-late", "--wait"];
    let erased = vigil_tests::run(&[&["--url", url, "--timeout", "120s"], &erase[..]].concat());
    assert_eq!(erased.status.code(), Some(0), "{erased:?}");
    assert_eq!((hq.client().count(&filter), hq.client().count("*")), (0, 5));
    assert_eq!(files_with(&hq.dir, WHO), Vec::<PathBuf>::new());

    let list = hq.client().get("/v1/privacy/erasures", &[]).expect("reachable").json();
    assert_eq!((&list["erasures"][0]["events"], &list["erasures"][0]["by"]), (&json!(100), &json!("small")), "{list}");
    assert_eq!(list["erasures"].as_array().map(Vec::len), Some(1), "{list}");
    wait_search_closed(hq);
}

#[test]
fn a_member_that_was_offline_searches_when_it_returns_but_spares_later_events() {
    let mut cluster = hq_and_small();
    cluster.sites[0].stop();
    let request = request_erasure(&cluster.sites[1]);
    assert_eq!(status(&cluster.sites[1], &request)["state"], "under way");

    cluster.sites[1].stop();
    cluster.sites[0].start();
    cluster.sites[0].client().ingest(&dated_events(100..103, WHO, 0));
    cluster.sites[1].start();
    cluster.sites[1].wait_equal("done", |site| state(site, &request));
    assert_eq!(cluster.sites[0].client().count(&filter()), 3, "only those sent after the request");
}

#[test]
fn a_subquery_that_other_members_must_evaluate_gets_a_warning_or_is_refused() {
    let cluster = hq_and_small();
    let small = &cluster.sites[1];
    let with_subquery = json!({ "where": format!("n:in({} | fields n)", filter()), "dry_run": true });
    let warns = |wanted: &Value| erase(small, wanted)["warnings"].to_string().contains("write the values out");
    assert!(warns(&with_subquery));
    assert!(!warns(&json!({ "where": filter(), "dry_run": true })));

    let placed = vigil_tests::run(&["--url", &small.node().url, "placement", "set", "logs", "--copies", "2"]);
    assert!(placed.status.success(), "{placed:?}");
    let (status, refusal) = small.post("/v1/privacy/erase", &with_subquery.to_string());
    assert_eq!(status, 400, "{refusal}");
    assert!(refusal.to_string().contains("not possible with a subquery"), "{refusal}");
}

#[test]
fn members_that_each_hold_a_part_finish_together() {
    let own_only = "peers: {classes: none}\n";
    let cluster = Cluster::with_settings(&[("a", own_only), ("b", own_only), ("c", own_only)]);
    cluster.sites[1..].iter().for_each(|site| drop(site.client().ingest(&dated_events(0..7, WHO, 0))));
    let request = request_erasure(&cluster.sites[0]);
    cluster.sites[0].wait_equal("done", |site| state(site, &request));
    assert_eq!(status(&cluster.sites[0], &request)["events"], 14);
    cluster.sites.iter().for_each(|site| assert_eq!(files_with(&site.dir, WHO), Vec::<PathBuf>::new()));
}

#[test]
fn late_events_are_erased_where_the_requester_does_not_see_them() {
    let cluster = Cluster::with_settings(&[("hq", ""), ("blind", "peers: {classes: none}\n")]);
    let [hq, blind] = &cluster.sites[..] else { panic!("two sites") };
    let answer = erase(blind, &json!({ "where": filter(), "reason": "request 17" }));
    blind.wait_equal("done", |site| state(site, request_of(&answer)));
    assert_eq!(files_with(&hq.dir, WHO), Vec::<PathBuf>::new(), "it keeps the filter encrypted");
    hq.client().ingest(&(dated_events(0..7, WHO, 0) + &dated_events(0..3, "other", 0)));
    hq.wait("the late events go", |site| site.client().count("*") == 3);
}

#[test]
fn late_events_are_erased_on_a_member_that_joins_after_the_search() {
    let blind = "peers: {classes: none}\n";
    let mut cluster = Cluster::with_settings(&[("hq", blind), ("shop", blind)]);
    let answer = erase(&cluster.sites[0], &json!({ "where": filter(), "reason": "request 17" }));
    cluster.sites[0].wait_equal("done", |site| state(site, request_of(&answer)));
    wait_search_closed(&cluster.sites[0]);
    cluster.sites[1].stop();

    cluster.join_with_settings("new", "");
    let new = &cluster.sites[2];
    new.client().ingest(&(dated_events(0..7, WHO, 0) + &dated_events(0..3, "other", 0)));
    new.wait("the late events go", |site| site.client().count("*") == 3);
    assert_eq!(files_with(&new.dir.join("privacy"), WHO), Vec::<PathBuf>::new(), "it keeps the filter encrypted");
}

#[test]
fn a_receipt_says_when_newer_members_have_no_filter_for_late_events() {
    let blind = "peers: {classes: none}\n";
    let mut cluster = Cluster::with_settings(&[("hq", blind)]);
    cluster.join_restricted("old-shop", "{}");
    let answer = erase(&cluster.sites[0], &json!({ "where": filter(), "reason": "request 17" }));
    let request = request_of(&answer);
    cluster.sites[0].wait_equal("done", |site| state(site, request));
    wait_search_closed(&cluster.sites[0]);
    cluster.join_restricted("new-shop", "{}");
    cluster.join_with_settings("branch", "");
    let branch = &cluster.sites[3];
    let remains = |site: &Site| status(site, request)["remains"].to_string();
    branch.wait("the new restricted member is named", |site| remains(site).contains("afterwards (new-shop)"));

    // A stolen member may have made its filters up.
    branch.wait("it has fetched the filter", |site| status(site, request)["late_until"].is_string());
    let removal = vigil_tests::run(&["peers", "remove", "hq", "-y", "--now", "--url", &branch.node().url]);
    assert!(removal.status.success(), "{removal:?}");
    assert!(format!("{removal:?}").contains("late events are no longer erased"), "{removal:?}");
    branch.wait("it drops the filter", |site| remains(site).contains("hq no longer erases them"));
    assert!(remains(branch).contains("until it has fetched the filter"));
}

fn archive_settings(store: &Path) -> String {
    format!("archive: {{to: 'file://{}', after: 1s, keep_local: 1s}}\n", store.display())
}

/// Sends events of the person and of others, and waits until they are only in cold storage.
fn archive_events(site: &Site) {
    site.client().ingest(&(dated_events(0..5, WHO, -20 * DAY) + &dated_events(0..50, "other", -20 * DAY)));
    site.wait("the events go", |site| site.client().count("*") == 0);
}

#[test]
fn an_unreadable_object_is_named_and_erased_from_when_it_is_back() {
    let store = tempfile::tempdir().expect("a place for tests");
    let cluster = Cluster::with_settings(&[("a", &archive_settings(store.path()))]);
    let site = &cluster.sites[0];
    archive_events(site);
    let object = files_with(store.path(), WHO).pop().expect("an object has them");
    let sound = std::fs::read(&object).expect("readable");
    std::fs::write(&object, &sound[..sound.len() - 1]).expect("writable");

    let request = request_erasure(site);
    let name = object.file_name().expect("a file").to_string_lossy();
    assert_held_up_by(site, &request, &name);
    std::fs::write(&object, sound).expect("writable");
    site.wait_equal("done", |site| state(site, &request));
    assert_eq!(files_with(store.path(), WHO), Vec::<PathBuf>::new());
}

#[test]
fn the_cold_storage_of_a_removed_member_is_named_and_erased_from_when_a_member_reaches_it() {
    let store = tempfile::tempdir().expect("a place for tests");
    let settings = archive_settings(store.path());
    let mut cluster = Cluster::with_settings(&[("a", ""), ("gone", "")]);
    cluster.sites[1].client().ingest(&(dated_events(0..5, WHO, -20 * DAY) + &dated_events(0..50, "other", -20 * DAY)));
    cluster.wait_in_step();
    cluster.sites[1].restart_with_settings(&settings);
    cluster.sites[1].wait("the events go", |site| site.client().count("*") == 0);
    cluster.wait_same_headers();
    let (code, removed) = cluster.sites[0].delete("/v1/peers/gone");
    assert_eq!(code, 200, "{removed}");
    cluster.sites[1].stop();

    let request = request_erasure(&cluster.sites[0]);
    cluster.sites[0].wait("its own copy goes", |site| files_with(&site.dir, WHO).is_empty());
    assert_held_up_by(&cluster.sites[0], &request, "in its cold storage");
    assert!(!files_with(store.path(), WHO).is_empty());

    cluster.sites[0].restart_with_settings(&settings);
    cluster.sites[0].wait_equal("done", |site| state(site, &request));
    assert_eq!(files_with(store.path(), WHO), Vec::<PathBuf>::new());
    let site = &cluster.sites[0];
    site.wait("the rest is only in cold storage", |site| site.client().count("*") == 0);
    let query = [("q", "* | stats count() as n"), ("archive", "true")];
    assert_eq!(site.client().get("/v1/query", &query).expect("reachable").json()["rows"][0]["n"], 50);
}
