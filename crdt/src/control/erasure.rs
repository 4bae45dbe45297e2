//! Erasure requests, the events that they name, and the nodes' receipts.
//!
//! A request identifies events and contains none of their content. Requests, events and receipts are grow-only sets
//! while their authors count, so the joined state does not depend on order. Of several authors of one request the first
//! by position is shown; of several receipts from one node, the latest by its own clock.
//!
//! A node writes its receipt once none of its files contains the events. The records are specified in
//! `docs/internals/formats/control.md`.
//!
//! An erasure cannot be undone. Removing a member does not restore what its requests have already destroyed, even if
//! its log now ends before them. Nodes that do not know the erasure reject later copies of such a body, so it stays
//! missing there.

use std::collections::BTreeMap;
use std::ops::{Bound, Range};
use std::sync::Arc;

use vigil_model::{
    Class, ClassSet, Epoch, EventId, LogId, NodeId, Reader, RecordBuilder, RequestId, Timestamp, Value, put_varint,
};

use super::fold::{Key, StoredRecord};
use super::read::{Fields, ReadError, unpack};
use super::validate::{at_most, front, rises};
use super::write::kind;
use super::{ControlError, Op};
use crate::limits::{CONTROL_REASON_BYTES_MAX, ERASE_BODIES_MAX, ERASE_IDS_MAX};
use crate::shared_map::SharedMap;

/// Events to erase within one body.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Target {
    pub log: LogId,
    pub seq: u64,
    /// The class of the body; never control.
    pub class: Class,
    /// Record offsets, ascending and non-empty.
    pub offsets: Vec<u32>,
}

/// An erasure request, joined from all of its records.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Request {
    /// Its first record by position, which supplies `by`, `at` and `reason`.
    first: Key,
    /// Key of the requesting node.
    pub by: NodeId,
    /// Time by the requesting node's clock.
    pub at: Timestamp,
    /// Human-readable reason.
    pub reason: String,
    bodies: SharedMap<(LogId, u64, Class), Vec<u32>>,
    events: u64,
    /// Number of blocks of each other log that the requesters had seen.
    seen: BTreeMap<LogId, u64>,
    /// Its first record in each log that has one.
    pub(super) starts: BTreeMap<LogId, Key>,
    /// The classes of its events.
    pub(super) classes: ClassSet,
}

impl Request {
    /// Returns the number of blocks of each log that the requester had seen. A legal hold within them precedes the
    /// request.
    pub fn seen(&self) -> impl Iterator<Item = (&LogId, u64)> {
        self.seen.iter().map(|(log, blocks)| (log, *blocks))
    }

    /// Returns the position of one of its records.
    pub(super) fn position(&self) -> super::RecordPosition {
        self.first.0
    }

    /// Returns the affected bodies, each with its ascending, unique offsets.
    pub fn bodies(&self) -> impl Iterator<Item = (&LogId, u64, Class, &[u32])> {
        self.bodies.iter().map(|((log, seq, class), offsets)| (log, *seq, *class, offsets.as_slice()))
    }

    /// Returns the body that follows `after` in the order of [`Request::bodies`], or the first for `None`.
    pub fn body_after(&self, after: Option<(LogId, u64, Class)>) -> Option<(&LogId, u64, Class, &[u32])> {
        let from = after.map_or(Bound::Unbounded, Bound::Excluded);
        let next = self.bodies.range((from, Bound::Unbounded)).next();
        next.map(|((log, seq, class), offsets)| (log, *seq, *class, offsets.as_slice()))
    }

    /// Whether the request names this event.
    pub fn contains(&self, event: &EventId) -> bool {
        let offsets = self.bodies.get(&(event.log, event.seq, event.class));
        offsets.is_some_and(|offsets| offsets.binary_search(&event.offset).is_ok())
    }

    /// Returns the number of events in the request.
    pub fn events(&self) -> u64 {
        self.events
    }

    /// Whether it names events of these blocks in one of these classes.
    pub fn touches(&self, log: &LogId, seqs: Range<u64>, classes: ClassSet) -> bool {
        let first = (*log, seqs.start, Class::Control);
        let end = (*log, seqs.end.max(seqs.start), Class::Control);
        self.bodies.range(first..end).any(|((_, _, class), _)| classes.has(*class))
    }
}

/// A node's report on how it carried out one request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Receipt {
    key: Key,
    /// Time by the node's clock.
    pub at: Timestamp,
    /// Events destroyed in bodies that it holds.
    pub destroyed: u64,
    /// Events of bodies that it does not hold.
    pub absent: u64,
    /// Events retained under a legal hold.
    pub held: u64,
}

impl Receipt {
    /// Returns the number of events accounted for. Less than [`Request::events`] if the node had not received the whole
    /// request.
    pub fn accounted(&self) -> u64 {
        self.destroyed.saturating_add(self.absent).saturating_add(self.held)
    }

    /// Whether it accounts for all events of the request.
    pub fn covers(&self, request: &Request) -> bool {
        self.accounted() >= request.events()
    }
}

/// Offsets by body, of one log.
type Bodies = SharedMap<(u64, Class), Vec<u32>>;

/// All known erasures. A clone shares the data and is an immutable snapshot.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Erasures(Arc<Known>);

#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Known {
    logs: SharedMap<LogId, Arc<Bodies>>,
    requests: SharedMap<RequestId, Arc<Request>>,
    receipts: SharedMap<RequestId, BTreeMap<NodeId, Receipt>>,
}

static NO_RECEIPTS: BTreeMap<NodeId, Receipt> = BTreeMap::new();

impl Erasures {
    /// Returns the ascending, unique offsets in this body that any request names; usually empty. Legal holds must be
    /// checked separately.
    pub fn offsets(&self, log: &LogId, seq: u64, class: Class) -> &[u32] {
        let body = self.0.logs.get(log).and_then(|bodies| bodies.get(&(seq, class)));
        body.map_or(&[], |offsets| offsets.as_slice())
    }

    /// Returns the number of events that any request names in the bodies of a class within `seqs`.
    pub fn count_within(&self, log: &LogId, seqs: Range<u64>, class: Class) -> u64 {
        let Some(bodies) = self.0.logs.get(log) else { return 0 };
        let within = bodies.range((seqs.start, Class::Control)..(seqs.end.max(seqs.start), Class::Control));
        within.filter(|((_, of), _)| *of == class).map(|(_, offsets)| offsets.len() as u64).sum()
    }

    /// Whether erasure of this event was requested.
    pub fn contains(&self, event: &EventId) -> bool {
        self.offsets(&event.log, event.seq, event.class).binary_search(&event.offset).is_ok()
    }

    /// Cheaply checks that nothing changed since one was cloned from the other. May return false even if they are
    /// equal.
    pub fn is_same(&self, other: &Erasures) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }

    /// Whether no erasure was ever requested.
    pub fn is_empty(&self) -> bool {
        self.0.logs.is_empty()
    }

    /// Every request, by id.
    pub fn requests(&self) -> impl Iterator<Item = (&RequestId, &Request)> {
        self.0.requests.iter().map(|(id, request)| (id, &**request))
    }

    /// Returns the request with this id.
    pub fn request(&self, id: &RequestId) -> Option<&Request> {
        self.0.requests.get(id).map(|request| &**request)
    }

    /// Returns each node's receipt for a request.
    pub fn receipts(&self, id: &RequestId) -> &BTreeMap<NodeId, Receipt> {
        self.0.receipts.get(id).unwrap_or(&NO_RECEIPTS)
    }

    pub(super) fn add(&mut self, key: &Key, record: &StoredRecord) {
        let known = Arc::make_mut(&mut self.0);
        match &*record.op {
            Op::Erase { request, targets, reason } => {
                targets.iter().for_each(|target| known.add_target(target));
                let fresh = || Arc::new(Request::new(key, record.at, reason));
                let request = Arc::make_mut(known.requests.get_or_insert_with(*request, fresh));
                request.join(key, record.at, reason, targets);
                for (log, blocks) in &*record.seen {
                    let known = request.seen.entry(*log).or_default();
                    *known = (*known).max(*blocks);
                }
            }
            Op::Erased { request, destroyed, absent, held } => {
                let receipt = Receipt { key: *key, at: record.at, destroyed: *destroyed, absent: *absent, held: *held };
                let receipts = known.receipts.get_or_insert_with(*request, BTreeMap::new);
                let latest = receipts.entry(key.0.log.node).or_insert(receipt);
                if (latest.at, latest.key) < (receipt.at, receipt.key) {
                    *latest = receipt;
                }
            }
            _ => {}
        }
    }
}

impl Known {
    fn add_target(&mut self, target: &Target) {
        let bodies = Arc::make_mut(self.logs.get_or_insert_with(target.log, Arc::default));
        join_offsets(bodies.get_or_insert_with((target.seq, target.class), Vec::new), &target.offsets);
    }
}

impl Request {
    fn new(key: &Key, at: Timestamp, reason: &str) -> Request {
        Request {
            first: *key,
            by: key.0.log.node,
            at,
            reason: reason.to_owned(),
            bodies: SharedMap::default(),
            events: 0,
            seen: BTreeMap::new(),
            starts: BTreeMap::new(),
            classes: ClassSet::NONE,
        }
    }

    fn join(&mut self, key: &Key, at: Timestamp, reason: &str, targets: &[Target]) {
        if *key < self.first {
            let bodies = std::mem::take(&mut self.bodies);
            let seen = std::mem::take(&mut self.seen);
            let starts = std::mem::take(&mut self.starts);
            *self = Request {
                bodies,
                seen,
                starts,
                classes: self.classes,
                events: self.events,
                ..Request::new(key, at, reason)
            };
        }
        let start = self.starts.entry(key.0.log).or_insert(*key);
        *start = (*start).min(*key);
        self.classes = self.classes.iter().chain(targets.iter().map(|target| target.class)).collect();
        for target in targets {
            let body = self.bodies.get_or_insert_with((target.log, target.seq, target.class), Vec::new);
            let before = body.len();
            join_offsets(body, &target.offsets);
            self.events += (body.len() - before) as u64;
        }
    }
}

fn join_offsets(known: &mut Vec<u32>, more: &[u32]) {
    known.extend_from_slice(more);
    known.sort_unstable();
    known.dedup();
}

impl Op {
    /// Builds the first record of a request whose events other members have yet to find.
    pub fn erase_nothing(request: RequestId, reason: &str) -> Op {
        Op::Erase { request, targets: Vec::new(), reason: front(reason, CONTROL_REASON_BYTES_MAX).to_owned() }
    }

    /// Builds as many records as a request needs. Events may be unordered and repeated; control events are skipped
    /// because they cannot be erased. An overlong reason is truncated.
    pub fn erase(request: RequestId, events: impl IntoIterator<Item = EventId>, reason: &str) -> Vec<Op> {
        let mut records: Vec<Vec<Target>> = Vec::new();
        for target in by_body(events) {
            let fits = |targets: &&mut Vec<Target>| {
                targets.len() < ERASE_BODIES_MAX && count(targets) + target.offsets.len() <= ERASE_IDS_MAX
            };
            match records.last_mut().filter(fits) {
                Some(targets) => targets.push(target),
                None => records.push(vec![target]),
            }
        }
        let reason = front(reason, CONTROL_REASON_BYTES_MAX);
        records.into_iter().map(|targets| Op::Erase { request, targets, reason: reason.to_owned() }).collect()
    }
}

/// Groups events by body in ascending order. A body with very many events is split into several targets.
fn by_body(events: impl IntoIterator<Item = EventId>) -> Vec<Target> {
    let mut events: Vec<EventId> = events.into_iter().filter(|event| event.class != Class::Control).collect();
    events.sort_unstable();
    events.dedup();
    let mut targets: Vec<Target> = Vec::new();
    for EventId { log, seq, class, offset } in events {
        let same = |last: &&mut Target| {
            (last.log, last.seq, last.class) == (log, seq, class) && last.offsets.len() < ERASE_IDS_MAX
        };
        match targets.last_mut().filter(same) {
            Some(last) => last.offsets.push(offset),
            None => targets.push(Target { log, seq, class, offsets: vec![offset] }),
        }
    }
    targets
}

/// Validates an `Erase` against the format rules.
pub(super) fn check_erase(targets: &[Target], reason: &str) -> Result<(), ControlError> {
    at_most("bytes of reason", reason.len(), CONTROL_REASON_BYTES_MAX)?;
    at_most("bodies", targets.len(), ERASE_BODIES_MAX)?;
    at_most("events", count(targets), ERASE_IDS_MAX)?;
    let bodies_rise = rises(targets, |target| (target.log, target.seq, target.class));
    let offsets_rise = |target: &Target| rises(&target.offsets, |offset| *offset) && !target.offsets.is_empty();
    if !bodies_rise || !targets.iter().all(offsets_rise) {
        return Err(ControlError::Malformed("the events are not sorted"));
    }
    let control = targets.iter().any(|target| target.class == Class::Control);
    if control { Err(ControlError::Malformed("a control record cannot be erased")) } else { Ok(()) }
}

/// Checks that the counts fit the signed integers of a record.
pub(super) fn check_erased(counts: [u64; 3]) -> Result<(), ControlError> {
    let fits = counts.iter().all(|count| i64::try_from(*count).is_ok());
    fits.then_some(()).ok_or(ControlError::Malformed("a count is too large"))
}

pub(super) fn push_erase(fields: &mut RecordBuilder, request: &RequestId, targets: &[Target], reason: &str) {
    fields.push("control.kind", Value::Str(kind::ERASE));
    fields.push("control.request", Value::Str(&request.to_string()));
    fields.push("control.reason", Value::Str(reason));
    fields.push("control.events", Value::Int(count(targets) as i64));
    fields.push("control.targets", Value::Bytes(&pack(targets)));
}

/// Returns the total number of events in the targets.
pub(super) fn count(targets: &[Target]) -> usize {
    targets.iter().map(|target| target.offsets.len()).sum()
}

pub(super) fn push_erased(fields: &mut RecordBuilder, request: &RequestId, counts: [u64; 3]) {
    fields.push("control.kind", Value::Str(kind::ERASED));
    fields.push("control.request", Value::Str(&request.to_string()));
    for (name, count) in ["control.destroyed", "control.absent", "control.held"].into_iter().zip(counts) {
        fields.push(name, Value::Int(i64::try_from(count).expect("checked before it is written")));
    }
}

pub(super) fn read_erase(fields: &Fields<'_, '_>) -> Result<Op, ReadError> {
    Ok(Op::Erase {
        request: read_request(fields)?,
        targets: unpack(fields.bytes("control.targets")?, unpack_target)?,
        reason: fields.text("control.reason")?.to_owned(),
    })
}

pub(super) fn read_erased(fields: &Fields<'_, '_>) -> Result<Op, ReadError> {
    Ok(Op::Erased {
        request: read_request(fields)?,
        destroyed: fields.count("control.destroyed")?,
        absent: fields.count("control.absent")?,
        held: fields.count("control.held")?,
    })
}

pub(super) fn read_request(fields: &Fields<'_, '_>) -> Result<RequestId, ReadError> {
    RequestId::parse(fields.text("control.request")?).ok_or(ReadError::Malformed)
}

fn pack(targets: &[Target]) -> Vec<u8> {
    let mut out = Vec::with_capacity(targets.len() * 56);
    for target in targets {
        out.extend_from_slice(&target.log.node.0);
        out.extend_from_slice(&target.log.epoch.0);
        out.push(target.class.number());
        put_varint(&mut out, target.seq);
        put_varint(&mut out, target.offsets.len() as u64);
        target.offsets.iter().for_each(|offset| put_varint(&mut out, u64::from(*offset)));
    }
    out
}

fn unpack_target(reader: &mut Reader<'_>) -> Option<Target> {
    let log = LogId { node: NodeId(reader.array()?), epoch: Epoch(reader.array()?) };
    let class = Class::from_number(reader.u8()?)?;
    let seq = reader.varint()?;
    let count = usize::try_from(reader.varint()?).ok().filter(|count| *count <= ERASE_IDS_MAX)?;
    let offsets: Option<_> = (0..count).map(|_| u32::try_from(reader.varint()?).ok()).collect();
    Some(Target { log, seq, class, offsets: offsets? })
}
