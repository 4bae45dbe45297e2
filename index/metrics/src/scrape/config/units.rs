//! Durations and sizes as Prometheus's settings write them.

use std::time::Duration;

use vigil_model::units::{self, UnitError};

const DURATION_MIN: Duration = Duration::from_millis(10);
const DURATION_MAX: Duration = Duration::from_secs(7 * 86_400);

/// Why a text is not an interval or a timeout.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("`{0}` is not a duration from 10ms to 7d, such as 15s or 1m30s")]
pub struct InvalidDuration(String);

/// Parses an interval or a timeout.
pub(crate) fn parse_duration(text: &str) -> Result<Duration, InvalidDuration> {
    match units::parse_duration(text) {
        Ok(span) if (DURATION_MIN..=DURATION_MAX).contains(&span) => Ok(span),
        _ => Err(InvalidDuration(text.to_owned())),
    }
}

/// Parses a size. For Prometheus, `MB` means the same as `MiB`.
pub(super) fn parse_size(text: &str) -> Result<u64, UnitError> {
    let has_prefix = |rest: &&str| rest.ends_with(['K', 'M', 'G', 'T']);
    units::parse_size(text.strip_suffix('B').filter(has_prefix).unwrap_or(text))
}
