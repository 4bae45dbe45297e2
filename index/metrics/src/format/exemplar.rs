//! The bytes of an exemplar: its value, then the name and value of each label. Its time is that of its row.

use vigil_model::limits::{FIELD_NAME_BYTES_MAX, RECORD_FIELDS_MAX};
use vigil_model::{Reader, RecordBuilder, Value};
use vigil_promql::{Label, LabelSet};

use super::{Row, float, put_sized};
use crate::Exemplar;

pub(crate) fn put<'a>(out: &mut Vec<u8>, value: f64, labels: impl Iterator<Item = Label<'a>>) {
    float::put(out, value);
    for (name, value) in labels {
        put_sized(out, name.as_bytes());
        put_sized(out, value.as_bytes());
    }
}

/// Repeats the labels of an exemplar as fields of its record, so that the search index leads an erasure to them.
pub(crate) fn put_searchable_labels(fields: &mut RecordBuilder, row: &Row<'_>) {
    let Some(exemplar) = row.exemplar() else { return };
    let is_field_name = |name: &str| !name.is_empty() && !name.starts_with("__") && name.len() <= FIELD_NAME_BYTES_MAX;
    let labels = exemplar.labels.iter().filter(|(name, _)| is_field_name(name));
    for (name, value) in labels.take(RECORD_FIELDS_MAX - fields.len()) {
        fields.push(name, Value::Str(value));
    }
}

pub(crate) fn decode(bytes: &[u8], time: i64) -> Option<Exemplar> {
    let reader = &mut Reader(bytes);
    let value = float::read(reader)?;
    let mut labels = LabelSet::new();
    while !reader.is_empty() {
        let name = str::from_utf8(reader.sized()?).ok()?;
        let value = str::from_utf8(reader.sized()?).ok()?;
        labels.insert(name.to_owned(), value.to_owned());
    }
    Some(Exemplar { labels, time, value })
}
