//! Tests events that expire before their neighbours, together with placement, cold storage and the lake.

use std::path::Path;
use std::time::Duration;

use serde_json::{Value, json};
use vigil_tests::{Cluster, Site, TestClock};

use crate::copies::{COUNT, EXPIRY, send_expiring_between_kept};

/// The number of events that [`send_expiring_between_kept`] leaves.
const KEPT: u64 = 12;

fn with_cold_storage(folder: &Path) -> String {
    let folder = folder.display();
    format!(
        "{EXPIRY}\narchive: {{to: 'file://{folder}', classes: [logs], after: 1800s, keep_local: 1800s, query: always}}"
    )
}

fn whole_count(site: &Site) -> Value {
    site.whole_answer("/v1/query", &[("q", COUNT)])["rows"][0]["n"].clone()
}

/// It takes less than the hour after which an author marks what has expired.
fn move_to_cold_storage(cluster: &Cluster, clock: &TestClock) {
    clock.advance(Duration::from_secs(40 * 60));
    cluster.running().for_each(|site| site.hurry("its disk is empty", |site| site.records_here("logs") == 0));
}

#[test]
fn answers_are_complete_after_the_neighbours_have_moved_to_cold_storage() {
    let cold = tempfile::tempdir().unwrap();
    let settings = with_cold_storage(cold.path());
    let clock = TestClock::start();
    let cluster = Cluster::asking_members_with_clock(&clock, &["a", "b", "c"].map(|name| (name, settings.as_str())));
    cluster.place("logs", 2);
    send_expiring_between_kept(&cluster.sites[0], 0);
    cluster.wait_records("logs", 2 * KEPT);
    move_to_cold_storage(&cluster, &clock);
    cluster.running().for_each(|site| assert_eq!(whole_count(site), KEPT));
}

#[test]
fn the_lake_does_not_lack_the_expired_events_of_an_author_that_marks_none() {
    let lake = tempfile::tempdir().unwrap();
    let clock = TestClock::start();
    let mut cluster = Cluster::asking_members_with_clock(&clock, &[("hq", EXPIRY)]);
    cluster.join_restricted("branch", EXPIRY);
    send_expiring_between_kept(&cluster.sites[1], 0);
    cluster.wait_same_headers();
    let hq = &mut cluster.sites[0];
    hq.wait_equal([KEPT; 2], |hq| [hq.client().count("case:kept"), hq.records_here("logs")]);
    clock.advance(Duration::from_secs(60));
    hq.restart_with_settings(&format!("{EXPIRY}\nlake: {{to: 'file://{}', interval: 1s}}", lake.path().display()));
    let flush = |hq: &Site| hq.post("/v1/lake/flush", "").1["tables"][0].clone();
    assert_eq!(hq.wait_for("they are exported", flush, |table| table["events"] == KEPT)["gaps"], json!([]));
}
