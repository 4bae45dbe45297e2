//! `extract_regexp "(?P<ip>[0-9.]+)" from message`: extracts fields from a text, using a regular expression.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::clauses::{Clause, Clauses, write_if, write_keep, write_named};
use super::{Syntax, extract};
use crate::parse::{Parser, Result};
use crate::print::Regex;
use crate::{Filter, Pattern, Pipe};

/// Arguments of `extract_regexp`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ExtractRegex {
    /// Its named groups become fields.
    pub pattern: Pattern,
    /// Source field; `None` means the message.
    pub from: Option<String>,
    /// Whether non-empty fields keep their value.
    pub keep_original: bool,
    /// Restricts the pipe to matching rows.
    pub only_if: Option<Filter>,
}

pub(super) const SYNTAX: Syntax = Syntax::one(&["extract_regexp", "extract_regex"], parse);

fn parse(parser: &mut Parser<'_>) -> Result<Pipe> {
    let mut clauses = Clauses::default();
    parser.clauses(&[Clause::If], &mut clauses)?;
    parser.skip_space();
    let start = parser.at;
    let pattern = parser.regex_literal("a regular expression", "extract_regexp \"(?P<ip>[0-9.]+)\" from message")?;
    if pattern.regex().capture_names().flatten().next().is_none() {
        return parser.fail(
            parser.since(start),
            "the regular expression has no named group",
            "write (?P<name>…) around the part to extract",
        );
    }
    parser.clauses(&extract::CLAUSES, &mut clauses)?;
    let Clauses { from, keep_original, only_if, .. } = clauses;
    Ok(Pipe::ExtractRegex(ExtractRegex { pattern, from, keep_original, only_if }))
}

pub(super) fn write(extract: &ExtractRegex, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    f.write_str("extract_regexp")?;
    write_if(extract.only_if.as_ref(), f)?;
    write!(f, " {}", Regex(extract.pattern.text()))?;
    write_named("from", extract.from.as_ref(), f)?;
    write_keep(extract.keep_original, f)
}
