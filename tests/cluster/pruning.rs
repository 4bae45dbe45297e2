//! Tests of a node that prunes the headers of deleted events.

use std::process::Output;
use std::time::Duration;

use vigil_tests::{Cluster, Site, run, throughout};

use crate::states::has_warning;

pub(crate) const RETENTION: &str =
    "retention: {grace: 0s, logs: {age: 10s}, keep: [{where: 'host:kept', age: 36500d}]}\n";
const PRUNING: &str = "storage: {prune_headers: true, prune_headers_after: 1s, header_copies: 1, compaction: never}\n";
/// The blocks of expired events between two that must stay.
const RUN_BLOCKS: u64 = 80;

pub(crate) fn pruned_blocks(site: &Site) -> u64 {
    gauge(site, "vigil_log_pruned_blocks")
}

pub(crate) fn gauge(site: &Site, name: &str) -> u64 {
    let metrics = site.client().get("/metrics", &[]).expect("reachable").text;
    let value = metrics.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' '));
    value.expect("the metric exists").parse().expect("a number")
}

/// Sends expired events, each in a block of its own.
pub(crate) fn send_expired(site: &Site, blocks: u64) {
    for n in 0..blocks {
        site.client().ingest(&format!("{{\"time\":\"2025-01-01T00:00:00Z\",\"host\":\"old\",\"n\":{n}}}\n"));
    }
}

pub(crate) fn vigil(site: &Site, arguments: &[&str]) -> Output {
    run(&[arguments, &["--url", &site.node().url]].concat())
}

#[track_caller]
pub(crate) fn succeeds(output: Output) {
    assert!(output.status.success(), "{output:?}");
}

#[test]
fn live_events_are_still_proved_verified_and_replicated() {
    let mut cluster = Cluster::with_settings(&[("keeper", ""), ("small", PRUNING)]);
    let [proof, checkpoint, archive] =
        ["proof", "checkpoint.json", "all.vigil"].map(|name| cluster.sites[0].dir.with_file_name(name));
    let [proof, checkpoint, archive] = [&proof, &checkpoint, &archive].map(|path| path.to_str().expect("a plain path"));
    let small = &cluster.sites[1];
    send_expired(small, RUN_BLOCKS);
    small.client().ingest("{\"host\":\"kept\"}\n");
    send_expired(small, RUN_BLOCKS);
    succeeds(vigil(small, &["audit", "checkpoint"]));
    succeeds(vigil(small, &["audit", "checkpoints", "--export", checkpoint]));
    send_expired(small, RUN_BLOCKS);
    cluster.wait_in_step();
    assert_eq!(pruned_blocks(small), 0, "nothing is deleted yet");

    cluster.sites[1].restart_with_settings(&format!("{PRUNING}{RETENTION}"));
    // The node's own records fall anywhere, and each can cut off a piece that is too short for a summary.
    cluster.sites[1].wait_for("all three runs are pruned", pruned_blocks, |pruned| *pruned > 2 * RUN_BLOCKS);
    assert_eq!(pruned_blocks(&cluster.sites[0]), 0);

    // The index and the proofs' caches start empty.
    cluster.sites[1].stop();
    let dir = cluster.sites[1].dir.clone();
    succeeds(run(&["audit", "verify", "--data-dir", &dir.to_string_lossy(), "--checkpoint", checkpoint]));
    std::fs::remove_dir_all(dir.join("index")).expect("it has an index");
    cluster.sites[1].start();
    let small = &cluster.sites[1];
    small.node().wait_indexed();
    let rows = small.wait_for("one event is left", |small| small.client().rows("*"), |rows| rows.len() == 1);
    succeeds(vigil(small, &["audit", "prove", rows[0]["_id"].as_str().expect("a row has an id"), "-o", proof]));
    succeeds(run(&["audit", "check", proof, "--checkpoint", checkpoint]));
    succeeds(vigil(small, &["audit", "verify"]));

    for refused in [vigil(small, &["invite"]), vigil(small, &["export", "-o", archive])] {
        let message = String::from_utf8_lossy(&refused.stderr);
        assert!(!refused.status.success() && message.contains("keeps all headers"), "{refused:?}");
    }
    cluster.join_with_settings("late", "");
    cluster.wait_same_headers();
    cluster.sites[2].wait("the live event arrives", |site| site.client().count("host:kept") == 1);
}

#[test]
fn no_header_goes_unless_a_member_keeps_it() {
    let settings = format!("{PRUNING}{RETENTION}");
    let mut cluster = Cluster::with_settings(&[("a", ""), ("b", &settings)]);
    cluster.sites[0].restart_with_settings(&settings);
    for site in &cluster.sites {
        site.wait("it knows that the other one prunes too", |site| {
            has_warning(site, "storage.prune_headers has no effect")
        });
        send_expired(site, 40);
    }
    cluster.sites.iter().for_each(|site| site.wait("all has expired", |site| site.client().count("*") == 0));
    // Long enough for two passes.
    throughout(Duration::from_secs(3), "no header goes", || cluster.sites.iter().all(|site| pruned_blocks(site) == 0));
}
