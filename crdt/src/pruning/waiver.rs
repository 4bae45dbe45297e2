//! A signed statement that no member needs a run of blocks any more.
//!
//! A summary proves that it continues a log, but not what its blocks held. Without a waiver, any member could hide a
//! revocation or an erasure from a newcomer behind one.

use std::ops::Range;

use ed25519_dalek::{Signature, Signer, SigningKey, VerifyingKey};
use vigil_model::{Epoch, LogId, NodeId, Reader};

use crate::limits::WAIVER_SEQ_MAX;

const DOMAIN: &[u8] = b"vigil waiver v1";

/// States that all events in these blocks have expired, and that their control records are obsolete.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Waiver {
    pub log: LogId,
    pub seqs: Range<u64>,
    /// The author of the log, or a full member in place of a removed or restricted author.
    pub by: NodeId,
    signature: [u8; 64],
}

impl Waiver {
    /// The size of the encoded form.
    pub(crate) const BYTES: usize = 160;

    pub fn sign(log: LogId, seqs: Range<u64>, key: &SigningKey) -> Waiver {
        let unsigned = Waiver { log, seqs, by: NodeId(key.verifying_key().to_bytes()), signature: [0; 64] };
        Waiver { signature: key.sign(&unsigned.message()).to_bytes(), ..unsigned }
    }

    /// Whether `by` has signed it.
    pub fn is_authentic(&self) -> bool {
        let signature = Signature::from_bytes(&self.signature);
        VerifyingKey::from_bytes(&self.by.0).is_ok_and(|key| key.verify_strict(&self.message(), &signature).is_ok())
    }

    pub fn covers(&self, seqs: &Range<u64>) -> bool {
        self.seqs.start <= seqs.start && seqs.end <= self.seqs.end
    }

    /// The first block of a log is never waived, because it names the previous log.
    pub(crate) fn is_well_formed(&self) -> bool {
        0 < self.seqs.start && self.seqs.start < self.seqs.end && self.seqs.end < WAIVER_SEQ_MAX
    }

    fn statement(&self) -> Vec<u8> {
        let Waiver { log, seqs, by, .. } = self;
        [&log.node.0[..], &log.epoch.0, &seqs.start.to_le_bytes(), &seqs.end.to_le_bytes(), &by.0].concat()
    }

    fn message(&self) -> Vec<u8> {
        [DOMAIN, &self.statement()].concat()
    }

    /// Appends `node 32 ‖ epoch 16 ‖ first seq u64 ‖ end u64 ‖ signer 32 ‖ signature 64`.
    pub(crate) fn encode(&self, out: &mut Vec<u8>) {
        out.extend(self.statement());
        out.extend_from_slice(&self.signature);
    }

    /// Parses the output of [`Waiver::encode`], without checking the signature.
    pub(crate) fn decode(reader: &mut Reader<'_>) -> Option<Waiver> {
        let log = LogId { node: NodeId(reader.array()?), epoch: Epoch(reader.array()?) };
        let seqs = reader.u64()?..reader.u64()?;
        let waiver = Waiver { log, seqs, by: NodeId(reader.array()?), signature: reader.array()? };
        waiver.is_well_formed().then_some(waiver)
    }
}
