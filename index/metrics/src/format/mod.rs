//! The records of class `metrics` (`docs/internals/formats/metrics.md`).
//!
//! A [`Definition`] gives a series a number, a [`Batch`] holds the samples of many series by their numbers, and a
//! [`Description`] describes a family of metrics. Each belongs to a *numbering* of its log. Records come from peers, so
//! decoding checks everything, and its memory is bounded.

pub(crate) mod batch;
pub(crate) mod chunk;
pub(crate) mod exemplar;
pub(crate) mod float;
pub(crate) mod histogram;
pub(crate) mod history;
mod integers;
#[cfg(test)]
mod tests;
mod unfold;

use vigil_model::{Record, RecordBuilder, Value};
use vigil_promql::Label;

pub use self::batch::{Batch, Row, RowValue};
pub use self::history::is_downsampled;
pub use self::unfold::{UnfoldedRow, Unfolder};
use crate::key::write_key;
use crate::{LabelError, Metadata, MetricType, SeriesKey};

/// In every record: a seq of its log before which no record of its numbering lies.
pub const NUMBERING: &str = "__numbering__";
/// In a definition: the number of the series.
const SERIES: &str = "__series__";
/// In a definition: the origin of the series, unless it is empty.
const ORIGIN: &str = "__origin__";
/// The fields of a definition that are not labels. No label may have these names.
pub const RESERVED_LABELS: [&str; 3] = [NUMBERING, SERIES, ORIGIN];

pub(crate) const FAMILY: &str = "__family__";
const TYPE: &str = "__type__";
const HELP: &str = "__help__";
const UNIT: &str = "__unit__";

/// Why a record is not understood. Readers skip it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum FormatError {
    /// A later release may have written it.
    #[error("the record is of an unknown kind")]
    UnknownKind,
    #[error("the field {0} is missing or malformed")]
    Field(&'static str),
    #[error("the labels do not name a series")]
    Labels,
}

/// A decoded record.
#[derive(Clone, Debug, PartialEq)]
pub enum Entry<'a> {
    Definition(Definition<'a>),
    /// A batch, or the samples of a history.
    Batch(Batch<'a>),
    Description(Description),
    /// It only extends the times of its body.
    Bound,
}

/// The labels that a number stands for in one numbering.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Definition<'a> {
    pub numbering: u64,
    pub number: u32,
    /// See [`crate::Samples::origin`].
    pub origin: &'a str,
    key: Vec<u8>,
}

/// The type, help and unit of a family of metrics.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Description {
    pub numbering: u64,
    /// When it arrived.
    pub time: i64,
    pub metadata: Metadata,
}

impl<'a> Definition<'a> {
    /// Sorts the labels, and fails if they name no series.
    pub(crate) fn new(
        numbering: u64,
        number: u32,
        origin: &'a str,
        labels: &mut [Label<'_>],
    ) -> Result<Definition<'a>, LabelError> {
        let mut key = Vec::with_capacity(labels.iter().map(|(name, value)| name.len() + value.len() + 2).sum());
        write_key(labels, &mut key)?;
        Ok(Definition { numbering, number, origin, key })
    }

    pub fn key(&self) -> SeriesKey<'_> {
        SeriesKey(&self.key)
    }
}

/// Returns the numbering of any record of this format, without decoding the rest.
pub fn numbering_of(record: &Record<'_>) -> Option<u64> {
    match record.get(NUMBERING)? {
        Value::Int(numbering) => u64::try_from(numbering).ok(),
        _ => None,
    }
}

/// Whether a record is a definition, without decoding it.
pub fn is_definition(record: &Record<'_>) -> bool {
    record.get(SERIES).is_some()
}

/// Whether a record is a batch or a history, without decoding it.
pub fn is_batch(record: &Record<'_>) -> bool {
    record.get(batch::VALUES).is_some() || is_history(record)
}

/// Whether a record is a history. A label may have the name of its field, but is no string of bytes.
pub(crate) fn is_history(record: &Record<'_>) -> bool {
    matches!(record.get(history::CHUNKS), Some(Value::Bytes(_))) && !is_definition(record)
}

/// Decodes a record of class `metrics`.
pub fn decode<'a>(record: &Record<'a>) -> Result<Entry<'a>, FormatError> {
    let numbering = numbering_of(record).ok_or(FormatError::UnknownKind)?;
    if is_definition(record) {
        decode_definition(record, numbering).map(Entry::Definition)
    } else if is_history(record) {
        history::decode(record, numbering).map(Entry::Batch)
    } else if is_batch(record) {
        batch::decode(record, numbering).map(Entry::Batch)
    } else if record.get(FAMILY).is_some() {
        decode_description(record, numbering).map(Entry::Description)
    } else if record.get(history::BOUND).is_some() {
        Ok(Entry::Bound)
    } else {
        Err(FormatError::UnknownKind)
    }
}

fn decode_definition<'a>(record: &Record<'a>, numbering: u64) -> Result<Definition<'a>, FormatError> {
    let mut number = None;
    let mut origin = "";
    let mut labels = Vec::new();
    for (name, value) in record.fields() {
        match (name, value) {
            (SERIES, Value::Int(value)) => number = u32::try_from(value).ok(),
            (ORIGIN, Value::Str(value)) => origin = value,
            (_, Value::Str(value)) => labels.push((name, value)),
            // Later releases may add fields of other types.
            _ => {}
        }
    }
    let number = number.ok_or(FormatError::Field(SERIES))?;
    Definition::new(numbering, number, origin, &mut labels).map_err(|_| FormatError::Labels)
}

fn decode_description(record: &Record<'_>, numbering: u64) -> Result<Description, FormatError> {
    let text = |name| record.get(name).and_then(|value| value.as_str()).ok_or(FormatError::Field(name));
    let type_name = text(TYPE)?;
    let metadata = Metadata {
        family: text(FAMILY)?.to_owned(),
        metric_type: MetricType::ALL.into_iter().find(|known| known.name() == type_name).unwrap_or_default(),
        help: text(HELP)?.to_owned(),
        unit: text(UNIT)?.to_owned(),
    };
    Ok(Description { numbering, time: record.time().millis(), metadata })
}

/// Adds the fields that turn labels into a definition.
pub(crate) fn put_definition(labels: &mut RecordBuilder, numbering: u64, number: u32, origin: &str) {
    put_numbering(labels, numbering);
    labels.push(SERIES, Value::Int(number.into()));
    if !origin.is_empty() {
        labels.push(ORIGIN, Value::Str(origin));
    }
}

/// Adds the fields of a description.
pub(crate) fn put_description(fields: &mut RecordBuilder, numbering: u64, metadata: &Metadata) {
    put_numbering(fields, numbering);
    fields.push(FAMILY, Value::Str(&metadata.family));
    fields.push(TYPE, Value::Str(metadata.metric_type.name()));
    fields.push(HELP, Value::Str(&metadata.help));
    fields.push(UNIT, Value::Str(&metadata.unit));
}

fn put_numbering(fields: &mut RecordBuilder, numbering: u64) {
    fields.push(NUMBERING, Value::Int(numbering.cast_signed()));
}

/// Appends a varint length and the bytes.
pub(crate) fn put_sized(out: &mut Vec<u8>, bytes: &[u8]) {
    vigil_model::put_varint(out, bytes.len() as u64);
    out.extend_from_slice(bytes);
}
