//! The limits of actions and of the executor.

use std::time::Duration;

/// Requests, submissions or ids in one call.
pub const BATCH_MAX: usize = 1_000;
/// Bytes of one call.
pub const CALL_BYTES_MAX: u64 = 16 << 20;
/// Bytes of one reply. The largest lists the whole journal.
pub const REPLY_BYTES_MAX: u64 = 1 << 30;
/// Open connections to each of the executor's sockets.
pub const CONNECTIONS_MAX: usize = 32;
/// Bytes of an id, or of the name of a person, policy, user, service or program.
pub const NAME_BYTES_MAX: usize = 256;
/// Bytes of a reason, a path, all arguments of a program, or its reported output.
pub const TEXT_BYTES_MAX: usize = 4_096;
/// Approvals of one plan.
pub const APPROVALS_MAX: usize = 32;
/// Addresses, names and ports that a node may protect in one call.
pub const PROTECTED_MAX: usize = 10_000;
/// Actions in the journal, ended ones included.
pub const ENTRIES_MAX: usize = 100_000;
/// Ended actions that the journal keeps after their plans have expired.
pub const HISTORY_MAX: usize = 20_000;
/// Irreversible actions that run at the same time.
pub const RUNNING_MAX: usize = 16;
/// The longest duration that the executor's file can allow.
pub const DURATION_MAX: Duration = Duration::from_secs(365 * 86_400);
/// The longest that a program or the restart of a service can take.
pub const RUN_TIME_MAX: Duration = Duration::from_secs(600);
/// Bytes of a file that is hashed or quarantined.
pub const FILE_BYTES_MAX: u64 = 2 << 30;
