//! The limits of indexes.

/// Memory for cached parts of the indexes in cold storage.
pub(crate) const COLD_INDEX_CACHE_BYTES: usize = 64 * 1024 * 1024;
/// Bytes of listed terms in the index of an object; with more, it lists none.
pub(crate) const COLD_DICTIONARY_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Size of the filter in the index of an object; a power of two.
pub(crate) const COLD_FILTER_BYTES_MAX: usize = 32 * 1024 * 1024;
/// Spans of time in the index of an object; the shortest pauses between them are left out.
pub(crate) const COLD_TIME_SPANS_MAX: usize = 64;
