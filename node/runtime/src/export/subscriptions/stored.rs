//! What a node keeps of a subscription in its file, and sends to the other members.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use vigil_model::{NodeId, Timestamp};
use vigil_subscriptions::limits::DELETIONS_MAX;
use vigil_subscriptions::{Progress, Topic};

use super::rights::Rights;
use super::selection;

/// What never changes about a subscription.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Definition {
    pub(super) topic: Topic,
    pub(super) query: String,
    pub(super) rights: Rights,
    pub(super) created_at: Timestamp,
    pub(super) created_by: String,
}

#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Stored {
    pub(super) definition: Definition,
    pub(super) progress: Progress,
    pub(super) acknowledged_at: Option<Timestamp>,
    /// Empty in the files of earlier releases.
    #[serde(default)]
    pub(super) origins: Origins,
    #[serde(default)]
    pub(super) set_aside_after: SetAsideAfter,
}

/// The acts that created a subscription. There are several if members created its name without knowing of each other.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Origins {
    /// Each is the short id of a node and a time.
    creations: BTreeSet<String>,
    /// The node on which an earlier release created it. Such a subscription is merged only with its own copies.
    inherited_from: Option<String>,
}

/// After how many failures an event is set aside. Of two changes, the later one holds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct SetAsideAfter {
    pub(super) changed_at: Option<Timestamp>,
    pub(super) failures: Option<u32>,
}

/// The creations of the latest deleted subscriptions, so that a member that was away does not bring them back.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Deletions(BTreeMap<String, Timestamp>);

/// Returns what names a node in creations and in the ids of batches.
pub(super) fn short_id(node: &NodeId) -> String {
    node.to_string()[..12].to_owned()
}

impl Definition {
    pub(super) fn has_query(&self, query: &str) -> bool {
        let is_same_as = |parsed| selection::parse(&self.query).is_ok_and(|own| own == parsed);
        self.query == query || selection::parse(query).is_ok_and(is_same_as)
    }

    fn delivers_same_as(&self, other: &Definition) -> bool {
        let has_same_rights = self.rights.admit(&other.rights) || other.rights.admit(&self.rights);
        self.topic == other.topic && has_same_rights && self.has_query(&other.query)
    }
}

impl Stored {
    /// Whether another member's subscription of the same name is a copy of this one, or can become one.
    pub(super) fn can_merge(&self, other: &Stored) -> bool {
        // An earlier release did not note where a subscription started, so all before it would count as acknowledged.
        self.origins.inherited_from == other.origins.inherited_from
            && self.definition.delivers_same_as(&other.definition)
    }
}

impl Origins {
    pub(super) fn new(node: &NodeId, at: Timestamp) -> Origins {
        Origins { creations: [format!("{}.{:x}", short_id(node), at.0)].into(), inherited_from: None }
    }

    pub(super) fn inherited(node: &NodeId, at: Timestamp) -> Origins {
        Origins { inherited_from: Some(short_id(node)), ..Origins::new(node, at) }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.creations.is_empty()
    }

    pub(super) fn includes_node(&self, node: &NodeId) -> bool {
        let node = short_id(node);
        self.creations.iter().any(|creation| creation.starts_with(&node))
    }

    pub(super) fn overlap(&self, other: &Origins) -> bool {
        !self.creations.is_disjoint(&other.creations)
    }

    pub(super) fn merge(&mut self, other: &Origins) {
        self.creations.extend(other.creations.iter().cloned());
    }
}

impl Deletions {
    pub(super) fn of(origins: &Origins, at: Timestamp) -> Deletions {
        Deletions(origins.creations.iter().map(|creation| (creation.clone(), at)).collect())
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn cover(&self, origins: &Origins) -> bool {
        origins.creations.iter().any(|creation| self.0.contains_key(creation))
    }

    /// Adds the deletions of `other`, and keeps the latest.
    pub(super) fn merge(&mut self, other: &Deletions) {
        for (creation, at) in &other.0 {
            let known = self.0.entry(creation.clone()).or_insert(*at);
            *known = (*known).max(*at);
        }
        let mut by_age: Vec<(Timestamp, String)> =
            self.0.iter().map(|(creation, at)| (*at, creation.clone())).collect();
        by_age.sort_unstable();
        for (_, creation) in by_age.iter().rev().skip(DELETIONS_MAX) {
            self.0.remove(creation);
        }
    }
}
