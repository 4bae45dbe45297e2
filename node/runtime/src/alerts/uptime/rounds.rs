//! The checks that this node runs: starts the probes that are due, judges heartbeats, and tracks the results.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use tokio::sync::Semaphore;
use tokio::task::JoinSet;
use vigil_model::Timestamp;
use vigil_uptime::limits::{PROBES_AT_ONCE_MAX, TIMEOUT_MAX};
use vigil_uptime::{Calls, Check, Outcome, Task, Tracker, next_round};

use super::Uptime;
use super::catalog::{Catalog, spares_edge_nodes};
use super::probe::Measurement;
use super::samples::SampleBuffer;
use crate::base::clock;
use crate::base::os::open_files;

/// The pause between the first probes of checks that begin together.
const STAGGER_MS: i64 = 10;
/// How often the state of a heartbeat is written as samples.
const HEARTBEAT_SAMPLES_EVERY: Duration = Duration::from_secs(60);

pub(super) struct Rounds {
    uptime: Uptime,
    pub(super) duties: BTreeMap<String, Duty>,
    pub(super) samples: SampleBuffer,
    probes: JoinSet<Finished>,
    permits: Arc<Semaphore>,
}

/// A check that this node runs, or whose end it has yet to report.
pub(super) struct Duty {
    check: Arc<Check>,
    pub(super) tracker: Tracker,
    pub(super) has_ended: bool,
    /// When the next probe is due, or when a heartbeat must be judged again.
    due: Timestamp,
    /// When the probe that is under way was due.
    probing_since: Option<Timestamp>,
    /// The calls by which a heartbeat was last judged.
    calls: Calls,
}

struct Finished {
    id: String,
    check: Arc<Check>,
    at: Timestamp,
    measurement: Measurement,
}

impl Rounds {
    pub(super) fn new(uptime: Uptime) -> Rounds {
        Rounds {
            samples: SampleBuffer::new(uptime.clone()),
            uptime,
            duties: BTreeMap::new(),
            probes: JoinSet::new(),
            permits: Arc::new(Semaphore::new(open_files::connections(PROBES_AT_ONCE_MAX))),
        }
    }

    /// Takes up new and edited checks, and ends those that are no longer this node's.
    pub(super) fn assign(&mut self, catalog: &Catalog, now: Timestamp) {
        let uptime = &self.uptime;
        let site = uptime.site_name();
        let probes = uptime.prober.is_enabled();
        let mut before = std::mem::take(&mut self.duties);
        let mut due = now;
        let is_edge = uptime.is_edge(&uptime.members.me());
        let is_own = |check: &Check| check.runs_at(&site, probes) && !(is_edge && spares_edge_nodes(check));
        for (id, check) in catalog.active().filter(|(_, check)| is_own(check)) {
            let mut tracker = match before.remove_entry(id) {
                Some((id, duty)) if Arc::ptr_eq(&duty.check, check) && !duty.has_ended => {
                    self.duties.insert(id, duty);
                    continue;
                }
                Some((_, edited)) => edited.tracker,
                None => {
                    let posted = uptime.uses.board.0.read();
                    Tracker::resuming(posted.ledger.recent_view(id, &uptime.members.me(), now).cloned())
                }
            };
            tracker.renew();
            let calls = Calls::default();
            let duty = Duty { check: check.clone(), tracker, has_ended: false, due, probing_since: None, calls };
            self.duties.insert(id.clone(), duty);
            due = due.plus_millis(STAGGER_MS);
        }
        for (id, mut duty) in before {
            duty.tracker.withdraw(now);
            self.duties.insert(id, Duty { has_ended: true, ..duty });
        }
    }

    /// Has every view found anew, for a new session.
    pub(super) fn renew(&mut self, now: Timestamp) {
        for (position, duty) in (0..).zip(self.duties.values_mut()) {
            duty.tracker.renew();
            duty.due = now.plus_millis(position * STAGGER_MS);
        }
    }

    /// Takes in the probes that have finished, and starts those that are due.
    pub(super) fn probe(&mut self, now: Timestamp) {
        while let Some(joined) = self.probes.try_join_next() {
            joined.into_iter().for_each(|finished| self.finish(finished));
        }
        for (id, duty) in self.duties.iter_mut().filter(|(_, duty)| !duty.has_ended) {
            let Task::Probe { interval, timeout, .. } = duty.check.task else { continue };
            // The second condition holds after the clock was set back.
            let is_due = now >= duty.due || duty.due > now.plus(interval).plus(TIMEOUT_MAX);
            match duty.probing_since {
                // The last result must not stand for long in place of this one.
                Some(since) if now > since.plus(timeout).plus(TIMEOUT_MAX) => {
                    let why = "this node has too many probes under way".to_owned();
                    duty.tracker.observe(Outcome::Skipped(why), now, duty.check.timing.pending);
                }
                None if is_due => {
                    duty.probing_since = Some(now);
                    duty.due = next_round(id, interval, now);
                    self.probes.spawn(run(self.uptime.clone(), self.permits.clone(), id.clone(), duty.check.clone()));
                }
                _ => {}
            }
        }
    }

    fn finish(&mut self, Finished { id, check, at, measurement }: Finished) {
        self.uptime.probes.fetch_add(1, Ordering::Relaxed);
        let duty = self.duties.get_mut(&id).filter(|duty| Arc::ptr_eq(&duty.check, &check) && !duty.has_ended);
        let Some(duty) = duty else { return };
        self.samples.add(&id, &check, at, &measurement.values);
        duty.probing_since = None;
        duty.tracker.observe(measurement.outcome, at, check.timing.pending);
        duty.due = duty.tracker.confirmation_due(check.timing.pending).map_or(duty.due, |due| due.min(duty.due));
    }

    /// Judges the heartbeats that have been called, or whose time has come.
    pub(super) fn judge_heartbeats(&mut self, catalog: &Catalog, now: Timestamp) {
        let posted = self.uptime.uses.board.0.read();
        for (id, duty) in self.duties.iter_mut().filter(|(_, duty)| !duty.has_ended) {
            let Task::Heartbeat(heartbeat) = &duty.check.task else { continue };
            let calls = posted.ledger.calls_to_judge(id, now);
            let Some(entry) = catalog.entries.get(id).filter(|_| calls != duty.calls || now > duty.due) else {
                continue;
            };
            let (outcome, holds_until) = heartbeat.judge(&calls, entry.since, now);
            self.samples.add(
                id,
                &duty.check,
                now,
                &heartbeat_values(&calls.since(entry.since), heartbeat.grace, outcome.as_ref()),
            );
            match outcome {
                Some(outcome) => duty.tracker.observe(outcome, now, duty.check.timing.pending),
                None => duty.tracker.withdraw(now),
            }
            duty.calls = calls;
            duty.due = holds_until.min(next_round(id, HEARTBEAT_SAMPLES_EVERY, now));
            duty.due =
                duty.tracker.confirmation_due(duty.check.timing.pending).map_or(duty.due, |due| due.min(duty.due));
        }
    }
}

async fn run(uptime: Uptime, permits: Arc<Semaphore>, id: String, check: Arc<Check>) -> Finished {
    let _permit = permits.acquire().await;
    let at = clock::now();
    // Its state is large, and many probes may wait for a permit.
    let measurement = Box::pin(uptime.prober.measure(&check.task)).await;
    tracing::debug!(check = id, is_up = measurement.outcome == Outcome::Success, "probed");
    Finished { id, check, at, measurement }
}

fn heartbeat_values(calls: &Calls, grace: Duration, outcome: Option<&Outcome>) -> Vec<(&'static str, f64)> {
    let seconds = |time: Timestamp| time.millis() as f64 / 1_000.0;
    let mut values = Vec::new();
    let outcome = outcome.filter(|outcome| !matches!(outcome, Outcome::Unable(_)));
    values.extend(outcome.map(|outcome| ("probe_success", f64::from(*outcome == Outcome::Success))));
    if let Some((finished, _)) = calls.finished {
        values.push(("heartbeat_last_finish_timestamp_seconds", seconds(finished)));
        // An older start may be that of another run.
        let started = calls.started.filter(|started| (finished.minus(grace)..=finished).contains(started));
        values.extend(started.map(|started| ("probe_duration_seconds", seconds(finished) - seconds(started))));
    }
    values
}
