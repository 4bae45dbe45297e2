//! The value of a sample.

use std::fmt;
use std::sync::Arc;

use crate::Histogram;

/// The value of a sample. Its `Display` output is the label value that `count_values` gives it.
#[derive(Clone, Debug, PartialEq)]
pub enum Value {
    Float(f64),
    Histogram(Arc<Histogram>),
}

impl Value {
    pub(crate) fn float(&self) -> Option<f64> {
        match self {
            Value::Float(float) => Some(*float),
            Value::Histogram(_) => None,
        }
    }

    pub(crate) fn histogram(&self) -> Option<&Histogram> {
        match self {
            Value::Float(_) => None,
            Value::Histogram(histogram) => Some(histogram),
        }
    }

    /// Returns the number by which it is sorted. Histograms come last.
    pub(crate) fn rank(&self) -> f64 {
        self.float().unwrap_or(f64::NAN)
    }
}

impl From<f64> for Value {
    fn from(float: f64) -> Value {
        Value::Float(float)
    }
}

impl From<Histogram> for Value {
    fn from(histogram: Histogram) -> Value {
        Value::Histogram(Arc::new(histogram))
    }
}

impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Value::Float(f64::INFINITY) => f.write_str("+Inf"),
            Value::Float(f64::NEG_INFINITY) => f.write_str("-Inf"),
            Value::Float(float) => write!(f, "{float}"),
            Value::Histogram(histogram) => write!(f, "{histogram}"),
        }
    }
}

/// Converts a time or a duration from milliseconds to seconds.
pub(crate) fn seconds(milliseconds: i64) -> f64 {
    milliseconds as f64 / 1000.0
}

/// Displays a float with an exponent if it is very large or small, as in `1e-05`.
pub(crate) struct Short(pub(crate) f64);

impl fmt::Display for Short {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let scientific = format!("{:e}", self.0);
        let parts = scientific.split_once('e').and_then(|(digits, power)| Some((digits, power.parse::<i32>().ok()?)));
        match parts {
            Some((digits, power)) if !(-4..21).contains(&power) => write!(f, "{digits}e{power:+03}"),
            _ => Value::Float(self.0).fmt(f),
        }
    }
}
