//! The RocksDB implementation of [`LogStore`].
//!
//! Rows, checks and recovery come from [`vigil_crdt::KeyedStore`]. This crate adds the engine, compression, disk
//! limits and body encryption.

pub mod bench;
mod checksums;
mod codec;
mod damaged_files;
mod database;
mod disk_space;
mod encryption;
mod engine;
mod error;
mod files;
mod format;
mod manifest;
mod purge;
mod read_only;
mod reclaim;
mod replace;
mod store;
mod wreck;
mod write_ahead;

pub use checksums::{ChecksumError, ScanPosition, verify_checksums};
pub use codec::ZstdCodec;
pub use engine::{EncryptionBatch, RocksEngine};
pub use format::is_encrypted;
pub use replace::Replacement;
pub use store::{RocksStore, Watcher};
pub use wreck::Wreck;
pub use write_ahead::write_ahead_damage;

use std::sync::Arc;

#[cfg(doc)]
use vigil_crdt::LogStore;
use vigil_model::cipher::Cipher;

/// Resource limits and options of a store.
#[derive(Clone, Debug)]
pub struct Options {
    /// Read cache size: half for file blocks, half for decoded packs.
    pub cache_bytes: usize,
    /// Memory for writes that have not been flushed to SST files.
    pub memtable_bytes: usize,
    /// Disk usage at which new blocks are refused; `None` is unlimited.
    pub max_disk: Option<u64>,
    /// Minimum free disk space; below it, new blocks are refused.
    pub min_free: u64,
    /// Maximum number of open files; `None` is unlimited.
    pub open_files: Option<u32>,
    /// Whether SST files are compacted in the background. Only read-only users disable this.
    pub compact: bool,
    /// Encrypts bodies. A store that ever had a cipher cannot be opened without one.
    pub cipher: Option<Arc<dyn Cipher>>,
}

impl Options {
    /// Returns the bytes of records in a pack. A merge holds them in memory, and a size limit drops whole packs.
    fn pack_bytes(&self) -> usize {
        let by_disk = self.max_disk.and_then(|max| usize::try_from(max / 64).ok());
        (self.cache_bytes / 2).min(by_disk.unwrap_or(usize::MAX))
    }
}

impl Default for Options {
    fn default() -> Options {
        Options {
            cache_bytes: 64 << 20,
            memtable_bytes: 48 << 20,
            max_disk: None,
            min_free: 64 << 20,
            open_files: None,
            compact: true,
            cipher: None,
        }
    }
}
