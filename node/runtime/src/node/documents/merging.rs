//! Writes the merge of concurrent edits as a new version.
//!
//! Nodes of earlier releases cannot merge, but they read that version like any other. It is never activated here, so a
//! merged rule has no effect until a person has seen it. Every node computes the same change, and a repeated one counts
//! once.

use std::sync::Arc;
use std::time::Duration;

use vigil_backend::{ClusterFailure, Collection};
use vigil_crdt::control::Control;
use vigil_documents::{Storage, kinds};
use vigil_model::{Backoff, NodeId};
use vigil_turns::{Place, policies};

use super::{Documents, Latest, Revision};
use crate::base::clock;
use crate::base::subsystem::Tasks;
use crate::base::worker::{Next, Outcome, Plan, Worker};

/// How long control records gather before a look at the documents.
const GATHER: Duration = Duration::from_millis(200);
/// How long to wait after a failure.
const RETRY: Duration = Duration::from_secs(10);

pub(super) fn start(documents: Arc<Documents>, tasks: &Tasks) {
    let plan = Plan::new("documents").wake_on(tasks.control_changes()).debounce(GATHER);
    tasks.worker(plan.retry(Backoff::constant(RETRY)), documents);
}

impl Worker for Arc<Documents> {
    async fn round(&mut self) -> Outcome {
        let mut outcome = Ok(Next::OnChange);
        for kind in kinds::ALL {
            if kind.storage == Storage::Personal {
                continue;
            }
            // One kind that fails must not hold up the others.
            if let Err(failure) = take_turn(self, Collection { kind, owner: None }).await {
                outcome = Err(format!("cannot merge concurrent edits of {}: {failure}", kind.name).into());
            }
        }
        outcome
    }
}

async fn take_turn(service: &Documents, collection: Collection) -> Result<(), ClusterFailure> {
    let me = service.log.members.me();
    let control = service.log.members.snapshot();
    let listing = service.read(move |service| Ok(service.listing(collection))).await?;
    let mergeable = listing.values().filter(|latest| latest.is_mergeable());
    let Some(turn) = mergeable.filter_map(|latest| turn(&control, &me, latest)).min() else { return Ok(()) };
    clock::timer(policies::MERGING.wait(Place::after(turn)).duration()).await;
    service.merge(collection).await
}

/// Returns this node's place among the members; the authors of the edits come first. A former member has none.
fn turn(control: &Control, me: &NodeId, latest: &Latest) -> Option<usize> {
    let mut members: Vec<&NodeId> = control.full_members().collect();
    members.sort_by_key(|member| !latest.heads.iter().any(|head| head.authorship.by == **member));
    members.iter().position(|member| *member == me)
}

impl Documents {
    /// Writes the merges that are due in a collection.
    pub(super) async fn merge(&self, collection: Collection) -> Result<(), ClusterFailure> {
        let _editing = self.lock(collection.kind).await;
        let revisions = self.read(move |service| Ok(service.merges(collection))).await?;
        if revisions.is_empty() {
            return Ok(());
        }
        tracing::info!(kind = collection.kind.name, documents = revisions.len(), "merging concurrent edits");
        self.write(collection, revisions).await
    }

    fn merges(&self, collection: Collection) -> Vec<Revision> {
        let mut revisions = Vec::new();
        for (id, latest) in self.listing(collection).iter() {
            if !self.can_merge(collection, id, latest) {
                continue;
            }
            let merged = latest.excerpt().revise(id, &latest.base(), &latest.shown().text);
            revisions.extend(merged.ok().and_then(|(_, revision)| revision));
        }
        revisions
    }

    /// Returns whether the edits of a document merge into a valid text. Two valid edits need not, for example if both
    /// add the same key to a rule.
    pub(super) fn can_merge(&self, collection: Collection, id: &str, latest: &Latest) -> bool {
        latest.is_mergeable() && self.check(collection, &[(Some(id), &latest.shown().text)]).errors.is_empty()
    }
}
