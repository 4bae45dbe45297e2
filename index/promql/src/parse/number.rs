//! Reads numbers, and durations such as `1h30m`.

/// The units of a duration with their milliseconds, in the order in which they must be written.
const UNITS: [(&str, f64); 7] = [
    ("y", 365.0 * 86_400_000.0),
    ("w", 7.0 * 86_400_000.0),
    ("d", 86_400_000.0),
    ("h", 3_600_000.0),
    ("m", 60_000.0),
    ("s", 1_000.0),
    ("ms", 1.0),
];

/// Returns the length of the literal at the start of `text`. It takes in all adjacent letters, so that `5x` is one
/// invalid literal.
pub(super) fn length(text: &str) -> usize {
    let is_hexadecimal = hexadecimal_digits(text).is_some();
    let mut previous = ' ';
    for (at, c) in text.char_indices() {
        let is_exponent_sign = matches!(c, '+' | '-') && matches!(previous, 'e' | 'E') && !is_hexadecimal;
        if !(c.is_ascii_alphanumeric() || c == '_' || c == '.' || is_exponent_sign) {
            return at;
        }
        previous = c;
    }
    text.len()
}

/// Returns the value of a literal; that of a duration in seconds.
pub(super) fn parse(literal: &str) -> Option<f64> {
    if let Some(digits) = hexadecimal_digits(literal) {
        return integer(&without_separators(digits.strip_prefix('_').unwrap_or(digits), 16)?, 16);
    }
    if literal.ends_with(|c: char| c.is_ascii_alphabetic()) {
        return duration(literal);
    }
    let digits = without_separators(literal, 10)?;
    // Prometheus reads an integer with a leading zero as octal.
    let octal = digits.strip_prefix('0').and_then(|digits| integer(digits, 8));
    octal.or_else(|| digits.parse().ok()).filter(|number| number.is_finite())
}

fn hexadecimal_digits(text: &str) -> Option<&str> {
    text.strip_prefix("0x").or_else(|| text.strip_prefix("0X"))
}

fn integer(digits: &str, radix: u32) -> Option<f64> {
    u64::from_str_radix(digits, radix).ok().map(|integer| integer as f64)
}

/// Removes underscores. Each must stand between two digits.
fn without_separators(text: &str, radix: u32) -> Option<String> {
    let is_digit = |c: char| c.is_digit(radix);
    let separates = |at: usize| text[..at].ends_with(is_digit) && text[at + 1..].starts_with(is_digit);
    text.match_indices('_').all(|(at, _)| separates(at)).then(|| text.replace('_', ""))
}

fn duration(literal: &str) -> Option<f64> {
    let mut units = UNITS.iter();
    let mut milliseconds = 0.0;
    let mut rest = literal;
    while !rest.is_empty() {
        let (digits, after) = rest.split_at(rest.find(|c: char| !c.is_ascii_digit())?);
        let (unit, after) = after.split_at(after.find(|c: char| c.is_ascii_digit()).unwrap_or(after.len()));
        let (_, unit_milliseconds) = units.find(|(name, _)| *name == unit)?;
        milliseconds += integer(digits, 10)? * unit_milliseconds;
        rest = after;
    }
    Some(milliseconds / 1000.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_and_durations_are_read() {
        let literals = [("7", 7.0), ("7.", 7.0), (".5e1", 5.0), ("2_500", 2500.0), ("0x_f_F", 255.0), ("017", 15.0)];
        let durations = [("019", 19.0), ("0", 0.0), ("2m5ms", 120.005), ("1w1d", 691_200.0), ("1y", 31_536_000.0)];
        for (literal, value) in literals.into_iter().chain(durations) {
            assert_eq!(parse(literal), Some(value), "{literal}");
        }
    }

    #[test]
    fn malformed_literals_are_refused() {
        for literal in
            ["1_", "1__0", "1_.0", "0x", "0xfm", "1e", "1e999", "2.5m", "1s1m", "1m1m", "1m30", "3x", "1.2.3"]
        {
            assert_eq!(parse(literal), None, "{literal}");
        }
    }

    #[test]
    fn a_sign_belongs_to_a_literal_only_in_an_exponent() {
        assert_eq!(["1e-3-2", "0x1e-3", "5m:1m"].map(length), [4, 4, 2]);
    }
}
