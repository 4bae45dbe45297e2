//! Tests remote queries while holders are lost, frozen or of an earlier release, and while bodies move.

use std::process::Command;

use serde_json::{Value, json};
use vigil_tests::{Cluster, Release, Site, dated_events, releases_are_available};

use super::{COUNT, EDGE, ask, assert_all_count, count, events, metric, send_in_turns, whole, without_holder};
use crate::damaged_files::{Spot, command, files_of, flip, ingest, stop_flushed};
use crate::states::events_here;

pub(crate) fn signal(site: &Site, name: &str) {
    let status = Command::new("kill").args([name, &site.node().pid().to_string()]).status();
    assert!(status.expect("kill exists").success());
}

/// Stops a process, and waits until all its threads have noticed.
pub(crate) fn freeze(site: &Site) {
    signal(site, "-STOP");
    let is_stopped = |thread: std::fs::DirEntry| {
        std::fs::read_to_string(thread.path().join("status")).is_ok_and(|status| status.contains("State:\tT"))
    };
    let threads = || std::fs::read_dir(format!("/proc/{}/task", site.node().pid())).into_iter().flatten().flatten();
    site.wait("it is frozen", |_| threads().all(is_stopped));
}

/// Returns the first answer with these rows. Any other one on the way must admit a gap.
#[track_caller]
fn assert_rows(site: &Site, query: &str, rows: &Value) -> Value {
    let has_rows = |answer: &Value| {
        assert!(answer["rows"] == *rows || answer["complete"] == false, "{answer}");
        answer["rows"] == *rows && without_holder(answer).is_empty()
    };
    site.wait_for("a holder answers", |site| ask(site, query), has_rows)
}

/// Returns the index of the site that an edge node asks first, of `one` and `two`.
fn preferred_holder(edge: &Site) -> usize {
    usize::from(whole(edge, COUNT)["answered_by"][1] == "two")
}

fn reason(missing: &Value) -> &str {
    missing["reason"].as_str().expect("a reason")
}

#[test]
fn one_holder_is_enough_and_without_any_the_answer_names_the_blocks() {
    let edge_settings = format!("{EDGE}query: {{holder_timeout: 200ms}}\n");
    let mut cluster = Cluster::asking_members(&[("one", ""), ("two", ""), ("edge", &edge_settings)]);
    send_in_turns(&[&cluster.sites[0], &cluster.sites[1]], 0..400);
    cluster.sites[2].client().ingest(&events(400..410));
    assert_all_count(&cluster, 410);
    cluster.sites[..2].iter().for_each(|site| site.wait_equal(410, events_here));
    let query = "* | stats count() as n, sum(took) as took by (host)";
    let expected = whole(&cluster.sites[0], query)["rows"].take();

    let edge = &cluster.sites[2];
    let preferred = preferred_holder(edge);
    freeze(&cluster.sites[preferred]);
    let answer = assert_rows(edge, query, &expected);
    signal(&cluster.sites[preferred], "-CONT");
    assert_eq!(answer["answered_by"], json!(["edge", (["two", "one"][preferred])]));
    assert_all_count(&cluster, 410);

    // The lost member may have sealed events that nobody has, so the answer names it, as that of a full replica does.
    cluster.sites[0].kill();
    cluster.sites[2].wait("it is missed", |edge| {
        let answer = assert_rows(edge, query, &expected);
        answer["missing"].as_array().into_iter().flatten().any(|it| it["node"] == "one" && it["kind"] == "offline")
    });

    cluster.sites[1].kill();
    let edge = &cluster.sites[2];
    let answer = count(edge);
    assert_eq!((&answer["rows"][0]["n"], &answer["complete"]), (&json!(10), &json!(false)));
    let missing = without_holder(&answer);
    assert_eq!(missing.iter().map(|it| it["behind_events"].as_u64()).collect::<Vec<_>>(), [Some(200); 2], "{answer}");
    assert!(missing.iter().all(|it| reason(it).contains("its logs in blocks ") && reason(it).contains(" of log ")));
    assert!(without_holder(&ask(edge, "_time:>=2026-01-01T00:06:40Z")).is_empty(), "the headers rule them out");
    assert!(metric(edge, "vigil_remote_unanswered_total") > 0);
}

#[test]
fn with_two_copies_every_member_answers_for_all_until_both_holders_are_lost() {
    let mut cluster = Cluster::asking_members(&[("a", ""), ("b", ""), ("c", ""), ("d", "")]);
    send_in_turns(&cluster.sites.iter().collect::<Vec<_>>(), 0..400);
    assert_all_count(&cluster, 400);
    cluster.place("logs", 2);
    send_in_turns(&cluster.sites.iter().collect::<Vec<_>>(), 400..800);
    assert_all_count(&cluster, 800);
    let total = |cluster: &Cluster| cluster.sites.iter().map(|site| site.records_here("logs")).sum::<u64>();
    cluster.sites[0].wait("the first half is handed over", |_| {
        for answer in cluster.sites.iter().map(count) {
            assert!(answer["rows"][0]["n"] == 800 || answer["complete"] == false, "{answer}");
        }
        total(&cluster) == 2 * 800
    });
    cluster.wait_records("logs", 2 * 800);
    let query = "* | stats count() as n, sum(n) as sum, first(took) as took by (_site)";
    let expected = whole(&cluster.sites[0], query)["rows"].take();
    cluster.running().for_each(|site| assert_eq!(whole(site, query)["rows"], expected));

    let other = cluster.sites[0].holders("logs", "a").into_iter().find(|name| name != "a").expect("two holders");
    cluster.sites[0].kill();
    cluster.running().for_each(|site| drop(assert_rows(site, query, &expected)));
    cluster.sites[usize::from(other.as_bytes()[0] - b'a')].kill();
    for answer in cluster.running().map(count) {
        let of_a = without_holder(&answer).into_iter().find(|missing| missing["node"] == "a");
        assert_eq!(of_a.map(|missing| &missing["behind_events"]), Some(&json!(200)), "{answer}");
    }
}

#[test]
fn nothing_is_lost_or_counted_twice_while_a_node_drops_bodies() {
    let cluster = Cluster::asking_members(&[("big", ""), ("small", ""), ("edge", EDGE)]);
    let [big, small, edge] = &cluster.sites[..] else { panic!("three sites") };
    for first in (0..12_000).step_by(500) {
        [big, small][first as usize / 500 % 2].client().ingest(&dated_events(first..first + 500, "bulk", 0));
    }
    assert_all_count(&cluster, 12_000);
    [big, small].into_iter().for_each(|site| site.wait_equal(12_000, events_here));
    let query = "request | stats count() as n, sum(n) as sum";
    let expected = whole(big, query)["rows"].take();
    for size in ["1MiB", "256KiB"] {
        let before = metric(small, "vigil_retention_retired_total");
        small.write_settings(&format!("retention: {{grace: 0s, logs: {{size: {size}}}}}\n"));
        small.wait("it drops bodies", |small| {
            let has_dropped = metric(small, "vigil_retention_retired_total") > before;
            for answer in [ask(small, query), ask(edge, query)] {
                assert!(answer["rows"] == expected || answer["complete"] == false, "{answer}");
            }
            has_dropped
        });
    }
    assert_all_count(&cluster, 12_000);
    assert_eq!(whole(small, COUNT)["answered_by"], json!(["small", "big"]));
}

#[test]
fn a_body_that_is_damaged_on_one_holder_comes_from_the_other() {
    let mut cluster = Cluster::asking_members(&[("one", ""), ("two", ""), ("edge", EDGE)]);
    ingest(&cluster.sites[0], 0..1_000);
    assert_all_count(&cluster, 1_000);
    cluster.sites[1].wait_equal(1_000, events_here);
    let preferred = preferred_holder(&cluster.sites[2]);
    let damaged = &mut cluster.sites[preferred];
    damaged.node().wait_indexed();
    stop_flushed(damaged);
    flip(&files_of(damaged, "body_logs")[0], Spot::Middle);
    damaged.start();

    let edge = &cluster.sites[2];
    edge.wait("it reaches both", |edge| ask(edge, "_time:<2000-01-01T00:00:00Z")["complete"] == true);
    // Only a member that seems to be offline is an excuse.
    let query = "* | stats count_uniq(message) as n";
    let answer = edge.wait_for("nobody is missing", |edge| ask(edge, query), |answer| answer["missing"] == json!([]));
    assert_eq!((&answer["rows"][0]["n"], &answer["complete"]), (&json!(1_000), &json!(true)), "{answer}");
}

#[test]
fn doctor_and_sync_name_the_events_whose_holders_were_removed() {
    let mut cluster = Cluster::asking_members(&[("edge", EDGE), ("holder", "")]);
    cluster.sites[1].client().ingest(&events(0..10));
    assert_all_count(&cluster, 10);
    let printed = |edge: &Site, arguments: &[&str]| {
        let output = command(edge, arguments);
        String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned()
    };
    let doctor = |edge: &Site| printed(edge, &["doctor"]);
    cluster.sites[0].wait_for("doctor finds the holder", doctor, |text| text.contains("this node lacks are on holder"));

    cluster.sites[1].kill();
    let edge = &cluster.sites[0];
    assert_eq!(edge.delete("/v1/peers/holder?now=true").0, 200);
    for text in [doctor(edge), printed(edge, &["sync", "--wait"])] {
        assert!(text.contains("holder: no_holder") && text.contains("10 events missing"), "{text}");
    }
    assert_eq!(command(edge, &["sync", "--wait"]).status.code(), Some(6));
}

/// Returns an edge node and a member of a release, which alone holds ten events.
fn edge_and_holder(release: Release) -> Cluster {
    let mut cluster = Cluster::asking_members(&[("edge", EDGE)]);
    cluster.join_released(release);
    cluster.sites[1].client().ingest(&events(0..10));
    cluster
}

fn counts_all_ten(edge: &Site) -> bool {
    let answer = count(edge);
    answer["rows"][0]["n"] == 10 && answer["complete"] == true
}

#[test]
fn a_holder_of_the_last_release_answers() {
    if !releases_are_available() {
        return;
    }
    let cluster = edge_and_holder(Release::LAST);
    cluster.sites[0].wait("the holder answers", counts_all_ten);
}

#[test]
fn a_holder_of_a_release_without_remote_queries_is_named_as_unable() {
    if !releases_are_available() {
        return;
    }
    let mut cluster = edge_and_holder(Release::Format5);
    cluster.sites[0].wait("the answer says why", |edge| {
        let answer = count(edge);
        without_holder(&answer)
            .iter()
            .any(|it| reason(it).ends_with("released runs a release that cannot answer this request"))
    });
    cluster.join_with_settings("upgraded", "");
    cluster.sites[0].wait("the new holder answers", counts_all_ten);
}
