//! Tests that merging bodies into packs changes nothing for queries, evidence, erasures, peers and exports.

use std::path::PathBuf;

use serde_json::{Value, json};
use vigil_tests::{Cluster, NodeOptions, Site, files_with, run, unsettled};

use crate::archive::{export, imported};
use crate::events;
use crate::states::first_erasure_state;

const ROUNDS: u64 = 3;
/// Events of a round: 20 requests of 5, then one of 1,500.
const ROUND: u64 = 1_600;
const EVENTS: u64 = ROUNDS * ROUND;
/// The host of a few events in each large request.
const SECRET_HOST: &str = "qzvakbwxjyct";
const BY_HOST: &str = "* | stats by (host) count() as events, sum(n) as total | sort by host";
const QUERIES: [&str; 6] =
    ["*", BY_HOST, "\"took 14 ms\"", "host:web-3 n:>1000", "message:~\"took 9[0-9]7\"", "*eques* | limit 7"];

/// Ingests bodies that are stored as rows and bodies that are stored as columns.
fn fill(site: &Site) {
    let client = site.client();
    for first in (0..ROUNDS).map(|round| round * ROUND) {
        for n in 0..20 {
            client.ingest(&events(first + 5 * n..first + 5 * (n + 1), &format!("web-{}", n % 4)));
        }
        let large = [(100..500, "db"), (500..510, SECRET_HOST), (510..ROUND, "db")];
        client.ingest(&large.map(|(part, host)| events(first + part.start..first + part.end, host)).concat());
    }
    site.node().wait_indexed();
    assert_eq!(client.count("*"), EVENTS);
    assert!(rows_outside_columns(site) > 0, "nothing is merged yet");
}

/// Restarts the site with merging. Only then is everything ingested merged in one pass, into the same pack.
fn start_merging(site: &mut Site) {
    site.stop();
    NodeOptions::merging().environment.iter().for_each(|(name, value)| site.set(name, value));
    site.start();
}

/// Merging must come to an end, with all small bodies in packs.
fn assert_packed(site: &Site) {
    site.node().wait_merged();
    site.node().wait_indexed();
    assert_eq!(rows_outside_columns(site), 0, "the small bodies are in packs");
}

fn rows_outside_columns(site: &Site) -> u64 {
    let answer = site.client().get("/v1/query", &[("q", BY_HOST)]).expect("reachable").json();
    answer["stats"]["rows_read"].as_u64().expect("a number")
}

/// Fills the site and merges. Returns the answers from before merging.
fn fill_and_merge(site: &mut Site) -> Answers {
    fill(site);
    let before = answers(site);
    start_merging(site);
    assert_packed(site);
    before
}

type Answers = [Vec<Value>; QUERIES.len()];

fn answers(site: &Site) -> Answers {
    QUERIES.map(|query| site.client().rows(query))
}

fn assert_answers(site: &Site, expected: &Answers, when: &str) {
    for ((query, rows), expected) in QUERIES.iter().zip(answers(site)).zip(expected) {
        assert!(!expected.is_empty(), "{query} finds something");
        assert!(rows == *expected, "{when}: {query}: {} rows differ from the {} expected", rows.len(), expected.len());
    }
}

/// Verifies the whole log, and proves the events with these numbers.
fn assert_verified(site: &Site, numbers: &[u64]) {
    let succeeds = |arguments: &[&str]| {
        let output = run(arguments);
        assert!(output.status.success(), "{arguments:?}: {output:?}");
    };
    let url = &site.node().url;
    succeeds(&["audit", "verify", "--url", url]);
    let place = tempfile::tempdir().expect("a place for tests");
    for n in numbers {
        let proof = place.path().join(n.to_string()).to_string_lossy().into_owned();
        let rows = site.client().rows(&format!("n:={n}"));
        succeeds(&["audit", "prove", rows[0]["_id"].as_str().expect("a row has an id"), "-o", &proof, "--url", url]);
        succeeds(&["audit", "check", &proof]);
        assert!(std::fs::read_to_string(&proof).expect("text").contains(&format!("request {n} took")));
    }
}

#[test]
fn answers_and_proofs_survive_merging_and_crashes() {
    let mut cluster = Cluster::apart(1, &[]);
    let site = &mut cluster.sites[0];
    fill(site);
    let before = answers(site);
    let _unsettled = unsettled("it is queried and killed while it merges");
    start_merging(site);
    assert_answers(site, &before, "while merging");
    site.kill();
    site.start();
    assert_packed(site);
    assert_answers(site, &before, "after merging");

    site.kill();
    site.start();
    assert_answers(site, &before, "after a crash");
    assert_verified(site, &[0, ROUND + 42, EVENTS - 1]);

    site.kill();
    std::fs::remove_dir_all(site.dir.join("index")).expect("the index is there");
    site.start();
    assert_packed(site);
    assert_answers(site, &before, "from an index that was built from packs");
}

#[test]
fn an_erasure_inside_a_pack_removes_its_events_and_no_others() {
    let mut cluster = Cluster::apart(1, &[]);
    let site = &mut cluster.sites[0];
    let [mut others, ..] = fill_and_merge(site);
    others.retain(|row| row["host"] != SECRET_HOST);
    assert!(!files_with(&site.dir, SECRET_HOST).is_empty(), "else this test could not fail");

    let wanted = json!({ "where": format!("host:{SECRET_HOST}"), "reason": "request 17", "no_late": true });
    let (status, answer) = site.post("/v1/privacy/erase", &wanted.to_string());
    assert_eq!((status, answer["events"].as_u64()), (200, Some(10 * ROUNDS)), "{answer}");
    site.wait_equal("done", first_erasure_state);
    assert_eq!(files_with(&site.dir, SECRET_HOST), Vec::<PathBuf>::new());
    assert!(site.client().rows("*") == others);

    site.kill();
    site.start();
    site.node().wait_merged();
    assert!(site.client().rows("*") == others, "after a crash");
    // Events of the same body as erased ones, and of the bodies before and after it.
    assert_verified(site, &[99, 499, ROUND - 1]);
}

#[test]
fn a_new_peer_receives_everything_from_packs() {
    let mut cluster = Cluster::apart(2, &[]);
    let before = fill_and_merge(&mut cluster.sites[0]);
    cluster.sites[1].join_by(&cluster.sites[0].invite());
    cluster.wait_in_step();
    let peer = &mut cluster.sites[1];
    assert_answers(peer, &before, "as received");
    start_merging(peer);
    peer.node().wait_merged();
    assert_answers(peer, &before, "after the peer has merged");
    assert_verified(peer, &[ROUND + 42]);
}

#[test]
fn an_export_of_packs_can_be_imported() {
    let mut cluster = Cluster::start(2);
    cluster.wait_in_step();
    cluster.sites[1].stop();
    let before = fill_and_merge(&mut cluster.sites[0]);
    let file = cluster.sites[0].dir.with_file_name("all.vigil");
    export(&cluster.sites[0], &file, &[]);
    cluster.sites[0].stop();

    cluster.sites[1].start();
    let site = &cluster.sites[1];
    assert_eq!(site.client().count("*"), 0);
    imported(site, &file);
    assert_answers(site, &before, "as imported");
}
