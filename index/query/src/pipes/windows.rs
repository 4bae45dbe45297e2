//! `windows range 5m step 1m from 2026-08-01T12:00:00Z count 60`: copies each row into every time window that contains
//! it.

use std::fmt;

use serde::{Deserialize, Serialize};
use vigil_model::Timestamp;

use super::Syntax;
use super::numbers::Duration;
use crate::parse::{Parser, Result, ends_value};
use crate::{Pipe, period};

/// A series of time windows, which may overlap.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Windows {
    /// End of the first window, in nanoseconds since 1970. A window excludes its start and includes its end.
    pub first: i64,
    /// Distance between the ends of consecutive windows. Greater than 0.
    pub step: i64,
    /// Number of windows.
    pub count: u64,
    /// Length of each window. Greater than 0.
    pub range: i64,
}

pub(super) const SYNTAX: Syntax = Syntax::one(&["windows"], parse);

const EXAMPLE: &str = "write windows range 5m step 1m from 2026-08-01T12:00:00Z count 60";

fn parse(parser: &mut Parser<'_>) -> Result<Pipe> {
    word(parser, "range")?;
    let range = positive(parser, "the window length")?;
    word(parser, "step")?;
    let step = positive(parser, "the step between windows")?;
    word(parser, "from")?;
    let first = time(parser)?;
    word(parser, "count")?;
    let count = parser.count("count")?;
    Ok(Pipe::Windows(Windows { first, step, count, range }))
}

fn word(parser: &mut Parser<'_>, word: &str) -> Result<()> {
    if parser.eat_word(word) {
        return Ok(());
    }
    parser.fail(parser.here(), format!("`{word}` is missing here"), EXAMPLE)
}

fn positive(parser: &mut Parser<'_>, what: &str) -> Result<i64> {
    parser.skip_space();
    let start = parser.at;
    let nanos = parser.duration(what)?;
    if nanos > 0 {
        return Ok(nanos);
    }
    parser.fail(parser.since(start), format!("{what} has to be above 0"), EXAMPLE)
}

fn time(parser: &mut Parser<'_>) -> Result<i64> {
    parser.skip_space();
    let start = parser.at;
    let text = parser.run(ends_value);
    match period::read(text) {
        Some(period) => Ok(period.start.0),
        None => parser.no_time(text, start),
    }
}

pub(super) fn write(windows: Windows, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    let range = Duration(windows.range);
    let step = Duration(windows.step);
    let from = Timestamp(windows.first);
    write!(f, "windows range {range} step {step} from {from} count {}", windows.count)
}
