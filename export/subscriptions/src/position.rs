//! The set of events that a consumer is done with.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use serde::{Deserialize, Serialize};
use vigil_model::ranges::{self, Ranges};
use vigil_model::{EventId, IncidentId, LogId, Timestamp};

use crate::incidents::Change;

/// The *place* of an event in its log is its block's seq times this, plus its offset. Samples have the largest offsets.
const PLACES_PER_BLOCK: u64 = 1 << 29;

pub(crate) fn place(id: &EventId) -> u64 {
    assert!(u64::from(id.offset) < PLACES_PER_BLOCK, "an offset stays within its block");
    id.seq * PLACES_PER_BLOCK + u64::from(id.offset)
}

/// A set of events of one topic. It means the same on every node, and usually has one range for each log. Bodies that
/// are late and batches that are not acknowledged leave holes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "Written", try_from = "Written")]
pub struct Position {
    pub(crate) logs: BTreeMap<LogId, Ranges>,
    pub(crate) incidents: BTreeMap<IncidentId, BTreeSet<Change>>,
    /// When the consumer last had every change of every incident.
    pub(crate) incidents_until: Option<Timestamp>,
}

impl Position {
    pub fn is_empty(&self) -> bool {
        *self == Position::default()
    }

    /// Adds everything in `other`.
    pub fn merge(&mut self, other: &Position) {
        for (log, places) in &other.logs {
            self.add_places(*log, places);
        }
        for (incident, changes) in &other.incidents {
            self.incidents.entry(*incident).or_default().extend(changes);
        }
        self.incidents_until = self.incidents_until.max(other.incidents_until);
    }

    /// Returns what is not also in `other`.
    pub(crate) fn without(&self, other: &Position) -> Position {
        let mut rest = self.clone();
        for (log, places) in &other.logs {
            rest.remove_places(*log, places);
        }
        rest.incidents.retain(|incident, changes| {
            changes.retain(|change| !other.incidents.get(incident).is_some_and(|theirs| theirs.contains(change)));
            !changes.is_empty()
        });
        rest
    }

    /// Returns what is in both.
    pub(crate) fn common(&self, other: &Position) -> Position {
        let incidents_until = self.incidents_until.min(other.incidents_until);
        Position { incidents_until, ..self.without(&self.without(other)) }
    }

    /// Adds all events of these blocks.
    pub fn add_blocks(&mut self, log: LogId, seqs: Range<u64>) {
        let places = seqs.start * PLACES_PER_BLOCK..seqs.end * PLACES_PER_BLOCK;
        self.add_places(log, &[places]);
    }

    /// Adds the events that precede one in its block.
    pub(crate) fn add_before(&mut self, id: &EventId) {
        let places = id.seq * PLACES_PER_BLOCK..place(id);
        self.add_places(id.log, &[places]);
    }

    pub fn contains(&self, id: &EventId) -> bool {
        ranges::containing(self.places(&id.log), place(id)).is_some()
    }

    /// Returns the blocks among `seqs` that are not wholly in the set.
    pub fn remaining_blocks(&self, log: &LogId, seqs: Range<u64>) -> Ranges {
        let whole_blocks = |places: &Range<u64>| places.start.div_ceil(PLACES_PER_BLOCK)..places.end / PLACES_PER_BLOCK;
        ranges::subtract(&[seqs], &ranges::normalise(self.places(log).iter().map(whole_blocks).collect()))
    }

    /// Returns when the consumer last had every change of every incident.
    pub fn incidents_until(&self) -> Option<Timestamp> {
        self.incidents_until
    }

    /// Drops the incidents that last changed before `horizon` and that the node has forgotten.
    pub fn forget_incidents(&mut self, horizon: Timestamp, is_remembered: impl Fn(&IncidentId) -> bool) {
        self.incidents.retain(|id, changes| changes.last().is_some_and(|last| last.at >= horizon) || is_remembered(id));
    }

    pub(crate) fn places(&self, log: &LogId) -> &[Range<u64>] {
        self.logs.get(log).map_or(&[], Vec::as_slice)
    }

    fn add_places(&mut self, log: LogId, places: &[Range<u64>]) {
        self.set_places(log, ranges::union(self.places(&log), places));
    }

    pub(crate) fn remove_places(&mut self, log: LogId, places: &[Range<u64>]) {
        self.set_places(log, ranges::subtract(self.places(&log), places));
    }

    fn set_places(&mut self, log: LogId, places: Ranges) {
        if places.is_empty() {
            self.logs.remove(&log);
        } else {
            self.logs.insert(log, places);
        }
    }
}

/// The serialised form. Its ids are texts, as the keys of JSON must be.
#[derive(Serialize, Deserialize)]
struct Written {
    logs: BTreeMap<String, Ranges>,
    incidents: BTreeMap<String, BTreeSet<Change>>,
    incidents_until: Option<Timestamp>,
}

#[derive(Debug, thiserror::Error)]
#[error("`{0}` is not an id")]
struct BadId(String);

impl From<Position> for Written {
    fn from(position: Position) -> Written {
        Written {
            logs: position.logs.into_iter().map(|(log, places)| (log.to_string(), places)).collect(),
            incidents: position.incidents.into_iter().map(|(id, changes)| (id.to_string(), changes)).collect(),
            incidents_until: position.incidents_until,
        }
    }
}

impl TryFrom<Written> for Position {
    type Error = BadId;

    fn try_from(written: Written) -> Result<Position, BadId> {
        let mut position = Position { incidents_until: written.incidents_until, ..Position::default() };
        for (log, places) in written.logs {
            position.add_places(LogId::parse(&log).ok_or(BadId(log))?, &places);
        }
        for (id, changes) in written.incidents {
            position.incidents.insert(IncidentId::parse(&id).ok_or(BadId(id))?, changes);
        }
        Ok(position)
    }
}
