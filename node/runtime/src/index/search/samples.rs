//! Provides the samples of class `metrics` to VQL, one row for each.
//!
//! The search index knows records, not samples. It finds the bodies that define matching series, and the bodies of the
//! query's times; the definitions of a numbering are read when the first of its bodies is. Those in bodies that
//! are not here come from their holders.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use parking_lot::{Mutex, RwLock};
use vigil_index::{Answer, BodySource, Posting, Postings, Prune, QueryError, Reservation, Row, SourceError, Unfolding};
use vigil_metrics::rows::{self, LabelFilter, WantedSeries};
use vigil_model::{BlockRef, BodyRef, Class, EventId, LogId, LogNumber, Record, Records, ranges};
use vigil_query::{Filter, Permission, PermittedQuery, TimeRange};

use super::definitions_call::{self, BorrowedDefinitions};
use super::queries::Queries;
use super::snapshot::Snapshot;
use super::source::Source;
use crate::base::limits::SAMPLE_DEFINITIONS_BYTES_MAX;
use crate::index::remote::Share;

/// Why a result is partial.
pub(super) const LACKS_DEFINITIONS: &str =
    "some samples are left out: the blocks with their labels are deleted, archived or out of reach";

/// Returns what a filter asks of the labels of a series.
pub(super) fn label_filter(filter: &Filter, is_about_person: bool) -> LabelFilter {
    if is_about_person { LabelFilter::of_subject(filter) } else { LabelFilter::of_query(filter) }
}

/// The samples that one query may match.
pub(super) struct SampleSource {
    source: Arc<Source>,
    /// Reads the bodies of `source`.
    bodies: Arc<dyn BodySource>,
    borrowed: BorrowedDefinitions,
    _borrowed_memory: Reservation,
    labels: LabelFilter,
    /// The bodies that may define a matching series, sorted.
    defining: Vec<BlockRef>,
    /// One for each body that may have a matching sample.
    postings: Vec<Posting>,
    local_seq: u64,
    numberings: Mutex<Numberings>,
    lacks_definitions: AtomicBool,
}

/// The numberings that were read last, the most recent at the end.
struct Numberings {
    recent: VecDeque<Numbering>,
    memory: Reservation,
}

struct Numbering {
    first: BlockRef,
    /// The definitions before this seq were read.
    read_until: u64,
    series: Arc<RwLock<WantedSeries>>,
    memory: usize,
}

impl SampleSource {
    /// With `members`, it asks them for the definitions that this node lacks.
    pub(super) fn new(
        snapshot: &Snapshot<'_>,
        permitted: &PermittedQuery,
        bodies: Arc<dyn BodySource>,
        members: Option<&Queries>,
    ) -> Result<SampleSource, QueryError> {
        let query = permitted.query();
        let labels = label_filter(&query.filter, snapshot.is_about_person);
        // A definition has the time of its arrival, whatever the times of its samples.
        let defining = snapshot.metric_postings(&labels.for_definitions(), &TimeRange::ALL)?;
        let mut defining: Vec<BlockRef> = defining.iter().map(|posting| posting.at.block).collect();

        let mut postings = Vec::new();
        if !defining.is_empty() || members.is_some() {
            let of_records = snapshot.metric_postings(&Filter::All, &rows::record_times(&query.time))?;
            postings.extend(of_records.chunk_by(|a, b| a.at == b.at).map(posting_of_samples));
        }
        let mut borrowed = BorrowedDefinitions::default();
        let mut lacks_definitions = false;
        if let Some(queries) = members {
            let needed = blocks_with_absent_definitions(snapshot.source, &postings);
            if !needed.is_empty() {
                let Snapshot { is_about_person, supervisor, .. } = *snapshot;
                borrowed = definitions_call::fetch(queries, &needed, permitted, is_about_person, supervisor)?;
                lacks_definitions = !needed.without(&borrowed.covered).is_empty();
            }
        }
        defining.extend(borrowed.bodies.keys());
        defining.sort_unstable();
        defining.dedup();
        postings.retain(|posting| follows_any(&defining, posting.at.block));

        let borrowed_bytes = borrowed.bodies.values().map(|records| records.bytes().len()).sum();
        let buffered = snapshot.sources.tail.iter().map(|posting| posting.local_seq);
        Ok(SampleSource {
            source: snapshot.source.clone(),
            bodies,
            borrowed,
            _borrowed_memory: snapshot.supervisor.reserve(borrowed_bytes),
            labels,
            defining,
            postings,
            local_seq: buffered.fold(snapshot.sources.index.local_seq(), u64::max),
            numberings: Mutex::new(Numberings { recent: VecDeque::new(), memory: snapshot.supervisor.reserve(0) }),
            lacks_definitions: AtomicBool::new(lacks_definitions),
        })
    }

    /// Whether samples may have been left out because their labels are not here.
    pub(super) fn lacks_definitions(&self) -> bool {
        self.lacks_definitions.load(Ordering::Relaxed)
    }

    /// Marks an answer as partial if so.
    pub(super) fn with_gaps(&self, mut answer: Answer) -> Answer {
        if self.lacks_definitions() {
            answer.mark_partial(LACKS_DEFINITIONS.to_owned());
        }
        answer
    }

    /// Returns the matching series that are defined from the start of a numbering up to a body.
    fn series_at(&self, first: BlockRef, seq: u64) -> Result<Arc<RwLock<WantedSeries>>, SourceError> {
        let mut numberings = self.numberings.lock();
        let position = numberings.recent.iter().rposition(|numbering| numbering.first == first);
        let known = position.and_then(|position| numberings.recent.remove(position));
        let new = || Numbering { first, read_until: first.seq, series: Arc::default(), memory: 0 };
        let mut numbering = known.unwrap_or_else(new);
        if numbering.read_until <= seq {
            self.read_definitions(&mut numbering, seq + 1)?;
        }
        let series = numbering.series.clone();
        numberings.keep(numbering);
        Ok(series)
    }

    fn read_definitions(&self, numbering: &mut Numbering, until: u64) -> Result<(), SourceError> {
        let log = numbering.first.log;
        let seqs = numbering.read_until..until;
        let position = |seq| self.defining.partition_point(|block| *block < BlockRef { log, seq });
        let mut series = numbering.series.write();
        for block in &self.defining[position(seqs.start)..position(seqs.end)] {
            let records = match self.borrowed.bodies.get(block) {
                Some(borrowed) => Some(borrowed.clone()),
                None => self.bodies.records(BodyRef { block: *block, class: Class::Metrics })?,
            };
            if let Some(records) = records {
                series.define(&records, &self.labels);
            }
        }
        numbering.memory = series.memory();
        numbering.read_until = until;

        let borrowed = self.source.log_id(log).map_or(&[][..], |log| self.borrowed.covered.of(&log));
        if ranges::touches(&ranges::subtract(&unreadable_seqs(&self.source, log), borrowed), &seqs) {
            self.lacks_definitions.store(true, Ordering::Relaxed);
        }
        Ok(())
    }
}

/// Returns the seqs of a log at which no body of metrics is stored here or was fetched from cold storage.
fn unreadable_seqs(source: &Source, log: LogNumber) -> ranges::Ranges {
    let head = source.store.log_id(log).and_then(|log| source.store.log_head(&log));
    let absent = head.map(|head| head.absent_seqs(Class::Metrics)).unwrap_or_default();
    let fetched = source.cold.as_ref().map(|cold| cold.seqs(log)).unwrap_or_default();
    ranges::subtract(&absent, &fetched)
}

/// Returns the blocks that are not here and lie between one of the sorted postings and the start of its numbering.
fn blocks_with_absent_definitions(source: &Source, postings: &[Posting]) -> Share {
    let mut needed = Share::default();
    for of_log in postings.chunk_by(|a, b| a.at.block.log == b.at.block.log) {
        let number = of_log[0].at.block.log;
        let Some(log) = source.log_id(number) else { continue };
        let absent = unreadable_seqs(source, number);
        let position_after = |gap: &std::ops::Range<u64>| of_log.partition_point(|it| it.at.block.seq < gap.end);
        let mut positions: Vec<usize> = absent.iter().map(position_after).collect();
        positions.dedup();
        // Numberings do not overlap, so only that of the first body after a gap can reach into it.
        for position in positions {
            // A body that cannot be read is reported when the query gets to it.
            let first = of_log[position..].iter().find_map(|posting| {
                let records = source.records(posting.at).ok()??;
                Some(rows::numbering_of_body(&records)?..posting.at.block.seq)
            });
            if let Some(seqs) = first.filter(|seqs| !seqs.is_empty()) {
                needed.add(log, &ranges::clip(&absent, seqs));
            }
        }
    }
    needed
}

impl Numberings {
    /// Adds a numbering, and forgets the oldest others that do not fit.
    fn keep(&mut self, numbering: Numbering) {
        let size = |numbering: &Numbering| numbering.memory + size_of::<Numbering>();
        self.recent.push_back(numbering);
        let mut bytes: usize = self.recent.iter().map(size).sum();
        while bytes > SAMPLE_DEFINITIONS_BYTES_MAX && self.recent.len() > 1 {
            bytes -= self.recent.pop_front().as_ref().map_or(0, size);
        }
        self.memory.set(bytes);
    }
}

/// Joins the postings of the records of one body. They do not count its samples, and end with its last record.
fn posting_of_samples(of_records: &[Posting]) -> Posting {
    let first = of_records.iter().fold(of_records[0].first, |first, posting| first.min(posting.first));
    let last = of_records.iter().fold(of_records[0].last, |last, posting| last.max(posting.last));
    let local_seq = of_records.iter().fold(u64::MAX, |least, posting| least.min(posting.local_seq));
    Posting::unindexed(of_records[0].at, local_seq, TimeRange::ALL, (first, rows::last_sample_time(last)))
}

/// Whether one of the sorted blocks is in the same log, and no later.
fn follows_any(sorted: &[BlockRef], block: BlockRef) -> bool {
    sorted[..sorted.partition_point(|earlier| *earlier <= block)].last().is_some_and(|earlier| earlier.log == block.log)
}

impl Postings for SampleSource {
    fn postings(&self, _: &Prune, _: Class, _: &TimeRange) -> Result<Vec<Posting>, SourceError> {
        Ok(self.postings.clone())
    }

    fn local_seq(&self) -> u64 {
        self.local_seq
    }
}

impl BodySource for SampleSource {
    /// Only the `context` pipe asks for these. A record has samples of many series, so no scope could be applied to it.
    fn records(&self, _: BodyRef) -> Result<Option<Arc<Records>>, SourceError> {
        Err(SourceError::Failed("samples have no neighbours".to_owned()))
    }

    fn log_id(&self, number: LogNumber) -> Option<LogId> {
        self.source.log_id(number)
    }

    fn log_number(&self, log: LogId) -> Option<LogNumber> {
        self.source.log_number(log)
    }

    fn unfolding(&self) -> Option<&dyn Unfolding> {
        Some(self)
    }
}

impl Unfolding for SampleSource {
    fn each_row(
        &self,
        at: BodyRef,
        times: &TimeRange,
        visit: &mut dyn FnMut(u32, &Record<'_>),
    ) -> Result<usize, SourceError> {
        let seq = at.block.seq;
        let failed = |what: &str| {
            let log = self.log_id(at.block.log).unwrap_or_default();
            SourceError::Failed(format!("samples of block {seq} of log {log} are {what}"))
        };
        let records = self.bodies.records(at)?.ok_or_else(|| failed("missing"))?;
        let Some(numbering) = rows::numbering_of_body(&records) else { return Ok(0) };
        let series = self.series_at(BlockRef { seq: numbering.min(seq), ..at.block }, seq)?;
        let unreadable = series.read().each_row(&records, times, visit);
        if unreadable > 0 { Err(failed("malformed")) } else { Ok(records.bytes().len()) }
    }
}

/// Returns the row of a sample by its id, if `source` has it and the caller may see it.
pub(super) fn find(source: &dyn BodySource, id: EventId, permission: &Permission) -> Result<Option<Row>, SourceError> {
    let Some(log) = source.log_number(id.log) else { return Ok(None) };
    let body = |seq| source.records(BodyRef { block: BlockRef { log, seq }, class: Class::Metrics });
    let Some(records) = body(id.seq)? else { return Ok(None) };
    let Some(numbering) = rows::numbering_of_body(&records) else { return Ok(None) };
    let every_series = LabelFilter::of_query(&Filter::All);
    // The definitions of one body at a time, so that a numbering of any size fits in memory.
    for seq in numbering..=id.seq {
        let Some(defining) = body(seq)? else { continue };
        let mut series = WantedSeries::default();
        series.define(&defining, &every_series);
        let mut found = None;
        series.each_row(&records, &TimeRange::ALL, &mut |offset, record| {
            if offset == id.offset {
                found = Some(Row::event(id, record, permission));
            }
        });
        if let Some(row) = found {
            return Ok(row);
        }
    }
    Ok(None)
}
