//! LogQL, the query language of Grafana, Logs Drilldown and logcli, running on the same engine as VQL.
//!
//! [`parse`] parses a query into an [`Expression`], whose `Display` output parses back to the same value. The language
//! and the mapping of labels to fields are described in `docs/guides/logql.md`.

mod ast;
mod convert;
mod metric;
mod parse;
mod pipeline;
mod print;
mod re2;
mod template;
mod translate;

pub use ast::{
    Address, Assignment, Binary, Conversion, Expression, LabelFilter, LabelFormat, LabelMatcher, LabelReplace,
    LineFilter, LineOperator, LogQuery, LogRange, Metric, NameList, Needle, NumberOperator, PathPart, PatternPart,
    Pick, Quantity, RangeAggregation, RangeFunction, Span, Stage, StageKind, Template, TextTest, Unwrap,
    VectorAggregation, VectorFunction, Whole,
};
pub use convert::ConversionError;
pub use metric::{Gather, Leaf, MetricError, MetricPlan, evaluate, evaluate_until, plan};
pub use parse::{duration, parse};
pub use pipeline::{Detected, ERROR, ERROR_DETAILS, EXTRACTED, Event, LogLine, Pipeline, detect};
pub use translate::{
    DETECTED_LEVEL, Labels, LogPlan, Lookup, SERVICE_NAME, UNKNOWN_SERVICE, label_of, level_of, translate,
};
