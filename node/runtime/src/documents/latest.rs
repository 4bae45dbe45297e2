//! The whole history of a document, and the small part of it that stays in memory.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::sync::Arc;

use vigil_crdt::control::{Authorship, Change};
use vigil_crdt_automerge::{Document, EditError, Structure, Version};
use vigil_documents::{Kind, Schema};
use vigil_model::Hash;

use super::parts;

/// Every version and activation of a document.
#[derive(Debug, Default)]
pub(crate) struct History {
    pub(crate) document: Document,
    /// Oldest first. `None` deactivates.
    pub(crate) activations: Vec<(Authorship, Option<Hash>)>,
    /// The version in force.
    pub(crate) active: Option<Hash>,
}

/// A version that is ready to be written.
#[derive(Debug)]
pub(crate) struct Revision {
    pub(super) parents: Vec<Hash>,
    pub(super) text: String,
    pub(super) change: Change,
    /// The pieces of a text that is too long for one change.
    pub(super) parts: Vec<Change>,
}

impl History {
    /// Returns the version that has `text` and replaces the versions `seen`, and what must be written to create it.
    /// That is nothing if the text is unchanged.
    pub(crate) fn revise(&self, id: &str, seen: &[Hash], text: &str) -> Result<(Hash, Option<Revision>), EditError> {
        let mut parts = Vec::new();
        let mut edit = self.document.edit(id, seen, text);
        if let Err(EditError::TooLong(_)) = edit {
            let split = parts::split(text);
            edit = self.document.edit(id, seen, &split.list);
            parts = split.parts;
        }
        match edit {
            Ok(edit) => {
                let revision = Revision { parents: seen.to_vec(), text: text.to_owned(), change: edit.change, parts };
                Ok((edit.version, Some(revision)))
            }
            Err(EditError::Unchanged) => {
                let has_text = |id: &&Hash| self.document.version(id).is_some_and(|version| version.text == text);
                Ok((*seen.iter().find(has_text).ok_or(EditError::Unchanged)?, None))
            }
            Err(error) => Err(error),
        }
    }

    /// Returns whether a version is what a node writes when it merges the version's parents.
    pub(super) fn is_automatic_merge(&self, kind: &Kind, version: &Version) -> bool {
        let mut parents = version.parents.clone();
        parents.sort_unstable();
        let texts: BTreeSet<&str> = parents.iter().filter_map(|id| Some(&*self.document.version(id)?.text)).collect();
        if texts.len() < 2 {
            return false;
        }
        let merged = self.document.merge(&parents, structure(kind));
        merged.is_some_and(|merged| merged.conflicts.is_empty() && merged.text == version.text)
    }
}

/// The current state of a document, without superseded versions.
#[derive(Clone, Debug)]
pub(crate) struct Latest {
    /// The versions without a successor, sorted by hash.
    pub(crate) heads: Vec<Version>,
    /// One entry for each different text among the heads, newest first and deletions last. Its text includes the
    /// edits of the other heads, as far as they do not contradict it.
    pub(crate) candidates: Vec<Version>,
    /// The parts in which the heads contradict each other.
    pub(crate) conflicts: Vec<String>,
    /// The version in force.
    pub(crate) active: Option<Version>,
    /// The newest text of a deleted document, which still describes it.
    pub(crate) text_before_deletion: String,
    pub(crate) title: String,
    /// The newest edit.
    pub(crate) edited: Authorship,
}

impl Latest {
    /// Returns `None` if the document has no version.
    pub(crate) fn of(kind: &Kind, history: &History) -> Option<Latest> {
        let document = &history.document;
        let edited = document.versions().iter().map(|version| version.authorship).max()?;
        let heads: Vec<Version> = document.heads().iter().filter_map(|id| document.version(id)).cloned().collect();

        let mut candidates = heads.clone();
        candidates.sort_by_key(|version| (version.text.is_empty(), Reverse(version.authorship)));
        let mut texts = BTreeSet::new();
        candidates.retain(|version| texts.insert(version.text.clone()));
        let conflicts = if candidates.len() > 1 { merge(kind, document, &mut candidates) } else { Vec::new() };

        let mut text_before_deletion = String::new();
        let mut described_by = &candidates.first()?.text;
        if described_by.is_empty() {
            let last = document.versions().iter().rfind(|version| !version.text.is_empty());
            text_before_deletion = last.map(|version| version.text.clone()).unwrap_or_default();
            described_by = &text_before_deletion;
        }
        let title = kind.title(described_by);
        let active = history.active.and_then(|id| document.version(&id)).cloned();
        Some(Latest { heads, candidates, conflicts, active, text_before_deletion, title, edited })
    }

    /// Applies activations, oldest first, without reading the history. One of a version that is not in memory is
    /// passed over, like one of a version that has not arrived.
    pub(super) fn with_choices(self: Arc<Self>, choices: impl DoubleEndedIterator<Item = Option<Hash>>) -> Arc<Latest> {
        let in_memory = |id: Hash| self.heads.iter().chain(&self.active).find(|version| version.id == id);
        let mut since_deactivation = choices.rev().map_while(|choice| choice);
        let active = since_deactivation.find_map(in_memory).cloned();
        if active == self.active {
            return self;
        }
        Arc::new(Latest { active, ..Latest::clone(&self) })
    }

    /// Returns the version that is shown.
    pub(crate) fn shown(&self) -> &Version {
        self.candidates.first().expect("a document with a version has a head")
    }

    /// Returns the latest version, unless the heads differ.
    pub(crate) fn current(&self) -> Option<&Version> {
        if self.candidates.len() == 1 { self.heads.first() } else { None }
    }

    pub(crate) fn is_deleted(&self) -> bool {
        self.shown().text.is_empty()
    }

    /// Returns whether the heads differ without contradicting each other, so that the shown text can replace them.
    pub(super) fn is_mergeable(&self) -> bool {
        self.candidates.len() > 1 && self.conflicts.is_empty()
    }

    pub(crate) fn base(&self) -> Vec<Hash> {
        self.heads.iter().map(|version| version.id).collect()
    }
}

fn structure(kind: &Kind) -> Structure {
    match kind.schema {
        Schema::Object { .. } => Structure::Json,
        Schema::Text { .. } => Structure::Lines,
    }
}

/// Merges the other heads into the text of each candidate, and returns the conflicts.
fn merge(kind: &Kind, document: &Document, candidates: &mut [Version]) -> Vec<String> {
    let whole_document = || vec!["the whole document".to_owned()];
    // Two different merges of the same versions, as by two releases, could be merged back and forth forever.
    let merges: Vec<&Vec<Hash>> = candidates.iter().map(|it| &it.parents).filter(|it| it.len() > 1).collect();
    if merges.iter().collect::<BTreeSet<_>>().len() < merges.len() {
        return whole_document();
    }
    let mut merge = document.merger(structure(kind));
    // The heads are sorted by hash, so that every node writes the same merge.
    let Some(merged) = merge(document.heads()) else { return whole_document() };
    if merged.conflicts.is_empty() {
        if kind.text_to_store(&kind.content(&merged.text)).is_err() {
            return whole_document();
        }
        candidates.iter_mut().for_each(|candidate| candidate.text.clone_from(&merged.text));
        return Vec::new();
    }
    for candidate in candidates {
        let mut order = document.heads().to_vec();
        order.sort_by_key(|id| *id != candidate.id);
        if let Some(preferring) = merge(&order) {
            candidate.text = preferring.text;
        }
    }
    merged.conflicts
}

#[cfg(test)]
mod tests {
    use vigil_documents::kinds::rules::KIND;
    use vigil_model::{NodeId, Timestamp};

    use super::*;

    #[test]
    fn activations_apply_without_the_history() {
        let authorship = Authorship { at: Timestamp(0), by: NodeId([1; 32]) };
        let mut history = History::default();
        let old = history.document.add("d", &[], "title: old", authorship).expect("it has no parents");
        let new = history.document.add("d", &[old], "title: new", authorship).expect("the parent is known");
        history.active = Some(old);
        let latest = Arc::new(Latest::of(&KIND, &history).expect("it has a version"));
        let active = |choice| latest.clone().with_choices([Some(old), choice].into_iter()).active.clone();
        assert_eq!(active(None), None);
        assert_eq!(active(Some(new)).map(|version| version.id), Some(new));
        assert_eq!(active(Some(Hash([7; 32]))).map(|version| version.id), Some(old));
    }
}
