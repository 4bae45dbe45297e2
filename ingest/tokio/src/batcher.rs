//! Batches a stream's events into submissions and limits how many are in flight.
//!
//! Streams deliver occasional lines or large bursts. Events are batched until they fill a submission or the oldest has
//! waited long enough, so a quiet sender's events appear soon and a busy one does not create a block per line.

use std::sync::Arc;
use std::time::{self, Duration};

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use tokio::time::Instant;
use vigil_ingest::limits::REQUEST_SUBMISSIONS_MAX;
use vigil_ingest::{Batch, Counts};
use vigil_model::{Class, Records, Timestamp};

use crate::control::Job;
use crate::limits::GATHER_MILLISECONDS;
use crate::{Intake, NotStored, Submitted};

/// Pending and in-flight events of one connection, socket or file.
pub(crate) struct Batcher {
    intake: Arc<dyn Intake>,
    counts: Arc<Counts>,
    /// The name of the source, for the log.
    source: String,
    /// The batch that a decoder writes to.
    pub(crate) batch: Batch,
    under_way: FuturesUnordered<Submitted>,
    /// Arrival time of the oldest pending event.
    since: Option<Instant>,
    /// The error, if events submitted since the last flush were not stored.
    failure: Option<NotStored>,
    /// Total time that reading was blocked waiting for the node.
    waited: Duration,
}

impl Batcher {
    pub(crate) fn new(job: &Job) -> Batcher {
        Batcher {
            intake: Arc::clone(&job.intake),
            counts: Arc::clone(job.counts()),
            source: job.source().spec.name.clone(),
            batch: Batch::new(Class::Logs),
            under_way: FuturesUnordered::new(),
            since: None,
            failure: None,
            waited: Duration::ZERO,
        }
    }

    pub(crate) fn now(&self) -> Timestamp {
        self.intake.now()
    }

    /// Returns a clock that pauses while waiting for the node, so that blocked time does not count as idle time.
    pub(crate) fn clock(&self) -> time::Instant {
        self.intake.instant() - self.waited
    }

    /// Submits the full parts of the batch. Call this after a decoder wrote to it.
    pub(crate) fn took(&mut self) {
        let full = self.batch.take_full();
        full.into_iter().for_each(|records| self.submit(records));
        match self.batch.waiting_bytes() {
            0 => self.since = None,
            _ => self.since = self.since.or_else(|| Some(Instant::now())),
        }
    }

    /// Submits all pending events.
    pub(crate) fn hand_on(&mut self) {
        let rest = self.batch.take_rest();
        rest.into_iter().for_each(|records| self.submit(records));
        self.since = None;
    }

    fn submit(&mut self, records: Records) {
        tracing::debug!(
            source = self.source,
            events = records.len(),
            bytes = records.bytes().len(),
            in_flight = self.under_way.len(),
            blocked_ms = self.waited.as_millis(),
            "submitting events"
        );
        let submitted = match self.batch.transforms() {
            None => self.intake.submit(self.batch.class(), records.clone()),
            Some(transforms) => self.intake.submit_through(transforms, self.batch.class(), records.clone()),
        };
        let counts = Arc::clone(&self.counts);
        let intake = Arc::clone(&self.intake);
        self.under_way.push(Box::pin(async move {
            let kept = submitted.await;
            if let Err(why) = &kept {
                counts.turn_away(records.len() as u64, &why.to_string(), intake.now());
            }
            kept
        }));
    }

    /// Returns whether more may be read.
    pub(crate) fn has_room(&self) -> bool {
        self.under_way.len() < REQUEST_SUBMISSIONS_MAX
    }

    /// Returns when the oldest pending event must be submitted, or `None` while too many submissions are in flight.
    pub(crate) fn due(&self) -> Option<Instant> {
        if !self.has_room() {
            return None;
        }
        self.since.map(|since| since + Duration::from_millis(GATHER_MILLISECONDS))
    }

    /// Waits for one submission to complete. Never resolves if none is in flight.
    pub(crate) async fn settle(&mut self) {
        match self.under_way.next().await {
            Some(Ok(())) => {}
            Some(Err(why)) => self.failure = Some(why),
            None => std::future::pending().await,
        }
    }

    /// Waits until more may be read. Returns `false` if the job is abandoned.
    pub(crate) async fn make_room(&mut self, job: &mut Job) -> bool {
        self.settle_down_to(REQUEST_SUBMISSIONS_MAX - 1, job).await
    }

    /// Waits until at most `most` submissions are in flight. Returns `false` if the job is abandoned.
    async fn settle_down_to(&mut self, most: usize, job: &mut Job) -> bool {
        let begun = self.intake.instant();
        while self.under_way.len() > most {
            tokio::select! {
                () = self.settle() => {}
                () = job.abandoned() => return false,
            }
        }
        self.waited += self.intake.instant() - begun;
        true
    }

    /// Submits everything and waits until it is stored. Fails if anything since the last flush was not stored.
    pub(crate) async fn flush(&mut self, job: &mut Job) -> Result<(), NotStored> {
        self.hand_on();
        if !self.settle_down_to(0, job).await {
            return Err(NotStored::Abandoned);
        }
        self.failure.take().map_or(Ok(()), Err)
    }
}
