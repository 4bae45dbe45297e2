//! Counts the copies of an earlier attempt by asking the members. Gossip confirms only the log that this process writes.

use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use vigil_crdt::PlacedBlock;
use vigil_model::{BlockRef, LogId, NodeId, ranges};

use super::Retries;
use super::sharing::SentRun;
use crate::base::calls::{CallRefusal, Kind};
use crate::base::task::blocking;
use crate::base::wait;

/// The reply says for each run of the request whether it is on the member's disk. Unlike placement's `holds/1`, it
/// compares the hashes of the blocks, and waits for their sync.
const CALL: Kind = "durable-runs/1";
const ASK_EVERY: Duration = Duration::from_millis(500);
const ANSWER_TIME_LIMIT: Duration = Duration::from_secs(5);

type Request = (LogId, Vec<SentRun>);

pub(super) fn serve(retries: &Retries) {
    let served = retries.clone();
    retries.calls.register(CALL, move |call| {
        let served = served.clone();
        async move {
            let (log, runs): Request =
                postcard::from_bytes(&call.request).map_err(|error| CallRefusal::Failed(error.to_string()))?;
            let held = served.held_here(log, runs.into_iter().map(SentRun::into_run).collect()).await;
            call.replies.send(postcard::to_vec(&held).expect("a vector takes everything")).await
        }
    });
}

impl Retries {
    /// See [`vigil_backend::RetryBackend::copies`].
    pub(super) async fn wait_for_copies(
        self,
        log: LogId,
        runs: Vec<PlacedBlock>,
        wanted: usize,
        time_limit: Duration,
    ) -> usize {
        let mut reached = 0;
        let asking = async {
            loop {
                // Each round counts anew, because a copy may have moved.
                let mut holders = vec![0_usize; runs.len()];
                let members = self.calls.connected_full_members().into_iter().chain([self.log.node]);
                let mut answers: FuturesUnordered<_> = members.map(|member| self.held_by(member, log, &runs)).collect();
                while let Some(held) = answers.next().await {
                    holders.iter_mut().zip(held).for_each(|(count, is_held)| *count += usize::from(is_held));
                    reached = holders.iter().min().map_or(0, |fewest| fewest.saturating_sub(1)).max(reached);
                    if reached >= wanted {
                        return;
                    }
                }
                wait::before_retry(ASK_EVERY).await;
            }
        };
        // At the time limit, the count so far is the answer.
        let _ = tokio::time::timeout(time_limit, asking).await;
        reached
    }

    /// A member that does not answer holds nothing.
    async fn held_by(&self, member: NodeId, log: LogId, runs: &[PlacedBlock]) -> Vec<bool> {
        if member == self.log.node {
            return self.held_here(log, runs.to_vec()).await;
        }
        let request: Request = (log, runs.iter().map(SentRun::of).collect());
        self.calls.exchange(member, CALL, &request, ANSWER_TIME_LIMIT).await.unwrap_or_default()
    }

    async fn held_here(&self, log: LogId, runs: Vec<PlacedBlock>) -> Vec<bool> {
        let retries = self.clone();
        let reading = blocking(move || {
            let Some(head) = retries.store.log_head(&log) else { return Vec::new() };
            let has_body = |run: &PlacedBlock| {
                run.seq <= head.seq && ranges::containing(&head.absent_seqs(run.class), run.seq).is_none()
            };
            runs.iter().map(|run| has_body(run) && retries.has_header(&log, run)).collect()
        });
        let held = reading.await.unwrap_or_default();
        // With `storage.sync: interval`, the store shows blocks before they are on the disk.
        self.shared.wait_until_durable(self.store.last_local_seq()).await;
        held
    }

    /// Whether the block of a run has arrived, and no other in its place.
    pub(super) fn has_header(&self, log: &LogId, run: &PlacedBlock) -> bool {
        let Some(log) = self.store.log_number(log) else { return false };
        let signed = self.store.header(BlockRef { log, seq: run.seq }).ok().flatten();
        signed.is_some_and(|signed| signed.header.hash() == run.hash)
    }
}
