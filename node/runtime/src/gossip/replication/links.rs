//! Dispatches transport events: messages and blocks to the state machine, join requests to the join endpoint.

use std::sync::Arc;

use crossbeam_channel::Sender;
use tokio::sync::{Semaphore, mpsc};
use vigil_crdt::transfer::BlockFrame;
use vigil_gossip::{Event, Fault, Goodbye, Link, Pull};
use vigil_gossip_libp2p::{Serving, TransportEvent};
use vigil_model::NodeId;

use crate::base::calls::Calls;
use crate::base::cluster::link_status::{LinkTracker, is_removal};
use crate::base::writing::message::{CoreMessage, send_to_core};
use crate::base::writing::offers::{Held, offer_of, permits};
use crate::crdt::wire::SyncFrame;
use crate::gossip::membership::join::JoinEndpoint;

/// The destinations of transport events.
pub(crate) struct Links {
    pub(crate) core: Sender<CoreMessage>,
    pub(crate) tracker: Arc<LinkTracker>,
    pub(crate) capacity: Arc<Semaphore>,
    pub(crate) endpoint: Arc<JoinEndpoint>,
    pub(crate) calls: Calls,
}

impl Links {
    /// Dispatches events until the transport stops.
    pub(crate) async fn follow(self, mut events: mpsc::Receiver<TransportEvent>) {
        while let Some(event) = events.recv().await {
            self.take(event).await;
        }
    }

    async fn take(&self, event: TransportEvent) {
        match event {
            TransportEvent::Connected(info) => {
                let link = info.link;
                let peer = info.peer;
                self.tracker.connected(info);
                self.gossip(Event::Connected { link, peer }).await;
            }
            TransportEvent::Disconnected { link, goodbye, why } => {
                if let (Some(Goodbye::Removed), Some(peer)) = (goodbye, self.tracker.peer(link)) {
                    self.report_removal(peer).await;
                }
                self.tracker.disconnected(link, goodbye, &why);
                self.gossip(Event::Disconnected { link }).await;
            }
            TransportEvent::Frame { link, tag, bytes } => self.frame(link, tag, &bytes).await,
            TransportEvent::Sent { link, bytes } => self.gossip(Event::Sent { link, bytes }).await,
            TransportEvent::PullRequest(serving) => self.pull_requested(serving).await,
            TransportEvent::Call(call) => self.calls.dispatch(*call),
            TransportEvent::JoinRequest { peer, address, request, answer } => {
                let endpoint = self.endpoint.clone();
                tokio::spawn(async move {
                    if let Some(bytes) = endpoint.answer(peer, address, &request).await {
                        // The joiner may have disconnected.
                        let _ = answer.send(bytes);
                    }
                });
            }
            TransportEvent::Announcement { link, bytes, outcome } => {
                self.flooded(link, &bytes).await;
                outcome.good();
            }
            TransportEvent::RoundTrip { link, micros } => self.tracker.round_trip(link, micros),
            TransportEvent::DialFailed { peer, failures } => {
                if failures.iter().any(is_removal) {
                    self.report_removal(peer).await;
                }
                self.tracker.dial_failed(peer, &failures);
            }
            TransportEvent::Listening { address, bulk } => {
                if !bulk {
                    tracing::warn!(%address, "the port after the peer port is taken: no bulk lane for lossy links");
                }
            }
        }
    }

    async fn gossip(&self, event: Event) {
        send_to_core(&self.core, CoreMessage::Gossip(Box::new(event))).await;
    }

    async fn report_removal(&self, by: NodeId) {
        send_to_core(&self.core, CoreMessage::RemovalReported { by }).await;
    }

    async fn frame(&self, link: Link, tag: u8, bytes: &[u8]) {
        match SyncFrame::decode(tag, bytes) {
            Ok(SyncFrame::Message(message)) => self.gossip(Event::Message { link, message }).await,
            Ok(SyncFrame::Announcement(frames)) => {
                for frame in frames {
                    self.announcement(link, frame).await;
                }
            }
            Err(error) => {
                tracing::debug!(%error, "a peer sent a malformed frame");
                self.gossip(Event::Refused { link, fault: Fault::Malformed, at: None }).await;
            }
        }
    }

    /// An announcement is only a hint: without capacity it is dropped, and the block is pulled later.
    async fn announcement(&self, link: Link, frame: BlockFrame) {
        let Some(peer) = self.tracker.peer(link) else { return };
        let Ok(permit) = self.capacity.clone().try_acquire_many_owned(permits(frame.bytes())) else {
            return tracing::debug!(%peer, "dropped an announced block: too many are waiting to be checked");
        };
        let offer = offer_of(&frame, link, peer, None);
        send_to_core(&self.core, CoreMessage::Offered { offer, held: Box::new(Held { frame, permit }) }).await;
    }

    /// Handles a flooded header. It is checked like any other and propagates meanwhile: it is at most 2 KiB, signed by
    /// its author, and dropped by nodes that already have it.
    async fn flooded(&self, link: Link, bytes: &[u8]) {
        if let Ok(frame) = BlockFrame::decode(bytes) {
            self.announcement(link, frame).await;
        }
    }

    async fn pull_requested(&self, serving: Serving) {
        match postcard::from_bytes::<Pull>(serving.request()) {
            Ok(pull) => send_to_core(&self.core, CoreMessage::Asked { pull, serving: Box::new(serving) }).await,
            Err(_) => self.gossip(Event::Refused { link: serving.link(), fault: Fault::Malformed, at: None }).await,
        }
    }
}
