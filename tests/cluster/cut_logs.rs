//! Tests of a rebuild that has to cut a log at a lost header: the readable events after it are never given up.

use std::path::{Path, PathBuf};
use std::time::Duration;

use serde_json::json;
use vigil_tests::{Cluster, NodeOptions, NodeProcess, Site, run, throughout, unsettled};

use crate::damaged_files::{
    Spot, assert_sound, command, erase, files_of, flip, get, ingest, rebuild_stopped, stop_flushed,
};

/// Damages the first headers and one body of a stopped site, so that a rebuild cannot bridge the lost headers.
fn damage_headers_and_a_body(site: &Site) {
    flip(&files_of(site, "headers")[0], Spot::FirstRows);
    flip(&files_of(site, "body_logs")[0], Spot::Middle);
}

/// Returns a stopped site with 1,000 events and a stopped peer that has only their headers.
fn with_a_peer_without_bodies() -> Cluster {
    let mut cluster = Cluster::start(2);
    cluster.sites[0].stop();
    cluster.sites[0].set("VIGIL_PEERS__CLASSES", "none");
    cluster.sites[0].start();
    ingest(&cluster.sites[1], 0..1_000);
    stop_flushed(&mut cluster.sites[1]);
    cluster.sites[1].start();
    cluster.wait_same_headers();
    for site in &mut cluster.sites {
        site.stop();
    }
    cluster
}

#[test]
fn bodies_after_a_cut_return_although_the_peer_has_only_their_headers() {
    let mut cluster = with_a_peer_without_bodies();
    damage_headers_and_a_body(&cluster.sites[1]);
    let rebuilt = rebuild_stopped(&cluster.sites[1], &[]);
    assert!(rebuilt["set_aside"].as_u64() >= Some(900), "{rebuilt}");
    cluster.sites.iter_mut().for_each(Site::start);
    let site = &cluster.sites[1];
    assert!(!site.dir.join("log.damaged").is_dir());
    assert_eq!(get(site, "/v1/rebuild")["missing"], 100, "the damaged body is still wanted");
    let answer = site.client().get("/v1/query", &[("q", "message:* | stats count() as n")]).expect("reachable").json();
    assert_eq!((&answer["rows"][0]["n"], &answer["complete"]), (&json!(900), &json!(false)));
    assert!(command(site, &["rebuild", "--accept-loss"]).status.success());
}

#[test]
fn accepting_the_loss_saves_the_readable_events_after_a_cut() {
    let mut cluster = Cluster::start(1);
    let site = &mut cluster.sites[0];
    ingest(site, 0..1_000);
    erase(site, 999);
    stop_flushed(site);
    damage_headers_and_a_body(site);
    let set_aside = rebuild_stopped(site, &[])["set_aside"].as_u64();
    let accepted = rebuild_stopped(site, &["--accept-loss"]);
    assert!((Some(899)..=set_aside).contains(&accepted["saved"].as_u64()), "{set_aside:?} {accepted}");
    assert!(!site.dir.join("log.damaged").is_dir());

    site.start();
    let file = Path::new(accepted["saved_to"].as_str().expect("a directory")).join("logs.ndjson");
    let loaded = command(site, &["ingest", file.to_str().expect("a plain path")]);
    assert!(loaded.status.success(), "{loaded:?}");
    assert_sound(site, 899);
}

#[test]
fn an_erasure_is_not_done_while_the_damaged_store_may_hold_its_events() {
    let mut cluster = Cluster::start(2);
    ingest(&cluster.sites[0], 0..100);
    cluster.wait_in_step();
    cluster.sites[0].stop();

    // The peer never gets the last log, whose headers are lost with its end.
    let site = &mut cluster.sites[1];
    stop_flushed(site);
    site.start();
    let tables = ["headers", "body_logs"];
    let earlier: Vec<PathBuf> = tables.iter().flat_map(|table| files_of(site, table)).collect();
    ingest(site, 100..600);
    stop_flushed(site);
    for table in tables {
        let later = files_of(site, table).into_iter().find(|file| !earlier.contains(file));
        flip(&later.expect("the last events have a file"), Spot::FirstRows);
    }
    assert!(rebuild_stopped(site, &[])["set_aside"].as_u64() > Some(0));
    let dir = site.dir.clone();
    let listen = Some(site.listen().to_owned());
    let options = NodeOptions { listen, name: Some("site-b".to_owned()), ..NodeOptions::default() };
    cluster.sites[0].start();
    let recovering = NodeProcess::spawn(&dir, &options);

    let peer = &cluster.sites[0];
    let (status, answer) = peer.post("/v1/privacy/erase", &json!({"where": "n:=5", "reason": "test"}).to_string());
    assert_eq!(status, 200, "{answer}");
    let receipts = |site: &Site| {
        let erasures = get(site, "/v1/privacy/erasures");
        let members = erasures["erasures"][0]["members"].as_array().cloned().unwrap_or_default();
        members.iter().filter(|member| member["state"] == "done").count()
    };
    peer.wait("the peer has erased it", |site| receipts(site) >= 1);
    peer.wait("the request has arrived", |site| site.peer("site-b").is_some_and(|it| it["state"] == "in step"));
    // Nothing signals a receipt that is withheld. One that is not takes a fraction of this.
    throughout(Duration::from_secs(3), "the recovering member writes no receipt", || receipts(peer) == 1);

    recovering.stop();
    let accepted = run(&["rebuild", "--accept-loss", "--data-dir", dir.to_str().expect("a plain path")]);
    assert!(String::from_utf8_lossy(&accepted.stderr).contains("saved "), "{accepted:?}");
    let _unsettled = unsettled("the peer cannot catch up with bodies that their author has lost");
    cluster.sites[1].start();
    cluster.sites[0].wait("both have erased it", |site| receipts(site) == 2);
}
