//! Go's `print` and `printf`.

use super::value::Value;
use super::{Result, fits};

/// Maximum precision in a format. A float has no non-zero digits beyond it.
const PRECISION_MAX: usize = 1_100;

/// Concatenates the values, with spaces between all of them if `always_space`, otherwise only between two non-strings.
pub(super) fn print(values: &[Value<'_>], always_space: bool) -> Result<String> {
    let is_text = |value: &Value<'_>| matches!(value, Value::Text(_));
    let mut out = String::new();
    for (n, value) in values.iter().enumerate() {
        if n > 0 && (always_space || !is_text(value) && !is_text(&values[n - 1])) {
            out.push(' ');
        }
        out.push_str(&value.to_string());
        fits(out.len())?;
    }
    Ok(out)
}

/// The flags, width and precision between `%` and the verb.
struct Spec<'f> {
    flags: &'f str,
    width: usize,
    precision: Option<usize>,
}

pub(super) fn printf(format: &str, values: &[Value<'_>]) -> Result<String> {
    let mut out = String::new();
    let mut rest = format;
    let mut values = values.iter();
    while let Some((before, after)) = rest.split_once('%') {
        out.push_str(before);
        let (spec, after) = Spec::read(after);
        fits(out.len().saturating_add(spec.width))?;
        let mut chars = after.chars();
        match chars.next() {
            None => out.push_str("%!(NOVERB)"),
            Some('%') => out.push('%'),
            Some(verb) => match values.next() {
                Some(value) => out.push_str(&spec.write(verb, value)),
                None => out.push_str(&format!("%!{verb}(MISSING)")),
            },
        }
        rest = chars.as_str();
    }
    out.push_str(rest);
    let extra: Vec<String> = values.map(|value| format!("{}={value}", type_name(value))).collect();
    Ok(if extra.is_empty() { out } else { format!("{out}%!(EXTRA {})", extra.join(", ")) })
}

impl Spec<'_> {
    fn read(text: &str) -> (Spec<'_>, &str) {
        let (flags, rest) = text.split_at(text.len() - text.trim_start_matches(['+', '-', '#', ' ', '0']).len());
        let (width, rest) = number(rest);
        match rest.strip_prefix('.').map(number) {
            Some((precision, rest)) => (Spec { flags, width, precision: Some(precision) }, rest),
            None => (Spec { flags, width, precision: None }, rest),
        }
    }

    fn write(&self, verb: char, value: &Value<'_>) -> String {
        let cut = |text: &str| text.chars().take(self.precision.unwrap_or(usize::MAX)).collect::<String>();
        let places = self.precision.unwrap_or(6).min(PRECISION_MAX);
        match (verb, value) {
            ('d' | 'v', Value::Int(whole)) => self.signed(whole.to_string()),
            ('x', Value::Int(whole)) => self.signed(format!("{}{:x}", sign(*whole), whole.unsigned_abs())),
            ('X', Value::Int(whole)) => self.signed(format!("{}{:X}", sign(*whole), whole.unsigned_abs())),
            ('o', Value::Int(whole)) => self.signed(format!("{}{:o}", sign(*whole), whole.unsigned_abs())),
            ('b', Value::Int(whole)) => self.signed(format!("{}{:b}", sign(*whole), whole.unsigned_abs())),
            ('f' | 'F', Value::Float(number)) => self.signed(format!("{number:.places$}")),
            ('e', Value::Float(number)) => self.signed(exponent(&format!("{number:.places$e}"))),
            ('g' | 'v', Value::Float(number)) => self.signed(match self.precision {
                Some(_) => shortest(format!("{number:.*e}", places.max(1) - 1).parse().unwrap_or(*number)),
                None => shortest(*number),
            }),
            ('q', Value::Text(text)) => self.padded(&serde_json::Value::from(cut(text)).to_string()),
            ('x', Value::Text(text)) => self.padded(&data_encoding::HEXLOWER.encode(text.as_bytes())),
            ('T', _) => self.padded(type_name(value)),
            ('v', _) | ('t', Value::Bool(_)) => self.padded(&cut(&value.to_string())),
            ('s', _) if !matches!(value, Value::Nil | Value::Bool(_) | Value::Int(_) | Value::Float(_)) => {
                self.padded(&cut(&value.to_string()))
            }
            _ => format!("%!{verb}({}={})", type_name(value), self.padded(&cut(&value.to_string()))),
        }
    }

    /// Pads a number, putting zeros between its sign and its digits.
    fn signed(&self, number: String) -> String {
        let flag_sign = ["+", " "].into_iter().find(|flag| self.flags.contains(flag)).unwrap_or_default();
        let (sign, digits) = number.strip_prefix('-').map_or((flag_sign, &*number), |digits| ("-", digits));
        let zeros = if self.pads_with_zeros() { self.width.saturating_sub(sign.len() + digits.len()) } else { 0 };
        self.padded(&format!("{sign}{}{digits}", "0".repeat(zeros)))
    }

    fn pads_with_zeros(&self) -> bool {
        self.flags.contains('0') && !self.flags.contains('-')
    }

    fn padded(&self, text: &str) -> String {
        let pad =
            if self.pads_with_zeros() { "0" } else { " " }.repeat(self.width.saturating_sub(text.chars().count()));
        if self.flags.contains('-') { format!("{text}{pad}") } else { pad + text }
    }
}

fn sign(whole: i64) -> &'static str {
    if whole < 0 { "-" } else { "" }
}

/// Parses leading digits as a number (0 if there are none). Also returns the remaining text.
fn number(text: &str) -> (usize, &str) {
    let rest = text.trim_start_matches(|c: char| c.is_ascii_digit());
    let digits = &text[..text.len() - rest.len()];
    (if digits.is_empty() { 0 } else { digits.parse().unwrap_or(usize::MAX) }, rest)
}

fn type_name(value: &Value<'_>) -> &'static str {
    match value {
        Value::Bool(_) => "bool",
        Value::Int(_) => "int",
        Value::Float(_) => "float64",
        Value::Text(_) | Value::Regex(_) => "string",
        Value::Time(_) => "time.Time",
        Value::Nil | Value::List(_) | Value::Map(_) | Value::Labels(_) => "interface {}",
    }
}

/// Formats a float with the fewest digits that round-trip, using an exponent if it is very small or at least a million.
pub(super) fn shortest(number: f64) -> String {
    match number.abs() {
        f64::INFINITY => format!("{}Inf", if number < 0.0 { '-' } else { '+' }),
        size if size >= 1e6 || (size < 1e-4 && size > 0.0) => exponent(&format!("{number:e}")),
        _ => number.to_string(),
    }
}

/// Converts `1.5e7` to Go's form, `1.5e+07`.
fn exponent(text: &str) -> String {
    match text.split_once('e').map(|(digits, power)| (digits, power.parse::<i32>())) {
        Some((digits, Ok(power))) => format!("{digits}e{power:+03}"),
        _ => text.to_owned(),
    }
}
