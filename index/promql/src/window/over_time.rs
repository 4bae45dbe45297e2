//! Statistics of the samples in a window.

use super::Window;
use crate::Column;
use crate::annotation::Notices;
use crate::statistics::{Spread, Total, quantile};
use crate::value::seconds;

pub(super) fn total(window: &Window<'_>, notices: &mut Notices) -> Total {
    let mut total = Total::default();
    window.floats.values.iter().for_each(|value| total.add_float(*value));
    window.histograms.values.iter().for_each(|histogram| total.add_histogram(histogram, notices));
    total
}

pub(super) fn variance(values: &[f64]) -> Option<f64> {
    let mut spread = Spread::default();
    values.iter().for_each(|value| spread.add(*value));
    spread.variance()
}

/// Returns the median distance from the median, and overwrites `values`.
pub(super) fn median_deviation(values: &mut [f64]) -> Option<f64> {
    if values.iter().any(|value| value.is_nan()) {
        return Some(f64::NAN);
    }
    let median = quantile(0.5, values)?;
    values.iter_mut().for_each(|value| *value = (*value - median).abs());
    quantile(0.5, values)
}

/// Returns the time, in seconds, of the last sample with the value that `extreme` prefers to all others.
pub(super) fn time_of_extreme(floats: Column<'_, f64>, extreme: fn(f64, f64) -> f64) -> Option<f64> {
    let best = floats.values.iter().copied().reduce(extreme)?;
    let index = floats.values.iter().rposition(|value| *value == best || best.is_nan())?;
    Some(seconds(floats.times[index]))
}
