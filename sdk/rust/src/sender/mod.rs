//! Queues events and sends them in batches from a background thread.

pub(crate) mod queue;

use std::sync::Arc;
use std::time::Duration;
use std::{fmt, thread};

use serde::Serialize;

use self::queue::Queue;
use crate::Error;
use crate::connection::Connection;

pub(crate) const THREAD_NAME: &str = "vigil-sender";
const FLUSH_ON_DROP: Duration = Duration::from_secs(30);

/// How a sender queues events, and whom it tells of losses.
pub struct SenderOptions {
    /// The size of the queue. The default is 32 MiB.
    pub queue_bytes: usize,
    /// How long an event waits for others to share its batch. The default is 200 ms.
    pub linger: Duration,
    /// Hears of every loss. The default is a warning.
    pub on_loss: Option<Box<dyn Fn(Loss) + Send + Sync>>,
}

impl Default for SenderOptions {
    fn default() -> SenderOptions {
        SenderOptions { queue_bytes: 32 << 20, linger: Duration::from_millis(200), on_loss: None }
    }
}

/// Events that a sender has given up.
#[derive(Debug)]
pub struct Loss {
    pub kind: LossKind,
    pub events: u64,
    pub reason: Error,
}

/// How far the events of a [`Loss`] came.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LossKind {
    /// The node refused them.
    Rejected,
    /// They were never sent.
    Dropped,
    /// They may be stored or not.
    Unconfirmed,
}

impl fmt::Display for LossKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            LossKind::Rejected => "rejected",
            LossKind::Dropped => "dropped",
            LossKind::Unconfirmed => "unconfirmed",
        })
    }
}

/// What has become of a sender's events. Each counts in exactly one field.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Totals {
    pub pending: u64,
    pub accepted: u64,
    pub rejected: u64,
    pub dropped: u64,
    pub unconfirmed: u64,
}

/// Made by [`Client::sender`](crate::Client::sender). Threads may share it. Dropping it closes it within 30 seconds.
#[must_use = "dropping a sender closes it"]
pub struct Sender {
    pub(crate) queue: Arc<Queue>,
}

impl Sender {
    pub(crate) fn start(connection: Arc<Connection>, options: SenderOptions) -> Result<Sender, Error> {
        let queue = Arc::new(Queue::new(connection, options));
        let shared = Arc::clone(&queue);
        thread::Builder::new().name(THREAD_NAME.to_owned()).spawn(move || shared.run()).map_err(Error::System)?;
        Ok(Sender { queue })
    }

    /// Queues an event without waiting. Fails with [`Error::QueueFull`], and reports a loss, if there is no room for it.
    pub fn send(&self, event: &impl Serialize) -> Result<(), Error> {
        self.queue.push(serde_json::to_value(event).and_then(serde_json::from_value).map_err(Error::Event)?)
    }

    pub fn totals(&self) -> Totals {
        self.queue.totals()
    }

    /// Waits until the events queued so far are stored or reported as lost, for at most `timeout`.
    pub fn flush(&self, timeout: Duration) -> Totals {
        self.queue.flush(timeout);
        self.totals()
    }

    /// Flushes, and reports what is left as lost.
    pub fn close(&self, timeout: Duration) -> Totals {
        self.queue.flush(timeout);
        self.queue.close();
        self.totals()
    }
}

impl Drop for Sender {
    fn drop(&mut self) {
        self.close(FLUSH_ON_DROP);
    }
}
