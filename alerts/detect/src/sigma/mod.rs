//! Translates Sigma (v2.1) rules into query filters.
//!
//! A document is a detection, a correlation or a filter. [`Document::of`] parses one in isolation; [`joined`] resolves
//! all of them into rules: filters narrow the rules they name, and correlations reference rules by id or name.

mod budget;
mod condition;
mod correlation;
mod detection;
mod encode;
mod filter;
mod head;
mod join;
mod modifiers;
#[cfg(test)]
mod tests;
mod times;
pub(crate) mod tree;
mod value;
mod value_error;

use vigil_model::tree::{Fault, Node};

pub(crate) use self::budget::tests;
use self::correlation::Correlated;
use self::detection::Detected;
use self::filter::Filtering;
use self::head::Head;
pub(crate) use self::join::joined;

/// A parsed document whose references are not resolved yet.
pub(crate) struct Document {
    head: Head,
    body: Body,
}

enum Body {
    Detection(Detected),
    Correlation(Correlated),
    Filter(Filtering),
}

impl Document {
    pub(crate) fn id(&self) -> Option<&str> {
        self.head.id.as_deref()
    }

    pub(crate) fn of(node: &Node) -> Result<Document, Fault> {
        let entries = tree::map(node, "a rule")?;
        let head = Head::of(entries, node.at)?;
        let body = if let Some(section) = tree::get(entries, "detection") {
            Body::Detection(Detected::of(section, entries)?)
        } else if let Some(section) = tree::get(entries, "correlation") {
            Body::Correlation(Correlated::of(section, entries)?)
        } else if let Some(section) = tree::get(entries, "filter") {
            Body::Filter(Filtering::of(section, entries)?)
        } else {
            return tree::fail(node.at, "not a rule: `detection`, `correlation` or `filter` is missing");
        };
        Ok(Document { head, body })
    }

    /// Returns the number of tests in the document.
    pub(crate) fn tests(&self) -> usize {
        match &self.body {
            Body::Detection(detected) => budget::weight(&detected.filter),
            Body::Filter(filtering) => budget::weight(&filtering.filter),
            Body::Correlation(_) => 0,
        }
    }
}
