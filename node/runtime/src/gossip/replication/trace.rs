//! Debug events that tell what replication is doing and why it stalls: pulls in both directions, and refusals.
//!
//! The state machine is pure and cannot log, so its inputs and effects are logged here. The arguments of an event are
//! only evaluated while it is enabled.

use tracing::field::{DisplayValue, display};
use vigil_gossip::{Event, Fault, GossipEffect, Link, Pull};
use vigil_model::NodeId;
use vigil_node::{Offer, OfferId};

use crate::base::cluster::link_status::LinkTracker;

/// Logs an input of the state machine that came from the network.
pub(crate) fn log_event(links: &LinkTracker, event: &Event) {
    match event {
        Event::Refused { link, fault, .. } => {
            tracing::debug!(peer = peer(links, *link), ?fault, "a peer broke the protocol");
        }
        Event::Served { link, serve, bytes } => {
            tracing::debug!(peer = peer(links, *link), serve = serve.0, bytes, "served a pull");
        }
        _ => {}
    }
}

/// Logs a decision of the state machine.
pub(super) fn log_effect(links: &LinkTracker, effect: &GossipEffect) {
    match effect {
        GossipEffect::Serve { link, serve, request } => {
            let Pull { log, from, until, part, .. } = request;
            tracing::debug!(peer = peer(links, *link), serve = serve.0, %log, from, until, ?part, "a peer pulls");
        }
        GossipEffect::Decline { serve, end } => tracing::debug!(serve = serve.0, why = ?end, "declined a pull"),
        GossipEffect::HangUp { link, why } => tracing::debug!(peer = peer(links, *link), ?why, "closing a link"),
        GossipEffect::Announce { links, log, seq, .. } => {
            tracing::trace!(%log, seq, peers = links.len(), "announcing a block");
        }
        GossipEffect::Held { peer, log, .. } => tracing::trace!(%peer, %log, "a peer confirmed its copy"),
        _ => {}
    }
}

/// Logs a block that a peer has sent, before it is checked.
pub(crate) fn log_offer(offer: &Offer) {
    let Offer { id, peer, log, seq, bytes, pull, .. } = offer;
    tracing::debug!(offer = id.0, %peer, %log, seq, bytes, pulled = pull.is_some(), "received a block");
}

/// Logs that the block of an offer failed its checks.
pub(crate) fn log_invalid_block(offer: OfferId, fault: Fault) {
    tracing::debug!(offer = offer.0, ?fault, "a received block is invalid and was dropped");
}

/// Returns `None` once the link is closed.
fn peer(links: &LinkTracker, link: Link) -> Option<DisplayValue<NodeId>> {
    links.peer(link).map(display)
}
