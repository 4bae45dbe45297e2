//! Tells the caller of a query which events in cold storage it has not read, and what to do about that.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use vigil_backend::{Missing, MissingKind};
use vigil_cold::object::{ObjectName, name};
use vigil_crdt::control::ColdObject;
use vigil_index::SourceError;
use vigil_model::units::size_round;
use vigil_model::{Class, EventId, LogId, ranges};
use vigil_query::TimeRange;

use super::FetchedData;
use crate::crdt::cold_storage::ColdStorage;

/// Maximum number of objects and of failures that a result names.
const NAMED_MAX: usize = 8;

/// Why a query has not read an object that may match.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum LeftOut {
    NotAsked,
    OverBudget {
        bytes: u64,
        was_asked: bool,
    },
    Slow,
    /// Its bodies left the disk while the query ran.
    Moved,
    Frozen,
    /// With the message of the error.
    Failed(String),
}

impl std::fmt::Display for LeftOut {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            LeftOut::NotAsked => f.write_str("query with archive=true (vigil query --archive)"),
            LeftOut::OverBudget { bytes, was_asked } => {
                let remedy = match was_asked {
                    true => "raise archive.cache",
                    false => "query with archive=true, or raise archive.query_budget",
                };
                write!(f, "the budget of {} is used up: narrow the time or the filter, {remedy}", size_round(*bytes))
            }
            LeftOut::Slow => f.write_str("it was not read in time: try again, or raise archive.query_wait"),
            LeftOut::Moved => f.write_str("they moved there while the query ran: try again"),
            LeftOut::Frozen => f.write_str("it is in an offline storage class and must be restored first"),
            LeftOut::Failed(why) => f.write_str(why),
        }
    }
}

/// What a query has not read.
#[derive(Default)]
pub(super) struct Omissions {
    /// For the query and each subquery: its time, and the objects that it knew it needed.
    considered: Vec<(TimeRange, BTreeSet<ObjectName>)>,
    left_out: BTreeMap<ObjectName, (ColdObject, LeftOut)>,
    pub(super) has_ruled_out: bool,
    /// Whether an object was needed only because it has no index.
    pub(super) has_unindexed: bool,
}

impl Omissions {
    pub(super) fn consider(&mut self, time: TimeRange, objects: &[ColdObject]) {
        self.considered.push((time, objects.iter().map(ObjectName::of).collect()));
    }

    pub(super) fn has_left_out(&self, object: &ColdObject) -> bool {
        self.left_out.contains_key(&ObjectName::of(object))
    }

    pub(super) fn forget(&mut self, objects: &BTreeSet<ObjectName>) {
        self.left_out.retain(|object, _| !objects.contains(object));
    }

    pub(super) fn leave_out(&mut self, objects: &[ColdObject], why: &LeftOut) {
        for object in objects {
            self.left_out.entry(ObjectName::of(object)).or_insert_with(|| (*object, why.clone()));
        }
    }
}

impl FetchedData {
    /// Returns why the object that has an event could not be read, if that has happened.
    pub(crate) fn problem_with(&self, event: &EventId) -> Option<SourceError> {
        let has_event = |object: &ColdObject| {
            (object.log, object.class) == (event.log, event.class) && (object.from..object.until).contains(&event.seq)
        };
        let omissions = self.omissions.lock();
        let (object, why) = omissions.left_out.values().find(|(object, _)| has_event(object))?;
        Some(SourceError::Failed(format!("object {} in cold storage is needed; {why}", name(object))))
    }
}

impl ColdStorage {
    /// Returns what a result is missing because it is only in cold storage. `time` applies unless the query and its
    /// subqueries have gone through [`FetchedData::run`], which knows their times better.
    pub(crate) fn missing(&self, data: &FetchedData, time: &TimeRange) -> Vec<Missing> {
        let control = self.members.snapshot();
        let of_caller = [(*time, data.loaded.read().objects.clone())];
        let omissions = data.omissions.lock();
        let mut left_out = omissions.left_out.clone();
        let considered = if omissions.considered.is_empty() { &of_caller[..] } else { &omissions.considered };
        let why = if data.budget.is_some() { LeftOut::Moved } else { LeftOut::NotAsked };
        for (time, known) in considered {
            let needed = data.needed(&control, time);
            for object in needed.into_iter().filter(|object| !known.contains(&ObjectName::of(object))) {
                left_out.entry(ObjectName::of(&object)).or_insert_with(|| (object, why.clone()));
            }
        }

        let mut by_reason: BTreeMap<LeftOut, Vec<ColdObject>> = BTreeMap::new();
        for (object, why) in left_out.into_values() {
            by_reason.entry(why).or_default().push(object);
        }
        let mut failed = Vec::new();
        let mut failures = Vec::new();
        let mut missing = Vec::new();
        for (why, objects) in by_reason {
            let hint = match why {
                LeftOut::Failed(why) => {
                    failed.extend(objects);
                    failures.push(why);
                    continue;
                }
                LeftOut::Frozen => format!("restore {} from an offline storage class", listed(&objects)),
                LeftOut::OverBudget { .. } if omissions.has_unindexed => {
                    format!("{why}; some objects have no index, which `vigil archive verify` on their node adds")
                }
                LeftOut::NotAsked if objects.iter().any(|object| !control.active(&object.log.node)) => {
                    format!("{why}, on a node whose archive.to has the objects of removed members too")
                }
                _ => why.to_string(),
            };
            missing.extend(self.missing_objects(&objects, &hint));
        }
        missing.extend(self.missing_objects(&failed, "some of it could not be fetched"));
        let unknown = self.unlisted_frozen_problem(data.class);
        missing.extend(failures.iter().take(NAMED_MAX).chain(&unknown).map(|why| self.missing_because(why)));
        missing
    }

    /// Returns what a lookup in these blocks has missed. `data` is `None` on a node without cold storage.
    pub(crate) fn missing_blocks(
        &self,
        data: Option<&FetchedData>,
        log: &LogId,
        class: Class,
        seqs: Range<u64>,
    ) -> Option<Missing> {
        if let Some(data) = data {
            let (objects, reasons): (Vec<_>, Vec<_>) = data.omissions.lock().left_out.values().cloned().unzip();
            return self.missing_objects(&objects, &reasons.first()?.to_string());
        }
        let mut objects = self.needed(&self.members.snapshot(), class, &TimeRange::ALL);
        let seqs = [seqs];
        objects.retain(|object| object.log == *log && ranges::touches(&seqs, &(object.from..object.until)));
        self.missing_objects(&objects, "ask a node that has archive.to")
    }

    fn missing_objects(&self, objects: &[ColdObject], hint: &str) -> Option<Missing> {
        let first = objects.iter().map(|object| object.first).min()?;
        let last = objects.iter().map(|object| object.last).max()?;
        Some(Missing {
            behind_events: Some(objects.iter().map(|object| object.records).sum()),
            oldest_missing: Some(first.to_string()),
            ..self.missing_because(&format!("events from {first} to {last} lie in the archive; {hint}"))
        })
    }

    fn missing_because(&self, why: &str) -> Missing {
        Missing {
            node: self.members.my_name(),
            reason: format!("archived: {why}"),
            kind: MissingKind::Archived,
            ..Missing::default()
        }
    }
}

/// Names the first of these objects, and counts the rest.
fn listed(objects: &[ColdObject]) -> String {
    let names: Vec<String> = objects.iter().take(NAMED_MAX).map(name).collect();
    match objects.len() - names.len() {
        0 => names.join(", "),
        more => format!("{} and {more} more objects", names.join(", ")),
    }
}
