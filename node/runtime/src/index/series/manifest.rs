//! What the series index needs to go on after a restart: its segments, and how far they reach in the log.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use vigil_metrics::index::{NumberingId, Replay, SegmentLayout};
use vigil_model::cipher::Note;
use vigil_model::{BlockRef, LogNumber};

use super::losses::KnownLosses;

/// The version of the manifest and of the segments' pages. An index of another version is rebuilt.
const VERSION: u8 = 3;

#[derive(Default, Serialize, Deserialize)]
pub(super) struct Manifest {
    /// The segments and replays have everything up to this local sequence number.
    pub(super) position: u64,
    pub(super) segments: Vec<ListedSegment>,
    pub(super) replays: Vec<Replay>,
    pub(super) losses: KnownLosses,
    /// The bodies that were damaged when it was their turn.
    pub(super) unreadable: BTreeSet<Block>,
}

#[derive(Serialize, Deserialize)]
pub(super) struct ListedSegment {
    pub(super) numbering: NumberingId,
    pub(super) file: u64,
    pub(super) stored: StoredFile,
    pub(super) layout: SegmentLayout,
}

#[derive(Clone, Copy, Serialize, Deserialize)]
pub(super) struct StoredFile {
    pub(super) bytes: u64,
    /// Names its key, if it is encrypted.
    pub(super) note: Option<Note>,
}

/// A [`BlockRef`] as it is stored.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Block {
    log: u32,
    seq: u64,
}

impl From<BlockRef> for Block {
    fn from(block: BlockRef) -> Block {
        Block { log: block.log.0, seq: block.seq }
    }
}

impl From<Block> for BlockRef {
    fn from(block: Block) -> BlockRef {
        BlockRef { log: LogNumber(block.log), seq: block.seq }
    }
}

impl Manifest {
    pub(super) fn encode(&self) -> Vec<u8> {
        let mut bytes = vec![VERSION];
        postcard::to_extend(self, &mut bytes).expect("a manifest has only numbers and lists");
        bytes
    }

    pub(super) fn decode(bytes: &[u8]) -> Option<Manifest> {
        postcard::from_bytes(bytes.strip_prefix(&[VERSION])?).ok()
    }
}
