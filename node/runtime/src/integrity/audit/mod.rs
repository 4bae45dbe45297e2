//! Checks on a lowest-priority thread that the local log still matches what was signed, and repairs it on another.
//!
//! A requested verification takes precedence; otherwise the scrubber takes periodic steps, paced so that a full pass
//! takes the configured time. All damage, including what queries find, is reported to the [`AuditTracker`]. Bodies and
//! headers are then fetched again from peers, rows of the local sequence are rebuilt locally, and the file that held the
//! damage is replaced.

mod files;
mod headers;
mod repair;
mod scrub;
mod service;
mod status;
mod verify;

use std::cell::Cell;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use crossbeam_channel::{Receiver, Sender, bounded};
use vigil_crdt::StoreError;
use vigil_crdt::audit::Damage;
use vigil_crdt_rocksdb::RocksStore;
use vigil_respond::MemberProblem;
use vigil_settings::Settings;

use crate::engine::message::CoreMessage;
use crate::os::cpu::lower_priority;
use crate::shared::Shared;
use files::{FileRepair, FileScan};
use repair::Repairer;
use scrub::Scrub;

pub(crate) use headers::HeaderFetcher;
pub(crate) use scrub::FILE as SCRUB_FILE;
pub(crate) use service::Verifier;
pub(crate) use status::AuditTracker;
pub use status::{damage_status, walk_status};

/// Maximum time between checks for work.
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// The lowest priority that [`lower_priority`] accepts.
const LOWEST_PRIORITY: i32 = 19;
/// Capacity of the queue of damage reports from readers; damage that does not fit is found again later.
const DAMAGE_REPORTS_MAX: usize = 256;

thread_local! {
    /// Set while reported damage is checked. That read must not report it again, or checking would never end.
    static IS_CHECKING: Cell<bool> = const { Cell::new(false) };
}

/// Returns a queue of the damage that readers of the store find.
pub(crate) fn watch_damage(store: &RocksStore) -> Receiver<Damage> {
    let (sender, reports) = bounded(DAMAGE_REPORTS_MAX);
    store.watch(Box::new(move |error| {
        if !IS_CHECKING.get() {
            drop(Damage::met(error).map(|damage| sender.try_send(damage)));
        }
    }));
    reports
}

/// What the thread that checks and the thread that repairs share.
pub(crate) struct Auditor {
    pub(crate) store: Arc<RocksStore>,
    pub(crate) headers: HeaderFetcher,
    pub(crate) shared: Arc<Shared>,
    pub(crate) tracker: Arc<AuditTracker>,
    pub(crate) core: Sender<CoreMessage>,
    /// Damage reported by readers.
    pub(crate) damage_reports: Receiver<Damage>,
    pub(crate) data_dir: PathBuf,
    /// `audit.scrub_every`
    pub(crate) scrub_every: Duration,
}

impl Auditor {
    pub(crate) fn new(
        settings: &Settings,
        store: Arc<RocksStore>,
        headers: HeaderFetcher,
        shared: Arc<Shared>,
        core: Sender<CoreMessage>,
        damage_reports: Receiver<Damage>,
    ) -> Auditor {
        let tracker = Arc::new(AuditTracker::new(settings.audit.scrub_every_ms / 1_000));
        let scrub_every = Duration::from_millis(settings.audit.scrub_every_ms);
        Auditor {
            store,
            headers,
            shared,
            tracker,
            core,
            damage_reports,
            data_dir: settings.data_dir.clone(),
            scrub_every,
        }
    }

    /// Loads the damage that the previous process left open, and returns the state for [`Auditor::check`].
    pub(crate) fn load_scrub(&self) -> Scrub {
        let scrub = Scrub::load(&self.data_dir, self.scrub_every, &self.tracker, &*self.store);
        self.publish();
        scrub
    }

    /// Looks for damage until the node stops.
    pub(crate) fn check(&self, mut scrub: Scrub) {
        lower_priority(LOWEST_PRIORITY);
        let mut files = FileScan::default();
        let verification = &self.tracker.verification;
        while !self.shared.is_stopping() {
            if self.tracker.take_file_scan() {
                files.begin();
            }
            // A verification scans the files first, so that its result covers them.
            if verification.is_running() && files.step(&self.store) {
                self.publish();
                continue;
            }
            if let Some(damages) = verification.step(&*self.store) {
                repair::note(self, &damages);
                continue;
            }
            let passed = *self.tracker.last_whole.lock();
            repair::note(self, &scrub.step_if_due(self));
            if passed != *self.tracker.last_whole.lock() {
                files.begin_unless_running();
            }
            files.step(&self.store);
            std::thread::sleep(scrub.due_in().min(POLL_INTERVAL));
        }
        scrub.save(&self.tracker, &self.data_dir);
    }

    /// Repairs damage until the node stops. This has normal priority: a busy machine must not postpone it, and writes
    /// wait for some of its steps.
    pub(crate) fn repair(&self) {
        let mut repairer = Repairer::default();
        let mut files = FileRepair::new();
        while !self.shared.is_stopping() {
            let first = self.damage_reports.recv_timeout(POLL_INTERVAL).ok();
            repair::note(self, &self.new_reports(first));
            repairer.recheck_if_due(self);
            self.publish();
            // A verification reports the damage that there was when it began.
            if !self.tracker.verification.is_running() {
                repair::note(self, &files.replace_if_due(self));
            }
        }
    }

    /// Brings the damaged files in the status, and the node's problems, up to date.
    fn publish(&self) {
        let engine = self.store.engine();
        let mut files = engine.damaged_files();
        if files.is_empty()
            && let Some(why) = engine.compaction_damage()
        {
            files.insert("unknown".to_owned(), why);
        }
        self.tracker.set_files(files);
        self.shared.health.report(MemberProblem::Damaged, self.tracker.problems());
    }

    /// Reads the data again to see whether it has been repaired or deleted.
    fn is_gone(&self, damage: &Damage) -> Result<bool, StoreError> {
        IS_CHECKING.set(true);
        let is_gone = damage.is_gone(&*self.store);
        IS_CHECKING.set(false);
        is_gone
    }

    /// Returns the unknown damage among `first` and the queued reports. Readers may add more at any rate.
    fn new_reports(&self, first: Option<Damage>) -> Vec<Damage> {
        let reports = first.into_iter().chain(self.damage_reports.try_iter().take(DAMAGE_REPORTS_MAX));
        reports.filter(|damage| !self.tracker.knows(damage)).collect()
    }
}
