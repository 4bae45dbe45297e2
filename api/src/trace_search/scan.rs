//! Feeds every matching span of a time range to a consumer, once, without holding them all.

use std::cmp::Reverse;
use std::sync::Arc;

use vigil_backend::run_blocking;
use vigil_index::Row;
use vigil_query::{TIME_FIELD, TimeRange};
use vigil_traceql::{Pipeline, Plan, Subject};
use vigil_traces::Span;

use super::SpanReader;
use super::matches::{Match, Matches};
use super::reader::projection;
use crate::http::failure::Failure;
use crate::routes::traces::span_of;

/// Accumulates something from spans.
pub(super) trait Consumer: Send + 'static {
    fn consume(&mut self, subject: Subject<'_>) -> Result<(), Failure>;

    /// Estimates the bytes that it holds.
    fn bytes(&self) -> usize;

    /// Whether it wants no more spans.
    fn is_full(&self) -> bool {
        false
    }
}

impl SpanReader {
    pub(super) async fn scan<C: Consumer>(
        &self,
        pipeline: &Pipeline,
        plan: Plan,
        time: TimeRange,
        consumer: C,
    ) -> Result<C, Failure> {
        match plan.needs_traces {
            true => self.scan_traces(Matches::new(self, pipeline, plan, time)?, time, consumer).await,
            false => self.scan_spans(Arc::new(pipeline.clone()), plan, time, consumer).await,
        }
    }

    async fn scan_traces<C: Consumer>(
        &self,
        mut matches: Matches<'_>,
        time: TimeRange,
        mut consumer: C,
    ) -> Result<C, Failure> {
        while !consumer.is_full() {
            let Some(batch) = matches.next_batch().await? else { break };
            let consume = move |consumer: &mut C| {
                for Match { tree, sets, .. } in batch {
                    let subjects = sets.iter().flat_map(|set| &set.spans).map(|span| tree.subject(*span));
                    for subject in subjects.filter(|subject| time.contains(subject.span.start)) {
                        consumer.consume(subject)?;
                    }
                }
                Ok(())
            };
            consumer = self.feed(consumer, consume).await?;
        }
        Ok(consumer)
    }

    async fn scan_spans<C: Consumer>(
        &self,
        pipeline: Arc<Pipeline>,
        plan: Plan,
        time: TimeRange,
        mut consumer: C,
    ) -> Result<C, Failure> {
        let mut pager = self.pager(time, plan.candidates, projection(plan.fields.as_ref()))?;
        let mut memory = self.supervisor.reserve(0);
        let mut pending: Vec<Row> = Vec::new();
        while !consumer.is_full() {
            let Some(rows) = self.page(&mut pager).await? else { break };
            memory.grow(rows.iter().map(Row::size).sum());
            self.supervisor.check()?;
            pending.extend(rows);
            // Copies of a span start at the same time, so the rows of the last instant wait for the next page.
            let last_time = pending.last().and_then(|row| row.get(TIME_FIELD));
            let ready = pending.partition_point(|row| pager.is_done() || row.get(TIME_FIELD) != last_time);
            let rows: Vec<Row> = pending.drain(..ready).collect();
            let released: usize = rows.iter().map(Row::size).sum();
            let pipeline = Arc::clone(&pipeline);
            let consume = move |consumer: &mut C| {
                let spans = distinct_spans(&rows);
                let mut matching = spans.iter().filter(|span| pipeline.admits(span));
                matching.try_for_each(|span| consumer.consume(Subject::alone(span)))
            };
            consumer = self.feed(consumer, consume).await?;
            memory.set(memory.bytes() - released);
        }
        Ok(consumer)
    }

    /// Runs a step of the consumer on another thread, and charges for its growth.
    async fn feed<C: Consumer>(
        &self,
        mut consumer: C,
        step: impl FnOnce(&mut C) -> Result<(), Failure> + Send + 'static,
    ) -> Result<C, Failure> {
        let bytes_before = consumer.bytes();
        let consumer = run_blocking(move || step(&mut consumer).map(|()| consumer)).await??;
        self.hold(consumer.bytes() - bytes_before)?;
        Ok(consumer)
    }
}

/// Returns the spans newest first. Of several copies it keeps the one that a trace would.
fn distinct_spans(rows: &[Row]) -> Vec<Span> {
    let mut spans: Vec<Span> = rows.iter().filter_map(span_of).collect();
    spans.sort_by_cached_key(|span| Reverse((span.key(), span.duration_ns, span.status)));
    spans.dedup_by_key(|span| span.key());
    spans
}
