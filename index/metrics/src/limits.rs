//! Limits of the format, the writer and the index.

use std::ops::RangeInclusive;

use vigil_model::limits::RECORD_BYTES_MAX;

pub(crate) const HOUR_MS: i64 = 3_600_000;
pub(crate) const DAY_MS: i64 = 24 * HOUR_MS;

/// The times of samples: those that a record's time can hold.
pub const TIMES: RangeInclusive<i64> = -9_200_000_000_000..=9_200_000_000_000;
/// How long after its first sample a batch may have others.
pub const BATCH_SPAN_MS: i64 = 60_000;
/// Bytes of values after which a batch ends. It then usually fills one frame of a body.
pub(crate) const BATCH_BYTES: usize = 48 * 1024;
/// Rows that a writer puts in one batch.
pub(crate) const BATCH_ROWS_MAX: usize = 8_192;
/// Rows of a chunk.
pub(crate) const CHUNK_ROWS_MAX: usize = 1_024;
/// Rows of all chunks in one record. Regular samples take no bytes, so the size of a record does not bound them.
pub(crate) const CHUNKED_ROWS_MAX: usize = 65_536;
/// Bytes of one native histogram or exemplar: about 10,000 buckets.
pub(crate) const ROW_BYTES_MAX: usize = 64 * 1024;
/// Bytes of a text of metadata. The rest is cut off.
pub(crate) const HELP_BYTES_MAX: usize = 4_096;
/// Distinct descriptions of metrics in one numbering.
pub(crate) const DESCRIPTIONS_MAX: usize = 100_000;
/// Series beyond `metrics.max_series` that tell whether scraped targets are up.
pub(crate) const TARGET_SERIES_RESERVE: usize = 20_000;
/// The same for `ALERTS` and the other series that rules need themselves.
pub(crate) const ALERT_SERIES_RESERVE: usize = 50_000;
/// The same for the series of recording rules.
pub(crate) const RECORDED_SERIES_RESERVE: usize = 100_000;
/// All other series have a reserve of `metrics.max_series` divided by this.
pub(crate) const SHARED_RESERVE_DIVISOR: usize = 5;
/// Memory for the labels, numbers and recent samples of the series that one selector matches.
pub(crate) const SELECTION_BYTES_MAX: usize = 512 * 1024 * 1024;
/// The memory of a borrowed series in one numbering, besides its labels and rows.
pub(crate) const BORROWED_SERIES_BYTES: usize = 128;
/// Memory for the names, values or exemplars that a listing finds for one selector.
pub(crate) const LISTING_BYTES_MAX: usize = 256 * 1024 * 1024;

/// The interval of a group of rules.
pub(crate) const RULE_INTERVALS_MS: RangeInclusive<i64> = 1_000..=24 * HOUR_MS;
/// `for`, `keep_firing_for` and `query_offset`.
pub(crate) const RULE_DURATIONS_MS: RangeInclusive<i64> = 0..=366 * 24 * HOUR_MS;
/// Alerts of one rule, pending or firing. An evaluation that gives more fails.
pub(crate) const RULE_ALERTS_MAX: usize = 5_000;
/// Labels of one rule, and annotations. With the largest values, they fit in an event.
pub(crate) const RULE_PAIRS_MAX: usize = 24;
/// Estimated memory of all rules that are loaded together; enough for about 20,000 usual alerts.
pub const RULES_BYTES_MAX: usize = 384 * 1024 * 1024;
/// Bytes of a template.
pub(crate) const TEMPLATE_BYTES_MAX: usize = 64 * 1024;
/// Branches with `else` in a template.
pub(crate) const TEMPLATE_BRANCHES_MAX: usize = 256;
/// Steps of all functions in one expansion of a template. A simple call is one step.
pub(crate) const TEMPLATE_STEPS_MAX: usize = 10_000;
/// Bytes of a compiled regular expression in a template.
pub(crate) const TEMPLATE_REGEX_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Iterations of all loops in one expansion of a template.
pub(crate) const TEMPLATE_ITERATIONS_MAX: u64 = 1_000;
/// Bytes of the arguments of one function in a template.
pub(crate) const TEMPLATE_ARGUMENT_BYTES_MAX: usize = 16 * 1024;

const _: () = assert!(
    BATCH_BYTES + ROW_BYTES_MAX + BATCH_ROWS_MAX * 12 + 1_024 <= RECORD_BYTES_MAX,
    "a batch fits in a record, even if the time and number of each row take 12 bytes"
);
/// Input samples of one test case for rules, and its evaluations.
pub(crate) const TEST_SAMPLES_MAX: usize = 10_000_000;
pub(crate) const TEST_ROUNDS_MAX: i64 = 1_000_000;
