//! Repeats the erasures that this node carried out before it joined its cluster.
//!
//! Members accept a body with holes only if a request names them, and they ignore the control records of adopted logs.
//! Without this, the events beside the erased ones would never be replicated.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use vigil_backend::ClusterFailure;
use vigil_crdt::control::{Control, Op, Target, load_log};
use vigil_crdt::{LogHead, LogStore, StoreError};
use vigil_model::{Backoff, BlockRef, EventId, NodeId, RequestId};

use super::Privacy;
use crate::base::subsystem::Tasks;
use crate::base::task::{TaskError, blocking};
use crate::base::worker::{Next, Outcome, Plan, Worker};

/// The pause after a failure.
const RETRY: Duration = Duration::from_secs(30);

/// The reason of a request, and those of its events that the cluster has yet to learn of.
type Unknown = BTreeMap<RequestId, (String, Vec<EventId>)>;

#[derive(Debug, thiserror::Error)]
enum RepeatError {
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error(transparent)]
    Interrupted(#[from] TaskError),
    #[error("{}", .0.message)]
    NotRecorded(ClusterFailure),
}

/// Repeats the erasures once this node is a full member, which alone may write requests.
pub(crate) fn repeat_adopted_erasures(privacy: Arc<Privacy>, tasks: &Tasks) {
    let plan = Plan::new("earlier-erasures").wake_on(tasks.control_changes()).retry(Backoff::constant(RETRY));
    tasks.worker(plan.long_rounds(), Repeater(privacy));
}

struct Repeater(Arc<Privacy>);

impl Worker for Repeater {
    async fn round(&mut self) -> Outcome {
        if !self.0.members.snapshot().is_full(&self.0.members.me()) {
            return Ok(Next::OnChange);
        }
        self.0.repeat_adopted().await?;
        Ok(Next::Never)
    }
}

impl Privacy {
    async fn repeat_adopted(&self) -> Result<(), RepeatError> {
        let store = self.queries.store.clone();
        let control = self.members.snapshot();
        let me = self.members.me();
        let found = blocking(move || unknown_holes(&*store, &control, me)).await?;
        for (request, (reason, ids)) in found? {
            tracing::info!(%request, events = ids.len(), "repeating an erasure from before this node joined");
            self.write(request, ids, &reason).await.map_err(RepeatError::NotRecorded)?;
        }
        Ok(())
    }
}

fn unknown_holes(store: &dyn LogStore, control: &Control, me: NodeId) -> Result<Unknown, StoreError> {
    let mut blocks = Vec::new();
    // A former peer may have made the request, in a log that was not adopted.
    let is_earlier = |head: &LogHead| head.cluster != control.cluster();
    let is_of_own_past = |head: &LogHead| head.log.node == me || control.member(&head.log.node).is_none();
    for head in store.log_heads().into_iter().filter(is_earlier).filter(is_of_own_past) {
        // Verification reports damaged bodies.
        load_log(store, &head, &mut blocks, &mut Vec::new())?;
    }
    let mut unknown = Unknown::new();
    for entry in blocks.iter().flat_map(|block| &block.entries) {
        let Op::Erase { request, targets, reason } = &entry.record.op else { continue };
        for target in targets.iter().filter(|target| target.log.node == me && control.adopted(&target.log).is_some()) {
            let holes = unknown_holes_of(store, control, target)?;
            if !holes.is_empty() {
                unknown.entry(*request).or_insert_with(|| (reason.clone(), Vec::new())).1.extend(holes);
            }
        }
    }
    Ok(unknown)
}

/// Returns the events of a target that are destroyed here, and that no request of this cluster names. Those that a
/// legal hold has kept are left out, because the hold has not come along.
#[expect(clippy::disallowed_methods, reason = "it looks for holes in this copy")]
fn unknown_holes_of(store: &dyn LogStore, control: &Control, target: &Target) -> Result<Vec<EventId>, StoreError> {
    let Target { log, seq, class, .. } = *target;
    let ids = target.offsets.iter().map(|&offset| EventId { log, seq, class, offset });
    let mut ids: Vec<EventId> = ids.filter(|id| !control.erasures().contains(id)).collect();
    let Some(number) = store.log_number(&log).filter(|_| !ids.is_empty()) else { return Ok(Vec::new()) };
    let records = match store.body(BlockRef { log: number, seq }, class) {
        Ok(Some((_, records))) => records,
        Ok(None) | Err(StoreError::Corrupt { .. }) => return Ok(Vec::new()),
        Err(error) => return Err(error),
    };
    ids.retain(|id| (id.offset as usize) < records.len() && records.is_erased(id.offset as usize));
    Ok(ids)
}
