//! Writes an archive, piece by piece.

use vigil_model::Hash;

use super::manifest::Manifest;
use super::{BLOCK, END, END_BYTES, HEAD_BYTES, MAGIC, MANIFEST, Totals, VERSION};
use crate::transfer::BlockFrame;

/// Incremental archive encoder.
#[derive(Clone, Debug)]
pub struct Encoder {
    hasher: blake3::Hasher,
    totals: Totals,
}

impl Encoder {
    /// Starts an archive. Returns the encoder and the first bytes.
    pub fn begin(manifest: &Manifest) -> (Encoder, Vec<u8>) {
        let mut encoder = Encoder { hasher: blake3::Hasher::new(), totals: Totals::default() };
        let mut bytes = MAGIC.to_vec();
        bytes.push(VERSION);
        put(&mut bytes, MANIFEST, &manifest.encode());
        encoder.hasher.update(&bytes);
        (encoder, bytes)
    }

    /// Encodes the next block. `left_out` is the number of its bodies that should be included but are unavailable.
    pub fn block(&mut self, frame: &BlockFrame, left_out: u64) -> Vec<u8> {
        let encoded = frame.encode();
        let mut bytes = Vec::with_capacity(HEAD_BYTES + encoded.len());
        put(&mut bytes, BLOCK, &encoded);
        self.hasher.update(&bytes);
        self.totals.blocks += 1;
        self.totals.records += records(frame);
        self.totals.left_out += left_out;
        bytes
    }

    /// Counts bodies that should be included, but whose blocks are not.
    pub fn leave_out(&mut self, bodies: u64) {
        self.totals.left_out += bodies;
    }

    /// Returns the final bytes of the archive.
    pub fn end(mut self) -> Vec<u8> {
        let mut bytes = vec![END];
        bytes.extend_from_slice(&(END_BYTES as u32).to_le_bytes());
        for number in [self.totals.blocks, self.totals.records, self.totals.left_out] {
            bytes.extend_from_slice(&number.to_le_bytes());
        }
        self.hasher.update(&bytes);
        bytes.extend_from_slice(&Hash(*self.hasher.finalize().as_bytes()).0);
        bytes
    }
}

fn put(out: &mut Vec<u8>, kind: u8, bytes: &[u8]) {
    out.push(kind);
    out.extend_from_slice(&(bytes.len() as u32).to_le_bytes());
    out.extend_from_slice(bytes);
}

/// Returns the number of records in the included bodies, according to the header.
pub(super) fn records(frame: &BlockFrame) -> u64 {
    let claimed = |class| Some(u64::from(frame.header.as_ref()?.header.body(class)?.count));
    frame.bodies.iter().filter_map(|(class, _)| claimed(*class)).sum()
}
