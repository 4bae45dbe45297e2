//! The few statistical tests that the signals share.

use std::ops::Range;

use vigil_model::Timestamp;

/// How often something happened, out of how many chances.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) struct Share {
    pub(crate) hits: u64,
    pub(crate) total: u64,
}

/// A stretch of the range in which something happens more often than in the baseline.
#[derive(Clone, Debug)]
pub(crate) struct Shift {
    /// Positions in the outcomes of the range. The first is a hit.
    pub(crate) stretch: Range<usize>,
    pub(crate) before: Share,
    pub(crate) during: Share,
    pub(crate) surprise: f64,
}

impl Share {
    pub(crate) fn of(outcomes: impl IntoIterator<Item = bool>) -> Share {
        outcomes.into_iter().fold(Share::default(), |share, hit| share.plus(Share { hits: hit.into(), total: 1 }))
    }

    pub(crate) fn ratio(self) -> f64 {
        self.hits as f64 / self.total.max(1) as f64
    }

    pub(crate) fn misses(self) -> u64 {
        self.total.saturating_sub(self.hits)
    }

    fn plus(self, other: Share) -> Share {
        Share { hits: self.hits + other.hits, total: self.total + other.total }
    }

    fn log_likelihood(self) -> f64 {
        let term = |count: u64| if count == 0 { 0.0 } else { count as f64 * (count as f64 / self.total as f64).ln() };
        term(self.hits) + term(self.misses())
    }
}

/// Returns the log-likelihood ratio of a rise, or 0 if the share has not risen. Chance exceeds 5 about once in 1,000 tests.
pub(crate) fn surprise(before: Share, during: Share) -> f64 {
    if before.total == 0 || during.ratio() <= before.ratio() {
        return 0.0;
    }
    before.log_likelihood() + during.log_likelihood() - before.plus(during).log_likelihood()
}

/// Finds the stretch in which the cumulative sum of hits rises most. A fault may begin late and end early.
pub(crate) fn shift(before: Share, outcomes: &[bool]) -> Option<Shift> {
    let mean = before.plus(Share::of(outcomes.iter().copied())).ratio();
    let mut stretch = 0..0;
    let mut best = 0.0;
    let mut start = 0;
    let mut sum = 0.0;
    for (position, hit) in outcomes.iter().enumerate() {
        sum += f64::from(u8::from(*hit)) - mean;
        if sum <= 0.0 {
            sum = 0.0;
            start = position + 1;
        } else if sum > best {
            best = sum;
            stretch = start..position + 1;
        }
    }
    let during = Share::of(outcomes[stretch.clone()].iter().copied());
    let earlier = before.plus(Share::of(outcomes[..stretch.start].iter().copied()));
    // Among many stretches some look unusual by chance, so each end that was chosen has a price.
    let chosen_ends = u8::from(stretch.start > 0) + u8::from(stretch.end < outcomes.len());
    let surprise = surprise(earlier, during) - f64::from(chosen_ends) * (outcomes.len() as f64).ln() / 2.0;
    (before.total > 0 && surprise > 0.0).then_some(Shift { stretch, before, during, surprise })
}

/// Returns less than 1 for a change that lasts only seconds, as when one client repeats an odd request or a process pauses.
pub(crate) fn persistence(first: Timestamp, last: Timestamp) -> f64 {
    0.45 + 0.55 * ramp(seconds(first, last), 5.0, 40.0)
}

/// Returns 0 at `none`, 1 at `full`, and a straight line between them.
pub(crate) fn ramp(value: f64, none: f64, full: f64) -> f64 {
    ((value - none) / (full - none)).clamp(0.0, 1.0)
}

/// Returns the value that this share of the values is below, or 0 if there are none.
pub(crate) fn quantile(values: impl IntoIterator<Item = f64>, share: f64) -> f64 {
    let mut values: Vec<f64> = values.into_iter().collect();
    values.sort_by(f64::total_cmp);
    let position = values.len().saturating_sub(1) as f64 * share;
    values.get(position as usize).copied().unwrap_or(0.0)
}

pub(crate) fn median(values: impl IntoIterator<Item = f64>) -> f64 {
    quantile(values, 0.5)
}

/// Returns the seconds from one time to another, which are negative if that is earlier.
pub(crate) fn seconds(from: Timestamp, to: Timestamp) -> f64 {
    to.0.saturating_sub(from.0) as f64 / 1e9
}

/// Rounds a score for the result.
pub(crate) fn rounded(score: f64) -> f64 {
    (score * 100.0).round() / 100.0
}
