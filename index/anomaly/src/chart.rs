//! What people are shown of an anomaly.

use std::ops::Range;

/// The numbers that led to an anomaly. Times are in nanoseconds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Chart {
    /// What the numbers are, such as `count`.
    pub measure: String,
    /// The time of the first point.
    pub start: i64,
    pub step: i64,
    pub points: Vec<ChartPoint>,
    /// The points that are anomalies.
    pub unusual: Range<usize>,
}

/// Both numbers are finite.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct ChartPoint {
    pub seen: Option<f64>,
    pub expected: Option<f64>,
}

impl Eq for ChartPoint {}

/// Formats a number for a sentence: whole from 100 on, and with three significant digits below.
pub fn rounded(number: f64) -> String {
    let scientific = format!("{number:.2e}");
    match number.abs() {
        100.0..1e15 => format!("{number:.0}"),
        0.0 | 1e-6..100.0 => scientific.parse().unwrap_or(number).to_string(),
        _ => scientific,
    }
}
