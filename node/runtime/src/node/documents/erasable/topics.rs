//! Remembers where the topics of a collection point, so that a save does not decode the pointers of all earlier ones.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

use vigil_accounts::{PersonId, personal};
use vigil_crdt::control::DocumentsOfKind;
use vigil_model::EventId;

/// The events that hold the versions of one collection.
#[derive(Default)]
pub(super) struct TopicLocations {
    /// The pointers that were last taken in.
    source: Weak<DocumentsOfKind>,
    /// By topic; `None` once it is removed. That is final, because every version has a new topic.
    events: BTreeMap<String, Option<EventId>>,
}

impl TopicLocations {
    /// Takes in the topics of this owner and prefix.
    pub(super) fn update(&mut self, pointers: &Arc<DocumentsOfKind>, owner: PersonId, prefix: &str) {
        if self.source.ptr_eq(&Arc::downgrade(pointers)) {
            return;
        }
        self.source = Arc::downgrade(pointers);
        let mut known = std::mem::take(&mut self.events);
        let topics = personal::topics_starting_with(pointers, owner, prefix);
        let located = topics.map(|topic| match known.remove_entry(topic.name) {
            Some((name, None)) => (name, None),
            _ => (topic.name.to_owned(), topic.location().map(|location| location.event)),
        });
        self.events = located.collect();
    }

    /// Returns the topics that are not removed, sorted, with their events.
    pub(super) fn events(&self) -> impl Iterator<Item = (&str, EventId)> {
        self.events.iter().filter_map(|(topic, event)| Some((topic.as_str(), (*event)?)))
    }
}
