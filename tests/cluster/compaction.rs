//! Tests that headers and control records stop growing, and that compacted logs still serve everyone.

use std::time::Duration;

use serde_json::json;
use vigil_tests::{Cluster, Release, Site, TestClock, releases_are_available, run, throughout};

use crate::pruning::{RETENTION, gauge, pruned_blocks, send_expired, succeeds, vigil};

const DAY: Duration = Duration::from_secs(24 * 60 * 60);
const DAYS_A_STEP: u32 = 5;
/// The blocks of events that each member seals in a step.
const BLOCKS_A_STEP: u64 = 6;
/// About as many as a single node keeps once its upkeep has caught up.
const CONTROL_RECORDS_MIN: u64 = 16;
/// With the settings of [`at_once`], passes are a second apart.
const SEVERAL_PASSES: Duration = Duration::from_secs(4);
const FOR_A_MONTH: &str = "retention: {grace: 0s, logs: {age: 30d}, audit: {age: 30d}, findings: {age: 30d}}\n";

/// Settings with which expired blocks go within seconds.
fn at_once(compaction: &str) -> String {
    format!("{RETENTION}storage: {{compaction: {compaction}, prune_headers_after: 1s}}\n")
}

fn beside(site: &Site, name: &str) -> String {
    site.dir.with_file_name(name).display().to_string()
}

fn control_records(site: &Site, kind: &str) -> usize {
    let answer = site.client().get("/v1/query", &[("q", &format!("control.kind:={kind}")), ("class", "control")]);
    answer.expect("reachable").json()["rows"].as_array().expect("rows").len()
}

/// Returns the number of headers, control records and index partitions.
fn size(site: &Site) -> [u64; 3] {
    let partitions = std::fs::read_dir(site.dir.join("index")).expect("it has an index").count() as u64;
    [gauge(site, "vigil_log_blocks"), gauge(site, "vigil_control_records"), partitions]
}

fn live(cluster: &Cluster, clock: &TestClock, days: u32) {
    for _ in 0..days / DAYS_A_STEP {
        clock.advance(DAY * DAYS_A_STEP);
        for site in cluster.running().flat_map(|site| std::iter::repeat_n(site, BLOCKS_A_STEP as usize)) {
            site.client().ingest(&json!({"message": "sunrise"}).to_string());
        }
        cluster.wait_same_headers();
    }
}

/// Lives through the rest of a year, and checks that no member ends up much larger than it is now. Without compaction,
/// each figure triples.
fn stays_flat(cluster: &Cluster, clock: &TestClock) {
    let before: Vec<_> = cluster.running().map(size).collect();
    live(cluster, clock, 245);
    for (site, mut before) in cluster.running().zip(before) {
        // A node that is some passes behind has yet to write the records of those passes.
        before[1] = before[1].max(CONTROL_RECORDS_MIN);
        let is_flat = |now: &[u64; 3]| now.iter().zip(before).all(|(now, before)| *now <= before * 3 / 2);
        // A busy machine may be some passes behind.
        let after_upkeep = |site: &Site| {
            let now = size(site);
            if !is_flat(&now) {
                live(cluster, clock, DAYS_A_STEP);
            }
            now
        };
        let now = site.wait_for(&format!("it is about as large as {before:?}"), after_upkeep, is_flat);
        eprintln!("day 120: {before:?}; day 365: {now:?}, and {} blocks compacted", pruned_blocks(site));
        succeeds(vigil(site, &["audit", "verify"]));
    }
}

fn is_whole(site: &Site) {
    for class in ["logs", "control"] {
        site.whole_answer("/v1/query", &[("q", "* | stats count() as n"), ("class", class)]);
    }
    succeeds(vigil(site, &["audit", "verify"]));
}

#[test]
fn a_single_node_does_not_grow_in_a_year_and_its_first_proof_still_verifies() {
    let clock = TestClock::start();
    let cluster = Cluster::with_clock(&clock, &[("alone", FOR_A_MONTH)]);
    let site = &cluster.sites[0];
    let [proof, checkpoint] = ["proof", "checkpoint.json"].map(|name| beside(site, name));
    live(&cluster, &clock, 10);
    succeeds(vigil(site, &["audit", "checkpoint"]));
    succeeds(vigil(site, &["audit", "checkpoints", "--export", &checkpoint]));
    let rows = site.client().rows("sunrise");
    let id = rows[0]["_id"].as_str().expect("an id");
    // The node writes checkpoints by itself too, and a proof leads to the earliest unless it is told otherwise.
    let exported = std::fs::read_to_string(&checkpoint).expect("it is exported");
    let exported: serde_json::Value = serde_json::from_str(&exported).expect("it is JSON");
    let blocks = exported["logs"][0]["blocks"].to_string();
    succeeds(vigil(site, &["audit", "prove", id, "--blocks", &blocks, "-o", &proof]));

    live(&cluster, &clock, 110);
    stays_flat(&cluster, &clock);
    succeeds(run(&["audit", "check", &proof, "--checkpoint", &checkpoint]));
    is_whole(site);
}

#[test]
fn a_cluster_does_not_grow_in_a_year_and_takes_back_a_member_that_was_away() {
    let clock = TestClock::start();
    let cold = tempfile::tempdir().expect("a place for tests");
    let archive = json!({"to": format!("file://{}", cold.path().display()), "after": "7d", "keep_local": "14d", "query": "always"});
    let settings = format!("{FOR_A_MONTH}archive: {archive}\n");
    let mut cluster = Cluster::with_clock(&clock, &[]);
    cluster.asks_members = true;
    ["a", "b", "away"].iter().for_each(|name| cluster.join_with_settings(name, &settings));
    cluster.join_restricted("shop", FOR_A_MONTH);
    cluster.place("logs", 2);
    live(&cluster, &clock, 60);
    let agreements = |site: &Site| {
        live(&cluster, &clock, DAYS_A_STEP);
        control_records(site, "compaction.allow")
    };
    cluster.sites[0].wait_equal(4, agreements);
    cluster.sites[2].stop();
    live(&cluster, &clock, 55);
    stays_flat(&cluster, &clock);

    cluster.sites[2].start();
    cluster.join_with_settings("new", &settings);
    live(&cluster, &clock, 15);
    for full_member in [0, 1, 2, 4] {
        is_whole(&cluster.sites[full_member]);
    }
}

/// Sends expired events around one that stays, and waits until most of their blocks are gone.
fn compact_around_a_kept_event(site: &mut Site) {
    send_expired(site, 30);
    site.client().ingest("{\"host\":\"kept\"}\n");
    send_expired(site, 30);
    // After its first mark, a process writes the next one only an hour later.
    site.restart_with_settings(&at_once("auto"));
    site.wait_for("it compacts", pruned_blocks, |pruned| *pruned > 30);
}

#[test]
fn a_compacted_node_exports_admits_and_joins() {
    let mut cluster = Cluster::with_settings(&[("a", &at_once("auto"))]);
    compact_around_a_kept_event(&mut cluster.sites[0]);
    let [archive, events] = ["all.vigil", "all.ndjson"].map(|name| beside(&cluster.sites[0], name));
    // The exit code tells of the expired bodies that are left out.
    cluster.sites[0].wait("an export ends between two passes", |site| {
        vigil(site, &["export", "-o", &archive, "--force"]);
        run(&["export", "host:kept", "--blocks", &archive, "--file", &events, "--force"]).status.success()
    });
    assert_eq!(std::fs::read_to_string(&events).expect("it was written").lines().count(), 1);

    let mut joiner = Cluster::with_settings(&[("b", &at_once("auto"))]);
    compact_around_a_kept_event(&mut joiner.sites[0]);
    joiner.sites[0].join_by(&cluster.sites[0].invite());
    for site in [&cluster.sites[0], &joiner.sites[0]] {
        site.wait_equal(2, |site| site.client().count("host:kept"));
        succeeds(vigil(site, &["audit", "verify"]));
    }

    if releases_are_available() {
        let ticket = cluster.sites[0].invite();
        let outdated = cluster.add("outdated", &[]);
        outdated.use_program(Release::Format8.program());
        outdated.start();
        let (_, answer) = outdated.join(&ticket);
        assert!(answer.to_string().contains("has compacted its logs"), "{answer}");

        cluster.join_released(Release::LAST);
        cluster.sites[2].wait_equal(2, |site| site.client().count("host:kept"));
    }
}

#[test]
fn a_newcomer_gets_the_log_of_a_removed_founder_that_another_member_has_compacted() {
    let mut cluster = Cluster::with_settings(&[("founder", "storage: {compaction: never}"), ("b", &at_once("auto"))]);
    send_expired(&cluster.sites[0], 40);
    cluster.sites[0].client().ingest("{\"host\":\"kept\"}\n");
    cluster.sites[1].wait_equal(1, |site| site.client().count("host:kept"));
    succeeds(vigil(&cluster.sites[1], &["peers", "remove", "founder", "--yes", "--now"]));
    cluster.sites.remove(0).kill();
    cluster.sites[0].wait_for("it compacts", pruned_blocks, |pruned| *pruned > 0);

    cluster.join_with_settings("new", &at_once("auto"));
    cluster.sites[1].wait_equal(1, |site| site.client().count("host:kept"));
    is_whole(&cluster.sites[1]);
}

#[test]
fn an_author_keeps_the_headers_of_events_that_another_member_keeps_longer() {
    let keeps_nothing = "retention: {grace: 0s, logs: {age: 10s}}\nstorage: {prune_headers_after: 1s}\n";
    let keeps_old = at_once("auto").replace("host:kept", "host:old");
    let mut cluster = Cluster::with_settings(&[("author", ""), ("keeper", &keeps_old)]);
    send_expired(&cluster.sites[0], 30);
    cluster.sites[1].wait_equal(30, |site| site.client().count("*"));
    cluster.sites[0].restart_with_settings(keeps_nothing);
    cluster.sites[0].wait_equal(2, |site| control_records(site, "compaction.allow"));
    cluster.sites[0].wait("it marks them", |site| control_records(site, "retention.mark") > 0);
    throughout(SEVERAL_PASSES, "no header goes", || pruned_blocks(&cluster.sites[0]) == 0);
}

#[test]
fn nothing_is_compacted_until_a_member_of_an_earlier_release_is_upgraded_and_agrees() {
    if !releases_are_available() {
        return;
    }
    let mut cluster = Cluster::with_settings(&[("a", &at_once("auto"))]);
    cluster.join_released(Release::Format8);
    send_expired(&cluster.sites[0], 40);
    cluster.sites[0].restart_with_settings(&at_once("auto"));
    let keeps_headers = |site: &Site| {
        site.wait_equal(0, |site| site.client().count("*"));
        throughout(SEVERAL_PASSES, "no header goes", || pruned_blocks(site) == 0);
    };
    keeps_headers(&cluster.sites[0]);

    let upgraded = &mut cluster.sites[1];
    upgraded.stop();
    upgraded.use_program(vigil_tests::vigil_bin());
    upgraded.set("VIGIL_STORAGE__PRUNE_HEADERS_AFTER", "1s");
    upgraded.start();
    keeps_headers(&cluster.sites[0]);

    let upgraded = &mut cluster.sites[1];
    upgraded.stop();
    upgraded.set("VIGIL_STORAGE__COMPACTION", "always");
    upgraded.start();
    cluster.sites[0].wait_for("it compacts", pruned_blocks, |pruned| *pruned > 0);
}
