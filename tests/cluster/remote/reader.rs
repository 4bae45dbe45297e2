//! Tests that labels, forwarders, subscriptions, tails, proofs and archives get events that are not on their node's disk.

use std::collections::BTreeSet;
use std::path::Path;

use serde_json::{Value, json};
use vigil_tests::{Cluster, Receiver, Site, dated_events, run};

use super::tails::{first_cursor, tail_of};
use super::{EDGE, ask, assert_all_count, events, get};
use crate::archive::export;
use crate::states::events_here;

const RULE: &str = "id: down\ntitle: Host is down\nquery: case:=down\ngroup-by: host\nwindow: 1h\nwhen: count >= 1\n";

fn cold_storage(folder: &Path) -> String {
    format!("archive: {{to: 'file://{}', after: 1s, keep_local: 1s}}\n", folder.display())
}

fn enable_rule(cluster: &Cluster) {
    let request = json!({"rules": [{"text": RULE}], "activate": true});
    assert_eq!(cluster.sites[0].post("/v1/rules", &request.to_string()).0, 200);
    let set = cluster.sites[0].rule_set();
    cluster.running().for_each(|site| site.wait("the rule is in force", |site| site.rule_set() == set));
}

fn report_down(site: &Site, host: &str) {
    site.client().ingest(&format!("{}\n", json!({"case": "down", "host": host})));
}

/// Returns the host and the state of each incident of the rule.
fn incidents(site: &Site) -> BTreeSet<String> {
    let answer = get(site, "/v1/incidents", &[("rule", "down"), ("since", "1d")]);
    let describe = |it: &Value| {
        format!("{} {}", it["labels"]["host"].as_str().unwrap_or("?"), it["state"].as_str().expect("a text"))
    };
    answer["incidents"].as_array().expect("a list").iter().map(describe).collect()
}

/// Subscribes from the start, and returns the numbers of that many events.
fn subscribed(site: &Site, count: usize) -> BTreeSet<u64> {
    let (limit, url) = (count.to_string(), &site.node().url);
    let output = run(&["subscribe", "all", "* | fields n", "--from-start", "--json", "--limit", &limit, "--url", url]);
    assert_eq!(output.status.code(), Some(0), "{}", String::from_utf8_lossy(&output.stderr));
    let number = |line| serde_json::from_str::<Value>(line).expect("JSON")["n"].as_u64().expect("a number");
    String::from_utf8(output.stdout).expect("UTF-8").lines().map(number).collect()
}

fn first_id(site: &Site) -> String {
    ask(site, "n:=0")["rows"][0]["_id"].as_str().expect("the event is found").to_owned()
}

#[track_caller]
fn assert_proves(site: &Site, id: &str) {
    let proof = site.client().get(&format!("/v1/audit/proof/{id}"), &[]).expect("reachable");
    assert_eq!(proof.status, 200, "{}", proof.text);
    let file = tempfile::NamedTempFile::new().expect("a place for tests");
    std::fs::write(file.path(), &proof.text).expect("writable");
    let checked = run(&["audit", "check", &file.path().to_string_lossy()]);
    let said = [checked.stdout, checked.stderr].concat();
    assert!(String::from_utf8_lossy(&said).contains(id), "{}", String::from_utf8_lossy(&said));
    assert_eq!(get(site, &format!("/v1/events/{id}/provenance"), &[])["verified"], true);
}

#[test]
fn labels_routes_and_silences_are_the_same_on_every_placed_member() {
    let (everything, databases) = (Receiver::start(), Receiver::start());
    let settings = json!({"alerts": {
        "receivers": {"ops": {"webhook": everything.url}, "dba": {"webhook": databases.url}},
        "route": {
            "receiver": "ops", "group_by": "incident", "group_wait": "0s",
            "routes": [{"match": ["host=~db-.*"], "receiver": "dba"}],
        },
    }})
    .to_string();
    let mut cluster = Cluster::asking_members(&["a", "b", "c", "d"].map(|name| (name, settings.as_str())));
    cluster.place("logs", 2);
    enable_rule(&cluster);
    let silence = json!({"tests": ["host=~muted-.*"], "until": "now+1h", "comment": "planned work"});
    assert_eq!(cluster.sites[0].post("/v1/silences", &silence.to_string()).0, 200);
    cluster.wait_same_headers();

    let mut expected = BTreeSet::new();
    for (n, site) in cluster.sites.iter().enumerate() {
        report_down(site, &format!("muted-{n}"));
        report_down(site, &format!("db-{n}"));
        expected.extend([format!("muted-{n} silenced"), format!("db-{n} open")]);
    }
    cluster.running().for_each(|site| site.wait_equal(expected.clone(), incidents));
    let is_paged = |n| databases.got().iter().any(|page| page.to_string().contains(&format!("db-{n}")));
    cluster.sites[0].wait("the four databases are paged", |_| (0..4).all(is_paged));

    cluster.sites[3].stop();
    cluster.sites[3].start();
    cluster.sites[3].wait_equal(expected, incidents);
    let misrouted: Vec<Value> =
        everything.got().into_iter().filter(|it| it.to_string().contains("Host is down")).collect();
    assert_eq!(misrouted, Vec::<Value>::new());
}

#[test]
fn an_incident_keeps_its_labels_while_the_holder_of_its_events_is_away() {
    let mut cluster = Cluster::asking_members(&[("full", ""), ("edge", EDGE)]);
    enable_rule(&cluster);
    report_down(&cluster.sites[0], "db-1");
    let labelled = BTreeSet::from(["db-1 open".to_owned()]);
    cluster.sites[1].wait_equal(labelled.clone(), incidents);

    cluster.sites.iter_mut().for_each(|site| drop(site.stop()));
    cluster.sites[1].start();
    assert_eq!(incidents(&cluster.sites[1]), labelled);
}

#[test]
fn a_forwarder_sends_the_events_that_moved_to_cold_storage_while_its_target_was_down() {
    let place = tempfile::tempdir().unwrap();
    let mut target = Site::new(place.path().join("target"), "target", &[]);
    let forwarder = format!("forwarders: {{out: {{to: hec, url: 'http://{}', from_start: true}}}}", target.http());
    let cold = tempfile::tempdir().unwrap();
    let cluster = Cluster::asking_members(&[("source", &(cold_storage(cold.path()) + &forwarder))]);
    let source = &cluster.sites[0];
    (0..4).for_each(|_| drop(source.client().ingest(&dated_events(0..500, "cold", 0))));
    source.wait_equal(0, events_here);

    target.start();
    target.wait_equal(2_000, |target| target.client().count("*"));
    assert_eq!(get(source, "/v1/forwarders", &[])["forwarders"][0]["lost"], 0);
}

#[test]
fn events_in_the_cold_storage_of_another_member_are_delivered_and_proved() {
    let place = tempfile::tempdir().unwrap();
    let mut cluster = Cluster::asking_members(&[("full", ""), ("edge", EDGE)]);
    let cursor = first_cursor(&cluster.sites[1]);
    cluster.sites[0].client().ingest(&events(0..40));
    assert_all_count(&cluster, 40);
    let id = first_id(&cluster.sites[1]);
    cluster.sites[0].restart_with_settings(&cold_storage(place.path()));
    cluster.sites[0].wait_equal(0, events_here);
    cluster.wait_same_headers();

    let edge = &cluster.sites[1];
    assert_eq!(subscribed(edge, 40), (0..40).collect());
    assert_eq!(get(edge, &format!("/v1/events/{id}"), &[])["n"], 0);
    cluster.running().for_each(|site| assert_proves(site, &id));
    let resumed = tail_of(edge, "*", &format!("cursor={cursor}")).filter_map(|line| line["n"].as_u64());
    assert_eq!(resumed.take(40).collect::<Vec<_>>(), Vec::from_iter(0..40));
}

#[test]
fn a_node_without_bodies_proves_and_exports_them_and_says_when_it_cannot() {
    let place = tempfile::tempdir().unwrap();
    let mut cluster = Cluster::asking_members(&[("full", ""), ("edge", EDGE)]);
    cluster.sites[0].client().ingest(&events(0..40));
    assert_all_count(&cluster, 40);
    let edge = &cluster.sites[1];
    let id = first_id(edge);
    assert_proves(edge, &id);

    let archive = place.path().join("all.vigil");
    let rows = place.path().join("all.ndjson");
    export(edge, &archive, &["--class", "logs"]);
    let converted = run(&["export", "--blocks", &archive.to_string_lossy(), "--file", &rows.to_string_lossy()]);
    assert_eq!(converted.status.code(), Some(0), "{}", String::from_utf8_lossy(&converted.stderr));
    assert_eq!(std::fs::read_to_string(rows).unwrap().lines().count(), 40);

    cluster.sites[0].stop();
    let look_up = |edge: &Site| edge.client().get(&format!("/v1/events/{id}"), &[]).unwrap();
    let answer = cluster.sites[1].wait_for("the holder is gone", look_up, |answer| answer.status == 404);
    assert!(answer.text.contains("cannot be reached for now"), "{}", answer.text);
}

#[test]
fn a_lookup_and_a_resumed_tail_say_that_events_have_expired() {
    let mut cluster = Cluster::asking_members(&[("alone", "")]);
    let site = &mut cluster.sites[0];
    let cursor = first_cursor(site);
    site.client().ingest(&events(0..8));
    let id = first_id(site);
    site.restart_with_settings("retention: {grace: 0s, logs: {age: 1d}}");
    site.wait_equal(0, events_here);

    let answer = site.client().get(&format!("/v1/events/{id}"), &[]).unwrap();
    assert!(answer.status == 404 && answer.text.contains("retention has deleted it"), "{answer:?}");
    let skipped = tail_of(site, "*", &format!("cursor={cursor}")).find_map(|line| line["_skipped"].as_u64());
    assert_eq!(skipped, Some(8));
}
