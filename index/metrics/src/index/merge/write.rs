//! Writes a merged segment, one series at a time. Chunks are copied as they are.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::sync::Arc;

use vigil_model::ranges::{self, Ranges};
use vigil_promql::METRIC_NAME;

use super::label_table::LabelTable;
use super::{MERGED, Member, Merge, MergedLayout, decode_members, encode_members};
use crate::SeriesKey;
use crate::index::buffer::SeriesBuffer;
use crate::index::definitions::{DefinedSeries, DefinitionCursor, DefinitionWriter};
use crate::index::rollup::{Kind, roll_up};
use crate::index::sample_pages::{SamplePageReader, SamplePageWriter, StoredChunk};
use crate::index::samples::{OwnedChunk, sort_by_time};
use crate::index::summary::{Summary, TimeSpan};
use crate::index::{NumberingId, PageError, PageSink, Segment, SegmentLayout, descriptions, join};
use crate::limits::HOUR_MS;

#[derive(Debug, thiserror::Error)]
pub enum MergeError<E> {
    #[error(transparent)]
    Read(#[from] PageError),
    #[error(transparent)]
    Write(E),
    #[error("the merge was stopped")]
    Stopped,
}

/// A numbering or a merged segment.
struct Input<'a> {
    segments: &'a [Arc<Segment>],
    samples: Vec<SamplePageReader>,
    hours: Option<SamplePageReader>,
    /// For each of its members, the position in the result, unless it is lost.
    positions: Vec<Option<u64>>,
}

/// The fields are in the order by which definitions are sorted.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Series {
    metric: Vec<u8>,
    key: Vec<u8>,
    origin: Vec<u8>,
}

/// Where the inputs have a series.
#[derive(Default)]
struct Occurrences {
    /// The position of an input, and a number in it.
    numbers: BTreeSet<(usize, u32)>,
    members: Ranges,
}

impl Merge {
    /// Returns the id and layout of the result. Nodes lend numbers under that id, so it is a hash of what they mean.
    pub fn write<S: PageSink>(
        &self,
        sink: &mut S,
        is_stopping: &dyn Fn() -> bool,
    ) -> Result<(NumberingId, SegmentLayout), MergeError<S::Error>> {
        let mut members: Vec<Member> = self.inputs.iter().flat_map(|(id, it)| members_of(*id, it)).collect();
        members.retain(|member| !member.is_lost);
        members.sort_by_key(|member| member.first_seq);
        let inputs: Vec<Input<'_>> = self.inputs.iter().map(|(id, it)| Input::new(*id, it, &members)).collect();

        let mut output = Output { hours: self.has_hours.then(SamplePageWriter::default), ..Output::default() };
        members.iter().for_each(|member| _ = output.hash.update(&member.first_seq.to_le_bytes()));
        let mut all_series = SortedSeries::open(&inputs)?;
        while let Some((series, occurrences)) = all_series.advance()? {
            if is_stopping() {
                return Err(MergeError::Stopped);
            }
            if !occurrences.members.is_empty() {
                output.add(&series, &occurrences, &inputs, sink)?;
            }
        }

        let hash = u64::from_le_bytes(*output.hash.finalize().as_bytes().first_chunk().expect("a hash has 32 bytes"));
        let log = self.inputs.keys().next().expect("a merge has inputs").log;
        let summary = self.summary(&members, output.series.into());
        let layout =
            output.finish(summary, members, &merged_descriptions(&inputs)?, sink).map_err(MergeError::Write)?;
        Ok((NumberingId { log, first_seq: MERGED | hash }, layout))
    }

    fn summary(&self, members: &[Member], series: u64) -> Summary {
        let mut summary =
            Summary { defined: std::iter::once(0..series).collect(), numbers_end: series, ..Summary::default() };
        for member in members {
            summary.add_seq(member.seqs.start);
            summary.add_seq(member.seqs.end - 1);
            summary.sample_times = summary.sample_times.union(member.sample_times);
            summary.rows += member.rows;
        }
        for input in self.segments().map(|segment| &segment.layout.summary) {
            summary.description_times = summary.description_times.union(input.description_times);
            summary.is_downsampled |= input.is_downsampled;
        }
        summary
    }
}

fn members_of(id: NumberingId, segments: &[Arc<Segment>]) -> Vec<Member> {
    if let Some(merged) = &segments[0].layout.merged {
        return merged.members.clone();
    }
    let summaries = || segments.iter().map(|segment| &segment.layout.summary);
    let start = summaries().map(|summary| summary.seqs.start).fold(u64::MAX, u64::min);
    vec![Member {
        first_seq: id.first_seq,
        seqs: start..summaries().map(|summary| summary.seqs.end).fold(0, u64::max),
        sample_times: summaries().fold(TimeSpan::default(), |all, summary| all.union(summary.sample_times)),
        rows: summaries().map(|summary| summary.rows).sum(),
        is_lost: false,
    }]
}

impl<'a> Input<'a> {
    fn new(id: NumberingId, segments: &'a [Arc<Segment>], result: &[Member]) -> Input<'a> {
        let position = |member: &Member| {
            let found = result.binary_search_by_key(&member.first_seq, |other| other.first_seq).ok()?;
            (!member.is_lost).then_some(found as u64)
        };
        Input {
            segments,
            samples: segments.iter().map(|it| SamplePageReader::new(&it.pages, it.layout.samples)).collect(),
            hours: segments[0].hours().map(|hours| SamplePageReader::new(&segments[0].pages, hours)),
            positions: members_of(id, segments).iter().map(position).collect(),
        }
    }

    /// Returns the positions in the result of some encoded members. A plain numbering names none.
    fn translate(&self, members: &[u8]) -> Ranges {
        let own = if members.is_empty() { std::iter::once(0..1).collect() } else { decode_members(members) };
        let positions = own.into_iter().flatten().filter_map(|member| *self.positions.get(member as usize)?);
        ranges::normalise(positions.map(|position| position..position + 1).collect())
    }

    fn chunks(&self, readers: &[SamplePageReader], number: u32) -> Result<Vec<OwnedChunk>, PageError> {
        let mut chunks = Vec::new();
        for reader in readers {
            reader.each_chunk(number, TimeSpan::ALL, &mut |stored| {
                let member = *self.positions.get(stored.member as usize)?;
                chunks.extend(member.map(|member| OwnedChunk::copy_of(StoredChunk { member, ..stored })));
                Some(ControlFlow::Continue(()))
            })?;
        }
        Ok(chunks)
    }
}

/// The series of all inputs in their order.
struct SortedSeries<'a> {
    inputs: &'a [Input<'a>],
    /// One for each segment, with the position of its input.
    cursors: Vec<(usize, DefinitionCursor<'a>)>,
    /// The series at which cursors stand, with the positions of these cursors.
    upcoming: BTreeMap<Series, (Occurrences, Vec<usize>)>,
}

impl<'a> SortedSeries<'a> {
    fn open(inputs: &'a [Input<'a>]) -> Result<SortedSeries<'a>, PageError> {
        let mut sorted = SortedSeries { inputs, cursors: Vec::new(), upcoming: BTreeMap::new() };
        for (position, input) in inputs.iter().enumerate() {
            for segment in input.segments {
                sorted.cursors.push((position, DefinitionCursor::open(&*segment.pages, segment.layout.definitions)?));
                sorted.move_cursor(sorted.cursors.len() - 1)?;
            }
        }
        Ok(sorted)
    }

    fn move_cursor(&mut self, position: usize) -> Result<(), PageError> {
        let (input, cursor) = &mut self.cursors[position];
        let Some(DefinedSeries { key, origin, number, members }) = cursor.advance()? else { return Ok(()) };
        let series =
            Series { metric: SeriesKey(key).value(METRIC_NAME).to_vec(), key: key.to_vec(), origin: origin.to_vec() };
        let (occurrences, waiting) = self.upcoming.entry(series).or_default();
        occurrences.numbers.insert((*input, number));
        occurrences.members = ranges::union(&occurrences.members, &self.inputs[*input].translate(members));
        waiting.push(position);
        Ok(())
    }

    fn advance(&mut self) -> Result<Option<(Series, Occurrences)>, PageError> {
        // A segment may have the same series again under another number.
        while let Some(cursor) = self.upcoming.first_entry().and_then(|mut first| first.get_mut().1.pop()) {
            self.move_cursor(cursor)?;
        }
        Ok(self.upcoming.pop_first().map(|(series, (occurrences, _))| (series, occurrences)))
    }
}

#[derive(Default)]
struct Output {
    series: u32,
    hash: blake3::Hasher,
    definitions: DefinitionWriter,
    labels: LabelTable,
    samples: SamplePageWriter,
    hours: Option<SamplePageWriter>,
}

impl Output {
    fn add<S: PageSink>(
        &mut self,
        series: &Series,
        occurrences: &Occurrences,
        inputs: &[Input<'_>],
        sink: &mut S,
    ) -> Result<(), MergeError<S::Error>> {
        let Series { metric, key, origin } = series;
        let number = self.series;
        self.series += 1;
        self.hash.update(&key.len().to_le_bytes()).update(key).update(origin);
        self.labels.add(SeriesKey(key), &occurrences.members);
        let defined = DefinedSeries { key, origin, number, members: &encode_members(&occurrences.members) };
        self.definitions.add(metric, defined, sink).map_err(MergeError::Write)?;

        let mut chunks = Vec::new();
        let mut coarsest = Vec::new();
        for (input, old_number) in &occurrences.numbers {
            let input = &inputs[*input];
            let of_input = input.chunks(&input.samples, *old_number)?;
            match input.hours {
                Some(_) => coarsest.extend(input.chunks(input.hours.as_slice(), *old_number)?),
                None => coarsest.extend_from_slice(&of_input),
            }
            chunks.extend(of_input);
        }
        sort_by_time(&mut chunks);
        let mut write = |writer: &mut SamplePageWriter, chunks: &[OwnedChunk]| {
            chunks.iter().try_for_each(|owned| writer.add(number, owned.stored(), sink)).map_err(MergeError::Write)
        };
        write(&mut self.samples, &chunks)?;
        match &mut self.hours {
            Some(hours) => write(hours, &by_the_hour(&coarsest, Kind::of(key, origin))?),
            None => Ok(()),
        }
    }

    fn finish<S: PageSink>(
        self,
        summary: Summary,
        members: Vec<Member>,
        descriptions: &[u8],
        sink: &mut S,
    ) -> Result<SegmentLayout, S::Error> {
        let hours = self.hours.map(|hours| hours.finish(sink)).transpose()?;
        Ok(SegmentLayout {
            summary,
            merged: Some(MergedLayout { members, labels: self.labels.write(sink)?, hours }),
            definitions: self.definitions.finish(sink)?,
            samples: self.samples.finish(sink)?,
            descriptions: sink.write(descriptions)?,
        })
    }
}

fn by_the_hour(chunks: &[OwnedChunk], kind: Kind) -> Result<Vec<OwnedChunk>, PageError> {
    let mut buffer = SeriesBuffer::default();
    chunks.iter().try_for_each(|owned| buffer.push_chunk(owned.stored().chunk)).ok_or(PageError::Malformed)?;
    let samples = roll_up(buffer.take_samples(TimeSpan::ALL), kind, HOUR_MS);
    let mut hours = Vec::new();
    join::encode(&samples, &mut |outline, chunk| hours.push(OwnedChunk::new(outline, chunk)));
    Ok(hours)
}

fn merged_descriptions(inputs: &[Input<'_>]) -> Result<Vec<u8>, PageError> {
    let mut all: BTreeMap<_, Ranges> = BTreeMap::new();
    for input in inputs {
        for segment in input.segments {
            let page = segment.pages.page(segment.layout.descriptions)?;
            for (metadata, members) in descriptions::read_page(&page) {
                all.entry(metadata).or_default().extend(input.translate(members));
            }
        }
    }
    let mut page = Vec::new();
    for (metadata, members) in all.into_iter().filter(|(_, members)| !members.is_empty()) {
        descriptions::put_in_page(&mut page, &metadata, &encode_members(&ranges::normalise(members)));
    }
    Ok(page)
}
