//! The background scrubber: takes periodic steps so that the whole log is checked once per interval.

use std::path::Path;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use vigil_backend::{DamageStatus, WalkState, WalkStatus};
use vigil_crdt::LogStore;
use vigil_crdt::audit::{AuditPosition, Damage, Part, Report, Round, Serial, Tally};
use vigil_data_dir::SCRUB_FILE;
use vigil_model::{LogId, Timestamp};
use vigil_os::Durability;

use super::status::{damage_status, walk_status};
use super::{AuditTracker, Auditor};
use crate::base::clock;
use crate::base::clock::Instant;
use crate::base::os::cpu::of_this_thread;

/// Seconds of sleep per second of CPU time.
const REST: u32 = 19;
/// Maximum number of record bytes checked per second.
const BYTES_PER_SECOND: u64 = 16 << 20;
/// Maximum pause between two passes over a nearly empty store.
const PAUSE_MAX: Duration = Duration::from_secs(3_600);
/// Interval at which progress is saved.
const SAVE_EVERY: Duration = Duration::from_secs(30);

/// State of the current scrub pass.
pub(crate) struct Scrub {
    every: Duration,
    round: Option<Round>,
    began: Timestamp,
    due: Instant,
    saved: Instant,
}

/// Saved progress, from which the scrub resumes after a restart.
#[derive(Default, Serialize, Deserialize)]
struct Saved {
    began: i64,
    last_whole: Option<i64>,
    log: String,
    seq: u64,
    /// Blocks, events, bytes, absent, local sequence entries.
    tally: [u64; 5],
    damaged: u64,
    open: Vec<DamageStatus>,
}

impl Scrub {
    /// Resumes from the saved progress, or starts a new pass if there is none.
    pub(super) fn load(data_dir: &Path, every: Duration, tracker: &AuditTracker, store: &dyn LogStore) -> Scrub {
        let read = std::fs::read(data_dir.join(SCRUB_FILE)).ok();
        let saved: Option<Saved> = read.and_then(|bytes| serde_json::from_slice(&bytes).ok());
        let now = Instant::now();
        let mut scrub = Scrub { every, round: None, began: clock::now(), due: now, saved: now };
        if let Some(saved) = saved {
            *tracker.last_whole.lock() = saved.last_whole.map(Timestamp);
            for damage in saved.open.iter().filter_map(read_damage) {
                let _is_new = tracker.note(&damage);
            }
            scrub.began = Timestamp(saved.began);
            let [blocks, events, bytes, absent, local_seqs] = saved.tally;
            let tally = Tally { blocks, events, bytes, absent, local_seqs };
            let place = AuditPosition { log: LogId::parse(&saved.log), seq: saved.seq };
            let report = Report { tally, damaged: saved.damaged, ..Report::default() };
            // No position is saved between two passes.
            let resumed = (saved.seq < u64::MAX).then(|| Round::resume(store, None, place, report));
            scrub.round = resumed.and_then(Result::ok);
        }
        scrub
    }

    /// Returns the time until the next step.
    pub(super) fn due_in(&self) -> Duration {
        if self.every.is_zero() { Duration::MAX } else { self.due.saturating_duration_since(Instant::now()) }
    }

    /// Takes a step if one is due, and returns the damage found.
    pub(super) fn step_if_due(&mut self, auditor: &Auditor) -> Vec<Damage> {
        if self.every.is_zero() || Instant::now() < self.due {
            return Vec::new();
        }
        let store = &*auditor.store;
        let mut round = self.round.take().unwrap_or_else(|| {
            self.began = clock::now();
            Round::begin(store, None)
        });
        let before = round.report().clone();
        let used = of_this_thread();
        let outcome = round.step(store, &Serial);
        let used = of_this_thread().saturating_sub(used);
        let report = round.report();
        let found = report.damages[before.damages.len()..].to_vec();
        self.due = Instant::now() + self.pause(&before, report, used);
        self.show(&auditor.tracker, &round, outcome.as_ref().err().map(ToString::to_string));
        match outcome {
            Ok(true) => self.round = Some(round),
            Ok(false) => *auditor.tracker.last_whole.lock() = Some(clock::now()),
            Err(error) => tracing::warn!(%error, "the scrub pass failed and starts again"),
        }
        if self.saved.elapsed() >= SAVE_EVERY || self.round.is_none() {
            self.save(&auditor.tracker, &auditor.data_dir);
        }
        found
    }

    /// Returns the pause after a step: its share of the interval, but at least what the rate limits require.
    fn pause(&self, before: &Report, after: &Report, used: Duration) -> Duration {
        let share = (after.done() - before.done()) as f64 / after.total.max(1) as f64;
        let even = self.every.mul_f64(share.clamp(0.0, 1.0));
        let bytes = (after.tally.bytes - before.tally.bytes) as f64 / BYTES_PER_SECOND as f64;
        let least = Duration::from_secs_f64(bytes).max(used * REST).max(Duration::from_millis(100));
        let even = if after.total == 0 { self.every.min(PAUSE_MAX) } else { even };
        even.max(least)
    }

    fn show(&self, tracker: &AuditTracker, round: &Round, error: Option<String>) {
        let state = if error.is_some() { WalkState::Failed } else { WalkState::Running };
        let walk = walk_status(state, Some(round.place()), round.report());
        let started = Some(self.began.to_string());
        *tracker.scrub.lock() = WalkStatus { started, error: error.unwrap_or_default(), ..walk };
    }

    /// Saves the progress. Losing it only makes the pass longer.
    pub(super) fn save(&mut self, tracker: &AuditTracker, data_dir: &Path) {
        self.saved = Instant::now();
        let place = self.round.as_ref().map(Round::place);
        let report = self.round.as_ref().map(|round| round.report().clone()).unwrap_or_default();
        let Tally { blocks, events, bytes, absent, local_seqs } = report.tally;
        let saved = Saved {
            began: self.began.0,
            last_whole: tracker.last_whole.lock().map(|time| time.0),
            log: place.and_then(|place| place.log).map(|log| log.to_string()).unwrap_or_default(),
            seq: place.map_or(u64::MAX, |place| place.seq),
            tally: [blocks, events, bytes, absent, local_seqs],
            damaged: report.damaged,
            open: tracker.open().iter().map(damage_status).collect(),
        };
        let bytes = serde_json::to_vec(&saved).expect("plain fields have a JSON form");
        if let Err(error) =
            vigil_os::replace(&data_dir.join(SCRUB_FILE), &bytes, vigil_os::ORDINARY, Durability::Volatile)
        {
            tracing::debug!(%error, "cannot save the progress of the scrub");
        }
    }
}

fn read_damage(saved: &DamageStatus) -> Option<Damage> {
    let part = Part::parse(&saved.part)?;
    Some(Damage { log: LogId::parse(&saved.log), seq: saved.seq, part, why: saved.why.clone() })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn scrub(every: Duration) -> Scrub {
        let now = Instant::now();
        Scrub { every, round: None, began: Timestamp(0), due: now, saved: now }
    }

    fn report(blocks: u64, bytes: u64, total: u64) -> Report {
        Report { tally: Tally { blocks, bytes, ..Tally::default() }, total, ..Report::default() }
    }

    #[test]
    fn a_disabled_scrubber_is_never_due() {
        assert_eq!(scrub(Duration::from_secs(1)).due_in(), Duration::ZERO);
        assert_eq!(scrub(Duration::ZERO).due_in(), Duration::MAX);
    }

    #[test]
    fn a_full_pass_takes_the_configured_time() {
        let before = report(0, 0, 1_000);
        let after = report(10, 0, 1_000);
        let pause = |every, used| scrub(Duration::from_secs(every)).pause(&before, &after, Duration::from_millis(used));
        assert_eq!(pause(1_000, 0), Duration::from_secs(10), "a hundredth");
        assert_eq!(pause(1, 50), Duration::from_millis(950), "a twentieth of a core at the most");
        assert_eq!(pause(1, 0), Duration::from_millis(100));
        let much = report(10, 32 << 20, 1_000);
        assert_eq!(scrub(Duration::from_secs(1)).pause(&before, &much, Duration::ZERO), Duration::from_secs(2));
        let empty = report(0, 0, 0);
        assert_eq!(scrub(Duration::from_secs(9)).pause(&empty, &empty, Duration::ZERO), Duration::from_secs(9));
    }
}
