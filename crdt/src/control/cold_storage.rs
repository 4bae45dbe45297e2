//! Tracks which bodies are in cold storage, and in which objects.
//!
//! An author may list only objects of its own logs, or replace those of a removed member. Of two objects with the same
//! blocks, the one with more erased records wins, then the one with the higher hash. Objects all of whose
//! blocks have a retention mark have expired, and are no longer listed.
//!
//! A removed member writes no retention marks. Another member ends its objects instead, by replacing each with an *end
//! mark*: a listing without bytes. Earlier releases keep the object in its place, because that outranks it.

use std::ops::Range;
use std::sync::Arc;

use vigil_model::ranges::{self, Ranges};
use vigil_model::{Class, Epoch, Hash, LogId, NodeId, Reader, RecordBuilder, Timestamp, Value, put_varint};

use super::fold::{Control, StoredRecord};
use super::read::{Fields, ReadError, unpack};
use super::validate::{at_most, rises};
use super::{ControlError, Op};
use crate::limits::{COLD_OBJECT_BYTES_MAX, COLD_OBJECTS_PER_RECORD_MAX};
use crate::shared_map::SharedMap;

/// An object in cold storage: the bodies of one class from consecutive blocks of a log.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ColdObject {
    pub log: LogId,
    pub class: Class,
    /// First seq covered. The object contains every body of the class in the range.
    pub from: u64,
    /// End of the range, exclusive.
    pub until: u64,
    /// Number of records in the object.
    pub records: u64,
    /// Number of records erased from it.
    pub erased: u64,
    /// The earliest event time, according to the headers.
    pub first: Timestamp,
    /// The latest event time, according to the headers.
    pub last: Timestamp,
    /// Size in bytes.
    pub bytes: u64,
    /// BLAKE3 of its bytes.
    pub hash: Hash,
}

impl ColdObject {
    fn key(&self) -> (LogId, Class, u64, u64) {
        (self.log, self.class, self.from, self.until)
    }

    /// Returns the listing that ends this object of a removed member.
    #[must_use]
    pub fn end_mark(&self) -> ColdObject {
        ColdObject { records: 0, erased: 0, bytes: 0, hash: Hash([0; 32]), ..*self }
    }

    /// Whether it says that its blocks have expired, instead of describing an object.
    pub fn is_end_mark(&self) -> bool {
        *self == self.end_mark()
    }
}

/// Every object that was listed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ColdObjects {
    listed: SharedMap<(LogId, Class, u64, u64), ColdObject>,
    /// The blocks of all end marks. They count only for the logs of removed members.
    ended: SharedMap<(LogId, Class), Arc<[Range<u64>]>>,
}

impl ColdObjects {
    pub(super) fn add(&mut self, record: &StoredRecord) {
        let (Op::ColdObjects { objects } | Op::ReplaceObjects { objects }) = &*record.op else { return };
        for object in objects {
            if object.is_end_mark() {
                let ended = self.ended.get_or_insert_with((object.log, object.class), Arc::default);
                *ended = ranges::union(ended, std::slice::from_ref(&(object.from..object.until))).into();
                continue;
            }
            let stands = self.listed.get_or_insert_with(object.key(), || *object);
            if (stands.erased, stands.hash) < (object.erased, object.hash) {
                *stands = *object;
            }
        }
    }

    fn of(&self, log: &LogId, class: Class) -> impl Iterator<Item = &ColdObject> {
        self.listed.range((*log, class, 0, 0)..=(*log, class, u64::MAX, u64::MAX)).map(|(_, object)| object)
    }
}

impl Control {
    /// Returns the seqs of a removed member's log whose objects another member has ended.
    pub(super) fn ended_objects(&self, log: &LogId, class: Class) -> &[Range<u64>] {
        match self.evidence().cold_objects.ended.get(&(*log, class)) {
            Some(ended) if !self.active(&log.node) => ended,
            _ => &[],
        }
    }

    /// Returns each log and class for which there are such seqs.
    pub(super) fn logs_with_ended_objects(&self) -> impl Iterator<Item = (LogId, Class)> {
        self.evidence().cold_objects.ended.iter().map(|(key, _)| *key).filter(|(log, _)| !self.active(&log.node))
    }

    /// Whether `other` has the same end marks.
    pub(super) fn has_end_marks_of(&self, other: &Control) -> bool {
        self.evidence().cold_objects.ended == other.evidence().cold_objects.ended
    }

    /// Returns all unexpired objects, by log, class and block.
    pub fn cold_objects(&self) -> impl Iterator<Item = &ColdObject> {
        let all = self.evidence().cold_objects.listed.values();
        self.unexpired(all)
    }

    /// Returns the unexpired objects of one class of one log.
    pub fn cold_objects_of(&self, log: &LogId, class: Class) -> impl Iterator<Item = &ColdObject> {
        self.unexpired(self.evidence().cold_objects.of(log, class))
    }

    /// Leaves out expired objects. The marks are looked up once for neighbours of the same log and class.
    fn unexpired<'a>(&'a self, objects: impl Iterator<Item = &'a ColdObject>) -> impl Iterator<Item = &'a ColdObject> {
        let mut marked = None;
        let mut expired = Ranges::new();
        objects.filter(move |object| {
            if marked != Some((object.log, object.class)) {
                marked = Some((object.log, object.class));
                expired = self.expired(&object.log, object.class);
            }
            ranges::containing(&expired, object.from).is_none_or(|expired| expired.end < object.until)
        })
    }

    /// Returns the seqs of a log whose bodies of a class are in unexpired objects.
    pub fn archived(&self, log: &LogId, class: Class) -> Ranges {
        ranges::normalise(self.cold_objects_of(log, class).map(|object| object.from..object.until).collect())
    }

    /// Returns the exclusive end of the contiguous range from `from` that is in cold storage or has expired; `from`
    /// if that block is neither.
    pub fn cold_storage_until(&self, log: &LogId, class: Class, from: u64) -> u64 {
        let covered = ranges::union(&self.archived(log, class), &self.expired(log, class));
        ranges::containing(&covered, from).map_or(from, |range| range.end)
    }
}

/// Validates a list of objects against the format rules.
pub(super) fn check_cold_objects(objects: &[ColdObject]) -> Result<(), ControlError> {
    at_most("objects", objects.len(), COLD_OBJECTS_PER_RECORD_MAX)?;
    if !rises(objects, ColdObject::key) {
        return Err(ControlError::Malformed("the objects are not sorted"));
    }
    let sound = |object: &ColdObject| object.from < object.until && object.first <= object.last;
    let data = |object: &ColdObject| object.class != Class::Control;
    // These bounds let any number of objects be summed without overflow.
    let counted = |object: &ColdObject| {
        object.bytes <= COLD_OBJECT_BYTES_MAX && object.records.max(object.erased) <= u64::from(u32::MAX)
    };
    let good = objects.iter().all(|object| sound(object) && data(object) && counted(object));
    good.then_some(()).ok_or(ControlError::Malformed("an object has an invalid range, class or size"))
}

pub(super) fn push_cold_objects(fields: &mut RecordBuilder, kind: &str, objects: &[ColdObject]) {
    fields.push("control.kind", Value::Str(kind));
    let mut out = Vec::with_capacity(objects.len() * 152);
    for object in objects {
        out.extend_from_slice(&object.log.node.0);
        out.extend_from_slice(&object.log.epoch.0);
        out.push(object.class.number());
        for number in [object.from, object.until, object.records, object.erased, object.bytes] {
            put_varint(&mut out, number);
        }
        out.extend_from_slice(&object.first.0.to_le_bytes());
        out.extend_from_slice(&object.last.0.to_le_bytes());
        out.extend_from_slice(&object.hash.0);
    }
    fields.push("control.objects", Value::Bytes(&out));
}

pub(super) fn read_cold_objects(fields: &Fields<'_, '_>) -> Result<Vec<ColdObject>, ReadError> {
    unpack(fields.bytes("control.objects")?, unpack_object)
}

fn unpack_object(reader: &mut Reader<'_>) -> Option<ColdObject> {
    let log = LogId { node: NodeId(reader.array()?), epoch: Epoch(reader.array()?) };
    let class = Class::from_number(reader.u8()?)?;
    let mut number = || reader.varint();
    let from = number()?;
    let until = number()?;
    let records = number()?;
    let erased = number()?;
    let bytes = number()?;
    let first = Timestamp(reader.i64()?);
    let last = Timestamp(reader.i64()?);
    Some(ColdObject { log, class, from, until, records, erased, first, last, bytes, hash: Hash(reader.array()?) })
}
