//! `replace ("old", "new") at message limit 1`: replaces one text with another.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::Syntax;
use super::clauses::{Clause, Clauses, write_if, write_limit, write_named};
use crate::parse::{Parser, Result};
use crate::print::Quoted;
use crate::{Filter, Pipe};

/// Arguments of `replace`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Replace {
    /// The text to replace. Not empty.
    pub old: String,
    /// The replacement.
    pub new: String,
    /// Field to edit; `None` means the message.
    pub at: Option<String>,
    /// Maximum number of replacements.
    pub limit: Option<u64>,
    /// Restricts the pipe to matching rows.
    pub only_if: Option<Filter>,
}

pub(super) const SYNTAX: Syntax = Syntax::one(&["replace"], parse);

fn parse(parser: &mut Parser<'_>) -> Result<Pipe> {
    let (old, new, clauses) = read("replace", parser, Parser::literal)?;
    if old.text.is_empty() {
        return parser.fail(old.span(), "the text to replace is empty", "write replace (\"old\", \"new\")");
    }
    let Clauses { at, limit, only_if, .. } = clauses;
    Ok(Pipe::Replace(Replace { old: old.text, new, at, limit, only_if }))
}

/// Parses the search term (using `old`), the replacement and the clauses.
pub(super) fn read<'a, T>(
    pipe: &str,
    parser: &mut Parser<'a>,
    old: fn(&mut Parser<'a>, &str, &str) -> Result<T>,
) -> Result<(T, String, Clauses)> {
    let mut clauses = Clauses::default();
    let example = format!("{pipe} (\"old\", \"new\") at message");
    parser.clauses(&[Clause::If], &mut clauses)?;
    parser.skip_space();
    let open = parser.here();
    if !parser.eat("(") {
        let message = format!("`{pipe}` takes two texts between parentheses");
        return parser.fail(open, message, &format!("write {example}"));
    }
    let old = old(parser, "the old text", &example)?;
    if !parser.eat_after_space(",") {
        return parser.fail(parser.here(), "a comma is missing between the two texts", &format!("write {example}"));
    }
    let new = parser.literal("the new text", &example)?;
    if !parser.eat_after_space(")") {
        return parser.fail(open, "this parenthesis is never closed after two texts", &format!("write {example}"));
    }
    parser.clauses(&[Clause::If, Clause::At, Clause::Limit], &mut clauses)?;
    Ok((old, new.text, clauses))
}

pub(super) fn write(replace: &Replace, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    f.write_str("replace")?;
    write_if(replace.only_if.as_ref(), f)?;
    write!(f, " ({}, {})", Quoted(&replace.old), Quoted(&replace.new))?;
    write_named("at", replace.at.as_ref(), f)?;
    write_limit(replace.limit, f)
}
