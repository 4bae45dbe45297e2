//! Collects the spans of one minute in a compact form, and finds the copies among them.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use rustc_hash::FxHashMap; // lookup only: see the field
use vigil_model::{Timestamp, Value};

use super::Minute;
use super::operation::Operation;
use super::peer::Peer;
use crate::{Kind, SpanId, Status, TraceId, fields};

/// The fields that statistics need. Members exchange their values in this order.
pub const FIELDS: [&str; 25] = [
    fields::TRACE_ID,
    fields::SPAN_ID,
    fields::PARENT_SPAN_ID,
    fields::DURATION,
    fields::SAMPLE_RATE,
    fields::SERVICE,
    fields::NAME,
    fields::KIND,
    fields::STATUS,
    "span.db.namespace",
    "span.db.name",
    "span.db.system.name",
    "span.db.system",
    fields::LINK_TRACE_IDS,
    fields::LINK_SPAN_IDS,
    "span.service.peer.name",
    "span.peer.service",
    "span.messaging.destination.name",
    "span.server.address",
    "span.net.peer.name",
    "span.server.port",
    "span.net.peer.port",
    "span.url.full",
    "span.http.url",
    "span.rpc.service",
];

/// A span's values of [`FIELDS`], with null for those that it lacks.
pub type SpanValues<'a> = [Value<'a>; FIELDS.len()];

/// Ends each text in the key of an operation. UTF-8 never has this byte.
const TEXT_END: u8 = 0xff;

/// Where this node stores a span.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct RecordPlace {
    pub local_seq: u64,
    pub offset: u32,
}

pub(super) type SpanIds = (TraceId, SpanId);

/// The distinct spans that each record links to, other than its parent.
pub(super) type Links = BTreeMap<RecordPlace, Vec<SpanIds>>;

#[derive(Clone, Copy)]
pub(super) struct CompactSpan {
    pub(super) trace_id: TraceId,
    pub(super) span_id: SpanId,
    /// Zero in a root.
    pub(super) parent_id: SpanId,
    pub(super) start: Timestamp,
    pub(super) duration_ns: i64,
    pub(super) weight: f64,
    /// An index into the minute's operations.
    pub(super) operation: usize,
    pub(super) place: RecordPlace,
}

#[derive(Default)]
pub struct MinuteBuilder {
    spans: Vec<CompactSpan>,
    operations: Vec<Operation>,
    links: Links,
    // lookup only: the index of an operation by its texts
    indexes: FxHashMap<Vec<u8>, usize>,
    key: Vec<u8>,
}

impl MinuteBuilder {
    /// The memory that each added span needs.
    pub const SPAN_BYTES: usize = size_of::<CompactSpan>();

    /// Adds a span. A record without ids is none, and is ignored.
    pub fn add(&mut self, place: RecordPlace, start: Timestamp, values: &SpanValues<'_>) {
        let [trace_id, span_id, parent_id, duration, sample_rate, service, name, kind, status, rest @ ..] = values;
        let [db_namespace, db_name, db_system, old_db_system, linked_traces, linked_spans, peer @ ..] = rest;
        let (Ok(trace_id), Ok(span_id)) = (text(trace_id).parse(), text(span_id).parse()) else { return };
        let service = service.as_str().unwrap_or(fields::UNKNOWN_SERVICE);
        // Redis has numbers for names, which say less than the name of the system.
        let databases = [db_namespace, db_name, db_system, old_db_system].map(text);
        let database = databases.into_iter().find(|name| !name.bytes().all(|byte| byte.is_ascii_digit()));
        let sends = matches!(Kind::named(text(kind)), Some(Kind::Client | Kind::Producer));
        let peer = if sends { Peer::of(peer) } else { Peer::default() };
        let texts = [service, text(name), text(kind), text(status), database.unwrap_or_default(), peer.name];
        let operation = self.operation(texts, peer.port);
        let duration_ns = if let Value::Int(duration) = *duration { duration.max(0) } else { 0 };
        let weight = match *sample_rate {
            Value::Int(rate) if rate > 1 => rate as f64,
            Value::Float(rate) if rate > 1.0 && rate.is_finite() => rate,
            _ => 1.0,
        };
        let parent_id = text(parent_id).parse().unwrap_or_default();
        self.spans.push(CompactSpan { trace_id, span_id, parent_id, start, duration_ns, weight, operation, place });
        let mut links = distinct_links(linked_traces, linked_spans);
        links.retain(|link| *link != (trace_id, parent_id) && *link != (trace_id, span_id));
        if !links.is_empty() {
            self.links.insert(place, links);
        }
    }

    fn operation(&mut self, texts: [&str; 6], port: Option<u16>) -> usize {
        self.key.clear();
        for text in texts {
            self.key.extend_from_slice(text.as_bytes());
            self.key.push(TEXT_END);
        }
        if let Some(port) = port {
            self.key.extend_from_slice(&port.to_le_bytes());
        }
        if let Some(index) = self.indexes.get(&self.key) {
            return *index;
        }
        let [service, name, kind, status, database, peer] = texts;
        let kind = Kind::named(kind).unwrap_or_default();
        let status = Status::named(status).unwrap_or_default();
        let database = (kind == Kind::Client && !database.is_empty()).then(|| database.into());
        let peer = (!peer.is_empty()).then(|| peer.into());
        let index = self.operations.len();
        self.operations.push(Operation {
            service: service.into(),
            name: name.into(),
            kind,
            status,
            database,
            peer,
            port,
        });
        self.indexes.insert(self.key.clone(), index);
        index
    }

    /// Of the copies of a span, the same one counts as in a [`crate::Trace`]; of equal ones, the first to arrive.
    pub fn finish(self) -> Minute {
        let MinuteBuilder { mut spans, operations, links, .. } = self;
        let ids = |span: &CompactSpan| (span.trace_id, span.span_id);
        let rest_of_key = |span: &CompactSpan| (span.start, operations[span.operation].kind);
        let rank = |span: &CompactSpan| {
            let operation = &operations[span.operation];
            let preference = Reverse((span.duration_ns, operation.status));
            (
                rest_of_key(span),
                preference,
                operation,
                span.parent_id,
                span.weight.to_bits(),
                links.get(&span.place),
                span.place,
            )
        };
        spans.sort_unstable_by(|a, b| ids(a).cmp(&ids(b)).then_with(|| rank(a).cmp(&rank(b))));
        let mut copies = Vec::new();
        spans.dedup_by(|span, kept| {
            let is_copy = ids(span) == ids(kept) && rest_of_key(span) == rest_of_key(kept);
            if is_copy {
                copies.push(span.place);
            }
            is_copy
        });
        copies.sort_unstable();
        Minute::new(&spans, &links, operations, copies)
    }
}

fn distinct_links(trace_ids: &Value<'_>, span_ids: &Value<'_>) -> Vec<SpanIds> {
    let (Value::List(trace_ids), Value::List(span_ids)) = (trace_ids, span_ids) else { return Vec::new() };
    let mut links = Vec::new();
    for (trace_id, span_id) in trace_ids.iter().zip(span_ids.iter()) {
        if let (Ok(trace_id), Ok(span_id)) = (text(&trace_id).parse(), text(&span_id).parse()) {
            links.push((trace_id, span_id));
        }
    }
    links.sort_unstable();
    links.dedup();
    links
}

fn text<'a>(value: &Value<'a>) -> &'a str {
    value.as_str().unwrap_or_default()
}
