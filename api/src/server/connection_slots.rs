//! Limits the number of open connections. At the limit, the longest idle connection is closed; if none is idle, the new
//! one is refused.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use vigil_backend::Metrics;

use crate::server::activity::Busy;

/// How long to wait for an evicted idle connection to close.
const ROOM_TIMEOUT: Duration = Duration::from_secs(1);

/// The connection slots and the connections that hold them.
#[derive(Debug)]
pub(crate) struct ConnectionSlots {
    limit: usize,
    free: Arc<Semaphore>,
    open: Mutex<BTreeMap<u64, Arc<Busy>>>,
    next: AtomicU64,
    closed_idle: AtomicU64,
    refused: AtomicU64,
}

/// A connection slot, released on drop.
pub(crate) struct ConnectionSlot {
    places: Arc<ConnectionSlots>,
    number: u64,
    _permit: OwnedSemaphorePermit,
}

impl ConnectionSlots {
    /// Creates `limit` slots.
    pub(crate) fn new(limit: usize) -> Arc<ConnectionSlots> {
        Arc::new(ConnectionSlots {
            limit,
            free: Arc::new(Semaphore::new(limit)),
            open: Mutex::default(),
            next: AtomicU64::new(0),
            closed_idle: AtomicU64::new(0),
            refused: AtomicU64::new(0),
        })
    }

    pub(crate) fn limit(&self) -> usize {
        self.limit
    }

    /// Acquires a slot. Returns `None` if all are taken and no connection is idle.
    pub(crate) async fn take(self: &Arc<Self>, connection: &Arc<Busy>) -> Option<ConnectionSlot> {
        let permit = match Arc::clone(&self.free).try_acquire_owned() {
            Ok(permit) => Some(permit),
            Err(_) => self.make_room().await,
        };
        let Some(permit) = permit else {
            self.count(&self.refused, "all connections are in use, and a new one was refused");
            return None;
        };
        let number = self.next.fetch_add(1, Ordering::Relaxed);
        self.lock().insert(number, Arc::clone(connection));
        Some(ConnectionSlot { places: Arc::clone(self), number, _permit: permit })
    }

    /// Closes the connection that has been idle longest.
    async fn make_room(&self) -> Option<OwnedSemaphorePermit> {
        // Remove it from the list right away, so that the next caller evicts a different one.
        let idlest = {
            let mut open = self.lock();
            let idle = open.iter().filter_map(|(number, busy)| Some((busy.idle_since()?, *number)));
            let (_, number) = idle.min()?;
            open.remove(&number)?
        };
        idlest.make_room();
        self.count(&self.closed_idle, "all connections are open, and the longest idle one was closed");
        tokio::time::timeout(ROOM_TIMEOUT, Arc::clone(&self.free).acquire_owned()).await.ok()?.ok()
    }

    /// Increments the counter and logs the 1st, 2nd, 4th, … occurrence.
    fn count(&self, counter: &AtomicU64, what: &str) {
        let times = counter.fetch_add(1, Ordering::Relaxed) + 1;
        if times.is_power_of_two() {
            tracing::warn!(limit = self.limit, times, "{what}; raise limits.connections to allow more");
        }
    }

    /// Ignores poisoning: the list stays usable after a panic.
    fn lock(&self) -> MutexGuard<'_, BTreeMap<u64, Arc<Busy>>> {
        self.open.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Adds the current values to a scrape.
    pub(crate) fn collect_metrics(&self, metrics: &mut Metrics) {
        let open = self.limit.saturating_sub(self.free.available_permits());
        metrics.gauge("vigil_http_connections", "Open HTTP connections.", open);
        metrics.gauge("vigil_http_connections_max", "Connections that may be open at once.", self.limit);
        let closed = self.closed_idle.load(Ordering::Relaxed);
        metrics.counter("vigil_http_connections_closed_total", "Idle connections closed to admit new ones.", closed);
        let refused = self.refused.load(Ordering::Relaxed);
        metrics.counter(
            "vigil_http_connections_refused_total",
            "Connections refused because all were in use.",
            refused,
        );
    }
}

impl Drop for ConnectionSlot {
    fn drop(&mut self) {
        self.places.lock().remove(&self.number);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Opens a connection that closes when evicted.
    async fn connect(places: &Arc<ConnectionSlots>, busy: &Arc<Busy>) -> bool {
        let Some(place) = places.take(busy).await else { return false };
        let busy = Arc::clone(busy);
        tokio::spawn(async move {
            busy.asked_to_make_room().await;
            drop(place);
        });
        true
    }

    #[tokio::test]
    async fn the_longest_idle_connection_makes_room_and_a_busy_one_does_not() {
        let places = ConnectionSlots::new(2);
        let [first, second, third, fourth] = std::array::from_fn(|_| Busy::new());
        let under_way = first.begin();
        assert!(connect(&places, &first).await && connect(&places, &second).await);
        assert!(connect(&places, &third).await, "the second was idle");
        let busy = third.begin();
        assert!(!connect(&places, &fourth).await, "no connection is idle");
        drop(busy);
        assert!(connect(&places, &fourth).await, "the third is idle again");
        drop(under_way);
        let mut metrics = Metrics::default();
        places.collect_metrics(&mut metrics);
        let text = metrics.into_text();
        for line in [
            "vigil_http_connections 2",
            "vigil_http_connections_closed_total 2",
            "vigil_http_connections_refused_total 1",
        ] {
            assert!(text.lines().any(|other| other == line), "{line} in\n{text}");
        }
    }
}
