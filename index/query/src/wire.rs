//! Helps to serialise the syntax tree, which a node sends to the members that hold its data.
//!
//! The tree travels rather than the text, because a bound query, a scope or a LogQL pipeline has no text that parses
//! back to it. Subqueries stay behind: the asking node has run them already.

use std::cell::Cell;

use serde::{Deserialize, Deserializer, de};

use crate::limits::WIRE_DEPTH_MAX;
use crate::{Filter, Query, TimeRange};

thread_local! {
    /// How many calls of [`nested`] are in progress. Serde passes no state down a tree.
    static DEPTH: Cell<usize> = const { Cell::new(0) };
}

/// Deserialises a field through which a type contains itself. Fails beyond [`WIRE_DEPTH_MAX`] levels, so that no input
/// overflows the stack.
pub fn nested<'de, D: Deserializer<'de>, T: Deserialize<'de>>(deserializer: D) -> Result<T, D::Error> {
    let level = Level::enter();
    if level.above >= WIRE_DEPTH_MAX {
        return Err(de::Error::custom("nested too deeply"));
    }
    T::deserialize(deserializer)
}

/// Counts in [`DEPTH`] until it is dropped.
struct Level {
    above: usize,
}

impl Level {
    fn enter() -> Level {
        Level { above: DEPTH.replace(DEPTH.get() + 1) }
    }
}

impl Drop for Level {
    fn drop(&mut self) {
        DEPTH.set(self.above);
    }
}

/// Stands in for a subquery that was not sent. It matches nothing.
pub(crate) fn omitted_subquery() -> Box<Query> {
    Box::new(Query { time: TimeRange::ALL, filter: Filter::All.negated(), pipes: Vec::new() })
}

/// Serialises an optional shared value as the value itself.
pub(crate) mod shared {
    use std::sync::Arc;

    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    pub(crate) fn serialize<S: Serializer, T: Serialize>(value: &Option<Arc<T>>, out: S) -> Result<S::Ok, S::Error> {
        value.as_deref().serialize(out)
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>, T: Deserialize<'de>>(
        input: D,
    ) -> Result<Option<Arc<T>>, D::Error> {
        Ok(Option::deserialize(input)?.map(Arc::new))
    }
}
