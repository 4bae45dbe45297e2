//! The queue of requests and delivery outcomes for the notifier.

use std::sync::Arc;

use crossbeam_channel::{Receiver, Sender, TrySendError, bounded};
use parking_lot::Mutex;
use tokio::sync::watch;
use vigil_model::NoticeId;
use vigil_respond::Outcome;

use super::Responder;
use crate::base::worker::Signal;

const CAPACITY: usize = 1_024;

pub(crate) enum Call {
    /// Reads incidents or acts on them.
    Run(Box<dyn FnOnce(&mut Responder) + Send>),
    /// The outcome of a notification.
    Outcome(NoticeId, Outcome),
}

#[derive(Clone)]
pub(crate) struct CallQueue {
    sender: Sender<Call>,
    receiver: Receiver<Call>,
    arrived: Signal,
    /// A lock, so that no request slips in while the queue closes.
    is_open: Arc<Mutex<bool>>,
}

impl CallQueue {
    pub(crate) fn new() -> CallQueue {
        let (sender, receiver) = bounded(CAPACITY);
        CallQueue { sender, receiver, arrived: Signal::default(), is_open: Arc::new(Mutex::new(true)) }
    }

    pub(super) fn try_send(&self, call: Call) -> Result<(), TrySendError<Call>> {
        let is_open = self.is_open.lock();
        if !*is_open {
            return Err(TrySendError::Disconnected(call));
        }
        self.sender.try_send(call)?;
        self.wake();
        Ok(())
    }

    /// Waits for room. A closed queue drops the call.
    pub(super) fn send(&self, call: Call) {
        if let Err(TrySendError::Full(call)) = self.try_send(call) {
            // It cannot fail, because `self` has a receiver.
            let _ = self.sender.send(call);
            self.wake();
        }
    }

    /// Asks the notifier for a round.
    pub(crate) fn wake(&self) {
        self.arrived.raise();
    }

    pub(super) fn arrivals(&self) -> watch::Receiver<()> {
        self.arrived.changes()
    }

    /// Takes the calls that wait now, and none that arrive meanwhile.
    pub(super) fn take(&self) -> impl Iterator<Item = Call> {
        self.receiver.try_iter().take(self.receiver.len())
    }

    /// Drops all calls until it is opened again, which tells their clients that alerting is unavailable.
    pub(super) fn close(&self) {
        *self.is_open.lock() = false;
        self.take().for_each(drop);
    }

    pub(super) fn open(&self) {
        *self.is_open.lock() = true;
    }
}
