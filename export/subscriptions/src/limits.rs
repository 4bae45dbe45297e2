//! Limits of subscriptions.

use std::time::Duration;

/// Subscriptions that were created on one node.
pub const SUBSCRIPTIONS_MAX: usize = 256;
/// Subscriptions on one node, with the copies of other members' ones.
pub const COPIES_MAX: usize = 4_096;
/// Deleted subscriptions that the members remember.
pub const DELETIONS_MAX: usize = 1_024;
/// Events of one subscription that are set aside. Further ones are delivered again and again.
pub const SET_ASIDE_MAX: usize = 1_000;
/// Length of a subscription's name.
pub const NAME_BYTES_MAX: usize = 64;
/// Events in one batch.
pub const BATCH_EVENTS_MAX: usize = 10_000;
/// A batch ends with the event that takes it beyond this size in memory.
pub const BATCH_BYTES_MAX: usize = 2 * 1024 * 1024;
/// Unacknowledged batches of one reader.
pub const READER_BATCHES_MAX: usize = 4;
/// How long a reader may keep its batches without acknowledging one.
pub const LEASE_MAX: Duration = Duration::from_secs(3_600);
/// Batches of one subscription that can still be acknowledged after their lease has ended.
pub const ENDED_LEASES_MAX: usize = 32;
