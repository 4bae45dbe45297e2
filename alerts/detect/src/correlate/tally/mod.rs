//! Reduces the findings in a window to one number, to which the correlation's condition is applied.

mod counts;
mod numbers;
mod order;
mod percentile;
mod present;
mod values;

use vigil_model::Timestamp;

use super::occurrence::Occurrence;
use super::plan::Sliding;
use crate::{Comparison, Condition, Correlate};

/// Aggregates a window that slides over findings in time order. Findings with the same time enter and leave together.
pub(super) trait Tally {
    /// Extends the window to include these findings.
    fn enter(&mut self, instant: &[Occurrence]);

    /// Moves the start of the window past these findings.
    fn leave(&mut self, instant: &[Occurrence]);

    /// Returns the aggregate of the findings from `from` on, or `None` if there is nothing to count.
    fn number(&self, from: Timestamp) -> Option<f64>;
}

/// A window and its condition.
pub(super) struct Test {
    pub(super) tally: Box<dyn Tally>,
    condition: Condition,
}

impl Test {
    /// Creates an empty window. All findings that enter it must be in `seen`.
    pub(super) fn new(sliding: &Sliding, seen: &[Occurrence]) -> Test {
        let all = || Condition(vec![(Comparison::GreaterOrEqual, sliding.rules as f64)]);
        let (tally, condition): (Box<dyn Tally>, Condition) = match &sliding.test {
            Correlate::EventCount(condition) => (Box::new(counts::Counts::default()), condition.clone()),
            Correlate::ValueCount(_, condition) => (Box::new(values::Values::default()), condition.clone()),
            Correlate::ValueSum(_, condition) => (Box::new(numbers::Numbers::sum()), condition.clone()),
            Correlate::ValueAverage(_, condition) => (Box::new(numbers::Numbers::average()), condition.clone()),
            Correlate::ValuePercentile(_, percentile, condition) => {
                (Box::new(percentile::Percentile::new(*percentile, seen)), condition.clone())
            }
            Correlate::Temporal(condition) => {
                (Box::new(present::Present::new(sliding.rules)), condition.clone().unwrap_or_else(all))
            }
            Correlate::Ordered(condition) => {
                (Box::new(order::Order::new(sliding.rules)), condition.clone().unwrap_or_else(all))
            }
        };
        Test { tally, condition }
    }

    /// Whether the window, which starts at `from`, satisfies the condition.
    pub(super) fn holds(&self, from: Timestamp) -> bool {
        self.tally.number(from).is_some_and(|number| self.condition.holds(number))
    }
}
