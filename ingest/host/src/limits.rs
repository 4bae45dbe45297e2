//! The limits of host telemetry.

use std::time::Duration;

/// Longer command lines are cut, and marked as such.
pub const COMMAND_LINE_BYTES_MAX: usize = 32 * 1024;
/// Larger programs and files get no hash.
pub const HASHED_BYTES_MAX: u64 = 256 * 1024 * 1024;
/// The hashes of this many programs are remembered.
pub const PROGRAM_HASHES_MAX: usize = 4096;
/// Files and directories below all watched paths.
pub const FILES_MAX: usize = 50_000;
/// Entries of `watch`, and of `ignore`.
pub const PATHS_MAX: usize = 256;
/// One file of `/proc`. A table of sockets has 150 to 180 bytes for each.
pub const PROC_FILE_BYTES_MAX: u64 = 64 * 1024 * 1024;
/// Records of logins that are read in one look. The rest waits for the next.
pub const LOGINS_PER_LOOK_MAX: usize = 8192;
/// How long a file system may take to answer before it counts as hanging.
pub const FILE_SYSTEM_PATIENCE: Duration = Duration::from_secs(2);
/// How long an event that is late already waits for its hash, so that large programs cannot hold up all others.
pub const LATE_HASH_PATIENCE: Duration = Duration::from_millis(25);
/// A watcher whose step takes longer is reported as stuck.
pub const STEP_PATIENCE: Duration = Duration::from_secs(60);
/// Threads that may wait for hanging file systems, for the metrics and for hashes each.
pub const HANGING_CALLS_MAX: usize = 32;
/// The receive buffer that the sensor asks the kernel for. `net.core.rmem_max` may grant less.
pub const KERNEL_BUFFER_BYTES: usize = 8 * 1024 * 1024;
/// Notices of the kernel that wait for their hash. Each may hold a file open.
pub const NOTICES_MAX: usize = 8192;
/// What the sensor keeps for a node that is away or busy.
pub const SENSOR_QUEUE_BYTES_MAX: usize = 64 * 1024 * 1024;
/// One message of the sensor. It has up to two command lines and a summary, in which JSON may escape every byte.
pub const MESSAGE_BYTES_MAX: usize = 1024 * 1024;
/// Messages that wait inside the node. Their senders pause when it is reached.
pub const WAITING_MESSAGES_MAX: usize = 1024;
