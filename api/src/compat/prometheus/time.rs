//! Reads times and durations as Prometheus does. Results are milliseconds.

use vigil_model::Timestamp;
use vigil_promql::limits::{DURATION_MS_MAX, TIME_MS_MAX};

/// What Prometheus's Go client sends for a span without a beginning or an end.
const EARLIEST: &str = "-292273086-05-16T16:47:06Z";
const LATEST: &str = "292277025-08-18T07:12:54.999999999Z";

/// Reads seconds since 1970 or RFC 3339. Times that are too far away for the engine become its earliest or latest.
pub(super) fn moment(text: &str) -> Option<i64> {
    match (text, text.parse::<f64>()) {
        (_, Ok(seconds)) => milliseconds(seconds).map(|time| time.clamp(-TIME_MS_MAX, TIME_MS_MAX)),
        (EARLIEST, _) => Some(-TIME_MS_MAX),
        (LATEST, _) => Some(TIME_MS_MAX),
        _ => text.parse::<Timestamp>().ok().map(Timestamp::millis),
    }
}

/// Reads seconds, or a duration such as `1m30s`. It may be zero, but not negative.
pub(super) fn duration(text: &str) -> Option<i64> {
    let seconds = text.parse().ok().or_else(|| vigil_promql::parse_seconds(text))?;
    milliseconds(seconds).filter(|length| (0..=DURATION_MS_MAX).contains(length))
}

fn milliseconds(seconds: f64) -> Option<i64> {
    seconds.is_finite().then(|| (seconds * 1000.0).round() as i64)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_seconds_or_text() {
        for (text, expected) in [
            ("1769860800", 1_769_860_800_000),
            ("1769860800.001", 1_769_860_800_001),
            ("-1.5", -1_500),
            ("1e300", TIME_MS_MAX),
            ("2026-01-31T13:00:00.25+01:00", 1_769_860_800_250),
            (EARLIEST, -TIME_MS_MAX),
        ] {
            assert_eq!(moment(text), Some(expected), "{text}");
        }
        assert_eq!(["NaN", "inf", "now", "5m"].map(moment), [None; 4]);
    }

    #[test]
    fn durations_are_seconds_or_have_units() {
        assert_eq!(["15", "0.5", "1m30s", "300000ms", "0"].map(duration), [15_000, 500, 90_000, 300_000, 0].map(Some));
        assert_eq!(["-1", "-5m", "NaN", "1e30", "m", "é"].map(duration), [None; 6]);
    }
}
