//! `collapse at message`: replaces the variable parts of similar lines with placeholders.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::Syntax;
use super::clauses::{Clause, Clauses, write_if, write_named};
use crate::parse::{Parser, Result};
use crate::{Filter, Pipe};

/// Arguments of `collapse`, which makes similar lines equal.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Collapse {
    /// Field to edit; `None` means the message.
    pub at: Option<String>,
    /// Restricts the pipe to matching rows.
    pub only_if: Option<Filter>,
}

pub(super) const SYNTAX: Syntax = Syntax::one(&["collapse", "collapse_nums"], parse);

fn parse(parser: &mut Parser<'_>) -> Result<Pipe> {
    let mut clauses = Clauses::default();
    parser.clauses(&[Clause::If, Clause::At], &mut clauses)?;
    if clauses.at.is_none() && !parser.at_item_end() {
        clauses.at = Some(parser.name("the name of a field")?);
        parser.clauses(&[Clause::If], &mut clauses)?;
    }
    Ok(Pipe::Collapse(Collapse { at: clauses.at, only_if: clauses.only_if }))
}

pub(super) fn write(collapse: &Collapse, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    f.write_str("collapse")?;
    write_if(collapse.only_if.as_ref(), f)?;
    write_named("at", collapse.at.as_ref(), f)
}
