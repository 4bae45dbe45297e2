//! The samples of a head, by the number of their series.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::buffer::SeriesBuffer;
use super::join::Sample;
use super::pages::{Extent, PageSink};
use super::row_list::{self, RowList};
use super::sample_pages::{SamplePageWriter, StoredChunk};
use super::summary::TimeSpan;
use crate::format::chunk::{self, Chunk, Outline};
use crate::format::history::NumberedChunk;
use crate::format::{Row, RowValue};

/// Shorter chunks of raw samples are unpacked, to be encoded together with their neighbours.
const KEPT_CHUNK_ROWS_MIN: usize = 128;
/// Series whose lists are allocated together. Numbers are dense, but those of a faulty peer need not be.
const GROUP: usize = 32;

/// A copy of a [`StoredChunk`].
#[derive(Clone)]
pub(super) struct OwnedChunk {
    member: u64,
    pub(super) span: TimeSpan,
    times_length: usize,
    bytes: Arc<[u8]>,
}

impl OwnedChunk {
    pub(super) fn new(outline: Outline, chunk: Chunk<'_>) -> OwnedChunk {
        OwnedChunk::copy_of(StoredChunk { member: 0, span: TimeSpan::of_chunk(outline), chunk })
    }

    pub(super) fn copy_of(StoredChunk { member, span, chunk }: StoredChunk<'_>) -> OwnedChunk {
        OwnedChunk { member, span, times_length: chunk.times.len(), bytes: [chunk.times, chunk.values].concat().into() }
    }

    pub(super) fn stored(&self) -> StoredChunk<'_> {
        let (times, values) = self.bytes.split_at(self.times_length);
        StoredChunk { member: self.member, span: self.span, chunk: Chunk { times, values } }
    }
}

/// The chunks of a series. The list is copied if it grows while a query reads it.
pub(super) type HeadChunks = Arc<Vec<OwnedChunk>>;

/// Samples in memory.
#[derive(Default)]
pub(super) struct HeadSamples {
    groups: BTreeMap<usize, Box<[RowList; GROUP]>>,
    list_bytes: usize,
    chunks: BTreeMap<u32, HeadChunks>,
    chunk_bytes: usize,
}

impl HeadSamples {
    pub(super) fn memory(&self) -> usize {
        self.groups.len() * size_of::<[RowList; GROUP]>() + self.list_bytes + self.chunk_bytes
    }

    pub(super) fn add(&mut self, rows: &[Row<'_>]) {
        let group_of = |row: &Row<'_>| row.number as usize / GROUP;
        for neighbours in rows.chunk_by(|a, b| group_of(a) == group_of(b)) {
            let group = self.groups.entry(group_of(&neighbours[0])).or_default();
            for row in neighbours {
                let list = &mut group[row.number as usize % GROUP];
                let capacity = list.capacity();
                list.push(row);
                self.list_bytes += list.capacity() - capacity;
            }
        }
    }

    /// Returns the encoded [`RowList`] of a series.
    pub(super) fn rows(&self, number: u32) -> &[u8] {
        let number = number as usize;
        self.groups.get(&(number / GROUP)).map_or(&[], |group| group[number % GROUP].bytes())
    }

    pub(super) fn add_chunk(&mut self, NumberedChunk { number, outline, chunk }: NumberedChunk<'_>) {
        if outline.interval == 0 && outline.rows < KEPT_CHUNK_ROWS_MIN {
            return self.add(&chunk.columns().and_then(|columns| columns.rows(number)).expect("the chunk is valid"));
        }
        let owned = OwnedChunk::new(outline, chunk);
        self.chunk_bytes += owned.bytes.len() + 2 * size_of::<OwnedChunk>();
        self.groups.entry(number as usize / GROUP).or_default();
        let chunks = Arc::make_mut(self.chunks.entry(number).or_default());
        chunks.insert(chunks.partition_point(|other| other.span.middle() <= owned.span.middle()), owned);
    }

    pub(super) fn chunks(&self, number: u32) -> Option<&HeadChunks> {
        self.chunks.get(&number)
    }

    /// Returns the numbers that have samples, ascending.
    pub(super) fn numbers(&self) -> impl Iterator<Item = u32> {
        let all = self.groups.keys().flat_map(|group| (group * GROUP..).take(GROUP)).map(|number| number as u32);
        all.filter(|number| !self.rows(*number).is_empty() || self.chunks.contains_key(number))
    }

    /// Returns the samples of a series in any order.
    pub(super) fn samples(&self, number: u32) -> Vec<Sample> {
        let mut buffer = SeriesBuffer::default();
        for owned in self.chunks(number).iter().flat_map(|chunks| chunks.iter()) {
            buffer.push_chunk(owned.stored().chunk).expect("the chunk is valid");
        }
        row_list::read(self.rows(number), |row| buffer.push(row)).expect("a list in memory is whole");
        buffer.take_samples(TimeSpan::ALL)
    }

    /// Writes the pages, and returns the place of their directory.
    pub(super) fn write<S: PageSink>(&self, sink: &mut S) -> Result<Extent, S::Error> {
        let mut writer = SamplePageWriter::default();
        let mut rows = Vec::new();
        let is_exemplar = |row: &Row<'_>| matches!(row.value, RowValue::Exemplar(_));
        for number in self.numbers() {
            let mut chunks = self.chunks(number).map(|chunks| chunks.to_vec()).unwrap_or_default();
            rows.clear();
            row_list::read(self.rows(number), |row| rows.push(row)).expect("a list in memory is whole");
            rows.sort_by_key(|row| (is_exemplar(row), row.time));
            // Queries need not sort a series whose chunks do not overlap.
            let kept_times: Vec<i64> = chunks.iter().map(|kept| kept.span.middle()).collect();
            let place = |row: &Row<'_>| (is_exemplar(row), kept_times.partition_point(|time| *time <= row.time));
            for rows in rows.chunk_by(|a, b| place(a) == place(b)) {
                chunk::encode(rows, &[], &mut |outline, chunk| chunks.push(OwnedChunk::new(outline, chunk)));
            }
            sort_by_time(&mut chunks);
            chunks.iter().try_for_each(|owned| writer.add(number, owned.stored(), sink))?;
        }
        writer.finish(sink)
    }
}

/// Sorts by the middle of each chunk, which the margin of a downsampled one does not move.
pub(super) fn sort_by_time(chunks: &mut [OwnedChunk]) {
    chunks.sort_by_key(|owned| owned.span.middle());
}
