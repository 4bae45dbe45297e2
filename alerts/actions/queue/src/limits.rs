//! The limits and delays of the queue.

use vigil_model::Backoff;

const DAY_MS: i64 = 86_400_000;

/// Actions of one node that wait or are in force.
pub const OPEN_MAX: usize = 100_000;
/// Ended actions that a node keeps in memory. All of them stay in the audit log.
pub const ENDED_MAX: usize = 20_000;
/// Decisions, and changes of state, that are kept of one action.
pub const HISTORY_MAX: usize = 100;
/// Actions that one action can wait for.
pub const DEPENDENCIES_MAX: usize = 32;
pub const RETRIES_MAX: u32 = 20;
/// Addresses of administrators that are remembered.
pub const ADMINISTRATORS_MAX: usize = 2_000;

/// How long the address of an administrator stays protected.
pub const ADMINISTRATOR_MS: i64 = DAY_MS;
/// The age up to which records are read.
pub const WINDOW_MS: i64 = 30 * DAY_MS;
/// An action in force is recorded again at this interval, so that it stays within the window.
pub const RESTATE_MS: i64 = 7 * DAY_MS;
/// An older request is not planned: a site that returns must not act on what was urgent yesterday.
pub const QUEUED_MS_MAX: i64 = 3_600_000;
/// How long a policy's action waits for what other policies ask about the same incident.
pub const GATHER_MS: i64 = 1_000;
/// How long a rollback waits for another member to revert a later action.
pub const ROLLBACK_WAIT_MS: i64 = 60_000;
/// The pauses before retries.
pub const RETRY: Backoff = Backoff::doubling_ms(1_000, 64_000);
