//! Holds the bytes of peers' blocks, by offer id, until the state machine decides on them.

use std::collections::BTreeMap;

use tokio::sync::OwnedSemaphorePermit;
use vigil_crdt::transfer::{BlockFrame, WireBody};
use vigil_gossip::{Link, PullId};
use vigil_model::limits::BODY_BYTES_MAX;
use vigil_model::{ClassSet, NodeId, SignedHeader};
use vigil_node::{Offer, OfferId};

use crate::base::limits::OFFERED_BYTES_MAX;

/// A peer's block and the memory reserved for it.
pub(crate) struct Held {
    /// The received block.
    pub(crate) frame: BlockFrame,
    /// Released when the block is written or dropped.
    pub(crate) permit: OwnedSemaphorePermit,
}

/// All pending offers. Bounded: each holds a permit out of `OFFERED_BYTES_MAX`.
#[derive(Default)]
pub(crate) struct Offers {
    last: u64,
    held: BTreeMap<OfferId, Held>,
}

impl Offers {
    /// Stores a block and returns its id.
    pub(crate) fn hold(&mut self, held: Held) -> OfferId {
        self.last += 1;
        let id = OfferId(self.last);
        self.held.insert(id, held);
        id
    }

    /// Removes and returns a block.
    pub(crate) fn take(&mut self, id: OfferId) -> Option<Held> {
        self.held.remove(&id)
    }

    pub(crate) fn discard(&mut self, id: OfferId) {
        self.held.remove(&id);
    }
}

/// Builds an offer from the unverified claims of a frame.
pub(crate) fn offer_of(frame: &BlockFrame, link: Link, peer: NodeId, pull: Option<PullId>) -> Offer {
    Offer {
        id: OfferId(0),
        link,
        peer,
        pull,
        imported: false,
        log: frame.log,
        seq: frame.seq,
        header: frame.header.as_ref().map(|header| header.hash),
        waived: frame.waived.clone(),
        classes: frame.classes(),
        listed: listed(frame),
        bytes: raw_bytes(frame),
    }
}

/// Returns the memory to reserve for a frame: its bytes as received, decompressed, and compressed again.
pub(crate) fn permits(bytes: usize) -> u32 {
    u32::try_from((4 * bytes).min(OFFERED_BYTES_MAX)).expect("the limit fits")
}

/// Returns the classes of the block's bodies.
fn listed(frame: &BlockFrame) -> ClassSet {
    let of = |header: &SignedHeader| header.header.bodies.iter().map(|body| body.class).collect();
    frame.header.as_ref().map_or_else(|| frame.classes(), of)
}

/// Returns the uncompressed size of the records: from the header or a plain body, or else estimated from a compression
/// ratio of four.
fn raw_bytes(frame: &BlockFrame) -> u32 {
    let claimed = |header: &SignedHeader, class| header.header.body(class).map_or(0, |body| body.raw_len);
    let body = |(class, body): &(vigil_model::Class, WireBody)| match (&frame.header, body) {
        (Some(header), _) => claimed(header, *class),
        (None, WireBody::Plain { records, .. }) => records.bytes().len() as u32,
        (None, WireBody::Encoded(bytes)) => (4 * bytes.len()).min(BODY_BYTES_MAX) as u32,
    };
    // The claimed sizes are not validated yet and may be anything.
    frame.bodies.iter().map(body).fold(0, u32::saturating_add)
}
