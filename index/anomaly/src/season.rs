//! Finds the period with which a series repeats, and predicts a value from the earlier periods.

use std::collections::VecDeque;

/// An hour, a day or a week, counted in the usual buckets from a minute to a day.
const PERIODS: [usize; 13] = [7, 12, 24, 48, 60, 96, 144, 168, 288, 336, 672, 1_440, 2_016];
const KEPT: usize = 3 * PERIODS[PERIODS.len() - 1];
/// A period counts if the differences across it are at most this share of those across half of it.
const MISFIT_MAX: f64 = 0.55;
/// Fewer comparisons than this may fit by chance.
const COMPARISONS_MIN: usize = 24;
/// The weight that a comparison keeps with each later one.
const DECAY: f64 = 0.999;

/// Sums of the differences between values that are a whole period apart, and half a period.
#[derive(Clone, Copy, Debug, Default)]
struct Fit {
    whole: f64,
    half: f64,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Seasons {
    /// Newest first.
    values: VecDeque<f64>,
    fits: [Fit; PERIODS.len()],
}

impl Seasons {
    pub(crate) fn add(&mut self, value: f64) {
        self.values.push_front(value);
        self.values.truncate(KEPT);
        for (period, fit) in PERIODS.into_iter().zip(&mut self.fits) {
            let Some(earlier) = self.values.get(period) else { break };
            // Roots keep one spike from outweighing everything else.
            fit.whole = DECAY * fit.whole + (value - earlier).abs().sqrt();
            fit.half = DECAY * fit.half + (value - self.values[period / 2]).abs().sqrt();
        }
    }

    /// Returns the value that lies `distance` before the next one.
    pub(crate) fn before(&self, distance: usize) -> Option<f64> {
        self.values.get(distance - 1).copied()
    }

    /// Returns the period that fits best, if any fits.
    pub(crate) fn period(&self) -> Option<usize> {
        let is_known = |period: usize| self.values.len() >= period + COMPARISONS_MIN.max(period / 2);
        let fitting = PERIODS
            .into_iter()
            .zip(&self.fits)
            .filter(|(period, fit)| is_known(*period) && fit.whole < MISFIT_MAX * fit.half);
        let misfits = fitting.map(|(period, fit)| (period, fit.whole / fit.half));
        misfits.min_by(|a, b| a.1.total_cmp(&b.1)).map(|(period, _)| period)
    }

    /// Returns the median of the last three periods, so that an anomaly is not expected to repeat. If there are only
    /// two, the one nearer to `value` counts. The latest `ignored` values are not used.
    pub(crate) fn expected(&self, period: usize, ignored: usize, value: f64) -> Option<f64> {
        let earlier = |periods: usize| self.before((ignored / period + periods) * period);
        let first = earlier(1)?;
        let Some(second) = earlier(2) else { return Some(first) };
        Some(match earlier(3) {
            Some(third) => third.clamp(first.min(second), first.max(second)),
            None if (value - second).abs() < (value - first).abs() => second,
            None => first,
        })
    }

    /// Whether about the same departure from `usual` came one and two periods ago, as that of a nightly job does.
    /// With a `season`, a period does not count if it only compares this day with earlier nights.
    pub(crate) fn is_routine(&self, value: f64, usual: f64, season: Option<usize>) -> bool {
        let tolerance = (value - usual).abs() / 4.0;
        let is_alike = |distance| self.before(distance).is_some_and(|earlier| (earlier - value).abs() < tolerance);
        let fits = |period: &usize| season.is_none_or(|season| period.is_multiple_of(season) || is_alike(season));
        PERIODS.into_iter().filter(fits).any(|period| is_alike(period) && is_alike(2 * period) && !is_alike(period / 2))
    }
}
