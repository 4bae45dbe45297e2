//! Keeps revocations in force when the member that wrote them is removed.
//!
//! A removal voids the documents that the member wrote after the removal's position. Nodes that had seen them write
//! their revocations again, but none of their grants. A new password or second factor is both: it revokes the old one.

use std::sync::Arc;
use std::time::Duration;

use vigil_accounts::{FACTORS_TOPIC, FACTS_KIND, MARKS_KIND, PASSWORD_TOPIC, personal, restated};
use vigil_backend::ClusterFailure;
use vigil_crdt::control::{Change, Control, DocumentHistory};
use vigil_model::Backoff;

use super::store::Store;
use crate::base::subsystem::Tasks;
use crate::base::worker::{Next, Outcome, Plan, Worker};

/// How long to wait after a failure.
const RETRY: Duration = Duration::from_secs(1);

/// Restates what removals void from now on.
pub(super) fn start(store: Arc<Store>, tasks: &Tasks) {
    let plan = Plan::new("revocations")
        .wake_on(tasks.control_changes())
        .retry(Backoff::constant(RETRY))
        .stop_when(&tasks.shared.stopped);
    tasks.worker(plan, Restater { before: store.members.snapshot(), store });
}

struct Restater {
    store: Arc<Store>,
    before: Arc<Control>,
}

impl Worker for Restater {
    async fn round(&mut self) -> Outcome {
        let now = self.store.members.snapshot();
        let is_unchanged = now.has_rights_of(&self.before) && now.has_trust_of(&self.before);
        if !is_unchanged && now.is_full(&self.store.members.me()) {
            restate(&self.store, &self.before, &now).await?;
        }
        self.before = now;
        Ok(Next::OnChange)
    }
}

async fn restate(store: &Store, before: &Control, now: &Control) -> Result<(), ClusterFailure> {
    for kind in [FACTS_KIND, MARKS_KIND, personal::KIND] {
        let known = before.documents().of_kind(kind);
        let counting = now.documents().of_kind(kind);
        let mut changes = Vec::new();
        // From the personal data store, only erasure marks are restated; they have no topic.
        for (document, written) in known.iter().filter(|(name, _)| kind != personal::KIND || !name.contains('.')) {
            let left = counting.get(document);
            if left == Some(written) {
                continue;
            }
            let was = bytes(written);
            let is = left.map(|left| bytes(left)).unwrap_or_default();
            let again = match kind {
                FACTS_KIND => restated(document, &was, &is),
                _ => was.into_iter().filter(|bytes| !is.contains(bytes)).map(<[u8]>::to_vec).collect(),
            };
            changes.extend(again.into_iter().map(|bytes| Change { document: document.clone(), bytes: bytes.into() }));
        }
        store.change(kind, changes).await?;
    }
    store.change(personal::KIND, revived_credentials(before, now)).await
}

/// Returns the changes that close the accounts whose new password or second factor is void. An intruder may have chosen
/// the new one and may know the old one. Only the password is removed, so that a reset drops no second factor.
fn revived_credentials(before: &Control, now: &Control) -> Vec<Change> {
    let known = before.documents().of_kind(personal::KIND);
    let counting = now.documents().of_kind(personal::KIND);
    let mut removals = Vec::new();
    for topic in personal::topics(&known).filter(|topic| [PASSWORD_TOPIC, FACTORS_TOPIC].contains(&topic.name)) {
        let left = personal::topic(&counting, topic.owner, topic.name).and_then(|left| left.current());
        if let (Some(replacement), Some(left)) = (topic.current(), left)
            && left.order < replacement.order
            && let Some(password) = personal::topic(&counting, topic.owner, PASSWORD_TOPIC).and_then(|it| it.current())
        {
            tracing::warn!(
                user = %topic.owner,
                "a password or second factor that was set on a former full member is void; see: vigil user reset"
            );
            let order = replacement.order.max(password.order.plus_millis(1));
            removals.push(personal::point(topic.owner, PASSWORD_TOPIC, order, None));
        }
    }
    removals
}

fn bytes(written: &DocumentHistory) -> Vec<&[u8]> {
    written.changes().map(|(_, bytes)| bytes).collect()
}
