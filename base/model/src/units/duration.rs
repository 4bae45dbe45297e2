//! The grammar of durations: one or more terms, each a number and a unit, as in `1h30m`.
//!
//! Queries add up the [`DurationTerm`]s themselves, since theirs have signs and are exact to the nanosecond.

use std::time::Duration;

use super::UnitError;

const MICROSECOND: i64 = 1_000;
const MILLISECOND: i64 = 1_000_000;
const SECOND: i64 = 1_000_000_000;
const MINUTE: i64 = 60 * SECOND;
const HOUR: i64 = 60 * MINUTE;
const DAY: i64 = 24 * HOUR;

/// Time units in nanoseconds. Their case is ignored.
const UNITS: [(&str, i64); 42] = [
    ("ns", 1),
    ("us", MICROSECOND),
    ("µs", MICROSECOND),
    ("μs", MICROSECOND),
    ("ms", MILLISECOND),
    ("s", SECOND),
    ("m", MINUTE),
    ("h", HOUR),
    ("d", DAY),
    ("w", 7 * DAY),
    ("y", 365 * DAY),
    ("nanosecond", 1),
    ("nanoseconds", 1),
    ("microsecond", MICROSECOND),
    ("microseconds", MICROSECOND),
    ("nsec", 1),
    ("usec", MICROSECOND),
    ("msec", MILLISECOND),
    ("msecs", MILLISECOND),
    ("millis", MILLISECOND),
    ("millisecond", MILLISECOND),
    ("milliseconds", MILLISECOND),
    ("sec", SECOND),
    ("secs", SECOND),
    ("second", SECOND),
    ("seconds", SECOND),
    ("min", MINUTE),
    ("mins", MINUTE),
    ("minute", MINUTE),
    ("minutes", MINUTE),
    ("hr", HOUR),
    ("hrs", HOUR),
    ("hour", HOUR),
    ("hours", HOUR),
    ("day", DAY),
    ("days", DAY),
    ("wk", 7 * DAY),
    ("week", 7 * DAY),
    ("weeks", 7 * DAY),
    ("yr", 365 * DAY),
    ("year", 365 * DAY),
    ("years", 365 * DAY),
];

/// A number with a unit of time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DurationTerm<'t> {
    /// Whatever stands before the unit. The caller reads it with the precision that it needs.
    pub number: &'t str,
    pub unit: &'t str,
    pub unit_nanos: i64,
}

impl<'t> DurationTerm<'t> {
    /// Splits the first term from the rest. Returns `None` if it has no known unit.
    pub fn split(text: &'t str) -> Option<(DurationTerm<'t>, &'t str)> {
        let (number, rest) = text.split_at(text.find(char::is_alphabetic)?);
        let (unit, rest) = rest.split_at(rest.find(|c: char| !c.is_alphabetic()).unwrap_or(rest.len()));
        let &(_, unit_nanos) = UNITS.iter().find(|(name, _)| name.eq_ignore_ascii_case(unit))?;
        Some((DurationTerm { number, unit, unit_nanos }, rest))
    }

    /// Whether the unit is `M`. It counts as minutes, but people also write it for months and millions.
    pub fn is_ambiguous(&self) -> bool {
        self.unit == "M"
    }
}

/// Parses a duration such as `500ms`, `1.5h`, `1h30m` or `0`, and rounds it to milliseconds.
pub fn parse_duration(text: &str) -> Result<Duration, UnitError> {
    let not_a_duration = || UnitError::NotADuration(text.to_owned());
    if parse_number(text) == Some(0.0) {
        return Ok(Duration::ZERO);
    }
    let mut millis = 0.0;
    for term in terms(text).ok_or_else(not_a_duration)? {
        let unit_millis = term.unit_nanos as f64 / MILLISECOND as f64;
        millis += parse_number(term.number).ok_or_else(not_a_duration)? * unit_millis;
    }
    if millis >= u64::MAX as f64 {
        return Err(UnitError::DurationTooLong(text.to_owned()));
    }
    Ok(Duration::from_millis(millis.round() as u64))
}

/// Whether a text is a duration that its author may have meant as months. Nothing may be deleted by such a one.
pub fn is_ambiguous_duration(text: &str) -> bool {
    parse_duration(text).is_ok() && terms(text).is_some_and(|terms| terms.iter().any(DurationTerm::is_ambiguous))
}

fn terms(text: &str) -> Option<Vec<DurationTerm<'_>>> {
    let mut terms = Vec::new();
    let mut rest = text.trim();
    while terms.is_empty() || !rest.is_empty() {
        let (term, after) = DurationTerm::split(rest)?;
        terms.push(term);
        rest = after;
    }
    Some(terms)
}

fn parse_number(text: &str) -> Option<f64> {
    let (number, rest) = super::split_unit(text)?;
    rest.is_empty().then_some(number)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn terms_add_up() {
        for text in ["1h30m", " 1 h 30 min ", "1Hour30M", "5_400s", ".5h1.h", "89m59s1000000us", "90 minutes"] {
            assert_eq!(parse_duration(text), Ok(Duration::from_secs(5_400)), "{text}");
        }
        assert_eq!(parse_duration("1000y"), Ok(Duration::from_secs(1_000 * 365 * 86_400)));
    }

    #[test]
    fn other_texts_are_refused() {
        for text in [" ", "h", "1h30", "1h m", "1 2h", "-1h", "1h-30m", "1e3s", "1,5h", "6mo", "0 2 * * *", "1h!"] {
            assert_eq!(parse_duration(text), Err(UnitError::NotADuration(text.to_owned())));
        }
        assert!(matches!(parse_duration("500000000y500000000y"), Err(UnitError::DurationTooLong(_))));
    }

    #[test]
    fn only_a_capital_m_is_ambiguous() {
        assert!(["6M", "6 M", "1y6M", "1M15d"].into_iter().all(is_ambiguous_duration));
        assert!(!["6m", "6MIN", "6MS", "6D", "M", "0"].into_iter().any(is_ambiguous_duration));
    }
}
