//! Line filters.

use serde::{Deserialize, Serialize};

use crate::Pattern;

/// `|= "a" or "b"`: one of the needles is found, or with a negative operator none is.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct LineFilter {
    pub operator: LineOperator,
    /// The alternatives. Never empty.
    pub needles: Vec<Needle>,
}

/// The operator of a line filter.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LineOperator {
    /// `|=`
    Contains,
    /// `!=`
    NotContains,
    /// `|~`
    Matches,
    /// `!~`
    NotMatches,
    /// `|>`
    Like,
    /// `!>`
    NotLike,
}

impl LineOperator {
    /// Whether matching lines are excluded.
    pub fn is_negative(self) -> bool {
        matches!(self, LineOperator::NotContains | LineOperator::NotMatches | LineOperator::NotLike)
    }
}

/// A search term of a line filter.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Needle {
    /// A case-sensitive substring: `|=`, `!=`.
    Text(String),
    /// A regular expression: `|~`, `!~`.
    Regex(Pattern),
    /// A pattern anchored at the start of the line, where `<_>` matches anything: `|>`, `!>`. Includes the equivalent
    /// regex.
    Like(String, Pattern),
    /// An address: `|= ip("10.0.0.0/8")`.
    Ip(Address),
}

/// An IP address range to search for in a line.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Address {
    /// The range as written.
    pub text: String,
    /// A regex that matches the addresses.
    pub pattern: Pattern,
}
