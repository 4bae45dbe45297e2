//! Histories: records with the [chunks](super::chunk) of some series, over any length of time.
//!
//! A record has only the time of its first sample. So each submission ends with a *bound*, a record with the time of
//! its last sample, and the times of the body cover all of them.

use vigil_model::limits::{BODY_BYTES_MAX, SUBMISSION_RECORDS_MAX};
use vigil_model::{Reader, Record, RecordBuilder, Records, Timestamp, Value, put_varint};

use super::chunk::{Chunk, Outline};
use super::{Batch, FormatError, put_numbering, put_sized};
use crate::limits::{BATCH_BYTES, CHUNKED_ROWS_MAX};

pub(super) const CHUNKS: &str = "__chunks__";
/// In a bound: the interval of the body's downsampled samples, or 0 if they are raw.
pub(super) const BOUND: &str = "__bound__";
/// More than a bound takes.
const BOUND_BYTES: usize = 128;

/// A valid chunk of a numbered series.
#[derive(Clone, Copy, Debug)]
pub(crate) struct NumberedChunk<'a> {
    pub(crate) number: u32,
    pub(crate) outline: Outline,
    pub(crate) chunk: Chunk<'a>,
}

/// Returns the chunks of a history.
pub(crate) fn chunks<'a>(record: &Record<'a>) -> Result<Vec<NumberedChunk<'a>>, FormatError> {
    match record.get(CHUNKS) {
        Some(Value::Bytes(bytes)) => read_chunks(Reader(bytes)).ok_or(FormatError::Field(CHUNKS)),
        _ => Err(FormatError::Field(CHUNKS)),
    }
}

fn read_chunks(mut reader: Reader<'_>) -> Option<Vec<NumberedChunk<'_>>> {
    let mut chunks: Vec<NumberedChunk<'_>> = Vec::new();
    let mut rows_left = CHUNKED_ROWS_MAX;
    while !reader.is_empty() {
        let number = u32::try_from(reader.varint()?).ok()?;
        let own_times = reader.sized()?;
        let times = if own_times.is_empty() { chunks.last()?.chunk.times } else { own_times };
        let chunk = Chunk { times, values: reader.sized()? };
        let outline = chunk.check()?;
        rows_left = rows_left.checked_sub(outline.rows)?;
        chunks.push(NumberedChunk { number, outline, chunk });
    }
    Some(chunks)
}

/// Returns the samples of a history as rows.
pub(super) fn decode<'a>(record: &Record<'a>, numbering: u64) -> Result<Batch<'a>, FormatError> {
    let rows = chunks(record)?.into_iter().filter_map(|it| it.chunk.columns()?.rows(it.number));
    Ok(Batch { numbering, rows: rows.flatten().collect() })
}

/// Whether a body belongs to a numbering of downsampled samples.
pub fn is_downsampled(records: &Records) -> bool {
    records.iter().flatten().any(|record| matches!(record.get(BOUND), Some(Value::Int(1..))))
}

/// Puts chunks into records, and records into submissions.
pub(crate) struct HistoryWriter {
    numbering: u64,
    interval: i64,
    submissions: Vec<Records>,
    open: Records,
    /// The time of the bound that `open` needs.
    last_time: i64,
    record: Option<OpenRecord>,
}

struct OpenRecord {
    outline: Outline,
    bytes: Vec<u8>,
    previous_times: Vec<u8>,
}

impl HistoryWriter {
    pub(crate) fn new(numbering: u64, interval: i64) -> HistoryWriter {
        let open = Records::new();
        HistoryWriter { numbering, interval, submissions: Vec::new(), open, last_time: i64::MIN, record: None }
    }

    pub(crate) fn add_chunk(&mut self, number: u32, outline: Outline, chunk: Chunk<'_>) {
        let is_full =
            |open: &OpenRecord| open.bytes.len() >= BATCH_BYTES || open.outline.rows + outline.rows > CHUNKED_ROWS_MAX;
        if self.record.as_ref().is_some_and(is_full) {
            self.close_record();
        }
        let record = self.record.get_or_insert_with(|| OpenRecord {
            outline: Outline { rows: 0, ..outline },
            bytes: Vec::new(),
            previous_times: Vec::new(),
        });
        record.outline.first = record.outline.first.min(outline.first);
        record.outline.last = record.outline.last.max(outline.last);
        record.outline.rows += outline.rows;
        put_varint(&mut record.bytes, number.into());
        put_sized(&mut record.bytes, if chunk.times == record.previous_times { &[] } else { chunk.times });
        put_sized(&mut record.bytes, chunk.values);
        chunk.times.clone_into(&mut record.previous_times);
    }

    fn close_record(&mut self) {
        let Some(OpenRecord { outline, bytes, .. }) = self.record.take() else { return };
        let mut fields = RecordBuilder::new();
        put_numbering(&mut fields, self.numbering);
        fields.push(CHUNKS, Value::Bytes(&bytes));
        self.add_record(&mut fields, outline.first).expect("the limits of chunks keep them within a record");
        self.last_time = self.last_time.max(outline.last);
    }

    /// Returns `None` if the record is too large.
    pub(crate) fn add_record(&mut self, fields: &mut RecordBuilder, time: i64) -> Option<()> {
        let mut record = Records::new();
        record.push(fields, Timestamp::from_millis(time), false).ok()?;
        let room = (BODY_BYTES_MAX - BOUND_BYTES).checked_sub(record.bytes().len())?;
        if self.open.bytes().len() > room || self.open.len() + 1 == SUBMISSION_RECORDS_MAX {
            self.close_submission();
        }
        self.open.append(&record);
        self.last_time = self.last_time.max(time);
        Some(())
    }

    fn close_submission(&mut self) {
        if self.open.is_empty() {
            return;
        }
        let mut fields = RecordBuilder::new();
        put_numbering(&mut fields, self.numbering);
        fields.push(BOUND, Value::Int(self.interval));
        let time = Timestamp::from_millis(std::mem::replace(&mut self.last_time, i64::MIN));
        self.open.push(&mut fields, time, false).expect("two integers fit in a record");
        self.submissions.push(std::mem::take(&mut self.open));
    }

    pub(crate) fn finish(mut self) -> Vec<Records> {
        self.close_record();
        self.close_submission();
        self.submissions
    }
}
