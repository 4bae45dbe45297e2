//! A self-verifying archive of signed blocks, for offline transfer (`docs/internals/formats/archive.md`).
//!
//! ```text
//! "VIGILARC" │ version u8 = 1 │ pieces: kind u8 │ length u32 │ bytes
//! kind 1 manifest (once, first) · 2 block frame (with its header) · 3 end (once, last)
//! ```
//! Blocks are ordered so that a node can accept them: each log by ascending seq, and an author's admission before that
//! author's blocks. [`Decoder`] parses untrusted bytes; [`Verifier`] checks that the blocks are what their authors
//! signed.

mod decoder;
mod encoder;
mod manifest;
mod verifier;

pub use decoder::{Decoder, Item};
pub use encoder::Encoder;
pub use manifest::{Manifest, Stretch};
pub use verifier::Verifier;

use crate::transfer::FrameError;

/// Magic bytes at the start of every archive.
pub const MAGIC: &[u8; 8] = b"VIGILARC";
/// Those of the index beside an archive in cold storage.
pub const INDEX_MAGIC: &[u8; 8] = b"VIGILIDX";
const VERSION: u8 = 1;
const MANIFEST: u8 = 1;
const BLOCK: u8 = 2;
const END: u8 = 3;
/// Size of a piece's kind and length fields.
const HEAD_BYTES: usize = 5;
/// Size of the end piece: the counts of blocks, records and omitted bodies (u64 each), then the hash.
const END_BYTES: usize = 24 + 32;

/// The counts in an archive's end piece.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Totals {
    /// Number of blocks.
    pub blocks: u64,
    /// Number of records in the included bodies.
    pub records: u64,
    /// Number of bodies of the selected classes that headers list but the exporting node lacked: missing, dropped or
    /// damaged.
    pub left_out: u64,
}

/// An error in decoding an archive.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ArchiveError {
    /// The input is not an archive.
    #[error("this is not a Vigil archive")]
    NotAnArchive,
    /// The format version is newer than this program.
    #[error("archive version {0} is not known here; use the newer vigil that wrote it")]
    Version(u8),
    /// A size limit is exceeded.
    #[error("oversized archive: {0}")]
    Oversized(&'static str),
    /// The encoding is not canonical.
    #[error("malformed archive: {0}")]
    Malformed(&'static str),
    /// A block cannot be decoded.
    #[error("malformed archive, block {at}: {source}")]
    Block {
        /// Zero-based index of the block in the archive.
        at: u64,
        /// The decoding error.
        source: FrameError,
    },
    /// The bytes have changed since the archive was written.
    #[error("the archive is damaged: its checksum does not match")]
    Hash,
    /// The end piece is missing.
    #[error("the archive is cut off after {0} blocks; copy it again")]
    CutOff(u64),
}

#[cfg(test)]
mod tests;
