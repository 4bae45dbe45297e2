//! Quantiles and fractions of vectors that hold classic histograms, native ones, or both.

use vigil_query::series::{DenseSeries, Grouping, Steps};

use super::budget::SAMPLE_BYTES;
use super::groups::{Group, Groups};
use super::row::histogram_bytes;
use super::{Evaluator, Result, Row, Sink, Vector};
use crate::annotation::{Notice, Notices};
use crate::ast::Expr;
use crate::histogram::{ClassicBucket, ClassicHistogram};
use crate::value::Short;
use crate::{Histogram, LabelSet, METRIC_NAME, Value, labels};

/// The label with the upper bound of a classic bucket.
const BOUND_LABEL: &str = "le";

/// What is estimated, with the parameters of each step.
#[derive(Clone, Copy)]
enum Estimate<'a> {
    Quantile(&'a [f64]),
    Fraction { lower: &'a [f64], upper: &'a [f64] },
}

impl Estimate<'_> {
    fn of_native(self, histogram: &Histogram, step: usize, notices: &mut Notices) -> f64 {
        match self {
            Estimate::Quantile(quantiles) => histogram.quantile(quantiles[step], notices),
            Estimate::Fraction { lower, upper } => histogram.fraction(lower[step], upper[step], notices),
        }
    }

    fn of_classic(self, histogram: &mut ClassicHistogram, step: usize, notices: &mut Notices) -> f64 {
        match self {
            Estimate::Quantile(quantiles) => histogram.quantile(quantiles[step], notices),
            Estimate::Fraction { lower, upper } => histogram.fraction(lower[step], upper[step]),
        }
    }
}

/// The series whose labels are equal except for `le`.
#[derive(Default)]
struct Family {
    /// The series that have a bound, sorted by it. Only their floats count.
    buckets: Vec<BucketSeries>,
    natives: Vec<NativeSeries>,
}

struct BucketSeries {
    upper: f64,
    counts: Vec<Option<f64>>,
}

struct NativeSeries {
    /// The value of `le`, which is an ordinary label for a native histogram.
    bound: Option<String>,
    values: Vec<Option<Value>>,
}

impl Evaluator<'_> {
    pub(super) fn histogram_quantile(&self, arguments: &[Expr], steps: &Steps, sink: Sink<'_>) -> Result<()> {
        let quantiles = self.quantile_parameter(&arguments[0], steps)?;
        self.estimate(&arguments[1], &[Estimate::Quantile(&quantiles)], None, steps)?.emit(sink)
    }

    pub(super) fn histogram_quantiles(&self, arguments: &[Expr], steps: &Steps, sink: Sink<'_>) -> Result<()> {
        let parameters = arguments[2..].iter().map(|quantile| self.quantile_parameter(quantile, steps));
        let parameters = parameters.collect::<Result<Vec<_>>>()?;
        let estimates: Vec<_> = parameters.iter().map(|quantiles| Estimate::Quantile(quantiles)).collect();
        self.estimate(&arguments[0], &estimates, Some(arguments[1].text()), steps)?.merged()?.emit(sink)
    }

    pub(super) fn histogram_fraction(&self, arguments: &[Expr], steps: &Steps, sink: Sink<'_>) -> Result<()> {
        let lower = self.scalar(&arguments[0], steps)?;
        let upper = self.scalar(&arguments[1], steps)?;
        self.estimate(&arguments[2], &[Estimate::Fraction { lower: &lower, upper: &upper }], None, steps)?.emit(sink)
    }

    /// Returns each estimate of each histogram. `quantile_label` names a label that tells the quantiles apart.
    fn estimate(
        &self,
        expr: &Expr,
        estimates: &[Estimate<'_>],
        quantile_label: Option<&str>,
        steps: &Steps,
    ) -> Result<Vector<'_>> {
        let grouping = Grouping { without: true, labels: vec![BOUND_LABEL.to_owned()] };
        let mut families = Groups::new(grouping, &self.budget);
        let mut reservation = self.budget.empty_reservation();
        let mut notices = Notices::default();
        self.stream(expr, steps, &mut |row| {
            let row = Row { drops_name: true, ..row };
            reservation.grow(row.values.len() * SAMPLE_BYTES + histogram_bytes(row.values.iter().flatten()))?;
            families.state_of(&row, || Ok(Family::default()))?.add(&row, &mut notices);
            self.annotate_all(&mut notices, expr, row.metric());
            Ok(())
        })?;
        let mut vector = Vector::new(&self.budget);
        for family in families.into_sorted() {
            for estimate in estimates {
                for series in estimate_family(&family, *estimate, steps, &mut notices) {
                    match (quantile_label, estimate) {
                        (Some(label), Estimate::Quantile(quantiles)) => {
                            push_by_quantile(series, label, quantiles, &mut vector)?
                        }
                        _ => vector.push(series)?,
                    }
                }
            }
            self.annotate_all(&mut notices, expr, family.labels.get(METRIC_NAME).map(String::as_str));
        }
        Ok(vector)
    }
}

impl Family {
    fn add(&mut self, row: &Row<'_>, notices: &mut Notices) {
        let bound = labels::find(row.labels, BOUND_LABEL);
        if row.values.iter().flatten().any(|value| value.histogram().is_some()) {
            self.natives.push(NativeSeries { bound: bound.map(str::to_owned), values: row.values.to_vec() });
        }
        if row.values.iter().flatten().all(|value| value.float().is_none()) {
            return;
        }
        let Some(upper) = bound.and_then(|bound| bound.parse::<f64>().ok()).filter(|upper| !upper.is_nan()) else {
            notices.add(Notice::InvalidBucketLabel);
            return;
        };
        let counts = row.values.iter().map(|value| value.as_ref()?.float()).collect();
        let index = self.buckets.partition_point(|bucket| bucket.upper <= upper);
        self.buckets.insert(index, BucketSeries { upper, counts });
    }

    fn classic_buckets(&self, step: usize) -> impl Iterator<Item = ClassicBucket> {
        self.buckets
            .iter()
            .filter_map(move |series| Some(ClassicBucket { upper: series.upper, cumulative: series.counts[step]? }))
    }

    /// Whether a classic and a native histogram would give results with the same labels at this step.
    fn has_conflict(&self, step: usize) -> bool {
        self.natives.iter().any(|native| native.bound.is_none() && native.histogram(step).is_some())
            && self.classic_buckets(step).next().is_some()
    }
}

impl NativeSeries {
    fn histogram(&self, step: usize) -> Option<&Histogram> {
        self.values[step].as_ref()?.histogram()
    }
}

/// Returns the estimates for the classic histogram of a family and for each native one.
fn estimate_family(
    group: &Group<Family>,
    estimate: Estimate<'_>,
    steps: &Steps,
    notices: &mut Notices,
) -> Vec<DenseSeries<Value>> {
    let family = &group.state;
    let mut classic = ClassicHistogram::default();
    // The classic histogram and a native one without `le` have the same labels, so they share a series.
    let without_bound = |step: usize| {
        if family.has_conflict(step) {
            notices.add(Notice::ClassicAndNative);
            return None;
        }
        let mut natives = family.natives.iter().filter(|native| native.bound.is_none());
        if let Some(histogram) = natives.find_map(|native| native.histogram(step)) {
            return Some(estimate.of_native(histogram, step, notices).into());
        }
        classic.fill(family.classic_buckets(step));
        (!classic.is_empty()).then(|| estimate.of_classic(&mut classic, step, notices).into())
    };
    let mut all =
        vec![DenseSeries { labels: group.labels.clone(), values: (0..steps.count()).map(without_bound).collect() }];
    for native in &family.natives {
        let Some(bound) = &native.bound else { continue };
        let mut labels = group.labels.clone();
        labels.insert(BOUND_LABEL.to_owned(), bound.clone());
        let at_step = |step: usize| Some(estimate.of_native(native.histogram(step)?, step, notices).into());
        all.push(DenseSeries { labels, values: (0..steps.count()).map(at_step).collect() });
    }
    all
}

/// Adds `series` with its quantile in `label`. If that differs between steps, it becomes several series.
fn push_by_quantile(
    mut series: DenseSeries<Value>,
    label: &str,
    quantiles: &[f64],
    vector: &mut Vector<'_>,
) -> Result<()> {
    while let Some(first) = series.values.iter().position(Option::is_some) {
        let quantile = quantiles[first];
        let take = |(slot, own): (&mut Option<Value>, &f64)| {
            if own.to_bits() == quantile.to_bits() { slot.take() } else { None }
        };
        let values = series.values.iter_mut().zip(quantiles).map(take).collect();
        vector.push(DenseSeries { labels: with_quantile(&series.labels, label, quantile), values })?;
    }
    Ok(())
}

/// Adds a quantile in the form of OpenMetrics, where a whole number ends in `.0`.
fn with_quantile(labels: &LabelSet, label: &str, quantile: f64) -> LabelSet {
    let mut text = Short(quantile).to_string();
    if quantile.is_finite() && !text.contains(['.', 'e']) {
        text.push_str(".0");
    }
    let mut labels = labels.clone();
    labels.insert(label.to_owned(), text);
    labels
}
