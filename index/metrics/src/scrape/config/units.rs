//! Durations and sizes as Prometheus's settings write them.

use std::time::Duration;

use vigil_model::units::{self, UnitError};

const DURATION_MIN: Duration = Duration::from_millis(10);
const DURATION_MAX: Duration = Duration::from_secs(7 * 86_400);

/// Why a text is not an interval or a timeout.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("`{0}` is not a duration from 10ms to 7d, such as 15s or 1m30s")]
pub struct InvalidDuration(String);

/// Parses an interval or a timeout, which may have several parts, as in `1m30s`.
pub(crate) fn parse_duration(text: &str) -> Result<Duration, InvalidDuration> {
    let invalid = || InvalidDuration(text.to_owned());
    let mut total = Duration::ZERO;
    let mut rest = text;
    while let Some(unit_start) = rest.find(|next: char| !next.is_ascii_digit()) {
        let unit_bytes = rest[unit_start..].find(|next: char| next.is_ascii_digit());
        let (part, after) = rest.split_at(unit_bytes.map_or(rest.len(), |bytes| unit_start + bytes));
        total = total.saturating_add(units::parse_duration(part).map_err(|_| invalid())?);
        rest = after;
    }
    if !rest.is_empty() || !(DURATION_MIN..=DURATION_MAX).contains(&total) {
        return Err(invalid());
    }
    Ok(total)
}

/// Parses a size. For Prometheus, `MB` means the same as `MiB`.
pub(super) fn parse_size(text: &str) -> Result<u64, UnitError> {
    let has_prefix = |rest: &&str| rest.ends_with(['K', 'M', 'G', 'T']);
    units::parse_size(text.strip_suffix('B').filter(has_prefix).unwrap_or(text))
}
