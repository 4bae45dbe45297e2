//! Splits a row into cells and infers their types.
//!
//! - An unquoted cell is a number or boolean only in canonical form: `5`, `0.25` and `true`, but not `007` or `1.10`.
//!   Text such as `["a",1]` becomes a list.
//! - Scientific notation is a number if it has decimals or a signed exponent: `1.25E+01`, but not the id `12E4`.
//! - With decimal commas, `12,5`, `1.234,50` and `1 234,5` are numbers, and `1.234` is 1234.
//! - `"1,234.50"` is a number, and so is `"1,234"` in the same column. On its own it stays text, which is reported.

use std::borrow::Cow;

use vigil_model::Value;

use crate::limits::TABLE_COLUMNS_MAX;

/// A cell without its quotes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Cell<'t> {
    pub(super) text: Cow<'t, str>,
    pub(super) quoted: bool,
}

/// Splits a row into trimmed cells, with doubled quotes as escapes (RFC 4180). Text after a closing quote belongs to
/// its cell. What follows [`TABLE_COLUMNS_MAX`] cells is kept as one more.
pub(super) fn cells(row: &str, separator: u8) -> Vec<Cell<'_>> {
    let mut cells = Vec::new();
    let mut rest = Some(row);
    while let Some(mut text) = rest {
        if separator == b' ' {
            // Any number of spaces is one separator.
            text = text.trim_ascii();
        }
        if cells.len() == TABLE_COLUMNS_MAX {
            cells.push(Cell { text: text.into(), quoted: false });
            break;
        }
        // Some writers put a space after the separator.
        let (cell, after) = match text.trim_start_matches(' ').strip_prefix('"') {
            Some(inner) => quoted(inner, separator),
            None => {
                let (plain, after) = until(text, separator);
                (Cell { text: plain.trim_matches([' ', '\r']).into(), quoted: false }, after)
            }
        };
        cells.push(cell);
        rest = after;
    }
    cells
}

/// Splits at the next separator. The rest is `None` at the end of the row.
fn until(text: &str, separator: u8) -> (&str, Option<&str>) {
    match memchr::memchr(separator, text.as_bytes()) {
        Some(at) => (&text[..at], Some(&text[at + 1..])),
        None => (text, None),
    }
}

/// Parses a cell after its opening quote, and returns it with the text after its separator.
fn quoted(text: &str, separator: u8) -> (Cell<'_>, Option<&str>) {
    let mut plain = Cow::Borrowed("");
    let mut rest = text;
    loop {
        let end = memchr::memchr(b'"', rest.as_bytes()).unwrap_or(rest.len());
        plain += &rest[..end];
        rest = rest.get(end + 1..).unwrap_or_default();
        match rest.strip_prefix('"') {
            Some(after) => {
                plain += "\"";
                rest = after;
            }
            None => break,
        }
    }
    let (tail, after) = until(rest, separator);
    plain += tail.trim_end();
    (Cell { text: plain, quoted: true }, after)
}

/// Parses an unquoted cell as a boolean, or as a number that formats back to the same text.
pub fn typed(text: &str) -> Option<Value<'static>> {
    let whole = || text.parse::<i64>().ok().filter(|number| number.to_string() == text).map(Value::Int);
    // Floats beyond the 64-bit integer range are written with an exponent.
    let is_written =
        |number: f64| number.to_string() == text || number.abs() >= i64::MAX as f64 && format!("{number:e}") == text;
    let other = || text.parse::<f64>().ok().filter(|number| number.is_finite() && is_written(*number));
    match text {
        "true" | "false" => Some(Value::Bool(text == "true")),
        _ => whole().or_else(|| other().map(Value::Float)),
    }
}

/// Parses scientific notation, with either decimal mark.
pub(super) fn scientific(text: &str) -> Option<Value<'static>> {
    let unsigned = text.strip_prefix(['+', '-']).unwrap_or(text);
    let after_digits = unsigned.trim_start_matches(|digit: char| digit.is_ascii_digit());
    // With more digits, `1234E-56` is rather a part number.
    let is_marked = match after_digits.as_bytes() {
        [b'.' | b',', ..] => after_digits.contains(['e', 'E']),
        [b'e' | b'E', b'+' | b'-', ..] => unsigned.len() == after_digits.len() + 1,
        _ => false,
    };
    if !is_marked {
        return None;
    }
    text.replace(',', ".").parse().ok().filter(|number: &f64| number.is_finite()).map(Value::Float)
}

/// Parses a number with a decimal comma: `12,5`, `1.234,50`.
pub(super) fn number_with_comma(text: &str) -> Option<Value<'static>> {
    text.contains(',').then(|| local_number(text, ',')).flatten()
}

/// Parses `1,234.50`, which is unambiguous because it has both separators.
pub(super) fn grouped_with_point(text: &str) -> Option<Value<'static>> {
    text.contains('.').then(|| local_number(text, '.')).flatten()
}

/// Parses a number with a decimal comma or thousands separators. `mark` is the decimal mark.
pub(super) fn local_number(text: &str, mark: char) -> Option<Value<'static>> {
    if !text.ends_with(|last: char| last.is_ascii_digit()) {
        return None;
    }
    let (whole, decimals) = text.split_once(mark).map_or((text, None), |(whole, decimals)| (whole, Some(decimals)));
    let digits = |part: &str| !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_digit());
    let separators = ['.', ',', ' ', '\u{a0}', '\u{202f}', '\''];
    let mut groups = whole.strip_prefix('-').unwrap_or(whole).split(separators);
    let first = groups.next().filter(|group| digits(group))?;
    let further = groups.try_fold(0, |count, group| (group.len() == 3 && digits(group)).then_some(count + 1))?;
    let fits = match further {
        0 => mark == ',' && decimals.is_some(),
        // `192.168.100.200` is an address, `555 123 456` a telephone number.
        _ if decimals.is_none() && (whole.contains(' ') || whole.parse::<std::net::Ipv4Addr>().is_ok()) => false,
        _ => first.len() <= 3 && !first.starts_with('0'),
    };
    let whole = (fits && decimals.is_none_or(digits)).then(|| whole.replace(separators, ""))?;
    match decimals {
        Some(decimals) => format!("{whole}.{decimals}").parse().ok().map(Value::Float),
        None => whole.parse().ok().map(Value::Int),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cell_is_a_number_only_as_it_would_be_written() {
        for (text, number) in [("1e20", 1e20), ("100000000000000000000", 1e20), ("0.5", 0.5)] {
            assert_eq!(typed(text), Some(Value::Float(number)), "{text}");
        }
        assert!(["5e3", "1E20", "007", "1.50", "inf"].into_iter().all(|text| typed(text).is_none()));
    }
}
