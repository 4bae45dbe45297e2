//! `stats count() as n by host`: computes aggregates per group.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::clauses::write_if;
use super::functions::{self, default_name};
use super::{Name, Syntax, duplicates, group_key};
use crate::parse::{Parser, Result};
use crate::{Filter, GroupKey, Pipe, StatFunction};

/// Arguments of `stats`, which computes aggregates per group.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Stats {
    /// Aggregates to compute for each group.
    pub functions: Vec<Stat>,
    /// Grouping keys. If empty, all rows form one group.
    pub by: Vec<GroupKey>,
}

/// One aggregate and the name of its column.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Stat {
    pub function: StatFunction,
    /// Restricts the aggregate to matching rows: `count() if (level:error) as errors`.
    pub only_if: Option<Filter>,
    /// Name of the column: as given, or the function as written, such as `count()`.
    pub name: String,
}

pub(super) const SYNTAX: Syntax = Syntax::one(&["stats"], parse);

/// Parses what follows `stats`. The keyword itself is optional before a function.
pub(super) fn parse(parser: &mut Parser<'_>) -> Result<Pipe> {
    parser.skip_space();
    let start = parser.at;
    let mut by = groups(parser)?;
    let functions = stats(parser)?;
    if by.is_empty() {
        by = groups(parser)?;
        parser.skip_space();
        if parser.at_word("having") {
            return parser.fail(parser.here(), "a `|` is missing here", "write | where count > 1");
        }
        if !by.is_empty() && parser.peek().is_some_and(char::is_alphabetic) {
            return parser.fail(parser.here(), "a comma or `|` is missing here", "write by host, user");
        }
    }
    let columns = by.iter().map(|key| &key.field).chain(functions.iter().map(|stat| &stat.name));
    duplicates::refuse(columns, parser.since(start), "give one another name: count() as total")?;
    Ok(Pipe::Stats(Stats { functions, by }))
}

pub(super) fn groups(parser: &mut Parser<'_>) -> Result<Vec<GroupKey>> {
    let is_there = parser.eat_word("by") || parser.logsql && parser.peek() == Some('(');
    if !is_there || parser.logsql && parser.eat_after_space("()") {
        Ok(Vec::new())
    } else {
        parser.listed(group_key::parse)
    }
}

fn stats(parser: &mut Parser<'_>) -> Result<Vec<Stat>> {
    let mut stats = vec![stat(parser)?];
    while parser.eat_after_space(",") {
        stats.push(stat(parser)?);
    }
    Ok(stats)
}

fn stat(parser: &mut Parser<'_>) -> Result<Stat> {
    let (mut function, column) = parser.function()?;
    let mut only_if = parser.eat_condition()?;
    parser.skip_space();
    let start = parser.at;
    if let Some(limit) = limit(parser)? {
        let syntax = functions::of(function.function);
        if !syntax.limit {
            let message = format!("`{}` takes no limit", syntax.name());
            return parser.fail(parser.since(start), message, "limit the rows with a pipe of its own: | limit 10");
        }
        function.limit = Some(limit);
    }
    if only_if.is_none() {
        only_if = parser.eat_condition()?;
    }
    let name = if parser.eat_word("as") {
        parser.name("the name of a column")?
    } else if ends(parser) {
        column
    } else {
        no_function(parser)?;
        parser.name("the name of a column")?
    };
    Ok(Stat { function, only_if, name })
}

/// Fails if another function appears where a column name without `as` may stand, which means that a comma is missing.
fn no_function(parser: &mut Parser<'_>) -> Result<()> {
    parser.skip_space();
    let start = parser.at;
    if parser.function().is_ok() {
        let hint = "separate functions with commas: stats count(), avg(took)";
        return parser.fail(parser.since(start), "a comma is missing before this function", hint);
    }
    parser.at = start;
    Ok(())
}

/// Parses an optional `limit 10`. `limit` on its own is a column name.
fn limit(parser: &mut Parser<'_>) -> Result<Option<u64>> {
    let start = parser.at;
    if parser.eat_word("limit") {
        parser.skip_space();
        if parser.peek().is_some_and(|c| c.is_ascii_digit()) {
            return parser.count("limit").map(Some);
        }
    }
    parser.at = start;
    Ok(None)
}

/// Whether the aggregate ends here, without a column name.
fn ends(parser: &mut Parser<'_>) -> bool {
    parser.at_word("by") || parser.at_item_end()
}

pub(super) fn write(stats: &Stats, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    for (n, stat) in stats.functions.iter().enumerate() {
        f.write_str(if n > 0 { ", " } else { "stats " })?;
        write!(f, "{}", stat.function)?;
        write_if(stat.only_if.as_ref(), f)?;
        if stat.name != default_name(&stat.function) {
            write!(f, " as {}", Name(&stat.name))?;
        }
    }
    for (n, key) in stats.by.iter().enumerate() {
        f.write_str(if n > 0 { ", " } else { " by " })?;
        group_key::write(key, f)?;
    }
    Ok(())
}
