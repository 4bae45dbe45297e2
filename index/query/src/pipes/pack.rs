//! The syntax shared by the `pack_…` pipes, which differ only in output format.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::clauses::{Clause, Clauses, write_named};
use super::names;
use crate::parse::{Parser, Result};

/// Arguments of the `pack_*` pipes, which serialize fields into one text.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Pack {
    /// Fields to pack; all if empty. A trailing `*` matches by prefix.
    pub fields: Vec<String>,
    /// Output column; `None` means the message.
    pub into: Option<String>,
}

/// Parses `fields (a, b*) as all`. Both clauses are optional.
pub(super) fn parse(parser: &mut Parser<'_>) -> Result<Pack> {
    let fields = if parser.eat_word("fields") { parser.wildcards("the name of a field")? } else { Vec::new() };
    let mut clauses = Clauses::default();
    parser.clauses(&[Clause::As], &mut clauses)?;
    Ok(Pack { fields, into: clauses.into })
}

pub(super) fn write(pipe: &str, pack: &Pack, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    f.write_str(pipe)?;
    if !pack.fields.is_empty() {
        f.write_str(" fields (")?;
        names::write_wildcards(&pack.fields, f)?;
        f.write_str(")")?;
    }
    write_named("as", pack.into.as_ref(), f)
}
