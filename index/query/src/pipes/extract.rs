//! `extract "ip=<ip> " from message`: extracts fields from a text, using a pattern of literal text and names.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::clauses::{Clause, Clauses, write_if, write_keep, write_named};
use super::{Syntax, template_error};
use crate::parse::{Parser, Result};
use crate::template::ExtractPattern;
use crate::{Filter, Pipe};

/// Arguments of `extract`. The pattern consists of literal text and `<names>`; `<_>` and `<>` skip text.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Extract {
    /// The pattern's source text, parsed by [`crate::template`].
    pub pattern: String,
    /// Source field; `None` means the message.
    pub from: Option<String>,
    /// Whether non-empty fields keep their value.
    pub keep_original: bool,
    /// Restricts the pipe to matching rows.
    pub only_if: Option<Filter>,
}

pub(super) const SYNTAX: Syntax = Syntax::one(&["extract"], parse);

/// The clauses that can follow the pattern.
pub(super) const CLAUSES: [Clause; 3] = [Clause::If, Clause::From, Clause::Keep];

fn parse(parser: &mut Parser<'_>) -> Result<Pipe> {
    let mut clauses = Clauses::default();
    parser.clauses(&[Clause::If], &mut clauses)?;
    let pattern = parser.literal("a pattern", "extract \"ip=<ip> \" from message")?;
    ExtractPattern::parse(&pattern.text).map_err(|error| template_error(&error, &pattern))?;
    parser.clauses(&CLAUSES, &mut clauses)?;
    let Clauses { from, keep_original, only_if, .. } = clauses;
    Ok(Pipe::Extract(Extract { pattern: pattern.text, from, keep_original, only_if }))
}

pub(super) fn write(extract: &Extract, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    f.write_str("extract")?;
    write_if(extract.only_if.as_ref(), f)?;
    f.write_str(" ")?;
    crate::print::quoted(&extract.pattern, f)?;
    write_named("from", extract.from.as_ref(), f)?;
    write_keep(extract.keep_original, f)
}
