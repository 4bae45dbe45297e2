//! Limits of workflows and their runs.

use std::time::Duration;

/// Steps of one workflow.
pub const STEPS_MAX: usize = 100;
/// Retries of one step.
pub const RETRIES_MAX: u64 = 100;
/// The timeout of one attempt.
pub const ATTEMPT_TIME_MAX: Duration = Duration::from_secs(300);
/// Any delay, window or wait.
pub const WAIT_MAX: Duration = Duration::from_secs(30 * 86_400);
/// Days for which runs are listed. Their audit events stay.
pub const HISTORY_DAYS_MAX: i64 = 90;
/// Approximate bytes of the runs that a node lists.
pub const HISTORY_BYTES_MAX: usize = 64 << 20;
/// Attempts that a node has under way. The others wait, in order of priority.
pub const JOBS_MAX: usize = 32;
/// The same for one step of a workflow, so that a server that hangs does not hold up the others.
pub const STEP_JOBS_MAX: usize = 8;
/// Rows that a query attaches.
pub const ROWS_MAX: u64 = 1_000;
/// Bytes of the rows or the response that a step attaches, as JSON.
pub const ATTACHMENT_BYTES_MAX: usize = 64 * 1024;
/// Characters of a step's summary.
pub const SUMMARY_CHARACTERS_MAX: usize = 1_000;
/// Bytes of a rendered template.
pub const RENDERED_BYTES_MAX: usize = 1 << 20;
/// Levels of a value that a template writes; less than the JSON parser accepts.
pub const VALUE_DEPTH_MAX: usize = 120;
/// Bytes of an HTTP response that are read. A page of a hundred issues fits.
pub const RESPONSE_BYTES_MAX: usize = 8 << 20;
/// Series for which one threshold opens incidents.
pub const THRESHOLD_SERIES_MAX: usize = 1_000;
