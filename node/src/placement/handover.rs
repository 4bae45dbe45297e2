//! Drops bodies of other members after their keepers have confirmed them.
//!
//! Reports of what peers hold may be old, so they only tell what is worth trying. A handover has three steps:
//!
//! 1. The node marks the bodies as leaving. From then on it confirms them to nobody.
//! 2. It asks the keepers. Each confirms only if it holds them all durably, has not marked any, and has no setting that
//!    deletes them without asking while its disk has room.
//! 3. If all confirm, it drops the bodies. Otherwise it removes the mark.
//!
//! Of all the nodes that drop a body, one marked it last. That node's keepers confirmed later still, so they are not
//! among those that drop it. This holds whichever placement each node assumes, and a crash only ends the handover.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use vigil_gossip::limits::KEEPS_RANGES_MAX;
use vigil_gossip::{Event, Link, Message};
use vigil_model::ranges::{self, Ranges};
use vigil_model::{Class, ClassSet, LogId, NodeId};

use crate::clock::Elapsed;
use crate::effect::Effects;
use crate::limits::HANDOVERS_MAX;
use crate::node::Node;
use crate::retiring::RetireWhy;

/// Milliseconds after which a handover without all its answers is given up.
const ANSWER_WITHIN_MS: u64 = 10_000;

/// Some bodies of one class of a log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BodyRanges {
    pub log: LogId,
    pub class: Class,
    /// Ascending. They may include blocks without a body of the class.
    pub seqs: Ranges,
}

/// The handovers under way, at most one for each class of a log.
#[derive(Debug, Default)]
pub(crate) struct Handovers {
    leaving: BTreeMap<(LogId, Class), Handover>,
    last_id: u64,
}

#[derive(Debug)]
struct Handover {
    seqs: Ranges,
    step: Step,
}

#[derive(Debug)]
enum Step {
    Asking(Question),
    /// The bodies go. If the store fails, they may or may not be gone, so the mark stays until it has succeeded.
    Confirmed,
}

#[derive(Debug)]
struct Question {
    id: u64,
    /// The links on which the keepers were asked.
    keepers: BTreeMap<NodeId, Link>,
    unanswered: BTreeSet<Link>,
    give_up_at: Elapsed,
}

impl Handovers {
    /// Returns the bodies that are marked as leaving.
    pub(super) fn leaving(&self, log: &LogId, class: Class) -> &[Range<u64>] {
        self.leaving.get(&(*log, class)).map_or(&[], |handover| &handover.seqs)
    }

    /// Returns the bodies of a log that are certain to go.
    pub(crate) fn confirmed(&self, log: &LogId) -> impl Iterator<Item = (Class, &Ranges)> {
        let of_log = self.leaving.range((*log, Class::ALL[0])..).take_while(move |((other, _), _)| other == log);
        of_log.filter(|(_, it)| matches!(it.step, Step::Confirmed)).map(|((_, class), it)| (*class, &it.seqs))
    }
}

impl Node {
    /// Returns the bodies that this node may hand over, and that their keepers have reported holding. A node with local
    /// limits should hand over only the oldest of them; any other, all.
    pub fn surplus(&self) -> Vec<BodyRanges> {
        let mut surplus = Vec::new();
        for log in self.holdings.logs() {
            for class in self.unassigned(&log.node).iter() {
                let seqs = self.kept_elsewhere(log, class);
                if !seqs.is_empty() {
                    surplus.push(BodyRanges { log: *log, class, seqs });
                }
            }
        }
        surplus
    }

    /// Returns the classes of an author's logs that this node need not keep.
    fn unassigned(&self, author: &NodeId) -> ClassSet {
        let me = self.log().node;
        if self.config.limits_peers() && *author != me {
            ClassSet::ALL.without(ClassSet::ALWAYS)
        } else {
            self.gossip.placement().skipped(&me, author)
        }
    }

    fn kept_elsewhere(&self, log: &LogId, class: Class) -> Ranges {
        let held = self.held(log, class);
        let Some(keepers) = self.keepers(log, class, &held) else { return Vec::new() };
        keepers.keys().fold(held, |seqs, keeper| ranges::common(&seqs, &self.gossip.bodies_with(keeper, log, class)))
    }

    /// Returns the members that must confirm these bodies, with their links; `None` if they cannot be asked now.
    fn keepers(&self, log: &LogId, class: Class, seqs: &[Range<u64>]) -> Option<BTreeMap<NodeId, Link>> {
        if seqs.is_empty() {
            return None;
        }
        let linked = |keeper: &NodeId| Some((*keeper, self.gossip.confirming_link(keeper)?));
        if !self.config.limits_peers() {
            // An erasure by filter searches twice, which finds bodies that move once meanwhile, but not more often.
            if self.clock.elapsed() < self.placed.settled_at || self.control.open_searches().next().is_some() {
                return None;
            }
            let copies = self.placed.classes.get(&class)?.rule.copies;
            let holders = self.holders(&log.node, class).iter().filter(|holder| !self.is_silent(holder, class));
            let keepers: BTreeMap<NodeId, Link> = holders.map(linked).collect::<Option<_>>()?;
            return (keepers.len() >= usize::from(copies)).then_some(keepers);
        }
        // The copy of a node with local limits is an extra one, so one keeper is enough: the one with the oldest bodies.
        let others = self.control.active_members().filter(|member| **member != self.log().node);
        let keepers = others.filter(|member| self.declares_keeping(member, &log.node, class)).filter_map(linked);
        let first_held = |(keeper, link): (NodeId, Link)| {
            let first = ranges::common(seqs, &self.gossip.bodies_with(&keeper, log, class)).into_iter().next()?;
            Some((first.start, std::cmp::Reverse(first.end), keeper, link))
        };
        let (_, _, keeper, link) = keepers.filter_map(first_held).min()?;
        Some(BTreeMap::from([(keeper, link)]))
    }

    /// Whether a member has declared nothing that deletes an author's bodies while it has room and they have not expired.
    fn declares_keeping(&self, member: &NodeId, author: &NodeId, class: Class) -> bool {
        let policy = self.control.storage_policy(member);
        policy.is_none_or(|policy| if member == author { policy.keeps_own(class) } else { policy.keeps_copies(class) })
    }

    /// Starts the handovers that the shell has chosen from the surplus, and sees to those under way.
    pub(crate) fn hand_over(&mut self, chosen: Vec<BodyRanges>, effects: &mut Effects) {
        self.dropping.waits_for_handovers = !chosen.is_empty();
        let now = self.clock.elapsed();
        let is_overdue = |step: &Step| matches!(step, Step::Asking(question) if question.give_up_at <= now);
        self.handovers.leaving.retain(|_, handover| !is_overdue(&handover.step));
        let marked: Vec<(LogId, Class)> = self.handovers.leaving.keys().copied().collect();
        marked.into_iter().for_each(|(log, class)| self.drop_if_confirmed(log, class, effects));
        chosen.into_iter().for_each(|bodies| self.ask_keepers(bodies));
    }

    fn ask_keepers(&mut self, BodyRanges { log, class, mut seqs }: BodyRanges) {
        let leaving = &self.handovers.leaving;
        let has_room = leaving.len() < HANDOVERS_MAX && !leaving.contains_key(&(log, class));
        // With a second process under this node's key, peers may hold other blocks than this one.
        if !has_room || !self.may_write() || !self.unassigned(&log.node).has(class) {
            return;
        }
        seqs.truncate(KEEPS_RANGES_MAX);
        let Some(keepers) = self.keepers(&log, class, &seqs) else { return };
        self.handovers.last_id += 1;
        let id = self.handovers.last_id;
        for link in keepers.values() {
            let message = Message::Keeps { id, log, class: class.number(), seqs: seqs.clone() };
            self.queue_gossip(Event::Tell { link: *link, message });
        }
        let give_up_at = self.clock.elapsed().plus_millis(ANSWER_WITHIN_MS);
        let question = Question { id, unanswered: keepers.values().copied().collect(), keepers, give_up_at };
        self.handovers.leaving.insert((log, class), Handover { seqs, step: Step::Asking(question) });
    }

    /// Answers a peer that wants to drop bodies.
    pub(crate) fn on_keeps(&mut self, link: Link, id: u64, log: &LogId, class: u8, seqs: &[Range<u64>]) {
        let seqs = ranges::normalise(seqs.to_vec());
        let is_kept = Class::from_number(class).is_some_and(|class| self.keeps(log, class, &seqs));
        self.queue_gossip(Event::Tell { link, message: Message::Kept { id, is_kept } });
    }

    fn keeps(&self, log: &LogId, class: Class, seqs: &[Range<u64>]) -> bool {
        let me = self.log().node;
        // The settings count before they are declared.
        let may_drop = if log.node == me { self.config.drop_replicated.is_some() } else { self.config.limits_peers() };
        let stays_member = self.may_write() && !self.is_pausing();
        let staying = ranges::subtract(&self.held(log, class), self.handovers.leaving(log, class));
        let holds_all = ranges::subtract(seqs, &staying).is_empty();
        holds_all && stays_member && !may_drop && self.declares_keeping(&me, &log.node, class)
    }

    /// Handles a keeper's answer.
    pub(crate) fn on_kept(&mut self, link: Link, id: u64, is_kept: bool, effects: &mut Effects) {
        let asked = self.handovers.leaving.iter_mut().find_map(|(key, handover)| match &mut handover.step {
            Step::Asking(question) if question.id == id => Some((*key, question)),
            _ => None,
        });
        let Some(((log, class), question)) = asked else { return };
        if !question.unanswered.remove(&link) || (is_kept && !question.unanswered.is_empty()) {
            return;
        }
        // A keeper that has restarted since it answered may have other settings, and one that was removed is gone.
        let is_unchanged = |(keeper, link): (&NodeId, &Link)| {
            self.control.active(keeper) && self.gossip.confirming_link(keeper) == Some(*link)
        };
        let is_confirmed = is_kept && question.keepers.iter().all(is_unchanged);
        let Some(handover) = self.handovers.leaving.remove(&(log, class)) else { return };
        if is_confirmed && self.unassigned(&log.node).has(class) {
            self.handovers.leaving.insert((log, class), Handover { step: Step::Confirmed, ..handover });
            self.show(log, 0, None);
            self.drop_if_confirmed(log, class, effects);
        }
    }

    fn drop_if_confirmed(&mut self, log: LogId, class: Class, effects: &mut Effects) {
        if let Some(Handover { seqs, step: Step::Confirmed }) = self.handovers.leaving.get(&(log, class))
            && !self.retiring.has_job(RetireWhy::HandedOver, log, class)
        {
            self.retire(RetireWhy::HandedOver, log, class, &seqs.clone(), effects);
        }
    }

    /// Ends a confirmed handover once the store has deleted all its bodies.
    pub(crate) fn end_handover(&mut self, log: LogId, class: Class) {
        if let Some(Handover { seqs, step: Step::Confirmed }) = self.handovers.leaving.get(&(log, class))
            && ranges::common(seqs, &self.holdings.held(&log, class)).is_empty()
        {
            self.handovers.leaving.remove(&(log, class));
        }
    }
}
