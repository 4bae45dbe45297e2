//! Finds the templates of log messages: `session opened for user <_> by (uid=<_>)`.
//!
//! 1. `shape` replaces the numbers and ids of a message. Only this step runs for every message.
//! 2. `line` divides each distinct shape into tokens, and `values` marks those that look like values.
//! 3. `learn` compares the lines, and marks the words that vary between lines which are otherwise equal.
//! 4. `template` writes what the lines with the same remaining words have in common.
//!
//! The result depends only on the set of shapes, and not on their order or frequency, so every node finds the same.

mod learn;
pub mod limits;
mod line;
mod miner;
mod shape;
mod template;
mod values;
mod vocabulary;

#[cfg(test)]
mod tests;

pub use miner::{Miner, Patterns, ShapeId};
pub use shape::shape;

use line::Line;

/// Stands for the parts of a template that vary.
pub const PLACEHOLDER: &str = "<_>";

// lookup only: the order of entries never reaches a result
type Lookup<K, V> = std::collections::HashMap<K, V, rustc_hash::FxBuildHasher>;

/// Returns the constant words of a message as far as the message alone shows them. Messages with the same signature
/// have the same pattern among any others.
pub fn signature(message: &str) -> String {
    Line::parse(&shape(message)).terms().join(" ")
}
