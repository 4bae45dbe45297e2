//! `format "<host>: <message>" as line`: builds a text from fields.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::clauses::{Clause, Clauses, write_if, write_keep, write_named};
use super::{Syntax, template_error};
use crate::parse::{Parser, Result};
use crate::template::FormatTemplate;
use crate::{Filter, Pipe};

/// Arguments of `format`, which builds a text from fields.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Format {
    /// The template's source text: literal text and `<name>`, `<q:name>` (quoted as JSON), `<uc:name>`, `<lc:name>`,
    /// `<time:name>`, `<duration:name>`.
    pub template: String,
    /// Output column; `None` means the message.
    pub into: Option<String>,
    /// Whether a non-empty column keeps its value.
    pub keep_original: bool,
    /// Restricts the pipe to matching rows.
    pub only_if: Option<Filter>,
}

pub(super) const SYNTAX: Syntax = Syntax::one(&["format"], parse);

fn parse(parser: &mut Parser<'_>) -> Result<Pipe> {
    let mut clauses = Clauses::default();
    parser.clauses(&[Clause::If], &mut clauses)?;
    let template = parser.literal("a template", "format \"<host>: <message>\" as line")?;
    FormatTemplate::parse(&template.text).map_err(|error| template_error(&error, &template))?;
    parser.clauses(&[Clause::If, Clause::As, Clause::Keep], &mut clauses)?;
    let Clauses { into, keep_original, only_if, .. } = clauses;
    Ok(Pipe::Format(Format { template: template.text, into, keep_original, only_if }))
}

pub(super) fn write(format: &Format, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    f.write_str("format")?;
    write_if(format.only_if.as_ref(), f)?;
    f.write_str(" ")?;
    crate::print::quoted(&format.template, f)?;
    write_named("as", format.into.as_ref(), f)?;
    write_keep(format.keep_original, f)
}
