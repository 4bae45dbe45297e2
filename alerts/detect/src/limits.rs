//! Limits of rules, correlations and windows.

/// How long an episode lasts before a new one starts, unless its rule's span is longer. It can last up to twice this.
pub const EPISODE_LASTS_MS: i64 = 24 * 3_600_000;
/// Length of the aligned event time window in which the findings of one rule on one host form one episode.
pub const MATCH_STRETCH_MS: i64 = 3_600_000;
/// Findings of one rule on one host that are kept per such window, earliest first. The episode's count is at least
/// this.
pub const MATCH_STRETCH_MAX: usize = 1_000;
/// Maximum event age for a finding to change existing episodes; older findings form their own.
pub const CORRELATION_LOOK_BACK_MS: i64 = 24 * 3_600_000;
/// How far in the future event times are still trusted.
pub const CORRELATION_AHEAD_MS: i64 = 24 * 3_600_000;
/// The longest span of a correlation.
pub const CORRELATION_SPAN_MAX_MS: i64 = 31 * 24 * 3_600_000;
/// Rules that one correlation refers to.
pub const CORRELATION_RULES_MAX: usize = 64;
/// Total findings kept for correlations; beyond this, the look-back shrinks.
pub const CORRELATED_MAX: usize = 500_000;
/// Findings of one group that are kept per correlation span of event time, earliest first.
pub const CORRELATED_STRETCH_MAX: usize = 10_000;
/// Aspects (the sets of fields that correlations read) per rule.
pub const FINDING_ASPECTS_MAX: usize = 256;
/// Number of an entity's worst episodes from which its risk is computed.
pub const RISK_EPISODES_MAX: usize = 1_000;

/// Tests in one rule, counting each use in its condition.
pub const RULE_TESTS_MAX: usize = 50_000;
/// Tests in all rules that are loaded together, about 200 bytes each. All of SigmaHQ uses a tenth of this.
pub const RULES_TESTS_MAX: usize = 1_000_000;
/// Bytes of the values that identify an event's source, up to which the result is cached for similar events.
pub const SOURCE_CLUE_BYTES_MAX: usize = 1_024;
/// Kinds of events whose source is cached.
pub const SOURCES_REMEMBERED_MAX: usize = 4_096;

/// Groups and windows that a node counts at once across all rules; beyond this, the oldest are flushed and restarted.
pub const WINDOW_COUNTERS_MAX: usize = 100_000;
/// Events that a partial lists as evidence; all are counted.
pub const WINDOW_EVIDENCE_MAX: usize = 8;
/// Distinct values of a field that a window counts exactly; beyond this, the count is estimated.
pub const WINDOW_VALUES_MAX: usize = 256;
/// Windows that a rule looks back at.
pub const WINDOW_LOOK_BACK_MAX: i64 = 10_000;
/// Hosts of one group whose events are told apart. An incident with more is about hosts that it cannot name.
pub const EXAMPLES_MAX: usize = 100;
/// Approximate bytes of partials kept for all rules; beyond this, the largest rule loses its oldest windows.
pub const WINDOW_BYTES_MAX: usize = 256 * 1024 * 1024;
/// Alias ids of an episode; if there are more, the first are kept.
pub const EPISODE_ALIASES_MAX: usize = 1_000;
/// Windows that the chart of an anomaly shows before its beginning, and after it.
pub const CHART_WINDOWS_MAX: i64 = 96;
/// Bytes of all texts that the modifiers make of one value.
pub const EXPANDED_BYTES_MAX: usize = 2 * 1024 * 1024;
/// Levels of correlations that refer to other correlations.
pub const CORRELATION_DEPTH_MAX: usize = 32;
/// Memory for the parsed YAML of all files of metric rules that are loaded together.
pub const METRIC_FILES_BYTES_MAX: usize = 64 * 1024 * 1024;
