//! What proofs and archives need of the reader of the log, which is in a later group of modules.

use vigil_backend::Absence;
use vigil_crdt::EncodedBody;
use vigil_model::{Class, LogId};

/// A block of any log, by its seq.
pub(crate) type BlockId = (LogId, u64);

/// Whether a read goes as far as cold storage, which can be slow and cost money.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ColdReads {
    Never,
    /// Only with `archive.query: always`.
    LikeQueries,
    Always,
}

/// Reads whole bodies with their salts, so that they can be checked against their headers.
pub(crate) trait SignedBodies: Send + Sync {
    /// Returns the body of each block in the layout of archives, wherever it is. It blocks, and takes at most
    /// [`BODIES_AT_ONCE`](crate::base::limits::BODIES_AT_ONCE) blocks.
    fn signed_bodies(&self, class: Class, blocks: &[BlockId], cold: ColdReads) -> Vec<Result<EncodedBody, Absence>>;
}
