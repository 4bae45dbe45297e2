//! Tells replication which members are restricted.

use vigil_gossip::{Cut, Event, Interest, Restrictions};
use vigil_model::{ClassSet, LogId};

use crate::input::Offer;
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

    /// Derives the restrictions from the control records.
    pub(crate) fn apply_roles(&mut self) {
        let control = &self.control;
        let mut restrictions = Restrictions {
            has_roles: control.has_roles(),
            over_quota: self.quotas.used_up(),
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
