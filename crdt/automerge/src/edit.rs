//! Creates edits deterministically, so that every node produces the same change.

use std::collections::BTreeSet;

use automerge::ActorId;
use vigil_crdt::control::Change;
use vigil_model::Hash;
use vigil_model::limits::DOCUMENT_BYTES_MAX;

use crate::change::{operation, write};
use crate::{Document, Version};

const ACTOR_DOMAIN: &str = "vigil document edit v1";

/// An edit, ready for a control record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Edit {
    /// The version that it creates.
    pub version: Hash,
    /// See [`Version::depth`].
    pub depth: u64,
    /// The change to store.
    pub change: Change,
}

/// Why an edit cannot be made.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum EditError {
    /// It is based on a version that is unknown here.
    #[error("unknown version {0}; see the document's history")]
    Unknown(Hash),
    /// Too long for a control record.
    #[error("the change is {0} bytes and the limit is {DOCUMENT_BYTES_MAX}; shorten it")]
    TooLong(usize),
    /// The text equals that of the edited version.
    #[error("the text is unchanged")]
    Unchanged,
}

impl Document {
    /// Creates an edit that sets the document `name` to `text`, based on the versions `seen` (none for a new document).
    pub fn edit(&self, name: &str, seen: &[Hash], text: &str) -> Result<Edit, EditError> {
        let seen = latest(self, seen)?;
        if matches!(seen[..], [version] if version.text == text) {
            return Err(EditError::Unchanged);
        }
        let change = write(&seen, actor(name, &seen, text), text);
        let bytes = change.raw_bytes();
        if bytes.len() > DOCUMENT_BYTES_MAX {
            return Err(EditError::TooLong(bytes.len()));
        }
        Ok(Edit {
            version: Hash(change.hash().0),
            depth: operation(&change).counter(),
            change: Change { document: name.to_owned(), bytes: bytes.into() },
        })
    }
}

/// Returns the `seen` versions sorted by hash, without those that are ancestors of others.
fn latest<'d>(document: &'d Document, seen: &[Hash]) -> Result<Vec<&'d Version>, EditError> {
    let find = |id: &Hash| document.version(id).ok_or(EditError::Unknown(*id));
    let mut waiting = seen.iter().map(find).collect::<Result<Vec<_>, _>>()?;
    let mut latest = waiting.clone();
    let mut replaced = BTreeSet::new();
    while let Some(version) = waiting.pop() {
        let parents = version.parents.iter().filter(|id| replaced.insert(**id));
        waiting.extend(parents.filter_map(|id| document.version(id)));
    }
    latest.retain(|version| !replaced.contains(&version.id));
    latest.sort_unstable_by_key(|version| version.id);
    latest.dedup();
    Ok(latest)
}

/// Derives the actor from the content, so that identical edits have the same actor.
fn actor(document: &str, seen: &[&Version], text: &str) -> ActorId {
    let mut input = document.as_bytes().to_vec();
    input.push(0);
    input.extend_from_slice(&(seen.len() as u64).to_le_bytes());
    seen.iter().for_each(|version| input.extend_from_slice(&version.id.0));
    input.extend_from_slice(text.as_bytes());
    let hash = Hash::of(ACTOR_DOMAIN, &input);
    ActorId::from(hash.0.first_chunk::<16>().expect("a hash has 32 bytes"))
}
