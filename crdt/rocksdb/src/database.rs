//! Configures and opens RocksDB.

use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::{fs, io};

use rocksdb::{
    BlockBasedOptions, Cache, ColumnFamilyDescriptor, DB, DBCompressionType, LogLevel, Options as DbOptions,
    WriteBufferManager,
};
use vigil_crdt::engine::Table;

use crate::Options;
use crate::files::{LOG_BYTES, is_split_by_log};

/// Write-ahead log size that forces a flush. Bounds the replay time at startup.
const WAL_BYTES_MAX: u64 = 64 << 20;
const MIB: u64 = 1 << 20;

/// One set of options, shared by every opening of the same store.
pub(crate) struct Setup {
    database: DbOptions,
    cache: Cache,
    memtable_bytes: usize,
    compact: AtomicBool,
}

impl Setup {
    pub(crate) fn new(options: &Options) -> Setup {
        let mut database = DbOptions::default();
        database.create_if_missing(true);
        database.create_missing_column_families(true);
        database.set_write_buffer_manager(&WriteBufferManager::new_write_buffer_manager(options.memtable_bytes, false));
        // Do not fill a small disk with data that is already in SST files.
        let wal_bytes = options.max_disk.map_or(WAL_BYTES_MAX, |max| (max / 16).min(WAL_BYTES_MAX));
        database.set_max_total_wal_size(wal_bytes);
        // No table is ever ahead of another, so a damaged write-ahead log still leaves a consistent store that opens.
        database.set_atomic_flush(true);
        database.set_bytes_per_sync(MIB);
        database.set_wal_bytes_per_sync(MIB);
        // Erased data must leave the disk, so write-ahead logs are neither retained nor recycled.
        database.set_recycle_log_file_num(0);
        database.set_wal_ttl_seconds(0);
        database.set_wal_size_limit_mb(0);
        database.set_track_and_verify_wals_in_manifest(true);
        // Every flush appends to the manifest, which by default rolls over only at a gigabyte.
        database.set_max_manifest_file_size(4 << 20);
        database.set_keep_log_file_num(4);
        database.set_max_log_file_size(4 << 20);
        database.set_log_level(LogLevel::Warn);
        if let Some(files) = options.open_files {
            database.set_max_open_files(i32::try_from(files).unwrap_or(i32::MAX));
        }
        let cache = Cache::new_hyper_clock_cache(options.cache_bytes / 2, 0);
        let compact = AtomicBool::new(options.compact);
        Setup { database, cache, memtable_bytes: options.memtable_bytes, compact }
    }

    /// Returns options that open a scratch copy even if some of its table files are damaged or gone.
    pub(crate) fn lenient(options: &Options) -> Setup {
        let mut setup = Setup::new(&Options { compact: false, ..options.clone() });
        setup.database.set_paranoid_checks(false);
        setup.database.create_if_missing(false);
        setup
    }

    /// Writes a new manifest from the table files and write-ahead logs in `dir`.
    pub(crate) fn reconstruct_manifest(&self, dir: &Path) -> Result<(), rocksdb::Error> {
        DB::repair(&self.database, dir)
    }

    /// Disables compaction from the next opening on.
    pub(crate) fn stop_compacting(&self) {
        self.compact.store(false, Ordering::Relaxed);
    }

    /// Enables compaction again from the next opening on.
    pub(crate) fn resume_compacting(&self) {
        self.compact.store(true, Ordering::Relaxed);
    }

    pub(crate) fn is_compacting(&self) -> bool {
        self.compact.load(Ordering::Relaxed)
    }

    pub(crate) fn open(&self, dir: &Path) -> Result<DB, rocksdb::Error> {
        let database = DB::open_cf_descriptors(&self.database, dir, self.tables()?)?;
        if let Err(error) = remove_uneventful_diagnostics(dir) {
            tracing::debug!(%error, "cannot remove RocksDB's old diagnostic logs");
        }
        Ok(database)
    }

    /// Opens read-only, for when the disk is too full to open it for writing.
    pub(crate) fn open_to_read(&self, dir: &Path) -> Result<DB, rocksdb::Error> {
        DB::open_cf_descriptors_read_only(&self.database, dir, self.tables()?, false)
    }

    fn tables(&self) -> Result<Vec<ColumnFamilyDescriptor>, rocksdb::Error> {
        Table::ALL.into_iter().map(|table| Ok(ColumnFamilyDescriptor::new(table.name(), self.table(table)?))).collect()
    }

    /// Returns a table's options. No filters or prefixes: almost every key that is looked up exists, and a log's keys
    /// ascend, so at most one file per level can hold it.
    fn table(&self, table: Table) -> Result<DbOptions, rocksdb::Error> {
        let mut blocks = BlockBasedOptions::default();
        blocks.set_block_cache(&self.cache);
        blocks.set_block_size(16 << 10);
        blocks.set_cache_index_and_filter_blocks(true);
        // The binding has no setters for the options that are given as strings. This one takes the blocks of deleted files
        // out of the cache, which they would otherwise fill even in a store that stays small.
        let mut options = DbOptions::default().get_options_from_string("uncache_aggressiveness=10000")?;
        if is_split_by_log(table) {
            let split = format!("sst_partitioner_factory={{id=SstPartitionerFixedPrefixFactory;length={LOG_BYTES}}}");
            options = options.get_options_from_string(split)?;
            // Every merge into packs rewrites the last file of each log, so files grow only with the store: to 64 MiB
            // once it has all levels, from about 40 GB.
            options.set_target_file_size_base(4 * MIB);
            options.set_target_file_size_multiplier(2);
        }
        options.set_disable_auto_compactions(!self.is_compacting());
        options.set_block_based_table_factory(&blocks);
        // A quarter each, so that writes continue while a full buffer is flushed.
        options.set_write_buffer_size((self.memtable_bytes / 4).max(1 << 20));
        // A flushed file contains the ends of all logs, so it overlaps the whole first level and causes it to be rewritten.
        options.set_max_bytes_for_level_base(4 * MIB);
        if matches!(table, Table::Body(_)) {
            // Bodies are compressed already.
            options.set_compression_type(DBCompressionType::None);
        } else {
            options.set_compression_type(DBCompressionType::Lz4);
            options.set_bottommost_compression_type(DBCompressionType::Zstd);
        }
        Ok(options)
    }
}

/// Removes the diagnostic logs of earlier openings that report no problem. Each lists the options in 120 kB.
fn remove_uneventful_diagnostics(dir: &Path) -> io::Result<()> {
    for entry in fs::read_dir(dir)? {
        let entry = entry?;
        if entry.file_name().to_string_lossy().starts_with("LOG.old.") {
            let bytes = fs::read(entry.path())?;
            let text = String::from_utf8_lossy(&bytes);
            if !["[WARN]", "[ERROR]", "[FATAL]"].into_iter().any(|level| text.contains(level)) {
                fs::remove_file(entry.path())?;
            }
        }
    }
    Ok(())
}
