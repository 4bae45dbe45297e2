//! The records of one numbering that are in no segment yet.

use vigil_model::ranges;

use super::definitions::HeadDefinitions;
use super::pages::PageSink;
use super::samples::HeadSamples;
use super::summary::{Summary, TimeSpan};
use super::{SegmentLayout, descriptions};
use crate::format::history::NumberedChunk;
use crate::format::{Batch, Entry};

/// The ranges of defined numbers that a segment lists. Beyond it, gaps between them are forgotten.
const DEFINED_RANGES_MAX: usize = 16;

#[derive(Default)]
pub(super) struct Head {
    pub(super) summary: Summary,
    pub(super) definitions: HeadDefinitions,
    pub(super) samples: HeadSamples,
    /// A page of [`descriptions`].
    pub(super) descriptions: Vec<u8>,
}

impl Head {
    pub(super) fn memory(&self) -> usize {
        let defined = size_of_val(self.summary.defined.as_slice());
        size_of::<Head>() + defined + self.definitions.memory() + self.samples.memory() + self.descriptions.capacity()
    }

    pub(super) fn add(&mut self, entry: &Entry<'_>) {
        match entry {
            Entry::Definition(definition) => {
                self.summary.add_defined(definition.number);
                self.definitions.add(definition);
            }
            Entry::Batch(batch) => self.add_batch(batch),
            Entry::Bound => {}
            Entry::Description(description) => {
                self.summary.description_times = self.summary.description_times.union(TimeSpan::at(description.time));
                descriptions::put_in_page(&mut self.descriptions, &description.metadata, &[]);
            }
        }
    }

    pub(super) fn add_chunk(&mut self, chunk: NumberedChunk<'_>) {
        let summary = &mut self.summary;
        summary.sample_times = summary.sample_times.union(TimeSpan::of_chunk(chunk.outline));
        summary.numbers_end = summary.numbers_end.max(u64::from(chunk.number) + 1);
        summary.rows += chunk.outline.rows as u64;
        summary.is_downsampled |= chunk.outline.interval > 0;
        self.samples.add_chunk(chunk);
    }

    fn add_batch(&mut self, batch: &Batch<'_>) {
        let summary = &mut self.summary;
        for row in &batch.rows {
            summary.sample_times = summary.sample_times.union(TimeSpan::at(row.time));
            summary.numbers_end = summary.numbers_end.max(u64::from(row.number) + 1);
        }
        summary.rows += batch.rows.len() as u64;
        self.samples.add(&batch.rows);
    }

    pub(super) fn write<S: PageSink>(&self, sink: &mut S) -> Result<SegmentLayout, S::Error> {
        let defined = ranges::bridge(ranges::normalise(self.summary.defined.clone()), DEFINED_RANGES_MAX);
        Ok(SegmentLayout {
            summary: Summary { defined, ..self.summary.clone() },
            definitions: self.definitions.write(sink)?,
            samples: self.samples.write(sink)?,
            descriptions: sink.write(&self.descriptions)?,
            merged: None,
        })
    }
}
