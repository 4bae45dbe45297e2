//! Checks the native histograms that senders push, and lowers resolutions that PromQL does not have.

use std::ops::RangeInclusive;

use vigil_promql::{Bucket, Histogram, Layout};

/// The resolutions of exponential histograms.
pub(crate) const SCHEMAS: RangeInclusive<i32> = -4..=8;
/// Up to this number, floats hold every integer.
const EXACT_MAX: f64 = (1_u64 << f64::MANTISSA_DIGITS) as f64;

/// Why a histogram is invalid.
#[derive(Clone, Copy, Debug, PartialEq, thiserror::Error)]
pub(crate) enum HistogramError {
    #[error("the resolution {0} of a histogram is not supported")]
    Schema(i64),
    #[error("the spans of a histogram overlap or do not match its number of buckets")]
    Spans,
    #[error("a bucket of a histogram has an index that is out of range")]
    Index,
    #[error("a histogram has a count or a zero threshold that is negative or not a number")]
    Negative,
    #[error("a histogram has the count {count}, but {in_buckets} observations in its buckets")]
    Count { count: f64, in_buckets: f64 },
    #[error("the bounds of a histogram do not ascend")]
    Bounds,
    #[error("the buckets of a histogram do not match its bounds")]
    Buckets,
}

/// Whether the counts of a histogram were sent as integers. Sums of other counts are rounded, and cannot be checked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Wholeness {
    Integers,
    Floats,
}

/// Checks what PromQL takes for granted.
pub(crate) fn check_histogram(histogram: &Histogram, wholeness: Wholeness) -> Result<(), HistogramError> {
    let buckets = histogram.positive.iter().chain(&histogram.negative);
    let counts = buckets.map(|bucket| bucket.count).chain([histogram.zero_count]);
    if !counts.clone().chain([histogram.count]).all(|count| count >= 0.0) {
        return Err(HistogramError::Negative);
    }
    match &histogram.layout {
        Layout::Exponential { zero_threshold, .. } if *zero_threshold >= 0.0 => {}
        Layout::Exponential { .. } => return Err(HistogramError::Negative),
        Layout::Custom(bounds) => check_custom(histogram, bounds)?,
    }
    let in_buckets: f64 = counts.sum();
    let count = histogram.count;
    // Observations of NaN are counted, but are in no bucket.
    let is_consistent = if histogram.sum.is_nan() { in_buckets <= count } else { in_buckets == count };
    if wholeness == Wholeness::Integers && count < EXACT_MAX && !is_consistent {
        return Err(HistogramError::Count { count, in_buckets });
    }
    Ok(())
}

fn check_custom(histogram: &Histogram, bounds: &[f64]) -> Result<(), HistogramError> {
    if !bounds.is_sorted_by(|a, b| a < b) || !bounds.iter().all(|bound| *bound < f64::INFINITY) {
        return Err(HistogramError::Bounds);
    }
    let has_bounds = |bucket: &Bucket| usize::try_from(bucket.index).is_ok_and(|index| index <= bounds.len());
    if !histogram.negative.is_empty() || histogram.zero_count != 0.0 || !histogram.positive.iter().all(has_bounds) {
        return Err(HistogramError::Buckets);
    }
    Ok(())
}

/// Halves the resolution of exponential buckets `halvings` times.
pub(crate) fn merge_buckets(buckets: &mut Vec<Bucket>, halvings: u32) {
    for bucket in buckets.iter_mut() {
        // The bucket 0 ends at 1 in every resolution.
        bucket.index = (bucket.index.saturating_sub(1) >> halvings.min(i32::BITS - 1)) + 1;
    }
    buckets.dedup_by(|later, earlier| {
        let is_same = later.index == earlier.index;
        if is_same {
            earlier.count += later.count;
        }
        is_same
    });
}
