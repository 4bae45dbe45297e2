//! The erasure subsystem: serves requests, and keeps erased events from being shown after a start or a restore.

use std::path::PathBuf;
use std::sync::Arc;

use crossbeam_channel::Sender;
use vigil_backend::{
    Access, Boxed, ClusterFailure, ErasureBackend, ErasureOrder, ErasureStarted, ErasureStatus, QueryFailure,
    SeriesMatches, Status,
};
use vigil_crdt::LogStore;
use vigil_model::{EventId, RequestId};
use vigil_query::{PermittedQuery, TimeRange};

use super::requests::{Privacy, repeat_adopted_erasures, serve_searches, watch_late_events};
use super::restored_erasures;
use super::startup_barrier::release_when_synced;
use crate::base::cluster::identity::Identity;
use crate::base::cluster::members::Members;
use crate::base::cluster::peer_status::PeerRows;
use crate::base::error::RunError;
use crate::base::restore_marker::ClearWhenSynced;
use crate::base::shared::Shared;
use crate::base::subsystem::{Foundation, Subsystem, Tasks};
use crate::base::task::{blocking, flat, spawned};
use crate::base::worker::Plan;
use crate::base::writing::memory_buffer::MemoryBuffer;
use crate::base::writing::message::CoreMessage;
use crate::index::search::queries::Queries;

#[derive(Clone)]
pub(crate) struct ErasureSubsystem {
    pub(super) privacy: Arc<Privacy>,
    pub(super) identity: Arc<Identity>,
    pub(super) store: Arc<dyn LogStore>,
    pub(super) buffer: Arc<MemoryBuffer>,
    pub(super) core: Sender<CoreMessage>,
    pub(super) shared: Arc<Shared>,
    pub(super) data_dir: PathBuf,
    members: Arc<Members>,
    rows: Arc<PeerRows>,
}

impl ErasureSubsystem {
    pub(crate) fn new(foundation: &Foundation, privacy: Arc<Privacy>, queries: &Queries) -> ErasureSubsystem {
        ErasureSubsystem {
            privacy,
            identity: foundation.identity.clone(),
            store: foundation.store.clone(),
            buffer: queries.buffer.clone(),
            core: foundation.admin.core.clone(),
            shared: foundation.shared.clone(),
            data_dir: foundation.settings.data_dir.clone(),
            members: foundation.members.clone(),
            rows: foundation.rows.clone(),
        }
    }
}

impl Subsystem for ErasureSubsystem {
    fn start(&mut self, tasks: &mut Tasks) -> Result<(), RunError> {
        watch_late_events(self.privacy.clone(), tasks);
        serve_searches(self.privacy.clone(), tasks);
        repeat_adopted_erasures(self.privacy.clone(), tasks);
        // The erasures that came with a restored backup are hidden before the barrier can let a query through.
        tasks.runtime.block_on(restored_erasures::apply(self))?;
        tasks.worker(Plan::new("restore-marker"), ClearWhenSynced(self.rows.clone()));
        let erasure_mask = self.privacy.erasure_mask.clone();
        tasks.task(release_when_synced(self.shared.clone(), self.members.clone(), self.rows.clone(), erasure_mask));
        Ok(())
    }

    fn status(&self, status: &mut Status) {
        status.warnings.extend(self.privacy.warnings());
        if let Some(until) = self.rows.restored() {
            status.warnings.push(format!(
                "restored from a backup: events that were erased after {until} may be shown until this node syncs \
                 with a member"
            ));
        }
    }
}

impl ErasureBackend for ErasureSubsystem {
    fn held(&self, ids: Vec<EventId>) -> Boxed<'static, Result<u64, QueryFailure>> {
        let privacy = self.privacy.clone();
        Box::pin(async move { blocking(move || privacy.held(&ids)).await? })
    }

    fn find_series(&self, permitted: PermittedQuery) -> Boxed<'static, Result<SeriesMatches, QueryFailure>> {
        let privacy = self.privacy.clone();
        Box::pin(async move { privacy.find_series(permitted, TimeRange::ALL, Vec::new()).await })
    }

    fn erase(&self, order: ErasureOrder, _: Access) -> Boxed<'static, Result<ErasureStarted, ClusterFailure>> {
        let privacy = self.privacy.clone();
        // Spawned so that a client disconnect does not leave a request half written.
        Box::pin(async move { flat(spawned(async move { privacy.erase(order).await }).await) })
    }

    fn note_mentions(&self, request: RequestId, mentions: Vec<String>) -> Boxed<'static, Result<(), ClusterFailure>> {
        let privacy = self.privacy.clone();
        Box::pin(async move { privacy.note_mentions(request, &mentions).await })
    }

    fn has_deleted(&self, query: &vigil_backend::LateOrder) -> bool {
        self.privacy.has_deleted(query)
    }

    fn check_searchable(&self, query: &vigil_backend::LateOrder) -> Result<(), ClusterFailure> {
        self.privacy.check_searchable(query)
    }

    fn erasures(&self, prefix: &str) -> Vec<ErasureStatus> {
        self.privacy.erasures(prefix)
    }
}
