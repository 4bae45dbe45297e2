//! Turns the raw numberings of a log into the records of a downsampled one.

use std::collections::BTreeMap;
use std::sync::Arc;

use vigil_model::{RecordBuilder, Records, Value};

use super::join::encode;
use super::rollup::{Kind, roll_up, thin_counter};
use super::samples::{HeadSamples, OwnedChunk};
use crate::SeriesKey;
use crate::format::chunk::Outline;
use crate::format::history::{HistoryWriter, NumberedChunk};
use crate::format::{self, Batch, Definition, Entry, FormatError, Row, RowValue};

/// Memory for raw samples, after which they are downsampled.
const RAW_BYTES_MAX: usize = 128 * 1024 * 1024;
/// Memory for downsampled samples, and for labels, after which they should be written.
const RESULT_BYTES_MAX: usize = 128 * 1024 * 1024;
/// The memory of a series, besides its labels.
const SERIES_OVERHEAD_BYTES: usize = 160;

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Series {
    key: Vec<u8>,
    origin: String,
}

impl Series {
    fn kind(&self) -> Kind {
        Kind::of(&self.key, self.origin.as_bytes())
    }
}

/// Takes the bodies of one log in ascending order.
#[derive(Default)]
pub struct Downsampler {
    interval: i64,
    /// By the number that they have here.
    series: Vec<Arc<Series>>,
    numbers: BTreeMap<Arc<Series>, u32>,
    label_bytes: usize,
    /// The numbering that is being read, and the numbers here by those that it gives.
    numbering: u64,
    renumbered: BTreeMap<u32, u32>,
    raw: HeadSamples,
    downsampled: HeadSamples,
}

type Chunks = Vec<(Outline, OwnedChunk)>;

/// Downsampled series that have no numbering yet.
pub struct DownsampledSeries {
    interval: i64,
    series: Vec<(Arc<Series>, Chunks)>,
}

impl Downsampler {
    pub fn new(interval: i64) -> Downsampler {
        Downsampler { interval, ..Downsampler::default() }
    }

    /// Adds the samples of a body. Exemplars, descriptions and the samples of erased series are left out.
    pub fn add(&mut self, records: &Records) -> Result<(), FormatError> {
        for record in records.iter().flatten() {
            match format::decode(&record)? {
                Entry::Definition(definition) => self.define(&definition),
                Entry::Batch(batch) => self.add_batch(batch),
                Entry::Description(_) | Entry::Bound => {}
            }
            if self.raw.memory() >= RAW_BYTES_MAX {
                self.downsample_raw();
            }
        }
        Ok(())
    }

    /// Whether its samples must be [taken](Downsampler::take) before more are added.
    pub fn is_full(&self) -> bool {
        self.downsampled.memory() >= RESULT_BYTES_MAX
    }

    /// Whether the next numbering should go to a new downsampler, because most series of this one have ended.
    pub fn has_too_many_labels(&self) -> bool {
        self.label_bytes >= RESULT_BYTES_MAX && self.series.len() >= 2 * self.renumbered.len()
    }

    fn enter(&mut self, numbering: u64) {
        if std::mem::replace(&mut self.numbering, numbering) != numbering {
            self.renumbered.clear();
        }
    }

    fn define(&mut self, definition: &Definition<'_>) {
        self.enter(definition.numbering);
        let series = Series { key: definition.key().as_bytes().to_vec(), origin: definition.origin.to_owned() };
        let number = self.numbers.entry(Arc::new(series)).or_insert_with_key(|series| {
            self.label_bytes += series.key.len() + SERIES_OVERHEAD_BYTES;
            self.series.push(series.clone());
            (self.series.len() - 1) as u32
        });
        self.renumbered.insert(definition.number, *number);
    }

    fn add_batch(&mut self, batch: Batch<'_>) {
        self.enter(batch.numbering);
        let mut rows = Vec::with_capacity(batch.rows.len());
        for of_series in batch.rows.chunk_by(|a, b| a.number == b.number) {
            let Some(&number) = self.renumbered.get(&of_series[0].number) else { continue };
            let samples = of_series.iter().filter(|row| !matches!(row.value, RowValue::Exemplar(_)));
            rows.extend(samples.map(|row| Row { number, ..*row }));
        }
        self.raw.add(&rows);
    }

    fn downsample_raw(&mut self) {
        let raw = std::mem::take(&mut self.raw);
        for number in raw.numbers() {
            let samples = roll_up(raw.samples(number), self.series[number as usize].kind(), self.interval);
            encode(&samples, &mut |outline, chunk| {
                self.downsampled.add_chunk(NumberedChunk { number, outline, chunk })
            });
        }
    }

    /// Takes all samples so far, if there are any.
    pub fn take(&mut self) -> Option<DownsampledSeries> {
        self.downsample_raw();
        let downsampled = std::mem::take(&mut self.downsampled);
        let mut all = Vec::new();
        for number in downsampled.numbers() {
            let series = &self.series[number as usize];
            // An interval may have been downsampled in several parts.
            let mut samples = roll_up(downsampled.samples(number), series.kind(), self.interval);
            thin_counter(&mut samples, series.kind());
            let mut chunks = Vec::new();
            encode(&samples, &mut |outline, chunk| chunks.push((outline, OwnedChunk::new(outline, chunk))));
            all.push((series.clone(), chunks));
        }
        (!all.is_empty()).then_some(DownsampledSeries { interval: self.interval, series: all })
    }
}

impl DownsampledSeries {
    /// Returns the submissions of the definitions, and then those of the samples. The definitions are dated at the
    /// `arrival` of the raw samples, so that the numbering expires when these would have.
    pub fn stages(&self, numbering: u64, arrival: i64) -> Result<[Vec<Records>; 2], FormatError> {
        let mut definitions = HistoryWriter::new(numbering, self.interval);
        let mut histories = HistoryWriter::new(numbering, self.interval);
        let mut fields = RecordBuilder::new();
        for (number, (series, chunks)) in (0..).zip(&self.series) {
            fields.clear();
            SeriesKey(&series.key).labels().for_each(|(name, value)| fields.push(name, Value::Str(value)));
            format::put_definition(&mut fields, numbering, number, &series.origin);
            definitions.add_record(&mut fields, arrival).ok_or(FormatError::Labels)?;
            chunks.iter().for_each(|(outline, owned)| histories.add_chunk(number, *outline, owned.stored().chunk));
        }
        Ok([definitions.finish(), histories.finish()])
    }
}
