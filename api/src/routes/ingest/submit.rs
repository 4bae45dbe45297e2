//! Submits the records of one request to the node, with bounded concurrency and retries while the node is busy.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use futures::stream::FuturesUnordered;
use futures::{FutureExt, StreamExt};
use tokio::time::Instant;
use vigil_backend::{Backend, Boxed, SubmitOptions};
use vigil_ingest::limits::REQUEST_SUBMISSIONS_MAX;
use vigil_ingest::{Transformed, Transforms};
use vigil_model::{Backoff, LogId, Records};
use vigil_node::{Receipt, Refusal};

use super::response::Rejected;

/// Maximum backoff between retries.
const PAUSE_MAX: Duration = Duration::from_secs(2);

/// A run of the request's records. The count is stored separately because a node that dies does not return them.
struct Part {
    /// Position of the first record in the request, from 1.
    first: u64,
    count: u64,
    records: Records,
    options: SubmitOptions,
}

/// A part and its outcome.
type Resolved = (Part, Result<Receipt, Refusal>);

/// Submits the records of one request.
pub(crate) struct Submitter {
    backend: Arc<dyn Backend>,
    busy_timeout: Duration,
    at_once: usize,
    /// The plugins that offered records pass first.
    transforms: Option<Transforms>,
    /// Retry even if nothing was accepted yet, because the client would not.
    always_retry: bool,
    /// Number of the request's records that were already durable when it started.
    before: u64,
    under_way: FuturesUnordered<Boxed<'static, Resolved>>,
    /// Parts refused as busy, by position in the request.
    again: BTreeMap<u64, (Part, Refusal)>,
    offered: u64,
    /// The log of the receipts.
    pub(crate) log: Option<LogId>,
    /// Placements from the receipts.
    pub(crate) blocks: Vec<vigil_crdt::PlacedBlock>,
    /// Parts that were refused permanently.
    pub(crate) refused: Vec<Rejected>,
    /// Number of events refused permanently.
    pub(crate) refused_events: u64,
    /// Positions of the refused events in the request, from 0.
    pub(crate) refused_places: Vec<Range<u64>>,
    /// The refusal that stopped further submissions.
    pub(crate) failure: Option<Refusal>,
}

impl Submitter {
    /// Creates a submitter for a request of which `before` records are already durable. Up to `at_once` submissions are
    /// in flight.
    pub(crate) fn new(backend: Arc<dyn Backend>, busy_timeout: Duration, at_once: usize, before: u64) -> Submitter {
        assert!((1..=REQUEST_SUBMISSIONS_MAX).contains(&at_once), "a request has a few submissions under way");
        Submitter {
            backend,
            busy_timeout,
            at_once,
            transforms: None,
            always_retry: false,
            before,
            under_way: FuturesUnordered::new(),
            again: BTreeMap::new(),
            offered: before,
            log: None,
            blocks: Vec::new(),
            refused: Vec::new(),
            refused_events: 0,
            refused_places: Vec::new(),
            failure: None,
        }
    }

    /// Passes all offered records through these plugins.
    pub(crate) fn through(self, transforms: Option<Transforms>) -> Submitter {
        Submitter { transforms, ..self }
    }

    /// Retries instead of reporting that the node is busy. For clients that do not retry.
    pub(crate) fn always_retrying(self) -> Submitter {
        Submitter { always_retry: true, ..self }
    }

    /// Returns the number of the request's records that are durable.
    pub(crate) fn accepted(&self) -> u64 {
        self.before + self.blocks.iter().map(|block| u64::from(block.count)).sum::<u64>()
    }

    /// Submits chunks in order.
    pub(crate) async fn offer_all(&mut self, chunks: Vec<Records>, options: &SubmitOptions) {
        for records in chunks {
            self.offer(records, options.clone()).await;
        }
    }

    /// Submits records. Waits while too many submissions are in flight, which applies backpressure to the socket. After
    /// a failure, records are only counted.
    pub(crate) async fn offer(&mut self, records: Records, options: SubmitOptions) {
        let part = Part { first: self.offered + 1, count: records.len() as u64, records, options };
        assert!(part.count > 0, "no chunk is empty");
        self.offered += part.count;
        match self.transforms.clone() {
            Some(transforms) if self.failure.is_none() => self.enqueue_transformed(transforms, part).await,
            _ => self.enqueue(part).await,
        }
    }

    /// The new parts keep the positions of the request, by which a client learns what to resend.
    async fn enqueue_transformed(&mut self, transforms: Transforms, part: Part) {
        let Transformed { chunks, origins } = match self.transform(transforms, &part.records).await {
            Ok(transformed) => transformed,
            Err(refusal) => return self.fail(part, refusal),
        };
        let mut done = 0;
        for records in chunks {
            let first = part.first + origins[done] as u64;
            done += records.len();
            let last = part.first + origins[done - 1] as u64;
            self.enqueue(Part { first, count: last - first + 1, records, options: part.options.clone() }).await;
        }
    }

    /// Waits for a failing plugin where it would wait for a busy node.
    async fn transform(&mut self, transforms: Transforms, records: &Records) -> Result<Transformed, Refusal> {
        let is_patient = self.always_retry || !self.blocks.is_empty() || !self.under_way.is_empty();
        let deadline = Instant::now() + self.busy_timeout;
        loop {
            match self.backend.ingest().transform(transforms.clone(), records.clone()).await {
                Err(Refusal::Busy { retry_after_ms, .. }) if is_patient && Instant::now() < deadline => {
                    tokio::time::sleep(Duration::from_millis(retry_after_ms)).await;
                }
                result => return result,
            }
        }
    }

    async fn enqueue(&mut self, part: Part) {
        while self.failure.is_none() && (self.under_way.len() >= self.at_once || !self.again.is_empty()) {
            self.advance().await;
        }
        match self.failure.clone() {
            None => self.send(part),
            Some(refusal) => self.refuse(part, &refusal),
        }
    }

    /// Waits until every submission is durable or refused.
    pub(crate) async fn settle(&mut self) {
        while !self.under_way.is_empty() || !self.again.is_empty() {
            self.advance().await;
        }
    }

    fn send(&mut self, part: Part) {
        let submitted = self.backend.ingest().submit(part.records, part.options.clone());
        let first = part.first;
        let count = part.count;
        let options = part.options;
        self.under_way.push(Box::pin(async move {
            match submitted.await {
                Ok(receipt) => (Part { first, count, records: Records::new(), options }, Ok(receipt)),
                Err((refusal, records)) => (Part { first, count, records, options }, Err(refusal)),
            }
        }));
        // Futures are lazy: poll once to submit the records now.
        if let Some(Some(resolved)) = self.under_way.next().now_or_never() {
            self.resolve(resolved);
        }
    }

    /// Waits for one in-flight submission or, if there is none, retries a refused one.
    async fn advance(&mut self) {
        match self.under_way.next().await {
            Some(resolved) => self.resolve(resolved),
            None => self.offer_again().await,
        }
    }

    fn resolve(&mut self, (part, result): Resolved) {
        match result {
            Ok(receipt) => self.accept(receipt),
            Err(refusal @ Refusal::Busy { .. }) if self.failure.is_none() => {
                self.again.insert(part.first, (part, refusal));
            }
            Err(refusal) => self.fail(part, refusal),
        }
    }

    fn accept(&mut self, receipt: Receipt) {
        assert!(self.log.is_none_or(|log| log == receipt.log), "a process writes one log");
        self.log = Some(receipt.log);
        self.blocks.push(receipt.placed);
    }

    fn fail(&mut self, part: Part, refusal: Refusal) {
        self.refuse(part, &refusal);
        for (part, _) in std::mem::take(&mut self.again).into_values() {
            self.refuse(part, &refusal);
        }
        self.failure.get_or_insert(refusal);
    }

    /// Retries the first part that was refused as busy. If nothing was accepted yet, fails instead so that the client
    /// can wait or use another node.
    async fn offer_again(&mut self) {
        let Some((_, (part, refusal))) = self.again.pop_first() else { return };
        match self.blocks.is_empty() && !self.always_retry {
            true => self.fail(part, refusal),
            false => self.retry(part, refusal).await,
        }
    }

    /// Retries one part with exponential backoff until it is accepted or the timeout expires.
    async fn retry(&mut self, mut part: Part, mut refusal: Refusal) {
        let deadline = Instant::now() + self.busy_timeout;
        let mut backoff = Backoff::doubling(Duration::from_millis(50), PAUSE_MAX);
        while let Refusal::Busy { retry_after_ms, .. } = refusal {
            if Instant::now() >= deadline {
                break;
            }
            let wait = backoff.fail().max(Duration::from_millis(retry_after_ms)).min(PAUSE_MAX);
            tokio::time::sleep_until((Instant::now() + wait).min(deadline)).await;
            match self.backend.ingest().submit(part.records, part.options.clone()).await {
                Ok(receipt) => return self.accept(receipt),
                Err((again, records)) => (part.records, refusal) = (records, again),
            }
        }
        self.fail(part, refusal);
    }

    fn refuse(&mut self, part: Part, refusal: &Refusal) {
        self.refused_events += part.count;
        self.refused_places.push(part.first - 1..part.first - 1 + part.count);
        let last = part.first + part.count - 1;
        let reason = format!("events {} to {last} were not taken: {refusal}", part.first);
        self.refused.push(Rejected { line: part.first, reason });
    }
}
