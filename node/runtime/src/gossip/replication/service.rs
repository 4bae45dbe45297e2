//! The replication subsystem: reports how this replica differs from those of the peers, and waits for them.

use std::sync::Arc;
use std::time::Duration;

use vigil_backend::{
    Boxed, ClusterFailure, ClusterStatus, Coverage, FailureKind, LogLag, Metrics, Missing, ReplicationBackend, fail,
};
use vigil_crdt::PlacedBlock;
use vigil_gossip::Event;
use vigil_model::{Class, LogId};

use super::copies::Copies;
use crate::base::clock;
use crate::base::cluster::last_contact;
use crate::base::cluster::peer_status::PeerRows;
use crate::base::error::RunError;
use crate::base::subsystem::{Foundation, Subsystem, Tasks};
use crate::base::wait::Attempts;
use crate::base::writing::admin::Admin;
use crate::base::writing::message::{CoreMessage, send_to_core};
use crate::base::{metrics, wait};

/// Duration of a sync round on a low-latency link.
const SYNC_ROUND: Duration = Duration::from_millis(300);
/// How often a sync checks whether it is done.
const SYNC_EVERY: Duration = Duration::from_millis(50);

#[derive(Clone)]
pub(crate) struct Replication {
    rows: Arc<PeerRows>,
    copies: Arc<Copies>,
    admin: Admin,
}

impl Replication {
    pub(crate) fn new(foundation: &Foundation, copies: Arc<Copies>) -> Replication {
        Replication { rows: foundation.rows.clone(), copies, admin: foundation.admin.clone() }
    }

    /// Refreshes the snapshot of the peers; a stopping node keeps its last one.
    fn refresh(&self) {
        let snapshots = self.rows.snapshots.clone();
        self.admin.inspect(move |machine| snapshots.refresh(machine));
    }

    /// Starts a sync round and waits until this node has everything that connected peers had at its start.
    async fn sync_round(&self, peer: Option<&str>, time_limit: Duration) -> Result<Vec<Missing>, ClusterFailure> {
        let only = peer.map(|text| self.rows.members.named(text)).transpose()?.map(|member| member.node);
        let begun = clock::now();
        send_to_core(&self.admin.core, CoreMessage::Gossip(Box::new(Event::SyncNow))).await;
        let attempts = Attempts::every(SYNC_EVERY).within(time_limit);
        // The state is only meaningful after a full round trip.
        wait::before_retry(SYNC_ROUND.max(3 * self.rows.longest_round_trip()).min(time_limit)).await;
        loop {
            self.refresh();
            let missing = self.rows.missing_as_of(begun, only.as_ref());
            let reachable = missing.iter().any(|one| !one.is_offline());
            if !reachable || !attempts.another().await {
                return Ok(missing);
            }
        }
    }
}

impl Subsystem for Replication {
    fn start(&mut self, tasks: &mut Tasks) -> Result<(), RunError> {
        last_contact::keep_saved(self.rows.clone(), tasks);
        Ok(())
    }

    fn metrics(&self, metrics: &mut Metrics) {
        metrics::collect_peers(metrics, &self.rows.peers());
    }
}

impl ReplicationBackend for Replication {
    fn lag(&self, peer: String) -> Result<Vec<LogLag>, ClusterFailure> {
        let node = self.rows.members.named(&peer)?.node;
        let heads = self.admin.inspect(move |machine| machine.gossip().heads_of(&node));
        let heads = heads.ok_or_else(|| fail(FailureKind::Unavailable, "busy", "the node is busy", "try again"))?;
        Ok(self.rows.lag(&node, &heads))
    }

    fn cluster(&self, full: bool) -> ClusterStatus {
        // Callers compare frontiers, so these must be fresh.
        self.refresh();
        self.rows.cluster(full)
    }

    fn missing(&self) -> Vec<Missing> {
        self.rows.missing(None)
    }

    fn coverage(&self, class: Class) -> Coverage {
        self.rows.coverage(class)
    }

    fn copies(
        &self,
        log: LogId,
        blocks: Vec<PlacedBlock>,
        copies: usize,
        time_limit: Duration,
    ) -> Boxed<'static, usize> {
        let confirmed = self.copies.clone();
        Box::pin(async move { confirmed.wait_all(log, &blocks, copies, time_limit).await })
    }

    fn sync(&self, peer: Option<String>, time_limit: Duration) -> Boxed<'static, Result<Vec<Missing>, ClusterFailure>> {
        let replication = self.clone();
        Box::pin(async move { replication.sync_round(peer.as_deref(), time_limit).await })
    }
}
