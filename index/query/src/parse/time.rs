//! Parses the values of `_time`: durations before now, dates and instants.
//!
//! A bound with seconds is an exact instant; a shorter one covers its whole period. On other fields, a bare duration is
//! text because they may hold durations, and a bare year is a number unless the other bound is a date. There a date
//! also matches text that contains it, and a quoted date matches only such text.

use vigil_model::Timestamp;

use super::bound::ParsedBound;
use super::cursor::{ends_name, is_keyword};
use super::value::{about, is_time};
use super::{Parser, Result};
use crate::error::shown;
use crate::filter::TIME_FIELD;
use crate::number::Number;
use crate::period::{self, Period};
use crate::{Bound, Field, FieldTest, Filter};

impl Parser<'_> {
    /// Parses `_time:5m` (the last five minutes, including now) or `_time:2026-08` (the whole month).
    pub(crate) fn time_value(&self, text: &str, start: usize) -> Result<Filter> {
        let (low, high) = if let Some(span) = nanos(text) {
            (self.now.0.saturating_sub(span), self.now.0.saturating_add(1))
        } else if let Some(period) = period::read_with_year(text).or_else(|| self.logsql_time(text)) {
            (period.start.0, period.end.0)
        } else {
            return self.no_time(text, start);
        };
        Ok(about(&Field::Named(TIME_FIELD.to_owned()), between(Timestamp(low), Timestamp(high))))
    }

    /// `sent:2026-08-01` matches a time on that day, or a text that contains the date.
    pub(crate) fn dated(&self, field: &Field, text: String) -> Filter {
        let day = period::read(&text).map(|period| between(period.start, period.end));
        let as_text = about(field, self.text_test(text, false));
        day.into_iter().fold(as_text, |filter, test| filter.or(about(field, test)))
    }

    /// Parses a bound of `_time`: a date, an instant, `now` or `now-5m`.
    pub(crate) fn time_bound(&self, text: &str, start: usize) -> Result<ParsedBound> {
        match self.relative(text).or_else(|| period::read_with_year(text)).or_else(|| self.logsql_time(text)) {
            Some(period) => Ok(ParsedBound::Period(period)),
            None if nanos(text).is_some() => {
                let hint = format!("write now-{text} for that long ago, or _time:{text} for all since then");
                self.fail(self.since(start), "expected a point in time, found a duration", &hint)
            }
            None => self.no_time(text, start),
        }
    }

    /// Applies an optional `offset 1h`, which moves the filter's times back. Times of day and weekdays are evaluated on
    /// a clock that is ahead by the offset. After a field other than `_time`, `offset` may also be a plain word.
    pub(crate) fn shifted(&mut self, field: &Field, filter: Filter) -> Result<Filter> {
        let end = self.at;
        self.skip_space();
        let start = self.at;
        if !self.eat_keyword("OFFSET") {
            self.at = end;
            return Ok(filter);
        }
        self.skip_space();
        let span_start = self.at;
        let text = self.run(ends_name);
        if text.is_empty() || is_keyword(text) {
            self.at = end;
            return Ok(filter);
        }
        let Some(offset) = signed_nanos(text) else {
            if !is_time(field) {
                self.at = end;
                return Ok(filter);
            }
            let message = format!("`{}` is not a duration", shown(text));
            return self.fail(
                self.since(span_start),
                message,
                "write offset 1h, or quote \"offset\" to search for the word",
            );
        };
        match shift(filter, offset) {
            Some(filter) => Ok(filter),
            None => self.fail(self.since(start), "`offset` requires a time filter before it", "remove it"),
        }
    }

    /// Parses `now` or `now-5m` as an instant.
    pub(crate) fn relative(&self, text: &str) -> Option<Period> {
        let (_, shift) = text.split_at_checked("now".len()).filter(|(word, _)| word.eq_ignore_ascii_case("now"))?;
        let nanos = match shift.split_at_checked(1) {
            None => 0,
            Some(("-", span)) => -nanos(span)?,
            Some(("+", span)) => nanos(span)?,
            Some(_) => return None,
        };
        let moment = Timestamp(self.now.0.saturating_add(nanos));
        Some(Period { start: moment, end: moment, instant: true })
    }

    /// Fails because `text`, from `start` to the current position, is not a time.
    pub(crate) fn no_time<T>(&self, text: &str, start: usize) -> Result<T> {
        let message = format!("`{}` is not a valid time", shown(text));
        self.fail(self.since(start), message, "write 5m for the last five minutes, 2026-08-01, or 2026-08-01T12:00:00Z")
    }
}

fn between(start: Timestamp, end: Timestamp) -> FieldTest {
    FieldTest::Range { low: Some((Bound::Time(start), true)), high: Some((Bound::Time(end), false)) }
}

/// Moves the filter's times back. Returns `None` if it has none.
fn shift(filter: Filter, by: i64) -> Option<Filter> {
    match filter {
        Filter::Not(inner) => shift(*inner, by).map(Filter::negated),
        // A date filter also has a text alternative, which cannot be shifted.
        Filter::Or(parts) => parts.into_iter().filter_map(|part| shift(part, by)).reduce(Filter::or),
        Filter::Field { field, test } => shift_test(test, by).map(|test| Filter::Field { field, test }),
        _ => None,
    }
}

fn shift_test(test: FieldTest, by: i64) -> Option<FieldTest> {
    let bound = |bound: Bound| match bound {
        Bound::Time(time) => Some(Bound::Time(Timestamp(time.0.saturating_sub(by)))),
        _ => None,
    };
    let end = |end: Option<(Bound, bool)>| match end {
        Some((of, inside)) => bound(of).map(|of| Some((of, inside))),
        None => Some(None),
    };
    match test {
        FieldTest::Compare(comparison, of) => Some(FieldTest::Compare(comparison, bound(of)?)),
        FieldTest::Range { low, high } => Some(FieldTest::Range { low: end(low)?, high: end(high)? }),
        FieldTest::DayRange { from, to, .. } => Some(FieldTest::DayRange { from, to, offset: by }),
        FieldTest::WeekRange { from, to, .. } => Some(FieldTest::WeekRange { from, to, offset: by }),
        _ => None,
    }
}

/// Parses a duration with an optional sign into nanoseconds.
pub(super) fn signed_nanos(text: &str) -> Option<i64> {
    match text.strip_prefix('-') {
        Some(text) => nanos(text).map(|nanos| -nanos),
        None => nanos(text.strip_prefix('+').unwrap_or(text)),
    }
}

/// Parses an unsigned duration into nanoseconds.
fn nanos(text: &str) -> Option<i64> {
    let unsigned = text.starts_with(|c: char| c.is_ascii_digit());
    if !unsigned {
        return None;
    }
    match Number::duration(text)? {
        Number::Int(nanos) => Some(nanos),
        Number::Float(nanos) => Some(nanos as i64),
    }
}
