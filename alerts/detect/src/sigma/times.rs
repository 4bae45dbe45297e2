//! Compares a part of a date, such as the hour, with a number. Works on dates as written: `2026-08-01T12:30:05Z`.

use std::ops::RangeInclusive;

use vigil_model::Timestamp;
use vigil_query::{Bound, FieldTest, Filter, Pattern};

use super::detection::any_of;
use super::modifiers::{Part, Test};
use super::value_error::ValueError;
use crate::{Comparison, Condition};

/// The last year for which week numbers are supported.
const LAST_YEAR: i64 = 2200;

/// Builds a filter that compares this part of the field's date with a number.
pub(super) fn part_is(name: &str, part: Part, test: &Test, text: &str) -> Result<Filter, ValueError> {
    let out_of_range = || ValueError::DatePartOutOfRange(text.to_owned());
    let number: u32 = text.parse().map_err(|source| ValueError::NotAnInteger { text: text.to_owned(), source })?;
    let comparison = if let Test::Compare(comparison) = test { *comparison } else { Comparison::Equal };
    let condition = Condition(vec![(comparison, f64::from(number))]);
    // The pattern that precedes the part, and the part's range.
    let (before, numbers): (&str, RangeInclusive<u32>) = match part {
        Part::Year => ("", 1970..=2261),
        Part::Month => (r"\d{4}-", 1..=12),
        Part::Day => (r"\d{4}-\d\d-", 1..=31),
        Part::Hour => (r"\d{4}-\d\d-\d\d[Tt ]", 0..=23),
        Part::Minute => (r"\d{4}-\d\d-\d\d[Tt ]\d\d:", 0..=59),
        Part::Week => return in_weeks(name, &condition).ok_or_else(out_of_range),
    };
    let numbers: Vec<String> =
        numbers.filter(|number| condition.holds(f64::from(*number))).map(|number| format!("{number:02}")).collect();
    if numbers.is_empty() {
        return Err(out_of_range());
    }
    let pattern = Pattern::new(&format!(r"^{before}(?:{})(?:\D|$)", numbers.join("|")))?;
    Ok(Filter::field(name, FieldTest::Regex(pattern)))
}

/// Builds a filter for times whose ISO 8601 week number meets the condition.
fn in_weeks(name: &str, condition: &Condition) -> Option<Filter> {
    let mut runs: Vec<(i64, i64)> = Vec::new();
    for (monday, week) in weeks().filter(|(_, week)| condition.holds(*week as f64)) {
        debug_assert!((1..=53).contains(&week), "a year has no other weeks");
        match runs.last_mut() {
            Some((_, end)) if *end == monday => *end = monday + 7,
            _ => runs.push((monday, monday + 7)),
        }
    }
    let bound = |day: i64, inside| Some((Bound::Time(Timestamp(day * Timestamp::DAY)), inside));
    let range = |(from, to)| FieldTest::Range { low: bound(from, true), high: bound(to, false) };
    let ranges: Vec<Filter> = runs.into_iter().map(|run| Filter::field(name, range(run))).collect();
    (!ranges.is_empty()).then(|| any_of(ranges))
}

/// Returns each Monday since 1970, in days, with its week number. A week belongs to the year of its Thursday.
fn weeks() -> impl Iterator<Item = (i64, i64)> {
    let is_leap = |year: i64| year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);
    // 1970 began with a Thursday.
    let mut year = 1970;
    let mut first = 0;
    (0..).step_by(7).map_while(move |thursday: i64| {
        let days = 365 + i64::from(is_leap(year));
        if thursday >= first + days {
            year += 1;
            first += days;
        }
        (year <= LAST_YEAR).then_some((thursday - 3, (thursday - first) / 7 + 1))
    })
}
