//! The backup subsystem: runs the schedule, and serves API requests for backups, exports and imports.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use crossbeam_channel::Sender;
use parking_lot::Mutex;
use tokio::sync::Notify;
use vigil_backend::{
    ArchiveImport, ArchiveSelection, BackupBackend, BackupDone, BackupProgress, BackupRequest, BackupSchedule,
    BackupSet, BackupSetTask, Boxed, ClusterFailure, DeletedEvents, FailureKind, Metrics, Pieces, RebuildRequest,
    RebuildStatus, Redundancy, Status, fail,
};
use vigil_backup::{Progress, Stores};
use vigil_crdt::LogStore;
use vigil_model::ClusterId;
use vigil_settings::BackupSettings;

use super::create::{BackupRun, progress};
use super::erased::Reporter;
use super::export::Selection;
use super::import::Importer;
use super::recovery::Recovery;
use super::redundancy;
use super::schedule::Scheduler;
use crate::base::calls::Calls;
use crate::base::cluster::identity::Identity;
use crate::base::cluster::members::{Found, Members};
use crate::base::cluster::peer_status::PeerRows;
use crate::base::error::RunError;
use crate::base::metrics;
use crate::base::shared::Shared;
use crate::base::subsystem::{Foundation, Subsystem, Tasks};
use crate::base::task::{blocking, flat, spawned};
use crate::base::worker::Plan;
use crate::base::writing::admin::Admin;
use crate::base::writing::message::CoreMessage;
use crate::crdt::cold_storage::{ColdStorage, Repairs};
use crate::crdt::retention::RetentionTracker;
use crate::crdt::signed_bodies::SignedBodies;

/// How long changes of the control records gather before backups are compared with the erasures.
const GATHER: Duration = Duration::from_secs(1);

/// The parts of the node that these requests need.
#[derive(Clone)]
pub(crate) struct BackupService {
    pub(crate) identity: Arc<Identity>,
    pub(crate) store: Arc<dyn LogStore>,
    pub(crate) shared: Arc<Shared>,
    pub(crate) members: Arc<Members>,
    pub(crate) core: Sender<CoreMessage>,
    pub(crate) data_dir: PathBuf,
    pub(crate) cold_storage: Arc<ColdStorage>,
    pub(super) stores: Stores,
    pub(super) reader: Arc<dyn SignedBodies>,
    pub(super) retention: Arc<RetentionTracker>,
    pub(super) rows: Arc<PeerRows>,
    pub(super) calls: Calls,
    /// Progress of the running backup, if any.
    pub(super) running: Arc<Mutex<Option<Arc<Progress>>>>,
    /// The state of scheduled backups; `None` without a schedule.
    pub(super) schedule_status: Arc<Mutex<Option<BackupSchedule>>>,
    /// Notified when an attempt at a backup has ended.
    pub(super) backed_up: Arc<Notify>,
    pub(super) schedule: Option<BackupSettings>,
    /// Held by the import that recovers deleted events.
    pub(super) recovering: Arc<tokio::sync::Mutex<()>>,
}

impl BackupService {
    pub(crate) fn new(
        foundation: &Foundation,
        cold_storage: Arc<ColdStorage>,
        reader: Arc<dyn SignedBodies>,
        retention: Arc<RetentionTracker>,
    ) -> BackupService {
        let service = BackupService {
            reader,
            stores: Stores::new(&foundation.settings.backup_store, &foundation.settings.outbound),
            identity: foundation.identity.clone(),
            store: foundation.store.clone(),
            shared: foundation.shared.clone(),
            members: foundation.members.clone(),
            core: foundation.admin.core.clone(),
            data_dir: foundation.settings.data_dir.clone(),
            cold_storage,
            retention,
            rows: foundation.rows.clone(),
            calls: foundation.calls.clone(),
            running: Arc::default(),
            backed_up: Arc::default(),
            recovering: Arc::default(),
            schedule_status: Arc::default(),
            schedule: foundation.settings.backup.clone(),
        };
        service.serve_members();
        super::recovery::turns::serve(&service);
        service
    }
}

impl Subsystem for BackupService {
    fn start(&mut self, tasks: &mut Tasks) -> Result<(), RunError> {
        if let Some(schedule) = self.schedule.clone() {
            // A backup made earlier could hold events that were erased while this node was away.
            let plan = Plan::new("backups").start_when(&self.shared.startup_barrier).long_rounds();
            tasks.worker(plan, Scheduler::new(self.clone(), schedule));
        }
        let reporter = Reporter {
            data_dir: self.data_dir.clone(),
            stores: self.stores.clone(),
            members: self.members.clone(),
            admin: Admin { core: self.core.clone() },
            backed_up: self.backed_up.clone(),
            looked: None,
        };
        tasks.worker(Plan::new("erased-in-backups").wake_on(tasks.control_changes()).debounce(GATHER), reporter);
        Ok(())
    }

    fn status(&self, status: &mut Status) {
        status.backup.clone_from(&self.schedule_status.lock());
    }

    fn metrics(&self, metrics: &mut Metrics) {
        if let Some(schedule) = &*self.schedule_status.lock() {
            metrics::collect_backups(metrics, schedule);
        }
    }
}

impl BackupBackend for BackupService {
    fn backup(&self, request: BackupRequest) -> Boxed<'static, Result<BackupDone, ClusterFailure>> {
        let service = self.clone();
        Box::pin(async move {
            flat(
                spawned(async move { flat(blocking(move || BackupRun { service: &service }.run(&request)).await) })
                    .await,
            )
        })
    }

    fn backup_set(&self, task: BackupSetTask) -> Boxed<'static, Result<BackupSet, ClusterFailure>> {
        let service = self.clone();
        Box::pin(async move { Ok(spawned(async move { service.work_on_set(task).await }).await?) })
    }

    fn backing_up(&self) -> BackupProgress {
        progress(self)
    }

    fn redundancy(&self) -> Boxed<'static, Result<Redundancy, ClusterFailure>> {
        Box::pin(redundancy::report(self.clone()))
    }

    fn rebuild(&self, request: RebuildRequest) -> Boxed<'static, Result<RebuildStatus, ClusterFailure>> {
        let service = self.clone();
        let start = move || crate::crdt::rebuild::request(&service.data_dir, &service.shared, &request);
        Box::pin(async move { flat(blocking(start).await) })
    }

    fn rebuilding(&self) -> Boxed<'static, Result<RebuildStatus, ClusterFailure>> {
        let dir = self.data_dir.clone();
        Box::pin(async move { flat(blocking(move || Ok(crate::crdt::rebuild::status(&dir))).await) })
    }

    fn export(&self, choice: ArchiveSelection) -> Boxed<'static, Result<Pieces, ClusterFailure>> {
        let service = self.clone();
        Box::pin(async move {
            let nodes = service.nodes(&choice.nodes)?;
            let store = service.store.clone();
            let cluster = service.identity.home.cluster;
            let node = service.identity.log.node;
            let control = service.members.snapshot();
            let chosen = blocking(move || {
                let mut selection = Selection::choose(store, cluster, node, &choice, &nodes)?;
                selection.count_cold_blocks(&control, &choice, &nodes);
                Ok(selection)
            });
            Ok(flat(chosen.await)?.stream(service.reader.clone()))
        })
    }

    fn import(
        &self,
        cluster: ClusterId,
        deleted: DeletedEvents,
    ) -> Boxed<'static, Result<Box<dyn ArchiveImport>, ClusterFailure>> {
        let ours = self.identity.home.cluster;
        let importing = Importer::new(self.store.clone(), self.core.clone(), self.identity.log.node);
        let importing = importing.with(Repairs::new(self.cold_storage.clone()), Recovery::new(self.clone(), deleted));
        Box::pin(async move {
            if cluster == ours {
                return Ok(Box::new(importing) as Box<dyn ArchiveImport>);
            }
            let message = format!(
                "the archive comes from cluster {cluster}, this node belongs to {ours}: its blocks cannot become part of \
                 another cluster's logs"
            );
            Err(fail(
                FailureKind::Conflict,
                "foreign_cluster",
                &message,
                "to ingest its events as new ones: vigil export --blocks FILE --file events.ndjson, then vigil ingest",
            ))
        })
    }
}

impl BackupService {
    /// Resolves names or key prefixes to node ids, including removed members.
    fn nodes(&self, named: &[String]) -> Result<Vec<vigil_model::NodeId>, ClusterFailure> {
        let find = |text: &String| match self.members.find(text) {
            Found::One(member) => Ok(member.node),
            Found::NoMatch => Err(fail(
                FailureKind::NotFound,
                "unknown_peer",
                &format!("there is no node `{text}`"),
                "see: vigil peers",
            )),
            Found::Several => Err(fail(
                FailureKind::Conflict,
                "ambiguous",
                &format!("several keys begin with `{text}`"),
                "give more of the key",
            )),
        };
        named.iter().map(find).collect()
    }
}
