//! `fields host, k8s.*`: keeps these fields, in this order.

use std::fmt;

use super::{Syntax, names};
use crate::Pipe;
use crate::error::shown;
use crate::parse::{Parser, Result};

pub(super) const SYNTAX: Syntax = Syntax::one(&["fields", "keep"], parse);

fn parse(parser: &mut Parser<'_>) -> Result<Pipe> {
    parser.skip_space();
    // Splunk's way to remove fields.
    if let Some(rest) = parser.rest().strip_prefix("- ") {
        let hint = format!("write delete {}", shown(rest.split('|').next().unwrap_or_default().trim()));
        return parser.fail(parser.here(), "`fields` only keeps fields", &hint);
    }
    parser.only_wildcards("fields").map(Pipe::Fields)
}

pub(super) fn write(fields: &[String], f: &mut fmt::Formatter<'_>) -> fmt::Result {
    f.write_str("fields ")?;
    names::write_wildcards(fields, f)
}
