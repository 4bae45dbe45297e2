//! Validates blocks received from peers. Every byte is treated as untrusted.

use std::sync::Arc;

use tokio::sync::OwnedSemaphorePermit;
use vigil_crdt::body::{self, NotAdmitted, Salts};
use vigil_crdt::control::Erasures;
use vigil_crdt::transfer::{BlockFrame, WireBody};
use vigil_crdt::{EncodedBody, LogStore};
use vigil_fate::LegalHolds;
use vigil_gossip::Fault;
use vigil_model::{BlockRef, BodyDigest, ClassSet, EventId, Records, SignedHeader, Timestamp};
use vigil_node::{Checked, OfferId, Ticket};

use crate::base::writing::prepared::{Outcome, Prepared};

/// A peer's block to check.
pub(crate) struct CheckJob {
    pub(crate) ticket: Ticket,
    pub(crate) offer: OfferId,
    /// The received block.
    pub(crate) frame: BlockFrame,
    /// Reserves the memory that the block occupies.
    pub(crate) permit: OwnedSemaphorePermit,
    /// All erasures. Received records that they cover are destroyed before they are stored.
    pub(crate) erasures: Erasures,
    /// Legal holds, which exempt records from these erasures.
    pub(crate) legal_holds: Arc<LegalHolds>,
}

/// Verifies the signature, decompresses within the limits, and verifies every root.
pub(crate) fn check(job: Box<CheckJob>, store: &dyn LogStore) -> Outcome {
    let CheckJob { frame, permit, erasures, legal_holds, .. } = *job;
    if frame.has_forged_waiver() {
        return Err(Fault::Signature);
    }
    let backfill = frame.header.is_none();
    let header = match &frame.header {
        Some(header) => {
            header.verify().map_err(|_| Fault::Signature)?;
            header.clone()
        }
        None => held_header(&frame, store)?,
    };
    let sealed = Timestamp::from_millis(header.header.sealed.millis() as i64);
    let mut prepared = Prepared { _permit: Some(permit), sealed, ..Prepared::default() };
    let mut brought = ClassSet::NONE;
    let mut holes = Vec::new();
    let log = header.header.log;
    let seq = header.header.seq;
    for (class, wire) in &frame.bodies {
        let claimed = header.header.body(*class).ok_or(Fault::Root)?;
        match receive(claimed, wire, erasures.offsets(&log, seq, *class), &legal_holds, store)? {
            ReceivedBody::Admitted(records, encoded) => {
                prepared.push(*class, records, encoded);
                brought = brought.with(*class);
            }
            // A later block may carry the erasure that explains the holes, so this block is not held back.
            ReceivedBody::UnknownHoles(offsets) => {
                holes.extend(offsets.first().map(|offset| EventId { log, seq, class: *class, offset: *offset }));
            }
        }
    }
    let control = std::mem::take(&mut prepared.control);
    if !backfill {
        prepared.header = Some(Box::new(header.clone()));
        prepared.waived = frame.waived;
    }
    Ok((Checked { header: Box::new(header), control, brought, holes }, Box::new(prepared)))
}

/// Returns the stored header, against which bodies without a header are checked.
fn held_header(frame: &BlockFrame, store: &dyn LogStore) -> Result<SignedHeader, Fault> {
    let log = store.log_number(&frame.log).ok_or(Fault::Chain)?;
    let held = store.header(BlockRef { log, seq: frame.seq });
    held.ok().flatten().ok_or(Fault::Chain)
}

/// A body that matches its header.
enum ReceivedBody {
    /// The records to store, and their encoded form.
    Admitted(Records, EncodedBody),
    /// It lacks the records at these offsets, which are not known to be erased.
    UnknownHoles(Vec<u32>),
}

/// Checks a received body. The records that are `known` to be erased are destroyed here, before anything is written.
fn receive(
    claimed: &BodyDigest,
    wire: &WireBody,
    known: &[u32],
    legal_holds: &LegalHolds,
    store: &dyn LogStore,
) -> Result<ReceivedBody, Fault> {
    let class = claimed.class;
    let (salts, records) = match wire {
        WireBody::Encoded(bytes) => store.decode(class, bytes).map_err(|_| Fault::Malformed)?,
        WireBody::Plain { seed, records } => (Salts::Seed(*seed), records.clone()),
    };
    // A legal hold only preserves records that still exist; a hole sent by a peer has nothing to preserve.
    let known = if legal_holds.is_empty() { known.to_vec() } else { legal_holds.free(class, known, &records) };
    let (records, salts) = match body::admit(claimed, salts, records, &known) {
        Ok(admitted) => admitted,
        Err(NotAdmitted::UnknownHoles(offsets)) => return Ok(ReceivedBody::UnknownHoles(offsets)),
        Err(NotAdmitted::Wrong(_)) => return Err(Fault::Root),
    };
    let encoded = store.encode(class, &records, &salts);
    Ok(ReceivedBody::Admitted(records, encoded))
}
