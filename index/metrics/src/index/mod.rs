//! The series index: the records of class `metrics`, transposed so that a series can be read at once.
//!
//! The index keeps each numbering apart, with definitions and samples connected only by their numbers. Records can
//! therefore arrive in any order, and more than once. New ones go into the numbering's *head* in memory, which the
//! shell writes as an immutable *segment* now and then. Finished numberings are [merged](merge). Only a query joins the
//! samples of a series and chooses among its origins.
//!
//! Nothing is ever edited. When records leave the log, [`Index::forget`] drops the heads and segments that may have
//! them, and lists their blocks as [`Replay`]s for the shell to add again.

mod budget;
mod buffer;
mod cardinality;
mod definitions;
mod deltas;
mod descriptions;
mod downsampler;
mod head;
mod join;
mod listing;
pub mod loan;
mod matching;
mod memory_pages;
mod merge;
mod origins;
mod pages;
mod reader;
mod rollup;
mod row_list;
mod runs;
mod sample_pages;
mod samples;
mod search;
mod selected;
mod streams;
mod summary;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use vigil_model::{BlockRef, LogNumber, Records, ranges};

pub use self::downsampler::{DownsampledSeries, Downsampler};
use self::head::Head;
use self::merge::{Generation, MergedLayout};
pub use self::merge::{Merge, MergeError, MergePolicy, NumberingBlocks};
pub use self::pages::{Extent, PageError, PageSink, PageSource};
pub use self::reader::{IndexReader, SharedIndex};
pub use self::selected::TooLarge;
use self::summary::{Summary, TimeSpan};
use crate::format::history::{self, NumberedChunk};
use crate::format::{self, Entry};

/// One numbering of one log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct NumberingId {
    log: u32,
    first_seq: u64,
}

impl NumberingId {
    pub fn log(self) -> LogNumber {
        LogNumber(self.log)
    }
}

/// What a segment holds, and where. The shell stores it, and hands it back after a restart.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SegmentLayout {
    summary: Summary,
    definitions: Extent,
    samples: Extent,
    descriptions: Extent,
    merged: Option<MergedLayout>,
}

/// The records that one or more heads once had.
#[derive(Clone)]
pub struct Segment {
    /// The shell's name for it.
    pub file: u64,
    pub layout: SegmentLayout,
    pub pages: Arc<dyn PageSource>,
}

/// Blocks whose records of one numbering must be added again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Replay {
    pub numbering: NumberingId,
    /// The blocks that no segment has yet.
    seqs: Range<u64>,
    /// How many of them are in the head. A restart loses the head, and so this count.
    #[serde(skip)]
    done: u64,
    /// The times of the numbering's samples, at which results are incomplete meanwhile.
    times: TimeSpan,
}

impl Replay {
    pub fn remaining(&self) -> Range<u64> {
        self.seqs.start + self.done..self.seqs.end
    }
}

#[derive(Default)]
struct Numbering {
    segments: Vec<Arc<Segment>>,
    head: Option<Box<Head>>,
    /// Covers the times of everything that it has had, so that a query need not look at the segments of all years.
    times: TimeSpan,
}

impl Numbering {
    fn merged(&self) -> Option<&MergedLayout> {
        self.segments.first()?.layout.merged.as_ref()
    }

    fn is_downsampled(&self) -> bool {
        self.summaries().any(|summary| summary.is_downsampled)
    }

    /// Whether it may have records of these blocks.
    fn touches(&self, seqs: &[Range<u64>]) -> bool {
        match self.merged() {
            Some(merged) => merged.live_members().any(|member| ranges::touches(seqs, &member.seqs)),
            None => self.summaries().any(|summary| ranges::touches(seqs, &summary.seqs)),
        }
    }

    fn summaries(&self) -> impl Iterator<Item = &Summary> {
        let of_segments = self.segments.iter().map(|segment| &segment.layout.summary);
        of_segments.chain(self.head.iter().map(|head| &head.summary))
    }

    fn sample_times(&self) -> TimeSpan {
        self.summaries().fold(TimeSpan::default(), |all, summary| all.union(summary.sample_times))
    }
}

enum Decoded<'a> {
    Entry(Entry<'a>),
    /// Its samples stay in their chunks.
    History(Vec<NumberedChunk<'a>>),
}

/// The decoded records of one body. Decoding needs no access to the index, so queries go on meanwhile.
pub struct DecodedBody<'a> {
    block: BlockRef,
    entries: Vec<(u64, Decoded<'a>)>,
    /// The number of records that were not understood.
    pub skipped: u64,
}

impl<'a> DecodedBody<'a> {
    /// Decodes the records of all numberings, or only those of one.
    pub fn new(block: BlockRef, records: &'a Records, only: Option<NumberingId>) -> DecodedBody<'a> {
        let mut body = DecodedBody { block, entries: Vec::new(), skipped: 0 };
        for record in records.iter().flatten() {
            let numbering = format::numbering_of(&record);
            if only.is_some_and(|only| numbering != Some(only.first_seq)) {
                continue;
            }
            let decoded = match format::is_history(&record) {
                true => history::chunks(&record).map(Decoded::History),
                false => format::decode(&record).map(Decoded::Entry),
            };
            match (numbering, decoded) {
                (Some(numbering), Ok(entry)) => body.entries.push((numbering, entry)),
                _ => body.skipped += 1,
            }
        }
        body
    }
}

/// The heads and segments of all numberings.
#[derive(Default)]
pub struct Index {
    numberings: BTreeMap<NumberingId, Numbering>,
    /// The most recent samples last.
    replays: Vec<Replay>,
    head_bytes: usize,
    rows: u64,
    generation: Arc<Generation>,
}

impl Index {
    /// Returns the index that [`Index::segments`] and [`Index::replays`] once described.
    pub fn restore(segments: impl IntoIterator<Item = (NumberingId, Segment)>, replays: Vec<Replay>) -> Index {
        let mut index = Index { replays, ..Index::default() };
        segments.into_iter().for_each(|(id, segment)| index.add_segment(id, segment));
        index
    }

    fn add_segment(&mut self, id: NumberingId, segment: Segment) {
        let numbering = self.numberings.entry(id).or_default();
        numbering.times = numbering.times.union(segment.layout.summary.times());
        self.rows += segment.layout.summary.rows;
        numbering.segments.push(Arc::new(segment));
    }

    pub fn add(&mut self, body: &DecodedBody<'_>) {
        for (first_seq, entry) in &body.entries {
            let id = NumberingId { log: body.block.log.0, first_seq: *first_seq };
            if !self.numberings.contains_key(&id) && !self.is_replaying(id) {
                // A merged segment has forgotten the numbers of its members.
                self.lose_members(|member, _, _| member == id);
            }
            let numbering = self.numberings.entry(id).or_default();
            self.head_bytes -= numbering.head.as_ref().map_or(0, |head| head.memory());
            let head = numbering.head.get_or_insert_default();
            self.rows -= head.summary.rows;
            head.summary.add_seq(body.block.seq);
            match entry {
                Decoded::Entry(entry) => head.add(entry),
                Decoded::History(chunks) => chunks.iter().for_each(|chunk| head.add_chunk(*chunk)),
            }
            self.rows += head.summary.rows;
            self.head_bytes += head.memory();
            numbering.times = numbering.times.union(head.summary.times());
        }
    }

    /// Returns the memory of all heads.
    pub fn head_bytes(&self) -> usize {
        self.head_bytes
    }

    /// Returns the number of samples and exemplars, counting repeated ones.
    pub fn rows(&self) -> u64 {
        self.rows
    }

    /// Returns the raw, unmerged numberings of a log, the latest first, each with its last block that has records.
    pub fn numberings_of(&self, log: LogNumber) -> Vec<(NumberingId, BlockRef)> {
        let ids = NumberingId { log: log.0, first_seq: 0 }..=NumberingId { log: log.0, first_seq: u64::MAX };
        let with_last_block = |(id, numbering): (&NumberingId, &Numbering)| {
            let seqs_end = numbering.summaries().map(|summary| summary.seqs.end).max()?;
            Some((*id, BlockRef { log, seq: seqs_end.checked_sub(1)? }))
        };
        let plain = self.numberings.range(ids).filter(|(id, numbering)| !id.is_merged() && !numbering.is_downsampled());
        plain.rev().filter_map(with_last_block).collect()
    }

    /// Returns the numberings that have a head.
    pub fn heads(&self) -> Vec<NumberingId> {
        self.numberings.iter().filter(|(_, numbering)| numbering.head.is_some()).map(|(id, _)| *id).collect()
    }

    /// Writes the pages of a head, if the numbering has one.
    pub fn write_head<S: PageSink>(&self, id: NumberingId, sink: &mut S) -> Result<Option<SegmentLayout>, S::Error> {
        let head = self.numberings.get(&id).and_then(|numbering| numbering.head.as_ref());
        head.map(|head| head.write(sink)).transpose()
    }

    /// Replaces a head with the segment that was written of it. Nothing may have been added in between.
    pub fn replace_head(&mut self, id: NumberingId, segment: Segment) {
        let numbering = self.numberings.entry(id).or_default();
        let head = numbering.head.take().expect("the segment was written of a head");
        assert_eq!(head.summary.rows, segment.layout.summary.rows, "the head has changed since it was written");
        self.head_bytes -= head.memory();
        numbering.segments.push(Arc::new(segment));
        for replay in self.replays.iter_mut().filter(|replay| replay.numbering == id) {
            replay.seqs = replay.remaining();
            replay.done = 0;
        }
        self.replays.retain(|replay| !replay.seqs.is_empty());
    }

    pub fn segments(&self) -> impl Iterator<Item = (NumberingId, &Segment)> {
        self.numberings.iter().flat_map(|(id, numbering)| numbering.segments.iter().map(|segment| (*id, &**segment)))
    }

    /// Drops everything that may have records of these blocks, and returns the files of the dropped segments.
    pub fn forget(&mut self, log: LogNumber, seqs: &[Range<u64>]) -> Vec<u64> {
        self.drop_parts(|id, of_part, _| id.log() == log && ranges::touches(seqs, of_part))
    }

    /// Drops the segments whose files are lost or damaged, and returns the files of all dropped segments.
    pub fn forget_files(&mut self, files: &BTreeSet<u64>) -> Vec<u64> {
        self.drop_parts(|_, _, file| file.is_some_and(|file| files.contains(&file)))
    }

    /// `is_dropped` gets the blocks of a part, and the file of a segment, or `None` for a head.
    fn drop_parts(&mut self, is_dropped: impl Fn(NumberingId, &Range<u64>, Option<u64>) -> bool) -> Vec<u64> {
        let mut files = Vec::new();
        self.lose_members(|id, seqs, file| is_dropped(id, seqs, Some(file)));
        for (id, numbering) in &mut self.numberings {
            if let Some(merged) = numbering.merged() {
                if merged.live_members().next().is_none() {
                    files.extend(numbering.segments.drain(..).map(|segment| segment.file));
                }
                continue;
            }
            let times = numbering.sample_times();
            let mut lost = Vec::new();
            if let Some(head) = numbering.head.take_if(|head| is_dropped(*id, &head.summary.seqs, None)) {
                self.head_bytes -= head.memory();
                self.rows -= head.summary.rows;
                lost.push(head.summary.seqs);
            }
            let is_lost =
                |segment: &mut Arc<Segment>| is_dropped(*id, &segment.layout.summary.seqs, Some(segment.file));
            for segment in numbering.segments.extract_if(.., is_lost) {
                files.push(segment.file);
                self.rows -= segment.layout.summary.rows;
                lost.push(segment.layout.summary.seqs.clone());
            }
            if !lost.is_empty() {
                add_replays(&mut self.replays, *id, lost, times);
            }
        }
        self.numberings.retain(|_, numbering| numbering.summaries().next().is_some());
        self.replays.sort_by_key(|replay| replay.times.last);
        files
    }

    /// Returns the replays, also those that are done but whose records are only in a head.
    pub fn replays(&self) -> &[Replay] {
        &self.replays
    }

    /// Returns the unfinished replay with the most recent samples.
    pub fn next_replay(&self) -> Option<&Replay> {
        self.replays.iter().rfind(|replay| !replay.remaining().is_empty())
    }

    /// Notes that the blocks of [`Index::next_replay`] before `seq` were added.
    pub fn advance_replay(&mut self, seq: u64) {
        let Some(position) = self.replays.iter().rposition(|replay| !replay.remaining().is_empty()) else { return };
        let replay = &mut self.replays[position];
        replay.done = seq.clamp(replay.seqs.start, replay.seqs.end) - replay.seqs.start;
        let has_head = self.numberings.get(&replay.numbering).is_some_and(|numbering| numbering.head.is_some());
        // Usually retention has deleted all its blocks.
        if replay.remaining().is_empty() && !has_head {
            self.replays.remove(position);
        }
    }
}

/// Merges the replays of a numbering with new ones, so that repeated erasures do not multiply the work.
fn add_replays(replays: &mut Vec<Replay>, numbering: NumberingId, mut seqs: Vec<Range<u64>>, mut times: TimeSpan) {
    for earlier in replays.extract_if(.., |replay| replay.numbering == numbering) {
        seqs.push(earlier.seqs);
        times = times.union(earlier.times);
    }
    replays.extend(ranges::normalise(seqs).into_iter().map(|seqs| Replay { numbering, seqs, done: 0, times }));
}
