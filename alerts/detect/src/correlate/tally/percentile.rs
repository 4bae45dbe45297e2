//! `value_percentile`: a percentile of the numbers, defined like VQL's `quantile`.

use vigil_model::Timestamp;

use super::numbers::numbers;
use super::{Occurrence, Tally};

/// A Fenwick tree that counts the occurrences of each number in the window.
pub(super) struct Percentile {
    share: f64,
    /// All distinct numbers, in ascending order.
    numbers: Vec<f64>,
    /// `sums[n]` is the count for a range of positions that ends at `n` and is as long as the lowest set bit of `n`.
    sums: Vec<usize>,
    count: usize,
}

impl Percentile {
    /// `percentile` is 0 to 100.
    pub(super) fn new(percentile: f64, seen: &[Occurrence]) -> Percentile {
        let mut all: Vec<f64> = numbers(seen).collect();
        all.sort_unstable_by(f64::total_cmp);
        all.dedup();
        let sums = vec![0; all.len() + 1];
        Percentile { share: (percentile / 100.0).clamp(0.0, 1.0), numbers: all, sums, count: 0 }
    }

    fn add(&mut self, number: f64, times: isize) {
        let place = self.numbers.partition_point(|other| *other < number);
        let mut node = place + 1;
        while node < self.sums.len() {
            self.sums[node] = moved(self.sums[node], times);
            node += node.isolate_lowest_one();
        }
        self.count = moved(self.count, times);
    }

    /// Returns the number with this zero-based rank.
    fn nth(&self, mut before: usize) -> f64 {
        let mut node = 0;
        let mut step = self.sums.len().next_power_of_two();
        while step > 0 {
            if self.sums.get(node + step).is_some_and(|sum| *sum <= before) {
                node += step;
                before -= self.sums[node];
            }
            step /= 2;
        }
        self.numbers[node]
    }
}

fn moved(count: usize, by: isize) -> usize {
    count.checked_add_signed(by).expect("what leaves a window has entered it")
}

impl Tally for Percentile {
    fn enter(&mut self, instant: &[Occurrence]) {
        numbers(instant).for_each(|number| self.add(number, 1));
    }

    fn leave(&mut self, instant: &[Occurrence]) {
        numbers(instant).for_each(|number| self.add(number, -1));
    }

    fn number(&self, _: Timestamp) -> Option<f64> {
        let last = self.count.checked_sub(1)?;
        Some(self.nth((self.share * last as f64).round() as usize))
    }
}
