//! Joins the samples of one series and origin like a set, so that order and repetition do not matter.

use std::cmp::Ordering;
use std::sync::Arc;

use vigil_promql::is_stale;

#[derive(Clone, Debug)]
pub(super) struct Sample {
    pub(super) time: i64,
    pub(super) start_time: i64,
    pub(super) value: SampleValue,
}

#[derive(Clone, Debug)]
pub(super) enum SampleValue {
    Float(f64),
    /// Its bytes in a batch.
    Histogram(Arc<[u8]>),
}

/// The kinds of value, in the order in which they win.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    StaleMarker,
    NotANumber,
    Number,
    Histogram,
}

impl Sample {
    pub(super) fn is_stale(&self) -> bool {
        self.value.rank() == Rank::StaleMarker
    }

    pub(super) fn float(&self) -> Option<f64> {
        match self.value {
            SampleValue::Float(value) => Some(value),
            SampleValue::Histogram(_) => None,
        }
    }
}

impl SampleValue {
    fn rank(&self) -> Rank {
        match self {
            SampleValue::Float(value) if is_stale(*value) => Rank::StaleMarker,
            SampleValue::Float(value) if value.is_nan() => Rank::NotANumber,
            SampleValue::Float(_) => Rank::Number,
            SampleValue::Histogram(_) => Rank::Histogram,
        }
    }

    fn compare(&self, other: &SampleValue) -> Ordering {
        self.rank().cmp(&other.rank()).then_with(|| match (self, other) {
            (SampleValue::Float(own), SampleValue::Float(other)) => own.total_cmp(other),
            (SampleValue::Histogram(own), SampleValue::Histogram(other)) => own.cmp(other),
            _ => Ordering::Equal,
        })
    }
}

/// Sorts by time. Of the samples of one millisecond it keeps the greatest value, and of those the latest start time.
pub(super) fn join(samples: &mut Vec<Sample>) {
    samples.sort_by(|a, b| {
        a.time.cmp(&b.time).then_with(|| b.value.compare(&a.value)).then_with(|| b.start_time.cmp(&a.start_time))
    });
    samples.dedup_by_key(|sample| sample.time);
}
