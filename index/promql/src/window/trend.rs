//! Trends of a gauge: linear regression and double exponential smoothing.

use crate::Column;
use crate::statistics::Sum;
use crate::value::seconds;

/// The straight line with the least squared distances from some samples.
pub(super) struct Line {
    /// The change per second.
    pub(super) slope: f64,
    /// The time of the first sample, and the line's value then.
    origin_time: i64,
    origin_value: f64,
}

impl Line {
    /// Fits a line, which takes two samples.
    pub(super) fn through(floats: Column<'_, f64>) -> Option<Line> {
        let [first_value, _, ..] = *floats.values else { return None };
        // Distances from the first sample are small, and exactly 0 for a constant series.
        let origin_time = floats.times[0];
        let xs = floats.times.iter().map(|time| seconds(time - origin_time));
        let ys = floats.values.iter().map(|value| value - first_value);
        let mean_x = xs.clone().collect::<Sum>().total() / floats.len() as f64;
        let mean_y = ys.clone().collect::<Sum>().total() / floats.len() as f64;
        let covariance: Sum = xs.clone().zip(ys).map(|(x, y)| (x - mean_x) * (y - mean_y)).collect();
        let variance: Sum = xs.map(|x| (x - mean_x) * (x - mean_x)).collect();
        let slope = covariance.total() / variance.total();
        Some(Line { slope, origin_time, origin_value: first_value + mean_y - slope * mean_x })
    }

    /// Returns the value `ahead` seconds after `time`.
    pub(super) fn value_at(&self, time: i64, ahead: f64) -> f64 {
        self.origin_value + self.slope * (seconds(time - self.origin_time) + ahead)
    }
}

/// Returns the level after the last value, by Holt's method. It takes two values.
pub(super) fn smoothed(values: &[f64], level_weight: f64, trend_weight: f64) -> Option<f64> {
    let [first, second, ..] = *values else { return None };
    let mut level = first;
    let mut trend = second - first;
    for value in &values[1..] {
        let next_level = level_weight * value + (1.0 - level_weight) * (level + trend);
        trend = trend_weight * (next_level - level) + (1.0 - trend_weight) * trend;
        level = next_level;
    }
    Some(level)
}
