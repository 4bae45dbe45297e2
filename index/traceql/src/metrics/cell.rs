//! Accumulates the spans of one series in one interval.

use std::collections::BTreeMap;

use super::Exemplar;
use crate::ast::Aggregate;

/// Floats share a bucket if they differ only in these bits. The remaining seven of the mantissa keep them within 0.8 %.
const IGNORED_BITS: u32 = 45;

#[derive(Debug)]
pub(super) struct Cell {
    pub(super) count: u64,
    sum: f64,
    min: f64,
    /// The span with the largest value.
    pub(super) largest: Exemplar,
    /// Filled only for quantiles.
    buckets: BTreeMap<i64, Bucket>,
}

#[derive(Debug)]
struct Bucket {
    count: u64,
    max: f64,
}

impl Cell {
    /// Returns an empty cell, to which `first` is about to be added.
    pub(super) fn new(first: Exemplar) -> Cell {
        Cell { count: 0, sum: 0.0, min: first.value, largest: first, buckets: BTreeMap::new() }
    }

    pub(super) fn add(&mut self, span: Exemplar) {
        self.count += 1;
        self.sum += span.value;
        self.min = self.min.min(span.value);
        if span.value > self.largest.value {
            self.largest = span;
        }
    }

    pub(super) fn add_to_distribution(&mut self, value: f64) {
        let magnitude = (value.abs().to_bits() >> IGNORED_BITS) as i64;
        let key = if value < 0.0 { -magnitude } else { magnitude };
        let bucket = self.buckets.entry(key).or_insert(Bucket { count: 0, max: value });
        bucket.count += 1;
        bucket.max = bucket.max.max(value);
    }

    /// Estimates the bytes that it takes, in maps that are half full.
    pub(super) fn size(&self) -> usize {
        2 * (size_of::<Cell>() + self.buckets.len() * size_of::<(i64, Bucket)>())
    }

    pub(super) fn aggregate(&self, function: Aggregate) -> f64 {
        match function {
            Aggregate::Count => self.count as f64,
            Aggregate::Sum => self.sum,
            Aggregate::Average => self.sum / self.count as f64,
            Aggregate::Min => self.min,
            Aggregate::Max => self.largest.value,
        }
    }

    pub(super) fn quantile(&self, quantile: f64) -> f64 {
        let rank = (quantile * self.count as f64).ceil() as u64;
        let mut seen = 0;
        for bucket in self.buckets.values() {
            seen += bucket.count;
            if seen >= rank {
                return bucket.max;
            }
        }
        self.largest.value
    }
}
