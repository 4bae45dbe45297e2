//! `sort by n desc, host`: orders the rows.
//!
//! `limit` and `offset` may follow and become separate pipes. The offset is applied before the limit.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::logsql::Window;
use super::{Name, Syntax};
use crate::Pipe;
use crate::parse::{Parser, Result};

/// One key of a `sort` pipe.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SortKey {
    /// The field or column.
    pub field: String,
    /// Whether the greatest value comes first.
    pub descending: bool,
}

pub(super) const SYNTAX: Syntax = Syntax::several(&["sort", "order"], parse);

fn parse(parser: &mut Parser<'_>) -> Result<Vec<Pipe>> {
    parser.eat_word("by");
    let keys = keys(parser)?;
    Ok(parser.window(Window::default(), true)?.pipes(keys))
}

/// Parses sort keys. `desc` after the closing parenthesis reverses all of them.
pub(super) fn keys(parser: &mut Parser<'_>) -> Result<Vec<SortKey>> {
    parser.skip_space();
    let enclosed = parser.peek() == Some('(');
    let keys = parser.listed(key)?;
    Ok(if enclosed && descending(parser) { reversed(keys) } else { keys })
}

fn key(parser: &mut Parser<'_>) -> Result<SortKey> {
    let begins_descending = parser.eat_after_space("-");
    let field = parser.name("the name of a field or column")?;
    Ok(SortKey { field, descending: descending(parser) || begins_descending })
}

fn descending(parser: &mut Parser<'_>) -> bool {
    parser.eat_word("desc") || {
        parser.eat_word("asc");
        false
    }
}

/// Reverses the direction of all keys.
pub(super) fn reversed(keys: Vec<SortKey>) -> Vec<SortKey> {
    keys.into_iter().map(|key| SortKey { descending: !key.descending, ..key }).collect()
}

pub(super) fn write(keys: &[SortKey], f: &mut fmt::Formatter<'_>) -> fmt::Result {
    f.write_str("sort by ")?;
    for (n, key) in keys.iter().enumerate() {
        let comma = if n > 0 { ", " } else { "" };
        let order = if key.descending { " desc" } else { "" };
        write!(f, "{comma}{}{order}", Name(&key.field))?;
    }
    Ok(())
}
