//! Limits of query texts and of their evaluation.

/// Bytes of one query text.
pub const QUERY_BYTES_MAX: usize = 64 * 1024;
/// Bytes of a PromQL query with its quoted texts, which may list thousands of hosts several times.
pub const PROMQL_BYTES_MAX: usize = 1024 * 1024;
/// Nesting depth of parentheses in a query.
pub const QUERY_DEPTH_MAX: usize = 64;
/// Nesting depth of a tree that another member sends. One pair of parentheses can add three levels.
pub const WIRE_DEPTH_MAX: usize = 4 * QUERY_DEPTH_MAX;
/// Functions, operators and stages of one LogQL query.
pub const LOGQL_PARTS_MAX: usize = 512;
/// Steps of one range query, the same limit as in Prometheus and Grafana.
pub const STEPS_MAX: usize = 11_000;
/// Series in the result of a metric query, or in an intermediate result.
pub const SERIES_MAX: usize = 20_000;
/// Samples of all series of one such result.
pub const SAMPLES_MAX: usize = 2_000_000;
/// Time buckets from which the overlapping windows of a LogQL query are assembled.
pub const LOGQL_BUCKETS_MAX: i64 = 4 * STEPS_MAX as i64;
/// Windows that one event of a LogQL query may be in: range divided by step.
pub const LOGQL_WINDOWS_MAX: u64 = 1_000;
/// Bytes that a compiled regular expression of a query may take.
pub const REGEX_BYTES_MAX: usize = 1024 * 1024;
/// Regular expressions in one query text, which bounds their total compiled size.
pub const QUERY_REGEXES_MAX: usize = 128;
/// Cost of one regular expression, and of all those of one request; see [`crate::RegexBudget`]. About 50 MB.
pub const REQUEST_REGEX_COST_MAX: usize = 300_000;
/// The same for all rules that are read together.
pub const RULES_REGEX_COST_MAX: usize = 3_000_000;
/// Pipes of one query. A pipe that multiplies rows calls the later ones.
pub const PIPES_MAX: usize = 500;
/// Bytes of intermediate rows that a query's pipes produce from one event. The excess is omitted, and the result
/// reports that.
pub const STEP_BYTES_MAX: usize = 16 * 1024 * 1024;
