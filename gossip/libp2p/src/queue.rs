//! The send queue of a link, and the link's close request.

use std::collections::VecDeque;
use std::sync::Mutex;

use tokio::sync::Notify;
use vigil_gossip::Goodbye;
use vigil_model::limits::WIRE_FRAME_BYTES_MAX;

use crate::frames::Outgoing;
use crate::limits::TRANSPORT_QUEUE_BYTES_MAX;
use crate::lock::lock;

/// A queued frame.
pub(crate) struct Waiting {
    pub(crate) frame: Outgoing,
    pub(crate) counted: u32,
}

/// This node's reason for ending a link.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Ending {
    /// Send the queued frames, then the reason.
    Goodbye(Goodbye),
    /// The queue overflowed because the peer is not reading.
    Overflow,
}

#[derive(Default)]
struct State {
    waiting: VecDeque<Waiting>,
    bytes: usize,
    ending: Option<Ending>,
}

/// The frames queued on one link. The shell pushes without blocking, and the link task drains.
#[derive(Default)]
pub(crate) struct SendQueue {
    state: Mutex<State>,
    changed: Notify,
}

impl SendQueue {
    /// Appends a frame. Returns false if the link is ending, or if the frame overflows the queue, which ends the link.
    pub(crate) fn push(&self, frame: Outgoing, counted: u32) -> bool {
        assert!(frame.len() <= WIRE_FRAME_BYTES_MAX, "the sender keeps to the limit");
        let taken = {
            let mut state = lock(&self.state);
            if state.ending.is_some() {
                return false;
            }
            let fits = state.bytes + frame.len() <= TRANSPORT_QUEUE_BYTES_MAX;
            if fits {
                state.bytes += frame.len();
                state.waiting.push_back(Waiting { frame, counted });
            } else {
                state.ending = Some(Ending::Overflow);
            }
            fits
        };
        self.changed.notify_waiters();
        taken
    }

    /// Takes at least one queued frame, up to about `bytes`. Returns `None` once the link is ending and the queue is
    /// empty.
    pub(crate) async fn take(&self, bytes: usize) -> Option<Vec<Waiting>> {
        loop {
            let changed = self.changed.notified();
            tokio::pin!(changed);
            changed.as_mut().enable();
            {
                let mut state = lock(&self.state);
                let batch = state.batch(bytes);
                if !batch.is_empty() {
                    return Some(batch);
                }
                if state.ending.is_some() {
                    return None;
                }
            }
            changed.await;
        }
    }

    /// Ends the link. The first reason wins.
    pub(crate) fn end(&self, ending: Ending) {
        lock(&self.state).ending.get_or_insert(ending);
        self.changed.notify_waiters();
    }

    /// Waits until the link is asked to end.
    pub(crate) async fn ending(&self) -> Ending {
        loop {
            let changed = self.changed.notified();
            tokio::pin!(changed);
            changed.as_mut().enable();
            if let Some(ending) = lock(&self.state).ending {
                return ending;
            }
            changed.await;
        }
    }

    /// Returns the number of queued bytes.
    pub(crate) fn bytes(&self) -> usize {
        lock(&self.state).bytes
    }
}

impl State {
    fn batch(&mut self, bytes: usize) -> Vec<Waiting> {
        let mut batch = Vec::new();
        let mut taken = 0;
        while let Some(next) = self.waiting.pop_front() {
            taken += next.frame.len();
            batch.push(next);
            if taken >= bytes {
                break;
            }
        }
        self.bytes -= taken;
        batch
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn queued_frames_are_sent_in_order_before_closing() {
        let queue = SendQueue::default();
        for number in 0..3 {
            assert!(queue.push(Outgoing::Whole(vec![number; 10]), 1));
        }
        queue.end(Ending::Goodbye(Goodbye::Stopping));
        queue.end(Ending::Overflow);
        assert!(!queue.push(Outgoing::Whole(vec![9]), 1), "nothing enters a link that ends");
        let first = queue.take(15).await.expect("two frames reach fifteen bytes");
        let second = queue.take(15).await.expect("one is left");
        let sent: Vec<_> = first.into_iter().chain(second).map(|waiting| waiting.frame).collect();
        assert_eq!(sent, [0, 1, 2].map(|number| Outgoing::Whole(vec![number; 10])));
        assert!(queue.take(15).await.is_none());
        assert_eq!(queue.ending().await, Ending::Goodbye(Goodbye::Stopping));
        assert_eq!(queue.bytes(), 0);
    }

    #[tokio::test]
    async fn a_peer_that_takes_nothing_ends_the_link_at_the_limit() {
        let queue = SendQueue::default();
        let frames = TRANSPORT_QUEUE_BYTES_MAX / WIRE_FRAME_BYTES_MAX;
        for _ in 0..frames {
            assert!(queue.push(Outgoing::Whole(vec![0; WIRE_FRAME_BYTES_MAX]), 0));
        }
        assert!(!queue.push(Outgoing::Whole(vec![0]), 0));
        assert_eq!(queue.ending().await, Ending::Overflow);
        assert!(queue.bytes() <= TRANSPORT_QUEUE_BYTES_MAX);
    }

    #[tokio::test]
    async fn a_waiting_link_is_woken() {
        let queue = std::sync::Arc::new(SendQueue::default());
        let waiting = tokio::spawn({
            let queue = queue.clone();
            async move { queue.take(1).await.map(|batch| batch.len()) }
        });
        tokio::task::yield_now().await;
        assert!(queue.push(Outgoing::Whole(vec![1]), 0));
        assert_eq!(waiting.await.expect("it ends"), Some(1));
    }
}
