//! The asking side of the calls to holders.
//!
//! ```text
//! request: Assignment (postcard) │ question
//! replies: the covered blocks (postcard) │ the result, in pieces
//! ```

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::time::Duration;

use futures::future::BoxFuture;
use serde::{Deserialize, Serialize};
use tokio::task::AbortHandle;
use vigil_index::{QueryError, Requester, Supervisor};
use vigil_model::{Class, ClassSet, NodeId, RequestId};

use super::failover::Failover;
use super::{Gathered, Lacking, Remote, Share};
use crate::base::calls::{CallError, Kind};
use crate::base::limits::REMOTE_RESULT_BYTES_MAX;
use crate::base::task::blocking;
use crate::base::wait::Attempts;

/// One holder gets at most this fraction of a query's time limit to itself, so that the next has time to answer.
const HOLDERS_PER_TIME_LIMIT: u32 = 4;
/// How often a waiting query checks whether it was stopped.
const STOP_CHECK: Duration = Duration::from_millis(20);
/// How often a call checks whether its holder is still heard from. The connection takes much longer to time out.
const CONTACT_CHECK: Duration = Duration::from_millis(250);
/// A result up to this size is decoded in less time than it takes to wake another thread.
const DECODED_IN_PLACE_BYTES: usize = 4_096;
/// Round trips that differ by less than this many microseconds count as equal.
const RTT_STEP_US: u64 = 10_000;

/// What a holder is asked to cover.
#[derive(Serialize, Deserialize)]
pub(super) struct Assignment {
    pub(super) class: Class,
    pub(super) share: Share,
    /// The erasures that concern these blocks, each with the number of events that the asking node knows of.
    pub(super) erasures: Vec<(RequestId, u64)>,
}

/// A question about the bodies that this node lacks.
pub(crate) struct Request<T> {
    pub(crate) kind: Kind,
    pub(crate) class: Class,
    pub(crate) lacking: Lacking,
    /// Every holder gets these bytes as [`super::Asked::question`].
    pub(crate) question: Vec<u8>,
    /// Checks and decodes a result, given the blocks that it covers. An error makes the holder fail.
    pub(crate) decode: Decode<T>,
    /// Accounts for the bytes of results while they are read.
    pub(crate) supervisor: Supervisor,
}

type Decode<T> = Box<dyn Fn(&[u8], &Share) -> Result<T, String> + Send + Sync>;

/// A request in progress, for a thread that may block. Dropping it cancels the calls.
pub(crate) struct Pending<T> {
    result: Receiver<Gathered<T>>,
    task: AbortHandle,
    supervisor: Supervisor,
}

impl Remote {
    /// Starts [`Remote::ask`], so that the caller can read its own bodies meanwhile.
    pub(crate) fn start<T: Send + 'static>(self: &Arc<Remote>, request: Request<T>) -> Pending<T> {
        let (sender, result) = mpsc::sync_channel(1);
        let supervisor = request.supervisor.clone();
        let remote = self.clone();
        let task = self.runtime.spawn(async move { drop(sender.send(remote.ask(request).await)) });
        Pending { result, task: task.abort_handle(), supervisor }
    }

    /// Asks the holders. It waits for as long as one of them works on it, so the caller needs a deadline of its own.
    pub(crate) async fn ask<T: Send + 'static>(self: &Arc<Remote>, request: Request<T>) -> Gathered<T> {
        let configured = Duration::from_millis(self.settings.holder_timeout_ms);
        let affordable = request.supervisor.time_limit().map_or(Duration::MAX, |limit| limit / HOLDERS_PER_TIME_LIMIT);
        self.ask_within(request, configured.min(affordable), Duration::MAX).await
    }

    /// Asks the next holder as well after `timeout`, and takes one for busy after `call_limit`.
    pub(super) async fn ask_within<T: Send + 'static>(
        self: &Arc<Remote>,
        request: Request<T>,
        timeout: Duration,
        call_limit: Duration,
    ) -> Gathered<T> {
        if request.lacking.is_empty() {
            return Gathered::unanswered(Share::default());
        }
        let _permit = match request.supervisor.requester() {
            client @ Requester::Client(_) => Some(self.asking.take(client).await),
            _ => None,
        };
        let request = Arc::new(request);
        let blocks = request.lacking.all();
        let hints = self.hints.recent(request.class, &blocks).await;
        let call = |member: NodeId, share: Share| -> BoxFuture<'static, Result<(Share, T), CallError>> {
            let call = self.clone().call_while_heard(member, share, request.clone());
            Box::pin(async move { tokio::time::timeout(call_limit, call).await.unwrap_or(Err(CallError::Busy)) })
        };
        let members = self.reachable_members();
        let control = self.members.snapshot();
        let restricted: Vec<NodeId> = members.iter().copied().filter(|member| control.is_restricted(member)).collect();
        // Lost blocks are asked only of a member that reports them after all.
        let required = request.lacking.required.without(&self.lost_among(request.class, &blocks));
        let failover = Failover {
            members: &members,
            restricted: &restricted,
            hints: &hints,
            required: &required,
            timeout,
            call: &call,
        };
        let gathered = failover.gather(blocks, Vec::new()).await;

        gathered.failures.keys().chain(&gathered.slow).for_each(|member| self.hints.suspect(*member));
        self.counters.requests.fetch_add(1, Ordering::Relaxed);
        self.counters.round_trips.fetch_add(gathered.round_trips, Ordering::Relaxed);
        self.counters.slow_holders.fetch_add(gathered.slow.len() as u64, Ordering::Relaxed);
        tracing::debug!(
            kind = request.kind,
            answers = gathered.parts.len(),
            failures = gathered.failures.len(),
            slow = gathered.slow.len(),
            round_trips = gathered.round_trips,
            unanswered_blocks = gathered.unanswered.count(),
            "asked the holders"
        );
        gathered
    }

    /// Returns the members that can be asked: the nearest first, and those that have failed lately last. Among equals
    /// each node has its own order, which spreads the load of several.
    fn reachable_members(&self) -> Vec<NodeId> {
        let me = self.members.me();
        let control = self.members.snapshot();
        let others = control.active_members().filter(|member| **member != me && self.is_reachable(member));
        let mut members: Vec<NodeId> = others.copied().collect();
        let older = self.older_members();
        members.sort_by_cached_key(|member| {
            let distance = self.rows.tracker.seen(member).rtt_us.unwrap_or(0) / RTT_STEP_US;
            (self.hints.is_suspect(member), older.contains(member), distance, *member < me)
        });
        members
    }

    /// Returns the members that follow no path into a list, and so are asked after the others.
    pub(crate) fn older_members(&self) -> Vec<NodeId> {
        self.rows.members_with_literal_filters()
    }

    pub(super) fn is_reachable(&self, member: &NodeId) -> bool {
        self.calls.is_connected(member) && self.rows.is_reachable(member)
    }

    pub(super) async fn call_while_heard<T: Send + 'static>(
        self: Arc<Remote>,
        member: NodeId,
        share: Share,
        request: Arc<Request<T>>,
    ) -> Result<(Share, T), CallError> {
        let checks = Attempts::every(CONTACT_CHECK);
        let silence = checks.until(|| !self.is_reachable(&member));
        let (covered, result) = tokio::select! {
            reply = self.call(member, share, &request) => reply?,
            _ = silence => return Err(CallError::Unreachable),
        };
        let is_small = result.len() <= DECODED_IN_PLACE_BYTES;
        let decode = move || (request.decode)(&result, &covered).map(|result| (covered, result));
        let decoded = if is_small { Ok(decode()) } else { blocking(decode).await };
        decoded.unwrap_or_else(|error| Err(error.to_string())).map_err(CallError::Malformed)
    }

    async fn call<T>(&self, member: NodeId, share: Share, request: &Request<T>) -> Result<(Share, Vec<u8>), CallError> {
        let malformed = |what: &str| CallError::Malformed(what.to_owned());
        let assignment = Assignment { class: request.class, erasures: self.erasures_of(request.class, &share), share };
        let mut bytes = postcard::to_vec(&assignment).expect("a vector takes everything");
        bytes.extend_from_slice(&request.question);
        let is_own_work = request.supervisor.requester().is_own();
        let (first, mut replies) = self.calls.first_reply(member, request.kind, &bytes, is_own_work).await?;

        let first = first.unwrap_or_default();
        let (covered, start): (Share, _) =
            postcard::take_from_bytes(&first).map_err(|_| malformed("no list of blocks"))?;
        if !covered.without(&assignment.share).is_empty() {
            return Err(malformed("blocks that it was not asked for"));
        }
        let mut result = start.to_vec();
        let mut memory = request.supervisor.reserve(result.len());
        while let Some(piece) = replies.next().await? {
            if result.len() + piece.len() > REMOTE_RESULT_BYTES_MAX {
                return Err(malformed("a result that is too large"));
            }
            memory.grow(piece.len());
            result.extend(piece);
        }
        Ok((covered, result))
    }

    fn erasures_of(&self, class: Class, share: &Share) -> Vec<(RequestId, u64)> {
        let control = self.members.snapshot();
        // A holder of samples also reads the definitions in earlier blocks, and lends whole numberings.
        let span_of = |seqs: &[std::ops::Range<u64>]| match class {
            Class::Metrics => Some(0..u64::MAX),
            _ => Some(seqs.first()?.start..seqs.last()?.end),
        };
        let spans = || share.iter().filter_map(|(log, seqs)| Some((log, span_of(seqs)?)));
        let requests = control.erasures().requests();
        let touching =
            requests.filter(|(_, it)| spans().any(|(log, seqs)| it.touches(log, seqs, ClassSet::one(class))));
        touching.map(|(id, request)| (*id, request.events())).collect()
    }
}

impl<T> Pending<T> {
    /// Blocks until the holders have answered or the query is stopped.
    pub(crate) fn wait(self) -> Result<Gathered<T>, QueryError> {
        loop {
            match self.result.recv_timeout(STOP_CHECK) {
                Ok(gathered) => return Ok(gathered),
                Err(RecvTimeoutError::Timeout) => self.supervisor.check()?,
                // The node is stopping.
                Err(RecvTimeoutError::Disconnected) => return Err(QueryError::Cancelled),
            }
        }
    }
}

impl<T> Drop for Pending<T> {
    fn drop(&mut self) {
        self.task.abort();
    }
}
