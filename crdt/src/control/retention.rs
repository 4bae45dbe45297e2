//! Retention marks: how far each class of each log is retired on all nodes.
//!
//! An author may mark only its own logs; a record that names another node's log is malformed. The highest mark wins.
//! Ranges above the mark expire in the same way. They have a record kind of their own, which earlier releases skip.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use vigil_model::ranges::{self, Ranges};
use vigil_model::{Class, Epoch, LogId, NodeId, Reader, RecordBuilder, Value, put_varint};

use super::fold::StoredRecord;
use super::read::{Fields, ReadError, unpack};
use super::validate::{at_most, rises};
use super::write::kind;
use super::{ControlError, Op, RecordPosition};
use crate::limits::{EXPIRE_RANGES_MAX, RETIRE_POSITIONS_MAX};
use crate::shared_map::SharedMap;

/// A retention mark: (log, class, blocks). No node retains the bodies of blocks below `blocks`.
pub type Mark = (LogId, Class, u64);

/// Bodies that have expired or are lost, although earlier ones of their log may stay.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExpiredRange {
    pub log: LogId,
    pub class: Class,
    pub seqs: Range<u64>,
}

/// The expired seqs of each class of each log.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Retired(SharedMap<(LogId, Class), Arc<[Range<u64>]>>);

impl Retired {
    pub(super) fn below(&self, log: &LogId, class: Class) -> u64 {
        let prefix = self.0.get(&(*log, class)).and_then(|expired| ranges::containing(expired, 0));
        prefix.map_or(0, |prefix| prefix.end)
    }

    pub(super) fn all(&self, log: &LogId, class: Class) -> Ranges {
        self.0.get(&(*log, class)).map(|expired| expired.to_vec()).unwrap_or_default()
    }

    pub(super) fn keys(&self) -> impl Iterator<Item = (LogId, Class)> {
        self.0.iter().map(|(key, _)| *key)
    }

    /// Returns whether the record marks anything new.
    pub(super) fn add(&mut self, record: &StoredRecord) -> bool {
        let mut new: BTreeMap<(LogId, Class), Ranges> = BTreeMap::new();
        match &*record.op {
            Op::Retire { positions } => {
                for (log, class, blocks) in positions {
                    new.entry((*log, *class)).or_default().push(0..*blocks);
                }
            }
            Op::Expire { ranges } | Op::Recover { originals: ranges, .. } => {
                for range in ranges {
                    new.entry((range.log, range.class)).or_default().push(range.seqs.clone());
                }
            }
            _ => {}
        }
        let mut is_new = false;
        for (key, seqs) in new {
            let known = self.0.get_or_insert_with(key, Arc::default);
            let all = ranges::union(known, &seqs);
            is_new |= *all != **known;
            *known = all.into();
        }
        is_new
    }
}

/// Validates expired ranges against the format rules.
pub(super) fn check_expire(ranges: &[ExpiredRange]) -> Result<(), ControlError> {
    at_most("ranges", ranges.len(), EXPIRE_RANGES_MAX)?;
    if !rises(ranges, |range| (range.log, range.class, range.seqs.start)) {
        return Err(ControlError::Malformed("the ranges are not sorted"));
    }
    match ranges.iter().any(|range| range.class == Class::Control || range.seqs.is_empty()) {
        true => Err(ControlError::Malformed("a range is empty or of class control")),
        false => Ok(()),
    }
}

/// Validates marks against the format rules.
pub(super) fn check_retire(positions: &[Mark]) -> Result<(), ControlError> {
    at_most("positions", positions.len(), RETIRE_POSITIONS_MAX)?;
    if !rises(positions, |(log, class, _)| (*log, *class)) {
        return Err(ControlError::Malformed("the positions are not sorted"));
    }
    let control = positions.iter().any(|(_, class, _)| *class == Class::Control);
    if control { Err(ControlError::Malformed("control records are never retired")) } else { Ok(()) }
}

/// Checks that the operation retires or moves to cold storage only logs of `author`, and names only its own
/// waivers and copies.
pub(super) fn check_author(author: &NodeId, op: &Op) -> Result<(), ControlError> {
    let own = match op {
        Op::Retire { positions } => positions.iter().all(|(log, _, _)| log.node == *author),
        Op::Expire { ranges } => ranges.iter().all(|range| range.log.node == *author),
        Op::ColdObjects { objects } => objects.iter().all(|object| object.log.node == *author),
        Op::Recover { copies, .. } => copies.log.node == *author,
        Op::Waive { waivers } => waivers.iter().all(|waiver| waiver.by == *author),
        _ => true,
    };
    own.then_some(()).ok_or(ControlError::Malformed("a node may only retire its own logs or list them in cold storage"))
}

/// Whether the author of the record at this position may write this operation.
pub(super) fn may_stand(place: &RecordPosition, op: &Op) -> bool {
    check_author(&place.log.node, op).is_ok()
}

pub(super) fn push_retire(fields: &mut RecordBuilder, positions: &[Mark]) {
    fields.push("control.kind", Value::Str(kind::RETIRE));
    let mut out = Vec::with_capacity(positions.len() * 54);
    positions.iter().for_each(|mark| pack_mark(mark, &mut out));
    fields.push("control.marks", Value::Bytes(&out));
}

pub(super) fn push_ranges(fields: &mut RecordBuilder, kind: &str, ranges: &[ExpiredRange]) {
    fields.push("control.kind", Value::Str(kind));
    fields.push("control.ranges", Value::Bytes(&pack_ranges(ranges)));
}

pub(super) fn push_recovery(fields: &mut RecordBuilder, originals: &[ExpiredRange], copies: &ExpiredRange) {
    push_ranges(fields, kind::RECOVER, originals);
    fields.push("control.copies_in", Value::Bytes(&pack_ranges(std::slice::from_ref(copies))));
}

pub(super) fn read_retire(fields: &Fields<'_, '_>) -> Result<Op, ReadError> {
    Ok(Op::Retire { positions: unpack(fields.bytes("control.marks")?, unpack_mark)? })
}

pub(super) fn read_ranges(fields: &Fields<'_, '_>) -> Result<Vec<ExpiredRange>, ReadError> {
    unpack(fields.bytes("control.ranges")?, unpack_range)
}

pub(super) fn read_recovery(fields: &Fields<'_, '_>) -> Result<Op, ReadError> {
    let copies = unpack(fields.bytes("control.copies_in")?, unpack_range)?;
    let [copies] = <[ExpiredRange; 1]>::try_from(copies).map_err(|_| ReadError::Malformed)?;
    Ok(Op::Recover { originals: read_ranges(fields)?, copies })
}

fn pack_ranges(ranges: &[ExpiredRange]) -> Vec<u8> {
    let mut out = Vec::with_capacity(ranges.len() * 56);
    for range in ranges {
        pack_mark(&(range.log, range.class, range.seqs.start), &mut out);
        put_varint(&mut out, range.seqs.end);
    }
    out
}

fn unpack_range(reader: &mut Reader<'_>) -> Option<ExpiredRange> {
    let (log, class, start) = unpack_mark(reader)?;
    Some(ExpiredRange { log, class, seqs: start..reader.varint()? })
}

fn pack_mark((log, class, blocks): &Mark, out: &mut Vec<u8>) {
    out.extend_from_slice(&log.node.0);
    out.extend_from_slice(&log.epoch.0);
    out.push(class.number());
    put_varint(out, *blocks);
}

fn unpack_mark(reader: &mut Reader<'_>) -> Option<Mark> {
    let log = LogId { node: NodeId(reader.array()?), epoch: Epoch(reader.array()?) };
    Some((log, Class::from_number(reader.u8()?)?, reader.varint()?))
}
