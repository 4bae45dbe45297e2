//! Tells on whose behalf the current task works.
//!
//! The server sets it for each request, and [`crate::run_blocking`] and [`crate::run_detached`] pass it on. So a client
//! pays for all work that it causes, also for queries that run with the node's own permission. It grants no access.

use vigil_index::Requester;

tokio::task_local! {
    static CURRENT: Requester;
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
