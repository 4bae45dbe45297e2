//! The sum or the mean of floats or of histograms.

use super::floats::{Sum, rounding_loss};
use crate::annotation::{Notice, Notices};
use crate::{Histogram, ResetHint, Value};

/// A sum that is about to overflow continues at this scale, 2^-64, so that the mean of finite values is finite.
/// Multiplying by a power of two does not round.
const REDUCED_SCALE: f64 = 1.0 / (1u128 << 64) as f64;

/// Adds up samples. It has a result only if they are all floats, or all histograms that can be combined.
#[derive(Clone, Debug)]
pub(crate) struct Total {
    float_count: usize,
    floats: Sum,
    /// The factor by which `floats` is smaller than the real sum.
    scale: f64,
    histograms: Option<Box<HistogramTotal>>,
}

impl Default for Total {
    fn default() -> Total {
        Total { float_count: 0, floats: Sum::default(), scale: 1.0, histograms: None }
    }
}

impl Total {
    #[inline]
    pub(crate) fn add_float(&mut self, value: f64) {
        if overflows(self.floats.rounded, value * self.scale) {
            self.scale *= REDUCED_SCALE;
            self.floats.rounded *= REDUCED_SCALE;
            self.floats.lost *= REDUCED_SCALE;
        }
        self.floats.add(value * self.scale);
        self.float_count += 1;
    }

    pub(crate) fn add_histogram(&mut self, histogram: &Histogram, notices: &mut Notices) {
        match &mut self.histograms {
            Some(total) => total.add(histogram, notices),
            None => self.histograms = Some(Box::new(HistogramTotal::new(histogram))),
        }
    }

    pub(crate) fn sum(self, notices: &mut Notices) -> Option<Value> {
        self.divided_by(|_| 1.0, notices)
    }

    pub(crate) fn mean(self, notices: &mut Notices) -> Option<Value> {
        self.divided_by(|count| count as f64, notices)
    }

    /// Returns the sum, divided by what `divisor` makes of the number of samples.
    fn divided_by(self, divisor: impl Fn(usize) -> f64, notices: &mut Notices) -> Option<Value> {
        match self.histograms {
            None if self.float_count == 0 => None,
            None => Some(Value::Float(self.floats.total() / divisor(self.float_count) / self.scale)),
            Some(_) if self.float_count > 0 => {
                notices.add(Notice::FloatsAndHistograms);
                None
            }
            Some(total) if total.is_incompatible => None,
            Some(total) => {
                let divisor = divisor(total.count);
                Some(total.rounded.zip(&total.lost, |rounded, lost| (rounded + lost) / divisor / total.scale).into())
            }
        }
    }
}

fn overflows(a: f64, b: f64) -> bool {
    (a + b).is_infinite() && a.is_finite() && b.is_finite()
}

/// What [`Sum`] is for a float, for each part of a histogram.
#[derive(Clone, Debug)]
struct HistogramTotal {
    count: usize,
    rounded: Histogram,
    lost: Histogram,
    scale: f64,
    /// The first hint that said whether there was a reset.
    definite_hint: Option<ResetHint>,
    /// Whether there were both exponential and custom buckets.
    is_incompatible: bool,
}

impl HistogramTotal {
    fn new(first: &Histogram) -> HistogramTotal {
        HistogramTotal {
            count: 1,
            rounded: first.clone(),
            lost: Histogram { layout: first.layout.clone(), ..Histogram::default() },
            scale: 1.0,
            definite_hint: definite(first.hint),
            is_incompatible: false,
        }
    }

    fn add(&mut self, histogram: &Histogram, notices: &mut Notices) {
        let Some(layout) = self.rounded.reconcile(histogram, notices) else {
            self.is_incompatible = true;
            return;
        };
        if self.definite_hint.is_some_and(|hint| hint.contradicts(histogram.hint)) {
            notices.add(Notice::ContradictingResets);
        }
        self.definite_hint = self.definite_hint.or(definite(histogram.hint));
        if overflows(self.rounded.sum, histogram.sum * self.scale)
            || overflows(self.rounded.count, histogram.count * self.scale)
        {
            self.scale *= REDUCED_SCALE;
            self.rounded = self.rounded.times(REDUCED_SCALE);
            self.lost = self.lost.times(REDUCED_SCALE);
        }
        let before = self.rounded.converted(&layout);
        let added = histogram.converted(&layout);
        let loss = before.zip(&added, |a, b| rounding_loss(a, b * self.scale));
        self.lost = self.lost.converted(&layout).zip(&loss, |a, b| a + b);
        self.rounded = before.zip(&added, |a, b| a + b * self.scale);
        self.rounded.hint = self.rounded.hint.combined(histogram.hint);
        self.count += 1;
    }
}

fn definite(hint: ResetHint) -> Option<ResetHint> {
    matches!(hint, ResetHint::Reset | ResetHint::NotReset).then_some(hint)
}
