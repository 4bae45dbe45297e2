//! Limits that bound the work of reading a schedule and of computing its shifts.

/// Layers of a schedule.
pub const LAYERS_MAX: usize = 200;
/// Restrictions of a layer.
pub const RESTRICTIONS_MAX: usize = 50;
/// People who share one turn or event.
pub const GROUP_MAX: usize = 50;
/// Bytes of the name of a person or a schedule.
pub const NAME_BYTES_MAX: usize = 254;
/// Units between two turns or repetitions.
pub const INTERVAL_MAX: i64 = 10_000;
/// Turns, windows and repetitions that may begin on one day, counted for each person in them.
pub const STARTS_PER_DAY_MAX: usize = 2_500;
/// Repetitions that may have to be examined to tell who is on call at one instant. Every page waits for that.
pub const LOOKUP_STARTS_MAX: usize = 100_000;
/// Length of an event that repeats.
pub const REPEATED_DAYS_MAX: i64 = 366;
/// Days and occurrences that may be examined to find where the rules with a `COUNT` end.
pub const COUNT_STEPS_MAX: usize = 1_000_000;
/// The longest range that callers may ask the shifts of.
pub const RANGE_DAYS_MAX: i64 = 400;
/// How far ahead gaps are reported.
pub const GAP_DAYS: i64 = 14;
/// Bytes of all files of an import.
pub const IMPORT_BYTES_MAX: usize = 8 * 1024 * 1024;
/// Values of all JSON files of an import, or lines and parameters of its calendars. Each takes up to a kilobyte.
pub const IMPORT_VALUES_MAX: usize = 500_000;
/// Events and excluded dates of an import, before old ones are left out.
pub const IMPORT_DATES_MAX: usize = 50_000;
/// Bytes of a recurrence rule.
pub const RULE_BYTES_MAX: usize = 2_000;
/// How much of the past a schedule keeps when it gets too large.
pub const PAST_DAYS_KEPT: i64 = 31;
