//! What remote write and OTLP share: collecting the samples of a request within a memory limit, and refusing some of
//! them while the others go on.

mod histogram;
mod restrict;
#[cfg(test)]
pub(crate) mod shown;

use std::fmt::{Display, Write};

use vigil_promql::{Bucket, Histogram, Label, LabelSet, Layout, METRIC_NAME};

use crate::samples::{Sender, memory_of_labels};
use crate::{Exemplar, LabelError, Metadata, Point, Refusal, Samples, SeriesIndex, WriteReport};

pub(crate) use self::histogram::{HistogramError, SCHEMAS, Wholeness, check_histogram, merge_buckets};

/// Maximum bytes of a request, before and after decompression.
pub const REQUEST_BYTES_MAX: usize = 30 * 1024 * 1024;
/// Maximum bytes of the decoded samples of a request. They can be far more than the request, which may name a long
/// label once for many series.
pub const DECODED_BYTES_MAX: usize = 96 * 1024 * 1024;
/// Memory is reserved in steps of this size.
const RESERVATION_BYTES: usize = 128 * 1024;
/// Maximum characters of a sender's text in a message.
const QUOTED_CHARS_MAX: usize = 200;
/// Maximum labels of a series in a message.
const QUOTED_LABELS_MAX: usize = 12;

/// Reserves this many more bytes of the memory that all requests share, and returns whether there were that many.
pub type Reserve<'a> = &'a mut dyn FnMut(usize) -> bool;

/// Why nothing of a request is accepted.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PushError {
    #[error("invalid protobuf: {0}")]
    Protobuf(#[from] vigil_ingest::protocols::Malformed),
    #[error(transparent)]
    Otlp(#[from] vigil_ingest::protocols::otlp::Malformed),
    #[error("it is a message of remote write {0}, but its Content-Type names the other version")]
    OtherVersion(&'static str),
    #[error("its samples take more than {DECODED_BYTES_MAX} bytes")]
    TooLarge,
    /// It may be accepted later.
    #[error("the memory for requests is in use")]
    NoMemory,
}

/// The result of decoding a request.
#[derive(Clone, Debug, Default)]
pub struct Pushed {
    pub samples: Samples,
    pub refusal: Option<Refusal>,
}

impl Pushed {
    /// Counts refused samples. Only the first reason is formatted and reported.
    pub(crate) fn refuse(&mut self, samples: usize, reason: impl FnOnce() -> String) {
        let refusal = self.refusal.get_or_insert_with(|| Refusal { samples: 0, message: reason() });
        refusal.samples += samples;
    }
}

impl WriteReport {
    /// Adds what was refused before the samples reached the store.
    #[must_use]
    pub fn after(self, earlier: Option<Refusal>) -> WriteReport {
        let refusal = match (earlier, self.refusal) {
            (Some(earlier), Some(own)) => Some(Refusal {
                samples: earlier.samples + own.samples,
                message: format!("{}; {}", earlier.message, own.message),
            }),
            (earlier, own) => earlier.or(own),
        };
        WriteReport { refusal, ..self }
    }
}

/// Fills a [`Pushed`], and accounts for the memory of everything that it adds.
pub(crate) struct Collector<'a> {
    pub(crate) pushed: Pushed,
    reserve: Reserve<'a>,
    used_bytes: usize,
    reserved_bytes: usize,
}

impl<'a> Collector<'a> {
    pub(crate) fn new(reserve: Reserve<'a>) -> Collector<'a> {
        Collector { pushed: Pushed::default(), reserve, used_bytes: 0, reserved_bytes: 0 }
    }

    /// Accounts for memory that is about to be used.
    #[inline]
    pub(crate) fn charge(&mut self, bytes: usize) -> Result<(), PushError> {
        self.used_bytes += bytes;
        if self.used_bytes <= self.reserved_bytes { Ok(()) } else { self.reserve_more() }
    }

    /// Takes back a charge for memory that is free again. It stays reserved for the rest of the request.
    pub(crate) fn refund(&mut self, bytes: usize) {
        self.used_bytes -= bytes;
    }

    #[cold]
    fn reserve_more(&mut self) -> Result<(), PushError> {
        if self.used_bytes > DECODED_BYTES_MAX {
            return Err(PushError::TooLarge);
        }
        let missing = (self.used_bytes - self.reserved_bytes).next_multiple_of(RESERVATION_BYTES);
        if !(self.reserve)(missing) {
            return Err(PushError::NoMemory);
        }
        self.reserved_bytes += missing;
        Ok(())
    }

    /// Adds a series. Invalid labels are charged too, which bounds the time spent on them.
    pub(crate) fn add_series(
        &mut self,
        labels: &mut [Label<'_>],
    ) -> Result<Result<SeriesIndex, LabelError>, PushError> {
        self.charge(size_of::<usize>() + text_bytes(labels))?;
        Ok(self.pushed.samples.add_series(labels))
    }

    #[inline]
    pub(crate) fn add_float(&mut self, point: Point<f64>) -> Result<(), PushError> {
        self.charge(size_of::<Point<f64>>())?;
        self.pushed.samples.floats.push(point);
        Ok(())
    }

    pub(crate) fn add_histogram(&mut self, point: Point<Histogram>) -> Result<(), PushError> {
        let Histogram { positive, negative, layout, .. } = &point.value;
        let bucket_bytes = (positive.capacity() + negative.capacity()) * size_of::<Bucket>();
        let bound_bytes = if let Layout::Custom(bounds) = layout { bounds.len() * size_of::<f64>() } else { 0 };
        self.charge(size_of::<Point<Histogram>>() + bucket_bytes + bound_bytes)?;
        self.pushed.samples.histograms.push(point);
        Ok(())
    }

    pub(crate) fn add_exemplar(
        &mut self,
        series: SeriesIndex,
        labels: &[Label<'_>],
        time: i64,
        value: f64,
    ) -> Result<(), PushError> {
        // Version 2.0 may name one long text many times, so the copies are charged before they are made.
        self.charge(text_bytes(labels))?;
        let present = labels.iter().filter(|(name, value)| !name.is_empty() && !value.is_empty());
        let labels: LabelSet = present.map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
        let exemplar = Exemplar { labels, time, value };
        self.charge(exemplar.memory_bytes())?;
        self.pushed.samples.exemplars.push((series, exemplar));
        Ok(())
    }

    /// Returns the position of the resource.
    pub(crate) fn add_resource(&mut self, attributes: &LabelSet) -> Result<usize, PushError> {
        self.charge(memory_of_labels(attributes))?;
        let resources = &mut self.pushed.samples.resources;
        resources.push(attributes.clone());
        Ok(resources.len() - 1)
    }

    /// Sets the sender of the series from `first` on.
    pub(crate) fn set_sender(&mut self, first: usize, sender: Sender) -> Result<(), PushError> {
        let end = self.pushed.samples.series().len();
        self.charge((end - first) * size_of::<Sender>())?;
        self.pushed.samples.senders.resize(first, Sender::default());
        self.pushed.samples.senders.resize(end, sender);
        Ok(())
    }

    pub(crate) fn add_metadata(&mut self, metadata: Metadata) -> Result<(), PushError> {
        self.charge(size_of::<Metadata>() + metadata.family.len() + metadata.help.len() + metadata.unit.len())?;
        self.pushed.samples.metadata.push(metadata);
        Ok(())
    }
}

/// Returns the bytes of names and values, with one separator each.
fn text_bytes(labels: &[Label<'_>]) -> usize {
    labels.iter().map(|(name, value)| name.len() + value.len() + 2).sum()
}

/// Returns the start of a sender's text.
pub(crate) fn shortened(text: &str) -> &str {
    text.char_indices().nth(QUOTED_CHARS_MAX).map_or(text, |(end, _)| &text[..end])
}

/// Formats the reason for which a series is refused, with its labels as a selector.
pub(crate) fn about_series(labels: &[Label<'_>], reason: impl Display) -> String {
    let name = labels.iter().find(|(name, _)| *name == METRIC_NAME).map_or("", |(_, value)| value);
    let mut text = format!("{}{{", shortened(name).escape_debug());
    let others = labels.iter().filter(|(name, _)| *name != METRIC_NAME);
    for (index, (name, value)) in others.take(QUOTED_LABELS_MAX).enumerate() {
        let separator = if index == 0 { "" } else { ", " };
        // Writing to a string cannot fail.
        let _ = write!(text, "{separator}{}={:?}", shortened(name).escape_debug(), shortened(value));
    }
    format!("{text}}}: {}", shortened(&reason.to_string()))
}
