//! Finds matching traces: candidate spans, newest first, name the traces, which are loaded and evaluated in batches.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use vigil_backend::{TraceComparison, TraceDurations, run_blocking};
use vigil_index::limits::ANSWER_ROWS_MAX;
use vigil_index::{OwnedValue, Reservation, Row};
use vigil_model::Timestamp;
use vigil_query::{FieldTest, FieldValues, Filter, Pipe, Set, TimeRange};
use vigil_traceql::{Pipeline, Plan, SpanSet, Summary, Tree};
use vigil_traces::{Span, Trace, TraceId, fields};

use super::SpanReader;
use super::reader::projection;
use crate::http::failure::Failure;
use crate::limits::{TRACE_BATCH_BYTES_MAX, TRACE_SEARCH_MARGIN, TRACES_LOOKED_UP_MAX};
use crate::routes::query::Pager;
use crate::routes::traces::span_of;

/// The factor by which a batch grows or shrinks.
const BATCH_FACTOR: usize = 4;
/// The index finds this many ids at any age. For more, the engine reads all spans of the time range.
const SELECTIVE_IDS_MAX: usize = 256;

/// A trace in which a matching span starts within the range.
pub(super) struct Match {
    pub(super) tree: Tree,
    pub(super) sets: Vec<SpanSet>,
    bytes: usize,
}

/// The result of a search.
pub(crate) struct Found<T> {
    pub(crate) traces: Vec<T>,
    /// Whether the limit ended the search.
    pub(crate) more: bool,
    /// Those of all matches, if the search has seen them.
    pub(crate) durations: Option<TraceDurations>,
    /// If the search was for a region.
    pub(crate) comparison: Option<TraceComparison>,
}

impl SpanReader {
    /// Returns summaries of the most recent matching traces.
    pub(crate) async fn search(
        &self,
        pipeline: &Pipeline,
        time: TimeRange,
        limit: usize,
        spans_per_set: usize,
    ) -> Result<Found<Summary>, Failure> {
        self.summaries(pipeline, pipeline.plan(), time, limit, spans_per_set).await
    }

    /// Like [`Self::search`], among the candidates of a plan.
    pub(super) async fn summaries(
        &self,
        pipeline: &Pipeline,
        plan: Plan,
        time: TimeRange,
        limit: usize,
        spans_per_set: usize,
    ) -> Result<Found<Summary>, Failure> {
        let attributes = pipeline.attributes();
        let summarize = |found: Match| {
            let summary = Summary::new(&found.tree, found.sets, &attributes, spans_per_set);
            self.hold(summary.size())?;
            Ok(summary)
        };
        Matches::new(self, pipeline, plan, time)?.first(limit, summarize).await
    }

    /// Returns the most recent matching traces with all their spans and fields.
    pub(crate) async fn whole_traces(
        &self,
        pipeline: &Pipeline,
        time: TimeRange,
        limit: usize,
    ) -> Result<Vec<Trace>, Failure> {
        let plan = Plan { fields: None, ..pipeline.plan() };
        let keep = |found: Match| self.hold(found.bytes).map(|()| found.tree.into_trace());
        Ok(Matches::new(self, pipeline, plan, time)?.first(limit, keep).await?.traces)
    }
}

/// The rows of some traces.
type Batch = BTreeMap<TraceId, Vec<Row>>;

/// Yields the matching traces in the order of their newest candidate spans, whatever the size of the batches.
pub(super) struct Matches<'a> {
    reader: &'a SpanReader,
    pipeline: Arc<Pipeline>,
    plan: Plan,
    time: TimeRange,
    candidates: Pager,
    seen: BTreeSet<TraceId>,
    waiting: VecDeque<TraceId>,
    batch_len: usize,
    batch_memory: Reservation,
}

impl<'a> Matches<'a> {
    pub(super) fn new(
        reader: &'a SpanReader,
        pipeline: &Pipeline,
        plan: Plan,
        time: TimeRange,
    ) -> Result<Self, Failure> {
        let only_ids = vec![Pipe::Fields(vec![fields::TRACE_ID.to_owned()])];
        Ok(Matches {
            reader,
            pipeline: Arc::new(pipeline.clone()),
            candidates: reader.pager(time, plan.candidates.clone(), only_ids)?,
            plan,
            time,
            seen: BTreeSet::new(),
            waiting: VecDeque::new(),
            batch_len: SELECTIVE_IDS_MAX,
            batch_memory: reader.supervisor.reserve(0),
        })
    }

    async fn first<T>(mut self, limit: usize, keep: impl Fn(Match) -> Result<T, Failure>) -> Result<Found<T>, Failure> {
        self.batch_len = self.batch_len.min(limit);
        let mut kept = Vec::new();
        let mut more = false;
        while kept.len() < limit {
            let Some(matches) = self.next_batch().await? else { break };
            let wanted = limit - kept.len();
            more = matches.len() > wanted;
            for found in matches.into_iter().take(wanted) {
                kept.push((found.tree.trace().start(), keep(found)?));
            }
        }
        more |= !self.waiting.is_empty() || !self.candidates.is_done();
        tracing::debug!(examined = self.examined(), found = kept.len(), "searched traces");
        kept.sort_by_key(|(start, _)| Reverse(*start));
        Ok(Found {
            traces: kept.into_iter().map(|(_, trace)| trace).collect(),
            more,
            durations: None,
            comparison: None,
        })
    }

    /// Returns the next matches, of which there may be none, or `None` after the last candidate.
    pub(super) async fn next_batch(&mut self) -> Result<Option<Vec<Match>>, Failure> {
        self.find_candidates().await?;
        let ids: Vec<TraceId> = self.waiting.iter().take(self.batch_len).copied().collect();
        if ids.is_empty() {
            return Ok(None);
        }
        let Some(mut batch) = self.load(&ids).await? else {
            self.batch_len = ids.len().div_ceil(BATCH_FACTOR);
            return Ok(Some(Vec::new()));
        };
        self.waiting.drain(..ids.len());
        // Aim at half of the limit, so that few batches have to be repeated.
        let fitting = ids.len() * (TRACE_BATCH_BYTES_MAX / 2) / self.batch_memory.bytes().max(1);
        let most = if self.examined() < TRACES_LOOKED_UP_MAX { SELECTIVE_IDS_MAX } else { ANSWER_ROWS_MAX };
        self.batch_len = fitting.min(ids.len() * BATCH_FACTOR).clamp(1, most);

        let pipeline = Arc::clone(&self.pipeline);
        let time = self.time;
        let evaluate = move || ids.iter().filter_map(|id| matched(&pipeline, time, &batch.remove(id)?)).collect();
        Ok(Some(run_blocking(evaluate).await?))
    }

    fn examined(&self) -> usize {
        self.seen.len() - self.waiting.len()
    }

    async fn find_candidates(&mut self) -> Result<(), Failure> {
        while self.waiting.len() < self.batch_len {
            let Some(rows) = self.reader.page(&mut self.candidates).await? else { break };
            let seen_before = self.seen.len();
            self.waiting.extend(rows.iter().filter_map(trace_id).filter(|id| self.seen.insert(*id)));
            self.reader.hold((self.seen.len() - seen_before) * 2 * size_of::<TraceId>())?;
        }
        Ok(())
    }

    /// Loads those of the traces that can match. Returns `None` if they are too large to be held together.
    async fn load(&mut self, ids: &[TraceId]) -> Result<Option<Batch>, Failure> {
        self.batch_memory.set(0);
        let mut batch = Batch::new();
        for (time, mut group) in self.by_extent(ids).await? {
            for filter in &self.plan.required {
                group = self.having(&group, filter, time).await?;
            }
            if group.is_empty() {
                continue;
            }
            let mut pager = self.reader.pager(time, of_traces(&group), projection(self.plan.fields.as_ref()))?;
            while let Some(rows) = self.reader.surrounding_page(&mut pager).await? {
                self.batch_memory.grow(size_as_spans(&rows));
                self.reader.supervisor.check()?;
                if self.batch_memory.bytes() > TRACE_BATCH_BYTES_MAX && ids.len() > 1 {
                    return Ok(None);
                }
                for row in rows {
                    batch.entry(trace_id(&row).unwrap_or_default()).or_default().push(row);
                }
            }
        }
        Ok(Some(batch))
    }

    /// Groups traces by the times at which they can have spans. A trace may go on at any time, but it begins with its
    /// root, so in a batch that is too large for the index, the store's past is read only for those without a recent root.
    async fn by_extent(&self, ids: &[TraceId]) -> Result<Vec<(TimeRange, Vec<TraceId>)>, Failure> {
        if ids.len() <= SELECTIVE_IDS_MAX || self.time.from == Timestamp::MIN {
            return Ok(vec![(TimeRange::ALL, ids.to_vec())]);
        }
        let recent = TimeRange { from: self.time.from.minus(TRACE_SEARCH_MARGIN), ..self.time };
        let is_root = Filter::field(fields::PARENT_SPAN_ID, FieldTest::Empty);
        let rooted = BTreeSet::from_iter(self.having(ids, &is_root, recent).await?);
        if self.plan.needs_traces && !rooted.is_empty() {
            self.reader.gaps.warn([format!(
                "after {TRACES_LOOKED_UP_MAX} traces, spans that start over an hour before both the range and their root \
                 were not looked for; narrow the search"
            )]);
        }
        let (with_root, others) = ids.iter().copied().partition(|id| rooted.contains(id));
        let since_roots = TimeRange { from: recent.from.minus(TRACE_SEARCH_MARGIN), to: Timestamp::MAX };
        Ok(vec![(since_roots, with_root), (TimeRange::ALL, others)])
    }

    /// Returns those of the traces that have a span which passes the filter. The engine does this on columns.
    async fn having(&self, ids: &[TraceId], filter: &Filter, time: TimeRange) -> Result<Vec<TraceId>, Failure> {
        let mut found = Vec::new();
        if ids.is_empty() {
            return Ok(found);
        }
        let distinct = Pipe::FieldValues(FieldValues { field: fields::TRACE_ID.to_owned(), limit: None });
        let mut pager = self.reader.pager(time, filter.clone().and(of_traces(ids)), vec![distinct])?;
        while let Some(rows) = self.reader.surrounding_page(&mut pager).await? {
            found.extend(rows.iter().filter_map(trace_id));
        }
        Ok(found)
    }
}

fn matched(pipeline: &Pipeline, time: TimeRange, rows: &[Row]) -> Option<Match> {
    let tree = Tree::new(Trace::new(rows.iter().filter_map(span_of).collect()));
    let sets = pipeline.evaluate(&tree);
    let is_in_range = sets.iter().flat_map(|set| &set.spans).any(|span| time.contains(tree.subject(*span).span.start));
    is_in_range.then(|| Match { tree, sets, bytes: size_as_spans(rows) })
}

fn size_as_spans(rows: &[Row]) -> usize {
    rows.iter().map(|row| size_of::<Span>() + row.size()).sum()
}

pub(super) fn trace_id(row: &Row) -> Option<TraceId> {
    let OwnedValue::Str(id) = row.get(fields::TRACE_ID)? else { return None };
    id.parse().ok()
}

pub(super) fn of_traces(ids: &[TraceId]) -> Filter {
    Filter::field(fields::TRACE_ID, FieldTest::In(Set::Values(ids.iter().map(TraceId::to_string).collect())))
}
