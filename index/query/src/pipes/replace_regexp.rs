//! `replace_regexp ("user-([0-9]+)", "user $1") at message`: replaces the matches of a regular expression.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::clauses::{Clauses, write_if, write_limit, write_named};
use super::{Syntax, replace};
use crate::parse::{Parser, Result};
use crate::print::{Quoted, Regex};
use crate::{Filter, Pattern, Pipe};

/// Like [`Replace`](crate::Replace), with a regular expression. `$1` and `${name}` refer to its groups.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ReplaceRegex {
    /// Matches the text to replace.
    pub pattern: Pattern,
    /// The replacement.
    pub new: String,
    /// Field to edit; `None` means the message.
    pub at: Option<String>,
    /// Maximum number of replacements.
    pub limit: Option<u64>,
    /// Restricts the pipe to matching rows.
    pub only_if: Option<Filter>,
}

pub(super) const SYNTAX: Syntax = Syntax::one(&["replace_regexp", "replace_regex"], parse);

fn parse(parser: &mut Parser<'_>) -> Result<Pipe> {
    let (pattern, new, clauses) = replace::read("replace_regexp", parser, Parser::regex_literal)?;
    let Clauses { at, limit, only_if, .. } = clauses;
    Ok(Pipe::ReplaceRegex(ReplaceRegex { pattern, new, at, limit, only_if }))
}

pub(super) fn write(replace: &ReplaceRegex, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    f.write_str("replace_regexp")?;
    write_if(replace.only_if.as_ref(), f)?;
    write!(f, " ({}, {})", Regex(replace.pattern.text()), Quoted(&replace.new))?;
    write_named("at", replace.at.as_ref(), f)?;
    write_limit(replace.limit, f)
}
