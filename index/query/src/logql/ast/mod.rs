//! The syntax tree of a LogQL query.

mod label;
mod line;
mod metric;
mod name_list;
mod stage;
pub(super) mod template;

pub use label::{LabelFilter, LabelMatcher, NumberOperator, Quantity, TextTest, Whole};
pub use line::{Address, LineFilter, LineOperator, Needle};
pub use metric::{
    Binary, Conversion, LabelReplace, LogRange, Metric, RangeAggregation, RangeFunction, Unwrap, VectorAggregation,
    VectorFunction,
};
pub use name_list::NameList;
pub use stage::{Assignment, LabelFormat, PathPart, PatternPart, Pick, Span, Stage, StageKind};
pub use template::Template;

/// A LogQL query.
#[derive(Clone, Debug, PartialEq)]
pub enum Expression {
    /// A query that returns log lines.
    Log(LogQuery),
    /// A query that returns numbers.
    Metric(Metric),
}

/// A stream selector and its pipeline.
#[derive(Clone, Debug, PartialEq)]
pub struct LogQuery {
    /// `{app="api", env=~"prod|test"}`; all must match. Empty for `{}`.
    pub matchers: Vec<LabelMatcher>,
    /// The stages after the selector, in order.
    pub stages: Vec<Stage>,
}
