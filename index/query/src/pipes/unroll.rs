//! `unroll by (tags)`: a row for each item of a list.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::clauses::{Clause, Clauses, write_if};
use super::{Syntax, names};
use crate::parse::{Parser, Result};
use crate::{Filter, Pipe};

/// Arguments of `unroll`, which emits one row per list item.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Unroll {
    /// Fields whose lists are zipped.
    pub by: Vec<String>,
    /// Restricts the pipe to matching rows.
    pub only_if: Option<Filter>,
}

pub(super) const SYNTAX: Syntax = Syntax::one(&["unroll"], parse);

fn parse(parser: &mut Parser<'_>) -> Result<Pipe> {
    let mut clauses = Clauses::default();
    parser.clauses(&[Clause::If], &mut clauses)?;
    let by = parser.by("the name of a field")?;
    parser.clauses(&[Clause::If], &mut clauses)?;
    Ok(Pipe::Unroll(Unroll { by, only_if: clauses.only_if }))
}

pub(super) fn write(unroll: &Unroll, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    f.write_str("unroll")?;
    write_if(unroll.only_if.as_ref(), f)?;
    names::write_enclosed(" by", &unroll.by, f)
}
