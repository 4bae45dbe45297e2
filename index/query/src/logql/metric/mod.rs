//! Evaluates metric queries: leaves that run on the index, and a tree of [`crate::series`] operations on their results.
//!
//! Each leaf is a separate `stats` query by time and labels, so two leaves over the same lines read them twice.

mod error;
mod evaluate;
mod gather;
mod leaf;
mod plan;
mod window;

pub use error::MetricError;
pub use evaluate::{evaluate, evaluate_until};
pub use gather::Gather;
pub use leaf::Leaf;
pub use plan::{MetricPlan, plan};
