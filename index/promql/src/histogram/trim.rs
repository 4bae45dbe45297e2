//! Removes the observations on one side of a threshold from a histogram.

use super::interval::{Interval, Spacing};
use super::{Bucket, Histogram, populated};

/// The observations that remain.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Keep {
    UpTo(f64),
    Above(f64),
}

impl Histogram {
    /// Returns the histogram of the remaining observations. If any were removed, its sum is an estimate.
    pub(crate) fn trimmed(&self, keep: Keep) -> Histogram {
        let mut trim = Trim { keep, count: 0.0, sum: 0.0, has_removed: false };
        let negative = trim.buckets(&self.negative, |bucket| self.negative_interval(bucket));
        let zero_count = trim.remaining(self.assumed_zero_interval());
        let positive = trim.buckets(&self.positive, |bucket| self.positive_interval(bucket));
        if !trim.has_removed {
            return self.clone();
        }
        let layout = self.layout.clone();
        Histogram { layout, count: trim.count, sum: trim.sum, zero_count, positive, negative, hint: self.hint }
    }
}

/// The totals of the buckets that have been trimmed so far.
struct Trim {
    keep: Keep,
    count: f64,
    sum: f64,
    has_removed: bool,
}

impl Trim {
    fn buckets(&mut self, buckets: &[Bucket], interval_of: impl Fn(&Bucket) -> Interval) -> Vec<Bucket> {
        let all = populated(buckets).map(|bucket| Bucket { count: self.remaining(interval_of(bucket)), ..*bucket });
        all.filter(|bucket| bucket.count != 0.0).collect()
    }

    /// Returns the count that remains of a bucket, and adds it to the totals.
    fn remaining(&mut self, interval: Interval) -> f64 {
        let part = self.keep.part_of(interval);
        self.has_removed |= part.count != interval.count;
        if part.count != 0.0 {
            self.count += part.count;
            self.sum += part.count * typical_value(&part);
        }
        part.count
    }
}

impl Keep {
    /// Returns the bounds and the count of what remains of a bucket.
    fn part_of(self, bucket: Interval) -> Interval {
        let has_no_bounds = bucket.lower == f64::NEG_INFINITY && bucket.upper == f64::INFINITY;
        match self {
            // No observation of such a bucket is known to be on either side.
            Keep::UpTo(limit) | Keep::Above(limit) if has_no_bounds && limit.is_finite() => {
                Interval { count: 0.0, ..bucket }
            }
            Keep::UpTo(limit) => {
                let bucket = bucket.starting_at_zero();
                Interval { upper: bucket.upper.min(limit), count: bucket.count * bucket.share_up_to(limit), ..bucket }
            }
            Keep::Above(limit) => {
                // A negative threshold says that observations below 0 are possible.
                let bucket = if limit < 0.0 { bucket } else { bucket.starting_at_zero() };
                Interval {
                    lower: bucket.lower.max(limit),
                    count: bucket.count * (1.0 - bucket.share_up_to(limit)),
                    ..bucket
                }
            }
        }
    }
}

fn typical_value(interval: &Interval) -> f64 {
    match interval.spacing {
        Spacing::Linear => interval.value_at(0.5),
        Spacing::Logarithmic => interval.middle(),
    }
}
