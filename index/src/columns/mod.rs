//! Vectorised execution: filters and aggregates on the columns of a body or pack.
//!
//! A filter yields a set of rows ([`select`]). Aggregates that depend only on the frequencies of values are computed
//! from dictionary codes ([`aggregate`]). Steps and sorts get only the columns that they depend on ([`inputs`],
//! [`projection`]). Records are rebuilt for the rows of a result, and for pipes that read every field.

mod aggregate;
mod census;
mod comparisons;
mod excerpts;
mod field;
mod group;
mod inputs;
mod operands;
mod plan;
mod projection;
mod rows;
mod select;
mod sink;
mod sort;
mod streams;
mod templates;

pub(crate) use aggregate::{add_columns, add_posting};
pub(crate) use census::Census;
pub(crate) use inputs::Inputs;
pub(crate) use plan::ColumnPlan;
pub(crate) use projection::{Projection, whole_fields};
pub(crate) use select::ColumnBatch;
pub(crate) use sort::{all_sort_after, rows_up_to};
pub(crate) use streams::StreamBatch;
