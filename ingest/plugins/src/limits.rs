//! The limits of plugins.

use std::time::Duration;

/// Plugins of one node.
pub const PLUGINS_MAX: usize = 32;
/// The default time for one answer.
pub const TIMEOUT_USUAL: Duration = Duration::from_secs(10);
/// The longest `timeout`.
pub const TIMEOUT_MAX: Duration = Duration::from_secs(600);
/// The default pause after an input had no events.
pub const INTERVAL_USUAL: Duration = Duration::from_secs(1);
/// The longest `interval`.
pub const INTERVAL_MAX: Duration = Duration::from_secs(24 * 3_600);
/// The default resident memory of a plugin with its children.
pub const MEMORY_USUAL: u64 = 512 << 20;
/// Batches that wait for one plugin.
pub const QUEUE_MAX: usize = 256;
/// Batches that stand back after a transform has crashed, and batches that are searched for the cause.
pub(crate) const DEFERRED_MAX: usize = 512;
/// One line on stdout.
pub const ANSWER_BYTES_MAX: usize = 16 << 20;
/// The JSON of a cursor.
pub const CURSOR_BYTES_MAX: usize = 64 << 10;
/// One line on stderr, or the text of an error.
pub const DIAGNOSTIC_BYTES_MAX: usize = 4 << 10;
/// Lines on stderr that are logged in a minute.
pub const DIAGNOSTIC_LINES_MAX: u32 = 200;
/// One quarantine file.
pub const QUARANTINE_BYTES_MAX: u64 = 64 << 20;
/// Events that are remembered to break a plugin.
pub const KNOWN_POISON_MAX: usize = 4_096;
