//! Tracks which legal holds are active.
//!
//! A hold prevents matching events from being erased or retired. Members place and release holds. A release is
//! permanent, even if it arrives before the hold.
//!
//! Where it is known, a hold overrides every pending erasure and retirement; it restores nothing.

use vigil_model::{Class, ClassSet, HoldId, NodeId, RecordBuilder, Timestamp, Value};

use super::fold::{FIRST, Key, StoredRecord};
use super::read::{Fields, ReadError};
use super::validate::{at_most, check_name};
use super::write::{kind, push_classes};
use super::{ControlError, Op};
use crate::limits::{CONTROL_REASON_BYTES_MAX, HOLD_FILTER_BYTES_MAX};
use crate::shared_map::SharedMap;

/// A legal hold as it was placed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Hold {
    pub id: HoldId,
    /// Human-readable name.
    pub name: String,
    /// Inclusive lower bound on event time; `None` for unbounded.
    pub from: Option<Timestamp>,
    /// Exclusive upper bound on event time; `None` for unbounded.
    pub to: Option<Timestamp>,
    /// The classes that the hold covers.
    pub classes: ClassSet,
    /// A VQL filter; empty matches everything. A node that cannot parse it retains everything.
    pub filter: String,
    /// Human-readable reason.
    pub reason: String,
    /// Key of the node that placed it.
    pub by: NodeId,
    /// Time by that node's clock.
    pub at: Timestamp,
}

impl Hold {
    /// Whether it covers the class at some time from `first` to `last`, inclusive. The filter is not asked.
    pub fn overlaps(&self, class: Class, first: Timestamp, last: Timestamp) -> bool {
        let has_begun = self.from.is_none_or(|from| from <= last);
        let has_ended = self.to.is_some_and(|to| to <= first);
        self.classes.has(class) && has_begun && !has_ended
    }
}

/// Placed and released holds. If two records place the same id, both apply until it is released.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Holds {
    placed: SharedMap<(HoldId, Key), Hold>,
    released: SharedMap<HoldId, ()>,
}

impl Holds {
    /// Cheaply checks that nothing changed since one was cloned from the other. May return false even if they are
    /// equal.
    pub fn is_same(&self, other: &Holds) -> bool {
        self.placed.is_same(&other.placed) && self.released.is_same(&other.released)
    }

    /// Returns the active holds, by id.
    pub fn active(&self) -> impl Iterator<Item = &Hold> {
        self.all().filter(|(_, active)| *active).map(|(hold, _)| hold)
    }

    /// Returns every hold ever placed, by id, and whether it is active.
    pub fn all(&self) -> impl Iterator<Item = (&Hold, bool)> {
        self.placed.values().map(|hold| (hold, !self.released.contains_key(&hold.id)))
    }

    /// Whether the hold with this id is active.
    pub fn is_active(&self, id: &HoldId) -> bool {
        self.is_placed(id) && !self.released.contains_key(id)
    }

    /// Returns the number of released holds. An increase means that held events may have become deletable.
    pub fn released(&self) -> usize {
        self.released.len()
    }

    /// Whether this id was ever placed or released.
    pub(super) fn is_used(&self, id: &HoldId) -> bool {
        self.is_placed(id) || self.released.contains_key(id)
    }

    fn is_placed(&self, id: &HoldId) -> bool {
        self.placed.range((*id, FIRST)..).next().is_some_and(|((placed, _), _)| placed == id)
    }

    pub(super) fn add(&mut self, key: &Key, record: &StoredRecord) {
        match &*record.op {
            Op::Hold { id, name, from, to, classes, filter, reason } => {
                let hold = Hold {
                    id: *id,
                    name: name.clone(),
                    from: *from,
                    to: *to,
                    classes: *classes,
                    filter: filter.clone(),
                    reason: reason.clone(),
                    by: key.0.log.node,
                    at: record.at,
                };
                self.placed.insert((*id, *key), hold);
            }
            Op::Release { id } => {
                self.released.insert(*id, ());
            }
            _ => {}
        }
    }
}

/// Validates a hold against the format rules.
pub(super) fn check_hold(name: &str, filter: &str, reason: &str) -> Result<(), ControlError> {
    check_name(name)?;
    at_most("bytes of filter", filter.len(), HOLD_FILTER_BYTES_MAX)?;
    at_most("bytes of reason", reason.len(), CONTROL_REASON_BYTES_MAX)
}

pub(super) fn push_hold(fields: &mut RecordBuilder, op: &Op) {
    let Op::Hold { id, name, from, to, classes, filter, reason } = op else { unreachable!("asked with a hold") };
    fields.push("control.kind", Value::Str(kind::HOLD));
    fields.push("control.hold", Value::Str(&id.to_string()));
    fields.push("control.name", Value::Str(name));
    for (field, time) in [("control.from", from), ("control.to", to)] {
        if let Some(time) = time {
            fields.push(field, Value::Time(*time));
        }
    }
    push_classes(fields, *classes);
    fields.push("control.filter", Value::Str(filter));
    fields.push("control.reason", Value::Str(reason));
}

pub(super) fn push_release(fields: &mut RecordBuilder, id: &HoldId) {
    fields.push("control.kind", Value::Str(kind::RELEASE));
    fields.push("control.hold", Value::Str(&id.to_string()));
}

/// All fields except the times are required: an unreadable field must not narrow the hold.
pub(super) fn read_hold(fields: &Fields<'_, '_>) -> Result<Op, ReadError> {
    Ok(Op::Hold {
        id: read_id(fields)?,
        name: fields.name()?,
        from: fields.time("control.from")?,
        to: fields.time("control.to")?,
        classes: fields.classes()?,
        filter: fields.text("control.filter")?.to_owned(),
        reason: fields.text("control.reason")?.to_owned(),
    })
}

pub(super) fn read_release(fields: &Fields<'_, '_>) -> Result<Op, ReadError> {
    Ok(Op::Release { id: read_id(fields)? })
}

fn read_id(fields: &Fields<'_, '_>) -> Result<HoldId, ReadError> {
    HoldId::parse(fields.text("control.hold")?).ok_or(ReadError::Malformed)
}
