//! Reads the response to a pull from the network and offers each block to the state machine.
//!
//! The semaphore of offered bytes provides backpressure: a fast peer waits until there is capacity.

use std::sync::Arc;
use std::time::Instant;

use crossbeam_channel::Sender;
use tokio::sync::Semaphore;
use vigil_crdt::transfer::BlockFrame;
use vigil_gossip::{End, Event, Fault, Link, PullId};
use vigil_gossip_libp2p::RangeReader;
use vigil_model::NodeId;

use crate::base::writing::message::{CoreMessage, send_to_core};
use crate::base::writing::offers::{Held, offer_of, permits};
use crate::crdt::wire::RangeFrame;

/// A pull in progress.
pub(crate) struct PullReader {
    pub(crate) link: Link,
    pub(crate) peer: NodeId,
    pub(crate) pull: PullId,
    /// The first requested seq.
    pub(crate) from: u64,
    pub(crate) capacity: Arc<Semaphore>,
    pub(crate) core: Sender<CoreMessage>,
}

impl PullReader {
    /// Offers each block, then reports how the pull ended.
    pub(crate) async fn run(self, reader: Option<RangeReader>) {
        let began = Instant::now();
        let (next, end) = match reader {
            Some(reader) => self.read(reader).await,
            None => (self.from, End::Broken),
        };
        tracing::debug!(?end, next, ms = began.elapsed().as_millis(), "a pull ended");
        send_to_core(
            &self.core,
            CoreMessage::Gossip(Box::new(Event::PullEnded { link: self.link, pull: self.pull, next, end })),
        )
        .await;
    }

    async fn read(&self, mut reader: RangeReader) -> (u64, End) {
        let mut next = self.from;
        loop {
            let bytes = match reader.next_with_progress(|| self.report_progress()).await {
                Ok(Some(bytes)) => bytes,
                Ok(None) => return (next, End::Broken),
                Err(error) => {
                    tracing::debug!(%error, "the stream of a pull broke");
                    return (next, End::Broken);
                }
            };
            match RangeFrame::decode(&bytes) {
                Ok(RangeFrame::Blocks(frames)) => {
                    for frame in frames {
                        next = frame.seq.saturating_add(1);
                        self.offer(frame).await;
                    }
                }
                Ok(RangeFrame::End { next, end }) => return (next, end),
                Err(_) => {
                    let fault = Event::Refused { link: self.link, fault: Fault::Malformed, at: None };
                    send_to_core(&self.core, CoreMessage::Gossip(Box::new(fault))).await;
                    return (next, End::Broken);
                }
            }
        }
    }

    fn report_progress(&self) {
        let advanced = Event::PullAdvanced { link: self.link, pull: self.pull };
        // If the core is busy, the next report follows soon.
        let _ = self.core.try_send(CoreMessage::Gossip(Box::new(advanced)));
    }

    async fn offer(&self, frame: BlockFrame) {
        let bytes = frame.bytes();
        if self.capacity.available_permits() < permits(bytes) as usize {
            tracing::debug!("a pull waits until earlier blocks are checked and written");
        }
        let capacity = self.capacity.clone().acquire_many_owned(permits(bytes)).await;
        let permit = capacity.expect("the semaphore is never closed");
        let offer = offer_of(&frame, self.link, self.peer, Some(self.pull));
        send_to_core(&self.core, CoreMessage::Offered { offer, held: Box::new(Held { frame, permit }) }).await;
    }
}
