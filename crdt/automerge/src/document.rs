//! Computes a document's versions from the set of its changes.

use std::collections::{BTreeMap, BTreeSet};

use automerge::ActorId;
use automerge::legacy::OpId;
use vigil_crdt::control::{Authorship, DocumentHistory};
use vigil_model::Hash;

use crate::change::{Claim, operation, write};

/// One version of a document's text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Version {
    /// The hash of the change that created it, which covers all its ancestors.
    pub id: Hash,
    /// The versions that its author saw; none for the first.
    pub parents: Vec<Hash>,
    /// The text; empty if this version deletes the document.
    pub text: String,
    /// Who wrote it, and when.
    pub authorship: Authorship,
    /// The operation id by which a later change refers to this version.
    pub(crate) operation: OpId,
}

impl Version {
    /// Restores the version of an [`Edit`](crate::Edit) that was not stored as a change. Its parents need not exist any
    /// more.
    pub fn restore(id: Hash, parents: Vec<Hash>, depth: u64, text: String, authorship: Authorship) -> Version {
        Version { id, parents, text, authorship, operation: OpId::new(depth, &ActorId::from(&id.0[..])) }
    }

    /// Returns a number that is greater than that of each parent.
    pub fn depth(&self) -> u64 {
        self.operation.counter()
    }
}

/// The versions of a document, and its heads.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Document {
    versions: Vec<Version>,
    heads: Vec<Hash>,
    unread: usize,
}

impl Document {
    /// Builds the document from its changes, regardless of their order. They must be loaded.
    pub fn of(written: &DocumentHistory) -> Document {
        Document::default().with_changes(written)
    }

    /// Builds a document from its heads and only some of the versions that they supersede. It can be edited and take
    /// further changes, but a merge needs all versions.
    pub fn excerpt(heads: Vec<Version>, superseded: impl IntoIterator<Item = Version>) -> Document {
        let head_ids = heads.iter().map(|head| head.id).collect();
        let known = heads.into_iter().chain(superseded).map(|version| (version.id, version)).collect();
        Document::sorted(known, head_ids, 0)
    }

    /// Adds changes that the document has not had yet. They must be loaded.
    pub fn with_changes(self, added: &DocumentHistory) -> Document {
        let mut claims: Vec<(Authorship, &[u8], Claim<'_>)> =
            added.changes().filter_map(|(authorship, bytes)| Some((authorship, bytes, Claim::read(bytes)?))).collect();
        // Parents sort first: each has a lower counter, or the change is invalid.
        claims.sort_by_key(|(_, _, claim)| claim.counter);

        let mut known: BTreeMap<Hash, Version> =
            self.versions.into_iter().map(|version| (version.id, version)).collect();
        let mut heads: BTreeSet<Hash> = self.heads.into_iter().collect();
        let mut unread = self.unread + added.changes().count();
        for (authorship, bytes, claim) in claims {
            let Some(version) = version(&known, authorship, bytes, claim) else { continue };
            unread -= 1;
            for parent in &version.parents {
                heads.remove(parent);
            }
            heads.insert(version.id);
            known.insert(version.id, version);
        }
        Document::sorted(known, heads, unread)
    }

    fn sorted(known: BTreeMap<Hash, Version>, heads: BTreeSet<Hash>, unread: usize) -> Document {
        let mut versions: Vec<Version> = known.into_values().collect();
        versions.sort_by_key(Version::depth);
        Document { versions, heads: heads.into_iter().collect(), unread }
    }

    /// Adds a restored version. It must come after its parents.
    pub fn push(&mut self, version: Version) {
        if self.version(&version.id).is_some() {
            return;
        }
        self.heads.retain(|head| !version.parents.contains(head));
        self.heads.push(version.id);
        self.heads.sort_unstable();
        let order = |version: &Version| (version.depth(), version.id);
        let place = self.versions.partition_point(|known| order(known) < order(&version));
        self.versions.insert(place, version);
    }

    /// Replaces each text for which `full` returns one, since a stored text may be only a reference.
    pub fn expand(&mut self, mut full: impl FnMut(&Version) -> Option<String>) {
        for version in &mut self.versions {
            if let Some(text) = full(version) {
                version.text = text;
            }
        }
    }

    /// Returns all versions, each after its parents and otherwise ordered by hash.
    pub fn versions(&self) -> &[Version] {
        &self.versions
    }

    /// Returns the version with this id.
    pub fn version(&self, id: &Hash) -> Option<&Version> {
        self.versions.iter().find(|version| version.id == *id)
    }

    /// Returns the versions without successors, sorted by hash. An edit based on all of them resolves any conflict.
    pub fn heads(&self) -> &[Hash] {
        &self.heads
    }

    /// Returns the latest version, if there is only one head or all heads have the same text.
    pub fn current(&self) -> Option<&Version> {
        let mut latest = self.heads.iter().filter_map(|id| self.version(id));
        let first = latest.next()?;
        latest.all(|other| other.text == first.text).then_some(first)
    }

    /// Returns the heads if their texts differ because of concurrent edits; otherwise empty.
    pub fn conflict(&self) -> Vec<&Version> {
        match self.current() {
            Some(_) => Vec::new(),
            None => self.heads.iter().filter_map(|id| self.version(id)).collect(),
        }
    }

    /// Returns the version in force: the most recently enabled one that is known here, unless the document was disabled
    /// later.
    pub fn in_force(&self, written: &DocumentHistory) -> Option<&Version> {
        for (_, choice) in written.choices().rev() {
            let id = choice?;
            if let Some(version) = self.version(&id) {
                return Some(version);
            }
        }
        None
    }

    /// Returns the number of changes that are unreadable here or whose parents are missing.
    pub fn unread(&self) -> usize {
        self.unread
    }
}

/// Returns the version that a change creates, if it is a valid edit of known versions.
fn version(known: &BTreeMap<Hash, Version>, authorship: Authorship, bytes: &[u8], claim: Claim<'_>) -> Option<Version> {
    let seen = claim.parents.iter().map(|id| known.get(id)).collect::<Option<Vec<_>>>()?;
    let change = write(&seen, claim.actor, claim.text);
    (change.raw_bytes() == bytes).then(|| Version {
        id: Hash(change.hash().0),
        parents: claim.parents,
        text: claim.text.to_owned(),
        authorship,
        operation: operation(&change),
    })
}
