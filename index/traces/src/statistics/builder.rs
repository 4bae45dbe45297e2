//! Collects the spans of one minute in a compact form, and finds the copies among them.

use std::cmp::Reverse;
use std::sync::Arc;

use rustc_hash::FxHashMap; // lookup only: see the field
use vigil_model::{Timestamp, Value};

use super::Minute;
use crate::{Kind, SpanId, Status, TraceId, fields};

/// The fields that statistics need. The last ones name a database, best first.
pub const FIELDS: [&str; 13] = [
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

/// What many spans have in common.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Operation {
    pub(super) service: Arc<str>,
    pub(super) name: Arc<str>,
    pub(super) kind: Kind,
    pub(super) status: Status,
    pub(super) database: Option<Arc<str>>,
}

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
    place: RecordPlace,
}

#[derive(Default)]
pub struct MinuteBuilder {
    spans: Vec<CompactSpan>,
    operations: Vec<Operation>,
    // lookup only: the index of an operation by its texts
    indexes: FxHashMap<Vec<u8>, usize>,
    key: Vec<u8>,
}

impl MinuteBuilder {
    /// The memory that each added span needs.
    pub const SPAN_BYTES: usize = size_of::<CompactSpan>();

    /// Adds a span. A record without ids is none, and is ignored.
    pub fn add(&mut self, place: RecordPlace, start: Timestamp, values: &SpanValues<'_>) {
        let [trace_id, span_id, parent_id, duration, sample_rate, service, name, kind, status, database @ ..] = values;
        let (Ok(trace_id), Ok(span_id)) = (text(trace_id).parse(), text(span_id).parse()) else { return };
        let service = service.as_str().unwrap_or(fields::UNKNOWN_SERVICE);
        // Redis has numbers for names, which say less than the name of the system.
        let database = database.iter().map(text).find(|name| !name.bytes().all(|byte| byte.is_ascii_digit()));
        let operation = self.operation([service, text(name), text(kind), text(status), database.unwrap_or_default()]);
        let duration_ns = if let Value::Int(duration) = *duration { duration.max(0) } else { 0 };
        let weight = match *sample_rate {
            Value::Int(rate) if rate > 1 => rate as f64,
            Value::Float(rate) if rate > 1.0 && rate.is_finite() => rate,
            _ => 1.0,
        };
        let parent_id = text(parent_id).parse().unwrap_or_default();
        self.spans.push(CompactSpan { trace_id, span_id, parent_id, start, duration_ns, weight, operation, place });
    }

    fn operation(&mut self, texts: [&str; 5]) -> usize {
        self.key.clear();
        for text in texts {
            self.key.extend_from_slice(text.as_bytes());
            self.key.push(TEXT_END);
        }
        if let Some(index) = self.indexes.get(&self.key) {
            return *index;
        }
        let [service, name, kind, status, database] = texts;
        let kind = Kind::named(kind).unwrap_or_default();
        let status = Status::named(status).unwrap_or_default();
        let database = (kind == Kind::Client && !database.is_empty()).then(|| database.into());
        let index = self.operations.len();
        self.operations.push(Operation { service: service.into(), name: name.into(), kind, status, database });
        self.indexes.insert(self.key.clone(), index);
        index
    }

    /// Of the copies of a span, the same one counts as in a [`crate::Trace`]; of equal ones, the first to arrive.
    pub fn finish(self) -> Minute {
        let MinuteBuilder { mut spans, operations, .. } = self;
        let ids = |span: &CompactSpan| (span.trace_id, span.span_id);
        let rest_of_key = |span: &CompactSpan| (span.start, operations[span.operation].kind);
        let rank = |span: &CompactSpan| {
            let operation = &operations[span.operation];
            let preference = Reverse((span.duration_ns, operation.status));
            (rest_of_key(span), preference, operation, span.parent_id, span.weight.to_bits(), span.place)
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
        Minute::new(&spans, operations, copies)
    }
}

fn text<'a>(value: &Value<'a>) -> &'a str {
    value.as_str().unwrap_or_default()
}
