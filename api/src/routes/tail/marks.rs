//! Keeps the mark in a tail's cursors close behind the tail, so that little is repeated at another member.

use std::time::Duration;

use tokio::time::Instant;
use vigil_backend::{PendingMark, SearchBackend, TailMark, TailOrder};
use vigil_model::Class;

/// How often a tail with new events gets a new mark.
const RENEW_EVERY: Duration = Duration::from_secs(1);

#[derive(Default)]
pub(super) struct Marks {
    /// The newest mark, until the tail has come that far.
    pending: Option<PendingMark>,
    taken_at: Option<Instant>,
}

impl Marks {
    /// Asks for a mark of the present, if one is due.
    pub(super) async fn take(&mut self, search: &dyn SearchBackend, class: Class, order: TailOrder) {
        if self.pending.is_none() && self.taken_at.is_none_or(|at| at.elapsed() >= RENEW_EVERY) {
            self.taken_at = Some(Instant::now());
            // After a failure the older mark stays, which is safe.
            self.pending = search.tail_mark(class, order).await.ok().flatten();
        }
    }

    /// Returns the pending mark, once the tail has passed its local sequence number.
    pub(super) fn reached(&mut self, local_seq: u64) -> Option<TailMark> {
        self.pending.take_if(|pending| pending.local_seq <= local_seq).map(|pending| pending.mark)
    }
}
