//! Serves API requests for proofs and checkpoints.

use vigil_backend::{
    Boxed, CheckpointLog, CheckpointStatus, ClusterFailure, Evidence, FailureKind, WitnessStatus, fail,
};
use vigil_crdt::control::{Checkpoint, MemberState};
use vigil_model::{EventId, Timestamp};

use super::error::ProofError;
use super::prover::Prover;
use super::{EvidenceService, checkpoints};
use crate::base::task::blocking;

impl Evidence for EvidenceService {
    fn proof(&self, id: EventId, blocks: Option<u64>) -> Boxed<'static, Result<Option<String>, ClusterFailure>> {
        let evidence = self.clone();
        Box::pin(async move {
            let made = blocking(move || prove(&evidence, &id, blocks)).await;
            made.unwrap_or_else(|error| Err(error.into())).map_err(|why| {
                fail(FailureKind::Conflict, "not_proved", &why.to_string(), "see: vigil audit checkpoints")
            })
        })
    }

    fn checkpoints(&self) -> Boxed<'static, Result<Vec<CheckpointStatus>, ClusterFailure>> {
        let evidence = self.clone();
        Box::pin(async move { Ok(blocking(move || list(&evidence, Timestamp::MIN)).await?) })
    }

    fn checkpoint(&self) -> Boxed<'static, Result<Vec<CheckpointStatus>, ClusterFailure>> {
        let evidence = self.clone();
        Box::pin(async move {
            let since = checkpoints::write_checkpoints(&evidence).await?;
            Ok(blocking(move || list(&evidence, since)).await?)
        })
    }
}

fn prove(evidence: &EvidenceService, id: &EventId, blocks: Option<u64>) -> Result<Option<String>, ProofError> {
    let control = evidence.members.snapshot();
    let prover = Prover { evidence, control: &control };
    let Some(bundle) = prover.bundle(id, blocks)? else { return Ok(None) };
    bundle.write().map(Some).map_err(ProofError::Unwritable)
}

/// Lists all checkpoints or, unless `since` is `Timestamp::MIN`, only this node's from `since` on.
fn list(evidence: &EvidenceService, since: Timestamp) -> Vec<CheckpointStatus> {
    let control = evidence.members.snapshot();
    let members = control.members().values().filter(|member| member.state == MemberState::Active);
    let members: Vec<_> = members.map(|member| member.node).collect();
    let own = |checkpoint: &Checkpoint<'_>| checkpoint.by == evidence.members.me() && checkpoint.at >= since;
    let listed = control.checkpoints().into_iter();
    let listed = listed.filter(|checkpoint| since == Timestamp::MIN || own(checkpoint));
    let disputes = evidence.tracker.disputes.lock();
    let row = |checkpoint: Checkpoint<'_>| CheckpointStatus {
        by: evidence.members.name(&checkpoint.by),
        node: checkpoint.by.to_string(),
        at: checkpoint.at.to_string(),
        logs: checkpoint.positions.iter().map(|(log, blocks, root)| log_row(log, *blocks, root)).collect(),
        witnesses: checkpoint.witnesses.iter().map(|(node, origin)| witness(evidence, node, origin.at)).collect(),
        members: members.iter().filter(|node| **node != checkpoint.by).count() as u64,
        dispute: disputes.get(&checkpoint.place).cloned().unwrap_or_default(),
    };
    listed.map(row).collect()
}

fn log_row(log: &vigil_model::LogId, blocks: u64, root: &vigil_model::Hash) -> CheckpointLog {
    CheckpointLog { log: log.to_string(), blocks, root: root.to_hex() }
}

fn witness(evidence: &EvidenceService, node: &vigil_model::NodeId, at: Timestamp) -> WitnessStatus {
    WitnessStatus { name: evidence.members.name(node), node: node.to_string(), at: at.to_string() }
}
