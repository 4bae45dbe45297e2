//! `field_values host limit 10`: lists the values of a field and how often each occurs.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::{HITS, Name, Syntax, clauses, duplicates};
use crate::Pipe;
use crate::parse::{Parser, Result};

/// Arguments of `field_values`, which counts the values of a field.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FieldValues {
    pub field: String,
    /// Maximum number of values, most frequent first.
    pub limit: Option<u64>,
}

pub(super) const SYNTAX: Syntax = Syntax::one(&["field_values"], parse);

fn parse(parser: &mut Parser<'_>) -> Result<Pipe> {
    parser.skip_space();
    let start = parser.at;
    let field = parser.name("the name of a field")?;
    let hint = "write top by (hits) hits as n";
    duplicates::refuse([&field, &HITS.to_owned()].into_iter(), parser.since(start), hint)?;
    let limit = parser.count_after("limit")?;
    Ok(Pipe::FieldValues(FieldValues { field, limit }))
}

pub(super) fn write(values: &FieldValues, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    write!(f, "field_values {}", Name(&values.field))?;
    clauses::write_limit(values.limit, f)
}
