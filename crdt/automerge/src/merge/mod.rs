//! Merges concurrent versions of a document.
//!
//! A version holds the whole text, which is all that earlier releases read and write. So the merge first recovers each
//! side's operations by comparing it with the common ancestor, and then has Automerge merge those. Automerge would
//! settle a contradiction silently, for example by dropping an edit inside a deleted panel. Contradictions are
//! therefore found beforehand and reported as conflicts.

mod difference;
mod replay;

use std::collections::BTreeSet;

use serde_json::{Map, Value};
use vigil_model::Hash;

use self::difference::{Operation, Step, operations, with_begun_lists};
use crate::{Document, Version};

/// Limits on the work of one merge, since any member can write any history. Beyond them, a person merges.
const SIDES_MAX: usize = 16;
const OPERATIONS_MAX: usize = 2_000;
const NESTED_MERGES_MAX: usize = 4;
/// Limits on all merges of one [`Document::merger`] together, because those above multiply.
const TWO_WAY_MERGES_MAX: usize = 64;
const VALUES_MAX: usize = 150_000;

/// The work that may still be done.
struct Budget {
    two_way_merges: usize,
    /// Lines or JSON values, counted in the base and both sides of each two-way merge.
    values: usize,
}

/// The parts of a text that can be edited independently.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Structure {
    /// The fields and list items of a JSON object.
    Json,
    /// The lines of a text, which keeps its comments and layout.
    Lines,
}

/// The result of a merge.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Merge {
    /// The text with all edits. In a conflict, it follows the first of the merged versions.
    pub text: String,
    /// What was changed in contradicting ways, such as `panels[1].query` or `line 4`, counted in the common ancestor.
    pub conflicts: Vec<String>,
}

impl Document {
    /// Merges concurrent versions. Returns `None` if only a person can, as when one of them deletes the document.
    pub fn merge(&self, versions: &[Hash], structure: Structure) -> Option<Merge> {
        self.merger(structure)(versions)
    }

    /// Returns a function like [`Document::merge`] whose calls share one budget. It returns `None` once that is spent.
    pub fn merger(&self, structure: Structure) -> impl FnMut(&[Hash]) -> Option<Merge> {
        let mut budget = Budget { two_way_merges: TWO_WAY_MERGES_MAX, values: VALUES_MAX };
        move |versions: &[Hash]| {
            let (value, conflicts) = self.merge_values(versions, structure, 0, &mut budget)?;
            let conflicts = conflicts.iter().map(|path| structure.describe(path)).collect();
            Some(Merge { text: structure.write(&value)?, conflicts })
        }
    }

    /// Returns the newest version that all of these have seen, which is the version itself if there is only one.
    pub fn fork_point(&self, ids: &[Hash]) -> Option<&Version> {
        let common = ids.iter().map(|id| self.ancestry(&[*id])).reduce(|common, next| &common & &next)?;
        self.versions().iter().rfind(|version| common.contains(&version.id))
    }

    fn merge_values(
        &self,
        ids: &[Hash],
        structure: Structure,
        depth: usize,
        budget: &mut Budget,
    ) -> Option<(Value, BTreeSet<Vec<Step>>)> {
        if ids.len() > SIDES_MAX || depth > NESTED_MERGES_MAX {
            return None;
        }
        let parse = |id: &Hash| structure.parse(&self.version(id)?.text);
        let (first, others) = ids.split_first()?;
        let mut merged = parse(first)?;
        let mut conflicts = BTreeSet::new();
        // One at a time, because two of three versions may share edits that the third has not seen.
        for (count, id) in others.iter().enumerate() {
            budget.two_way_merges = budget.two_way_merges.checked_sub(1)?;
            let base = match &self.common_ancestors(&ids[..=count], id)[..] {
                // Both sides created the document. Neither is an edit of the other.
                [] => Value::Null,
                [only] => parse(only).unwrap_or_default(),
                // Both sides have merged before. What they agree on is the merge of these ancestors.
                several => match self.merge_values(several, structure, depth + 1, budget)? {
                    (base, disputed) if disputed.is_empty() => base,
                    _ => Value::Null,
                },
            };
            let other = parse(id)?;
            budget.values = budget.values.checked_sub(size(&base) + size(&merged) + size(&other))?;
            merged = merge_two(&base, &merged, &other, &mut conflicts)?;
        }
        Some((merged, conflicts))
    }

    /// Returns the newest versions that both `other` and one of `merged` have seen.
    fn common_ancestors(&self, merged: &[Hash], other: &Hash) -> Vec<Hash> {
        let common = &self.ancestry(merged) & &self.ancestry(&[*other]);
        let versions = self.versions().iter().filter(|version| common.contains(&version.id));
        let superseded: BTreeSet<Hash> = versions.flat_map(|version| version.parents.clone()).collect();
        common.difference(&superseded).copied().collect()
    }

    /// Returns these versions and all their ancestors.
    fn ancestry(&self, ids: &[Hash]) -> BTreeSet<Hash> {
        let mut found: BTreeSet<Hash> = ids.iter().copied().collect();
        // Children come after their parents, so one pass from the end is enough.
        for version in self.versions().iter().rev() {
            if found.contains(&version.id) {
                found.extend(&version.parents);
            }
        }
        found
    }
}

/// Counts a value and all values inside it.
fn size(value: &Value) -> usize {
    match value {
        Value::Array(items) => 1 + items.iter().map(size).sum::<usize>(),
        Value::Object(fields) => 1 + fields.values().map(size).sum::<usize>(),
        _ => 1,
    }
}

/// Merges two edits of `base`. Where they contradict each other, `preferred` wins and the path is added to `conflicts`.
fn merge_two(base: &Value, preferred: &Value, other: &Value, conflicts: &mut BTreeSet<Vec<Step>>) -> Option<Value> {
    let base = &with_begun_lists(base, [preferred, other]);
    let ours = operations(base, preferred);
    let theirs = operations(base, other);
    if ours.len() + theirs.len() > OPERATIONS_MAX {
        return None;
    }
    let mut accepted: Vec<&Operation<'_>> = Vec::new();
    // What both sides did is done once.
    for operation in theirs.iter().filter(|operation| !ours.contains(operation)) {
        match ours.iter().find_map(|own| own.contradiction(operation)) {
            Some(path) => {
                conflicts.insert(path.to_vec());
            }
            None => accepted.push(operation),
        }
    }
    replay::replay(base, &[ours.iter().collect(), accepted]).ok()
}

impl Structure {
    /// Returns `None` for a deletion, and for a text without this structure.
    fn parse(self, text: &str) -> Option<Value> {
        match self {
            _ if text.is_empty() => None,
            Structure::Json => serde_json::from_str::<Map<String, Value>>(text).ok().map(Value::Object),
            Structure::Lines => Some(text.split('\n').collect()),
        }
    }

    fn write(self, value: &Value) -> Option<String> {
        match self {
            Structure::Json => Some(value.to_string()),
            Structure::Lines => {
                let lines: Option<Vec<&str>> = value.as_array()?.iter().map(Value::as_str).collect();
                Some(lines?.join("\n"))
            }
        }
    }

    fn describe(self, path: &[Step]) -> String {
        match (self, path) {
            (_, []) => "the whole document".to_owned(),
            (Structure::Lines, [Step::Item(index) | Step::Gap(index)]) => format!("line {}", index + 1),
            _ => {
                let step = |step: &Step| match step {
                    Step::Key(key) => format!(".{key}"),
                    Step::Item(index) | Step::Gap(index) => format!("[{index}]"),
                };
                path.iter().map(step).collect::<String>().trim_start_matches('.').to_owned()
            }
        }
    }
}
