//! `patterns at message as pattern`: gives each row the template of its message.

use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::Syntax;
use super::clauses::{Clause, Clauses, write_named};
use crate::Pipe;
use crate::parse::{Parser, Result};

/// Arguments of `patterns`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Patterns {
    /// Field to read; `None` means the message.
    pub at: Option<String>,
    /// Output column.
    pub into: String,
    /// What a first pass over the rows has found. Without it, the pipe writes the shapes that this pass learns from.
    #[serde(with = "crate::wire::shared")]
    pub learned: Option<Arc<vigil_patterns::Patterns>>,
    /// Whether there is such a pass. No query language can turn it off.
    pub learns: bool,
}

impl Patterns {
    /// The default output column.
    pub const COLUMN: &str = "pattern";

    /// Returns the pipe with these clauses.
    pub fn new(at: Option<String>, into: Option<String>) -> Patterns {
        Patterns { at, into: into.unwrap_or_else(|| Patterns::COLUMN.to_owned()), learned: None, learns: true }
    }

    /// Returns the pipe that writes the shapes of messages, for a caller that learns from them itself.
    pub fn shapes() -> Patterns {
        Patterns { learns: false, ..Patterns::new(None, None) }
    }
}

pub(super) const SYNTAX: Syntax = Syntax::one(&["patterns"], parse);

fn parse(parser: &mut Parser<'_>) -> Result<Pipe> {
    let mut clauses = Clauses::default();
    parser.clauses(&[Clause::At, Clause::As], &mut clauses)?;
    Ok(Pipe::Patterns(Patterns::new(clauses.at, clauses.into)))
}

pub(super) fn write(patterns: &Patterns, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    f.write_str("patterns")?;
    write_named("at", patterns.at.as_ref(), f)?;
    write_named("as", Some(&patterns.into).filter(|into| *into != Patterns::COLUMN), f)
}
