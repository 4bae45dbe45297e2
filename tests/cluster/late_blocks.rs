//! Tests of the events that a removed member had sent to others than its remover, and of what it takes afterwards.

use serde_json::{Value, json};
use vigil_tests::{Cluster, Release, Site, files_with, releases_are_available, run, unsettled};

use crate::events;
use crate::states::first_erasure;

const EVENTS: u64 = 100;
const A: usize = 0;
const B: usize = 1;
const C: usize = 2;

/// Stops site-a, and lets site-c `act`. Once site-b has all of that, both stop, and site-a runs alone.
fn unseen_by_a(cluster: &mut Cluster, act: impl FnOnce(&Cluster)) {
    cluster.wait_in_step();
    cluster.sites[A].stop();
    act(cluster);
    cluster.wait_in_step();
    cluster.sites[C].kill();
    cluster.sites[B].stop();
    cluster.sites[A].start();
}

fn with_late_events(mut cluster: Cluster) -> Cluster {
    unseen_by_a(&mut cluster, |cluster| drop(cluster.sites[C].client().ingest(&events(0..EVENTS, "c"))));
    cluster
}

/// Removes site-c on site-a, and returns what the command says.
fn remove_c(cluster: &Cluster, options: &[&str]) -> String {
    let url = &cluster.sites[A].node().url;
    let removed = run(&[&["peers", "remove", "site-c", "-y", "--url", url], options].concat());
    let said = String::from_utf8_lossy(&removed.stderr).into_owned();
    assert!(removed.status.success(), "{said}");
    said
}

/// Starts a site, and returns while the members may still lack each other's blocks.
fn start_unsettled(site: &mut Site) {
    let _unsettled = unsettled("an answer must not call itself complete before the late events count");
    site.start();
}

/// Returns the number of site-c's events in the first answer that calls itself complete.
fn complete_count(site: &Site) -> Value {
    site.whole_answer("/v1/query", &[("q", "host:c | stats count() as n")])["rows"][0]["n"].clone()
}

fn control_records(site: &Site, filter: &str) -> usize {
    let answer = site.client().get("/v1/query", &[("q", filter), ("class", "control")]).expect("reachable");
    answer.json()["rows"].as_array().map_or(0, Vec::len)
}

fn erase(site: &Site, filter: &str) {
    let (status, answer) = site.post("/v1/privacy/erase", &json!({"where": filter, "reason": "test"}).to_string());
    assert_eq!(status, 200, "{answer}");
}

#[track_caller]
fn assert_erased(site: &Site, events: u64) {
    let done = site.wait_for("the erasure is done", first_erasure, |erasure| erasure["state"] == "done");
    assert_eq!(done["events"], events, "{done}");
}

#[test]
fn events_that_another_member_holds_outlast_the_removal_but_changes_do_not() {
    let mut cluster = Cluster::start(3);
    unseen_by_a(&mut cluster, |cluster| {
        cluster.sites[C].client().ingest(&events(0..EVENTS, "c"));
        assert_eq!(cluster.sites[C].post("/v1/peers/site-b/rename", r#"{"name":"renamed"}"#).0, 200);
    });
    remove_c(&cluster, &[]);
    start_unsettled(&mut cluster.sites[B]);
    assert_eq!(complete_count(&cluster.sites[A]), EVENTS);
    cluster.wait_in_step();
    assert!(cluster.running().all(|site| site.peer("site-b").is_some()), "the new name is void");

    cluster.sites[A].stop();
    cluster.sites[A].start();
    erase(&cluster.sites[A], "host:c");
    assert_erased(&cluster.sites[A], EVENTS);
    cluster.running().for_each(|site| assert_eq!(complete_count(site), 0));
}

#[test]
fn kept_events_outlast_the_member_that_had_them_and_reach_a_new_one() {
    let mut cluster = with_late_events(Cluster::start(3));
    remove_c(&cluster, &["--now"]);
    start_unsettled(&mut cluster.sites[B]);
    assert_eq!(complete_count(&cluster.sites[A]), EVENTS);
    cluster.sites[B].kill();
    assert_eq!(cluster.sites[A].delete("/v1/peers/site-b?now=true").0, 200);
    cluster.add("site-d", &[]).start();
    let _unsettled = unsettled("the new member is asked while it catches up");
    cluster.sites[3].join_by(&cluster.sites[A].invite());
    assert_eq!(complete_count(&cluster.sites[3]), EVENTS);
}

#[test]
fn an_erasure_made_before_the_holder_returns_reaches_the_kept_events() {
    let mut cluster = with_late_events(Cluster::start(3));
    remove_c(&cluster, &["--now"]);
    erase(&cluster.sites[A], "host:c");
    cluster.sites[B].start();
    assert_erased(&cluster.sites[A], EVENTS);
    cluster.running().for_each(|site| assert_eq!(complete_count(site), 0));
}

#[test]
fn late_events_of_a_stolen_key_are_hidden_everywhere_and_can_be_erased() {
    let mut cluster = with_late_events(Cluster::start(3));
    let said = remove_c(&cluster, &["--stolen"]);
    assert!(said.contains("hidden on every member"), "{said}");
    start_unsettled(&mut cluster.sites[B]);
    assert_eq!(complete_count(&cluster.sites[A]), 0);
    cluster.wait_in_step();
    assert_eq!(complete_count(&cluster.sites[B]), 0);

    erase(&cluster.sites[A], "host:c");
    assert_erased(&cluster.sites[A], EVENTS);
    assert_eq!(files_with(&cluster.sites[B].dir, "request 77 took"), Vec::<std::path::PathBuf>::new());
}

#[test]
fn a_key_can_be_marked_as_stolen_after_its_removal() {
    let mut cluster = with_late_events(Cluster::start(3));
    remove_c(&cluster, &["--now"]);
    start_unsettled(&mut cluster.sites[B]);
    assert_eq!(complete_count(&cluster.sites[A]), EVENTS);
    let row = cluster.sites[A].whole_answer("/v1/query", &[("q", "host:c")])["rows"][0].clone();
    let path = format!("/v1/events/{}", row["_id"].as_str().expect("an id"));
    let lookup = |site: &Site| site.client().get(&path, &[]).expect("reachable").status;
    assert_eq!(lookup(&cluster.sites[B]), 200);

    remove_c(&cluster, &["--stolen"]);
    cluster.wait_in_step();
    cluster.running().for_each(|site| assert_eq!((complete_count(site), lookup(site)), (json!(0), 404)));
}

#[test]
fn late_events_of_a_stolen_key_leave_no_open_incident() {
    let rule = "id: busy\ntitle: Busy\nquery: host:c\nwindow: 1h\nwhen: count >= 1\n";
    let has_open_incident = |site: &Site| {
        let answer = site.client().get("/v1/incidents", &[("rule", "busy")]).expect("reachable").json();
        answer["incidents"].as_array().map(|incidents| incidents.iter().any(|it| it["state"] != "resolved"))
    };
    let mut cluster = Cluster::start(3);
    let request = json!({"rules": [{"text": rule}], "activate": true});
    assert_eq!(cluster.sites[C].post("/v1/rules", &request.to_string()).0, 200);
    unseen_by_a(&mut cluster, |cluster| {
        cluster.sites[C].client().ingest("{\"host\": \"c\"}\n");
        cluster.sites[B].wait("the incident opens", |site| has_open_incident(site) == Some(true));
    });
    remove_c(&cluster, &["--stolen"]);
    cluster.sites[B].start();
    cluster.wait_in_step();
    cluster
        .running()
        .for_each(|site| site.wait("the incident has ended", |site| has_open_incident(site) == Some(false)));
}

#[test]
fn a_removal_by_a_release_without_late_blocks_converges_with_the_upgrade() {
    if releases_are_available() {
        upgrade_after_a_removal_by(Release::Format8);
    }
}

#[test]
fn a_removal_by_the_last_release_converges_with_the_upgrade() {
    if releases_are_available() {
        upgrade_after_a_removal_by(Release::LAST);
    }
}

fn upgrade_after_a_removal_by(release: Release) {
    let mut cluster = Cluster::apart(0, &[]);
    for name in ["site-a", "site-b", "site-c"] {
        let site = cluster.add(name, &[]);
        site.use_program(release.program());
        site.start();
    }
    cluster.sites[B].join_by(&cluster.sites[A].invite());
    cluster.sites[C].join_by(&cluster.sites[A].invite());
    let mut cluster = with_late_events(cluster);
    remove_c(&cluster, &["--now"]);

    // The release goes on replicating with a member that counts more than its removal did.
    cluster.sites[B].use_program(vigil_tests::vigil_bin());
    cluster.sites[B].start();
    let statements = |site: &Site| control_records(site, r#"control.kind:="member.stored""#);
    // A release that knows late blocks may state that it holds them too.
    let stating_members = if release == Release::Format8 { 1..=1 } else { 1..=2 };
    cluster.sites[B].wait_for("it states what it holds", statements, |count| stating_members.contains(count));
    cluster.sites[B].client().ingest(&events(0..5, "b"));
    cluster.sites[A].wait_equal(5, |site| site.client().count("host:b"));
    assert_eq!(complete_count(&cluster.sites[B]), EVENTS);

    cluster.sites[A].stop();
    cluster.sites[A].use_program(vigil_tests::vigil_bin());
    start_unsettled(&mut cluster.sites[A]);
    assert_eq!(complete_count(&cluster.sites[A]), EVENTS);
    cluster.wait_in_step();
}

#[test]
fn a_node_that_hears_of_its_removal_refuses_events() {
    let mut cluster = with_late_events(Cluster::start(3));
    remove_c(&cluster, &["--now"]);
    cluster.sites[C].spawn();
    let site = &cluster.sites[C];
    site.wait("it has heard", |site| {
        site.client().get("/v1/status", &[]).is_ok_and(|status| status.text.contains("this node was removed"))
    });
    let (status, refusal) = site.post("/v1/ingest", r#"{"message":"for nobody"}"#);
    assert!(status == 503 && refusal.to_string().contains("site-a reports"), "{status} {refusal}");
    assert_eq!(site.client().count("host:c"), EVENTS, "its events can still be exported");
}

#[test]
fn bodies_that_arrive_before_their_erasure_accuse_nobody() {
    let mut cluster = Cluster::start(3);
    cluster.wait_in_step();
    cluster.sites[C].stop();
    cluster.sites[B].client().ingest(&events(0..EVENTS, "b"));
    // The request is then in a log that site-c can only fetch after the others.
    cluster.add("site-d", &[]).start();
    cluster.sites[3].join_by(&cluster.sites[A].invite());
    cluster.wait_in_step();
    erase(&cluster.sites[3], "host:b n:=7");
    cluster.sites[B].wait_equal(EVENTS - 1, |site| site.client().count("host:b"));
    cluster.wait_in_step();
    cluster.sites[C].start();
    let site = &cluster.sites[C];
    site.wait_equal(EVENTS - 1, |site| site.client().count("host:b"));
    for peer in ["site-a", "site-b", "site-d"] {
        assert_eq!(site.peer(peer).expect("a member")["faults"], json!({}), "{peer}");
    }
}

#[test]
fn holes_that_no_valid_erasure_explains_are_reported_until_one_does() {
    let mut cluster = Cluster::start(3);
    let mut id = Value::Null;
    unseen_by_a(&mut cluster, |cluster| {
        cluster.sites[B].client().ingest(&events(0..EVENTS, "b"));
        cluster.wait_in_step();
        id = cluster.sites[B].client().rows("host:b n:=7")[0]["_id"].clone();
        erase(&cluster.sites[C], "host:b n:=7");
        let receipts = |site: &Site| control_records(site, "control.destroyed:=1");
        cluster.sites[B].wait_equal(2, receipts);
    });
    remove_c(&cluster, &["--stolen"]);
    let _unsettled = unsettled("site-a refuses the bodies with holes, and so stays behind");
    cluster.sites[B].start();
    let site = &cluster.sites[A];
    site.wait_for("doctor warns", |site| site.doctor("peers"), |it| it.to_string().contains("no valid erasure names"));

    let (status, answer) = site.post("/v1/privacy/erase", &json!({"ids": [id], "reason": "test"}).to_string());
    assert_eq!(status, 200, "{answer}");
    site.wait_equal(json!({}), |site| site.peer("site-b").expect("a member")["faults"].clone());
}
