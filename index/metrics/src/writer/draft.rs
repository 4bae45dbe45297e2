//! One write in the making: its definitions, its rows, and what was refused.

use std::collections::BTreeSet;

use vigil_model::limits::{BODY_BYTES_MAX, SUBMISSION_RECORDS_MAX};
use vigil_model::{RecordBuilder, Records, Timestamp, Value};
use vigil_promql::{Histogram, METRIC_NAME};

use super::definition::hash_of_resource;
use super::numbering::Standing;
use super::refusal::{Reason, offender, shortened};
use super::reserve::Claim;
use super::{Unconfirmed, Write, WriteContext, Writer};
use crate::format::history::HistoryWriter;
use crate::format::{self, Row, RowValue, batch, chunk, exemplar, histogram};
use crate::key::write_key;
use crate::limits::{BATCH_SPAN_MS, DESCRIPTIONS_MAX, HELP_BYTES_MAX, ROW_BYTES_MAX, TIMES};
use crate::origin::Origin;
use crate::{Exemplar, Metadata, Point, Refusal, Samples, SeriesIndex, WriteReport};

/// From this many samples of each series on, a history is smaller than batches.
const HISTORY_ROWS_MIN: usize = 8;

/// What became of a series of the samples.
#[derive(Clone, Copy)]
enum Admission {
    /// No sample has needed it yet.
    Open,
    Numbered(u32),
    Refused,
}

pub(super) struct Draft<'a> {
    writer: &'a mut Writer,
    samples: &'a Samples,
    context: WriteContext<'a>,
    /// By [`SeriesIndex`].
    admissions: Vec<Admission>,
    /// The hash of each resource of the samples.
    resources: Vec<String>,
    /// Definitions and descriptions.
    definitions: Records,
    unconfirmed: Unconfirmed,
    report: WriteReport,
    /// The first offender and the reason.
    message: Option<String>,
    fields: RecordBuilder,
}

impl<'a> Draft<'a> {
    pub(super) fn new(writer: &'a mut Writer, samples: &'a Samples, context: WriteContext<'a>) -> Draft<'a> {
        Draft {
            unconfirmed: Unconfirmed { generation: writer.numbering.generation(), ..Unconfirmed::default() },
            writer,
            samples,
            context,
            admissions: vec![Admission::Open; samples.series().len()],
            resources: samples.resources.iter().map(|resource| hash_of_resource(resource, context.scrub)).collect(),
            definitions: Records::new(),
            report: WriteReport::default(),
            message: None,
            fields: RecordBuilder::new(),
        }
    }

    pub(super) fn finish(mut self) -> Write {
        let samples = self.samples;
        let histograms: Vec<_> = samples.histograms.iter().map(|point| histogram_bytes(&point.value)).collect();
        let exemplars: Vec<_> = samples.exemplars.iter().map(|(_, exemplar)| self.exemplar_bytes(exemplar)).collect();

        let mut rows = Vec::with_capacity(samples.floats.len() + histograms.len() + exemplars.len());
        rows.extend(samples.floats.iter().filter_map(|point| self.row(point, RowValue::Float(point.value))));
        self.report.written.floats = rows.len();
        for (point, bytes) in samples.histograms.iter().zip(&histograms) {
            match bytes {
                Ok(bytes) => rows.extend(self.row(point, RowValue::Histogram(bytes))),
                Err(reason) => self.refuse(point.series, reason),
            }
        }
        self.report.written.histograms = rows.len() - self.report.written.floats;
        let written_samples = rows.len();
        for ((series, exemplar), bytes) in samples.exemplars.iter().zip(&exemplars) {
            let point = Point { series: *series, time: exemplar.time, value: (), start_time: 0 };
            match bytes {
                Ok(bytes) => rows.extend(self.row(&point, RowValue::Exemplar(bytes))),
                Err(reason) => self.refuse(*series, reason),
            }
        }
        self.report.written.exemplars = rows.len() - written_samples;
        samples.metadata.iter().for_each(|metadata| self.describe(metadata));

        let mut batches = Records::new();
        let (sample_rows, exemplar_rows) = rows.split_at_mut(written_samples);
        let mut histories = Vec::new();
        if is_history(sample_rows) && (self.context.allows_histories)() {
            histories = self.histories(sample_rows);
        } else {
            self.push_batches(sample_rows, &mut batches);
        }
        // An exemplar has texts. In a record of its own, it can be erased without any sample.
        exemplar_rows.chunks_mut(1).for_each(|row| self.push_batches(row, &mut batches));
        let refused = samples.floats.len() + samples.histograms.len() - written_samples;
        self.report.refusal = self.message.map(|message| Refusal { samples: refused, message });
        let mut stages = stages(self.definitions, &batches);
        stages.push(histories);
        stages.retain(|stage| !stage.is_empty());
        Write { stages, report: self.report, definitions: self.unconfirmed }
    }

    /// Returns `None` if the sample is refused.
    fn row<'v, T>(&mut self, point: &Point<T>, value: RowValue<'v>) -> Option<Row<'v>> {
        if !TIMES.contains(&point.time) {
            self.refuse(point.series, &Reason::Time(point.time));
            return None;
        }
        let number = self.number(point.series)?;
        Some(Row { number, time: point.time, start_time: point.start_time, value })
    }

    fn number(&mut self, series: SeriesIndex) -> Option<u32> {
        match self.admissions[series.0] {
            Admission::Numbered(number) => return Some(number),
            Admission::Refused => return None,
            Admission::Open => {}
        }
        let admitted = self.admit(series).inspect_err(|reason| self.refuse(series, reason)).ok();
        self.admissions[series.0] = admitted.map_or(Admission::Refused, Admission::Numbered);
        admitted
    }

    /// Returns the number of a series, and defines it if necessary.
    fn admit(&mut self, series: SeriesIndex) -> Result<u32, Reason> {
        let samples = self.samples;
        let key = samples.key(series);
        let sender = samples.senders.get(series.0).copied().unwrap_or_default();
        let resource = sender.resource.map_or("", |position| &self.resources[position]);
        let parts = [samples.origin.as_bytes(), resource.as_bytes(), &[u8::from(sender.is_delta)], key.as_bytes()];
        let fingerprint = self.writer.fingerprint(&parts);
        let is_new = match self.writer.numbering.standing(&fingerprint) {
            Standing::Defined(number) => return Ok(number),
            Standing::Undefined => false,
            Standing::New => true,
        };
        let series_max = self.writer.settings.series_max;
        let claim = Claim::of(key, samples.origin.as_bytes());
        let is_full = self.writer.active_series() >= series_max;
        let lacks_place = is_new && is_full && !self.writer.numbering.reserves.admit(claim, series_max);
        let may_be_inherited = is_new && self.writer.numbering.has_inherited();
        if lacks_place && !may_be_inherited {
            return Err(Reason::TooManySeries(series_max));
        }
        let number = self.writer.numbering.number_for(&fingerprint).ok_or(Reason::TooManySeries(series_max))?;
        let replica = self.writer.stored_labels(key, &samples.origin, self.context.scrub, &mut self.fields)?;
        let origin = Origin { replica: &replica, resource, is_delta: sender.is_delta }.to_string();
        let is_inherited = may_be_inherited && self.take_inherited(&origin);
        if lacks_place && !is_inherited {
            return Err(Reason::TooManySeries(series_max));
        }
        format::put_definition(&mut self.fields, self.writer.numbering(), number, &origin);
        self.definitions.push(&mut self.fields, Timestamp::from_millis(self.context.now), false)?;
        // The series of an earlier process fill the limit first, and then the reserves.
        let needs_reserve = if is_inherited { self.writer.numbering.own_series() >= series_max } else { is_full };
        self.writer.numbering.define(fingerprint, number, claim, needs_reserve);
        self.unconfirmed.series.push(fingerprint);
        Ok(number)
    }

    /// Whether an earlier process has written the series whose stored labels are in `fields`.
    fn take_inherited(&mut self, origin: &str) -> bool {
        let mut labels: Vec<_> = self.fields.iter().filter_map(|(name, value)| Some((name, value.as_str()?))).collect();
        let mut key = Vec::new();
        if write_key(&mut labels, &mut key).is_err() {
            return false;
        }
        let stored = self.writer.fingerprint(&[origin.as_bytes(), &key]);
        self.writer.numbering.take_inherited(&stored)
    }

    fn refuse(&mut self, series: SeriesIndex, reason: &Reason) {
        if self.message.is_none() {
            let offender = offender(self.samples.key(series), self.context.scrub);
            self.message = Some(format!("the series {offender} was refused: {reason}"));
        }
    }

    fn exemplar_bytes(&mut self, exemplar: &Exemplar) -> Result<Vec<u8>, Reason> {
        self.fields.clear();
        exemplar.labels.iter().for_each(|(name, value)| self.fields.push(name, Value::Str(value)));
        (self.context.scrub)(&mut self.fields);
        let labels = self.fields.iter().filter_map(|(name, value)| Some((name, value.as_str()?)));
        let mut bytes = Vec::new();
        exemplar::put(&mut bytes, exemplar.value, labels);
        within_row_limit(bytes)
    }

    /// Writes a description, unless the numbering has it already.
    fn describe(&mut self, metadata: &Metadata) {
        let Metadata { family, metric_type, help, unit } = metadata;
        let texts = [family.as_str(), metric_type.name(), help, unit];
        let fingerprint = self.writer.fingerprint(&texts.map(str::as_bytes));
        let numbering = &self.writer.numbering;
        if numbering.is_described(&fingerprint) {
            return;
        }
        let is_full = numbering.descriptions() + self.unconfirmed.descriptions.len() >= DESCRIPTIONS_MAX;
        let stored = Metadata {
            family: self.stored_text(METRIC_NAME, family),
            metric_type: *metric_type,
            help: self.stored_text("help", help),
            unit: self.stored_text("unit", unit),
        };
        if is_full {
            let family = shortened(&stored.family);
            self.message.get_or_insert(format!("the metric {family:?} was refused: {}", Reason::TooManyDescriptions));
            return;
        }
        self.fields.clear();
        format::put_description(&mut self.fields, self.writer.numbering(), &stored);
        let now = Timestamp::from_millis(self.context.now);
        self.definitions.push(&mut self.fields, now, false).expect("three short texts fit in a record");
        self.unconfirmed.descriptions.push(fingerprint);
    }

    /// Scrubs a text before it is cut, because the beginning of a secret might not be recognised.
    fn stored_text(&mut self, name: &str, text: &str) -> String {
        self.fields.clear();
        self.fields.push(name, Value::Str(text));
        (self.context.scrub)(&mut self.fields);
        let scrubbed = self.fields.nth(0).and_then(|value| value.as_str()).unwrap_or_default();
        let end = (0..=HELP_BYTES_MAX).rev().find(|end| scrubbed.is_char_boundary(*end)).unwrap_or(0);
        scrubbed[..end].to_owned()
    }

    fn histories(&self, rows: &mut [Row<'_>]) -> Vec<Records> {
        rows.sort_by_key(|row| (row.number, row.time));
        let mut writer = HistoryWriter::new(self.writer.numbering(), 0);
        for rows in rows.chunk_by(|a, b| a.number == b.number) {
            chunk::encode(rows, &[], &mut |outline, chunk| writer.add_chunk(rows[0].number, outline, chunk));
        }
        writer.finish()
    }

    fn push_batches(&mut self, rows: &mut [Row<'_>], batches: &mut Records) {
        // The sort is stable: series got their numbers in the order of arrival, so that order has the longest runs.
        rows.sort_by_key(|row| row.time);
        let mut rest = &*rows;
        while let Some(first) = rest.first() {
            self.fields.clear();
            let count = batch::put(&mut self.fields, self.writer.numbering(), rest);
            exemplar::put_searchable_labels(&mut self.fields, first);
            let time = Timestamp::from_millis(first.time);
            batches.push(&mut self.fields, time, false).expect("the limits of a batch keep it within a record");
            rest = &rest[count..];
        }
    }
}

/// Whether rows cover a longer time than a batch can, with many of each series.
fn is_history(rows: &[Row<'_>]) -> bool {
    if rows.iter().all(|row| (row.time - rows[0].time).abs() <= BATCH_SPAN_MS) {
        return false;
    }
    let numbers: BTreeSet<u32> = rows.chunk_by(|a, b| a.number == b.number).map(|run| run[0].number).collect();
    rows.len() >= HISTORY_ROWS_MIN * numbers.len()
}

fn histogram_bytes(histogram: &Histogram) -> Result<Vec<u8>, Reason> {
    if !histogram::is_valid(histogram) {
        return Err(Reason::Histogram);
    }
    let mut bytes = Vec::new();
    histogram::put(&mut bytes, histogram);
    within_row_limit(bytes)
}

fn within_row_limit(bytes: Vec<u8>) -> Result<Vec<u8>, Reason> {
    if bytes.len() > ROW_BYTES_MAX { Err(Reason::LargeRow) } else { Ok(bytes) }
}

/// See [`Write::stages`]. One submission is accepted or refused as a whole, so a small write needs only one stage.
fn stages(mut definitions: Records, batches: &Records) -> Vec<Vec<Records>> {
    let mut stages = Vec::new();
    if fits_submission(definitions.len() + batches.len(), definitions.bytes().len() + batches.bytes().len()) {
        definitions.append(batches);
        stages.push(submissions(&definitions));
    } else {
        stages.push(submissions(&definitions));
        stages.push(submissions(batches));
    }
    stages
}

fn submissions(records: &Records) -> Vec<Records> {
    let mut submissions = Vec::new();
    let mut first = 0;
    let mut bytes = 0;
    for (position, record) in records.iter_raw().enumerate() {
        if !fits_submission(position + 1 - first, bytes + record.len()) {
            submissions.push(records.slice(first..position));
            first = position;
            bytes = 0;
        }
        bytes += record.len();
    }
    if first < records.len() {
        submissions.push(records.slice(first..records.len()));
    }
    submissions
}

fn fits_submission(records: usize, bytes: usize) -> bool {
    records <= SUBMISSION_RECORDS_MAX && bytes <= BODY_BYTES_MAX
}
