//! The series that match a selection, each with the numbers under which its samples are found.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::Arc;

use vigil_model::Reader;
use vigil_promql::StorageError;

use super::buffer::SeriesBuffer;
use super::sample_pages::{SamplePageReader, StoredChunk};
use super::samples::HeadChunks;
use super::search::{Candidate, Search};
use super::summary::TimeSpan;
use super::{IndexReader, PageError, Segment, origins, row_list};
use crate::SeriesKey;
use crate::format::put_sized;
use crate::limits::SELECTION_BYTES_MAX;
use crate::origin::Origin;

/// The memory of a series in a selection, besides its key and references.
const SERIES_OVERHEAD_BYTES: usize = 128;

/// A read needs too much memory. Unlike other errors of the index, it is the fault of the request.
#[derive(Debug, thiserror::Error)]
#[error("a selector matches too many series or hours for one query; add matchers, or shorten the time range")]
pub struct TooLarge;

/// One number of a series.
#[derive(Clone, Copy)]
pub(super) struct Reference {
    /// A position in [`Sources::numberings`].
    numbering: u32,
    number: u32,
    /// A position in [`Sources::origins`].
    origin: u32,
}

/// Where the samples of references are.
#[derive(Default)]
pub(super) struct Sources {
    numberings: Vec<NumberingSource>,
    origins: Vec<Vec<u8>>,
}

struct NumberingSource {
    segments: Vec<(Arc<Segment>, SamplePageReader)>,
    head_chunks: BTreeMap<u32, HeadChunks>,
    /// A copy of the selected series' rows in the head, which keeps changing: sized lists of rows.
    head_rows: Vec<u8>,
    /// Where the list of each number begins in `head_rows`, by ascending number.
    head_positions: Vec<(u32, u32)>,
}

#[derive(Default)]
pub(super) struct Selected {
    /// By [sortable](SeriesKey::write_sortable) key.
    series: BTreeMap<Vec<u8>, Vec<Reference>>,
    sources: Sources,
    origin_positions: BTreeMap<Vec<u8>, u32>,
    bytes: usize,
}

impl Selected {
    pub(super) fn find(search: &mut Search<'_>, candidates: &[Candidate]) -> Result<Selected, StorageError> {
        let mut selected = Selected::default();
        for candidate in candidates {
            selected.add_numbering(search, candidate)?;
        }
        Ok(selected)
    }

    /// Finds the series with samples in the hours that decide among origins.
    pub(super) fn with_deciding_samples(search: &mut Search<'_>) -> Result<Selected, StorageError> {
        search.member_times = origins::deciding_times(search.times);
        let candidates = search.with_samples(search.member_times);
        Selected::find(search, &candidates)
    }

    fn add_numbering(&mut self, search: &mut Search<'_>, candidate: &Candidate) -> Result<(), StorageError> {
        let numbering = self.sources.numberings.len() as u32;
        let mut numbers = Vec::new();
        let mut sortable = Vec::new();
        let reader = search.reader();
        let mut admitted = Ok(());
        search.definitions(candidate.id, &mut |defined| {
            if admitted.is_ok() {
                SeriesKey(defined.key).write_sortable(&mut sortable);
                let origin = self.origin_position(defined.origin);
                self.add_reference(&sortable, Reference { numbering, number: defined.number, origin });
                numbers.push(defined.number);
                admitted = self.account(reader);
            }
        })?;
        admitted?;
        if !numbers.is_empty() {
            numbers.sort_unstable();
            numbers.dedup();
            let source = NumberingSource::new(search, candidate, &numbers);
            self.bytes += source.head_rows.len();
            self.sources.numberings.push(source);
        }
        self.account(reader)
    }

    fn account(&self, reader: &IndexReader) -> Result<(), StorageError> {
        if self.bytes > SELECTION_BYTES_MAX { Err(TooLarge.into()) } else { (reader.meter)(self.bytes) }
    }

    fn origin_position(&mut self, origin: &[u8]) -> u32 {
        if let Some(position) = self.origin_positions.get(origin) {
            return *position;
        }
        let position = self.sources.origins.len() as u32;
        self.sources.origins.push(origin.to_vec());
        self.origin_positions.insert(origin.to_vec(), position);
        self.bytes += 2 * origin.len();
        position
    }

    fn add_reference(&mut self, sortable: &[u8], reference: Reference) {
        self.bytes += size_of::<Reference>();
        if let Some(references) = self.series.get_mut(sortable) {
            references.push(reference);
        } else {
            self.bytes += sortable.len() + SERIES_OVERHEAD_BYTES;
            self.series.insert(sortable.to_vec(), vec![reference]);
        }
    }

    pub(super) fn has_deltas(&self) -> bool {
        self.sources.origins.iter().any(|origin| Origin::parse(origin).is_delta)
    }

    pub(super) fn has_several_origins(&self) -> bool {
        self.series.values().any(|references| references.iter().any(|other| other.origin != references[0].origin))
    }

    /// Calls `visit` for each series in the order of their labels, with its references in the order of their origins.
    pub(super) fn each(
        self,
        mut visit: impl FnMut(SeriesKey<'_>, &[Reference], &Sources) -> Result<ControlFlow<()>, StorageError>,
    ) -> Result<(), StorageError> {
        let sources = self.sources;
        for (mut key, mut references) in self.series {
            references.sort_by_key(|reference| &sources.origins[reference.origin as usize]);
            if visit(SeriesKey::from_sortable(&mut key), &references, &sources)?.is_break() {
                break;
            }
        }
        Ok(())
    }
}

/// Splits references that are in the order of their origins.
pub(super) fn by_origin(references: &[Reference]) -> impl Iterator<Item = &[Reference]> {
    references.chunk_by(|a, b| a.origin == b.origin)
}

impl NumberingSource {
    fn new(search: &Search<'_>, candidate: &Candidate, numbers: &[u32]) -> NumberingSource {
        let mut head_rows = Vec::new();
        let mut head_positions = Vec::new();
        let mut head_chunks = BTreeMap::new();
        let segments = search.reader().parts(candidate.id, |head| {
            for number in numbers {
                head_positions.push((*number, head_rows.len() as u32));
                put_sized(&mut head_rows, head.samples.rows(*number));
                head_chunks.extend(head.samples.chunks(*number).map(|chunks| (*number, chunks.clone())));
            }
        });
        let with_reader = |segment: Arc<Segment>| {
            let hours = segment.hours().filter(|_| search.accepts_hours);
            let reader = SamplePageReader::new(&segment.pages, hours.unwrap_or(segment.layout.samples));
            (segment, reader)
        };
        NumberingSource {
            segments: segments.into_iter().map(with_reader).collect(),
            head_chunks,
            head_rows,
            head_positions,
        }
    }

    fn read_head(&self, number: u32, out: &mut SeriesBuffer) -> Option<()> {
        let Ok(found) = self.head_positions.binary_search_by_key(&number, |(number, _)| *number) else {
            return Some(());
        };
        let (_, position) = self.head_positions[found];
        row_list::read(Reader(&self.head_rows[position as usize..]).sized()?, |row| out.push(row))
    }
}

impl Sources {
    pub(super) fn origin(&self, reference: Reference) -> Origin<'_> {
        Origin::parse(&self.origins[reference.origin as usize])
    }

    /// Returns where the samples of some ascending numbers of one numbering are.
    pub(super) fn of_numbers(search: &Search<'_>, candidate: &Candidate, numbers: &[u32]) -> Sources {
        Sources { numberings: vec![NumberingSource::new(search, candidate, numbers)], origins: Vec::new() }
    }

    /// Like [`Sources::read`], for one of the numbers of [`Sources::of_numbers`].
    pub(super) fn read_number(
        &self,
        search: &mut Search<'_>,
        number: u32,
        times: TimeSpan,
        out: &mut SeriesBuffer,
    ) -> Result<(), StorageError> {
        self.read(search, &[Reference { numbering: 0, number, origin: 0 }], times, out)
    }

    /// Fills `out` with at least the rows that the references have within `times`.
    pub(super) fn read(
        &self,
        search: &mut Search<'_>,
        references: &[Reference],
        times: TimeSpan,
        out: &mut SeriesBuffer,
    ) -> Result<(), StorageError> {
        self.read_until(search, references, times, out, |_| false)
    }

    /// Like [`Sources::read`], but may end as soon as `out` has enough.
    pub(super) fn read_until(
        &self,
        search: &mut Search<'_>,
        references: &[Reference],
        times: TimeSpan,
        out: &mut SeriesBuffer,
        has_enough: impl Fn(&SeriesBuffer) -> bool,
    ) -> Result<(), StorageError> {
        out.clear();
        for reference in references {
            let source = &self.numberings[reference.numbering as usize];
            for (segment, reader) in &source.segments {
                if !segment.layout.summary.sample_times.overlaps(times) || has_enough(out) {
                    continue;
                }
                let mut add = |stored: StoredChunk<'_>| {
                    if !segment.has_lost(stored.member) {
                        out.push_chunk(stored.chunk)?;
                    }
                    Some(if has_enough(out) { ControlFlow::Break(()) } else { ControlFlow::Continue(()) })
                };
                search.tolerate_removal(reader.each_chunk(reference.number, times, &mut add))?;
            }
            let head_chunks = source.head_chunks.get(&reference.number).into_iter().flat_map(|chunks| chunks.iter());
            for owned in head_chunks.filter(|owned| owned.span.overlaps(times)) {
                if has_enough(out) {
                    return Ok(());
                }
                out.push_chunk(owned.stored().chunk).ok_or(PageError::Malformed)?;
            }
            source.read_head(reference.number, out).ok_or(PageError::Malformed)?;
        }
        Ok(())
    }
}
