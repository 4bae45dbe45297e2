//! Quantiles, fractions and the variance of a native histogram.

use super::Histogram;
use super::interval::Interval;
use crate::annotation::{Notice, Notices};
use crate::statistics::{Sum, quantile_out_of_range};

impl Histogram {
    /// Estimates the value up to which the share `quantile` of the observations lies.
    pub(crate) fn quantile(&self, quantile: f64, notices: &mut Notices) -> f64 {
        if let Some(result) = quantile_out_of_range(quantile) {
            return result;
        }
        if self.count == 0.0 {
            return f64::NAN;
        }
        let has_nan = self.has_observed_nan();
        if has_nan {
            notices.add(Notice::NanObservations);
        }
        // Counting from the nearer end loses less precision, but NaN has no bucket at the upper end.
        if quantile < 0.5 || self.sum.is_nan() {
            match find_rank(self.assumed_intervals(), quantile * self.count) {
                Some((interval, share)) => interval.value_at(share),
                None if has_nan => f64::NAN,
                None => self.assumed_intervals().next_back().map_or(f64::NAN, |last| last.value_at(1.0)),
            }
        } else {
            match find_rank(self.assumed_intervals().rev(), (1.0 - quantile) * self.count) {
                Some((interval, share)) => interval.value_at(1.0 - share),
                None => self.assumed_intervals().next().map_or(f64::NAN, |first| first.value_at(0.0)),
            }
        }
    }

    /// Estimates the share of the observations between `lower` and `upper`.
    pub(crate) fn fraction(&self, lower: f64, upper: f64, notices: &mut Notices) -> f64 {
        if self.has_observed_nan() {
            notices.add(Notice::NanObservations);
        }
        fraction(self.assumed_intervals(), self.count, lower, upper)
    }

    /// Estimates the variance, with each observation in the middle of its bucket.
    pub(crate) fn variance(&self) -> f64 {
        let mean = self.sum / self.count;
        let intervals = self.intervals_around(self.zero_interval());
        let squares: Sum = intervals.map(|interval| interval.count * (interval.middle() - mean).powi(2)).collect();
        squares.total() / self.count
    }

    fn has_observed_nan(&self) -> bool {
        self.sum.is_nan() && self.assumed_intervals().map(|interval| interval.count).sum::<f64>() < self.count
    }
}

/// Returns the bucket in which the running count reaches `rank`, and the share of its observations needed for that.
fn find_rank(intervals: impl Iterator<Item = Interval>, rank: f64) -> Option<(Interval, f64)> {
    let mut passed = 0.0;
    for interval in intervals {
        if passed + interval.count >= rank {
            return Some((interval, (rank - passed) / interval.count));
        }
        passed += interval.count;
    }
    None
}

/// Estimates the share of `count` observations between `lower` and `upper`.
pub(super) fn fraction(intervals: impl Iterator<Item = Interval> + Clone, count: f64, lower: f64, upper: f64) -> f64 {
    if count == 0.0 || lower.is_nan() || upper.is_nan() {
        return f64::NAN;
    }
    if lower >= upper {
        return 0.0;
    }
    let rank = |value: f64| {
        let counts = intervals.clone().map(|interval| interval.count * interval.share_up_to(value));
        counts.sum::<f64>().min(count)
    };
    (rank(upper) - rank(lower)) / count
}
