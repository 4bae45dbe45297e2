//! Parses and represents queries, and evaluates filters against single events.
//!
//! [`parse`] parses VQL into a [`Query`]: a time range, a filter tree and a list of pipes. Other front ends build the
//! same [`Query`], whose `Display` prints VQL. [`Filter::matches`] evaluates one event and is the reference for the
//! index, the live tail and alerts. [`Matcher`] gives the same results at scanning speed. A [`Permission`] defines
//! which events may be queried, and creates the [`PermittedQuery`] that the index runs. The language is described in
//! `docs/guides/vql.md`.

mod ast;
mod collapse;
mod columns;
mod constraints;
mod error;
mod eval;
mod fields;
mod filter;
mod hints;
mod json;
mod letters;
pub mod limits;
pub mod list_paths;
mod number;
mod other_languages;
mod parse;
mod period;
mod permission;
mod pipes;
mod print;
mod regex_budget;
mod span_attributes;
mod subqueries;

pub mod common;
pub mod escapes;
pub mod logql;
pub mod logsql;
pub mod series;
pub mod stream;
pub mod template;
pub mod wire;
pub mod words;

pub use ast::{
    BadPattern, Bound, Case, Comparison, Expression, Field, FieldTest, Filter, Glob, GlobPart, IpRange, MathFunction,
    MathOperator, Pattern, Query, Relation, Set, TimeRange,
};
pub use collapse::collapsed;
pub use error::ParseError;
pub use eval::{Batch, Matcher, RequiredText, RowSet, ValueTest, required_literals};
pub use fields::{Fields, NoFields};
pub use filter::TIME_FIELD;
pub use json::{JsonError, from_json, parse_json, to_json};
pub use number::Number;
pub use other_languages::instead_of_field;
pub use parse::{ParseOptions, parse, parse_stored, parse_with};
pub use period::{months_start, read_time};
pub use permission::{Denied, Permission, PermittedQuery};
pub use pipes::{
    Anomaly, Bucket, Collapse, Context, Extract, ExtractRegex, Facets, FieldValues, Format, Function, GroupKey, Join,
    MathStep, Pack, Patterns, Pipe, Replace, ReplaceRegex, SortKey, Stat, StatFunction, Stats, Top, Uniq, Unpack,
    Unroll, Windows, function_names, pipe_names,
};
pub use regex_budget::{RegexBudget, charge_regex};
pub use span_attributes::SPAN_ATTRIBUTE_PREFIXES;
pub use vigil_model::colours::decolorize;
