//! Reads and writes the documents that are kept in the erasable store: those of one user, or those that all share.
//!
//! That store keeps the latest value of each topic. Each version is therefore a topic of its own, so that edits on
//! disconnected sites do not replace each other. The topic is `secret-KIND.TAG.RANDOM`: the report on an account shows
//! administrators the value of every topic without that prefix. The tag is random too, and the same for the versions
//! of a document, so that they can be deleted without being read. The control log shows the topic, but not the id.

mod activation;
mod catalog;
mod quota;
mod topics;
mod unreadable;

use std::cell::Cell;
use std::collections::BTreeMap;
use std::sync::Arc;

use data_encoding::HEXLOWER;
use parking_lot::Mutex;
use vigil_accounts::{PersonId, personal};
use vigil_backend::{AccountStore, ClusterFailure, Collection, FailureKind, fail};
use vigil_crdt::control::{Authorship, Choice};
use vigil_documents::{Kind, Storage, kinds};

use self::catalog::{Catalog, StoredVersion, ToChoose, Versions, tag_of};
use self::topics::TopicLocations;
use self::unreadable::Unreadable;
use super::{History, Listing, Revision};
use crate::base::clock::{self, Instant};
use crate::base::cluster::members::Members;

/// Versions that are kept of a shared document. Edits can be merged while their common ancestor is among them.
const SHARED_VERSIONS_MAX: usize = 100;
/// Versions that are kept of a personal document. Every request reads all that its user has.
const PERSONAL_VERSIONS_MAX: usize = 10;

/// A topic with its new value; `None` removes it.
pub(super) type Entry = (String, Option<Vec<u8>>);

/// The erasable documents of all kinds and users.
pub(crate) struct ErasableStore {
    accounts: Arc<dyn AccountStore>,
    members: Arc<Members>,
    /// By kind. Personal documents are not here: they are decrypted only for a request of their owner.
    shared: BTreeMap<&'static str, Mutex<Catalog>>,
    /// By kind, for the shared documents.
    shared_topics: Mutex<BTreeMap<&'static str, TopicLocations>>,
    unreadable: Mutex<BTreeMap<(&'static str, Option<PersonId>), Unreadable>>,
}

/// The versions of one collection in the store.
struct CollectionVersions<'a> {
    store: &'a ErasableStore,
    collection: Collection,
    has_failed: Cell<bool>,
}

impl Versions for CollectionVersions<'_> {
    fn topics(&self) -> Vec<String> {
        self.store.topics(self.collection)
    }

    fn read(&self, topic: &str) -> Option<StoredVersion> {
        let Ok(value) = self.store.accounts.read(owner(self.collection), topic) else {
            self.has_failed.set(true);
            return None;
        };
        serde_json::from_slice(&value?).ok()
    }
}

impl ErasableStore {
    pub(crate) fn new(accounts: Arc<dyn AccountStore>, members: Arc<Members>) -> ErasableStore {
        let shared = kinds::ALL.iter().filter(|kind| kind.storage == Storage::Erasable);
        let shared = shared.map(|kind| (kind.name, Mutex::default())).collect();
        ErasableStore { accounts, members, shared, shared_topics: Mutex::default(), unreadable: Mutex::default() }
    }

    /// Returns the sorted topics of all versions that are neither removed nor erased.
    pub(super) fn topics(&self, collection: Collection) -> Vec<String> {
        if self.members.is_restricted() && !kinds::reaches_restricted_members(collection.kind) {
            return Vec::new();
        }
        let owner = owner(collection);
        let mut shared_topics = self.shared_topics.lock();
        let mut for_this_request = TopicLocations::default();
        let locations = match collection.owner {
            None => shared_topics.entry(collection.kind.name).or_default(),
            Some(_) => &mut for_this_request,
        };
        let control = self.members.snapshot();
        locations.update(&control.documents().of_kind(personal::kind_of(owner)), owner, &topic_prefix(collection.kind));
        let current = locations.events().filter(|(_, event)| !control.erasures().contains(event));
        current.map(|(topic, _)| topic.to_owned()).collect()
    }

    /// Returns the current state of all documents. It may block.
    pub(super) fn listing(&self, collection: Collection) -> Listing {
        self.with_catalog(collection, |catalog, versions| catalog.listing(collection.kind, versions))
    }

    /// Returns the shared documents of a kind, and whether all their versions were readable. It may block.
    pub(crate) fn shared_listing(&self, kind: &'static Kind) -> (Listing, bool) {
        self.with_versions(Collection { kind, owner: None }, |catalog, versions| {
            let listing = catalog.listing(kind, versions);
            (listing, !versions.has_failed.get())
        })
    }

    /// Reads the versions of a document; there are none for an unknown id. It may block.
    pub(super) fn history(&self, collection: Collection, id: &str) -> History {
        self.with_catalog(collection, |catalog, versions| catalog.history(id, versions))
    }

    /// Returns the entries that add these versions, and that remove the oldest of their documents. It may block.
    pub(super) fn to_save(
        &self,
        collection: Collection,
        revisions: Vec<Revision>,
    ) -> Result<Vec<Entry>, ClusterFailure> {
        let now = clock::now();
        let prefix = topic_prefix(collection.kind);
        let mut versions_max = SHARED_VERSIONS_MAX;
        if let Some(owner) = collection.owner {
            versions_max = PERSONAL_VERSIONS_MAX;
            let pointers = self.members.snapshot().documents().of_kind(personal::KIND);
            let topics = personal::topics_starting_with(&pointers, owner, &prefix);
            let saves = topics.filter_map(|topic| topic.versions().map(|pointer| pointer.order).min());
            quota::check(collection.kind, saves, revisions.len(), now)?;
        }
        let authorship = Authorship { at: now, by: self.members.me() };
        self.with_catalog(collection, |catalog, versions| {
            let mut entries = Vec::new();
            for revision in revisions {
                let id = &revision.change.document;
                let tag = match catalog.topics_of(id).first() {
                    Some(topic) => tag_of(topic).to_owned(),
                    None => random_name()?,
                };
                let dropped = catalog.to_drop(id, &revision.parents, versions_max, versions);
                let value = serde_json::to_vec(&StoredVersion::new(revision, authorship)).map_err(internal)?;
                // The new version comes first, in case a crash separates the records.
                entries.push((format!("{prefix}{tag}.{}", random_name()?), Some(value)));
                entries.extend(dropped.into_iter().map(|topic| (topic, None)));
            }
            Ok(entries)
        })
    }

    /// Returns the entries that activate or deactivate shared documents. It may block.
    pub(super) fn to_choose(&self, kind: &'static Kind, choices: &[Choice]) -> Result<Vec<Entry>, ClusterFailure> {
        let authorship = Authorship { at: clock::now(), by: self.members.me() };
        self.with_catalog(Collection { kind, owner: None }, |catalog, versions| {
            let mut entries = Vec::new();
            for choice in choices {
                let gone = || super::service::unknown(kind, &choice.document);
                let (stored, dropped) = match catalog.to_choose(choice, authorship, versions) {
                    ToChoose::Nothing => continue,
                    ToChoose::Gone => return Err(gone()),
                    ToChoose::Write { activation, dropped } => (activation, dropped),
                };
                let tag = tag_of(catalog.topics_of(&choice.document).first().ok_or_else(gone)?);
                let topic = format!("{}{tag}.{}{}", topic_prefix(kind), activation::TOPIC_MARK, random_name()?);
                entries.push((topic, Some(serde_json::to_vec(&stored).map_err(internal)?)));
                entries.extend(dropped.into_iter().map(|topic| (topic, None)));
            }
            Ok(entries)
        })
    }

    /// Finds what must be removed to delete a document; `None` for an unknown id. It may block.
    pub(super) fn to_delete(&self, collection: Collection, id: &str) -> Option<Vec<String>> {
        self.with_catalog(collection, |catalog, _| catalog.to_delete(id))
    }

    /// Writes entries. The store's next sweep erases the events of the removed ones.
    pub(super) async fn write(&self, collection: Collection, entries: Vec<Entry>) -> Result<(), ClusterFailure> {
        self.accounts.write(owner(collection), entries).await
    }

    fn with_catalog<T>(&self, collection: Collection, work: impl FnOnce(&mut Catalog, &dyn Versions) -> T) -> T {
        self.with_versions(collection, |catalog, versions| work(catalog, versions))
    }

    fn with_versions<T>(
        &self,
        collection: Collection,
        work: impl FnOnce(&mut Catalog, &CollectionVersions<'_>) -> T,
    ) -> T {
        let versions = CollectionVersions { store: self, collection, has_failed: Cell::new(false) };
        let for_this_request = Mutex::default();
        let mut catalog = self.shared.get(collection.kind.name).unwrap_or(&for_this_request).lock();
        catalog.update(&versions);
        let result = work(&mut catalog, &versions);
        self.note_readability(collection, versions.has_failed.get());
        result
    }

    fn note_readability(&self, collection: Collection, has_failed: bool) {
        let key = (collection.kind.name, collection.owner);
        let mut unreadable = self.unreadable.lock();
        if !has_failed {
            unreadable.remove(&key);
            return;
        }
        let now = Instant::now();
        if unreadable.entry(key).or_insert(Unreadable::Since(now)).is_to_report(now) {
            tracing::warn!(
                kind = collection.kind.name,
                "versions of documents are skipped, because this node lacks them or their key; see: vigil peers"
            );
        }
    }
}

fn owner(collection: Collection) -> PersonId {
    collection.owner.unwrap_or(personal::CLUSTER)
}

pub(crate) fn topic_prefix(kind: &Kind) -> String {
    format!("secret-{}.", kind.singular)
}

fn random_name() -> Result<String, ClusterFailure> {
    Ok(HEXLOWER.encode(&vigil_encryption::random::<8>().map_err(internal)?))
}

fn internal(error: impl std::error::Error) -> ClusterFailure {
    fail(FailureKind::Internal, "internal", &error.to_string(), "try again")
}
