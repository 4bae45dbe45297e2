//! Samples as the rows of VQL.
//!
//! A row has the labels of its series as fields, and `_value`, or `_count` and `_sum` for a native histogram. Stale
//! markers and exemplars are not rows.

mod label_filter;
#[cfg(test)]
pub(crate) mod tests;

use vigil_model::limits::{BLOCK_RECORDS_MAX, RECORD_BYTES_MAX};
use vigil_model::{Class, EventId, Record, RecordBuilder, Records, Timestamp, Value};
use vigil_promql::is_stale;
use vigil_query::TimeRange;

pub use self::label_filter::{LabelFilter, tests_values};
use crate::format::{self, Entry, RowValue, UnfoldedRow, Unfolder};
use crate::limits::BATCH_SPAN_MS;
use crate::row::VALUE_FIELD;

/// The field that holds the origin of a sample, unless that is empty.
const ORIGIN_FIELD: &str = "_origin";
const COUNT_FIELD: &str = "_count";
const SUM_FIELD: &str = "_sum";
/// Marks a row that stands for the samples of an interval.
const DOWNSAMPLED_FIELD: &str = "_downsampled";

/// The offset in a sample's id counts its batch from 1 in units of this, and adds its position in the batch. It thus
/// never names a record, and stays the same when other records are erased.
const OFFSETS_PER_BATCH: usize = RECORD_BYTES_MAX;
const _: () = assert!((BLOCK_RECORDS_MAX + 1) * OFFSETS_PER_BATCH <= u32::MAX as usize, "an offset has 32 bits");

/// The memory of a definition, besides its labels.
const DEFINITION_OVERHEAD_BYTES: usize = 512;

/// Whether the offset of an id of class `metrics` names a sample, and not a record.
pub fn is_sample_offset(offset: u32) -> bool {
    offset as usize >= OFFSETS_PER_BATCH
}

/// Returns the id of the record that holds a sample. Any other id is returned as it is.
pub fn record_id(id: EventId) -> EventId {
    if id.class != Class::Metrics || !is_sample_offset(id.offset) {
        return id;
    }
    EventId { offset: id.offset / OFFSETS_PER_BATCH as u32 - 1, ..id }
}

/// Returns the times of the records that may have samples within `times`.
pub fn record_times(times: &TimeRange) -> TimeRange {
    TimeRange { from: times.from.plus_millis(-BATCH_SPAN_MS), to: times.to }
}

/// Returns the time of the last sample that a record of this time may have.
pub fn last_sample_time(record_time: Timestamp) -> Timestamp {
    record_time.plus_millis(BATCH_SPAN_MS)
}

/// Returns the numbering of a body, unless all of its records are erased or of an unknown kind.
pub fn numbering_of_body(records: &Records) -> Option<u64> {
    records.iter().flatten().find_map(|record| format::numbering_of(&record))
}

/// The series of one log whose samples are wanted as rows.
#[derive(Debug, Default)]
pub struct WantedSeries {
    unfolder: Unfolder,
    memory: usize,
}

impl WantedSeries {
    /// Adds the series that a body defines and `filter` admits.
    pub fn define(&mut self, records: &Records, filter: &LabelFilter) {
        for record in records.iter().flatten().filter(format::is_definition) {
            if let Ok(Entry::Definition(definition)) = format::decode(&record)
                && filter.admits_series(definition.key(), definition.origin)
            {
                self.unfolder.define(&definition);
                self.memory += record.bytes().len() + DEFINITION_OVERHEAD_BYTES;
            }
        }
    }

    /// Returns the approximate bytes of the definitions.
    pub fn memory(&self) -> usize {
        self.memory
    }

    /// Returns the number of samples and exemplars of a body that belong to none of these series.
    pub fn count_others(&self, records: &Records) -> usize {
        let others = |record: Record<'_>| match format::decode(&record) {
            Ok(Entry::Batch(batch)) => batch.rows.len().saturating_sub(self.unfolder.unfold(&batch).count()),
            _ => 0,
        };
        records.iter().flatten().map(others).sum()
    }

    /// Calls `visit` with the offset and row of each wanted sample of a body within `times`. Returns the number of
    /// batches and samples that could not be turned into rows.
    pub fn each_row(&self, records: &Records, times: &TimeRange, visit: &mut dyn FnMut(u32, &Record<'_>)) -> usize {
        if self.memory == 0 {
            return 0;
        }
        let record_times = record_times(times);
        let mut fields = RecordBuilder::new();
        let mut bytes = Vec::new();
        let is_downsampled = format::is_downsampled(records);
        let mut unreadable = 0;
        for (batch_number, record) in (1..).zip(records.iter()) {
            let Some(record) = record else { continue };
            let may_have_times = record_times.contains(record.time()) || format::is_history(&record);
            if format::is_definition(&record) || !may_have_times {
                continue;
            }
            let batch = match format::decode(&record) {
                Ok(Entry::Batch(batch)) => batch,
                Ok(_) | Err(format::FormatError::UnknownKind) => continue,
                Err(_) => {
                    unreadable += 1;
                    continue;
                }
            };
            for sample in self.unfolder.unfold(&batch) {
                let time = Timestamp::from_millis(sample.row.time);
                if !times.contains(time) || !put_fields(&sample, &mut fields) {
                    continue;
                }
                if is_downsampled {
                    fields.push(DOWNSAMPLED_FIELD, Value::Bool(true));
                }
                bytes.clear();
                let row = fields.finish(time, false, &mut bytes).ok().and_then(|()| Record::view(&bytes));
                match row {
                    Some(row) => visit((batch_number * OFFSETS_PER_BATCH + sample.position) as u32, &row),
                    None => unreadable += 1,
                }
            }
        }
        unreadable
    }
}

/// Replaces `fields` with those of a sample. Returns `false` if it is not shown as a row.
fn put_fields(sample: &UnfoldedRow<'_>, fields: &mut RecordBuilder) -> bool {
    fields.clear();
    sample.key.labels().for_each(|(name, value)| fields.push(name, Value::Str(value)));
    if !sample.origin.is_empty() {
        fields.push(ORIGIN_FIELD, Value::Str(sample.origin));
    }
    match (sample.row.value, sample.row.histogram()) {
        (RowValue::Float(value), _) if !is_stale(value) => fields.push(VALUE_FIELD, Value::Float(value)),
        (_, Some(histogram)) if !is_stale(histogram.sum) => {
            fields.push(COUNT_FIELD, Value::Float(histogram.count));
            fields.push(SUM_FIELD, Value::Float(histogram.sum));
        }
        _ => return false,
    }
    true
}
