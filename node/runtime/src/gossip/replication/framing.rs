//! Turns stored blocks into frames for a peer: one by one as they are stored, or in groups, which are smaller.

use vigil_crdt::body::Salts;
use vigil_crdt::transfer::{BlockFrame, BlockGroup, WireBody};
use vigil_crdt::{Layout, LogStore};
use vigil_gossip_libp2p::Outgoing;
use vigil_model::{BlockRef, Class};

use crate::crdt::wire;

/// How blocks are sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Form {
    /// As they are stored, if the peer reads that layout. This takes the least CPU time.
    Stored(Layout),
    /// Encoded again, and compressed against what the stream has carried before. This takes the fewest bytes.
    Grouped,
}

impl Form {
    pub(crate) const ALL: [Form; 3] = [Form::Stored(Layout::Any), Form::Stored(Layout::Frames), Form::Grouped];

    /// Reads a body. Returns `None` if it is absent or damaged.
    #[expect(clippy::disallowed_methods, reason = "a peer fetches elsewhere what this node lacks")]
    pub(crate) fn body(self, store: &dyn LogStore, at: BlockRef, class: Class) -> Option<WireBody> {
        let encoded = |layout| Some(WireBody::Encoded(store.encoded(at, class, layout).ok()??.0));
        match self {
            Form::Stored(layout) => encoded(layout),
            Form::Grouped => plain_body(store, at, class).or_else(|| encoded(Layout::Any)),
        }
    }
}

/// Reads a body's records, unless some are erased: only the encoded form can carry their salts.
#[expect(clippy::disallowed_methods, reason = "a peer fetches elsewhere what this node lacks")]
pub(crate) fn plain_body(store: &dyn LogStore, at: BlockRef, class: Class) -> Option<WireBody> {
    let (Salts::Seed(seed), records) = store.body(at, class).ok()?? else { return None };
    Some(WireBody::Plain { seed, records })
}

/// Frames blocks, and keeps their order.
pub(crate) struct Framer<'a> {
    store: &'a dyn LogStore,
    form: Form,
    group: BlockGroup,
}

impl<'a> Framer<'a> {
    pub(crate) fn new(store: &'a dyn LogStore, form: Form) -> Framer<'a> {
        Framer { store, form, group: BlockGroup::default() }
    }

    /// Takes the next block, and returns the frames that are complete.
    pub(crate) fn push(&mut self, block: BlockFrame) -> Vec<Outgoing> {
        if self.form != Form::Grouped {
            return vec![wire::block(&block)];
        }
        let Err(block) = self.group.push(block) else { return Vec::new() };
        let mut frames = self.flush();
        if let Err(block) = self.group.push(*block) {
            frames.push(self.single(*block));
        }
        frames
    }

    /// Returns the frames of the blocks that still wait for their group to fill.
    pub(crate) fn flush(&mut self) -> Vec<Outgoing> {
        let group = std::mem::take(&mut self.group);
        match wire::group(&group) {
            Some(frame) => vec![frame],
            None => group.into_frames().into_iter().map(|block| self.single(block)).collect(),
        }
    }

    /// Frames a block that no group can hold. Its plain bodies would travel uncompressed.
    fn single(&self, mut block: BlockFrame) -> Outgoing {
        for (class, body) in &mut block.bodies {
            if let WireBody::Plain { seed, records } = body {
                *body = WireBody::Encoded(self.store.encode(*class, records, &Salts::Seed(*seed)).0);
            }
        }
        wire::block(&block)
    }
}
