//! The lake: exports events continuously to one Delta table per class, for other engines to read.
//!
//! A node exports every log whose bodies it holds. The table says which blocks it has, so the node keeps no position of
//! its own, and a crash, a restored backup or a second writer cannot cause a duplicate. Any writer also erases, expires
//! and merges the rows of all others. See `docs/internals/adr/0029-open-files-have-no-leader.md`.

mod backlog;
mod cleaning;
mod duties;
mod erasures;
mod error;
mod export;
mod store;
mod subsystem;
mod worker;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64};

use parking_lot::Mutex;
use vigil_crdt::LogStore;
use vigil_crdt::control::{self, Control, Op, TableStep};
use vigil_fate::mask::ErasureMask;
use vigil_lake_parquet::{Sweep, Table};
use vigil_model::ranges::Ranges;
use vigil_model::{Class, ClassSet, LogId, Timestamp};
use vigil_settings::LakeSettings;

use self::cleaning::Examined;
use self::error::LakeError;
use self::store::{Connection, Waiter};
pub(crate) use self::subsystem::LakeSubsystem;
use crate::base::cluster::identity::has_left;
use crate::base::cluster::members::Members;
use crate::base::cluster::peer_status::PeerRows;
use crate::base::subsystem::Foundation;
use crate::base::worker::Signal;
use crate::base::writing::admin::Admin;
use crate::crdt::retention::RetentionTracker;

/// This node's access to the lake.
pub(crate) struct Lake {
    settings: LakeSettings,
    /// Whether this node has left a cluster, whose logs it may still hold.
    has_left: bool,
    store: Arc<dyn LogStore>,
    members: Arc<Members>,
    admin: Admin,
    rows: Arc<PeerRows>,
    retention: Arc<RetentionTracker>,
    erasure_mask: Arc<ErasureMask>,
    waiter: Waiter,
    connection: Connection,
    /// Held from reading events until their commit, so that an erasure cannot finish in between.
    tables: Mutex<Tables>,
    /// Bodies wait for their export before they can free disk space.
    is_urgent: AtomicBool,
    /// Raised when `is_urgent` is set.
    hurried: Signal,
    tracker: Tracker,
}

#[derive(Default)]
struct Tables {
    /// A table is closed after an error.
    open: BTreeMap<Class, Table>,
    examined: BTreeMap<Class, Examined>,
}

/// What can be read without waiting for the store.
#[derive(Default)]
struct Tracker {
    summaries: Mutex<BTreeMap<Class, Summary>>,
    /// Why the last pass failed; empty if it did not.
    problem: Mutex<String>,
    /// When the last pass without a problem began.
    exported_at: Mutex<Option<Timestamp>>,
    /// The blocks that neither a table nor this node has, as of the last pass.
    gaps: Mutex<BTreeMap<Class, Vec<vigil_backend::LakeGap>>>,
    exported_events: AtomicU64,
    removed_events: AtomicU64,
    failures: AtomicU64,
}

/// A table as this node saw it last.
#[derive(Clone)]
struct Summary {
    id: String,
    version: u64,
    files: u64,
    bytes: u64,
    events: u64,
    exported: BTreeMap<LogId, Ranges>,
}

/// A table while it is locked.
struct OpenTable<'a> {
    class: Class,
    table: &'a mut Table,
    examined: &'a mut Examined,
}

impl Lake {
    /// Creates the handle without contacting the store.
    pub(crate) fn new(
        foundation: &Foundation,
        retention: Arc<RetentionTracker>,
        erasure_mask: Arc<ErasureMask>,
    ) -> Arc<Lake> {
        let settings = &foundation.settings;
        let waiter = Waiter { runtime: foundation.runtime.clone(), shared: foundation.shared.clone() };
        Arc::new(Lake {
            settings: settings.lake.clone(),
            has_left: has_left(&settings.data_dir).unwrap_or(true),
            store: foundation.store.clone(),
            members: foundation.members.clone(),
            admin: foundation.admin.clone(),
            rows: foundation.rows.clone(),
            retention,
            erasure_mask,
            connection: Connection::new(settings, waiter.clone()),
            waiter,
            tables: Mutex::default(),
            hurried: Signal::default(),
            is_urgent: AtomicBool::new(false),
            tracker: Tracker::default(),
        })
    }

    fn is_on(&self) -> bool {
        !self.settings.location.to.is_empty()
    }

    fn exports(&self, class: Class) -> bool {
        self.is_on() && self.settings.classes.has(class)
    }

    /// Returns the table of a class that this node has declared at its present location.
    fn declared<'c>(&self, control: &'c Control, class: Class) -> Option<(&'c str, &'c control::Table)> {
        let me = self.members.me();
        let mine = (&me, self.settings.location.to.as_str());
        control.tables().find(|(_, table)| table.class() == class && table.writers().any(|writer| writer == mine))
    }

    /// Returns the classes whose tables this node looks after. One that it no longer exports still needs its erasures.
    fn served_classes(&self) -> ClassSet {
        let control = self.members.snapshot();
        Class::ALL
            .into_iter()
            .filter(|class| self.exports(*class) || self.declared(&control, *class).is_some())
            .collect()
    }

    /// Runs `work` on the newest version of a table. No other thread uses the lake meanwhile.
    fn with_table<T>(
        &self,
        class: Class,
        work: impl FnOnce(&mut OpenTable<'_>) -> Result<T, LakeError>,
    ) -> Result<T, LakeError> {
        let mut tables = self.tables.lock();
        if !self.members.snapshot().active(&self.members.me()) {
            return Err(LakeError::NoMember);
        }
        let known = tables.open.remove(&class);
        let is_fresh = known.is_none();
        let mut table = match known {
            Some(mut table) => table.refresh().map(|()| table)?,
            None => self.open(class)?,
        };
        self.declare(class, &table)?;
        if is_fresh {
            // A crash or an error may have left files behind.
            table.sweep(Sweep::SparingReaders)?;
        }
        let result =
            work(&mut OpenTable { class, table: &mut table, examined: tables.examined.entry(class).or_default() });
        self.publish(class, &table);
        if result.is_ok() {
            tables.open.insert(class, table);
        }
        result
    }

    /// Opens a table. One that this node has written before is not created anew: an unmounted directory would look as
    /// if every erasure were done.
    fn open(&self, class: Class) -> Result<Table, LakeError> {
        let expected = self.declared(&self.members.snapshot(), class).map(|(id, _)| id.to_owned());
        let create = expected.is_none().then_some(class);
        let table = Table::open(self.connection.store(class)?, self.members.me(), create)?;
        table.ok_or_else(|| LakeError::Gone { id: expected.unwrap_or_default() })
    }

    /// Tells all members about a table, before this node writes a row to it.
    fn declare(&self, class: Class, table: &Table) -> Result<(), LakeError> {
        let control = self.members.snapshot();
        if control.has_forgotten_table(table.id()) {
            return Err(LakeError::Forgotten { class });
        }
        match self.declared(&control, class) {
            Some((id, _)) if id == table.id() => Ok(()),
            Some((id, _)) => Err(LakeError::Gone { id: id.to_owned() }),
            None if !self.is_of_this_cluster(&control, table) => Err(LakeError::Foreign),
            None => {
                tracing::info!(%class, table = table.id(), "exporting to a table of the lake");
                self.record(table.id(), TableStep::Declare { class, location: self.settings.location.to.clone() })
            }
        }
    }

    /// Whether a member has written a table, or the node from whose backup this one was restored. The erasures of
    /// another cluster would not reach what this node writes.
    fn is_of_this_cluster(&self, control: &Control, table: &Table) -> bool {
        let heads = self.store.log_heads();
        let is_predecessor = |writer| !self.has_left && heads.iter().any(|head| head.log.node == writer);
        table.snapshot().writers().any(|writer| control.member(&writer).is_some() || is_predecessor(writer))
    }

    /// Writes a control record, which is in effect on return.
    fn record(&self, table: &str, step: TableStep) -> Result<(), LakeError> {
        let written = self.waiter.wait(self.admin.change(Op::Table { table: table.to_owned(), step }))?;
        written.map(drop).map_err(LakeError::NotRecorded)
    }

    fn publish(&self, class: Class, table: &Table) {
        let snapshot = table.snapshot();
        let summary = Summary {
            id: table.id().to_owned(),
            version: table.version(),
            files: snapshot.files().count() as u64,
            bytes: snapshot.files().map(|file| file.bytes).sum(),
            events: snapshot.files().map(|file| file.contents.rows).sum(),
            exported: self.store.log_heads().iter().map(|head| (head.log, snapshot.exported(&head.log))).collect(),
        };
        self.tracker.summaries.lock().insert(class, summary);
    }
}
