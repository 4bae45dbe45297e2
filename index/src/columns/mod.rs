//! Vectorised execution: filters and aggregates on the columns of a body or pack.
//!
//! A filter yields a set of rows ([`select`]). Aggregates that depend only on the frequencies of values are computed
//! from dictionary codes ([`aggregate`]). For everything else the evaluator rebuilds the selected rows as records.

mod aggregate;
mod census;
mod field;
mod group;
mod plan;
mod rows;
mod select;
mod sink;
mod templates;

pub(crate) use aggregate::{add_columns, add_posting};
pub(crate) use census::Census;
pub(crate) use plan::ColumnPlan;
pub(crate) use select::ColumnBatch;
