//! Limits of fleet settings.

/// Bytes of one report. A longer one is ignored.
pub const REPORT_BYTES_MAX: usize = 32 * 1024;
/// Characters of the reason for a failure.
pub const REASON_CHARS_MAX: usize = 400;
/// Labels of a node.
pub const LABELS_MAX: usize = 32;
/// Bytes of a label's name, and of its value.
pub const LABEL_BYTES_MAX: usize = 64;
/// Bytes of the sample lines of a preview.
pub const SAMPLE_BYTES_MAX: usize = 64 * 1024;
/// Events that a preview shows.
pub const PREVIEW_EVENTS_MAX: usize = 200;
