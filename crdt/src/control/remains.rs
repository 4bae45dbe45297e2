//! What members state about the data that an erasure leaves, so that its receipt can name it.
//!
//! These statements delay no erasure. Like all control records they stay forever, so they must not identify a person.

use std::collections::BTreeMap;

use vigil_model::{List, NodeId, RecordBuilder, RequestId, Timestamp, Value};

use super::coverage::keep_greatest;
use super::fold::Key;
use super::read::{Fields, ReadError};
use super::validate::{at_most, front};
use super::write::kind;
use super::{ControlError, CoverageStep, Op};
use crate::limits::{CONTROL_REASON_BYTES_MAX, ERASURE_PLACES_MAX};

/// A statement of one member. It supersedes that member's earlier one of the same variant.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RemainsReport {
    /// Paths on the author's machine, such as those of backups, that may have the events.
    Files(Vec<String>),
    /// The kinds of places in which the requester found a value of the filter, each with their number.
    Mentions(Vec<String>),
    /// The requester keeps the filter until this time, to erase the events that arrive late.
    LateFilter(Timestamp),
}

type Latest<T> = BTreeMap<NodeId, ((Timestamp, Key), T)>;

/// The joined statements about one request.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ErasureRemains {
    files: Latest<Vec<String>>,
    mentions: Latest<Vec<String>>,
    late_filters: Latest<Timestamp>,
}

impl ErasureRemains {
    pub(super) fn add(&mut self, key: &Key, at: Timestamp, report: &RemainsReport) {
        let author = key.0.log.node;
        let order = (at, *key);
        match report {
            RemainsReport::Files(paths) => keep_greatest(&mut self.files, author, (order, paths.clone())),
            RemainsReport::Mentions(places) => keep_greatest(&mut self.mentions, author, (order, places.clone())),
            RemainsReport::LateFilter(until) => keep_greatest(&mut self.late_filters, author, (order, *until)),
        }
    }

    /// Returns the paths that a member has named last.
    pub fn files_of(&self, member: &NodeId) -> &[String] {
        self.files.get(member).map_or(&[], |(_, paths)| paths)
    }

    /// Returns the places that mentioned a value of the filter at the time of the request.
    pub fn mentions(&self) -> impl Iterator<Item = &String> {
        self.mentions.values().flat_map(|(_, places)| places)
    }

    /// Returns until when a member has undertaken to erase late events.
    pub fn late_filter_of(&self, member: &NodeId) -> Option<Timestamp> {
        self.late_filters.get(member).map(|(_, until)| *until)
    }
}

impl RemainsReport {
    /// Cuts a list of places to what a record takes.
    pub fn fit(places: &[String]) -> Vec<String> {
        places.iter().take(ERASURE_PLACES_MAX).map(|text| front(text, CONTROL_REASON_BYTES_MAX).to_owned()).collect()
    }

    /// Returns its record.
    pub fn about(self, request: RequestId) -> Op {
        Op::Coverage { request, step: CoverageStep::Remains(self) }
    }

    pub(super) fn check(&self) -> Result<(), ControlError> {
        let (RemainsReport::Files(places) | RemainsReport::Mentions(places)) = self else { return Ok(()) };
        at_most("places", places.len(), ERASURE_PLACES_MAX)?;
        places.iter().try_for_each(|text| at_most("bytes of place", text.len(), CONTROL_REASON_BYTES_MAX))
    }

    pub(super) fn message(&self) -> String {
        match self {
            RemainsReport::Files(paths) => format!("directories that may have its events: {}", paths.len()),
            RemainsReport::Mentions(places) => format!("kinds of places that may have its values: {}", places.len()),
            RemainsReport::LateFilter(until) => format!("late events are erased until {until}"),
        }
    }

    pub(super) fn push(&self, fields: &mut RecordBuilder) {
        match self {
            RemainsReport::Files(paths) => push_places(fields, kind::FILES, paths),
            RemainsReport::Mentions(places) => push_places(fields, kind::MENTIONS, places),
            RemainsReport::LateFilter(until) => {
                fields.push("control.kind", Value::Str(kind::LATE_FILTER));
                fields.push("control.late_until", Value::Time(*until));
            }
        }
    }

    pub(super) fn read(kind: &str, fields: &Fields<'_, '_>) -> Result<RemainsReport, ReadError> {
        match kind {
            kind::FILES => Ok(RemainsReport::Files(fields.texts("control.places")?)),
            kind::MENTIONS => Ok(RemainsReport::Mentions(fields.texts("control.places")?)),
            kind::LATE_FILTER => {
                fields.time("control.late_until")?.map(RemainsReport::LateFilter).ok_or(ReadError::Malformed)
            }
            _ => Err(ReadError::Unknown),
        }
    }
}

fn push_places(fields: &mut RecordBuilder, kind: &str, places: &[String]) {
    fields.push("control.kind", Value::Str(kind));
    let mut items = Vec::new();
    places.iter().for_each(|text| Value::Str(text).encode(&mut items));
    fields.push("control.places", Value::List(List::from_encoded(&items)));
}
