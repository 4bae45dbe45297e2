//! Checks on a lowest-priority thread that the local log still matches what was signed.
//!
//! A requested verification takes precedence; otherwise the scrubber takes periodic steps, paced so that a full pass
//! takes the configured time. All damage, including what queries find, is reported to the [`AuditTracker`]. Bodies are
//! then fetched again from peers, and rows of the local sequence are rebuilt locally.

mod repair;
mod scrub;
mod status;
mod verify;

use std::cell::Cell;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use crossbeam_channel::{Receiver, Sender, bounded};
use vigil_crdt::audit::Damage;
use vigil_crdt::{LogStore, StoreError};
use vigil_crdt_rocksdb::RocksStore;
use vigil_settings::Settings;

use crate::engine::message::CoreMessage;
use crate::os::cpu::lower_priority;
use crate::shared::Shared;
use repair::Repairer;
use scrub::Scrub;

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

/// State of the audit thread.
pub(crate) struct Auditor {
    pub(crate) store: Arc<dyn LogStore>,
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
        store: Arc<dyn LogStore>,
        shared: Arc<Shared>,
        core: Sender<CoreMessage>,
        damage_reports: Receiver<Damage>,
    ) -> Auditor {
        let tracker = Arc::new(AuditTracker::new(settings.audit.scrub_every_ms / 1_000));
        let scrub_every = Duration::from_millis(settings.audit.scrub_every_ms);
        Auditor { store, shared, tracker, core, damage_reports, data_dir: settings.data_dir.clone(), scrub_every }
    }

    /// Runs until the node stops.
    pub(crate) fn work(self) {
        lower_priority(LOWEST_PRIORITY);
        let mut scrub = Scrub::load(&self.data_dir, self.scrub_every, &self.tracker, &*self.store);
        let mut repairer = Repairer::default();
        while !self.shared.is_stopping() {
            let damages = self.tracker.verification.step(&*self.store);
            let busy = damages.is_some();
            repairer.note(&self, damages.unwrap_or_default());
            repairer.note(&self, self.new_reports(None));
            if !busy {
                repairer.note(&self, scrub.step_if_due(&self));
                self.wait(&mut repairer, scrub.due_in());
            }
            repairer.recheck_if_due(&self);
        }
        scrub.save(&self.tracker, &self.data_dir);
    }

    /// Waits until a reader reports damage, work is due, or it is time to poll for requests.
    fn wait(&self, repairer: &mut Repairer, due: Duration) {
        if let Ok(damage) = self.damage_reports.recv_timeout(due.min(POLL_INTERVAL)) {
            repairer.note(self, self.new_reports(Some(damage)));
        }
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
