//! Tracks the activity of a connection: requests in flight, unfinished responses, and idle time.

use std::pin::Pin;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::task::{Context, Poll};
use std::time::Duration;

use axum::body::{Body, Bytes, HttpBody};
use hyper::body::{Frame, SizeHint};
use tokio::sync::Notify;
use tokio::time::Instant;
use vigil_backend::requester;
use vigil_index::Requester;

/// The activity of one connection.
#[derive(Debug)]
pub(crate) struct Busy {
    under_way: AtomicUsize,
    begun: AtomicU64,
    /// When the connection was opened, or its last request ended.
    quiet_since: Mutex<Instant>,
    /// Signalled when another connection needs this one's slot.
    place_needed: Notify,
}

/// Guard that marks a request as in flight until it is dropped.
#[derive(Debug)]
pub(crate) struct UnderWay(Arc<Busy>);

impl Busy {
    /// Creates the state of a new connection.
    pub(crate) fn new() -> Arc<Busy> {
        Arc::new(Busy {
            under_way: AtomicUsize::new(0),
            begun: AtomicU64::new(0),
            quiet_since: Mutex::new(Instant::now()),
            place_needed: Notify::new(),
        })
    }

    /// Records the start of a request.
    pub(crate) fn begin(self: &Arc<Busy>) -> UnderWay {
        self.under_way.fetch_add(1, Ordering::Relaxed);
        self.begun.fetch_add(1, Ordering::Relaxed);
        UnderWay(Arc::clone(self))
    }

    /// Returns since when the connection has been idle, or `None` if a request is in flight.
    pub(crate) fn idle_since(&self) -> Option<Instant> {
        let since = *self.quiet_since.lock().unwrap_or_else(PoisonError::into_inner);
        (self.under_way.load(Ordering::Relaxed) == 0).then_some(since)
    }

    /// Resolves once the connection has been idle for between `time_limit` and twice that.
    pub(crate) async fn idle(&self, time_limit: Duration) {
        let mut begun = self.begun.load(Ordering::Relaxed);
        loop {
            tokio::time::sleep(time_limit).await;
            let now = self.begun.load(Ordering::Relaxed);
            if now == begun && self.idle_since().is_some() {
                return;
            }
            begun = now;
        }
    }

    /// Asks an idle connection to close.
    pub(crate) fn make_room(&self) {
        self.place_needed.notify_one();
    }

    /// Resolves when the connection has been asked to close and is still idle.
    pub(crate) async fn asked_to_make_room(&self) {
        loop {
            self.place_needed.notified().await;
            if self.idle_since().is_some() {
                return;
            }
        }
    }
}

impl Drop for UnderWay {
    fn drop(&mut self) {
        *self.0.quiet_since.lock().unwrap_or_else(PoisonError::into_inner) = Instant::now();
        self.0.under_way.fetch_sub(1, Ordering::Relaxed);
    }
}

/// Wraps a response body so that it holds `kept` until it has been sent or the client disconnects.
pub(crate) fn until_end(body: Body, kept: impl Send + Unpin + 'static) -> Body {
    Body::new(Lasting { body, requester: requester::current(), _kept: kept })
}

struct Lasting<T> {
    body: Body,
    /// A streamed body runs queries after its handler has returned.
    requester: Requester,
    _kept: T,
}

impl<T: Unpin> HttpBody for Lasting<T> {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        requester::sync_scope(self.requester, || Pin::new(&mut self.body).poll_frame(context))
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}
