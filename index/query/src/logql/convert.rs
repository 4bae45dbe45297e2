//! Parses the text of a label as a number, a size or a duration.

use super::ast::Conversion;
use crate::Number;
use crate::error::shown;

const NANOS_PER_SECOND: f64 = 1e9;

/// The text of a label is not what its conversion expects.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("`{text}` is not a {expected}")]
pub struct ConversionError {
    /// The text, shortened for display.
    text: String,
    expected: &'static str,
}

impl Conversion {
    /// Parses a text as a number, with sizes in bytes and durations in seconds.
    pub fn read(self, text: &str) -> Result<f64, ConversionError> {
        let (number, expected) = match self {
            Conversion::None => (text.parse().ok(), "number"),
            Conversion::Bytes => (size(text), "size"),
            Conversion::Duration | Conversion::DurationSeconds => {
                let nanos = if text == "0" { Some(0.0) } else { Number::duration(text).map(Number::to_f64) };
                (nanos.map(|nanos| nanos / NANOS_PER_SECOND), "duration")
            }
        };
        number.ok_or_else(|| ConversionError { text: shown(text), expected })
    }

    /// Returns the divisor that converts a number parsed by VQL to this unit.
    pub(super) fn divisor(self) -> f64 {
        match self {
            Conversion::None | Conversion::Bytes => 1.0,
            Conversion::Duration | Conversion::DurationSeconds => NANOS_PER_SECOND,
        }
    }
}

/// `512`, `1,500 kB`, `1.5MiB`, `2g`, in any letter case.
fn size(text: &str) -> Option<f64> {
    let unit = text.trim_start_matches(|c: char| c.is_ascii_digit() || matches!(c, '.' | ','));
    let number: f64 = text[..text.len() - unit.len()].replace(',', "").parse().ok()?;
    let unit = unit.trim().to_ascii_lowercase();
    let unit = unit.strip_suffix('b').unwrap_or(&unit);
    let (prefix, base) =
        unit.strip_suffix('i').filter(|prefix| !prefix.is_empty()).map_or((unit, 1e3), |prefix| (prefix, 1024_f64));
    let power = ["", "k", "m", "g", "t", "p", "e"].iter().position(|known| *known == prefix)?;
    Some((number * base.powi(power as i32)).floor())
}
