//! The queue of a sender, the thread that empties it, and the accounting of every event.

use std::collections::VecDeque;
use std::mem;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, UNIX_EPOCH};

use super::{Loss, LossKind, SenderOptions, Totals};
use crate::Error;
use crate::connection::{Connection, random_key};
use crate::types::{Row, TIME_FIELDS};

/// Below the megabyte that nginx accepts by default.
const BATCH_BYTES: usize = 512 * 1024;
/// A node remembers an idempotency key for a day. A later retry could store a batch twice.
const RETRY_FOR: Duration = Duration::from_secs(12 * 3600);

pub(crate) struct Queue {
    connection: Arc<Connection>,
    options: SenderOptions,
    state: Mutex<State>,
    changed: Condvar,
}

#[derive(Default)]
struct State {
    batches: VecDeque<Batch>,
    queued_bytes: usize,
    /// The number of events ever queued, of which the first `settled` are stored or reported.
    enqueued: u64,
    settled: u64,
    flush_to: u64,
    unreported_drops: u64,
    totals: Totals,
    closed: bool,
}

struct Batch {
    body: Vec<u8>,
    events: u64,
}

impl State {
    fn count(&mut self, loss: &Loss) {
        self.totals.pending -= loss.events;
        match loss.kind {
            LossKind::Rejected => self.totals.rejected += loss.events,
            LossKind::Dropped => self.totals.dropped += loss.events,
            LossKind::Unconfirmed => self.totals.unconfirmed += loss.events,
        }
    }

    fn append(&mut self, line: Vec<u8>) {
        self.queued_bytes += line.len();
        self.enqueued += 1;
        self.totals.pending += 1;
        match self.batches.back_mut() {
            Some(batch) if batch.body.len() + line.len() <= BATCH_BYTES => {
                batch.body.extend(line);
                batch.events += 1;
            }
            _ => self.batches.push_back(Batch { body: line, events: 1 }),
        }
    }
}

impl Queue {
    pub(super) fn new(connection: Arc<Connection>, options: SenderOptions) -> Queue {
        Queue { connection, options, state: Mutex::default(), changed: Condvar::new() }
    }

    pub(super) fn totals(&self) -> Totals {
        self.lock().totals
    }

    pub(crate) fn push(&self, event: Row) -> Result<(), Error> {
        let line = encode(event)?;
        let mut state = self.lock();
        if state.closed {
            return Err(Error::Closed);
        }
        if state.batches.is_empty() {
            self.changed.notify_all();
        }
        if state.queued_bytes + line.len() > self.options.queue_bytes {
            state.totals.dropped += 1;
            state.unreported_drops += 1;
            return Err(Error::QueueFull);
        }
        state.append(line);
        if self.is_due(&state) {
            self.changed.notify_all();
        }
        Ok(())
    }

    pub(super) fn flush(&self, timeout: Duration) {
        let mut state = self.lock();
        let goal = state.enqueued;
        state.flush_to = goal;
        self.changed.notify_all();
        drop(self.wait_until(state, timeout, |state| state.settled >= goal));
    }

    pub(super) fn close(&self) {
        let mut state = self.lock();
        let unsent = state.batches.drain(..).map(|batch| batch.events).sum();
        let losses = [
            Loss { kind: LossKind::Unconfirmed, events: state.totals.pending - unsent, reason: Error::Closed },
            Loss { kind: LossKind::Dropped, events: unsent, reason: Error::Closed },
        ];
        losses.iter().for_each(|loss| state.count(loss));
        state.closed = true;
        drop(state);
        self.changed.notify_all();
        self.report_drops();
        losses.into_iter().for_each(|loss| self.report(loss));
    }

    /// Sends batches until the queue is closed.
    pub(super) fn run(&self) {
        while !self.lock().closed {
            match self.take_batch() {
                Some(batch) => self.settle(batch.events, self.deliver(&batch)),
                None => self.report_drops(),
            }
        }
    }

    fn take_batch(&self) -> Option<Batch> {
        let has_work = |state: &State| !state.batches.is_empty() || state.unreported_drops > 0;
        let state = self.wait_until(self.lock(), Duration::MAX, has_work);
        let mut state = self.wait_until(state, self.options.linger, |state| self.is_due(state));
        let batch = state.batches.pop_front()?;
        state.queued_bytes -= batch.body.len();
        Some(batch)
    }

    fn is_due(&self, state: &State) -> bool {
        state.queued_bytes >= BATCH_BYTES.min(self.options.queue_bytes / 2) || state.flush_to > state.settled
    }

    fn deliver(&self, batch: &Batch) -> Option<Loss> {
        let mut attempts = 0;
        let outcome = random_key().and_then(|key| {
            self.connection.retry(RETRY_FOR, || {
                if self.lock().closed {
                    return Err(Error::Closed);
                }
                attempts += 1;
                self.report_drops();
                self.connection.ingest(&batch.body, &key)
            })
        });
        let reason = outcome.err()?;
        let (kind, events) = match &reason {
            Error::RejectedEvents(answer) => (LossKind::Rejected, answer.rejected_total.min(batch.events)),
            // A refusal says nothing about an earlier attempt whose response was lost.
            Error::Response { status: 400..500, .. } if attempts == 1 => (LossKind::Rejected, batch.events),
            _ => (LossKind::Unconfirmed, batch.events),
        };
        Some(Loss { kind, events, reason })
    }

    fn settle(&self, events: u64, loss: Option<Loss>) {
        let mut state = self.lock();
        if state.closed {
            // Closing has reported this batch as unconfirmed.
            return;
        }
        let accepted = events - loss.as_ref().map_or(0, |loss| loss.events);
        state.totals.pending -= accepted;
        state.totals.accepted += accepted;
        if let Some(loss) = loss {
            state.count(&loss);
            // The report comes before a flush returns, since the program may exit then.
            drop(state);
            self.report(loss);
            state = self.lock();
        }
        state.settled += events;
        self.changed.notify_all();
    }

    fn report_drops(&self) {
        let events = mem::take(&mut self.lock().unreported_drops);
        self.report(Loss { kind: LossKind::Dropped, events, reason: Error::QueueFull });
    }

    pub(crate) fn report(&self, loss: Loss) {
        if loss.events == 0 {
            return;
        }
        // The panic hook shows a failed callback, and the thread goes on with the next batch.
        let _ = catch_unwind(AssertUnwindSafe(|| match &self.options.on_loss {
            Some(on_loss) => on_loss(loss),
            None => self.connection.warn(&format!("{} events {}: {}", loss.events, loss.kind, loss.reason)),
        }));
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Also ends when the queue is closed.
    fn wait_until<'a>(
        &self,
        state: MutexGuard<'a, State>,
        timeout: Duration,
        condition: impl Fn(&State) -> bool,
    ) -> MutexGuard<'a, State> {
        let waited = self.changed.wait_timeout_while(state, timeout, |state| !state.closed && !condition(state));
        waited.unwrap_or_else(PoisonError::into_inner).0
    }
}

/// The present time, as the value of `_time`.
pub(crate) fn unix_nanos() -> u64 {
    UNIX_EPOCH.elapsed().unwrap_or_default().as_nanos() as u64
}

/// Adds the time if the event has none, since it may reach the node much later.
fn encode(mut event: Row) -> Result<Vec<u8>, Error> {
    if !TIME_FIELDS.iter().any(|field| event.contains_key(*field)) {
        event.insert("_time".to_owned(), unix_nanos().into());
    }
    let mut line = serde_json::to_vec(&event).map_err(Error::Event)?;
    line.push(b'\n');
    Ok(line)
}
