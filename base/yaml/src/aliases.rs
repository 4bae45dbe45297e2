//! Anchors, aliases and the merge key `<<`, for files that were written for other programs.

use std::collections::{BTreeMap, BTreeSet};

use vigil_model::tree::{Content, Entry, Node};

use crate::DEPTH_MAX;
use crate::limits::ALIASED_BYTES_MAX;

const MERGE_KEY: &str = "<<";

/// Why an alias has no value.
#[derive(Debug)]
pub(crate) enum AliasError {
    /// It is inside the value that it names.
    Circular,
    TooLarge,
}

/// The values that have an anchor, by the parser's number for it.
#[derive(Default)]
pub(crate) struct Anchors {
    nodes: BTreeMap<usize, Node>,
    copied_bytes: usize,
}

impl Anchors {
    pub(crate) fn define(&mut self, anchor: usize, node: &Node) -> Result<(), AliasError> {
        self.count_copy(measure(node, DEPTH_MAX))?;
        self.nodes.insert(anchor, node.clone());
        Ok(())
    }

    /// Returns the value of an alias that is nested `depth` deep.
    pub(crate) fn resolve(&mut self, anchor: usize, depth: usize) -> Result<Content, AliasError> {
        let node = self.nodes.get(&anchor).ok_or(AliasError::Circular)?;
        self.count_copy(measure(node, DEPTH_MAX - depth))?;
        Ok(self.nodes[&anchor].content.clone())
    }

    fn count_copy(&mut self, bytes: Option<usize>) -> Result<(), AliasError> {
        self.copied_bytes += bytes.ok_or(AliasError::TooLarge)?;
        if self.copied_bytes > ALIASED_BYTES_MAX { Err(AliasError::TooLarge) } else { Ok(()) }
    }
}

/// Returns about how much memory a value that this crate has parsed takes.
pub fn memory_of(node: &Node) -> usize {
    measure(node, usize::MAX).unwrap_or(usize::MAX)
}

/// Returns about how much memory a value takes, or `None` if it has more than `levels` levels below it.
fn measure(node: &Node, levels: usize) -> Option<usize> {
    let below = |child: &Node| measure(child, levels.checked_sub(1)?);
    let content_bytes = match &node.content {
        Content::Nothing => 0,
        Content::Scalar(text) => text.len(),
        Content::List(items) => items.iter().map(below).sum::<Option<usize>>()?,
        Content::Map(entries) => {
            entries.iter().map(|entry| Some(entry.key.len() + below(&entry.value)?)).sum::<Option<usize>>()?
        }
    };
    Some(size_of::<Entry>() + content_bytes)
}

/// Replaces `<<` with the entries of its map, or list of maps. A key that is already there keeps its value. Any other
/// `<<` stays, and is reported as an unknown key.
pub(crate) fn merge(entries: &mut Vec<Entry>) {
    let Some(position) = entries.iter().position(|entry| entry.key == MERGE_KEY) else { return };
    let value = &entries[position].value;
    let maps = match &value.content {
        Content::List(items) => items.as_slice(),
        _ => std::slice::from_ref(value),
    };
    let mut keys: BTreeSet<&str> = entries.iter().map(|entry| entry.key.as_str()).collect();
    let mut merged = Vec::new();
    for map in maps {
        let Content::Map(inherited) = &map.content else { return };
        merged.extend(inherited.iter().filter(|entry| keys.insert(&entry.key)).cloned());
    }
    entries.remove(position);
    entries.append(&mut merged);
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::read_with_aliases;

    fn show(node: &Node) -> String {
        let list = |parts: Vec<String>| parts.join(" ");
        match &node.content {
            Content::Nothing => "~".to_owned(),
            Content::Scalar(text) => text.clone(),
            Content::List(items) => format!("[{}]", list(items.iter().map(show).collect())),
            Content::Map(entries) => {
                let pairs = entries.iter().map(|entry| format!("{}={}", entry.key, show(&entry.value)));
                format!("{{{}}}", list(pairs.collect()))
            }
        }
    }

    #[test]
    fn aliases_are_copied_and_own_keys_win_a_merge() {
        let (root, faults) = read_with_aliases("- &a {x: &one 1, y: 2}\n- {<<: [*a, {x: 9, z: *one}], y: 3}\n");
        assert_eq!(faults, []);
        assert_eq!(show(&root.unwrap()), "[{x=1 y=2} {y=3 x=1 z=1}]");
    }

    #[test]
    fn aliases_cannot_grow_without_bounds() {
        let chain = |copies: usize| {
            let level = |n: usize| format!("- &a{} [{}]\n", n + 1, format!("*a{n} ,").repeat(copies));
            format!("- &a0 x\n{}", (0..40).map(level).collect::<String>())
        };
        for text in [chain(9), chain(1), "&a [*a]".to_owned()] {
            let (_, faults) = read_with_aliases(&text);
            assert!(faults[0].message.contains("alias"), "{faults:?}");
        }
    }
}
