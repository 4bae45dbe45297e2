//! Tests erasing a person whose events have moved to cold storage.

use serde_json::json;
use vigil_tests::{Cluster, Site, eventually, unsettled};

use crate::{WHO, about_the_person, done_on, erase, files_with, filter, request_of};

fn event_of_the_person() -> String {
    format!("{{\"time\":\"2025-01-02T00:00:00Z\",\"user\":\"{WHO}\"}}\n")
}

fn neighbours() -> String {
    (0..500).map(|n| format!("{{\"time\":\"2025-01-02T00:00:00Z\",\"n\":{n},\"message\":\"a neighbour\"}}\n")).collect()
}

#[test]
fn an_erasure_reaches_the_archive() {
    let place = tempfile::tempdir().expect("a place for tests");
    let outside = place.path().join("outside");
    let config = place.path().join("vigil.yaml");
    std::fs::create_dir(&outside).expect("writable");
    let to = outside.display();
    let settings = format!("archive: {{to: 'file://{to}', after: 1s, keep_local: 1s}}\n");
    std::fs::write(&config, settings).expect("writable");
    let mut cluster = Cluster::apart(0, &[]);
    cluster.add("site-a", &["--config", &config.to_string_lossy()]).start();
    let site = &cluster.sites[0];
    let client = site.client();
    client.ingest(&neighbours());
    client.ingest(&event_of_the_person());
    client.ingest(&neighbours());
    eventually("the events go", || client.count("*") == 0);
    assert!(!files_with(&outside, WHO).is_empty(), "else this test could not fail");

    // The leftover of a crash while an object is written.
    let object = &files_with(&outside, WHO)[0];
    std::fs::copy(object, format!("{}#1", object.display())).expect("writable");

    // The event is only in cold storage. It is found there, and erased before the receipt.
    let answer = erase(site, &about_the_person());
    assert_eq!(answer["events"], 1, "{answer}");
    site.wait_equal(["site-a"], |site| done_on(site, request_of(&answer)));
    assert_eq!(files_with(&outside, WHO), Vec::<std::path::PathBuf>::new());

    let ask = |q: &str| client.get("/v1/query", &[("q", q), ("archive", "true")]).expect("reachable").json();
    assert_eq!(ask("* | stats count() as n")["rows"][0]["n"], 1_000);
    assert_eq!(ask(&filter())["rows"], json!([]));
    let list = client.get("/v1/archive", &[("objects", "true")]).expect("reachable").json();
    let erased = list["list"].as_array().expect("objects").iter().filter_map(|object| object["erased"].as_u64());
    assert_eq!(erased.sum::<u64>(), 1, "{list}");
    let url = site.node().url.clone();
    let verified = vigil_tests::run(&["--url", &url, "archive", "verify"]);
    assert!(verified.status.success(), "the rest is still proved: {verified:?}");
}

/// A crash between the upload of a rewritten object and the removal of the old one leaves both.
#[test]
fn an_erasure_removes_an_object_that_was_replaced_but_is_still_there() {
    let outside = tempfile::tempdir().expect("a place for tests");
    let settings = format!("archive: {{to: 'file://{}', after: 1s, keep_local: 1s}}\n", outside.path().display());
    let cluster = Cluster::with_settings(&[("site-a", &settings)]);
    let site = &cluster.sites[0];
    site.client().ingest(&(event_of_the_person() + &neighbours()));
    eventually("the events go", || site.client().count("*") == 0);
    let object = files_with(outside.path(), WHO).remove(0);
    let bytes = std::fs::read(&object).expect("readable");
    let erase_all = |wanted| {
        let answer = erase(site, &wanted);
        site.wait_equal(["site-a"], |site| done_on(site, request_of(&answer)));
    };

    erase_all(json!({ "where": "n:=7", "reason": "request 16" }));
    std::fs::write(&object, bytes).expect("writable");
    erase_all(about_the_person());
    assert_eq!(files_with(outside.path(), WHO), Vec::<std::path::PathBuf>::new());
    let rest = site.client().get("/v1/query", &[("q", "* | stats count() as n"), ("archive", "true")]);
    assert_eq!(rest.expect("reachable").json()["rows"][0]["n"], 499);
}

/// The node does not know the object that it created after the backup, and has only some of its events.
#[test]
fn an_erasure_on_a_restored_node_erases_no_other_events() {
    let place = tempfile::tempdir().expect("a place for tests");
    let path = |name: &str| place.path().join(name);
    let text = |name: &str| path(name).to_string_lossy().into_owned();
    std::fs::create_dir(path("outside")).expect("writable");
    std::fs::write(path("a.yaml"), "").expect("writable");
    // The other node has headers only.
    std::fs::write(path("b.yaml"), "peers: {classes: none}\n").expect("writable");
    let mut cluster = Cluster::apart(0, &[]);
    cluster.add("site-a", &["--config", &text("a.yaml")]).start();
    cluster.add("site-b", &["--config", &text("b.yaml")]).start();
    let ticket = cluster.sites[0].invite();
    cluster.sites[1].join_by(&ticket);
    cluster.sites[0].client().ingest(&(event_of_the_person() + &neighbours()));
    let url = cluster.sites[0].node().url.clone();
    let made = vigil_tests::run(&["backup", &text("backups"), "--with-identity", "--url", &url]);
    assert!(made.status.success(), "{made:?}");
    cluster.sites[0].client().ingest(&neighbours());

    cluster.sites[0].stop();
    let settings = format!("archive: {{to: 'file://{}', after: 1s, keep_local: 1s}}\n", text("outside"));
    std::fs::write(path("a.yaml"), settings).expect("writable");
    cluster.sites[0].start();
    cluster.sites[0].wait("the events go", |site| site.client().count("*") == 0);
    let objects = files_with(&path("outside"), "VIGIL");
    cluster.wait_same_headers();
    cluster.sites[1].stop();
    cluster.sites[0].kill();
    let restored = vigil_tests::run(&["restore", &text("backups"), "--data-dir", &text("restored")]);
    assert!(restored.status.success(), "{restored:?}");
    cluster.sites[0].dir = path("restored");
    {
        let _unsettled = unsettled("the erasure comes before the node has looked at its cold storage");
        cluster.sites[0].start();
    }

    let site = &cluster.sites[0];
    let answer = erase(site, &about_the_person());
    let request = answer["request"].as_str().expect("a request").to_owned();
    site.wait("the object is left alone", |site| site.node().printed().contains("may be nowhere else"));
    assert_eq!(files_with(&path("outside"), "VIGIL"), objects, "and nothing takes its place");
    cluster.sites[1].start();
    let site = &cluster.sites[0];
    site.wait("it is done here", |site| done_on(site, &request).iter().any(|name| name == "site-a"));
    assert_eq!(files_with(&path("outside"), WHO), Vec::<std::path::PathBuf>::new());
    let asked = [("q", "* | stats count() as n"), ("archive", "true")];
    let found = site.client().get("/v1/query", &asked).expect("reachable").json();
    assert_eq!(found["rows"][0]["n"], 1_000, "{found}");
}

/// The node knows no block of the log that the object belongs to.
#[test]
fn events_held_only_in_the_archive_are_erased_on_release() {
    let place = tempfile::tempdir().expect("a place for tests");
    let outside = place.path().join("outside");
    let config = place.path().join("vigil.yaml");
    std::fs::create_dir(&outside).expect("writable");
    std::fs::write(&config, format!("archive: {{to: 'file://{}', after: 1s, keep_local: 1s}}\n", outside.display()))
        .expect("writable");
    let mut cluster = Cluster::apart(0, &[]);
    let site = cluster.add("site-a", &["--config", &config.to_string_lossy()]);
    site.start();
    site.client().ingest(&(event_of_the_person() + &neighbours()));
    site.wait("the events go", |site| site.client().count("*") == 0);
    site.kill();
    let lost = site.dir.clone();
    let again = place.path().join("again");
    std::fs::create_dir(&again).expect("writable");
    std::fs::copy(lost.join("node.key"), again.join("node.key")).expect("it is there");
    site.dir = again;
    site.start();
    let asked = [("q", "* | stats count() as n"), ("archive", "true")];
    site.wait("the objects are listed", |site| {
        site.client().get("/v1/query", &asked).expect("reachable").json()["rows"][0]["n"] == 501
    });

    let hold = json!({"name": "case-7", "filter": filter(), "reason": "a court"}).to_string();
    assert_eq!(site.post("/v1/privacy/holds", &hold).0, 200);
    let answer = erase(site, &about_the_person());
    assert_eq!(answer["held"], 1, "{answer}");
    site.wait("the receipt counts what is held", |site| {
        let status = vigil_tests::run(&["privacy", "status", "--url", &site.node().url]);
        String::from_utf8_lossy(&[status.stdout, status.stderr].concat()).contains("1 kept by a legal hold")
    });
    assert!(!files_with(&outside, WHO).is_empty(), "it is held");
    assert_eq!(site.delete("/v1/privacy/holds/case-7").0, 200);
    eventually("the bytes go", || files_with(&outside, WHO).is_empty());
}

#[test]
fn a_hold_that_comes_after_the_disk_was_erased_keeps_nothing_in_the_archive() {
    let place = tempfile::tempdir().expect("a place for tests");
    let [outside, away, config] = ["outside", "away", "vigil.yaml"].map(|name| place.path().join(name));
    std::fs::create_dir(&outside).expect("writable");
    let settings = format!("archive: {{to: 'file://{}', after: 1s, keep_local: 3650d}}\n", outside.display());
    std::fs::write(&config, settings).expect("writable");
    let mut cluster = Cluster::apart(0, &[]);
    let site = cluster.add("site-a", &["--config", &config.to_string_lossy()]);
    site.start();
    site.client().ingest(&event_of_the_person());
    site.wait("the object is listed", |site| {
        let status = site.client().get("/v1/archive", &[("objects", "true")]).expect("reachable").json();
        status["list"].as_array().is_some_and(|objects| !objects.is_empty())
    });
    assert!(!files_with(&outside, WHO).is_empty(), "else this test could not fail");

    std::fs::rename(&outside, &away).expect("writable");
    let answer = erase(site, &about_the_person());
    site.wait("the archive is missed", |site| site.node().printed().contains("still in files"));
    let has_pending = |site: &Site, count: u8| {
        let metrics = site.client().get("/metrics", &[]).expect("reachable").text;
        metrics.contains(&format!("\nvigil_erasures_pending {count}\n"))
    };
    assert!(has_pending(site, 1));
    let status = vigil_tests::run(&["status", "--url", &site.node().url]);
    assert!(String::from_utf8_lossy(&status.stdout).contains("; 1 erasure pending"), "{status:?}");
    let hold = json!({"name": "case-7", "filter": filter(), "reason": "a court"}).to_string();
    assert_eq!(site.post("/v1/privacy/holds", &hold).0, 200);
    std::fs::rename(&away, &outside).expect("writable");
    site.wait_equal(["site-a"], |site| done_on(site, request_of(&answer)));
    site.wait("no erasure is pending", |site| has_pending(site, 0));
    assert_eq!(files_with(&outside, WHO), Vec::<std::path::PathBuf>::new());
}
