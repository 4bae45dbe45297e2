//! Quantiles and fractions of a classic histogram, which has one series for each bucket.

use super::estimate;
use super::interval::{Interval, Spacing};
use crate::annotation::{Notice, Notices};
use crate::statistics::quantile_out_of_range;

/// Neighbouring counts that differ by less than this share of their sum differ only by rounding.
const ROUNDING_SHARE: f64 = 1e-12;

/// A bucket of a classic histogram.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ClassicBucket {
    pub(crate) upper: f64,
    /// All observations up to `upper`, including those of lower buckets.
    pub(crate) cumulative: f64,
}

/// The buckets of one step. It is filled again for each step, so that it allocates once.
#[derive(Debug, Default)]
pub(crate) struct ClassicHistogram {
    buckets: Vec<ClassicBucket>,
}

impl ClassicHistogram {
    /// Replaces the buckets with these, whose bounds ascend. Buckets with equal bounds, such as `1` and `1.0`, add up.
    pub(crate) fn fill(&mut self, buckets: impl Iterator<Item = ClassicBucket>) {
        self.buckets.clear();
        for bucket in buckets {
            match self.buckets.last_mut() {
                Some(last) if last.upper == bucket.upper => last.cumulative += bucket.cumulative,
                _ => self.buckets.push(bucket),
            }
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.buckets.is_empty()
    }

    /// Estimates the value up to which the share `quantile` of the observations lies.
    pub(crate) fn quantile(&mut self, quantile: f64, notices: &mut Notices) -> f64 {
        if let Some(result) = quantile_out_of_range(quantile) {
            return result;
        }
        if self.count().is_none() {
            return f64::NAN;
        }
        self.make_cumulative(notices);
        let Some(count) = self.count().filter(|count| *count != 0.0) else { return f64::NAN };
        if self.buckets.len() < 2 {
            return f64::NAN;
        }
        let rank = quantile * count;
        let last = self.buckets.len() - 1;
        let index = self.buckets.iter().position(|bucket| bucket.cumulative >= rank).unwrap_or(last);
        let interval = self.interval(index);
        interval.value_at((rank - self.count_below(index)) / interval.count)
    }

    /// Estimates the share of the observations between `lower` and `upper`.
    pub(crate) fn fraction(&self, lower: f64, upper: f64) -> f64 {
        let intervals = (0..self.buckets.len()).map(|index| self.interval(index));
        self.count().map_or(f64::NAN, |count| estimate::fraction(intervals, count, lower, upper))
    }

    /// Returns the number of all observations, which only a bucket that ends at infinity knows.
    fn count(&self) -> Option<f64> {
        self.buckets.last().filter(|last| last.upper == f64::INFINITY).map(|last| last.cumulative)
    }

    fn count_below(&self, index: usize) -> f64 {
        self.buckets[..index].last().map_or(0.0, |below| below.cumulative)
    }

    fn interval(&self, index: usize) -> Interval {
        let ClassicBucket { upper, cumulative } = self.buckets[index];
        let lower = self.buckets[..index].last().map_or(f64::NEG_INFINITY, |below| below.upper);
        let count = cumulative - self.count_below(index);
        Interval { lower, upper, count, spacing: Spacing::Linear }.starting_at_zero()
    }

    /// Removes differences that come from rounding, and raises counts that are less than the one below.
    fn make_cumulative(&mut self, notices: &mut Notices) {
        let mut below = f64::NEG_INFINITY;
        for bucket in &mut self.buckets {
            let magnitude = bucket.cumulative.abs() + below.abs();
            if (bucket.cumulative - below).abs() < ROUNDING_SHARE * magnitude {
                bucket.cumulative = below;
            } else if bucket.cumulative < below {
                bucket.cumulative = below;
                notices.add(Notice::BucketsNotCumulative);
            }
            below = bucket.cumulative;
        }
    }
}
