//! What must hold once a fault is over, and at the end.

use std::cell::Cell;
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use vigil_tests::{Site, run};

use super::clients::locked;
use super::ledger::{COUNT_BY_BATCH, Counts, counts_in, number};
use super::world::{COPIES, World};
use crate::states::archived_events;

/// The longest pause between two passes of cold storage, and how often a wait for copies skips it.
const COLD_PASS: Duration = Duration::from_secs(15 * 60);
const SKIP_EVERY: Duration = Duration::from_secs(15);

pub(super) fn get(site: &Site, path: &str, parameters: &[(&str, &str)]) -> Value {
    site.client().get(path, parameters).expect("reachable").json()
}

pub(super) fn whole_count(site: &Site, filter: &str) -> u64 {
    number(&site.whole_answer("/v1/query", &[("q", &format!("{filter} | stats count() as n"))])["rows"][0]["n"])
}

fn whole_counts(site: &Site, query: &str) -> Counts {
    counts_in(&site.whole_answer("/v1/query", &[("q", query), ("limit", "10000")]))
}

/// Where the events are.
#[derive(Debug)]
struct Census {
    events: u64,
    archived: u64,
    /// The records on each member's own disk.
    local: Vec<u64>,
}

impl World {
    pub(super) fn check_healed(&self) {
        let _paused = self.clients.pause_writes();
        self.check_whole();
        assert!(!self.client_threads.iter().any(|client| client.is_finished()), "a client has found a broken promise");
    }

    /// Every member must come to find every event, and each event to have its copies. Writes must be paused.
    pub(super) fn check_whole(&self) {
        self.cluster.wait_same_headers();
        for site in self.cluster.running() {
            self.check_every_batch(site, "a member finds every batch", |site| whole_counts(site, COUNT_BY_BATCH));
            site.wait_equal(0, |site| whole_count(site, "kind:=expired"));
            let peers = |site: &Site| get(site, "/v1/peers", &[]);
            site.wait_for("nobody is behind", peers, |peers| !peers.to_string().contains("catching up"));
            let is_whole = |placement: &Value| !placement["authors"].to_string().contains("\"lacks_since\":\"");
            site.wait_for("no holder lacks events", |site| site.placement("logs"), is_whole);
        }
        self.check_copies();
    }

    fn check_every_batch(&self, site: &Site, what: &str, count: impl Fn(&Site) -> Counts) {
        let lacking = |site: &Site| {
            let found = count(site);
            locked(&self.clients.ledger).lacking(&found, Instant::now())
        };
        site.wait_for(what, lacking, Vec::is_empty);
    }

    /// Counts the records on the disks, since a query or an export would fetch what a disk lacks.
    fn check_copies(&self) {
        let skipped_at = Cell::new(Instant::now());
        let take_census = |site: &Site| {
            if skipped_at.get().elapsed() >= SKIP_EVERY {
                skipped_at.set(Instant::now());
                self.advance_clocks(COLD_PASS);
            }
            let local = self.cluster.running().map(|site| site.records_here("logs")).collect();
            Census { events: whole_count(site, "*"), archived: archived_events(site), local }
        };
        let is_exact = |it: &Census| it.local.iter().sum::<u64>() + COPIES * it.archived == COPIES * it.events;
        self.first().wait_for("each event is in cold storage or has its copies", take_census, is_exact);
    }

    /// Every member must know the incident of this alarm, and the labels of all earlier ones.
    pub(super) fn check_incident(&self, alarm: &str) {
        let labels = |site: &Site| -> Vec<Value> {
            let answer = get(site, "/v1/incidents", &[("rule", "alarm"), ("since", "3d"), ("limit", "1000")]);
            answer["incidents"].as_array().into_iter().flatten().map(|it| it["labels"]["alarm"].clone()).collect()
        };
        for site in self.cluster.running() {
            let what = format!("there is an incident for {alarm}");
            site.wait_for(&what, labels, |labels| labels.contains(&json!(alarm)) && !labels.contains(&Value::Null));
        }
    }

    /// Both may repeat events.
    pub(super) fn check_deliveries(&self) {
        let _paused = self.clients.pause_writes();
        self.check_every_batch(self.first(), "the subscriber gets every batch", |_| {
            locked(&self.clients.subscribed).iter().map(|(batch, places)| (*batch, places.len() as u64)).collect()
        });
        self.check_every_batch(self.first(), "the forwarder sends every batch", |_| {
            whole_counts(&self.target, "* | stats count_uniq(place) as n by batch")
        });
    }

    pub(super) fn check_logs(&self) {
        for site in self.cluster.running() {
            assert_eq!(get(site, "/v1/cluster", &[])["forks"], json!([]));
            let verified = run(&["audit", "verify", "--url", &site.node().url]);
            assert!(verified.status.success(), "{verified:?}");
        }
    }
}
