//! The syntax shared by the `unpack_…` pipes, which differ only in input format.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::clauses::{Clause, Clauses, write_if, write_keep, write_named};
use super::names;
use crate::Filter;
use crate::parse::{Parser, Result};

/// Arguments of the `unpack_*` pipes, which parse fields from a text. A text in another format leaves the row
/// unchanged.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Unpack {
    /// Source field; `None` means the message.
    pub from: Option<String>,
    /// Fields to unpack; all if empty.
    pub fields: Vec<String>,
    /// Prefix for the new field names.
    pub prefix: String,
    /// Whether non-empty fields keep their value.
    pub keep_original: bool,
    /// Restricts the pipe to matching rows.
    pub only_if: Option<Filter>,
}

const CLAUSES: [Clause; 5] = [Clause::If, Clause::From, Clause::Fields, Clause::Prefix, Clause::Keep];

/// Parses `from message fields (a, b) result_prefix "x." keep_original_fields`. All clauses are optional.
pub(super) fn parse(parser: &mut Parser<'_>) -> Result<Unpack> {
    let mut clauses = Clauses::default();
    parser.clauses(&CLAUSES, &mut clauses)?;
    let Clauses { from, fields, prefix, keep_original, only_if, .. } = clauses;
    Ok(Unpack { from, fields, prefix, keep_original, only_if })
}

pub(super) fn write(pipe: &str, unpack: &Unpack, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    f.write_str(pipe)?;
    write_if(unpack.only_if.as_ref(), f)?;
    write_named("from", unpack.from.as_ref(), f)?;
    if !unpack.fields.is_empty() {
        names::write_enclosed(" fields", &unpack.fields, f)?;
    }
    if !unpack.prefix.is_empty() {
        f.write_str(" result_prefix ")?;
        crate::print::quoted(&unpack.prefix, f)?;
    }
    write_keep(unpack.keep_original, f)
}
