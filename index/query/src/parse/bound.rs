//! Parses comparisons and ranges.

use super::cursor::ends_value;
use super::value::{about, is_time};
use super::{Parser, Result};
use crate::error::shown;
use crate::number::{Number, unknown_unit};
use crate::period::{self, Period};
use crate::{Bound, Comparison, Field, FieldTest, Filter};

/// A parsed bound. A coarse time stands for a whole period.
pub(crate) enum ParsedBound {
    /// `*`
    Open,
    /// A number or a text.
    Plain(Bound),
    /// A date or time.
    Period(Period),
}

impl ParsedBound {
    /// Reinterprets the bound when the other end is a date: `2026` is then a year, not a number.
    fn dated(self, text: &str) -> ParsedBound {
        period::read_with_year(text).map_or(self, ParsedBound::Period)
    }
}

impl<'a> Parser<'a> {
    /// `>5`, `>= 5`, `<5`, `<=5`.
    pub(crate) fn comparison(&mut self, field: &Field) -> Result<Filter> {
        let start = self.at;
        let above = self.eat(">");
        let below = !above && self.eat("<");
        assert!(above || below, "the caller saw the sign");
        let equal = self.eat("=");
        self.skip_space();
        let operator = match (above, equal) {
            (true, true) => Comparison::GreaterOrEqual,
            (true, false) => Comparison::Greater,
            (false, true) => Comparison::LessOrEqual,
            (false, false) => Comparison::Less,
        };
        match self.bound(field)? {
            ParsedBound::Open => self.fail(self.since(start), "cannot compare with `*`", "write field:* for any value"),
            ParsedBound::Plain(bound) => Ok(about(field, FieldTest::Compare(operator, bound))),
            ParsedBound::Period(period) => Ok(about(field, compare_period(operator, period))),
        }
    }

    /// Whether the next parenthesis starts a range, such as `(1, 5]`, rather than a group.
    pub(crate) fn range_ahead(&mut self) -> Result<bool> {
        let start = self.at;
        self.at += 1;
        self.skip_space();
        if self.quoted()?.is_none() {
            self.run(ends_value);
            self.eat("*");
        }
        self.skip_space();
        let found = self.peek() == Some(',');
        self.at = start;
        Ok(found)
    }

    /// Parses `[1 TO 5]`, `{a TO b}` or `[1, 5)`. Square brackets are inclusive.
    pub(crate) fn range(&mut self, field: &Field) -> Result<Filter> {
        let open = self.here();
        let low_inside = self.peek() == Some('[');
        self.at = open.end;
        let (low, low_text) = self.range_end(field)?;
        self.skip_space();
        if !(self.eat(",") || self.eat_keyword("TO")) {
            return self.fail(self.here(), "`TO` is missing between the bounds", "write [1 TO 5] or [1, 5)");
        }
        let (high, high_text) = self.range_end(field)?;
        self.skip_space();
        let high_inside = match self.peek() {
            Some(']') => true,
            Some(')' | '}') => false,
            Some(',') => {
                let hint = "write field:in(a, b, c) for one of several values";
                return self.fail(self.here(), "a range has two bounds", hint);
            }
            _ => {
                return self.fail(open, "this range is never closed", "end it with `]`, or `}` to leave the bound out");
            }
        };
        self.at += 1;
        let is_dated = [&low, &high].into_iter().any(|end| matches!(end, ParsedBound::Period(_)));
        let (low, high) = if is_dated { (low.dated(low_text), high.dated(high_text)) } else { (low, high) };
        Ok(about(field, range_test(lower(low, low_inside), upper(high, high_inside))))
    }

    /// Parses a bound, and also returns its source text.
    fn range_end(&mut self, field: &Field) -> Result<(ParsedBound, &'a str)> {
        self.skip_space();
        let start = self.at;
        let bound = self.bound(field)?;
        Ok((bound, &self.text[start..self.at]))
    }

    fn bound(&mut self, field: &Field) -> Result<ParsedBound> {
        self.skip_space();
        let start = self.at;
        if let Some(text) = self.quoted()? {
            return if is_time(field) {
                self.time_bound(&text, start)
            } else {
                Ok(ParsedBound::Plain(Bound::Text(text)))
            };
        }
        if self.eat("*") {
            return self.lone_star(start).map(|()| ParsedBound::Open);
        }
        let text = self.run(ends_value);
        if text.is_empty() {
            return self.fail(
                self.here(),
                "a bound is missing here",
                "write a number, a time or a text, or * for none",
            );
        }
        if self.eat("*") {
            let message = format!("`{}*` is not a valid bound", shown(text));
            return self.fail(self.since(start), message, "range bounds cannot contain wildcards");
        }
        if !self.stored && text.starts_with('>') {
            return self.fail(self.since(start), "`>` is not a valid bound", "write field:!=value for any other value");
        }
        if !self.stored && text.eq_ignore_ascii_case("now") && is_spaced_shift(self.rest()) {
            return self.fail(self.since(start), "a time cannot contain spaces", "write now-1h");
        }
        if is_time(field) { self.time_bound(text, start) } else { self.plain_bound(text, start) }
    }

    /// A number, a time or any other text.
    fn plain_bound(&self, text: &str, start: usize) -> Result<ParsedBound> {
        if let Some(number) = Number::read(text) {
            return Ok(ParsedBound::Plain(number.into()));
        }
        if let Some(period) = self.relative(text).or_else(|| period::read(text)) {
            return Ok(ParsedBound::Period(period));
        }
        if self.stored {
            return Ok(ParsedBound::Plain(Bound::Text(text.to_owned())));
        }
        if is_meant_as_time(text) {
            let hint = "write now-1h, 2026-08-01 or 2026-08-01T12:00:00Z; quote it to compare it as text";
            return self.fail(self.since(start), format!("`{}` is not a valid time", shown(text)), hint);
        }
        match unknown_unit(text) {
            None => Ok(ParsedBound::Plain(Bound::Text(text.to_owned()))),
            Some(unit) => self.fail(
                self.since(start),
                format!("`{}` is not a known unit", shown(unit)),
                "write B, KB, MB, GB, KiB, MiB, …, or ns, us, ms, s, m, h, d, w, y; quote it to compare it as text",
            ),
        }
    }
}

/// Whether a text starts like ` - 1h`, which after `now` would be parsed as `NOT 1h`.
fn is_spaced_shift(rest: &str) -> bool {
    let span = rest.trim_start().strip_prefix(['-', '+']).and_then(|rest| rest.trim_start().split(ends_value).next());
    span.and_then(Number::duration).is_some()
}

/// Whether a text looks like a time: `now-1d/d`, `2026-13-01`, `12/20/2026`, `yesterday`.
fn is_meant_as_time(text: &str) -> bool {
    let text = text.to_ascii_lowercase();
    let parts: Vec<&str> = text.split('t').next().unwrap_or_default().split(['-', '/']).collect();
    let is_date =
        matches!(parts.iter().map(|part| part.len()).collect::<Vec<_>>()[..], [4, 1..=2, 1..=2] | [1..=2, 1..=2, 4])
            && parts.iter().all(|part| part.bytes().all(|byte| byte.is_ascii_digit()));
    let is_relative = text.strip_prefix("now").is_some_and(|shift| shift.starts_with(['-', '+', '/']));
    is_date || is_relative || ["today", "yesterday"].contains(&text.as_str())
}

/// Compares with a period: `>` a day starts after its last moment, and `<=` a day includes all of it.
pub(crate) fn compare_period(operator: Comparison, period: Period) -> FieldTest {
    let (operator, time) = match operator {
        Comparison::Greater if !period.instant => (Comparison::GreaterOrEqual, period.end),
        Comparison::LessOrEqual if !period.instant => (Comparison::Less, period.end),
        operator => (operator, period.start),
    };
    FieldTest::Compare(operator, Bound::Time(time))
}

fn lower(written: ParsedBound, inside: bool) -> Option<(Bound, bool)> {
    match written {
        ParsedBound::Open => None,
        ParsedBound::Plain(bound) => Some((bound, inside)),
        ParsedBound::Period(period) if inside || period.instant => Some((Bound::Time(period.start), inside)),
        ParsedBound::Period(period) => Some((Bound::Time(period.end), true)),
    }
}

fn upper(written: ParsedBound, inside: bool) -> Option<(Bound, bool)> {
    match written {
        ParsedBound::Open => None,
        ParsedBound::Plain(bound) => Some((bound, inside)),
        ParsedBound::Period(period) if !inside || period.instant => Some((Bound::Time(period.start), inside)),
        ParsedBound::Period(period) => Some((Bound::Time(period.end), false)),
    }
}

fn range_test(low: Option<(Bound, bool)>, high: Option<(Bound, bool)>) -> FieldTest {
    match (low, high) {
        (None, None) => FieldTest::Exists,
        (low, high) => FieldTest::Range { low, high },
    }
}
