//! Who signed an event, whether that holds, and which members have it.

use data_encoding::HEXLOWER;
use ed25519_dalek::SIGNATURE_LENGTH;
use vigil_backend::{ClusterFailure, Provenance, ReplicaState, ReplicaStatus};
use vigil_crdt::control::Profile;
use vigil_model::{BlockRef, ClassSet, EventId, NodeId, ranges};
use vigil_node::Node;

use super::EvidenceService;
use super::error::ProofError;
use super::prover::Prover;
use crate::base::task::{blocking, flat};
use crate::base::writing::message::ask_core;

/// `None` if this node lacks the header of the event, or the event no longer exists.
pub(crate) async fn provenance(evidence: EvidenceService, id: EventId) -> Result<Option<Provenance>, ClusterFailure> {
    // A node that is stopping reports no peers.
    let peers = ask_core(&evidence.admin.core, move |node| peer_states(node, &id)).await.unwrap_or_default();
    let own = (evidence.members.me(), own_state(&evidence, &id));
    let replica = |(node, state)| ReplicaStatus { name: evidence.members.name(&node), this_node: node == own.0, state };
    let mut replicas: Vec<ReplicaStatus> = std::iter::once(own).chain(peers).map(replica).collect();
    replicas[1..].sort_by(|a, b| a.name.cmp(&b.name));
    flat(blocking(move || Ok(checked(&evidence, &id).map(|checked| Provenance { replicas, ..checked }))).await)
}

fn own_state(evidence: &EvidenceService, id: &EventId) -> ReplicaState {
    let absent = evidence.store.log_head(&id.log).map(|head| head.absent_seqs(id.class)).unwrap_or_default();
    if ranges::containing(&absent, id.seq).is_some() { ReplicaState::NotKept } else { ReplicaState::Held }
}

fn peer_states(node: &Node, id: &EventId) -> Vec<(NodeId, ReplicaState)> {
    let control = node.control();
    let views = node.peers();
    let me = node.log().node;
    let state = |peer: &NodeId| {
        let view = views.iter().find(|view| view.peer == *peer);
        let is_edge = control.member(peer).is_some_and(|member| member.profile != Profile::Full);
        let keeps = match view {
            Some(view) => view.interest.follows(peer, &id.log.node).has(id.class),
            None => !is_edge || *peer == id.log.node || ClassSet::ALWAYS.has(id.class),
        };
        let keeps = keeps && !node.gossip().placement().skipped(peer, &id.log.node).has(id.class);
        let keeps = keeps && (*peer == id.log.node || control.is_full(peer));
        let holds = node.gossip().bodies_with(peer, &id.log, id.class).iter().any(|blocks| blocks.contains(&id.seq));
        match (holds, keeps, view.is_some_and(|view| view.link.is_some())) {
            (true, ..) => ReplicaState::Held,
            (_, false, _) => ReplicaState::NotKept,
            (.., true) => ReplicaState::Pending,
            _ => ReplicaState::Unknown,
        }
    };
    control.active_members().filter(|peer| **peer != me).map(|peer| (*peer, state(peer))).collect()
}

/// All but the replicas.
fn checked(evidence: &EvidenceService, id: &EventId) -> Option<Provenance> {
    let signed = evidence.store.header(BlockRef { log: evidence.store.log_number(&id.log)?, seq: id.seq }).ok()??;
    let bytes = signed.bytes();
    let mut provenance = Provenance {
        author: evidence.members.name(&id.log.node),
        author_key: id.log.node.to_string(),
        block: id.seq,
        offset: id.offset,
        block_hash: signed.hash.to_hex(),
        signature: HEXLOWER.encode(&bytes[bytes.len() - SIGNATURE_LENGTH..]),
        ..Provenance::default()
    };
    let control = evidence.members.snapshot();
    let prover = Prover { evidence, control: &control };
    let bundle = prover.bundle(id, None).transpose()?;
    match bundle.and_then(|bundle| bundle.check().map_err(ProofError::Unproved)) {
        Ok(outcome) => {
            let witnesses = outcome.vouched.iter().flat_map(|vouched| &vouched.witnesses);
            provenance.witnesses = witnesses.map(|witness| evidence.members.name(&witness.node)).collect();
            provenance.checkpoint = outcome.vouched.map(|vouched| vouched.at.to_string());
            provenance.verified = true;
        }
        Err(problem) => provenance.problem = problem.to_string(),
    }
    Some(provenance)
}
