//! Asks the members that hold spans which this node lacks, and answers them in turn.
//!
//! A span's parent and its copies may be on any member, so holders cannot count. They say which minutes have bodies,
//! and send the few fields of the spans of those minutes that the asking node has not cached.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use vigil_index::wire::{decode_query, encode_query};
use vigil_index::{BodySource, QueryError};
use vigil_model::{BlockRef, BodyRef, Class, LogId, LogNumber, Timestamp, ranges};
use vigil_query::{Filter, Query, TimeRange};
use vigil_traces::statistics::minute_of;

use super::Spans;
use super::bodies::{self, Bodies, Visit};
use super::catalog::times_of_minutes;
use super::sent_spans::{SentBody, SentSpans};
use crate::base::calls::{CallRefusal, Kind};
use crate::base::limits::MATCHING_RANGES_MAX;
use crate::index::remote::{Answered, Answers, Asked, Lacking, Share, failed};
use crate::index::search::queries::Queries;

/// The question is a [`Question`].
const KIND: Kind = "spans/1";

/// Marks the number of a body that is not on this disk. Local sequence numbers never get that far.
const NOT_LOCAL: u64 = 1 << 63;
const SEQ_BITS: u32 = 40;

#[derive(Serialize, Deserialize)]
struct Question {
    /// Its filter includes the caller's scope. Except for [`Want::Matches`], it is nothing else.
    query: Vec<u8>,
    want: Want,
}

#[derive(Serialize, Deserialize)]
enum Want {
    /// The result is [`Matches`].
    Matches,
    /// The result is a list of [`LogMinutes`].
    Minutes(Range<i64>),
    /// The result is [`SentSpans`], of these minutes.
    Spans(BTreeSet<i64>),
}

/// The bodies that may match a query.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Matches {
    /// May include other blocks between them.
    pub(super) blocks: Share,
    /// The first and last time of their spans within the query's times.
    pub(super) times: Option<(Timestamp, Timestamp)>,
}

type LogMinutes = (LogId, BTreeMap<i64, MinuteBlocks>);

/// The bodies of one log that may have spans of one minute.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct MinuteBlocks {
    /// From the first to the last.
    pub(super) seqs: Range<u64>,
    pub(super) bodies: u64,
    /// Changes when they do, or when the holder hides spans or brings them back.
    pub(super) version: u64,
}

/// Returns what stands for the local sequence number of a body that is on a member or in cold storage.
pub(super) fn number_of(block: BlockRef) -> u64 {
    NOT_LOCAL | u64::from(block.log.0) << SEQ_BITS | block.seq & ((1 << SEQ_BITS) - 1)
}

/// Undoes [`number_of`] for a log of this store. Returns `None` for a local sequence number.
pub(super) fn body_of(number: u64) -> Option<BodyRef> {
    let log = LogNumber((number.checked_sub(NOT_LOCAL)? >> SEQ_BITS) as u32);
    Some(BodyRef { block: BlockRef { log, seq: number & ((1 << SEQ_BITS) - 1) }, class: Class::Traces })
}

impl Matches {
    pub(super) fn add_times(&mut self, (first, last): (Timestamp, Timestamp)) {
        self.times = Some(self.times.map_or((first, last), |known| (known.0.min(first), known.1.max(last))));
    }
}

impl Spans<'_> {
    fn ask<T: DeserializeOwned + Send + 'static>(
        &self,
        lacking: Lacking,
        query: Query,
        time: &TimeRange,
        want: Want,
    ) -> Result<Answers<T>, QueryError> {
        let Some(elsewhere) = self.elsewhere.as_ref().filter(|_| !lacking.is_empty()) else {
            return Ok(Answers { parts: Vec::new(), missing: Vec::new() });
        };
        let query = encode_query(&self.visible.nested(query), &|_| false);
        elsewhere.ask(KIND, lacking, time, &Question { query, want })
    }

    /// Returns the bodies on members that may match, and whether every holder has answered.
    pub(super) fn matches_elsewhere(&self, filter: &Filter, time: &TimeRange) -> Result<(Matches, bool), QueryError> {
        let filter = if filter.has_subqueries() { Filter::All } else { filter.clone() };
        let query = Query { time: *time, filter, pipes: Vec::new() };
        let answers = self.ask::<Matches>(self.lacking(time), query, time, Want::Matches)?;
        let mut all = Matches::default();
        for (_, _, matches) in answers.parts {
            all.blocks.add_all(&matches.blocks);
            matches.times.into_iter().for_each(|times| all.add_times(times));
        }
        Ok((all, answers.missing.is_empty()))
    }

    /// Asks which of the lacking blocks have spans of each minute.
    pub(super) fn minutes_elsewhere(
        &self,
        lacking: &Lacking,
        minutes: &Range<i64>,
    ) -> Result<Answers<Vec<LogMinutes>>, QueryError> {
        self.ask(lacking.clone(), everything(), &times_of_minutes(minutes), Want::Minutes(minutes.clone()))
    }

    /// Visits every visible span of these minutes in these blocks once, and returns why some could not be read.
    pub(super) fn read_elsewhere(
        &self,
        blocks: &Share,
        minutes: BTreeSet<i64>,
        visit: Visit<'_>,
    ) -> Result<BTreeSet<String>, QueryError> {
        let time = times_of_minutes(&span_of(&minutes));
        // A holder has listed them a moment ago, so they count even if cold storage has them too.
        let lacking = Lacking { required: blocks.clone(), archived: Share::default() };
        let answers = self.ask::<SentSpans>(lacking, everything(), &time, Want::Spans(minutes))?;
        let mut problems: BTreeSet<String> = answers.missing.iter().map(super::warning).collect();
        for (member, covered, sent) in answers.parts {
            problems.extend(sent.problems.iter().map(|problem| format!("{member}: {problem}")));
            for (log, seq, body) in sent.into_bodies() {
                self.supervisor.check()?;
                let number = self.queries.store.log_number(&log).filter(|_| covered.contains(&log, seq));
                if number.and_then(|log| body.visit(number_of(BlockRef { log, seq }), visit)).is_none() {
                    problems.insert(format!("{member} sent malformed spans"));
                }
            }
        }
        Ok(problems)
    }
}

fn everything() -> Query {
    Query { time: TimeRange::ALL, filter: Filter::All, pipes: Vec::new() }
}

/// Returns the minutes from the first to the last of these.
fn span_of(minutes: &BTreeSet<i64>) -> Range<i64> {
    minutes.first().zip(minutes.last()).map_or(0..0, |(first, last)| *first..last.saturating_add(1))
}

/// Answers from now on the members that lack spans.
pub(super) fn serve_members(queries: &Arc<Queries>) {
    let for_calls = queries.clone();
    queries.remote.serve(KIND, move |asked| answer(&for_calls, asked));
}

fn answer(queries: &Queries, asked: &Asked) -> Result<Answered, CallRefusal> {
    let Question { query, want } = postcard::from_bytes(&asked.question).map_err(failed)?;
    let (permitted, _) = decode_query(&query).map_err(failed)?;
    asked.require(Class::Traces)?;
    asked.require(permitted.class())?;
    let time = match &want {
        Want::Matches => permitted.query().time,
        Want::Minutes(minutes) => times_of_minutes(minutes),
        Want::Spans(minutes) => times_of_minutes(&span_of(minutes)),
    };
    let mut inventory = queries.remote.inventory(Class::Traces, None).map_err(failed)?;
    let covered = queries.remote.coverable(&inventory, &asked.share, &time);
    let spans = Spans::for_member(queries, permitted, &covered, &asked.supervisor);
    let mut damaged = Share::default();
    let result = match &want {
        Want::Matches => postcard::to_vec(&matches(&spans).map_err(failed)?),
        Want::Minutes(minutes) => postcard::to_vec(&minutes_by_log(&spans, minutes)?),
        Want::Spans(minutes) => postcard::to_vec(&spans_of(&spans, minutes, &mut damaged).map_err(failed)?),
    };
    queries.remote.add_dropped(&mut inventory);
    if queries.remote.coverable(&inventory, &covered, &time) != covered {
        return Err(failed("it deleted spans while it read them"));
    }
    Ok(Answered { covered: covered.without(&damaged), result: result.map_err(failed)? })
}

fn matches(spans: &Spans<'_>) -> Result<Matches, QueryError> {
    let Query { filter, time, .. } = spans.visible.query();
    let (postings, _) = spans.postings(filter, time, None)?;
    let mut matches = Matches::default();
    postings.iter().for_each(|it| matches.add_times((it.first.max(time.from), it.last.min(time.to))));
    let blocks = postings.iter().filter_map(|it| Some((spans.queries.store.log_id(it.at.block.log)?, it.at.block.seq)));
    let blocks: Share = blocks.collect();
    let bridged = blocks.iter().map(|(log, seqs)| (*log, ranges::bridge(seqs.to_vec(), MATCHING_RANGES_MAX)));
    matches.blocks = bridged.collect();
    Ok(matches)
}

fn minutes_by_log(spans: &Spans<'_>, minutes: &Range<i64>) -> Result<Vec<LogMinutes>, CallRefusal> {
    let changes = spans.queries.erasure_mask.span_changes();
    let catalog = spans.catalog(minutes).map_err(failed)?;
    if let Some(problem) = catalog.problems.first() {
        return Err(failed(problem));
    }
    let mut by_log: BTreeMap<LogNumber, BTreeMap<i64, MinuteBlocks>> = BTreeMap::new();
    for (minute, listed) in &catalog.minutes {
        for (BodyRef { block, .. }, _) in &listed.bodies {
            let first = || MinuteBlocks { seqs: block.seq..block.seq, bodies: 0, version: changes << SEQ_BITS };
            let blocks = by_log.entry(block.log).or_default().entry(*minute).or_insert_with(first);
            blocks.seqs.end = block.seq + 1;
            blocks.bodies += 1;
            blocks.version = blocks.version.wrapping_add(block.seq);
        }
    }
    Ok(by_log.into_iter().filter_map(|(log, minutes)| Some((spans.queries.store.log_id(log)?, minutes))).collect())
}

/// Leaves out the bodies that cannot be read, and adds them to `damaged`, so that the next holder is asked for them.
fn spans_of(spans: &Spans<'_>, minutes: &BTreeSet<i64>, damaged: &mut Share) -> Result<SentSpans, QueryError> {
    let supervisor = spans.supervisor;
    let catalog = spans.catalog(&span_of(minutes))?;
    let listed = minutes.iter().filter_map(|minute| catalog.minutes.get(minute));
    let wanted: Bodies = listed.flat_map(|listed| listed.bodies.iter().copied()).collect();
    let blocks: BTreeMap<u64, BlockRef> = wanted.iter().map(|(at, local_seq)| (*local_seq, at.block)).collect();
    let mut memory = supervisor.reserve(0);
    let mut read = |wanted: Bodies| -> Result<_, QueryError> {
        let mut encoded: BTreeMap<u64, SentBody> = BTreeMap::new();
        memory.set(0);
        let problems = bodies::read(spans, &catalog.source, wanted, &mut |place, start, values| {
            if minutes.contains(&minute_of(start)) {
                let body = encoded.entry(place.local_seq).or_default();
                let before = body.bytes();
                body.push(place.offset, start, values);
                memory.grow(body.bytes() - before);
            }
        })?;
        supervisor.check()?;
        Ok((encoded, problems))
    };
    let (mut encoded, mut problems) = read(wanted.clone())?;
    if !problems.is_empty() {
        let (sound, unreadable): (Bodies, Bodies) =
            wanted.into_iter().partition(|(at, _)| catalog.source.records(*at).is_ok());
        let with_log = |at: &BodyRef| Some((spans.queries.store.log_id(at.block.log)?, at.block.seq));
        *damaged = unreadable.keys().filter_map(with_log).collect();
        (encoded, problems) = read(sound)?;
    }
    let mut sent = SentSpans::default();
    for (local_seq, body) in encoded {
        let block = blocks[&local_seq];
        if let Some(log) = spans.queries.store.log_id(block.log) {
            sent.push(log, block.seq, body);
        }
    }
    sent.problems.extend(problems);
    sent.problems.extend(catalog.problems);
    Ok(sent)
}
