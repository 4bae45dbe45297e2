//! The form in which a holder sends the fields that statistics need.
//!
//! Release `375b0c6` knows only the first of these fields. The others follow at the end of the answer, which it ignores.

use std::collections::BTreeSet;

use serde::{Deserialize, Deserializer, Serialize};
use vigil_model::{List, LogId, Timestamp, Value};
use vigil_traces::statistics::{FIELDS, RecordPlace, SpanValues};

use super::bodies::Visit;

/// How many of [`FIELDS`] every release sends.
const BASIC_FIELDS: usize = 13;

#[derive(Default, Serialize, Deserialize)]
pub(super) struct SentSpans {
    /// The log, the seq and [`SentBody::basic`] of each body.
    bodies: Vec<(LogId, u64, Vec<u8>)>,
    /// Why some could not be read.
    pub(super) problems: BTreeSet<String>,
    /// [`SentBody::further`] of each body.
    #[serde(deserialize_with = "empty_if_absent")]
    further: Vec<Vec<u8>>,
}

/// The spans of one body, one after the other.
#[derive(Default)]
pub(super) struct SentBody {
    /// A [`BasicSpan`] for each.
    basic: Vec<u8>,
    /// For each, an encoded list of its other values.
    further: Vec<u8>,
}

/// The offset, the start and the first values.
type BasicSpan<'a> = (u32, i64, [BasicValue<'a>; BASIC_FIELDS]);

/// Statistics ignore values of other types in these fields.
#[derive(Serialize, Deserialize)]
enum BasicValue<'a> {
    Null,
    Int(i64),
    Float(f64),
    Str(&'a str),
}

fn empty_if_absent<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<Vec<u8>>, D::Error> {
    Ok(Vec::deserialize(deserializer).unwrap_or_default())
}

impl SentSpans {
    pub(super) fn push(&mut self, log: LogId, seq: u64, body: SentBody) {
        self.bodies.push((log, seq, body.basic));
        self.further.push(body.further);
    }

    pub(super) fn into_bodies(self) -> impl Iterator<Item = (LogId, u64, SentBody)> {
        let further = self.further.into_iter().chain(std::iter::repeat(Vec::new()));
        self.bodies.into_iter().zip(further).map(|((log, seq, basic), further)| (log, seq, SentBody { basic, further }))
    }
}

impl SentBody {
    pub(super) fn bytes(&self) -> usize {
        self.basic.len() + self.further.len()
    }

    pub(super) fn push(&mut self, offset: u32, start: Timestamp, values: &SpanValues<'_>) {
        let span: BasicSpan<'_> = (offset, start.0, std::array::from_fn(|index| BasicValue::of(&values[index])));
        postcard::to_extend(&span, &mut self.basic).expect("a vector takes everything");
        let mut items = Vec::new();
        values[BASIC_FIELDS..].iter().for_each(|value| value.encode(&mut items));
        Value::List(List::from_encoded(&items)).encode(&mut self.further);
    }

    /// Returns `None` if the spans are malformed.
    pub(super) fn visit(&self, local_seq: u64, visit: Visit<'_>) -> Option<()> {
        let mut unread = self.basic.as_slice();
        let mut lists = List::from_encoded(&self.further).iter();
        while !unread.is_empty() {
            let ((offset, start, basic), rest) = postcard::take_from_bytes::<BasicSpan<'_>>(unread).ok()?;
            unread = rest;
            let further = match lists.next() {
                Some(Value::List(list)) => list,
                _ => List::from_encoded(&[]),
            };
            let mut sent = basic.into_iter().map(BasicValue::into_value).chain(further.iter());
            let values = FIELDS.map(|_| sent.next().unwrap_or(Value::Null));
            visit(RecordPlace { local_seq, offset }, Timestamp(start), &values);
        }
        Some(())
    }
}

impl<'a> BasicValue<'a> {
    fn of(value: &Value<'a>) -> BasicValue<'a> {
        match *value {
            Value::Int(number) => BasicValue::Int(number),
            Value::Float(number) => BasicValue::Float(number),
            _ => value.as_str().map_or(BasicValue::Null, BasicValue::Str),
        }
    }

    fn into_value(self) -> Value<'a> {
        match self {
            BasicValue::Null => Value::Null,
            BasicValue::Int(number) => Value::Int(number),
            BasicValue::Float(number) => Value::Float(number),
            BasicValue::Str(text) => Value::Str(text),
        }
    }
}
