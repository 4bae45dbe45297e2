//! The algebra of time series: range functions, aggregation, binary operators and vector matching.
//!
//! Nothing here knows a query language or where samples come from. A front end folds its samples into series with a
//! [`RangeFold`], combines them as [`Operand`]s, which hold one value for each of the query's [`Steps`], and returns a
//! [`Matrix`]. Every step works within the limits on series and samples.
//!
//! Matching, selection and sorting accept any type of value, so that PromQL uses them for histograms as well.

mod aggregate;
mod binary;
mod error;
mod labels;
mod matching;
mod operand;
mod operator;
mod range;
mod sets;
mod steps;

pub use aggregate::{Direction, Reduction, absent, reduce, select, sort};
pub use binary::Operation;
pub use error::{SeriesError, Side};
pub use labels::{Grouping, LabelSet, replace_in, replace_label, set_label};
pub use matching::{Cardinality, Fill, Matching, Pairing, pair};
pub use operand::{DenseSeries, Matrix, Operand, Series};
pub use operator::BinaryOperator;
pub use range::{Fold, RangeFold};
pub use sets::{merge_equal, set_operation};
pub use steps::Steps;
