//! An untyped syntax tree of a settings file, with source positions.
//!
//! The program parses its file into a [`Node`]. The owner of each section then reads that node and reports errors at
//! their [`Place`].

mod options;

use std::fmt;

pub use options::Options;

/// Parses `true` or `false` in any case, since YAML also has `True` and `TRUE`.
pub fn parse_flag(text: &str) -> Option<bool> {
    text.to_ascii_lowercase().parse().ok()
}

/// A position in a text. Both fields count from 1, the column in characters.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Place {
    pub line: usize,
    pub column: usize,
}

/// A value and its position.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Node {
    /// Where it starts.
    pub at: Place,
    pub content: Content,
}

/// The content of a value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Content {
    /// An empty value.
    Nothing,
    /// A string, quoted or not.
    Scalar(String),
    /// Keys and values, in order.
    Map(Vec<Entry>),
    /// Items, in order.
    List(Vec<Node>),
}

/// A key and its value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    pub key: String,
    /// Where the key starts.
    pub at: Place,
    pub value: Node,
}

/// An error at a position in a text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fault {
    pub at: Place,
    /// One sentence without a full stop.
    pub message: String,
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.line, self.column)
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.at, self.message)
    }
}
