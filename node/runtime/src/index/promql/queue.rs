//! Lets reads of series wait for their turn before they ask for a slot of the query pool.
//!
//! A dashboard sends hundreds of queries at once, and Grafana shows an error for each that is refused. The pool's own
//! queue is too short for that, and queries of events must not wait behind all of them.

use tokio::sync::{Semaphore, SemaphorePermit};
use vigil_backend::QueryFailure;

use crate::base::limits::SERIES_READS_MAX;

pub(super) struct Queue {
    concurrency: usize,
    /// One for each read that runs or waits.
    places: Semaphore,
    /// One for each read that runs.
    turns: Semaphore,
}

/// Lets the next read run when it is dropped.
pub(super) struct Turn<'a> {
    _place: SemaphorePermit<'a>,
    _turn: SemaphorePermit<'a>,
}

impl Queue {
    pub(super) fn new(concurrency: usize) -> Queue {
        Queue { concurrency, places: Semaphore::new(SERIES_READS_MAX), turns: Semaphore::new(concurrency) }
    }

    /// Waits without a time limit, since every request has its own. Fails at once if the queue is full.
    pub(super) async fn turn(&self) -> Result<Turn<'_>, QueryFailure> {
        let busy = || QueryFailure::Busy { running: self.concurrency };
        let place = self.places.try_acquire().map_err(|_| busy())?;
        let turn = self.turns.acquire().await.map_err(|_| busy())?;
        Ok(Turn { _place: place, _turn: turn })
    }
}
