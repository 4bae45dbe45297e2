//! Tells on whose behalf the current task works.
//!
//! The server sets it for each request, and [`crate::run_blocking`] and [`crate::run_detached`] pass it on. So a client
//! pays for all work that it causes, also for queries that run with the node's own permission. It grants no access.

use std::time::Duration;

use tokio::time::Instant;
use vigil_index::Requester;

tokio::task_local! {
    static CURRENT: Requester;
    static DEADLINE: Instant;
}

/// Returns the requester of the current task, which is the node unless another was set.
pub fn current() -> Requester {
    CURRENT.try_with(|requester| *requester).unwrap_or_default()
}

/// Runs a future on behalf of `requester`.
pub fn scope<F: Future>(requester: Requester, work: F) -> impl Future<Output = F::Output> {
    CURRENT.scope(requester, work)
}

/// Runs a function on behalf of `requester`.
pub fn sync_scope<T>(requester: Requester, work: impl FnOnce() -> T) -> T {
    CURRENT.sync_scope(requester, work)
}

/// Runs a future for which the requester waits until `deadline`. This only tells the work; it does not end it.
pub fn waiting_until<F: Future>(deadline: Instant, work: F) -> impl Future<Output = F::Output> {
    DEADLINE.scope(deadline, work)
}

/// Returns how much longer the requester waits for the current task, if it has said so.
pub fn time_left() -> Option<Duration> {
    DEADLINE.try_with(|deadline| deadline.saturating_duration_since(Instant::now())).ok()
}
