//! Builds the proof for one event from its header and its body, wherever that is.

use std::cmp::Reverse;

use vigil_backend::Absence;
use vigil_crdt::body;
use vigil_crdt::control::{Checkpoint, Control, RecordPosition};
use vigil_model::{BlockRef, Class, EventId};
use vigil_verify::limits::PROOF_WITNESSES_MAX;
use vigil_verify::{Bundle, Proved, Vouchers};

use super::EvidenceService;
use super::error::ProofError;
use crate::crdt::signed_bodies::ColdReads;

/// The inputs of a proof.
pub(super) struct Prover<'a> {
    pub(super) evidence: &'a EvidenceService,
    pub(super) control: &'a Control,
}

impl Prover<'_> {
    /// Returns the proof of an event under the checkpoint that covers `blocks` blocks of its log, or else under the one
    /// with the most witnesses. `None` if the event does not exist.
    pub(super) fn bundle(&self, id: &EventId, blocks: Option<u64>) -> Result<Option<Bundle>, ProofError> {
        let Some(event) = self.proved(id)? else { return Ok(None) };
        let checkpoints = self.control.checkpoints();
        let stated = checkpoints.iter().filter_map(|checkpoint| Some((checkpoint, covered(checkpoint, id)?)));
        let store = &self.evidence.store;
        let pruned = store.log_number(&id.log).map(|log| store.pruned(log)).unwrap_or_default();
        // An obsolete checkpoint may outlast the headers at its end.
        let has_root = |covers: u64| pruned.containing(covers).is_none_or(|summary| summary.seqs.start == covers);
        let chosen = stated
            .filter(|(_, covers)| has_root(*covers))
            .filter(|(_, covers)| blocks.is_none_or(|blocks| blocks == *covers))
            .max_by_key(|(checkpoint, covers)| (checkpoint.witnesses.len().min(PROOF_WITNESSES_MAX), Reverse(*covers)));
        if chosen.is_none()
            && let Some(blocks) = blocks
        {
            return Err(ProofError::NoCheckpoint { blocks });
        }
        let vouched = match chosen {
            Some((checkpoint, covers)) => self.vouchers(id, checkpoint, covers)?,
            None => None,
        };
        let bundle = Bundle { event, vouched };
        bundle.check().map_err(ProofError::Unproved)?;
        Ok(Some(bundle))
    }

    fn vouchers(&self, id: &EventId, by: &Checkpoint<'_>, blocks: u64) -> Result<Option<Vouchers>, ProofError> {
        let Some(checkpoint) = self.proved(&named(&by.place))? else { return Ok(None) };
        let path = self.evidence.tracker.trees.lock().path(&*self.evidence.store, &id.log, id.seq, blocks)?;
        let path = path.expect("the checkpoint was chosen because it covers the block");
        let places = by.witnesses.values().take(PROOF_WITNESSES_MAX).map(|witness| named(&witness.place));
        let witnesses = places.filter_map(|place| self.proved(&place).transpose()).collect::<Result<_, _>>()?;
        Ok(Some(Vouchers { path, checkpoint, witnesses }))
    }

    /// Returns a record with its Merkle path to the header; `None` if it does not exist.
    fn proved(&self, id: &EventId) -> Result<Option<Proved>, ProofError> {
        let EvidenceService { store, reader, .. } = self.evidence;
        let Some(log) = store.log_number(&id.log) else { return Ok(None) };
        let Some(header) = store.header(BlockRef { log, seq: id.seq })? else { return Ok(None) };
        let encoded = match reader.signed_bodies(id.class, &[(id.log, id.seq)], ColdReads::Always).pop() {
            Some(Ok(encoded)) => encoded,
            Some(Err(absence @ Absence::Unreachable(_))) => return Err(ProofError::Absent(absence)),
            Some(Err(_)) | None => return Ok(None),
        };
        let (salts, records) = store.decode(id.class, &encoded.0)?;
        let record = records.raw(id.offset as usize).filter(|raw| !raw.is_empty()).map(<[u8]>::to_vec);
        let proof = body::prove(&records, &salts, id.offset);
        Ok(record.zip(proof).map(|(record, proof)| Proved { header, class: id.class, proof, record }))
    }
}

/// Returns how many blocks of the event's log the checkpoint covers, if it is by the event's author and includes the
/// event.
fn covered(checkpoint: &Checkpoint<'_>, id: &EventId) -> Option<u64> {
    let (_, blocks, _) = checkpoint.positions.iter().find(|(log, _, _)| *log == id.log)?;
    (checkpoint.by == id.log.node && *blocks > id.seq).then_some(*blocks)
}

fn named(place: &RecordPosition) -> EventId {
    EventId { log: place.log, seq: place.seq, class: Class::Control, offset: place.offset }
}
