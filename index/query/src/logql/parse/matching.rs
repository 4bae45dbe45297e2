//! Parses grouping and vector matching: `by (a)`, `without (a)`, `on (a) group_left (b)`.

use super::Result;
use super::reader::Reader;
use crate::series::{Cardinality, Grouping, Matching};

impl Reader<'_> {
    /// Parses an optional `by (a, b)` or `without (a)`.
    pub(super) fn grouping(&mut self) -> Result<Option<Grouping>> {
        let without = match &*self.peek_word().to_ascii_lowercase() {
            "by" => false,
            "without" => true,
            _ => return Ok(None),
        };
        self.at += self.peek_word().len();
        Ok(Some(Grouping { without, labels: self.labels()? }))
    }

    /// Parses an optional `on (a)` or `ignoring (a)`, with its cardinality.
    pub(super) fn matching(&mut self) -> Result<Option<Matching>> {
        let on = match &*self.peek_word().to_ascii_lowercase() {
            "on" => true,
            "ignoring" => false,
            _ => return Ok(None),
        };
        self.at += self.peek_word().len();
        let labels = self.labels()?;
        let cardinality = if self.eat_word("group_left") {
            Cardinality::Left(self.included()?)
        } else if self.eat_word("group_right") {
            Cardinality::Right(self.included()?)
        } else {
            Cardinality::One
        };
        Ok(Some(Matching { on, labels, cardinality }))
    }

    /// Parses an optional label list. A parenthesis that starts an expression is not consumed.
    fn included(&mut self) -> Result<Vec<String>> {
        self.skip_space();
        let start = self.at;
        if !self.rest().starts_with('(') {
            return Ok(Vec::new());
        }
        let labels = self.labels();
        match labels {
            Ok(labels) => Ok(labels),
            Err(_) => {
                self.at = start;
                Ok(Vec::new())
            }
        }
    }
}
