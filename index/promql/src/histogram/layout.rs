//! The bounds of buckets, and the conversion of histograms to a common layout.

use std::borrow::Cow;
use std::sync::Arc;

use super::{Bucket, Histogram, populated};

/// How the indexes of buckets map to ranges of values.
#[derive(Clone, Debug, PartialEq)]
pub enum Layout {
    /// The positive bucket `i` ends at 2^(i / 2^schema), and the negative ones mirror them.
    Exponential {
        /// The resolution, from -4 to 8.
        schema: i8,
        /// Observations of at most this magnitude are in the zero bucket.
        zero_threshold: f64,
    },
    /// The bucket `i` ends at the bound `i`. Bounds ascend, and the bucket after the last one ends at infinity.
    Custom(Arc<[f64]>),
}

impl Default for Layout {
    fn default() -> Layout {
        Layout::Exponential { schema: 0, zero_threshold: 0.0 }
    }
}

impl Layout {
    /// Returns the magnitude at which a bucket ends.
    pub fn upper_bound(&self, index: i32) -> f64 {
        match self {
            Layout::Exponential { schema, .. } => {
                let exponent = f64::from(index) / f64::from(*schema).exp2();
                // The largest float ends a bucket, so that only infinity is in the next one.
                if exponent == f64::from(f64::MAX_EXP) { f64::MAX } else { exponent.exp2() }
            }
            Layout::Custom(bounds) => match usize::try_from(index) {
                Ok(index) => bounds.get(index).copied().unwrap_or(f64::INFINITY),
                Err(_) => f64::NEG_INFINITY,
            },
        }
    }

    /// Returns the magnitude at which a bucket begins.
    pub fn lower_bound(&self, index: i32) -> f64 {
        self.upper_bound(index.saturating_sub(1))
    }

    pub(crate) fn is_custom(&self) -> bool {
        matches!(self, Layout::Custom(_))
    }

    pub(super) fn zero_threshold(&self) -> f64 {
        match self {
            Layout::Exponential { zero_threshold, .. } => *zero_threshold,
            Layout::Custom(_) => 0.0,
        }
    }

    /// Returns the index of the bucket of `coarser` that contains the bucket `index` of this layout.
    fn index_in(&self, coarser: &Layout, index: i32) -> i32 {
        match (self, coarser) {
            (Layout::Exponential { schema: own, .. }, Layout::Exponential { schema, .. }) => {
                let halvings = own.abs_diff(*schema).min(31);
                (index.saturating_sub(1) >> halvings) + 1
            }
            (_, Layout::Custom(bounds)) => {
                let upper = self.upper_bound(index);
                i32::try_from(bounds.partition_point(|bound| *bound < upper)).unwrap_or(i32::MAX)
            }
            (Layout::Custom(_), Layout::Exponential { .. }) => unreachable!("a common layout is of the same kind"),
        }
    }
}

impl Histogram {
    /// Returns the finest layout to which both can be converted, or `None` if only one has custom buckets.
    pub(super) fn common_layout(&self, other: &Histogram) -> Option<Layout> {
        match (&self.layout, &other.layout) {
            (own, others) if own == others => Some(own.clone()),
            (Layout::Custom(own), Layout::Custom(others)) => {
                let is_shared = |bound: &f64| others.get(others.partition_point(|other| other < bound)) == Some(bound);
                Some(Layout::Custom(own.iter().copied().filter(is_shared).collect()))
            }
            (Layout::Exponential { schema: own, .. }, Layout::Exponential { schema: others, .. }) => {
                let mut zero_threshold = self.layout.zero_threshold().max(other.layout.zero_threshold());
                while let Some(end) = self.end_of_cut_bucket(zero_threshold).or(other.end_of_cut_bucket(zero_threshold))
                {
                    zero_threshold = end;
                }
                Some(Layout::Exponential { schema: *own.min(others), zero_threshold })
            }
            _ => None,
        }
    }

    /// Returns the upper bound of the populated bucket that a wider zero bucket would cut in two, if there is one.
    fn end_of_cut_bucket(&self, zero_threshold: f64) -> Option<f64> {
        if zero_threshold <= self.layout.zero_threshold() {
            return None;
        }
        let buckets = populated(&self.positive).chain(populated(&self.negative));
        let overlapping = buckets.filter(|bucket| self.layout.lower_bound(bucket.index) < zero_threshold);
        overlapping.map(|bucket| self.layout.upper_bound(bucket.index)).find(|upper| *upper > zero_threshold)
    }

    /// Converts to a layout that [`Histogram::common_layout`] has returned.
    pub(crate) fn converted(&self, layout: &Layout) -> Cow<'_, Histogram> {
        if self.layout == *layout {
            return Cow::Borrowed(self);
        }
        let widens_zero = layout.zero_threshold() > self.layout.zero_threshold();
        let mut zero_count = self.zero_count;
        let mut convert = |buckets: &[Bucket]| {
            let mut merged: Vec<Bucket> = Vec::new();
            for bucket in populated(buckets) {
                if widens_zero && self.layout.lower_bound(bucket.index) < layout.zero_threshold() {
                    zero_count += bucket.count;
                    continue;
                }
                let index = self.layout.index_in(layout, bucket.index);
                match merged.last_mut() {
                    Some(last) if last.index == index => last.count += bucket.count,
                    _ => merged.push(Bucket { index, count: bucket.count }),
                }
            }
            merged
        };
        let positive = convert(&self.positive);
        let negative = convert(&self.negative);
        Cow::Owned(Histogram { layout: layout.clone(), zero_count, positive, negative, ..*self })
    }
}
