//! `drop_empty_fields`: removes the empty fields of each row.

use std::fmt;

use super::Syntax;
use crate::Pipe;

pub(super) const SYNTAX: Syntax = Syntax::one(&["drop_empty_fields"], |_| Ok(Pipe::DropEmpty));

pub(super) fn write(f: &mut fmt::Formatter<'_>) -> fmt::Result {
    f.write_str("drop_empty_fields")
}
