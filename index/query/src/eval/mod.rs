//! Evaluates filters against single events and batches of them.
//!
//! [`naive`] is the reference implementation and [`matcher`] the fast one; a property test checks that they agree.

mod any_of;
mod batch;
mod compare;
mod fields;
mod intervals;
mod like;
mod literal;
mod literals;
mod matcher;
mod naive;
mod needle;
mod predicate;
mod prefilters;
mod row_set;
mod sequence;
mod set;
mod span;
mod text;

pub use batch::{Batch, RequiredText, ValueTest};
pub(crate) use compare::satisfies;
pub(crate) use like::describes;
pub use literals::required_literals;
pub use matcher::Matcher;
pub use row_set::RowSet;
pub(crate) use span::TYPES;
