//! Decodes a `TimeSeries`. The two versions differ only in how they write labels, and in some field numbers.

use vigil_ingest::protocols::wire::{Malformed, Message, Wire};
use vigil_promql::{Label, STALE, is_stale};

use super::histogram::HistogramMessage;
use crate::push::{Collector, PushError, about_series};
use crate::{Point, SeriesIndex};

/// Field number of the labels in a series and in an exemplar.
const LABELS: u32 = 1;
/// Field number of the floats in a series.
const SAMPLES: u32 = 2;
/// Maximum labels that are read of one series or exemplar. The store has its own, lower limit.
const LABELS_MAX: usize = 1_024;

/// What differs between the versions.
pub(super) trait Dialect<'b> {
    /// Field number of the histograms in a series.
    const HISTOGRAMS: u32;
    /// Field number of the exemplars in a series.
    const EXEMPLARS: u32;

    /// Adds the texts of one occurrence of the field of labels.
    fn read_labels(&self, field: Wire<'b>, labels: &mut Labels<'b>) -> Result<(), Malformed>;
}

/// Why labels cannot be read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum TextError {
    #[error("a text is not UTF-8")]
    NotUtf8,
    #[error("the symbol {0} does not exist")]
    NoSymbol(u64),
    #[error("the last label has no value")]
    NoValue,
    #[error("there are more than {LABELS_MAX} labels")]
    TooMany,
}

/// The labels of one series or exemplar, in a buffer that is used again for the next.
#[derive(Default)]
pub(super) struct Labels<'b> {
    pub(super) pairs: Vec<Label<'b>>,
    /// A name whose value is still to come.
    name: Option<&'b str>,
    error: Option<TextError>,
}

impl<'b> Labels<'b> {
    fn clear(&mut self) {
        self.pairs.clear();
        self.name = None;
        self.error = None;
    }

    /// Adds a name, or the value of the previous name.
    #[inline]
    pub(super) fn push(&mut self, text: Result<&'b str, TextError>) {
        let text = text.unwrap_or_else(|error| {
            self.error.get_or_insert(error);
            "?"
        });
        match self.name.take() {
            None => self.name = Some(text),
            Some(name) if self.pairs.len() < LABELS_MAX => self.pairs.push((name, text)),
            Some(_) => self.error = Some(TextError::TooMany),
        }
    }

    fn error(&self) -> Option<TextError> {
        self.error.or(self.name.map(|_| TextError::NoValue))
    }
}

/// Decodes the series of one request.
pub(super) struct SeriesDecoder<'b, 'c> {
    pub(super) collector: Collector<'c>,
    pub(super) stale_histograms: usize,
    /// The labels of the latest series.
    pub(super) labels: Labels<'b>,
    exemplar_labels: Labels<'b>,
}

/// What the first pass over a series finds besides its labels.
#[derive(Default)]
pub(super) struct Outline<'b> {
    /// The fields from the first sample or exemplar on.
    points: &'b [u8],
    /// The number of floats and histograms.
    samples: usize,
    /// The start time that the release candidates of version 2.0 give to all samples of a series.
    start_time: i64,
    /// The `Metadata` of version 2.0.
    pub(super) metadata: &'b [u8],
}

impl<'b, 'c> SeriesDecoder<'b, 'c> {
    pub(super) fn new(collector: Collector<'c>) -> SeriesDecoder<'b, 'c> {
        SeriesDecoder { collector, stale_histograms: 0, labels: Labels::default(), exemplar_labels: Labels::default() }
    }

    /// Adds a series. Returns its outline, unless it was refused or has nothing to store.
    pub(super) fn series<D: Dialect<'b>>(
        &mut self,
        dialect: &D,
        bytes: &'b [u8],
    ) -> Result<Option<Outline<'b>>, PushError> {
        let outline = self.outline(dialect, bytes)?;
        if let Some(error) = self.labels.error() {
            self.refuse(outline.samples, error);
            return Ok(None);
        }
        if outline.points.is_empty() {
            return Ok(None);
        }
        let series = match self.collector.add_series(&mut self.labels.pairs)? {
            Ok(series) => series,
            Err(error) => {
                self.refuse(outline.samples, error);
                return Ok(None);
            }
        };
        for field in Message(outline.points) {
            let (number, Wire::Bytes(bytes)) = field? else { continue };
            if number == SAMPLES {
                self.collector.add_float(float(series, bytes, outline.start_time)?)?;
            } else if number == D::HISTOGRAMS {
                self.histogram(series, bytes, outline.start_time)?;
            } else if number == D::EXEMPLARS {
                self.exemplar(dialect, series, bytes)?;
            }
        }
        Ok(Some(outline))
    }

    /// Reads the labels, which protobuf allows to follow the samples.
    fn outline<D: Dialect<'b>>(&mut self, dialect: &D, bytes: &'b [u8]) -> Result<Outline<'b>, Malformed> {
        self.labels.clear();
        let mut outline = Outline::default();
        let mut fields = Message(bytes);
        loop {
            let from_here = fields.0;
            let Some(field) = fields.next() else { return Ok(outline) };
            match field? {
                (LABELS, value) => dialect.read_labels(value, &mut self.labels)?,
                (number @ SAMPLES..=4, value) => {
                    if !matches!(value, Wire::Bytes(_)) {
                        return Err(Malformed::Kind);
                    }
                    if outline.points.is_empty() {
                        outline.points = from_here;
                    }
                    outline.samples += usize::from(number != D::EXEMPLARS);
                }
                (5, Wire::Bytes(metadata)) => outline.metadata = metadata,
                (6, Wire::Varint(time)) => outline.start_time = time.cast_signed(),
                _ => {}
            }
        }
    }

    fn histogram(&mut self, series: SeriesIndex, bytes: &[u8], start_time: i64) -> Result<(), PushError> {
        let message = HistogramMessage::read(bytes, &mut self.collector)?;
        let time = message.time;
        let start_time = if message.start_time == 0 { start_time } else { message.start_time };
        if is_stale(message.sum) {
            self.stale_histograms += 1;
            return self.collector.add_float(Point { series, time, value: STALE, start_time });
        }
        match message.into_histogram() {
            Ok(value) => self.collector.add_histogram(Point { series, time, value, start_time })?,
            Err(error) => self.refuse(1, error),
        }
        Ok(())
    }

    fn exemplar(&mut self, dialect: &impl Dialect<'b>, series: SeriesIndex, bytes: &'b [u8]) -> Result<(), PushError> {
        self.exemplar_labels.clear();
        let mut value = 0.0;
        let mut time = 0;
        for field in Message(bytes) {
            match field? {
                (LABELS, labels) => dialect.read_labels(labels, &mut self.exemplar_labels)?,
                (2, Wire::Fixed64(bits)) => value = f64::from_bits(bits),
                (3, Wire::Varint(millis)) => time = millis.cast_signed(),
                _ => {}
            }
        }
        match self.exemplar_labels.error() {
            Some(error) => self.refuse(0, format_args!("in an exemplar, {error}")),
            None => self.collector.add_exemplar(series, &self.exemplar_labels.pairs, time, value)?,
        }
        Ok(())
    }

    /// Refuses samples of the latest series.
    pub(super) fn refuse(&mut self, samples: usize, reason: impl std::fmt::Display) {
        self.collector.pushed.refuse(samples, || about_series(&self.labels.pairs, reason));
    }
}

#[inline]
fn float(series: SeriesIndex, bytes: &[u8], start_time: i64) -> Result<Point<f64>, Malformed> {
    let mut point = Point { series, time: 0, value: 0.0, start_time };
    for field in Message(bytes) {
        match field? {
            (1, Wire::Fixed64(bits)) => point.value = f64::from_bits(bits),
            (2, Wire::Varint(millis)) => point.time = millis.cast_signed(),
            (3, Wire::Varint(millis)) => point.start_time = millis.cast_signed(),
            // Skipping these would store a 0 that nobody sent.
            (1 | 2, _) => return Err(Malformed::Kind),
            _ => {}
        }
    }
    Ok(point)
}

/// Calls `visit` for each number in one occurrence of a repeated field, which may be packed or not.
#[inline]
pub(super) fn each_varint(field: Wire<'_>, mut visit: impl FnMut(u64)) -> Result<(), Malformed> {
    match field {
        Wire::Varint(number) => visit(number),
        Wire::Bytes(packed) => {
            let mut numbers = Message(packed);
            while !numbers.0.is_empty() {
                visit(numbers.varint()?);
            }
        }
        Wire::Fixed32(_) | Wire::Fixed64(_) => return Err(Malformed::Kind),
    }
    Ok(())
}
