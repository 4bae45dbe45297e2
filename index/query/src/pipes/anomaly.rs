//! `anomaly hits by (host)`: judges each row's number by those of the earlier rows.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::{Name, Syntax, names};
use crate::Pipe;
use crate::parse::{Parser, Result};

/// Arguments of `anomaly`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Anomaly {
    /// The field that holds the numbers.
    pub field: String,
    /// Rows that are equal in these fields form one series.
    pub by: Vec<String>,
}

impl Anomaly {
    /// The columns that it adds: the verdict, its score, and the number that would have been normal.
    pub const COLUMNS: [&str; 3] = ["anomaly", "anomaly_score", "anomaly_expected"];
}

pub(super) const SYNTAX: Syntax = Syntax::one(&["anomaly"], parse);

fn parse(parser: &mut Parser<'_>) -> Result<Pipe> {
    if parser.at_item_end() || parser.at_word("by") {
        let hint = "name a field with numbers: stats by (_time:5m) count() as hits | anomaly hits";
        return parser.fail(parser.here(), "the field to judge is missing here", hint);
    }
    let field = parser.name("the name of a field")?;
    let by = if parser.eat_word("by") { parser.names("the name of a field")? } else { Vec::new() };
    Ok(Pipe::Anomaly(Anomaly { field, by }))
}

pub(super) fn write(anomaly: &Anomaly, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    write!(f, "anomaly {}", Name(&anomaly.field))?;
    if anomaly.by.is_empty() { Ok(()) } else { names::write_enclosed(" by", &anomaly.by, f) }
}
