//! Tests that events which expired by mistake come back from a backup, exactly once.

use std::time::Duration;

use serde_json::json;
use vigil_tests::{Cluster, Site, dated_events, run, throughout};

use crate::restores::{back_up, command, restore};
use crate::states::archived_events;

const DAY_S: i64 = 24 * 60 * 60;
const KEEPING_OLD: &str = "retention: {grace: 0s, logs: {age: 90d}, keep: [{where: 'case:old', age: 365d, name: old}]}";

fn keeping(age: &str) -> String {
    format!("retention: {{grace: 0s, logs: {{age: {age}}}}}")
}

#[test]
fn a_corrected_age_fetches_again_what_an_edge_node_still_has() {
    let mut cluster = Cluster::asking_members(&[("office", &keeping("90d")), ("edge", "profile: edge")]);
    cluster.sites[1].client().ingest(&dated_events(0..100, "young", -20 * DAY_S));
    (0..70).for_each(|n| drop(cluster.sites[1].client().ingest(&dated_events(n..n + 1, "old", -50 * DAY_S))));
    let office = &mut cluster.sites[0];
    office.wait_equal(170, |site| site.records_here("logs"));
    let backup = back_up(office);
    office.restart_with_settings(&keeping("9d"));
    office.wait_equal(0, |site| site.records_here("logs"));
    office.restart_with_settings(&keeping("30d"));
    office.wait_equal([100; 2], |site| [site.records_here("logs"), site.client().count("case:young")]);

    // Headers do not show what a keep rule would keep, so that takes the backup.
    office.restart_with_settings(&KEEPING_OLD.replace("90d", "30d"));
    assert_eq!(command(office, &["import", &backup, "--recover"], 0)["recovered_events"], 70);
    office.wait_equal([170, 70], |site| [site.records_here("logs"), site.client().count("case:old")]);
}

#[test]
fn a_longer_age_does_not_wait_for_events_that_every_member_has_deleted() {
    let mut cluster = Cluster::asking_members(&[("a", &keeping("90d")), ("b", &keeping("90d")), ("gone", "")]);
    cluster.sites[2].client().ingest(&dated_events(0..100, "old", -20 * DAY_S));
    cluster.wait_in_step();
    command(&cluster.sites[0], &["peers", "remove", "gone", "--yes"], 0);
    cluster.sites[2].kill();
    for age in ["9d", "90d"] {
        cluster.sites[..2].iter_mut().for_each(|site| site.restart_with_settings(&keeping(age)));
        cluster.running().for_each(|site| site.wait_equal(0, |site| site.records_here("logs")));
    }
    let is_whole = |site: &Site| site.client().get("/v1/query", &[("q", "*")]).unwrap().is_whole();
    cluster.running().for_each(|site| site.wait("answers are complete", is_whole));
    throughout(Duration::from_secs(3), "they stay so", || cluster.running().all(is_whole));
}

#[test]
fn a_member_that_returns_learns_of_a_hold_before_it_deletes() {
    let mut cluster = Cluster::asking_members(&[("a", ""), ("b", "")]);
    cluster.sites[0].client().ingest(&dated_events(0..100, "old", -20 * DAY_S));
    cluster.wait_in_step();
    cluster.sites[0].stop();
    let hold = ["privacy", "hold", "place", "case-7", "--where", "case:old", "--reason", "asked"];
    command(&cluster.sites[1], &hold, 0);
    cluster.sites[0].write_settings(&keeping("9d"));
    cluster.sites[0].start();
    cluster.wait_in_step();
    assert_eq!(cluster.sites[0].records_here("logs"), 100);
}

#[test]
fn events_that_expired_by_mistake_come_back_once_and_erased_ones_do_not() {
    let mut cluster = Cluster::asking_members(&[("a", &keeping("90d")), ("b", &keeping("90d"))]);
    let [a, b] = [0, 1].map(|n| cluster.sites[n].client());
    a.ingest(&dated_events(0..100, "old", -20 * DAY_S));
    b.ingest(&dated_events(100..150, "old", -20 * DAY_S));
    a.ingest(&dated_events(0..10, "recent", 0));
    cluster.wait_in_step();
    let [backup, backup_of_b] = [0, 1].map(|n| back_up(&cluster.sites[n]));
    let erase = ["privacy", "erase", "--where", "case:old n:<5", "--reason", "asked", "--yes", "--no-late", "--wait"];
    command(&cluster.sites[0], &erase, 0);

    cluster.sites.iter_mut().for_each(|site| site.restart_with_settings(&keeping("9d")));
    cluster.running().for_each(|site| site.wait_equal(0, |site| site.client().count("case:old")));
    let import = |site: &Site, more: &[&str], code| command(site, &[&["import", &backup], more].concat(), code);
    assert_eq!(import(&cluster.sites[0], &["--recover"], 6)["expired_events"], 145);

    cluster.sites.iter_mut().for_each(|site| site.restart_with_settings(&keeping("90d")));
    assert_eq!(import(&cluster.sites[0], &[], 6)["deleted_events"], 145);
    assert_eq!(import(&cluster.sites[0], &["--recover"], 0)["recovered_events"], 145);
    let erase = ["privacy", "erase", "--where", "case:old n:5", "--reason", "asked", "--yes", "--no-late", "--wait"];
    command(&cluster.sites[0], &erase, 0);

    cluster.wait_in_step();
    let again = import(&cluster.sites[1], &["--recover"], 0);
    assert_eq!([&again["recovered_events"], &again["recovered_before"]], [&json!(0), &json!(145)]);
    let counts = |site: &Site| ["case:old", "case:old n:<6", "case:recent"].map(|filter| site.client().count(filter));
    cluster.running().for_each(|site| assert_eq!(counts(site), [144, 0, 10]));

    // The originals return with a member whose keep rule would spare them.
    cluster.sites[1].write_settings(KEEPING_OLD);
    restore(&mut cluster.sites[1], &backup_of_b);
    cluster.wait_in_step();
    cluster.running().for_each(|site| site.wait_equal([144, 0, 10], counts));
}

#[test]
fn a_recovery_goes_by_keep_rules_and_size_and_says_when_the_copies_are_gone_too() {
    let mut cluster = Cluster::with_settings(&[("a", "")]);
    let site = &mut cluster.sites[0];
    site.client().ingest(&dated_events(0..100, "old", -20 * DAY_S));
    site.client().ingest(&dated_events(0..30, "other", -20 * DAY_S));
    let backup = back_up(site);
    let delete_all = |site: &mut Site| {
        site.restart_with_settings(&keeping("9d"));
        site.wait_equal(0, |site| site.records_here("logs"));
    };
    let recover = |site: &Site, code| command(site, &["import", &backup, "--recover"], code);
    delete_all(site);

    site.restart_with_settings("retention: {grace: 0s, logs: {age: 90d, size: 1KB}}");
    assert_eq!(recover(site, 6)["oversize_events"], 130);

    site.restart_with_settings(&KEEPING_OLD.replace("90d", "9d"));
    let kept = recover(site, 0);
    assert_eq!([&kept["recovered_events"], &kept["expired_events"]], [&json!(100), &json!(30)]);

    delete_all(site);
    site.restart_with_settings(&keeping("90d"));
    let again = recover(site, 6);
    assert_eq!([&again["recovered_events"], &again["deleted_again"]], [&json!(30), &json!(100)]);
}

#[test]
fn a_recovery_names_the_events_that_were_only_in_cold_storage() {
    let store = tempfile::tempdir().unwrap();
    let settings = |age| {
        format!("{}\narchive: {{to: 'file://{}', after: 1s, keep_local: 1s}}", keeping(age), store.path().display())
    };
    let mut cluster = Cluster::with_settings(&[("a", &settings("90d"))]);
    let site = &mut cluster.sites[0];
    site.client().ingest(&dated_events(0..100, "old", -20 * DAY_S));
    site.wait_equal((100, 0), |site| (archived_events(site), site.records_here("logs")));
    let backup = back_up(site);
    let name = site.client().get("/v1/archive", &[("objects", "true")]).unwrap().json()["list"][0]["name"].take();
    let object = store.path().join(name.as_str().unwrap());
    let copy = std::fs::read(&object).unwrap();
    site.restart_with_settings(&settings("9d"));
    site.wait("the object is deleted", |_| !object.try_exists().unwrap());
    std::fs::create_dir_all(object.parent().unwrap()).unwrap();
    site.stop();
    std::fs::write(&object, copy).unwrap();
    site.write_settings(&settings("90d"));
    site.start();
    assert_eq!(command(site, &["import", &backup, "--recover"], 6)["absent_events"], 100);

    // An object that is put back stays until its events are recovered.
    site.wait("it warns", |site| command(site, &["status"], 0)["warnings"].to_string().contains("an earlier rule"));
    assert_eq!(command(site, &["import", &object.to_string_lossy(), "--recover"], 0)["recovered_events"], 100);
    site.wait("the object is deleted", |_| !object.try_exists().unwrap());
}

#[test]
fn a_node_that_was_restored_without_its_key_recovers_the_events_of_its_former_cluster() {
    let mut cluster = Cluster::with_settings(&[("a", "")]);
    let site = &mut cluster.sites[0];
    site.client().ingest(&dated_events(0..100, "old", -20 * DAY_S));
    let original = back_up(site);
    site.stop();
    std::fs::remove_dir_all(&site.dir).unwrap();
    assert!(run(&["restore", &original, "--data-dir", &site.dir.to_string_lossy()]).status.success());
    site.start();
    let backup = back_up(site);
    site.restart_with_settings(&keeping("9d"));
    site.wait_equal(0, |site| site.records_here("logs"));
    site.restart_with_settings(&keeping("90d"));
    assert_eq!(command(site, &["import", &backup, "--recover"], 0)["recovered_events"], 100);
}
