//! The ids of traces and spans. As text they are hexadecimal, and leading zeros may be left out, as Jaeger does.

use std::fmt;
use std::str::FromStr;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TraceId(pub u128);

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SpanId(pub u64);

/// The text is no id.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum IdError {
    #[error("a trace id has up to 32 hexadecimal digits")]
    Trace,
    #[error("a span id has up to 16 hexadecimal digits")]
    Span,
}

/// Hexadecimal digits of 64 bits.
const DIGITS: usize = 16;
const NO_DIGIT: u8 = 0xff;

/// The value of each byte as a digit. Ids are random, so a branch between digits and letters would be mispredicted.
const DIGIT_VALUES: [u8; 256] = {
    let mut values = [NO_DIGIT; 256];
    let mut byte = 0;
    while byte < values.len() {
        if let Some(value) = (byte as u8 as char).to_digit(16) {
            values[byte] = value as u8;
        }
        byte += 1;
    }
    values
};

fn read_digits(digits: &[u8]) -> Option<u64> {
    let mut number = 0;
    let mut all_bits = 0;
    for digit in digits {
        let value = DIGIT_VALUES[usize::from(*digit)];
        all_bits |= value;
        number = (number << 4) | u64::from(value);
    }
    (all_bits != NO_DIGIT && digits.len() <= DIGITS).then_some(number)
}

impl FromStr for TraceId {
    type Err = IdError;

    fn from_str(text: &str) -> Result<TraceId, IdError> {
        let (high, low) = text.as_bytes().split_at(text.len().saturating_sub(DIGITS));
        match (read_digits(high), read_digits(low)) {
            (Some(high), Some(low)) if !text.is_empty() => Ok(TraceId((u128::from(high) << 64) | u128::from(low))),
            _ => Err(IdError::Trace),
        }
    }
}

impl FromStr for SpanId {
    type Err = IdError;

    fn from_str(text: &str) -> Result<SpanId, IdError> {
        read_digits(text.as_bytes()).filter(|_| !text.is_empty()).map(SpanId).ok_or(IdError::Span)
    }
}

impl fmt::Display for TraceId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:032x}", self.0)
    }
}

impl fmt::Display for SpanId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_are_read_in_either_case_and_without_leading_zeros() {
        let id: TraceId = "Ab0000000000000001".parse().unwrap();
        assert_eq!(id.to_string(), "00000000000000ab0000000000000001");
        assert_eq!("fF".parse(), Ok(SpanId(255)));
        for wrong in ["", "+1", "g", "é000000000000000", &"1".repeat(33)] {
            assert_eq!(wrong.parse::<TraceId>(), Err(IdError::Trace));
            assert_eq!(wrong.parse::<SpanId>(), Err(IdError::Span));
        }
    }
}
