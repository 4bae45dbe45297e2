//! Tests that a damaged table file is replaced after its rows are repaired, and that `vigil rebuild` handles the rest.

use std::ops::Range;
use std::path::{Path, PathBuf};
use std::process::Output;

use serde_json::{Value, json};
use vigil_tests::{Cluster, NodeOptions, NodeProcess, Site, eventually, files_with, run, unsettled};

use crate::repair::noisy;

/// Returns the files of a table, the largest first. RocksDB writes the table's name into the properties of each.
pub(crate) fn files_of(site: &Site, table: &str) -> Vec<PathBuf> {
    let mut files = files_with(&site.dir.join("log"), &format!("name{table}"));
    files.retain(|path| path.extension().is_some_and(|end| end == "sst"));
    files.sort_by_key(|path| std::cmp::Reverse(path.metadata().expect("it is there").len()));
    assert!(!files.is_empty(), "{table} has no file");
    files
}

/// The byte of a file that is changed.
#[derive(Clone, Copy)]
pub(crate) enum Spot {
    FirstRows,
    Middle,
    Footer,
}

/// Replaces the file, since backups may share it.
pub(crate) fn flip(path: &Path, spot: Spot) {
    let mut bytes = std::fs::read(path).expect("readable");
    let at = match spot {
        Spot::FirstRows => 20,
        Spot::Middle => bytes.len() / 2,
        Spot::Footer => bytes.len() - 3,
    };
    bytes[at] ^= 0x10;
    std::fs::remove_file(path).and_then(|()| std::fs::write(path, bytes)).expect("writable");
}

/// Stops a site with all its rows in table files. Opening a store flushes its write-ahead log.
pub(crate) fn stop_flushed(site: &mut Site) {
    site.stop();
    site.start();
    site.stop();
}

pub(crate) fn ingest(site: &Site, numbers: Range<u64>) {
    for from in numbers.step_by(100) {
        site.client().ingest(&noisy(from..from + 100));
    }
}

pub(crate) fn command(site: &Site, arguments: &[&str]) -> Output {
    run(&[arguments, &["--url", &site.node().url]].concat())
}

pub(crate) fn rebuild_stopped(site: &Site, more: &[&str]) -> Value {
    let done = run(&[&["rebuild", "--json", "--data-dir", site.dir.to_str().expect("a plain path")], more].concat());
    assert!(done.status.success(), "{done:?}");
    serde_json::from_slice(&done.stdout).expect("JSON")
}

pub(crate) fn get(site: &Site, path: &str) -> Value {
    site.client().get(path, &[]).expect("reachable").json()
}

pub(crate) fn erase(site: &Site, number: u64) {
    let (status, answer) =
        site.post("/v1/privacy/erase", &json!({"where": format!("n:={number}"), "reason": "test"}).to_string());
    assert_eq!(status, 200, "{answer}");
    site.wait("the erasure is done", |site| {
        let erasures =
            site.client().get("/v1/privacy/erasures", &[("request", answer["request"].as_str().expect("an id"))]);
        let members = erasures.expect("reachable").json()["erasures"][0]["members"].as_array().cloned();
        members.is_some_and(|members| members.iter().all(|member| member["state"] == "done"))
    });
}

/// Waits until a site has each of so many events once, and knows of no problem. Then verifies and backs it up.
pub(crate) fn assert_sound(site: &Site, events: u64) {
    site.wait("it has no problem", |site| get(site, "/v1/status")["problems"].is_null());
    site.wait("it has every event once", |site| {
        let rows = site.client().rows("message:* | stats count() as all, count_uniq(n) as different");
        rows[0]["all"] == events && rows[0]["different"] == events
    });
    let backups = site.dir.with_extension("backups");
    for arguments in [&["audit", "verify"][..], &["backup", backups.to_str().expect("a plain path"), "--keep", "1"]] {
        let done = command(site, arguments);
        assert!(done.status.success(), "{done:?}\n{}", site.node().printed());
    }
}

#[test]
fn a_damaged_file_of_any_table_is_replaced_so_that_backups_and_erasures_work() {
    let mut cluster = Cluster::start(2);
    ingest(&cluster.sites[0], 0..1_000);
    ingest(&cluster.sites[1], 1_000..1_500);
    let tables = ["body_logs", "headers", "arrival", "frontier", "meta", "body_audit"];
    for (erased, table) in (0..).zip(tables) {
        cluster.wait_in_step();
        let site = &mut cluster.sites[1];
        stop_flushed(site);
        let file = files_of(site, table).remove(0);
        flip(&file, if table == "body_logs" { Spot::Middle } else { Spot::FirstRows });
        site.start();
        command(site, &["audit", "verify"]);
        site.wait(&format!("the file of {table} is gone"), |_| !file.is_file());
        assert_sound(site, 1_500 - erased);
        erase(site, 700 + erased);
    }
}

#[test]
fn a_file_with_damaged_packs_is_replaced_when_an_erasure_meets_it() {
    let mut cluster = Cluster::start(2);
    ingest(&cluster.sites[0], 0..1_500);
    cluster.wait_in_step();
    let site = &mut cluster.sites[1];
    site.stop();
    site.set("VIGIL_STORAGE__MERGE_INTERVAL", "100ms");
    site.start();
    site.node().wait_merged();
    stop_flushed(site);
    files_of(site, "body_logs")
        .iter()
        .filter(|file| file.metadata().is_ok_and(|it| it.len() > 50_000))
        .for_each(|file| flip(file, Spot::Middle));
    site.start();
    erase(&cluster.sites[0], 750);
    assert_sound(&cluster.sites[1], 1_499);
}

#[test]
fn damage_that_no_peer_can_repair_is_an_incident_until_a_rebuild_and_its_loss_is_accepted() {
    let mut cluster = Cluster::start(1);
    let site = &mut cluster.sites[0];
    ingest(site, 0..1_000);
    stop_flushed(site);
    flip(&files_of(site, "body_logs")[0], Spot::Middle);
    site.start();
    let node = get(site, "/v1/status")["node"].clone();
    assert_eq!(command(site, &["audit", "verify"]).status.code(), Some(7));
    site.wait("the incident is open", |site| get(site, "/v1/incidents").to_string().contains("vigil.member.damaged"));
    site.wait("doctor names the remedy", |site| {
        let doctor = command(site, &["doctor"]);
        !doctor.status.success() && String::from_utf8_lossy(&doctor.stdout).contains("vigil rebuild")
    });

    assert_eq!(site.post("/v1/rebuild", r#"{"accept_loss":false}"#).0, 200);
    site.wait("it is rebuilt", |site| {
        site.client().get("/v1/rebuild", &[]).is_ok_and(|answer| answer.json()["stage"] == "refilling")
    });
    assert_eq!((&get(site, "/v1/rebuild")["missing"], &get(site, "/v1/status")["node"]), (&json!(100), &node));
    site.wait("the loss is reported", |site| get(site, "/v1/status")["problems"].to_string().contains("100 events"));
    let answer = site.client().get("/v1/query", &[("q", "*")]).expect("reachable").json();
    assert_eq!((&answer["complete"], &answer["missing"][0]["behind_events"]), (&json!(false), &json!(100)));
    let id = answer["rows"][0]["_id"].as_str().expect("an id");
    assert_eq!(get(site, &format!("/v1/events/{id}/context"))["complete"], false);
    assert!(command(site, &["rebuild", "--accept-loss"]).status.success());
    assert_sound(site, 900);
    erase(site, 5);
}

/// Returns two stopped sites that share 999 events and have erased one.
fn stopped_after_an_erasure() -> Cluster {
    let mut cluster = Cluster::start(2);
    ingest(&cluster.sites[0], 0..500);
    ingest(&cluster.sites[1], 500..1_000);
    cluster.wait_in_step();
    erase(&cluster.sites[0], 7);
    cluster.wait_in_step();
    stop_flushed(&mut cluster.sites[1]);
    cluster.sites[0].stop();
    cluster
}

#[test]
fn a_store_that_does_not_open_is_rebuilt_with_the_events_that_only_it_has() {
    for tables in [&["body_logs"][..], &["headers"], &["headers", "frontier", "arrival", "meta"], &[]] {
        let mut cluster = stopped_after_an_erasure();
        let site = &mut cluster.sites[1];
        let mut files: Vec<PathBuf> = tables.iter().flat_map(|table| files_of(site, table)).collect();
        site.start();
        ingest(site, 1_000..1_100);
        stop_flushed(site);
        files.retain(|file| file.is_file());
        files.iter().for_each(|file| flip(file, Spot::Footer));
        if tables.is_empty() {
            let manifest = std::fs::read_to_string(site.dir.join("log/CURRENT")).expect("readable");
            flip(&site.dir.join("log").join(manifest.trim()), Spot::FirstRows);
        }
        rebuild_stopped(site, &[]);
        cluster.sites[0].start();
        cluster.sites[1].start();
        cluster.sites.iter().for_each(|site| assert_sound(site, 1_099));
        assert!(!cluster.sites[1].dir.join("log.damaged").is_dir(), "{tables:?}");
        assert_eq!(cluster.sites[0].cluster().expect("it runs")["members"], 2, "{tables:?}");
    }
}

#[test]
fn a_rebuilt_node_serves_nothing_until_it_has_its_revocations_back() {
    let mut cluster = Cluster::start(2);
    ingest(&cluster.sites[1], 0..100);
    let founder = &cluster.sites[0];
    let admin = founder.post("/v1/tokens", r#"{"name":"boss","role":"admin"}"#).1["secret"].clone();
    let admin = format!("Bearer {}", admin.as_str().expect("shown once"));
    let with_admin = [("content-type", "application/json"), ("authorization", admin.as_str())];
    let made = founder
        .client()
        .post("/v1/tokens", &with_admin, br#"{"name":"gone","role":"reader"}"#)
        .expect("reachable")
        .json();
    let reader = format!("Bearer {}", made["secret"].as_str().expect("shown once"));
    let query = |client: vigil_tests::Client, token: &str| {
        client.get_with("/v1/query", &[("q", "*")], &[("authorization", token)]).map_or(0, |answer| answer.status)
    };
    cluster.sites[1]
        .wait("the token has arrived", |site| query(site.client(), &reader) == 200 && query(site.client(), "") == 401);
    let token_file = founder.dir.with_extension("token");
    std::fs::write(&token_file, admin.trim_start_matches("Bearer ")).expect("writable");
    let mut revoke = vigil_tests::clean_command();
    let revoked = revoke
        .args(["token", "revoke", "gone", "--url", &founder.node().url])
        .env("VIGIL_TOKEN_FILE", token_file)
        .output();
    assert!(revoked.as_ref().is_ok_and(|done| done.status.success()), "{revoked:?}");
    cluster.sites[1].wait("the revocation has arrived", |site| query(site.client(), &reader) == 401);
    cluster.sites[1].stop();

    // The founder has no file that names another member, apart from the list for this case.
    let founder = &mut cluster.sites[0];
    stop_flushed(founder);
    files_of(founder, "body_control").iter().for_each(|file| flip(file, Spot::FirstRows));
    assert!(NodeProcess::refused(&founder.dir, &NodeOptions::default()).contains("vigil rebuild"));
    assert_eq!(rebuild_stopped(founder, &[])["stage"], "recovering");
    let options = NodeOptions {
        listen: Some(founder.listen().to_owned()),
        name: Some("site-a".to_owned()),
        ..NodeOptions::default()
    };
    let node = NodeProcess::spawn(&founder.dir, &options);
    eventually("the founder answers", || query(node.client(), "") != 0);
    assert_eq!([query(node.client(), ""), query(node.client(), &admin)], [503, 503]);
    let _unsettled = unsettled("the founder is asked while it recovers");
    cluster.sites[1].start();
    cluster.sites[1].wait("the founder serves", |_| {
        let statuses = [query(node.client(), &reader), query(node.client(), "")];
        assert!(!statuses.contains(&200), "{statuses:?}");
        query(node.client(), &admin) == 200
    });
    assert_eq!(query(node.client(), &reader), 401);
}

#[test]
fn a_running_node_is_rebuilt_by_one_command() {
    let mut cluster = Cluster::start(2);
    ingest(&cluster.sites[0], 0..1_000);
    cluster.wait_in_step();
    let site = &mut cluster.sites[1];
    stop_flushed(site);
    flip(&files_of(site, "body_logs")[0], Spot::Middle);
    site.start();
    let refused = run(&["rebuild", "--data-dir", site.dir.to_str().expect("a plain path")]);
    assert!(String::from_utf8_lossy(&refused.stderr).contains("in use"), "{refused:?}");
    let done = command(site, &["rebuild"]);
    assert!(done.status.success(), "{done:?}\n{}", site.node().printed());
    assert_sound(site, 1_000);
}
