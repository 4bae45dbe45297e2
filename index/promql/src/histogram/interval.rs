//! Buckets as ranges of values, and interpolation inside them.

use super::{Bucket, Histogram, populated};

/// A bucket with its bounds.
#[derive(Clone, Copy, Debug)]
pub(super) struct Interval {
    pub(super) lower: f64,
    pub(super) upper: f64,
    pub(super) count: f64,
    pub(super) spacing: Spacing,
}

/// How observations are assumed to lie in a bucket.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Spacing {
    /// Evenly.
    Linear,
    /// Evenly on a logarithmic scale. Both bounds have the same sign.
    Logarithmic,
}

impl Interval {
    /// Returns the bucket with the lower bound 0 if it is the first of a histogram whose bounds are all positive.
    pub(super) fn starting_at_zero(self) -> Interval {
        let is_first_positive = self.lower == f64::NEG_INFINITY && self.upper > 0.0;
        if is_first_positive { Interval { lower: 0.0, ..self } } else { self }
    }

    /// Returns the share of its observations up to `value`. Those of an unbounded bucket lie at its infinite end.
    pub(super) fn share_up_to(&self, value: f64) -> f64 {
        if value >= self.upper {
            return 1.0;
        }
        if value <= self.lower || self.upper == f64::INFINITY {
            return 0.0;
        }
        match self.spacing {
            _ if self.lower == f64::NEG_INFINITY => 1.0,
            Spacing::Linear => (value - self.lower) / (self.upper - self.lower),
            Spacing::Logarithmic => (value / self.lower).log2() / (self.upper / self.lower).log2(),
        }
    }

    /// Returns the value up to which this share of its observations lies. For an unbounded linear bucket, that is its
    /// finite bound.
    pub(super) fn value_at(&self, share: f64) -> f64 {
        match self.spacing {
            Spacing::Linear if self.upper == f64::INFINITY => self.lower,
            Spacing::Linear if self.lower == f64::NEG_INFINITY => self.upper,
            Spacing::Linear => self.lower + (self.upper - self.lower) * share,
            Spacing::Logarithmic if self.lower == f64::NEG_INFINITY => self.lower,
            Spacing::Logarithmic => self.lower * (self.upper / self.lower).powf(share),
        }
    }

    /// Returns the arithmetic or geometric mean of the bounds.
    pub(super) fn middle(&self) -> f64 {
        match self.spacing {
            Spacing::Linear => (self.lower + self.upper) / 2.0,
            Spacing::Logarithmic => (self.lower.abs().sqrt() * self.upper.abs().sqrt()).copysign(self.upper),
        }
    }
}

impl Histogram {
    /// Returns the populated buckets by ascending values, with `zero` in the place of the zero bucket.
    pub(super) fn intervals_around(&self, zero: Interval) -> impl DoubleEndedIterator<Item = Interval> + Clone {
        let negative = populated(&self.negative).rev().map(|bucket| self.negative_interval(bucket));
        let positive = populated(&self.positive).map(|bucket| self.positive_interval(bucket));
        negative.chain((zero.count != 0.0).then_some(zero)).chain(positive)
    }

    /// Returns the populated buckets by ascending values, with the bounds that estimates assume.
    pub(super) fn assumed_intervals(&self) -> impl DoubleEndedIterator<Item = Interval> + Clone {
        let is_custom = self.layout.is_custom();
        let intervals = self.intervals_around(self.assumed_zero_interval());
        intervals.map(move |interval| if is_custom { interval.starting_at_zero() } else { interval })
    }

    pub(super) fn positive_interval(&self, bucket: &Bucket) -> Interval {
        let lower = self.layout.lower_bound(bucket.index);
        let upper = self.layout.upper_bound(bucket.index);
        if self.layout.is_custom() {
            return Interval { lower, upper, count: bucket.count, spacing: Spacing::Linear };
        }
        // The zero bucket takes its part of a bucket that it overlaps.
        let zero_threshold = self.layout.zero_threshold();
        let lower = if zero_threshold < upper { lower.max(zero_threshold) } else { lower };
        Interval { lower, upper, count: bucket.count, spacing: Spacing::Logarithmic }
    }

    pub(super) fn negative_interval(&self, bucket: &Bucket) -> Interval {
        let mirrored = self.positive_interval(bucket);
        Interval { lower: -mirrored.upper, upper: -mirrored.lower, ..mirrored }
    }

    pub(super) fn zero_interval(&self) -> Interval {
        let threshold = self.layout.zero_threshold();
        Interval { lower: -threshold, upper: threshold, count: self.zero_count, spacing: Spacing::Linear }
    }

    /// Returns the zero bucket. If all other observations have one sign, its own are assumed to have it too.
    pub(super) fn assumed_zero_interval(&self) -> Interval {
        let zero = self.zero_interval();
        let has_negative = populated(&self.negative).next().is_some();
        let has_positive = populated(&self.positive).next().is_some();
        match (has_negative, has_positive) {
            (false, true) => Interval { lower: 0.0, ..zero },
            (true, false) => Interval { upper: 0.0, ..zero },
            _ => zero,
        }
    }
}
