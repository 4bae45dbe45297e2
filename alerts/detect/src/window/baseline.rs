//! Computes baselines, and the deviation of a window's aggregate from them.
//!
//! The standard deviation is estimated from the median absolute deviation, so outliers are ignored. A `weighted`
//! baseline instead gives recent windows more weight, and follows a trend.

use super::{DAY, HOUR};
use crate::rule::{Baseline, Figure};

/// Minimum number of baseline windows. With fewer, nothing is unusual.
pub(super) const RECENT_MIN: usize = 8;
/// Days and weeks in the seasonal baselines, and the minimum number that must have windows.
const DAYS: i64 = 7;
const DAYS_MIN: usize = 3;
const WEEKS: i64 = 4;
const WEEKS_MIN: usize = 2;
/// Scales the median absolute deviation to the standard deviation of a normal distribution.
const NORMAL: f64 = 1.4826;
/// Lower bound of the typical deviation, as a fraction of the baseline.
const SHARE_MIN: f64 = 0.05;

/// Aggregates of windows, ordered by window number. Windows without a value are omitted.
#[derive(Default)]
pub(super) struct Past {
    numbers: Vec<i64>,
    figures: Vec<f64>,
}

impl FromIterator<(i64, f64)> for Past {
    fn from_iter<I: IntoIterator<Item = (i64, f64)>>(figures: I) -> Past {
        let (numbers, figures) = figures.into_iter().unzip();
        Past { numbers, figures }
    }
}

impl Past {
    /// Returns the aggregates of the windows `from..to`.
    fn between(&self, from: i64, to: i64) -> &[f64] {
        let [from, to] = [from, to].map(|end| self.numbers.partition_point(|number| *number < end));
        &self.figures[from..to]
    }
}

/// The centre and spread of the baseline windows.
#[derive(Clone, Copy, Debug, PartialEq)]
struct BaselineStats {
    middle: f64,
    distance: f64,
}

impl Baseline {
    /// Returns how far the baseline looks back, in nanoseconds.
    pub(super) fn reach(&self) -> i64 {
        match self {
            Baseline::Recent(reach) | Baseline::Weighted(reach) => *reach,
            Baseline::Daily => DAYS * DAY + HOUR,
            Baseline::Weekly => WEEKS * 7 * DAY + HOUR,
        }
    }

    /// Returns the deviation of `figure`, from window `number`, from the baseline, in units of the typical deviation.
    pub(super) fn deviation(&self, kind: &Figure, figure: f64, number: i64, span: i64, past: &Past) -> Option<f64> {
        let recent = |reach| Some(past.between(number - reach / span, number)).filter(|it| it.len() >= RECENT_MIN);
        let usual = match self {
            Baseline::Recent(reach) => robust(recent(reach)?.to_vec()),
            Baseline::Weighted(reach) => weighted(recent(reach)?),
            Baseline::Daily => robust(seasons(number, span, DAY, DAYS, DAYS_MIN, past)?),
            Baseline::Weekly => robust(seasons(number, span, 7 * DAY, WEEKS, WEEKS_MIN, past)?),
        };
        Some((figure - usual.middle) / usual.distance.max(least(kind, usual.middle)))
    }
}

/// Returns the lower bound of the typical deviation. A count varies by its square root through chance alone.
fn least(kind: &Figure, middle: f64) -> f64 {
    let by_chance = matches!(kind, Figure::Count | Figure::Different(_));
    let chance = if by_chance { middle.max(1.0).sqrt() } else { 0.0 };
    chance.max(middle.abs() * SHARE_MIN).max(f64::MIN_POSITIVE)
}

/// Returns the aggregates of the same hour in earlier periods, or of the same window if it is longer than an hour.
fn seasons(number: i64, span: i64, period: i64, periods: i64, min: usize, past: &Past) -> Option<Vec<f64>> {
    let hour = span.max(HOUR);
    let begin = (number * span).div_euclid(hour) * hour;
    let window = |time: i64| time.div_euclid(span);
    let one = |back: i64| past.between(window(begin - back * period), window(begin - back * period + hour));
    let found: Vec<&[f64]> = (1..=periods).map(one).filter(|figures| !figures.is_empty()).collect();
    (found.len() >= min).then(|| found.concat())
}

/// Median and median absolute deviation, which a few outliers do not affect.
fn robust(mut figures: Vec<f64>) -> BaselineStats {
    let middle = median(&mut figures);
    figures.iter_mut().for_each(|figure| *figure = (*figure - middle).abs());
    BaselineStats { middle, distance: median(&mut figures) * NORMAL }
}

/// Exponentially weighted mean and standard deviation: the last third weighs about as much as the rest.
fn weighted(figures: &[f64]) -> BaselineStats {
    let weight = 2.0 / (figures.len() as f64 + 1.0);
    let mut mean = figures[0];
    let mut variance = 0.0;
    for figure in &figures[1..] {
        let off = figure - mean;
        mean += weight * off;
        variance = (1.0 - weight) * (variance + weight * off * off);
    }
    BaselineStats { middle: mean, distance: variance.sqrt() }
}

fn median(figures: &mut [f64]) -> f64 {
    let is_odd = figures.len() % 2 == 1;
    let (below, upper, _) = figures.select_nth_unstable_by(figures.len() / 2, f64::total_cmp);
    match below.iter().copied().max_by(f64::total_cmp) {
        Some(lower) if !is_odd => (lower + *upper) / 2.0,
        _ => *upper,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MINUTE: i64 = HOUR / 60;

    #[test]
    fn one_outlier_does_not_shift_the_baseline() {
        let past = (0..200).map(|n| (n, if n == 90 { 9_000.0 } else { 100.0 + (n % 5) as f64 })).collect();
        let off = |baseline: Baseline, figure| {
            baseline.deviation(&Figure::Count, figure, 100, MINUTE, &past).expect("there is a past")
        };
        assert!(off(Baseline::Recent(HOUR), 103.0).abs() < 1.0);
        assert!(off(Baseline::Recent(HOUR), 200.0) > 9.0);
        assert!(off(Baseline::Recent(HOUR), 0.0) < -9.0);
        assert!(off(Baseline::Weighted(HOUR), 200.0) < 1.0, "a mean is led astray");
    }

    #[test]
    fn the_median_lies_in_the_middle() {
        assert_eq!([vec![3.0], vec![4.0, 1.0], vec![9.0, 1.0, 2.0]].map(|mut all| median(&mut all)), [3.0, 2.5, 2.0]);
        assert_eq!(median(&mut [7.0, 1.0, 2.0, 4.0]), 3.0);
    }

    #[test]
    fn seasons_compare_the_same_hour() {
        let day = DAY / (5 * MINUTE);
        let busy = |n: i64| n.rem_euclid(day) / 12 == 9;
        let past = (80 * day..101 * day).map(|n| (n, if busy(n) { 500.0 } else { 10.0 })).collect();
        let at = |hour: i64| 100 * day + hour * 12 + 3;
        let off = |hour, figure| Baseline::Daily.deviation(&Figure::Count, figure, at(hour), 5 * MINUTE, &past);
        assert_eq!(off(9, 500.0), Some(0.0));
        assert!(off(10, 500.0).expect("there is a past") > 100.0);
    }

    #[test]
    fn nothing_is_unusual_without_history() {
        let past = (98..200).map(|n| (n, 1.0)).collect();
        for baseline in [Baseline::Recent(HOUR), Baseline::Weighted(HOUR), Baseline::Daily, Baseline::Weekly] {
            assert_eq!(baseline.deviation(&Figure::Count, 9.0, 100, MINUTE, &past), None);
        }
    }
}
