//! Keeps two imports from recovering the same events.
//!
//! An import takes its own node's turn, and then asks the connected members what they know to be recovered. Of two that
//! begin at once, at least one thus finds the other at work.

use std::collections::BTreeMap;
use std::time::Duration;

use tokio::sync::OwnedMutexGuard;
use vigil_backend::{ClusterFailure, FailureKind, fail};
use vigil_fate::recovery::DeletedBody;
use vigil_model::ranges::{self, Ranges};
use vigil_model::{Class, LogId, NodeId};

use crate::base::calls::{CallError, Kind};
use crate::crdt::backup::service::BackupService;

/// The request is empty. The reply is an optional [`Recovered`], which is absent while the member is recovering.
const KIND: Kind = "recovered/1";
const ANSWER_TIME_LIMIT: Duration = Duration::from_secs(60);

/// The blocks whose events were stored again.
type Recovered = BTreeMap<(LogId, Class), Ranges>;

/// The right to recover events.
pub(super) struct Turn {
    _guard: OwnedMutexGuard<()>,
    /// Includes the recoveries whose records have not reached this node yet.
    earlier: Recovered,
}

impl Turn {
    /// Waits for other imports on this node. Fails while another member is recovering.
    pub(super) async fn take(service: &BackupService) -> Result<Turn, ClusterFailure> {
        if service.members.is_restricted() {
            let message = "this node is a restricted member, and recovers no events";
            return Err(fail(FailureKind::Forbidden, "restricted_member", message, "import on a full member"));
        }
        let guard = service.recovering.clone().lock_owned().await;
        let mut earlier = known_here(service);
        for member in service.calls.connected_full_members() {
            for (key, seqs) in ask(service, member).await? {
                let known = earlier.entry(key).or_default();
                *known = ranges::union(known, &seqs);
            }
        }
        Ok(Turn { _guard: guard, earlier })
    }

    pub(super) fn was_recovered(&self, body: &DeletedBody) -> bool {
        let seqs = self.earlier.get(&(body.log, body.digest.class));
        seqs.is_some_and(|seqs| ranges::containing(seqs, body.seq).is_some())
    }
}

pub(in crate::crdt::backup) fn serve(service: &BackupService) {
    let served = service.clone();
    service.calls.register(KIND, move |call| {
        let is_idle = served.recovering.try_lock().is_ok();
        let recovered = is_idle.then(|| known_here(&served));
        async move { call.replies.send(postcard::to_vec(&recovered).expect("a vector takes everything")).await }
    });
}

fn known_here(service: &BackupService) -> Recovered {
    service.members.snapshot().all_recovered().map(|(log, class, seqs)| ((log, class), seqs.to_vec())).collect()
}

async fn ask(service: &BackupService, member: NodeId) -> Result<Recovered, ClusterFailure> {
    let name = service.members.name(&member);
    match service.calls.exchange::<Option<Recovered>>(member, KIND, &(), ANSWER_TIME_LIMIT).await {
        Ok(Some(theirs)) => Ok(theirs),
        // A release without this call recovers nothing.
        Err(CallError::Unsupported) => Ok(Recovered::new()),
        Ok(None) => {
            let message = format!("{name} is recovering events");
            Err(fail(FailureKind::Conflict, "recovering", &message, "repeat the import when it has finished"))
        }
        Err(error) => {
            let message = format!("cannot ask which events were recovered before: {name} {error}");
            Err(fail(FailureKind::Unavailable, "unreachable", &message, "repeat the import"))
        }
    }
}
