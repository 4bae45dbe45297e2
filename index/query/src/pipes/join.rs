//! `join by (user) (level:error | stats by (user) count() as errors)`: adds columns from another query.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::{Syntax, names};
use crate::parse::{Parser, Result};
use crate::{Pipe, Query};

/// Arguments of `join`, which adds columns from the matching rows of another query.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Join {
    /// Fields that must be equal.
    pub by: Vec<String>,
    /// The other query.
    #[serde(skip, default = "crate::wire::omitted_subquery")]
    pub query: Box<Query>,
    /// Whether rows without a match are dropped.
    pub inner: bool,
    /// Prefix for the names of the added columns.
    pub prefix: String,
}

pub(super) const SYNTAX: Syntax = Syntax::one(&["join"], parse);

fn parse(parser: &mut Parser<'_>) -> Result<Pipe> {
    if !(parser.eat_word("by") || parser.logsql && (parser.eat_word("on") || parser.peek() == Some('('))) {
        let hint = "write join by (user) (level:error | stats by (user) count() as errors)";
        return parser.fail(parser.here(), "`by` is missing after `join`", hint);
    }
    let by = parser.names("the name of a field")?;
    let query = Box::new(parser.subquery()?);
    let inner = parser.eat_word("inner");
    let prefix = if parser.eat_word("prefix") { parser.name("a prefix for the field names")? } else { String::new() };
    Ok(Pipe::Join(Join { by, query, inner, prefix }))
}

pub(super) fn write(join: &Join, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    names::write_enclosed("join by", &join.by, f)?;
    write!(f, " ({})", join.query)?;
    if join.inner {
        f.write_str(" inner")?;
    }
    if join.prefix.is_empty() {
        return Ok(());
    }
    f.write_str(" prefix ")?;
    crate::print::quoted(&join.prefix, f)
}
