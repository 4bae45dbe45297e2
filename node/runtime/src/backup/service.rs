//! Serves API requests for backups, exports and imports.

use std::path::PathBuf;
use std::sync::Arc;

use crossbeam_channel::Sender;
use futures::stream::BoxStream;
use vigil_backend::{
    ArchiveImport, ArchiveSelection, BackupBackend, BackupDone, BackupProgress, BackupRequest, Boxed, ClusterFailure,
    FailureKind, RebuildRequest, RebuildStatus, Redundancy, fail,
};
use vigil_crdt::LogStore;
use vigil_model::ClusterId;

use super::create::{BackupRun, progress};
use super::export::Selection;
use super::import::Importer;
use super::redundancy;
use crate::backend::{blocking, flat, spawned};
use crate::cold_storage::{ColdStorage, Repairs};
use crate::engine::message::CoreMessage;
use crate::membership::identity::Identity;
use crate::membership::members::{Found, Members};
use crate::shared::Shared;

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

    fn backing_up(&self) -> BackupProgress {
        progress(self)
    }

    fn redundancy(&self) -> Boxed<'static, Result<Redundancy, ClusterFailure>> {
        Box::pin(redundancy::report(self.clone()))
    }

    fn rebuild(&self, request: RebuildRequest) -> Boxed<'static, Result<RebuildStatus, ClusterFailure>> {
        let service = self.clone();
        let start = move || crate::rebuild::request(&service.data_dir, &service.shared, &request);
        Box::pin(async move { flat(blocking(start).await) })
    }

    fn rebuilding(&self) -> Boxed<'static, Result<RebuildStatus, ClusterFailure>> {
        let dir = self.data_dir.clone();
        Box::pin(async move { flat(blocking(move || Ok(crate::rebuild::status(&dir))).await) })
    }

    fn export(
        &self,
        choice: ArchiveSelection,
    ) -> Boxed<'static, Result<BoxStream<'static, Result<Vec<u8>, String>>, ClusterFailure>> {
        let service = self.clone();
        Box::pin(async move {
            let nodes = service.nodes(&choice.nodes)?;
            let (store, cluster, node) =
                (service.store.clone(), service.identity.home.cluster, service.identity.log.node);
            let chosen = blocking(move || Selection::choose(store, cluster, node, &choice, &nodes)).await;
            Ok(flat(chosen)?.stream())
        })
    }

    fn import(&self, cluster: ClusterId) -> Boxed<'static, Result<Box<dyn ArchiveImport>, ClusterFailure>> {
        let ours = self.identity.home.cluster;
        let importing = Importer::new(self.store.clone(), self.core.clone(), self.identity.log.node);
        let importing = importing.with(Repairs::new(self.cold_storage.clone()));
        Box::pin(async move {
            if cluster == ours {
                return Ok(Box::new(importing) as Box<dyn ArchiveImport>);
            }
            let message = format!(
                "the archive is of cluster {cluster}, this node belongs to {ours}: its blocks cannot become part of \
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
