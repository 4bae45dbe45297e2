//! Range functions: fold the values in each step's window of time into one sample.

use std::collections::BTreeMap;
use std::ops::Range;

use super::operand::check_size;
use super::{LabelSet, Series, SeriesError, Steps};

/// How the values in one window of a series become one value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fold {
    /// Their sum.
    Sum,
    /// The least.
    Min,
    /// The greatest.
    Max,
    /// The one with the earliest time.
    Earliest,
    /// The one with the latest time.
    Latest,
    /// The increase of a counter, across resets. Its values must be added in time order.
    Increase,
}

/// Folds values into series, one at a time, so that memory depends on the series and steps but not on the input.
#[derive(Debug)]
pub struct RangeFold {
    fold: Fold,
    steps: Steps,
    /// One window for each step; `None` while it is empty.
    series: BTreeMap<LabelSet, Vec<Option<Window>>>,
}

/// What is known about the values of one window.
#[derive(Clone, Copy, Debug)]
struct Window {
    /// The result so far; for a counter, its latest value.
    value: f64,
    /// For a counter: its total increase up to `value`.
    increase: f64,
    earliest_time: i64,
    latest_time: i64,
}

impl RangeFold {
    /// Creates a fold without series.
    pub fn new(fold: Fold, steps: Steps) -> RangeFold {
        RangeFold { fold, steps, series: BTreeMap::new() }
    }

    /// Adds a value to the windows of the steps with these indexes. Fails if its series is one too many.
    pub fn add(&mut self, labels: LabelSet, steps: Range<usize>, time: i64, value: f64) -> Result<(), SeriesError> {
        if !self.series.contains_key(&labels) {
            check_size(self.series.len() + 1, &self.steps)?;
        }
        let windows = self.series.entry(labels).or_insert_with(|| vec![None; self.steps.count()]);
        for window in &mut windows[steps] {
            match window {
                Some(window) => window.add(self.fold, time, value),
                None => *window = Some(Window { value, increase: 0.0, earliest_time: time, latest_time: time }),
            }
        }
        Ok(())
    }

    /// Returns the size of the windows. It is also enough for them as series and during their evaluation.
    pub fn bytes(&self) -> usize {
        self.series.len() * self.steps.count() * size_of::<Option<Window>>()
    }

    /// Returns all series, sorted by labels. Their values are divided by `divisor`: for a rate, a window's seconds.
    pub fn finish(self, divisor: f64) -> Vec<Series> {
        let sample = |(step, window): (usize, Option<Window>)| {
            let window = window?;
            let value = if self.fold == Fold::Increase { window.increase } else { window.value };
            Some((self.steps.time(step), value / divisor))
        };
        let samples = |windows: Vec<Option<Window>>| windows.into_iter().enumerate().filter_map(sample).collect();
        self.series.into_iter().map(|(labels, windows)| Series { labels, samples: samples(windows) }).collect()
    }
}

impl Window {
    fn add(&mut self, fold: Fold, time: i64, value: f64) {
        if fold == Fold::Increase {
            // A counter that is lower than before was reset to 0 in between.
            self.increase += if value >= self.value { value - self.value } else { value };
        }
        self.value = match fold {
            Fold::Sum => self.value + value,
            Fold::Min => self.value.min(value),
            Fold::Max => self.value.max(value),
            Fold::Earliest if time < self.earliest_time => value,
            Fold::Latest | Fold::Increase if time >= self.latest_time => value,
            Fold::Earliest | Fold::Latest | Fold::Increase => self.value,
        };
        self.earliest_time = self.earliest_time.min(time);
        self.latest_time = self.latest_time.max(time);
    }
}
