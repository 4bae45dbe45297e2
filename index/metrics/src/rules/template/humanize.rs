//! Formats numbers for people, with four significant digits.

use vigil_model::Timestamp;

use crate::limits::TIMES;

const LARGE: [&str; 8] = ["k", "M", "G", "T", "P", "E", "Z", "Y"];
const SMALL: [&str; 8] = ["m", "u", "n", "p", "f", "a", "z", "y"];
const BINARY: [&str; 8] = ["ki", "Mi", "Gi", "Ti", "Pi", "Ei", "Zi", "Yi"];

/// `1.235M`, `12m`
pub(super) fn decimal(number: f64) -> String {
    if number.abs() >= 1.0 { scaled_down(number, 1000.0, LARGE) } else { scaled_up(number) }
}

/// `1.5Gi`
pub(super) fn binary(number: f64) -> String {
    scaled_down(number, 1024.0, BINARY)
}

/// `12.35%`
pub(super) fn percentage(ratio: f64) -> String {
    format!("{}%", digits(ratio * 100.0))
}

/// `1d 2h 0m 5s`, `1.5s`, `20ms`
pub(super) fn duration(seconds: f64) -> String {
    if !seconds.is_finite() {
        return digits(seconds);
    }
    if seconds.abs() < 1.0 {
        return format!("{}s", scaled_up(seconds));
    }
    if seconds.abs() < 60.0 {
        return format!("{}s", digits(seconds));
    }
    let whole = seconds.abs() as u64;
    let parts = [(whole / 86_400, 'd'), (whole / 3_600 % 24, 'h'), (whole / 60 % 60, 'm'), (whole % 60, 's')];
    let shown = parts.iter().skip_while(|(count, _)| *count == 0).map(|(count, unit)| format!("{count}{unit}"));
    let sign = if seconds < 0.0 { "-" } else { "" };
    format!("{sign}{}", shown.collect::<Vec<_>>().join(" "))
}

/// `2026-01-31 12:00:00 +0000 UTC`
pub(super) fn timestamp(seconds: f64) -> String {
    let millis = (seconds * 1000.0).round() as i64;
    if !seconds.is_finite() || !TIMES.contains(&millis) {
        return digits(seconds);
    }
    let rfc3339 = Timestamp::from_millis(millis).to_string();
    let time = rfc3339.trim_end_matches('Z').replace('T', " ");
    format!("{} +0000 UTC", without_trailing_zeros(&time))
}

fn scaled_down(mut number: f64, base: f64, prefixes: [&str; 8]) -> String {
    let mut prefix = "";
    for next in prefixes {
        if !number.is_finite() || number.abs() < base {
            break;
        }
        number /= base;
        prefix = next;
    }
    format!("{}{prefix}", digits(number))
}

fn scaled_up(mut number: f64) -> String {
    let mut prefix = "";
    for next in SMALL {
        if number.is_nan() || number == 0.0 || number.abs() >= 1.0 {
            break;
        }
        number *= 1000.0;
        prefix = next;
    }
    format!("{}{prefix}", digits(number))
}

/// Formats as `%.4g` does.
fn digits(number: f64) -> String {
    let scientific = format!("{number:.3e}");
    let parts = scientific.split_once('e').and_then(|(digits, power)| Some((digits, power.parse::<i32>().ok()?)));
    let Some((mantissa, power)) = parts else { return vigil_promql::Value::Float(number).to_string() };
    if (-4..4).contains(&power) {
        let decimals = (3 - power).unsigned_abs() as usize;
        return without_trailing_zeros(&format!("{number:.decimals$}")).to_owned();
    }
    format!("{}e{power:+03}", without_trailing_zeros(mantissa))
}

fn without_trailing_zeros(number: &str) -> &str {
    if number.contains('.') { number.trim_end_matches('0').trim_end_matches('.') } else { number }
}
