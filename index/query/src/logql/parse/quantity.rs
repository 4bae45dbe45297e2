//! Parses numbers, durations and sizes.

use super::Result;
use super::reader::Reader;
use crate::logql::ast::{Conversion, Quantity};
use crate::number::Number;

/// Parses a duration with at least one unit into nanoseconds.
pub(crate) fn duration_nanos(text: &str) -> Option<i64> {
    match Number::duration(text)? {
        Number::Int(nanos) => Some(nanos),
        Number::Float(nanos) => (nanos.abs() < 9e18).then_some(nanos as i64),
    }
}

impl<'a> Reader<'a> {
    /// `5`, `-1.5`, `250ms`, `20MB`.
    pub(super) fn quantity(&mut self) -> Result<Quantity> {
        self.skip_space();
        let start = self.at;
        let text = self.number_text();
        match value_of(text) {
            Some((value, kind)) => Ok(Quantity { text: text.to_owned(), value, kind }),
            None if text.is_empty() => {
                self.missing("a number or a quoted text", "write a=\"text\", a > 5 or a >= 250ms")
            }
            None => self.fail(
                self.since(start),
                format!("`{}` is not a number, duration or size", crate::error::shown(text)),
                "write 5, 1.5, 250ms or 20MB; strings need quotes",
            ),
        }
    }

    /// Parses an optional number without a unit.
    pub(super) fn literal(&mut self) -> Result<Option<f64>> {
        self.skip_space();
        let start = self.at;
        let text = self.number_text();
        if text.is_empty() {
            return Ok(None);
        }
        match text.parse::<f64>() {
            Ok(number) if number.is_finite() => Ok(Some(number)),
            _ => self.fail(
                self.since(start),
                format!("`{}` is not a number", crate::error::shown(text)),
                "write 5 or 1.5e3",
            ),
        }
    }

    /// Parses an unquoted duration.
    pub(super) fn duration(&mut self, example: &str) -> Result<i64> {
        self.skip_space();
        let start = self.at;
        let text = self.number_text();
        match duration_nanos(text) {
            Some(nanos) => Ok(nanos),
            None if text.is_empty() => self.missing("a duration", &format!("write {example}")),
            None => {
                let message = format!("`{}` is not a duration", crate::error::shown(text));
                self.fail(self.since(start), message, &format!("write {example}; units are ns us ms s m h d w y"))
            }
        }
    }

    /// Consumes a sign, digits and letters. Returns an empty string if no number starts here.
    fn number_text(&mut self) -> &'a str {
        let rest = self.rest();
        let unsigned = rest.strip_prefix(['-', '+']).unwrap_or(rest);
        if !unsigned.strip_prefix('.').unwrap_or(unsigned).starts_with(|c: char| c.is_ascii_digit()) {
            return "";
        }
        let mut end = rest.len() - unsigned.len();
        for c in unsigned.chars() {
            let exponent = matches!(c, '+' | '-') && rest[..end].ends_with(['e', 'E']);
            if !(c.is_alphanumeric() || c == '.' || exponent) {
                break;
            }
            end += c.len_utf8();
        }
        self.at += end;
        &self.text[self.at - end..self.at]
    }
}

fn value_of(text: &str) -> Option<(f64, Conversion)> {
    let found = match (text.parse::<f64>(), duration_nanos(text)) {
        (Ok(number), _) => (number, Conversion::None),
        (_, Some(nanos)) => (nanos as f64, Conversion::Duration),
        _ => (Conversion::Bytes.read(text).ok()?, Conversion::Bytes),
    };
    Some(found).filter(|(value, _)| value.is_finite())
}
