//! How the index reaches the files of its segments. The shell compresses, checksums, encrypts and caches their pages.

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use vigil_model::Reader;
use vigil_promql::StorageError;

/// The place of a page in its file.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Extent {
    pub offset: u64,
    pub length: u32,
}

/// Why a page was not read.
#[derive(Debug, thiserror::Error)]
pub enum PageError {
    /// Retention or an erasure removed the segment after the query had begun.
    #[error("a segment of the series index was removed")]
    Removed,
    #[error("a page of the series index is malformed")]
    Malformed,
    #[error(transparent)]
    Failed(StorageError),
}

/// Reads the pages of one segment.
pub trait PageSource: Send + Sync {
    /// Returns exactly the bytes that were written.
    fn page(&self, extent: Extent) -> Result<Arc<[u8]>, PageError>;
}

/// Writes the pages of one segment.
pub trait PageSink {
    type Error;

    fn write(&mut self, page: &[u8]) -> Result<Extent, Self::Error>;
}

impl Extent {
    pub(super) const BYTES: usize = 12;

    pub(super) fn put(self, out: &mut Vec<u8>) {
        out.extend_from_slice(&self.offset.to_le_bytes());
        out.extend_from_slice(&self.length.to_le_bytes());
    }

    pub(super) fn read(reader: &mut Reader<'_>) -> Option<Extent> {
        Some(Extent { offset: reader.u64()?, length: reader.u32()? })
    }
}
