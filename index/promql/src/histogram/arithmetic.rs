//! Sums, differences and multiples of histograms, and the detection of counter resets.

use super::{Bucket, Histogram, Layout, ResetHint};
use crate::annotation::{Notice, Notices};

impl Histogram {
    /// Returns the layout in which both can be combined, and notes if that loses bounds or is impossible.
    pub(crate) fn reconcile(&self, other: &Histogram, notices: &mut Notices) -> Option<Layout> {
        let layout = self.common_layout(other);
        if layout.is_none() {
            notices.add(Notice::ExponentialAndCustom);
        } else if self.layout.is_custom() && self.layout != other.layout {
            notices.add(Notice::CustomBucketsMerged);
        }
        layout
    }

    pub(crate) fn plus(&self, other: &Histogram, notices: &mut Notices) -> Option<Histogram> {
        let layout = self.reconcile(other, notices)?;
        let sum = self.converted(&layout).zip(&other.converted(&layout), |a, b| a + b);
        Some(Histogram { hint: self.hint.combined(other.hint), ..sum })
    }

    /// Returns the observations of both; `None` if only one has custom buckets.
    pub fn merged(&self, other: &Histogram) -> Option<Histogram> {
        self.plus(other, &mut Notices::default())
    }

    pub(crate) fn minus(&self, other: &Histogram, notices: &mut Notices) -> Option<Histogram> {
        let layout = self.reconcile(other, notices)?;
        let difference = self.converted(&layout).zip(&other.converted(&layout), |a, b| a - b);
        Some(Histogram { hint: ResetHint::Gauge, ..difference })
    }

    pub(crate) fn times(&self, factor: f64) -> Histogram {
        self.map(|value| value * factor).with_sign_of(factor)
    }

    pub(crate) fn divided_by(&self, divisor: f64) -> Histogram {
        let mut quotient = self.map(|value| value / divisor).with_sign_of(divisor);
        if divisor == 0.0 {
            quotient.positive.clear();
            quotient.negative.clear();
        }
        quotient
    }

    /// Negative counts would look like resets, so the result of a negative factor is a gauge.
    fn with_sign_of(self, factor: f64) -> Histogram {
        if factor < 0.0 { Histogram { hint: ResetHint::Gauge, ..self } } else { self }
    }

    /// Applies `compute` to the sum and to each count.
    pub(crate) fn map(&self, compute: impl Fn(f64) -> f64) -> Histogram {
        let map_buckets = |buckets: &[Bucket]| {
            buckets.iter().map(|bucket| Bucket { index: bucket.index, count: compute(bucket.count) }).collect()
        };
        Histogram {
            layout: self.layout.clone(),
            count: compute(self.count),
            sum: compute(self.sum),
            zero_count: if self.layout.is_custom() { 0.0 } else { compute(self.zero_count) },
            positive: map_buckets(&self.positive),
            negative: map_buckets(&self.negative),
            hint: self.hint,
        }
    }

    /// Applies `compute` to the sums and to the corresponding counts of two histograms of the same layout.
    pub(crate) fn zip(&self, other: &Histogram, compute: impl Fn(f64, f64) -> f64) -> Histogram {
        let zip_buckets = |own, others| {
            let all =
                aligned(own, others).map(|pair| Bucket { index: pair.index, count: compute(pair.left, pair.right) });
            all.filter(|bucket| bucket.count != 0.0).collect()
        };
        Histogram {
            layout: self.layout.clone(),
            count: compute(self.count, other.count),
            sum: compute(self.sum, other.sum),
            zero_count: compute(self.zero_count, other.zero_count),
            positive: zip_buckets(&self.positive, &other.positive),
            negative: zip_buckets(&self.negative, &other.negative),
            hint: self.hint,
        }
    }

    /// Whether this counter was reset since the `previous` sample.
    pub fn was_reset(&self, previous: &Histogram) -> bool {
        match self.hint {
            ResetHint::Reset => return true,
            ResetHint::NotReset => return false,
            ResetHint::Unknown | ResetHint::Gauge => {}
        }
        let Some(layout) = self.common_layout(previous) else { return true };
        // Without a reset, exponential buckets can only be merged.
        if !layout.is_custom() && layout != self.layout {
            return true;
        }
        let current = self.converted(&layout);
        let previous = previous.converted(&layout);
        let has_fallen = |now, before| aligned(now, before).any(|pair| pair.left < pair.right);
        current.count < previous.count
            || current.zero_count < previous.zero_count
            || has_fallen(&current.positive, &previous.positive)
            || has_fallen(&current.negative, &previous.negative)
    }
}

impl ResetHint {
    /// Returns the hint of the sum of two histograms.
    pub(crate) fn combined(self, other: ResetHint) -> ResetHint {
        match (self, other) {
            (ResetHint::Gauge, _) | (_, ResetHint::Gauge) => ResetHint::Gauge,
            _ if self == other => self,
            _ => ResetHint::Unknown,
        }
    }

    pub(crate) fn contradicts(self, other: ResetHint) -> bool {
        matches!((self, other), (ResetHint::Reset, ResetHint::NotReset) | (ResetHint::NotReset, ResetHint::Reset))
    }
}

/// The counts of one bucket in two histograms.
pub(super) struct CountPair {
    index: i32,
    pub(super) left: f64,
    pub(super) right: f64,
}

/// Pairs the buckets of two lists by index. A missing bucket counts 0.
pub(super) fn aligned<'a>(left: &'a [Bucket], right: &'a [Bucket]) -> impl Iterator<Item = CountPair> {
    let mut left = left.iter().peekable();
    let mut right = right.iter().peekable();
    std::iter::from_fn(move || {
        let index = left.peek().into_iter().chain(right.peek()).map(|bucket| bucket.index).min()?;
        let has_index = |bucket: &&Bucket| bucket.index == index;
        Some(CountPair {
            index,
            left: left.next_if(has_index).map_or(0.0, |bucket| bucket.count),
            right: right.next_if(has_index).map_or(0.0, |bucket| bucket.count),
        })
    })
}
