//! Tells replication which members are restricted, and decides what is not taken from them.

use vigil_crdt::control::Op;
use vigil_gossip::{Cut, Event, Interest, Restrictions};
use vigil_model::{ClassSet, LogId, NodeId};

use crate::input::{Checked, Offer, Ticket};
use crate::node::Node;

impl Node {
    /// Whether this node is a restricted member.
    pub fn is_restricted(&self) -> bool {
        self.control.is_restricted(&self.log().node)
    }

    /// Counts a peer's control body before it is written, so that the blocks queued behind it cannot exceed the quota.
    pub(crate) fn charge_quota(&mut self, log: LogId, seq: u64, cost: u64) {
        let is_used_up = self.quotas.charge(&self.control, log, seq, cost);
        if is_used_up {
            self.apply_roles();
        }
    }

    /// Raises the quota with the number of erasure requests, so that full members cannot drive an honest member to it.
    pub(crate) fn adjust_quota(&mut self) {
        self.quotas.allow_for_erasures(self.erasing.known_requests());
        if !self.restrictions.over_quota.is_empty() {
            self.apply_roles();
        }
    }

    /// Whether the quota of its author rules out an offer. An import is the operator's own decision.
    pub(crate) fn is_over_quota(&self, offer: &Offer) -> bool {
        !offer.imported && self.restrictions.refuses(&offer.peer, &offer.log.node)
    }

    /// Whether a full member or the operator stands behind an offer.
    pub(crate) fn is_vouched_for(&self, offer: &Offer) -> bool {
        offer.imported || self.control.is_full(&offer.peer)
    }

    /// Returns where a block proves a removed member's log to be forked, if no full member has written or accepted it.
    /// Like the quota, this decides what is stored, so that all releases still fold the same records alike.
    pub(crate) fn unvouched_fork(&self, ticket: Ticket, checked: &Checked) -> Option<(LogId, u64)> {
        let offer = self.pipeline.offer_of(ticket)?;
        if self.is_vouched_for(offer) || self.control.is_full(&offer.log.node) {
            return None;
        }
        let mut forks = checked.control.iter().filter_map(|entry| match &entry.record.op {
            Op::Fork { lower, .. } => Some((lower.header.log, lower.header.seq)),
            _ => None,
        });
        forks.find(|(log, seq)| self.control.is_new_fork_of_removed(log, *seq))
    }

    /// Returns the members whose logs are still held up by such a block.
    pub(crate) fn refused_fork_reporters(&self) -> Vec<NodeId> {
        let refused = self.forks.refused.iter().filter(|(_, (log, seq))| !self.control.is_forked(log, *seq));
        refused.map(|(reporter, _)| *reporter).filter(|reporter| self.control.active(reporter)).collect()
    }

    /// Whether the rest of the reserve is kept for the logs of full members, which alone can revoke access.
    pub(crate) fn postpones_restricted(&self) -> bool {
        self.space.is_reserve_low() && self.control.has_roles()
    }

    /// Derives the restrictions from the control records.
    pub(crate) fn apply_roles(&mut self) {
        let control = &self.control;
        let mut restrictions = Restrictions {
            has_roles: control.has_roles(),
            over_quota: self.quotas.used_up(),
            are_postponed: self.postpones_restricted(),
            ..Restrictions::default()
        };
        for (node, grants) in control.restricted() {
            restrictions.granted.insert(*node, Interest { classes: grants.classes, nodes: grants.sites.clone() });
        }
        // A restricted member whose admission has become void has no role any more, but its link may still be open.
        for node in self.restrictions.granted.keys().filter(|node| !control.active(node)) {
            restrictions.granted.insert(*node, ClassSet::NONE.into());
        }
        for demotion in control.demotions() {
            let positions = demotion.positions.iter().copied().collect();
            let cut = Cut { log: demotion.record.log, seq: demotion.record.seq, positions };
            restrictions.cuts.entry(demotion.node).or_default().push(cut);
        }
        if restrictions != self.restrictions {
            self.restrictions.clone_from(&restrictions);
            // Older restrictions that are still queued must not follow these.
            self.events.retain(|event| !matches!(event, Event::Restrictions(_)));
            // Blocks that became durable together with a demotion are already queued for their announcement.
            self.events.push_front(Event::Restrictions(restrictions));
        }
    }
}
