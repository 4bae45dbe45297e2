//! Keeps a join from losing erasures: the control records of the node's former cluster do not count in the new one.

use std::time::Duration;

use vigil_backend::{ClusterFailure, FailureKind, fail};

use crate::base::cluster::members::Members;
use crate::base::wait::Attempts;

/// How long a join waits for erasures that are merely under way.
const PATIENCE: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Refuses the join while this node can still finish an erasure.
pub(super) async fn check_finished(members: &Members) -> Result<(), ClusterFailure> {
    let me = members.me();
    // A node that was removed or is cut off may never finish them, so it only gets the warning.
    if !members.snapshot().active_members().eq([&me]) {
        return Ok(());
    }
    let are_finished = || {
        let control = members.snapshot();
        control.erasures().requests().all(|(id, _)| control.final_receipt(id, &me).is_some())
    };
    if Attempts::every(POLL_INTERVAL).within(PATIENCE).until(are_finished).await {
        return Ok(());
    }
    let message = "this node has not finished an erasure, which would be lost in another cluster";
    Err(fail(FailureKind::Conflict, "erasure_unfinished", message, "join when it is done; see: vigil privacy status"))
}

/// Returns a warning about the erasures that still have events here, such as those under a legal hold.
pub(super) fn warning(members: &Members) -> Option<String> {
    let control = members.snapshot();
    let closing = control.closing_requests();
    let requests = control.erasures().requests().map(|(id, _)| id).filter(|id| !closing.contains(id));
    let mut open = requests.filter(|id| control.final_receipt(id, &members.me()).is_none_or(|it| it.held > 0));
    let first = open.next()?;
    Some(format!(
        "erasures that were held or unfinished do not continue in this cluster ({} in all, such as {first}); place \
         the legal holds again, and repeat the erasures",
        open.count() + 1
    ))
}
