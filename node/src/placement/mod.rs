//! Decides which bodies of other members this node keeps.
//!
//! A placement rule gives each author's bodies a few holders ([`assignment`]). This node fetches what it is assigned,
//! and hands over the rest ([`handover`]). A node with local limits is assigned nothing; it fetches everything, and hands
//! over the oldest. Bodies that are wanted again after they were dropped become missing ([`reopening`]). Copies
//! move away from members that hold much more than their share ([`balance`]).

mod assignment;
mod balance;
mod handover;
mod reopening;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use vigil_crdt::LogHead;
use vigil_crdt::control::{Control, PlacementRule};
use vigil_gossip::{Event, Placement};
use vigil_model::ranges::{self, Ranges};
use vigil_model::{Class, LogId, NodeId};

pub use self::assignment::{Assignment, Participant};
pub use self::balance::{DiskUse, balancing_moves};
pub use self::handover::BodyRanges;
pub(crate) use self::handover::Handovers;
pub(crate) use self::reopening::Reopening;
use crate::clock::Elapsed;
use crate::node::Node;

/// Milliseconds between two checks for silent members.
const CHECK_EVERY_MS: u64 = 1_000;

/// The classes that have a rule.
#[derive(Debug, Default)]
pub(crate) struct PlacedClasses {
    classes: BTreeMap<Class, PlacedClass>,
    check_at: Elapsed,
    /// When handovers may follow the last change of the holders.
    settled_at: Elapsed,
}

#[derive(Debug)]
struct PlacedClass {
    rule: PlacementRule,
    assignment: Assignment,
    /// The members that this process has not heard from for as long as the rule allows.
    silent: BTreeSet<NodeId>,
}

/// What one of the holders of an author's bodies lacks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HolderState {
    pub node: NodeId,
    /// Whether it has been silent for so long that its copies no longer count.
    pub is_silent: bool,
    pub lacks: BTreeMap<LogId, Lack>,
}

/// What a holder lacks of one log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lack {
    /// The seqs at which it is not known to hold the body. They may include blocks without a body of the class.
    pub seqs: Ranges,
    /// Those of them at which no other member is known to hold it either.
    pub unheld: Ranges,
    /// Below this seq, it has deleted them on purpose.
    pub settled: u64,
}

/// Why placement has left a node without bodies that it has not dropped.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum NotHere {
    /// They are assigned to others.
    Skipped,
    /// It had dropped them, and has yet to fetch them again.
    Reopened,
}

impl NotHere {
    /// Returns why the node `me` lacks bodies of a stored log, if placement is the cause. Having caught up with its peers
    /// does not make its answers complete then.
    pub fn of(placement: &Placement, me: &NodeId, head: &LogHead, class: Class) -> Option<NotHere> {
        let missing = &head.missing[usize::from(class.number())];
        if missing.is_empty() {
            return None;
        }
        if placement.skipped(me, &head.log.node).has(class) {
            return Some(NotHere::Skipped);
        }
        let reopened = head.dropped.get(&class)?.reopened.as_ref()?.seqs();
        reopened.iter().any(|seqs| ranges::touches(missing, seqs)).then_some(NotHere::Reopened)
    }
}

fn participants(control: &Control, class: Class, rule: PlacementRule) -> Vec<Participant> {
    let participant = |node: &NodeId| {
        let policy = control.storage_policy(node);
        let is_full = control.is_full(node);
        Participant {
            node: *node,
            site: policy.filter(|_| rule.across_sites).map(|policy| policy.site.clone()).unwrap_or_default(),
            // A member of an earlier release declares nothing and confirms nothing, so its copy is an extra one.
            keeps_own: is_full && policy.is_some_and(|policy| policy.keeps_own(class)),
            keeps_for_others: is_full && policy.is_some_and(|policy| policy.keeps_for_others(class)),
        }
    };
    control.members().keys().map(participant).collect()
}

fn assignment(control: &Control, class: Class, rule: PlacementRule) -> Assignment {
    let mut assignment = Assignment::new(participants(control, class, rule), usize::from(rule.copies));
    assignment.apply_moves(|author| control.moved_to(class, author));
    assignment
}

impl Node {
    /// Computes the holders from the control records.
    pub(crate) fn assign_holders(&mut self) {
        let place = |(class, rule): (Class, PlacementRule)| {
            let assignment = assignment(&self.control, class, rule);
            (class, PlacedClass { rule, assignment, silent: self.silent_members(rule) })
        };
        self.placed.classes = self.control.placement_rules().map(place).collect();
        // A new member or holder would otherwise wait for bodies that have expired here.
        self.retiring.end_pause();
        self.report_placement();
    }

    /// Gives members that have fallen silent their stand-ins, and ends those of members that are back.
    pub(crate) fn check_silence(&mut self) {
        let now = self.clock.elapsed();
        if self.placed.classes.is_empty() || now < self.placed.check_at {
            return;
        }
        self.placed.check_at = now.plus_millis(CHECK_EVERY_MS);
        let mut classes = std::mem::take(&mut self.placed.classes);
        let mut has_changed = false;
        for placed in classes.values_mut() {
            let silent = self.silent_members(placed.rule);
            has_changed |= silent != placed.silent;
            placed.silent = silent;
        }
        self.placed.classes = classes;
        if has_changed {
            self.report_placement();
        }
    }

    fn silent_members(&self, rule: PlacementRule) -> BTreeSet<NodeId> {
        let now = self.clock.elapsed().millis();
        let silence = |member: &NodeId| now.saturating_sub(self.gossip.last_heard(member).unwrap_or(0));
        let others = self.control.full_members().filter(|member| **member != self.log().node);
        others.filter(|member| silence(member) > u64::from(rule.restore_after_ms)).copied().collect()
    }

    fn report_placement(&mut self) {
        let classes = self.placed.classes.iter();
        let placement = Placement(classes.map(|(class, it)| (*class, it.assignment.holders(&it.silent))).collect());
        if !placement.0.is_empty() || !self.gossip.placement().0.is_empty() {
            // A restricted member could otherwise put off every handover, by changing its declaration.
            if !self.control.has_roles() || placement != **self.gossip.placement() {
                self.placed.settled_at = self.clock.elapsed().plus_millis(self.config.handover_delay_ms);
            }
            self.queue_gossip(Event::Placement(Arc::new(placement)));
        }
    }

    /// Returns the holders of an author's bodies, or none if the class is kept everywhere.
    pub(crate) fn holders(&self, author: &NodeId, class: Class) -> &[NodeId] {
        let holders = self.gossip.placement().0.get(&class).and_then(|holders| holders.of.get(author));
        holders.map_or(&[], Vec::as_slice)
    }

    fn is_silent(&self, member: &NodeId, class: Class) -> bool {
        self.placed.classes.get(&class).is_some_and(|placed| placed.silent.contains(member))
    }

    /// Returns the holders of an author's bodies, each with what it lacks by its last report. Bodies that are marked as
    /// expired, are in cold storage or whose loss is accepted need no holder.
    pub fn holder_states(&self, author: &NodeId, class: Class) -> Vec<HolderState> {
        let state = |holder: &NodeId| {
            let logs = self.holdings.logs_of(author);
            let lacks = logs.filter_map(|log| Some((*log, self.lacked_by(holder, log, class)?))).collect();
            HolderState { node: *holder, is_silent: self.is_silent(holder, class), lacks }
        };
        self.holders(author, class).iter().map(state).collect()
    }

    fn lacked_by(&self, holder: &NodeId, log: &LogId, class: Class) -> Option<Lack> {
        let (floor, settled) = match *holder == self.log().node {
            true => (self.holdings.floor(log, class), self.gossip.settled_here(log, class)),
            false => (self.gossip.dropped_below(holder, log, class), self.gossip.settled_with(holder, log, class)),
        };
        // Nodes apply the same age rule at different moments.
        let policy = self.control.storage_policy(holder);
        let has_aged_floor = policy.is_some_and(|it| it.max_age_ms.contains_key(&class) && !it.frees_disk.has(class));
        let live = if has_aged_floor { floor } else { 0 }..self.counted_blocks(log);
        let mut seqs = ranges::subtract(&ranges::normalise(vec![live]), &self.held_by(holder, log, class));
        for needless in
            [&self.expired(log, class)[..], &self.control.archived(log, class), self.control.lost(log, class)]
        {
            seqs = ranges::subtract(&seqs, needless);
        }
        if seqs.is_empty() {
            return None;
        }
        let mut unheld = seqs.clone();
        for member in self.control.active_members() {
            unheld = ranges::subtract(&unheld, &self.held_by(member, log, class));
            if unheld.is_empty() {
                break;
            }
        }
        Some(Lack { seqs, unheld, settled })
    }

    fn held_by(&self, member: &NodeId, log: &LogId, class: Class) -> Ranges {
        if *member == self.log().node { self.held(log, class) } else { self.gossip.bodies_with(member, log, class) }
    }

    /// Returns the seqs at which the body of a class is durable here, if the block has one.
    pub fn held(&self, log: &LogId, class: Class) -> Ranges {
        ranges::clip(&self.holdings.held(log, class), 0..self.counted_blocks(log))
    }

    fn counted_blocks(&self, log: &LogId) -> u64 {
        let is_adopted = self.control.log_cluster(log) == self.holdings.cluster(log);
        if is_adopted { self.holdings.blocks(log).min(self.bound(log).blocks()) } else { 0 }
    }
}
