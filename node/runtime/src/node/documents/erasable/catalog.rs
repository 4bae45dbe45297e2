//! Sorts the topics of a collection into documents, and decides which of them a save or a deletion removes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use vigil_crdt::control::{Authorship, Choice};
use vigil_crdt_automerge::Version;
use vigil_documents::Kind;
use vigil_model::{Hash, NodeId, Timestamp};

use super::activation::{ACTIVATIONS_MAX, Activation, Stamp, is_activation};
use crate::node::documents::{History, Latest, Listing, Revision};

/// Followed by its tag, this is the id of a document of which no version is readable. It can only be deleted.
const UNREADABLE_ID: &str = "unreadable-";

/// The stored versions of one collection.
pub(super) trait Versions {
    /// Returns their topics, sorted.
    fn topics(&self) -> Vec<String>;

    /// Returns `None` if this node cannot read the version, which may change.
    fn read(&self, topic: &str) -> Option<StoredVersion>;
}

/// The value of a topic: one version. It states its own hash and depth, which thus do not depend on its parents still
/// being there.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct StoredVersion {
    id: String,
    version: String,
    parents: Vec<String>,
    depth: u64,
    text: String,
    /// Nanoseconds since 1970.
    at: i64,
    /// The key of the node.
    by: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    activation: Option<Stamp>,
}

impl StoredVersion {
    pub(super) fn new(revision: Revision, authorship: Authorship) -> StoredVersion {
        StoredVersion {
            id: revision.change.document,
            version: revision.version.to_hex(),
            parents: revision.parents.iter().map(Hash::to_hex).collect(),
            depth: revision.depth,
            text: revision.text,
            at: authorship.at.0,
            by: Hash(authorship.by.0).to_hex(),
            activation: None,
        }
    }

    fn activating(id: &str, version: &Version, stamp: Stamp) -> StoredVersion {
        StoredVersion {
            id: id.to_owned(),
            version: version.id.to_hex(),
            parents: version.parents.iter().map(Hash::to_hex).collect(),
            depth: version.depth(),
            text: version.text.clone(),
            at: version.authorship.at.0,
            by: Hash(version.authorship.by.0).to_hex(),
            activation: Some(stamp),
        }
    }

    fn into_version(self) -> Option<Version> {
        let parents = self.parents.iter().map(|parent| Hash::from_hex(parent)).collect::<Option<_>>()?;
        let authorship = Authorship { at: Timestamp(self.at), by: NodeId(Hash::from_hex(&self.by)?.0) };
        Some(Version::restore(Hash::from_hex(&self.version)?, parents, self.depth, self.text, authorship))
    }
}

/// What must be written to put a choice in force.
pub(super) enum ToChoose {
    /// It is in force already.
    Nothing,
    /// The document or the version has been deleted in the meantime.
    Gone,
    Write {
        activation: Box<StoredVersion>,
        dropped: Vec<String>,
    },
}

/// The documents of one collection.
#[derive(Default)]
pub(super) struct Catalog {
    /// The id that each tag stands for. A document that was created on two sites at once has two tags.
    ids: BTreeMap<String, String>,
    /// By id.
    topics: BTreeMap<String, Vec<String>>,
    /// The ids that stand in for tags without a readable version.
    unreadable: BTreeSet<String>,
    /// By id: a state, and the topics that it was read from.
    states: BTreeMap<String, (Arc<Latest>, Vec<String>)>,
}

impl Catalog {
    /// Takes in the present topics. It reads one version for each new tag.
    pub(super) fn update(&mut self, versions: &dyn Versions) {
        let mut known_ids = std::mem::take(&mut self.ids);
        self.topics.clear();
        self.unreadable.clear();
        for topics in versions.topics().chunk_by(|one, next| tag_of(one) == tag_of(next)) {
            let tag = tag_of(&topics[0]);
            let read_id = || topics.iter().find_map(|topic| versions.read(topic)).map(|version| version.id);
            let id = if let Some(id) = known_ids.remove(tag).or_else(read_id) {
                self.ids.insert(tag.to_owned(), id.clone());
                id
            } else {
                let stand_in = format!("{UNREADABLE_ID}{tag}");
                self.unreadable.insert(stand_in.clone());
                stand_in
            };
            self.topics.entry(id).or_default().extend_from_slice(topics);
        }
        self.states.retain(|id, (_, read_from)| self.topics.get(id) == Some(read_from));
    }

    pub(super) fn topics_of(&self, id: &str) -> &[String] {
        self.topics.get(id).map_or(&[], Vec::as_slice)
    }

    /// Returns the current state of all documents. It reads those that have changed or were not wholly readable.
    pub(super) fn listing(&mut self, kind: &Kind, versions: &dyn Versions) -> Listing {
        let mut listing = BTreeMap::new();
        for (id, topics) in self.topics.iter().filter(|(id, _)| !self.unreadable.contains(*id)) {
            if let Some((latest, _)) = self.states.get(id) {
                listing.insert(id.clone(), latest.clone());
                continue;
            }
            let readable = read_oldest_first(topics, versions);
            let activations = read_activations(topics, versions);
            let is_whole = readable.len() + activations.len() == topics.len();
            let Some(mut latest) = Latest::of_untrusted(kind, &history_of(readable, &activations)) else { continue };
            // The history may have dropped the version in force.
            latest.active = in_force(&activations).cloned();
            let unbroken = activations.iter().rev().take_while(|activation| activation.version.is_some());
            latest.activated = unbroken.last().map(|activation| activation.authorship.at);
            let latest = Arc::new(latest);
            if is_whole {
                self.states.insert(id.clone(), (latest.clone(), topics.clone()));
            }
            listing.insert(id.clone(), latest);
        }
        Arc::new(listing)
    }

    pub(super) fn history(&self, id: &str, versions: &dyn Versions) -> History {
        let topics = self.topics_of(id);
        history_of(read_oldest_first(topics, versions), &read_activations(topics, versions))
    }

    pub(super) fn to_choose(&self, choice: &Choice, authorship: Authorship, versions: &dyn Versions) -> ToChoose {
        let topics = self.topics_of(&choice.document);
        let activations = read_activations(topics, versions);
        let knows_all = activations.len() == topics.iter().filter(|topic| is_activation(topic)).count();
        if knows_all && in_force(&activations).map(|version| version.id) == choice.version {
            return ToChoose::Nothing;
        }
        let history = history_of(read_oldest_first(topics, versions), &activations);
        let no_version = Version::restore(Hash::ZERO, Vec::new(), 0, String::new(), authorship);
        let Some(version) = choice.version.map_or(Some(&no_version), |id| history.document.version(&id)) else {
            return ToChoose::Gone;
        };
        let stamp = Stamp::after(activations.last(), authorship);
        let excess = (activations.len() + 1).saturating_sub(ACTIVATIONS_MAX);
        ToChoose::Write {
            activation: Box::new(StoredVersion::activating(&choice.document, version, stamp)),
            dropped: activations.into_iter().take(excess).map(|activation| activation.topic).collect(),
        }
    }

    /// Returns the topics to remove so that a document has at most `versions_max` after an edit of `parents`.
    pub(super) fn to_drop(
        &self,
        id: &str,
        parents: &[Hash],
        versions_max: usize,
        versions: &dyn Versions,
    ) -> Vec<String> {
        let topics = self.topics_of(id);
        let stored = topics.iter().filter(|topic| !is_activation(topic)).count();
        let excess = (stored + 1).saturating_sub(versions_max);
        if excess == 0 {
            return Vec::new();
        }
        let readable = read_oldest_first(topics, versions);
        // Once readable, a version whose successor was dropped would look like a concurrent edit.
        if readable.len() < stored {
            return Vec::new();
        }
        // An edit that has just arrived from another site may be the oldest.
        let superseded: BTreeSet<&Hash> =
            readable.iter().flat_map(|(_, version)| &version.parents).chain(parents).collect();
        let droppable = readable.iter().filter(|(_, version)| superseded.contains(&version.id));
        droppable.take(excess).map(|(topic, _)| (*topic).clone()).collect()
    }

    /// Returns all versions of a document, readable or not; `None` for an unknown id.
    pub(super) fn to_delete(&self, id: &str) -> Option<Vec<String>> {
        self.topics.get(id).cloned()
    }
}

/// Returns the part of a topic that the versions of a document share.
pub(super) fn tag_of(topic: &str) -> &str {
    topic.split('.').nth(1).unwrap_or_default()
}

/// Returns the readable versions with their topics, each after its parents.
fn read_oldest_first<'t>(topics: &'t [String], versions: &dyn Versions) -> Vec<(&'t String, Version)> {
    let read = |topic: &'t String| Some((topic, versions.read(topic)?.into_version()?));
    let mut readable: Vec<_> = topics.iter().filter(|topic| !is_activation(topic)).filter_map(read).collect();
    readable.sort_by_key(|(_, version)| (version.depth(), version.id));
    readable
}

/// Returns the readable activations; the last one counts.
fn read_activations(topics: &[String], versions: &dyn Versions) -> Vec<Activation> {
    let read = |topic: &String| {
        let mut stored = versions.read(topic)?;
        let stamp = stored.activation.take()?;
        Activation::new(topic, &stamp, stored.into_version()?)
    };
    let mut activations: Vec<_> = topics.iter().filter(|topic| is_activation(topic)).filter_map(read).collect();
    activations.sort_by_key(|activation| (activation.order, activation.authorship));
    activations
}

fn in_force(activations: &[Activation]) -> Option<&Version> {
    activations.last()?.version.as_ref()
}

fn history_of(oldest_first: Vec<(&String, Version)>, activations: &[Activation]) -> History {
    let mut history = History::default();
    for (_, version) in oldest_first {
        history.document.push(version);
    }
    if let Some(active) = in_force(activations) {
        history.active = Some(active.id);
        // An activation survives a concurrent deletion, and what is in force must be visible.
        if history.document.versions().is_empty() {
            history.document.push(active.clone());
        }
    }
    for activation in activations {
        history.activations.push((activation.authorship, activation.version.as_ref().map(|version| version.id)));
    }
    history
}

#[cfg(test)]
mod tests {
    use vigil_documents::kinds::searches::SHARED;

    use super::*;

    /// A store whose topics are written `TAG.NUMBER`.
    #[derive(Default)]
    struct Store {
        versions: BTreeMap<String, StoredVersion>,
        unreadable: Vec<String>,
    }

    fn topics(names: &[&str]) -> Vec<String> {
        names.iter().map(|name| format!("secret-search.{name}")).collect()
    }

    impl Versions for Store {
        fn topics(&self) -> Vec<String> {
            self.versions.keys().cloned().collect()
        }

        fn read(&self, topic: &str) -> Option<StoredVersion> {
            if self.unreadable.iter().any(|it| it == topic) { None } else { self.versions.get(topic).cloned() }
        }
    }

    impl Store {
        fn catalog(&self) -> Catalog {
            let mut catalog = Catalog::default();
            catalog.update(self);
            catalog
        }

        /// Adds a version whose query is the name of its topic.
        fn save(&mut self, id: &str, topic: &str, parents: &[Hash]) -> Hash {
            let text = format!(r#"{{"name":"A","query":"{topic}"}}"#);
            let (version, revision) =
                self.catalog().history(id, self).revise(id, parents, &text).expect("known parents");
            let authorship = Authorship { at: Timestamp(0), by: NodeId([1; 32]) };
            self.versions.insert(topics(&[topic]).remove(0), StoredVersion::new(revision.expect("new"), authorship));
            version
        }

        /// Activates a version of the search `one`, by a clock that shows `at`.
        fn choose(&mut self, topic: &str, version: Option<Hash>, at: i64) {
            let authorship = Authorship { at: Timestamp(at), by: NodeId([1; 32]) };
            let choice = Choice { document: "one".to_owned(), version };
            let ToChoose::Write { activation, .. } = self.catalog().to_choose(&choice, authorship, self) else {
                panic!("the choice is new");
            };
            self.versions.insert(topics(&[topic]).remove(0), *activation);
        }

        fn active(&self) -> Option<Hash> {
            self.catalog().listing(&SHARED, self)["one"].active.as_ref().map(|version| version.id)
        }
    }

    /// Returns a store with the three versions of the search `one`, and the search `other`.
    fn store() -> (Store, [Hash; 3]) {
        let mut store = Store::default();
        let first = store.save("one", "a.1", &[]);
        let second = store.save("one", "a.2", &[first]);
        let third = store.save("one", "a.3", &[second]);
        store.save("other", "b.1", &[]);
        (store, [first, second, third])
    }

    #[test]
    fn the_last_readable_activation_counts_even_if_its_clock_was_behind() {
        let (mut store, [first, second, _]) = store();
        store.choose("a.active-9", Some(first), 100);
        store.choose("a.active-8", Some(second), 50);
        store.choose("a.active-7", None, 10);
        assert_eq!(store.active(), None);
        store.unreadable = topics(&["a.active-7"]);
        assert_eq!(store.active(), Some(second));
    }

    #[test]
    fn a_version_stays_in_force_through_a_conflict_and_after_it_is_dropped() {
        let (mut store, [first, second, _]) = store();
        store.choose("a.active-1", Some(first), 1);
        store.save("one", "a.4", &[second]);
        assert_eq!(store.catalog().listing(&SHARED, &store)["one"].conflicts, ["query"]);
        for topic in topics(&["a.1", "a.2", "a.3", "a.4"]) {
            store.versions.remove(&topic);
            assert_eq!(store.active(), Some(first), "without {topic}");
        }
        assert_eq!(store.catalog().to_delete("one"), Some(topics(&["a.active-1"])));
    }

    #[test]
    fn a_deletion_includes_unreadable_versions() {
        let (mut store, _) = store();
        store.unreadable = topics(&["a.1", "a.3"]);
        assert_eq!(store.catalog().to_delete("one"), Some(topics(&["a.1", "a.2", "a.3"])));
    }

    #[test]
    fn a_wholly_unreadable_document_is_deleted_only_by_its_tag() {
        let (mut store, _) = store();
        store.unreadable = topics(&["b.1"]);
        let catalog = store.catalog();
        assert_eq!(catalog.to_delete("one"), Some(topics(&["a.1", "a.2", "a.3"])));
        assert_eq!(catalog.to_delete("unreadable-b"), Some(topics(&["b.1"])));
    }

    #[test]
    fn nothing_is_dropped_while_a_version_is_unreadable() {
        let (mut store, [.., third]) = store();
        store.unreadable = topics(&["a.2"]);
        assert_eq!(store.catalog().to_drop("one", &[third], 1, &store), topics(&[]));
    }

    #[test]
    fn an_unreadable_version_hides_nothing_else_and_shows_once_it_is_readable() {
        let (mut store, [_, second, third]) = store();
        let mut catalog = Catalog::default();
        for (unreadable, head) in [(&["a.1"][..], third), (&["a.3"], second), (&[], third)] {
            store.unreadable = topics(unreadable);
            catalog.update(&store);
            let listing = catalog.listing(&SHARED, &store);
            assert_eq!(listing["one"].base(), [head], "{unreadable:?}");
            assert!(listing.contains_key("other"));
        }
    }

    #[test]
    fn only_superseded_versions_are_dropped_and_the_oldest_first() {
        let (mut store, [.., third]) = store();
        assert_eq!(store.catalog().to_drop("one", &[third], 4, &store), topics(&[]));
        assert_eq!(store.catalog().to_drop("one", &[third], 2, &store), topics(&["a.1", "a.2"]));
        store.save("one", "c.1", &[]);
        assert_eq!(store.catalog().to_drop("one", &[third], 1, &store), topics(&["a.1", "a.2", "a.3"]));
    }
}
