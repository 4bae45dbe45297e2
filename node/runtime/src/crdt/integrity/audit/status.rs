//! Tracks log damage: unrepaired damage, counts of found and repaired damage, and the progress of scrub and
//! verification.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use vigil_backend::{DamageStatus, Metrics, VerifyStatus, WalkState, WalkStatus};
use vigil_crdt::audit::{AuditPosition, Damage, Part, Report};
use vigil_crdt::limits::AUDIT_DAMAGES_MAX;
use vigil_model::{LogId, Timestamp};

use super::verify::Verification;
use crate::base::clock::Instant;
use crate::base::error::DAMAGE_REMEDY;
use crate::base::health::Problem;
use crate::base::worker::Signal;

/// Maximum number of damage entries in a response.
const SHOWN: usize = 100;

/// Damage counts as beyond repair after this long without progress.
const REPAIR_TIME: Duration = Duration::from_secs(10);

/// The location of damage.
pub(super) type DamageLocation = (Option<LogId>, u64, Part);

/// Shared status of log integrity.
#[derive(Default)]
pub(crate) struct AuditTracker {
    pub(crate) verification: Verification,
    pub(super) scrub: Mutex<WalkStatus>,
    pub(super) last_whole: Mutex<Option<Timestamp>>,
    open: Mutex<BTreeMap<DamageLocation, Damage>>,
    /// Damaged files of the store that are not replaced yet, by name, each with the first error.
    files: Mutex<BTreeMap<String, String>>,
    /// When damage was first found, or some of it was last repaired; `None` while there is none.
    progressed: Mutex<Option<Instant>>,
    /// What a rebuild has not got back.
    pub(crate) after_rebuild: Mutex<Option<Problem>>,
    /// What the disk lost from the end of the log before this start.
    pub(crate) lost_end: Mutex<Option<Problem>>,
    wants_file_scan: AtomicBool,
    /// Raised when a verification or a scan of the files is requested.
    pub(super) requested: Signal,
    found: AtomicU64,
    healed: AtomicU64,
    every_s: u64,
}

impl AuditTracker {
    pub(crate) fn new(every_s: u64) -> AuditTracker {
        AuditTracker { every_s, ..AuditTracker::default() }
    }

    /// Records damage. Returns whether it is new and there was capacity to store it.
    pub(super) fn note(&self, damage: &Damage) -> bool {
        let mut open = self.open.lock();
        let location = (damage.log, damage.seq, damage.part);
        let is_new = open.len() < AUDIT_DAMAGES_MAX && open.insert(location, damage.clone()).is_none();
        self.found.fetch_add(u64::from(is_new), Ordering::Relaxed);
        is_new
    }

    /// Returns whether the damage is known and unrepaired.
    pub(super) fn knows(&self, damage: &Damage) -> bool {
        self.open.lock().contains_key(&(damage.log, damage.seq, damage.part))
    }

    /// Marks the damage as repaired.
    pub(super) fn mark_repaired(&self, damage: &Damage) {
        if self.open.lock().remove(&(damage.log, damage.seq, damage.part)).is_some() {
            self.healed.fetch_add(1, Ordering::Relaxed);
            *self.progressed.lock() = Some(Instant::now());
        }
    }

    /// Has the checksums of all files read, starting over if that is under way.
    pub(crate) fn request_file_scan(&self) {
        self.wants_file_scan.store(true, Ordering::Release);
        self.requested.raise();
    }

    pub(super) fn take_file_scan(&self) -> bool {
        self.wants_file_scan.swap(false, Ordering::AcqRel)
    }

    /// Replaces the list of damaged files.
    pub(super) fn set_files(&self, files: BTreeMap<String, String>) {
        let mut known = self.files.lock();
        let found = files.keys().filter(|name| !known.contains_key(*name)).count();
        let healed = known.keys().filter(|name| !files.contains_key(*name)).count();
        self.found.fetch_add(found as u64, Ordering::Relaxed);
        self.healed.fetch_add(healed as u64, Ordering::Relaxed);
        *known = files;
    }

    /// Returns all known unrepaired damage, ordered by log.
    pub(super) fn open(&self) -> Vec<Damage> {
        self.open.lock().values().cloned().collect()
    }

    /// Returns the problems of the store for the operator.
    pub(super) fn problems(&self) -> Vec<Problem> {
        let others = [&self.after_rebuild, &self.lost_end].map(|problem| problem.lock().clone());
        self.damage_problem().into_iter().chain(others.into_iter().flatten()).collect()
    }

    fn damage_problem(&self) -> Option<Problem> {
        let Some(what) = self.describe_damage() else {
            *self.progressed.lock() = None;
            return None;
        };
        if self.progressed.lock().get_or_insert_with(Instant::now).elapsed() < REPAIR_TIME {
            return Some(Problem::warning(format!("{what}; repairing it"), "wait: what peers hold is fetched again"));
        }
        let detail = format!("{what}; it cannot be repaired with what the connected peers hold");
        Some(Problem::failure(detail, format!("connect a peer that has the data, or {DAMAGE_REMEDY}")))
    }

    fn describe_damage(&self) -> Option<String> {
        let open = self.open.lock();
        let Some(first) = open.values().next().map(damage_status) else {
            let why = self.files.lock().values().next()?.clone();
            return Some(format!("a file of the store is damaged, so backups and erasures may fail ({why})"));
        };
        let places = if open.len() == 1 { "in one place".to_owned() } else { format!("in {} places", open.len()) };
        Some(format!("the log is damaged {places}, first {} of log {} at seq {}", first.part, first.log, first.seq))
    }

    fn open_count(&self) -> usize {
        let parts = self.open.lock().len();
        parts + self.files.lock().len()
    }

    /// Lists the first damaged parts, and the damaged files.
    fn shown(&self) -> Vec<DamageStatus> {
        let mut shown: Vec<DamageStatus> = self.open.lock().values().take(SHOWN).map(damage_status).collect();
        for (name, why) in self.files.lock().iter().take(SHOWN) {
            shown.push(DamageStatus { log: String::new(), seq: 0, part: format!("file {name}"), why: why.clone() });
        }
        shown
    }

    /// Returns the response to `GET /v1/audit/verify`.
    pub(crate) fn status(&self) -> VerifyStatus {
        VerifyStatus {
            verify: self.verification.status(),
            scrub: self.scrub.lock().clone(),
            scrub_every_s: self.every_s,
            last_whole: self.last_whole.lock().map(|time| time.to_string()),
            open: self.shown(),
            found: self.found.load(Ordering::Relaxed),
            healed: self.healed.load(Ordering::Relaxed),
        }
    }

    /// Adds the current values to a scrape.
    pub(crate) fn collect_metrics(&self, metrics: &mut Metrics) {
        let status = self.status();
        metrics.gauge(
            "vigil_audit_scrub_done",
            "Blocks and rows checked by the current scrub pass.",
            status.scrub.done,
        );
        let help = "Blocks and rows that the current scrub pass has to check.";
        metrics.gauge("vigil_audit_scrub_total", help, status.scrub.total);
        let last_whole_s = self.last_whole.lock().map_or(0, |time| time.0 / 1_000_000_000);
        let help = "Unix time at which the last full scrub pass ended.";
        metrics.gauge("vigil_audit_last_whole_seconds", help, last_whole_s.max(0));
        let help = "Damaged locations and files that are not repaired yet.";
        metrics.gauge("vigil_audit_damage_open", help, self.open_count());
        let help = "Damaged locations found, including by queries.";
        metrics.counter("vigil_audit_damage_found_total", help, status.found);
        metrics.counter("vigil_audit_damage_healed_total", "Damaged locations repaired.", status.healed);
    }
}

/// Converts damage to its API form.
pub fn damage_status(damage: &Damage) -> DamageStatus {
    let mut log = String::new();
    damage.log.iter().for_each(|id| write!(log, "{id}").expect("a string takes everything"));
    DamageStatus { log, seq: damage.seq, part: damage.part.name(), why: damage.why.clone() }
}

/// Converts the progress of a pass to its API form.
pub fn walk_status(state: WalkState, place: Option<AuditPosition>, report: &Report) -> WalkStatus {
    WalkStatus {
        state,
        log: place.and_then(|place| place.log).map(|log| log.to_string()).unwrap_or_default(),
        seq: place.map_or(0, |place| place.seq),
        done: report.done(),
        total: report.total,
        blocks: report.tally.blocks,
        events: report.tally.events,
        bytes: report.tally.bytes,
        absent: report.tally.absent,
        damaged: report.damaged,
        damages: report.damages.iter().take(SHOWN).map(damage_status).collect(),
        ..WalkStatus::default()
    }
}
