//! The limits and periods of checks.

use std::time::Duration;

const MINUTE_MS: i64 = 60_000;
pub const DAY_MS: i64 = 24 * 60 * MINUTE_MS;

/// Checks and heartbeats in a cluster.
pub const CHECKS_MAX: usize = 5_000;
/// Bytes of one document.
pub const CHECK_BYTES_MAX: usize = 16 * 1024;
pub const LABELS_MAX: usize = 20;
/// Bytes of a name, of a label's value, and of the reason for a failure.
pub const TEXT_BYTES_MAX: usize = 256;
pub const INTERVAL_MIN: Duration = Duration::from_secs(1);
pub const INTERVAL_MAX: Duration = Duration::from_secs(24 * 3_600);
pub const TIMEOUT_MAX: Duration = Duration::from_secs(60);
/// The period and the grace time of a heartbeat, and the validity that a certificate must have left.
pub const PERIOD_MAX: Duration = Duration::from_secs(400 * 24 * 3_600);

pub const REDIRECTS_MAX: usize = 10;
/// Bytes of a response that are read.
pub const BODY_BYTES_MAX: usize = 16 * 1024 * 1024;
/// Probes that a node has under way.
pub const PROBES_AT_ONCE_MAX: usize = 512;
/// Names that a node looks up at once. Each takes a thread.
pub const LOOKUPS_AT_ONCE_MAX: usize = 64;
/// Probes of unsaved checks that a node has under way.
pub const TRIALS_AT_ONCE_MAX: usize = 8;

/// Calls that a node takes for one heartbeat within [`CALLS_WINDOW`].
pub const CALLS_MAX: u32 = 30;
pub const CALLS_WINDOW: Duration = Duration::from_secs(10);
/// Samples that wait while the node is too busy to store them.
pub const SAMPLES_WAITING_MAX: usize = 200_000;

pub const HISTORY_DAYS: i64 = 90;
/// Changes that are kept of one node's view of one check, and sessions that are kept of one node.
pub const CHANGES_MAX: usize = 20_000;
/// A node with checks writes a report at least this often.
pub const PRESENCE_EVERY_MS: i64 = MINUTE_MS;
/// A node is silent once its last report is this old.
pub const SILENT_AFTER_MS: i64 = 150_000;
/// For this long, a site that fell silent during a failure keeps the check from recovering without it.
pub const HOLD_MS: i64 = 15 * MINUTE_MS;
/// A view is written again this often, so that recent records suffice to know it.
pub const RESTATE_EVERY_MS: i64 = DAY_MS;
/// A view that differs only in its reason is written at most this often.
pub const NEW_REASON_EVERY_MS: i64 = 10 * MINUTE_MS;
/// Once the other sites have been silent for this long, those that are left decide alone.
pub const ALONE_AFTER_MS: i64 = 90_000;
/// A degraded view is written again when its share of failed probes has changed by so many percentage points.
pub const NEW_SHARE_POINTS: u8 = 5;
