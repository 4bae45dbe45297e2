//! Limits of a table's files, and of what a writer holds in memory.

/// Bytes of rows in one row group, which a writer holds in memory.
pub const GROUP_BYTES_MAX: usize = 16 << 20;
/// Bytes of rows that one commit exports.
pub const BATCH_BYTES_MAX: usize = 64 << 20;
/// Days after which a commit takes no further block. Each day gets a file.
pub const BATCH_DAYS_MAX: usize = 64;
/// Logs from which one commit exports.
pub const BATCH_LOGS_MAX: usize = 64;
/// Total size of the files that are merged into one.
pub const MERGED_BYTES_MAX: u64 = 64 << 20;
/// Logs in a merged file. Its entry in the table's log names each of them.
pub const MERGED_LOGS_MAX: usize = 256;
/// Files that one commit removes.
pub const REMOVED_FILES_MAX: usize = 1_000;
/// Size of a data file or a checkpoint that is read.
pub const FILE_BYTES_MAX: u64 = 512 << 20;
/// Size of a commit that is read.
pub const COMMIT_BYTES_MAX: u64 = 16 << 20;
/// Attempts at one commit while other nodes keep taking the next version.
pub const COMMIT_ATTEMPTS_MAX: usize = 100;
/// Size of the schema in a data file or a checkpoint.
pub const SCHEMA_BYTES_MAX: usize = 16 << 10;
/// Levels of groups in the schema of any Parquet file.
pub const SCHEMA_DEPTH_MAX: usize = 128;
