//! `last 3 by (took)`: the last rows in sort order, reversed. Parsed as `sort` and `limit`.

use super::logsql::Window;
use super::{Syntax, first, sort};
use crate::Pipe;
use crate::parse::{Parser, Result};

pub(super) const SYNTAX: Syntax = Syntax::several(&["last"], parse);

fn parse(parser: &mut Parser<'_>) -> Result<Vec<Pipe>> {
    let (limit, keys) = first::read("last", parser)?;
    Ok(parser.window(Window::of(limit), false)?.pipes(sort::reversed(keys)))
}
