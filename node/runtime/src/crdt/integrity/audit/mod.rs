//! Checks at the lowest priority that the local log still matches what was signed, and repairs it.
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
mod workers;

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

use crate::base::shared::Shared;
use crate::base::worker::Signal;
use crate::base::writing::message::CoreMessage;

pub(crate) use headers::HeaderFetcher;
pub(crate) use service::Verifier;
pub(crate) use status::AuditTracker;
pub use status::{damage_status, walk_status};

/// Capacity of the queue of damage reports from readers; damage that does not fit is found again later.
const DAMAGE_REPORTS_MAX: usize = 256;

thread_local! {
    /// Set while reported damage is checked. That read must not report it again, or checking would never end.
    static IS_CHECKING: Cell<bool> = const { Cell::new(false) };
}

/// Sets [`IS_CHECKING`] while it lives. Other readers use the thread afterwards, even after a panic.
struct Checking;

impl Checking {
    fn begin() -> Checking {
        IS_CHECKING.set(true);
        Checking
    }
}

impl Drop for Checking {
    fn drop(&mut self) {
        IS_CHECKING.set(false);
    }
}

/// The damage that readers of the store have found.
#[derive(Clone)]
pub(crate) struct DamageReports {
    queue: Receiver<Damage>,
    /// Wakes the worker that repairs.
    arrived: Signal,
}

pub(crate) fn watch_damage(store: &RocksStore) -> DamageReports {
    let (sender, queue) = bounded(DAMAGE_REPORTS_MAX);
    let arrived = Signal::default();
    let reports = DamageReports { queue, arrived: arrived.clone() };
    store.watch(Box::new(move |error| {
        if !IS_CHECKING.get()
            && let Some(damage) = Damage::met(error)
        {
            drop(sender.try_send(damage));
            arrived.raise();
        }
    }));
    reports
}

/// What the worker that checks and the worker that repairs share.
pub(crate) struct Auditor {
    pub(crate) store: Arc<RocksStore>,
    pub(crate) headers: HeaderFetcher,
    pub(crate) shared: Arc<Shared>,
    pub(crate) tracker: Arc<AuditTracker>,
    pub(crate) core: Sender<CoreMessage>,
    /// Damage reported by readers.
    pub(crate) damage_reports: DamageReports,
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
        damage_reports: DamageReports,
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
        let _checking = Checking::begin();
        damage.is_gone(&*self.store)
    }

    /// Returns the unknown damage among the queued reports. Readers may add more at any rate.
    fn new_reports(&self) -> Vec<Damage> {
        let reports = self.damage_reports.queue.try_iter().take(DAMAGE_REPORTS_MAX);
        reports.filter(|damage| !self.tracker.knows(damage)).collect()
    }
}
