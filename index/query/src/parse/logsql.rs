//! Parses the filters that only LogsQL has.

use vigil_model::Timestamp;

use super::bound::compare_period;
use super::cursor::ends_value;
use super::time::signed_nanos;
use super::value::about;
use super::{Parser, Result};
use crate::logsql::MESSAGE;
use crate::period::{self, Period};
use crate::{Comparison, Field, FieldTest, Filter};

impl Parser<'_> {
    /// Skips `options(concurrency=2)`. No option affects results in Vigil.
    pub(crate) fn skip_options(&mut self) {
        self.skip_space();
        let inside = self.rest().strip_prefix("options").and_then(|rest| rest.trim_start().strip_prefix('('));
        let options = if self.logsql { inside.and_then(|inside| inside.split_once(')')) } else { None };
        if let Some((_, after)) = options.filter(|(options, _)| options.trim().is_empty() || options.contains('=')) {
            self.at = self.text.len() - after.trim_start().len();
        }
    }

    /// In LogsQL, a filter without a field applies to the message, unless it starts with `*:`.
    pub(super) fn of_message(&mut self, read: fn(&mut Self) -> Result<Filter>) -> Result<Filter> {
        let message = Field::Named(MESSAGE.to_owned());
        let rest = self.rest();
        if !self.logsql || rest.starts_with("*:") {
            return read(self);
        }
        if rest.starts_with(['<', '>'])
            || ["eq_field(", "le_field(", "lt_field("].iter().any(|name| rest.starts_with(name))
        {
            return self.atom(&message);
        }
        if ["\"\"", "''", "``"].iter().any(|empty| self.eat(empty)) {
            return Ok(about(&message, FieldTest::Empty));
        }
        let mut filter = read(self)?;
        name_field(&mut filter, &message);
        Ok(filter)
    }

    /// Parses LogsQL times: `-5m`, Unix times in seconds or finer units, and dates with a zone.
    pub(super) fn logsql_time(&self, text: &str) -> Option<Period> {
        let moment =
            |nanos| Period { start: Timestamp(nanos), end: Timestamp(i64::saturating_add(nanos, 1)), instant: true };
        let ago = || signed_nanos(text.trim_start_matches('-')).map(|span| moment(self.now.0.saturating_sub(span)));
        self.logsql.then(|| zoned_date(text).or_else(|| unix(text).map(moment)).or_else(ago))?
    }

    /// Parses an age: `_time:>5m` means older than five minutes, `_time:offset 5m` at least that old.
    pub(super) fn age(&mut self, field: &Field) -> Option<Filter> {
        let start = self.at;
        let signs = [
            (">=", Comparison::LessOrEqual),
            (">", Comparison::Less),
            ("<=", Comparison::GreaterOrEqual),
            ("<", Comparison::Greater),
            ("offset ", Comparison::LessOrEqual),
        ];
        let (_, comparison) = signs.into_iter().find(|(sign, _)| self.logsql && self.eat(sign))?;
        self.skip_space();
        let Some(span) = signed_nanos(self.run(ends_value)) else {
            self.at = start;
            return None;
        };
        let then = Timestamp(self.now.0.saturating_sub(span));
        Some(about(field, compare_period(comparison, Period { start: then, end: then, instant: true })))
    }
}

fn name_field(filter: &mut Filter, name: &Field) {
    match filter {
        Filter::Not(inner) => name_field(inner, name),
        Filter::And(parts) | Filter::Or(parts) => parts.iter_mut().for_each(|part| name_field(part, name)),
        Filter::Field { field: field @ Field::Any, .. } => *field = name.clone(),
        _ => {}
    }
}

/// Parses `2026-08-01+02:00` or `2026-08-05:00` as a period in that zone.
fn zoned_date(text: &str) -> Option<Period> {
    let (date, zone) = text.split_at_checked(text.len().checked_sub("+00:00".len())?)?;
    let local = period::read_with_year(date)?;
    if !zone.starts_with(['+', '-']) {
        return None;
    }
    let offset = period::read(&format!("1970-01-01T00:00{zone}"))?.start.0;
    let shifted = |time: Timestamp| Timestamp(time.0.saturating_add(offset));
    Some(Period { start: shifted(local.start), end: shifted(local.end), ..local })
}

/// Parses seconds, milli-, micro- or nanoseconds since 1970, chosen by the number of digits. Four digits are a year.
fn unix(text: &str) -> Option<i64> {
    let (whole, fraction) = text.split_once('.').unwrap_or((text, ""));
    let places = match whole.len() {
        5..=10 => 9,
        11..=13 => 6,
        14..=16 => 3,
        17..=19 => 0,
        _ => return None,
    };
    let is_number = whole.bytes().chain(fraction.bytes()).all(|byte| byte.is_ascii_digit());
    is_number.then(|| format!("{whole}{fraction:0<places$.places$}").parse().ok())?
}
