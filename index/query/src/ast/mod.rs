//! The syntax tree of a query: time range, filter tree and pipes. The types of the pipes are in `pipes`.

mod expression;
mod filter;
mod glob;
pub(crate) mod pattern;

use serde::{Deserialize, Serialize};
use vigil_model::Timestamp;

use crate::Pipe;

pub use expression::{Expression, MathFunction, MathOperator};
pub use filter::{Bound, Case, Comparison, Field, FieldTest, Filter, IpRange, Relation, Set};
pub use glob::{Glob, GlobPart};
pub use pattern::{BadPattern, Pattern};

/// A parsed query: selects events and transforms them.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Query {
    /// Range of event times that can match. The filter is still evaluated within it.
    pub time: TimeRange,
    /// Selects the events.
    pub filter: Filter,
    /// Transformations, applied in order.
    pub pipes: Vec<Pipe>,
}

/// A half-open range of event times, `from..to`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TimeRange {
    /// Inclusive start.
    pub from: Timestamp,
    /// Exclusive end, except that [`Timestamp::MAX`] is inclusive.
    pub to: Timestamp,
}

impl TimeRange {
    /// The unbounded range.
    pub const ALL: TimeRange = TimeRange { from: Timestamp::MIN, to: Timestamp::MAX };

    /// Whether the range contains `time`.
    pub fn contains(&self, time: Timestamp) -> bool {
        self.from <= time && (time < self.to || self.to == Timestamp::MAX)
    }

    /// Whether the range overlaps `first..=last`.
    pub fn overlaps(&self, first: Timestamp, last: Timestamp) -> bool {
        self.from <= last && (first < self.to || self.to == Timestamp::MAX)
    }

    /// Whether the range contains all of `first..=last`.
    pub fn covers(&self, first: Timestamp, last: Timestamp) -> bool {
        self.contains(first) && self.contains(last)
    }

    /// Returns the intersection of the two ranges.
    #[must_use]
    pub fn intersect(&self, other: &TimeRange) -> TimeRange {
        TimeRange { from: self.from.max(other.from), to: self.to.min(other.to) }
    }
}
