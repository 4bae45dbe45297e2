//! Tests what becomes of a member's events in cold storage when it is removed or leaves.

use std::path::Path;
use std::process::Command;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use serde_json::{Value, json};
use vigil_model::Timestamp;
use vigil_tests::{Cluster, Site, TestClock, dated_events, files_with, run};

use crate::states::{archived_events, first_erasure};

const DAY: i64 = 86_400;
const COUNT: (&str, &str) = ("q", "* | stats count() as n");

fn settings(store: &Path) -> String {
    format!(
        "archive: {{to: 'file://{}', after: 1s, keep_local: 1s, query: always, query_wait: 10m}}\n",
        store.display()
    )
}

fn get(site: &Site, path: &str, parameters: &[(&str, &str)]) -> Value {
    site.client().get(path, parameters).expect("reachable").json()
}

fn whole_count(site: &Site) -> Value {
    site.whole_answer("/v1/query", &[COUNT])["rows"][0]["n"].clone()
}

/// Removes a member, and returns what the command says.
fn remove(site: &Site, name: &str) -> String {
    let output = run(&["peers", "remove", name, "--yes", "--url", &site.node().url]);
    assert!(output.status.success(), "{output:?}");
    String::from_utf8_lossy(&output.stderr).into_owned()
}

#[test]
fn a_removal_and_later_answers_name_the_events_that_are_only_in_the_folder_of_the_departed() {
    let stores = [0, 1, 2].map(|_| tempfile::tempdir().expect("a place for tests"));
    let [of_author, of_b, of_c] = stores.each_ref().map(|store| settings(store.path()));
    let cluster = Cluster::asking_members(&[("author", &of_author), ("b", &of_b), ("c", &of_c)]);
    cluster.place("logs", 2);
    let author = &cluster.sites[0];
    let (holder, stays) = if author.holders("logs", "author").contains(&"b".to_owned()) { ("b", 2) } else { ("c", 1) };
    let survivor = &cluster.sites[stays];
    author.client().ingest(&dated_events(0..400, "old", -DAY));
    survivor.wait_equal(400, archived_events);
    author.wait_equal(0, |site| site.records_here("logs"));

    let said = remove(survivor, holder);
    assert!(said.contains("keeps all its events") && !said.contains("warning"), "{said}");
    let said = remove(survivor, "author");
    assert!(!said.contains("keeps all") && said.contains("400 events of author are only in a cold storage"), "{said}");
    let answer = get(survivor, "/v1/query", &[COUNT]);
    assert_eq!(answer["complete"], false);
    assert!(answer["missing"].to_string().contains("author, which uploaded it, was removed"), "{answer}");
    survivor.wait("the status names them", |site| {
        get(site, "/v1/archive", &[])["notes"].to_string().contains("400 events of the removed member author")
    });

    // The remedy that all of them name.
    let key = get(author, "/v1/cluster", &[])["node"].as_str().expect("a key").to_owned();
    let copied = Command::new("cp").arg("-r").arg(stores[0].path().join(key)).arg(stores[stays].path()).status();
    assert!(copied.expect("cp can be run").success());
    assert_eq!(whole_count(survivor), 400);
}

#[test]
fn a_node_that_has_left_says_that_its_archived_events_stayed_behind() {
    let store = tempfile::tempdir().expect("a place for tests");
    let shared = settings(store.path());
    let cluster = Cluster::asking_members(&[("hq", &shared), ("shop", &shared)]);
    let shop = &cluster.sites[1];
    shop.client().ingest(&dated_events(0..100, "old", -DAY));
    cluster.sites[0].wait_equal(100, archived_events);
    cluster.wait_records("logs", 0);

    let (_, left) = shop.post("/v1/leave", "");
    assert_eq!((&left["drained"], &left["lost_events"]), (&json!(true), &json!(0)), "{left}");
    shop.wait("it is alone", |site| site.cluster().is_some_and(|it| it["members"] == 1 && it["fenced"] == ""));
    let ask = |site: &Site| site.client().get("/v1/query", &[COUNT]).map(|answer| answer.json()).unwrap_or_default();
    let is_named = |answer: &Value| answer["missing"][0]["reason"].to_string().contains("former_cluster");
    let answer = shop.wait_for("its answer names them", ask, is_named);
    assert_eq!((&answer["complete"], &answer["missing"][0]["behind_events"]), (&json!(false), &json!(100)));
    assert_eq!(get(shop, "/v1/query", &[COUNT, ("from", "-1h")])["complete"], true);
    assert_eq!(whole_count(&cluster.sites[0]), 100);
}

#[test]
fn the_objects_of_a_removed_member_expire_unless_a_hold_or_a_longer_rule_keeps_them() {
    let store = tempfile::tempdir().expect("a place for tests");
    let with_age = |age: &str| settings(store.path()) + &format!("retention: {{grace: 0s, logs: {{age: {age}}}}}\n");
    let without_rule = settings(store.path());
    let mut cluster =
        Cluster::asking_members(&[("hq", &without_rule), ("office", &with_age("20d")), ("shop", &without_rule)]);
    let mut archived = 0;
    for days in [40, 30, 10] {
        cluster.sites[2].client().ingest(&dated_events(0..50, "old", -days * DAY));
        archived += 50;
        cluster.sites[0].wait_equal(archived, archived_events);
    }
    let now = SystemTime::now().duration_since(UNIX_EPOCH).expect("after 1970").as_secs().cast_signed();
    let hold = json!({"name": "case-7", "to": Timestamp::from_millis((now - 35 * DAY) * 1_000).to_string()});
    let (code, hold) = cluster.sites[0].post("/v1/privacy/holds", &hold.to_string());
    assert_eq!(code, 200, "{hold}");
    cluster.wait_same_headers();
    assert!(remove(&cluster.sites[0], "shop").contains("keeps all its events"));
    cluster.sites[2].kill();

    // The hold keeps the oldest object, and the rule of the office the newest.
    cluster.sites[0].restart_with_settings(&with_age("5d"));
    let hq = &cluster.sites[0];
    let stored_objects = |_: &Site| files_with(store.path(), "VIGILIDX").len();
    hq.wait_equal(2, stored_objects);
    hq.wait_equal(100, archived_events);
    assert_eq!(whole_count(hq), 100);

    assert_eq!(hq.delete("/v1/privacy/holds/case-7").0, 200);
    hq.wait_equal(1, stored_objects);
    for site in cluster.running() {
        site.wait_equal(50, archived_events);
        assert_eq!(whole_count(site), 50);
    }
}

#[test]
fn the_objects_of_a_removed_member_last_as_long_as_the_longest_archive_keep() {
    let store = tempfile::tempdir().expect("a place for tests");
    let without_rule = settings(store.path());
    let with_keep = |store: &Path, age: &str| {
        settings(store).replace("after:", &format!("keep: {age}, after:")) + "retention: {grace: 0s}"
    };
    // With a store of its own, it leaves the decision to the lab.
    let store_of_hq = tempfile::tempdir().expect("a place for tests");
    let mut cluster = Cluster::asking_members(&[
        ("lab", &without_rule),
        ("hq", &with_keep(store_of_hq.path(), "20d")),
        ("shop", &without_rule),
    ]);
    for (days, archived) in [(30, 50), (10, 100)] {
        cluster.sites[2].client().ingest(&dated_events(0..50, "old", -days * DAY));
        cluster.sites[0].wait_equal(archived, archived_events);
    }
    cluster.wait_same_headers();
    remove(&cluster.sites[0], "shop");
    cluster.sites[2].kill();

    cluster.sites[0].restart_with_settings(&with_keep(store.path(), "5d"));
    let lab = &cluster.sites[0];
    assert_eq!(lab.wait_for("an object expires", archived_events, |events| *events != 100), 50);
}

#[test]
fn an_explanation_reads_the_cold_storage_that_a_removed_member_has_left() {
    let store = tempfile::tempdir().expect("a place for tests");
    let cluster = Cluster::asking_members(&[("hq", &settings(store.path())), ("shop", &settings(store.path()))]);
    cluster.sites[1].client().ingest(&dated_events(0..50, "old", -300));
    let hq = &cluster.sites[0];
    hq.wait_equal(50, archived_events);
    hq.wait_equal(0, |hq| hq.records_here("logs"));
    remove(hq, "shop");
    let explained = run(&["explain", "case:old", "--from", "-30m", "--url", &hq.node().url]);
    assert!(explained.status.success(), "{explained:?}");
    assert!(!String::from_utf8_lossy(&explained.stdout).contains("matches nothing"), "{explained:?}");
}

#[test]
fn an_object_stays_listed_if_the_remover_of_its_author_had_not_heard_of_it() {
    let store = tempfile::tempdir().expect("a place for tests");
    let shared = settings(store.path());
    let mut cluster = Cluster::asking_members(&[("hq", &shared), ("office", &shared), ("shop", "")]);
    cluster.wait_in_step();
    cluster.sites[0].stop();
    cluster.sites[2].client().ingest(&dated_events(0..100, "old", -DAY));
    cluster.sites[1].wait_equal(100, |office| office.records_here("logs"));
    cluster.sites[2].restart_with_settings(&shared);
    cluster.sites[1].wait_equal(100, archived_events);
    cluster.running().for_each(|site| site.wait_equal(0, |site| site.records_here("logs")));
    cluster.sites[2].kill();
    cluster.sites[1].stop();
    cluster.sites[0].start();
    remove(&cluster.sites[0], "shop");

    cluster.sites[1].start();
    cluster.running().for_each(|site| site.wait_equal(100, whole_count));
}

#[test]
fn objects_that_no_member_heard_of_are_erased_or_named_after_the_removal_of_their_author() {
    let store = tempfile::tempdir().expect("a place for tests");
    let shared = settings(store.path());
    let clock = TestClock::start();
    let mut cluster = Cluster::asking_members_with_clock(&clock, &[("hq", &shared), ("shop", "")]);
    cluster.sites[1].client().ingest(&dated_events(0..100, "heard", -DAY));
    cluster.wait_in_step();
    cluster.sites[0].stop();
    let shop = &mut cluster.sites[1];
    shop.restart_with_settings(&shared);
    shop.client().ingest(&dated_events(0..7, "unheard", -DAY));
    // It waits five minutes for a member before it uploads.
    clock.advance(Duration::from_secs(6 * 60));
    shop.wait_equal(107, archived_events);
    shop.kill();
    let hq = &mut cluster.sites[0];
    hq.start();
    let stray = "has left objects in cold storage that no query reads and no erasure reaches (1 in all";
    assert!(remove(hq, "shop").contains(stray));
    assert_eq!(archived_events(hq), 100);

    let erase = ["privacy", "erase", "--where", "n:<5", "--reason", "asked", "--yes", "--wait", "--url"];
    let erased = run(&[&erase[..], &[hq.node().url.as_str()]].concat());
    assert!(erased.status.success(), "{erased:?}");
    assert_eq!(archived_events(hq), 95);
    assert!(first_erasure(hq)["remains"].to_string().contains(stray));
    hq.wait_equal(95, whole_count);
}
