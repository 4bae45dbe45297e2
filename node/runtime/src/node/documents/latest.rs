//! The whole history of a document, and the small part of it that stays in memory.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use vigil_crdt::control::{Authorship, Change, DocumentHistory};
use vigil_crdt_automerge::{Document, EditError, Structure, Version};
use vigil_documents::{Kind, Schema};
use vigil_model::{Hash, Timestamp};
use vigil_watch::Activation;

use super::{crash_guard, parts};

/// The versions and activations of a document: all of them, or only a [`Latest::excerpt`].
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
    pub(super) version: Hash,
    pub(super) parents: Vec<Hash>,
    pub(super) depth: u64,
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
                let revision = Revision {
                    version: edit.version,
                    parents: seen.to_vec(),
                    depth: edit.depth,
                    text: text.to_owned(),
                    change: edit.change,
                    parts,
                };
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
#[derive(Clone, Debug, PartialEq, Eq)]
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
    /// When it was last activated. For an erasable document, since when it has been active without a break.
    pub(crate) activated: Option<Timestamp>,
    /// How it has come to be active.
    pub(crate) activation: Option<Activation>,
    /// How often it was activated or deactivated.
    pub(crate) choices: u64,
    /// If a head is a deletion: the newest version with a text, which still describes the document.
    before_deletion: Option<Version>,
    /// Whether some changes lack their parents, which may still arrive, or are invalid.
    pub(super) has_unread_changes: bool,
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

        let mut before_deletion = None;
        if heads.iter().any(|head| head.text.is_empty()) {
            before_deletion = document.versions().iter().rfind(|version| !version.text.is_empty()).cloned();
        }
        let active = history.active.and_then(|id| document.version(&id)).cloned();
        let activated = active.as_ref().and(history.activations.last()).map(|(authorship, _)| authorship.at);
        let has_unread_changes = document.unread() > 0;
        let mut latest = Latest {
            heads,
            candidates,
            conflicts,
            active,
            activated,
            activation: None,
            choices: 0,
            before_deletion,
            has_unread_changes,
            title: String::new(),
            edited,
        };
        latest.count_choices(history.activations.iter().copied());
        let text = latest.describing_text();
        latest.title = crash_guard::read("title", text, || kind.title(text)).unwrap_or_default();
        Some(latest)
    }

    /// Takes all activations and deactivations, oldest first. An excerpt has only the last ones.
    pub(super) fn count_choices(&mut self, choices: impl Iterator<Item = (Authorship, Option<Hash>)>) {
        let choices = Vec::from_iter(choices.map(|(authorship, version)| (authorship.at, version.is_some())));
        self.choices = choices.len() as u64;
        self.activation = Activation::after(choices);
    }

    /// Like [`Latest::of`]. Any member may have written the texts, and a panic while merging one document must not hide
    /// the others.
    pub(super) fn of_untrusted(kind: &Kind, history: &History) -> Option<Latest> {
        let latest = catch_unwind(AssertUnwindSafe(|| Latest::of(kind, history)));
        latest.inspect_err(|_| tracing::error!(kind = kind.name, "a malformed document is left out")).ok()?
    }

    /// Returns the versions that are in memory. They are enough for an edit of the heads, and for the state after it.
    pub(crate) fn excerpt(&self) -> History {
        let superseded = self.active.iter().chain(&self.before_deletion).cloned();
        History {
            document: Document::excerpt(self.heads.clone(), superseded),
            activations: Vec::new(),
            active: self.active.as_ref().map(|version| version.id),
        }
    }

    /// Returns the shown text, or the last one of a deleted document.
    pub(crate) fn describing_text(&self) -> &str {
        match &self.before_deletion {
            Some(version) if self.is_deleted() => &version.text,
            _ => &self.shown().text,
        }
    }

    /// Applies activations, oldest first, without reading the history. One of a version that is not in memory is
    /// passed over, like one of a version that has not arrived.
    pub(super) fn with_choices(self: Arc<Self>, written: &DocumentHistory) -> Arc<Latest> {
        let in_memory = |id: Hash| self.heads.iter().chain(&self.active).find(|version| version.id == id);
        let mut since_deactivation = written.choices().rev().map_while(|(_, version)| version);
        let active = since_deactivation.find_map(in_memory).cloned();
        if active == self.active {
            return self;
        }
        let mut latest = Latest { active, ..Latest::clone(&self) };
        latest.count_choices(written.choices());
        Arc::new(latest)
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
        let is_usable = |text: &str| kind.check_usable(text).is_ok();
        let is_invalid = || {
            let breaks_it = !is_usable(&merged.text) && candidates.iter().all(|candidate| is_usable(&candidate.text));
            breaks_it || kind.text_to_store(&kind.content(&merged.text)).is_err()
        };
        if crash_guard::read("merge", &merged.text, is_invalid).unwrap_or(true) {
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
impl Latest {
    /// Returns the state of a document with one version.
    pub(crate) fn of_text(kind: &Kind, text: &str) -> Latest {
        let authorship = Authorship { at: vigil_model::Timestamp(0), by: vigil_model::NodeId([1; 32]) };
        let mut history = History::default();
        history.document.push(Version::restore(Hash([1; 32]), Vec::new(), 1, text.to_owned(), authorship));
        Latest::of(kind, &history).expect("it has a version")
    }
}
