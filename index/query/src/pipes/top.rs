//! `top 10 by (host)`: the most frequent combinations of values.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::{HITS, Name, Syntax, duplicates, names};
use crate::Pipe;
use crate::parse::{Parser, Result};

/// Arguments of `top`, which returns the most frequent combinations of values.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Top {
    /// Maximum number of rows.
    pub limit: u64,
    /// Fields to group by.
    pub by: Vec<String>,
    /// Name of the count column.
    pub hits: String,
}

pub(super) const SYNTAX: Syntax = Syntax::several(&["top"], parse);

/// Default row limit.
const LIMIT_DEFAULT: u64 = 10;

fn parse(parser: &mut Parser<'_>) -> Result<Vec<Pipe>> {
    parser.skip_space();
    // Splunk's syntax for the limit.
    if let Some(rest) = parser.rest().strip_prefix("limit=") {
        let count = rest.split(' ').next().and_then(|count| count.parse().ok()).unwrap_or(LIMIT_DEFAULT);
        let span = parser.at..parser.at + "limit=".len();
        return parser.fail(span, "`top` takes its limit as a number", &format!("write top {count} by (host)"));
    }
    let limit = parser.count_or("top", LIMIT_DEFAULT)?;
    parser.skip_space();
    let start = parser.at;
    let by = parser.by("the name of a field")?;
    let hits = hits(parser)?.unwrap_or_else(|| HITS.to_owned());
    duplicates::refuse(
        by.iter().chain([&hits]),
        parser.since(start),
        "name each once; the count can have another name: hits as n",
    )?;
    let rank = parser.rank()?.map(|into| super::logsql::rank(Vec::new(), into));
    Ok([Pipe::Top(Top { limit, by, hits })].into_iter().chain(rank).collect())
}

/// Parses an optional `hits` or `hits as n`, optionally preceded by `with`. Returns the name of the count column.
pub(super) fn hits(parser: &mut Parser<'_>) -> Result<Option<String>> {
    let with = parser.eat_word("with");
    if !parser.eat_word(HITS) {
        return if with {
            parser.fail(parser.here(), "`hits` is missing after `with`", "write with hits")
        } else {
            Ok(None)
        };
    }
    if parser.eat_word("as") {
        return parser.name("the name of a column").map(Some);
    }
    Ok(Some(HITS.to_owned()))
}

pub(super) fn write(top: &Top, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    names::write_enclosed(&format!("top {} by", top.limit), &top.by, f)?;
    if top.hits == HITS { Ok(()) } else { write!(f, " hits as {}", Name(&top.hits)) }
}
