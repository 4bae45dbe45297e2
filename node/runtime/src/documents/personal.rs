//! Reads and writes the documents that are kept in the erasable store of personal data.
//!
//! That store keeps the latest value of each topic. Each version is therefore a topic of its own, so that edits on
//! disconnected sites do not replace each other. The topic is `secret-KIND.RANDOM`: the report on an account shows
//! administrators the value of every topic without that prefix. The control log shows the kind, but not the id.

use std::collections::BTreeMap;
use std::sync::Arc;

use data_encoding::HEXLOWER;
use serde::{Deserialize, Serialize};
use vigil_accounts::{PersonId, personal};
use vigil_backend::{AccountStore, ClusterFailure, FailureKind, fail};
use vigil_crdt::control::Authorship;
use vigil_documents::Kind;
use vigil_model::{Hash, NodeId, Timestamp};

use super::{History, Revision};
use crate::membership::identity;
use crate::membership::members::Members;
use crate::os::clock;

/// Versions of one user's documents of one kind. Every request reads them all.
const VERSIONS_MAX: usize = 2_000;
/// Versions that one user may ever save of one kind. Each leaves a pointer in the control log, even when it is deleted.
const SAVES_MAX: usize = 10_000;

/// The value of a topic: one version.
#[derive(Serialize, Deserialize)]
struct StoredVersion {
    id: String,
    parents: Vec<String>,
    text: String,
    /// Nanoseconds since 1970.
    at: i64,
    /// The key of the node.
    by: String,
}

/// The personal documents of all users.
pub(super) struct PersonalStore {
    accounts: Arc<dyn AccountStore>,
    members: Arc<Members>,
}

impl PersonalStore {
    pub(super) fn new(accounts: Arc<dyn AccountStore>, members: Arc<Members>) -> PersonalStore {
        PersonalStore { accounts, members }
    }

    /// Returns the topics of all versions.
    pub(super) fn topics(&self, kind: &Kind, owner: PersonId) -> Vec<String> {
        let prefix = topic_prefix(kind);
        self.accounts.topics(owner).into_iter().filter(|topic| topic.starts_with(&prefix)).collect()
    }

    /// Returns how many versions a user has ever saved, including deleted ones.
    fn saves(&self, kind: &Kind, owner: PersonId) -> usize {
        let prefix = topic_prefix(kind);
        let pointers = self.members.snapshot().documents().of_kind(personal::KIND);
        personal::topics(&pointers).filter(|topic| topic.owner == owner && topic.name.starts_with(&prefix)).count()
    }

    /// Returns the versions that this node can read, with their topics.
    fn versions(&self, kind: &Kind, owner: PersonId) -> Vec<(String, StoredVersion)> {
        let mut versions = Vec::new();
        for topic in self.topics(kind, owner) {
            let value = self.accounts.read(owner, &topic).unwrap_or_else(|failure| {
                tracing::warn!(topic, why = failure.message, "an unreadable version of a personal document is skipped");
                None
            });
            versions.extend(value.and_then(|json| serde_json::from_slice(&json).ok()).map(|it| (topic, it)));
        }
        versions
    }

    /// Reads all documents of a user. It may block.
    pub(super) fn histories(&self, kind: &Kind, owner: PersonId) -> BTreeMap<String, History> {
        let mut waiting: Vec<StoredVersion> = self.versions(kind, owner).into_iter().map(|(_, it)| it).collect();
        waiting.sort_by_key(|version| version.at);
        let mut histories = BTreeMap::new();
        // With a wrong clock, a version sorts before its parent and needs another round.
        loop {
            let before = waiting.len();
            waiting.retain(|version| add(&mut histories, version, version.parents()).is_none());
            if waiting.len() == before {
                break;
            }
        }
        // These were edited on one site while the document was deleted on another. The edit survives.
        for version in &waiting {
            if add(&mut histories, version, version.parents()).is_none() {
                add(&mut histories, version, Vec::new());
            }
        }
        histories
    }

    pub(super) async fn write(
        &self,
        kind: &Kind,
        owner: PersonId,
        revisions: Vec<Revision>,
    ) -> Result<(), ClusterFailure> {
        check_saves(kind, self.saves(kind, owner), revisions.len())?;
        if self.topics(kind, owner).len() + revisions.len() > VERSIONS_MAX {
            let message = format!("your {} would have more than {VERSIONS_MAX} versions", kind.name);
            return Err(fail(FailureKind::Conflict, "too_many", &message, "delete one first"));
        }
        let internal = |why: String| fail(FailureKind::Internal, "internal", &why, "try again");
        let mut entries = Vec::new();
        for revision in revisions {
            let version = StoredVersion {
                id: revision.change.document,
                parents: revision.parents.iter().map(Hash::to_hex).collect(),
                text: revision.text,
                at: clock::now().0,
                by: Hash(self.members.me().0).to_hex(),
            };
            let random = identity::random::<12>().map_err(|error| internal(error.to_string()))?;
            let value = serde_json::to_vec(&version).map_err(|error| internal(error.to_string()))?;
            entries.push((topic_prefix(kind) + &HEXLOWER.encode(&random), Some(value)));
        }
        self.accounts.write(owner, entries).await
    }

    /// Returns the topics that hold the versions of one document. It may block.
    pub(super) fn topics_of(&self, kind: &Kind, owner: PersonId, id: &str) -> Vec<String> {
        let versions = self.versions(kind, owner).into_iter();
        versions.filter(|(_, version)| version.id == id).map(|(topic, _)| topic).collect()
    }

    /// Removes versions. The store's next sweep erases their events.
    pub(super) async fn remove(&self, owner: PersonId, topics: Vec<String>) -> Result<(), ClusterFailure> {
        self.accounts.write(owner, topics.into_iter().map(|topic| (topic, None)).collect()).await
    }
}

impl StoredVersion {
    fn parents(&self) -> Vec<Hash> {
        self.parents.iter().filter_map(|parent| Hash::from_hex(parent)).collect()
    }
}

fn topic_prefix(kind: &Kind) -> String {
    format!("secret-{}.", kind.singular)
}

/// Refuses `added` versions from a user who has `saved` too many.
fn check_saves(kind: &Kind, saved: usize, added: usize) -> Result<(), ClusterFailure> {
    if added == 0 || saved + added <= SAVES_MAX {
        return Ok(());
    }
    let message = format!("an account may save {} at most {SAVES_MAX} times, including deleted ones", kind.name);
    Err(fail(FailureKind::Conflict, "too_many", &message, "nothing was saved; you can still read and delete them"))
}

/// Adds a version to its document. Returns `None` if a parent is missing.
fn add(histories: &mut BTreeMap<String, History>, version: &StoredVersion, parents: Vec<Hash>) -> Option<Hash> {
    let authorship = Authorship { at: Timestamp(version.at), by: NodeId(Hash::from_hex(&version.by)?.0) };
    let history = histories.entry(version.id.clone()).or_default();
    history.document.add(&version.id, &parents, &version.text, authorship).ok()
}
