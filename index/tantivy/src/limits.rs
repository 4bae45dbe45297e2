//! Limits of the search index's memory.

/// Bytes of cached decrypted index data, across all index partitions.
pub const INDEX_PAGES_BYTES: usize = 32 * 1024 * 1024;
