//! `value_sum` and `value_avg`: the sum and the mean of numbers.

use vigil_model::Timestamp;

use super::{Occurrence, Tally};
use crate::finding::Measure;

/// Numbers are summed exactly, as integer billionths, so that the order in which they enter and leave does not matter.
const BILLION: f64 = 1e9;
/// Numbers are clamped to this magnitude, so that the sum of all stored findings cannot overflow.
const NUMBER_MAX: f64 = 1e23;

pub(super) struct Numbers {
    billionths: i128,
    count: usize,
    mean: bool,
}

impl Numbers {
    pub(super) fn sum() -> Numbers {
        Numbers { billionths: 0, count: 0, mean: false }
    }

    pub(super) fn average() -> Numbers {
        Numbers { mean: true, ..Numbers::sum() }
    }
}

impl Tally for Numbers {
    fn enter(&mut self, instant: &[Occurrence]) {
        for number in numbers(instant) {
            self.billionths += billionths(number);
            self.count += 1;
        }
    }

    fn leave(&mut self, instant: &[Occurrence]) {
        for number in numbers(instant) {
            self.billionths -= billionths(number);
            self.count -= 1;
        }
    }

    fn number(&self, _: Timestamp) -> Option<f64> {
        let of = if self.mean { self.count as f64 } else { 1.0 };
        (self.count > 0).then(|| self.billionths as f64 / (BILLION * of))
    }
}

/// Returns the numbers of the counted occurrences, in order.
pub(super) fn numbers(instant: &[Occurrence]) -> impl Iterator<Item = f64> {
    instant.iter().filter(|occurrence| occurrence.counts).filter_map(|occurrence| match occurrence.measure {
        Measure::Number(number) => Some(number),
        Measure::Nothing | Measure::Value(_) => None,
    })
}

fn billionths(number: f64) -> i128 {
    let number = number.clamp(-NUMBER_MAX, NUMBER_MAX);
    number.trunc() as i128 * BILLION as i128 + (number.fract() * BILLION).round() as i128
}
