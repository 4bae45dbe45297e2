//! Limits of PromQL queries. Those on bytes, regular expressions and steps are in [`vigil_query::limits`].

/// Levels of nested expressions. Each operator of a chain such as `a or b or c` is one level.
pub const DEPTH_MAX: usize = 200;
/// Arguments of a function that takes a list of labels.
pub const ARGUMENTS_MAX: usize = 256;
/// Numbers, signs and functions in one duration expression.
pub const DURATION_TERMS_MAX: usize = 64;
/// Milliseconds of a range, an offset or a step: 1,000 years.
pub const DURATION_MS_MAX: i64 = 1_000 * 365 * 86_400_000;
/// Milliseconds between 1970 and a time at which a query is evaluated.
pub const TIME_MS_MAX: i64 = 1 << 60;
/// Samples that one query holds in memory at once, unless its options say otherwise. Each takes 16 bytes.
pub const SAMPLES_DEFAULT_MAX: usize = 50_000_000;
/// Bytes of a label value that `label_replace` or `label_join` may build.
pub const LABEL_BYTES_MAX: usize = 1024 * 1024;
/// Different warnings of the storage in one answer.
pub const STORAGE_WARNINGS_MAX: usize = 100;

// Every level of a query may move the time by an offset and a range, and the distance of two times must not overflow.
const _: () = assert!(TIME_MS_MAX + 4 * DEPTH_MAX as i64 * DURATION_MS_MAX < i64::MAX / 4);
