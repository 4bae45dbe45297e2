//! The part of a manifest that says how much of the cluster's data a backup has.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// What a backup lacks of its cluster's unexpired events, as far as its node knew.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Extent {
    /// The names of the members, by their keys.
    pub members: BTreeMap<String, String>,
    /// The same for the removed members.
    pub removed: BTreeMap<String, String>,
    /// The backup has the header of every block that any member had sealed by this time, RFC 3339. `None` if a member
    /// was not in step.
    pub headers_as_of: Option<String>,
    /// The blocks whose events are neither in the backup nor in cold storage.
    pub lacks: Vec<Lack>,
    /// The number of events that are in cold storage instead.
    pub archived: u64,
    /// The number of events that are not in the backup, and whose objects in cold storage were found damaged or missing.
    #[serde(default)]
    pub in_damaged_objects: u64,
}

/// Consecutive blocks whose bodies of a class are not in a backup. The first and the last have such a body.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lack {
    pub log: String,
    pub class: String,
    pub from: u64,
    /// Exclusive.
    pub until: u64,
    /// Lower bound for the number of events.
    pub events: u64,
}

impl Extent {
    /// Returns the number of events that are neither in the backup nor in cold storage.
    pub fn lacking_events(&self) -> u64 {
        self.lacks.iter().map(|lack| lack.events).fold(0, u64::saturating_add)
    }
}
