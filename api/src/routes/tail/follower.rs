//! Drives a tail: resumes from a cursor, catches up from the log, then follows live events.
//!
//! To catch up, a tail first resubscribes and then reads the log. So anything not found in the log arrives through the
//! subscription, and anything found in both has a local sequence number that the tail has already passed.
//!
//! A node that does not get all new events has nothing to subscribe to. There a tail polls, and the node asks the holders.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use std::time::Duration;

use axum::body::Bytes;
use tokio::sync::broadcast::error::RecvError;
use tokio::sync::oneshot;
use tokio::time::Instant;
use vigil_backend::{
    Backend, Boxed, MissingKind, Portion, QueryAnswer, QueryRequest, Sensitivity, TailBatch, TailEntry, TailMark,
    TailOrder, TailReceiver, TailStep, requester, run_blocking,
};
use vigil_index::limits::{ANSWER_BYTES_MAX, ANSWER_ROWS_MAX};
use vigil_index::{QueryError, Requester};
use vigil_model::{LogId, NodeId, Timestamp};
use vigil_query::PermittedQuery;

use super::batch_filter::{BatchFilter, Shown};
use super::cursor::{Resumption, TailCursor, failed, issuer_text};
use super::format::Writer;
use super::marks::Marks;
use super::{Start, Tail};
use crate::Stop;
use crate::app::App;
use crate::auth::authenticate::AccessRecheck;
use crate::http::failure::Failure;
use crate::limits::TAIL_CATCH_UP_BYTES;
use crate::middleware::fairness::WorkQueue;
use crate::routes::query::{Deadline, Pager, has_copies, incomplete, run};

const SHORTER_PAST: &str = "start at a later time, or narrow the query";
const NO_HOLDER: &str = "wait until a member that holds these events is back, or start at a later time";
/// Interval at which a polling tail looks for new blocks.
const POLL: Duration = Duration::from_millis(200);
/// Queued batches that are filtered together with the first.
const BATCHES_AT_ONCE: usize = 16;

/// One tail: waits for batches and writes the matching events. It holds a few batches at most; any backlog stays in the
/// sender's ring buffer, which drops the oldest.
pub(super) struct Follower {
    /// Weak, so that a tail does not keep the node alive; the tail ends when the node is dropped.
    backend: Weak<dyn Backend>,
    filter: Arc<BatchFilter>,
    client: Requester,
    queue: WorkQueue,
    /// The reference point for relative times.
    reference_time: Timestamp,
    writer: Arc<Writer>,
    receiver: TailReceiver,
    /// Everything up to this position was sent or can be skipped.
    passed: TailCursor,
    /// The blocks of each log that another member has sent already.
    passed_elsewhere: Arc<BTreeMap<LogId, u64>>,
    /// The id of this node.
    node: String,
    incarnation: Option<Timestamp>,
    marks: Marks,
    /// Number of records published before the next batch, if none is missed.
    expected: Option<u64>,
    /// The log may contain events that have not been sent.
    behind: bool,
    /// Set once the tail polls. It never goes back, because it would show the events again whose bodies arrive later.
    polled: Option<Arc<PermittedQuery>>,
    /// Set while a resumed tail catches up on bodies that this node may have dropped since.
    resuming: Option<Arc<PermittedQuery>>,
    /// A step of which only a part was sent. Asking for the rest again would report its gaps twice.
    unfinished: Option<TailStep>,
    /// Initial output: the start cursor or the rows from before the tail started.
    first: Option<Bytes>,
    /// When output was last sent.
    spoke: Instant,
    heartbeat: Duration,
    stop: Stop,
    recheck: AccessRecheck,
    _place: Portion,
}

/// Returns the order in which a tail gets its events.
fn order_of(polls: bool) -> TailOrder {
    if polls { TailOrder::Headers } else { TailOrder::Bodies }
}

impl Follower {
    /// Subscribes to new events and determines the start position.
    pub(super) async fn open(app: &App, tail: Tail, recheck: AccessRecheck) -> Result<Follower, Failure> {
        let place = app.tail_place()?;
        let Tail { lens, class, reference_time, start, format } = tail;
        let mut marks = Marks::default();
        if format.has_cursors() {
            let search = app.backend.search();
            marks.take(search, class, order_of(search.lacks_new_events(class))).await;
        }
        // Read the position before subscribing, so that events arriving in between are not mistaken for old ones.
        let status = app.backend.status();
        let receiver = app.backend.search().tail();
        let incarnation = app.backend.search().incarnation();
        let mut follower = Follower {
            backend: Arc::downgrade(&app.backend),
            filter: Arc::new(BatchFilter { rows: lens, class, spans: Default::default() }),
            client: requester::current(),
            queue: app.fairness.tails.clone(),
            reference_time,
            writer: Arc::new(Writer { format, node: issuer_text(&status.node, incarnation, None) }),
            passed_elsewhere: Arc::default(),
            node: status.node,
            incarnation,
            marks,
            receiver,
            passed: TailCursor::behind(status.storage.local_seq),
            expected: None,
            behind: false,
            polled: None,
            resuming: None,
            unfinished: None,
            first: None,
            spoke: Instant::now(),
            heartbeat: app.options.heartbeat,
            stop: app.options.stop.clone(),
            recheck,
            _place: place,
        };
        match start {
            Start::Now => {
                follower.use_reached_mark(follower.passed);
                follower.first = Some(follower.begin()).filter(|first| !first.is_empty());
            }
            Start::Since(permitted) => follower.start_in_past(app, *permitted).await?,
            Start::AllSince(permitted) => follower.start_with_whole_past(app, *permitted).await?,
            Start::Behind(resumption) => follower.resume(app, resumption).await?,
        }
        Ok(follower)
    }

    /// Returns the start cursor, so that a client that is disconnected before the first event can resume from it.
    fn begin(&self) -> Bytes {
        let mut out = Vec::new();
        self.writer.batch_end(self.passed, &mut out);
        Bytes::from(out)
    }

    async fn resume(&mut self, app: &App, resumption: Resumption) -> Result<(), Failure> {
        match resumption {
            Resumption::Own { cursor, mark, incarnation } => {
                let valid_until = incarnation.map_or(u64::MAX, |it| app.backend.search().shared_with(it));
                if cursor.local_seq <= valid_until {
                    self.passed = cursor;
                    mark.iter().for_each(|mark| self.use_mark(mark));
                } else if let Some((me, mark)) = NodeId::parse(&self.node).zip(mark) {
                    self.resume_at_mark(app, me, mark).await?;
                } else if valid_until > 0 {
                    // The node was restored, and all that it has stored since is new to the client.
                    self.passed = TailCursor::behind(valid_until);
                } else {
                    return Err(failed(QueryError::CursorGone));
                }
            }
            Resumption::OfMember(member, mark) => self.resume_at_mark(app, member, mark).await?,
        }
        self.behind = true;
        if app.backend.search().lacks_past_events(self.filter.class) {
            self.resuming = Some(Arc::new(self.filter.rows.permitted().clone()));
        }
        Ok(())
    }

    async fn resume_at_mark(&mut self, app: &App, issuer: NodeId, mark: TailMark) -> Result<(), Failure> {
        self.use_mark(&mark);
        let entry = app.backend.search().tail_entry(issuer, mark).await?;
        self.passed = TailCursor::behind(entry.local_seq);
        self.passed_elsewhere = entry.passed_blocks;
        Ok(())
    }

    /// Puts a mark into all further cursors.
    fn use_mark(&mut self, mark: &TailMark) {
        let node = issuer_text(&self.node, self.incarnation, Some(mark));
        self.writer = Arc::new(Writer { format: self.writer.format.clone(), node });
    }

    fn use_reached_mark(&mut self, passed: TailCursor) {
        if let Some(mark) = self.marks.reached(passed.floor()) {
            self.use_mark(&mark);
        }
    }

    async fn renew_mark(&mut self) {
        let Some(backend) = self.backend.upgrade().filter(|_| self.writer.format.has_cursors()) else { return };
        self.use_reached_mark(self.passed);
        self.marks.take(backend.search(), self.filter.class, order_of(self.polled.is_some())).await;
        self.use_reached_mark(self.passed);
    }

    /// Checks a page of the tail's past, and returns the number of stored events that it could not read.
    fn check_past(&mut self, page: &QueryAnswer) -> Result<u64, Failure> {
        // A stream of rows has no place for a warning.
        if let Some(reason) = &page.answer.partial_reason {
            return Err(incomplete(reason, SHORTER_PAST));
        }
        if !page.answer.answered_by.is_empty() {
            self.start_polling();
        }
        let mut skipped = 0;
        for missing in &page.missing {
            let is_gap = matches!(missing.kind, MissingKind::NoHolder | MissingKind::Archived | MissingKind::Deleted);
            if (is_gap || missing.is_accepted_loss()) && self.writer.format.reports_gaps() {
                skipped += missing.behind_events.unwrap_or(0).max(1);
            } else if missing.kind == MissingKind::NoHolder {
                return Err(incomplete(&format!("no member answered for the events of {}", missing.node), NO_HOLDER));
            }
        }
        Ok(skipped)
    }

    /// Queries the rows since a time and writes them oldest first. Later events are read from the log.
    async fn start_in_past(&mut self, app: &App, permitted: PermittedQuery) -> Result<(), Failure> {
        let request = QueryRequest {
            permitted,
            limit: ANSWER_ROWS_MAX,
            reference_time: self.reference_time,
            cursor: None,
            sensitivity: Sensitivity::Ordinary,
            cold_storage: false,
            hints: has_copies(self.filter.class),
        };
        let answer = run(app, request, Deadline::within(app.options.query_timeout)).await?;
        let skipped = self.check_past(&answer)?;
        let passed = TailCursor::behind(answer.local_seq);
        self.use_reached_mark(passed);
        let mut out = Vec::new();
        let count = answer.answer.rows.len();
        for (n, row) in answer.answer.rows.iter().rev().enumerate() {
            // These rows are in time order, so only the last one has a position to resume from.
            let cursor = if n + 1 == count { Some(passed) } else { None };
            self.writer.rows(std::slice::from_ref(row), cursor, &mut out);
        }
        self.writer.batch_end(passed, &mut out);
        self.passed = passed;
        self.report_skipped(skipped, &mut out);
        self.behind = true;
        self.first = Some(Bytes::from(out)).filter(|first| !first.is_empty());
        Ok(())
    }

    /// Like [`Follower::start_in_past`], but reads every page. All are held, because the oldest comes last.
    async fn start_with_whole_past(&mut self, app: &App, permitted: PermittedQuery) -> Result<(), Failure> {
        let deadline = Deadline::within(app.options.query_timeout);
        let mut pager = Pager::new(permitted, self.reference_time, None);
        let mut pages: Vec<Vec<u8>> = Vec::new();
        let mut bytes = 0;
        let mut skipped = 0;
        while let Some(mut page) = pager.next(app, deadline).await? {
            // Each page repeats what the earlier ones lack.
            skipped = self.check_past(&page)?.max(skipped);
            if pages.is_empty() {
                self.passed = TailCursor::behind(page.local_seq);
            }
            let mut out = Vec::new();
            page.answer.rows.reverse();
            self.writer.rows(&page.answer.rows, None, &mut out);
            bytes += out.len();
            if bytes > ANSWER_BYTES_MAX {
                return Err(incomplete(&format!("more than {ANSWER_BYTES_MAX} bytes of past events"), SHORTER_PAST));
            }
            pages.push(out);
        }
        pages.reverse();
        let mut out = pages.concat();
        self.report_skipped(skipped, &mut out);
        self.behind = true;
        self.first = Some(Bytes::from(out)).filter(|first| !first.is_empty());
        Ok(())
    }

    /// Returns the next bytes to send, or `None` if the node stops or the client is no longer authorized.
    pub(super) async fn next(&mut self) -> Option<Bytes> {
        let piece = match self.first.take() {
            Some(first) => first,
            None => requester::scope(self.client, self.more()).await?,
        };
        self.spoke = Instant::now();
        Some(piece)
    }

    async fn more(&mut self) -> Option<Bytes> {
        loop {
            self.renew_mark().await;
            let piece = match (self.polled_query(), self.resuming.clone()) {
                (Some(permitted), _) => self.poll(permitted, TailOrder::Headers).await?,
                (None, Some(permitted)) => self.poll(permitted, TailOrder::Bodies).await?,
                (None, None) if self.behind => self.catch_up().await?,
                (None, None) => self.listen().await?,
            };
            if !piece.is_empty() {
                return Some(piece);
            }
        }
    }

    fn start_polling(&mut self) {
        self.polled.get_or_insert_with(|| Arc::new(self.filter.rows.permitted().clone()));
    }

    /// Returns the query if the tail must poll, which a change of members or placement may cause at any time. If the
    /// node is gone, a tail that listens still delivers what it has buffered.
    fn polled_query(&mut self) -> Option<Arc<PermittedQuery>> {
        let class = self.filter.class;
        if self.polled.is_none() && self.backend.upgrade().is_some_and(|node| node.search().lacks_new_events(class)) {
            self.start_polling();
        }
        self.polled.clone()
    }

    /// Returns the output for the next blocks, wherever their events are, or a heartbeat if there is none for long.
    async fn poll(&mut self, permitted: Arc<PermittedQuery>, order: TailOrder) -> Option<Bytes> {
        let floor = self.passed.floor();
        let requested: Boxed<'static, _> = match self.unfinished.take() {
            Some(step) => Box::pin(std::future::ready(Ok(step))),
            None => {
                let after = TailEntry { local_seq: floor, passed_blocks: Arc::clone(&self.passed_elsewhere) };
                self.backend.upgrade()?.search().tail_step(permitted, order, after, TAIL_CATCH_UP_BYTES)
            }
        };
        let step = tokio::select! {
            biased;
            () = self.stop.stopped() => return None,
            step = requested => step,
        };
        // In both cases the client resumes or notices the end, whereas continuing would leave a silent gap.
        let step = step.inspect_err(|error| tracing::warn!(%error, "cannot continue a tail")).ok()?;
        if !self.recheck.holds() || (step.skipped > 0 && !self.writer.format.reports_gaps()) {
            return None;
        }
        let mut out = Vec::new();
        self.report_skipped(step.skipped + step.deleted, &mut out);
        if self.show(step.batches.clone(), &mut out).await? == Shown::Part {
            self.unfinished = Some(TailStep { skipped: 0, deleted: 0, ..step });
            return Some(Bytes::from(out));
        }
        if step.local_seq > floor {
            self.passed = TailCursor::behind(step.local_seq);
        } else if order == TailOrder::Bodies {
            self.resuming = None;
        } else {
            tokio::time::sleep(POLL).await;
        }
        if out.is_empty() && self.spoke.elapsed() >= self.heartbeat { self.beat() } else { Some(Bytes::from(out)) }
    }

    /// Returns the next part of the backlog in the log; empty once caught up.
    async fn catch_up(&mut self) -> Option<Bytes> {
        if !self.recheck.holds() {
            return None;
        }
        let backend = self.backend.upgrade()?;
        self.receiver = backend.search().tail();
        self.expected = None;
        let requested = backend.search().batches_after(self.passed.floor(), TAIL_CATCH_UP_BYTES);
        drop(backend);
        let batches = tokio::select! {
            biased;
            () = self.stop.stopped() => return None,
            batches = requested => batches,
        };
        match batches {
            Ok(batches) => self.show_old(batches).await,
            Err(error) => {
                // End the tail: the client resumes from its cursor, whereas continuing would leave a gap.
                tracing::warn!(%error, "cannot resume a tail from its cursor");
                None
            }
        }
    }

    async fn show_old(&mut self, batches: Vec<TailBatch>) -> Option<Bytes> {
        let mut out = Vec::new();
        let last = batches.last().map(|batch| batch.local_seq);
        match (self.show(self.unpassed(batches), &mut out).await?, last) {
            // Whole blocks are returned, so all bodies up to here were seen, including those of other classes.
            (Shown::All, Some(last)) => self.passed = TailCursor::behind(last),
            (Shown::All, None) => self.behind = false,
            (Shown::Part, _) => {}
        }
        Some(Bytes::from(out))
    }

    /// Returns the output for the next live batch, or a heartbeat if none arrives.
    async fn listen(&mut self) -> Option<Bytes> {
        let received = tokio::select! {
            biased;
            () = self.stop.stopped() => return None,
            received = self.receiver.recv() => received,
            () = tokio::time::sleep_until(self.spoke + self.heartbeat) => return self.beat(),
        };
        if !self.recheck.holds() {
            return None;
        }
        if self.polled_query().is_some() {
            // Blocks without bodies may have arrived before this batch.
            return Some(Bytes::new());
        }
        let mut out = Vec::new();
        match received {
            Ok(batch) => {
                self.announce_skipped(&batch, &mut out);
                let batches = self.with_queued(batch);
                if self.show(self.unpassed(batches), &mut out).await? == Shown::Part {
                    self.behind = true;
                }
            }
            Err(RecvError::Lagged(_)) if !self.writer.format.reports_gaps() => self.behind = true,
            // The next batch reveals how many records were missed. If no batch was received yet, catch up from the log.
            Err(RecvError::Lagged(_)) => self.behind = self.expected.is_none(),
            Err(RecvError::Closed) => return None,
        }
        Some(Bytes::from(out))
    }

    /// Adds the batches that directly follow `first`, so that a busy tail changes threads once for many.
    fn with_queued(&mut self, first: TailBatch) -> Vec<TailBatch> {
        let mut batches = vec![first];
        for _ in 0..self.receiver.len().min(BATCHES_AT_ONCE) {
            let Ok(batch) = self.receiver.try_recv() else {
                // It has lagged, and the next batch reveals the gap.
                self.behind = !self.writer.format.reports_gaps();
                break;
            };
            self.expected = Some(batch.before + batch.records.len() as u64);
            batches.push(batch);
        }
        batches
    }

    fn beat(&mut self) -> Option<Bytes> {
        self.spoke = Instant::now();
        self.recheck.holds().then(|| self.writer.heartbeat(self.passed))
    }

    fn announce_skipped(&mut self, batch: &TailBatch, out: &mut Vec<u8>) {
        let skipped = self.expected.map_or(0, |expected| batch.before.saturating_sub(expected));
        self.report_skipped(skipped, out);
        self.expected = Some(batch.before + batch.records.len() as u64);
    }

    fn report_skipped(&self, skipped: u64, out: &mut Vec<u8>) {
        if skipped > 0 {
            // Hide the event count from limited callers: 1 only signals that some were missed.
            let reported = if self.recheck.is_scoped() { 1 } else { skipped };
            self.writer.skipped(reported, self.passed, out);
        }
    }

    /// Drops the batches that another member has sent. A polled step has none, because the node does not fetch them.
    fn unpassed(&self, mut batches: Vec<TailBatch>) -> Vec<TailBatch> {
        batches.retain(|batch| self.passed_elsewhere.get(&batch.log).is_none_or(|passed| batch.seq >= *passed));
        batches
    }

    /// Writes the unsent part of some batches. A filter can take seconds, so it runs off the async threads.
    async fn show(&mut self, batches: Vec<TailBatch>, out: &mut Vec<u8>) -> Option<Shown> {
        if !batches.iter().any(|batch| self.filter.is_of(batch)) {
            return Some(Shown::All);
        }
        let filter = Arc::clone(&self.filter);
        let writer = Arc::clone(&self.writer);
        let mut passed = self.passed;
        let mut text = std::mem::take(out);
        let (follower, _waiting) = oneshot::channel::<()>();
        let work = move || {
            let shown = filter.show(&batches, &mut passed, &writer, || !follower.is_closed(), &mut text);
            (shown, passed, text)
        };
        let (shown, passed, text) = tokio::select! {
            () = self.stop.stopped() => return None,
            done = self.queue.run(async { run_blocking(work).await }) => done.ok()?.ok()?,
        };
        self.passed = passed;
        *out = text;
        Some(shown)
    }
}
