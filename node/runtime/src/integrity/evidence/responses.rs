//! Serves API requests for proofs and checkpoints.

use std::sync::Arc;

use vigil_backend::{
    Boxed, CheckpointLog, CheckpointStatus, ClusterFailure, Evidence, FailureKind, WitnessStatus, fail,
};
use vigil_crdt::control::{Checkpoint, MemberState};
use vigil_model::{EventId, Timestamp};

use super::checkpoints;
use super::prover::Prover;
use crate::backend::{LiveNode, blocking};
use crate::membership::admin_service::AdminService;

impl Evidence for LiveNode {
    fn proof(&self, id: EventId, blocks: Option<u64>) -> Boxed<'static, Result<Option<String>, ClusterFailure>> {
        let admin_service = self.admin_service.clone();
        Box::pin(async move {
            let made = blocking(move || prove(&admin_service, &id, blocks)).await;
            made.unwrap_or_else(Err)
                .map_err(|why| fail(FailureKind::Conflict, "not_proved", &why, "see: vigil audit checkpoints"))
        })
    }

    fn checkpoints(&self) -> Boxed<'static, Result<Vec<CheckpointStatus>, ClusterFailure>> {
        let admin_service = self.admin_service.clone();
        Box::pin(
            async move { blocking(move || list(&admin_service, Timestamp::MIN)).await.map_err(|why| broken(&why)) },
        )
    }

    fn checkpoint(&self) -> Boxed<'static, Result<Vec<CheckpointStatus>, ClusterFailure>> {
        let admin_service = self.admin_service.clone();
        Box::pin(async move {
            let since = checkpoints::write_checkpoints(&admin_service).await?;
            blocking(move || list(&admin_service, since)).await.map_err(|why| broken(&why))
        })
    }
}

fn broken(why: &str) -> ClusterFailure {
    fail(FailureKind::Internal, "internal", why, "the node keeps running; see its log for the cause")
}

fn prove(admin_service: &AdminService, id: &EventId, blocks: Option<u64>) -> Result<Option<String>, String> {
    let control = admin_service.members.snapshot();
    let prover = Prover { store: &*admin_service.store, control: &control, tracker: &admin_service.shared.evidence };
    let Some(bundle) = prover.bundle(id, blocks)? else { return Ok(None) };
    bundle.write().map(Some).map_err(|fault| fault.to_string())
}

/// Lists all checkpoints or, unless `since` is `Timestamp::MIN`, only this node's from `since` on.
fn list(admin_service: &Arc<AdminService>, since: Timestamp) -> Vec<CheckpointStatus> {
    let control = admin_service.members.snapshot();
    let members = control.members().values().filter(|member| member.state == MemberState::Active);
    let members: Vec<_> = members.map(|member| member.node).collect();
    let own = |checkpoint: &Checkpoint<'_>| checkpoint.by == admin_service.members.me() && checkpoint.at >= since;
    let listed = control.checkpoints().into_iter();
    let listed = listed.filter(|checkpoint| since == Timestamp::MIN || own(checkpoint));
    let disputes = admin_service.shared.evidence.disputes.lock();
    let row = |checkpoint: Checkpoint<'_>| CheckpointStatus {
        by: admin_service.members.name(&checkpoint.by),
        node: checkpoint.by.to_string(),
        at: checkpoint.at.to_string(),
        logs: checkpoint.positions.iter().map(|(log, blocks, root)| log_row(log, *blocks, root)).collect(),
        witnesses: checkpoint.witnesses.iter().map(|(node, origin)| witness(admin_service, node, origin.at)).collect(),
        members: members.iter().filter(|node| **node != checkpoint.by).count() as u64,
        dispute: disputes.get(&checkpoint.place).cloned().unwrap_or_default(),
    };
    listed.map(row).collect()
}

fn log_row(log: &vigil_model::LogId, blocks: u64, root: &vigil_model::Hash) -> CheckpointLog {
    CheckpointLog { log: log.to_string(), blocks, root: root.to_hex() }
}

fn witness(admin_service: &AdminService, node: &vigil_model::NodeId, at: Timestamp) -> WitnessStatus {
    WitnessStatus { name: admin_service.members.name(node), node: node.to_string(), at: at.to_string() }
}
