//! Decides whose waivers this node takes in place of blocks, and forgets the records of the blocks that it has pruned.

use std::collections::BTreeMap;

use vigil_model::LogId;
use vigil_model::ranges::{self, Ranges};

use crate::effect::Effects;
use crate::input::Offer;
use crate::node::Node;

impl Node {
    /// Whether an offer has no waiver, or one that counts here. That may change when more control records arrive.
    pub(crate) fn honours_waiver(&self, offer: &Offer) -> bool {
        let Some(waiver) = offer.waived.as_ref().and_then(|summary| summary.waiver.as_ref()) else { return true };
        let author = &offer.log.node;
        // What a node wrote before it joined was its own to compact.
        let author_decides = self.control.is_full(author) || self.control.adopted(&offer.log).is_some();
        // A newcomer may not have read the sender's admission yet, so it cannot ask for a full member.
        let is_sender_trusted = offer.imported || !self.control.is_restricted(&offer.peer);
        (waiver.by == *author && author_decides) || (is_sender_trusted && self.control.honours(waiver))
    }

    /// See [`crate::Input::Compacted`].
    pub(crate) fn compacted(&mut self, waived: &BTreeMap<LogId, Ranges>, effects: &mut Effects) {
        let is_pruned = |log: &LogId, seq| waived.get(log).is_some_and(|seqs| ranges::containing(seqs, seq).is_some());
        if self.control.forget(is_pruned) {
            self.quotas.forget(is_pruned);
            self.apply_control();
            self.fold(effects);
        }
    }
}
