//! Learns the range in which the moving mean of a quantity stays, and measures how far it leaves that range.

use std::collections::VecDeque;

use crate::limits::{HISTORY, LEARNING};
use crate::sorted::SortedWindow;

/// Noise is measured over this many of the latest steps.
const STEPS: usize = 2_016;
/// Four in five steps of Gaussian noise are shorter than this many standard deviations.
const STEP_IN_DEVIATIONS: f64 = 1.81;
/// Noise can grow with the load, so the median of this many latest steps counts as a standard deviation too.
const RECENT_STEPS: usize = 32;
/// Records come easily at first, so they need an extra margin that shrinks to nothing over this many numbers.
const EARLY: f64 = 500.0;
/// Anything within this many standard deviations of the median is noise.
const NOISE_DEVIATIONS: f64 = 4.5;
/// A record must beat the previous one by this many standard deviations.
const RECORD_DEVIATIONS: f64 = 0.25;
/// It must also be this many steps ahead of the trend.
const TREND_STEPS: usize = 8;
/// The bulk of the history is what remains without this many extremes on each side.
pub(crate) const EXTREMES: usize = 8;
/// This many times the reach of the bulk is unusual even if it has happened before.
const BULK_FACTOR: f64 = 3.0;

/// How far a number lies from the median, in units of two limits. Above 1 is beyond the limit.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Excess {
    /// The limit is the most extreme number of the history.
    pub(crate) over_record: f64,
    /// The limit ignores the extremes, so that one spike does not hide the next.
    pub(crate) over_bulk: f64,
    pub(crate) is_high: bool,
}

/// Differences that mean nothing, however steady the series is.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Slack {
    pub(crate) above: f64,
    pub(crate) below: f64,
}

#[derive(Clone, Debug)]
pub(crate) struct Range {
    /// How many numbers are averaged.
    width: usize,
    /// The factor by which a record must be beaten.
    margin: f64,
    latest: VecDeque<f64>,
    /// Means that overlap the current one. They join the history later, or a slow change would raise its own limit.
    pending: VecDeque<f64>,
    history: SortedWindow,
    steps: SortedWindow,
    recent_steps: SortedWindow,
}

impl Range {
    pub(crate) fn new(width: usize, margin: f64) -> Range {
        Range {
            width,
            margin,
            latest: VecDeque::new(),
            pending: VecDeque::new(),
            history: SortedWindow::new(HISTORY),
            steps: SortedWindow::new(STEPS),
            recent_steps: SortedWindow::new(RECENT_STEPS),
        }
    }

    /// Returns the length of the history.
    pub(crate) fn learned(&self) -> usize {
        self.history.ascending().len()
    }

    pub(crate) fn median(&self) -> Option<f64> {
        self.history.median()
    }

    pub(crate) fn percentile(&self, percent: usize) -> Option<f64> {
        self.history.percentile(percent)
    }

    /// Adds a number, and compares the mean that ends with it with the earlier ones.
    pub(crate) fn add(&mut self, number: f64, slack: Slack) -> Excess {
        self.latest.push_back(number);
        if self.latest.len() < self.width {
            return Excess::default();
        }
        let mean = self.latest.iter().sum::<f64>() / self.width as f64;
        self.latest.pop_front();
        self.pending.push_back(mean);
        if self.pending.len() <= self.width {
            return Excess::default();
        }
        let previous = self.pending.pop_front().unwrap_or(mean);
        self.history.push(previous);
        let excess = self.excess(mean, slack);
        let step = (mean - previous).abs();
        self.steps.push(step);
        if self.width == 1 {
            self.recent_steps.push(step);
        }
        excess
    }

    fn excess(&self, mean: f64, slack: Slack) -> Excess {
        let history = self.history.ascending();
        let count = history.len();
        if count < LEARNING.max(4 * self.width) {
            return Excess::default();
        }
        let median = history[count / 2];
        let extremes = (EXTREMES * self.width).min(count / 5);
        let (record, bulk, slack) = match mean > median {
            true => (history[count - 1], history[count - 1 - extremes], slack.above),
            false => (history[0], history[extremes], slack.below),
        };
        let deviation = self.steps.percentile(80).unwrap_or_default() / STEP_IN_DEVIATIONS;
        let deviation = deviation.max(self.recent_steps.median().unwrap_or_default());
        // A deviation that is estimated from few independent steps may be too small.
        let caution = 1.0 + 8.0 * self.width as f64 / count as f64;
        let noise = NOISE_DEVIATIONS * caution * deviation + slack / self.width as f64;
        let margin = self.margin + (1.0 - count as f64 / EARLY).max(0.0) / 2.0;
        // A steady trend sets a record with every step.
        let trend = self.history.slope().abs() * (self.width + TREND_STEPS) as f64;
        let record_limit = margin * (record - median).abs() + RECORD_DEVIATIONS * deviation + trend;
        let bulk_limit = BULK_FACTOR * (bulk - median).abs();
        let distance = (mean - median).abs();
        Excess {
            over_record: distance / record_limit.max(noise),
            over_bulk: distance / bulk_limit.max(noise),
            is_high: mean > median,
        }
    }
}
