//! Withholds bodies from restricted members.
//!
//! The sender enforces this, whatever the peer asks for. A restricted node also leaves those bodies out of what it
//! fetches, and reports them as gaps, as with placement. It is thus in step without them, and fetches them once granted.

use std::collections::{BTreeMap, BTreeSet};

use vigil_model::{Class, ClassSet, LogId, NodeId};

use crate::config::Interest;
use crate::machine::Gossip;
use crate::message::ROLES_SINCE;
use crate::peer::Peer;
use crate::types::{Goodbye, GossipEffect, Link};

/// What replication must know about the roles of members.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Restrictions {
    /// Whether any member is or was restricted. A peer that knows no roles would give a demoted member everything and
    /// repeat its removals, so it is refused.
    pub has_roles: bool,
    /// The restricted members, each with the classes and authors that it is granted.
    pub granted: BTreeMap<NodeId, Interest>,
    /// The demotions of each member.
    pub cuts: BTreeMap<NodeId, Vec<Cut>>,
    /// The restricted members whose control records have used up their quota on this node.
    pub over_quota: BTreeSet<NodeId>,
    /// Whether the logs of all restricted members must wait until this node has room again.
    pub are_postponed: bool,
}

/// Where a member's full rights ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cut {
    /// The log that has the demotion.
    pub log: LogId,
    /// The block that has it.
    pub seq: u64,
    /// The number of blocks before the cut in each of the member's logs; 0 for a log that is not listed.
    pub positions: BTreeMap<LogId, u64>,
}

impl Restrictions {
    pub(crate) fn is_restricted(&self, node: &NodeId) -> bool {
        self.granted.contains_key(node)
    }

    /// Returns the classes of `author`'s logs whose bodies `reader` must not get.
    pub(crate) fn withheld(&self, reader: &NodeId, author: &NodeId) -> ClassSet {
        let Some(granted) = self.granted.get(reader).filter(|_| reader != author) else { return ClassSet::NONE };
        let classes = if granted.includes(author) { granted.classes } else { ClassSet::NONE };
        ClassSet::ALL.without(classes.with(Class::Control))
    }

    /// Whether this node now takes no blocks or bodies of `author`'s logs from `sender`.
    pub fn refuses(&self, sender: &NodeId, author: &NodeId) -> bool {
        self.exceeds_quota(sender, author) || (self.are_postponed && self.is_restricted(author))
    }

    /// The quota does not apply to what a full member has accepted, so that full members converge.
    fn exceeds_quota(&self, sender: &NodeId, author: &NodeId) -> bool {
        self.over_quota.contains(author) && self.is_restricted(sender)
    }

    /// Whether this node does not even wait for what `peer` holds of `author`'s logs. It does wait for the author
    /// itself, because answers without the refused events are incomplete.
    pub(crate) fn disregards(&self, peer: &NodeId, author: &NodeId) -> bool {
        peer != author && self.exceeds_quota(peer, author)
    }

    fn refuses_any(&self) -> bool {
        self.are_postponed || !self.over_quota.is_empty()
    }

    /// Whether a peer with this newest protocol version must not be linked.
    pub(crate) fn excludes(&self, protocol: u16) -> bool {
        self.has_roles && protocol < ROLES_SINCE
    }
}

impl Gossip {
    /// Whether a link leads to a peer that is restricted.
    pub fn is_restricted_link(&self, link: Link) -> bool {
        self.links.get(&link).is_some_and(|node| self.restrictions.is_restricted(node))
    }

    pub(crate) fn set_restrictions(&mut self, restrictions: Restrictions, now: u64, effects: &mut Vec<GossipEffect>) {
        self.change_fetching(now, effects, |gossip| {
            let refusals_may_differ = gossip.restrictions.refuses_any() || restrictions.refuses_any();
            gossip.restrictions = restrictions;
            if refusals_may_differ {
                gossip.renew_wants();
            }
        });
        let greeted = self.peers.values().filter_map(Peer::up);
        let outdated = greeted.filter(|link_state| self.restrictions.excludes(link_state.protocol));
        let outdated: Vec<Link> = outdated.map(|link_state| link_state.link).collect();
        for link in outdated {
            effects.push(GossipEffect::HangUp { link, why: Goodbye::Version });
            self.disconnected(link, now, effects);
        }
    }

    /// Returns how many blocks of a log a peer may get now.
    ///
    /// What a member wrote after its demotion follows the demotion itself. A peer that got it first would obey it, and
    /// neither an erasure nor a removal can be taken back.
    pub(crate) fn blocks_safe_for(&self, peer: &Peer, log: &LogId) -> u64 {
        let has_demotion = |cut: &Cut| {
            let holding = self.logs.number(&cut.log).and_then(|number| peer.holding(number));
            let block = cut.seq..cut.seq + 1;
            holding.is_some_and(|it| it.known && !it.has(Class::Control, std::slice::from_ref(&block)).is_empty())
        };
        let unknown = self.restrictions.cuts.get(&log.node).into_iter().flatten().filter(|cut| !has_demotion(cut));
        unknown.map(|cut| cut.positions.get(log).copied().unwrap_or(0)).min().unwrap_or(u64::MAX)
    }
}

#[cfg(test)]
mod tests {
    use vigil_model::Hash;

    use super::*;
    use crate::{Config, Event, Hello, Message, PROTOCOL};

    fn greeting(newest_protocol: u16) -> Event {
        let hello = Hello {
            protocol: (1, newest_protocol),
            instance: 2,
            log: LogId { node: NodeId([2; 32]), ..LogId::default() },
            nonce: [0; 16],
            interest: Interest::ALL,
            digest: Hash::ZERO,
            blocks: 0,
            version: String::new(),
        };
        Event::Message { link: Link(1), message: Message::Hello(Box::new(hello)) }
    }

    fn is_refused(events: &[Event]) -> bool {
        let mut gossip = Gossip::new(Config::new(1, LogId::default()), 0);
        let mut effects = Vec::new();
        gossip.handle(Event::Connected { link: Link(1), peer: NodeId([2; 32]) }, 0, &mut effects);
        events.iter().for_each(|event| gossip.handle(event.clone(), 0, &mut effects));
        effects.contains(&GossipEffect::HangUp { link: Link(1), why: Goodbye::Version })
    }

    #[test]
    fn an_earlier_release_is_refused_only_in_a_cluster_with_roles() {
        let roles = || Event::Restrictions(Restrictions { has_roles: true, ..Restrictions::default() });
        assert!(!is_refused(&[greeting(1)]));
        assert!(!is_refused(&[roles(), greeting(PROTOCOL.1)]));
        assert!(is_refused(&[roles(), greeting(1)]));
        assert!(is_refused(&[greeting(1), roles()]));
    }
}
