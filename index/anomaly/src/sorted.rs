//! The latest numbers of a series, in ascending order.

use std::collections::VecDeque;

/// A sliding window whose ranks can be read at once.
#[derive(Clone, Debug)]
pub(crate) struct SortedWindow {
    capacity: usize,
    by_age: VecDeque<f64>,
    ascending: Vec<f64>,
}

impl SortedWindow {
    pub(crate) fn new(capacity: usize) -> SortedWindow {
        SortedWindow { capacity, by_age: VecDeque::new(), ascending: Vec::new() }
    }

    /// Adds a finite number. A full window drops its oldest.
    pub(crate) fn push(&mut self, number: f64) {
        if self.by_age.len() == self.capacity
            && let Some(oldest) = self.by_age.pop_front()
        {
            self.ascending.remove(self.count_up_to(oldest) - 1);
        }
        self.by_age.push_back(number);
        self.ascending.insert(self.count_up_to(number), number);
    }

    fn count_up_to(&self, number: f64) -> usize {
        self.ascending.partition_point(|known| *known <= number)
    }

    /// Returns the mean change from one number to the next.
    pub(crate) fn slope(&self) -> f64 {
        let ends = self.by_age.front().zip(self.by_age.back());
        ends.map_or(0.0, |(oldest, newest)| (newest - oldest) / self.by_age.len() as f64)
    }

    pub(crate) fn ascending(&self) -> &[f64] {
        &self.ascending
    }

    /// Returns the number that `percent` of the others lie below.
    pub(crate) fn percentile(&self, percent: usize) -> Option<f64> {
        self.ascending.get(self.ascending.len() * percent / 100).copied()
    }

    pub(crate) fn median(&self) -> Option<f64> {
        self.percentile(50)
    }
}
