//! Finds out from the members' answers which bodies none of them holds, and what follows from that.
//!
//! What gossip knows is too coarse for that: a member reports only a few of its gaps.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use vigil_crdt::control::Control;
use vigil_crdt::{Dropped, LogStore, StoreError};
use vigil_model::ranges::{self, Ranges};
use vigil_model::{BlockRef, Class, ClassSet, LogId, NodeId, Timestamp};
use vigil_node::{BodyRanges, RetireWhy};
use vigil_query::TimeRange;

use crate::ageing::Ageing;
use crate::fates::{Fate, Replica};

/// Headers of one class of a log that one search for expired bodies reads.
const HEADERS_MAX: usize = 64 * 1024;
/// The classes whose bodies can expire or be lost.
const WITH_EVENTS: ClassSet = ClassSet::ALL.without(ClassSet::one(Class::Control));

/// What one member says about some bodies. Members exchange it in this form.
#[derive(Default, Serialize, Deserialize)]
pub struct Holding {
    /// The asked seqs at which the member holds the body, if there is one.
    held: Ranges,
    deleted_by_rule: Ranges,
}

impl Holding {
    /// Answers from a store. The seqs are untrusted.
    pub fn of(store: &dyn LogStore, BodyRanges { log, class, seqs }: BodyRanges) -> Holding {
        let Some(head) = store.log_head(&log) else { return Holding::default() };
        let stored = ranges::clip(&ranges::normalise(seqs), 0..head.seq + 1);
        Holding {
            held: ranges::subtract(&stored, &head.absent_seqs(class)),
            deleted_by_rule: head.dropped.get(&class).map_or_else(Vec::new, Dropped::by_rule),
        }
    }
}

/// Bodies that none of the members which have answered holds.
pub struct Unheld {
    pub seqs: Ranges,
    /// Those among them that no member has deleted by a rule.
    pub unexplained: Ranges,
    /// All that each member has deleted by a rule.
    pub(crate) deleted_by: BTreeMap<NodeId, Ranges>,
}

impl Unheld {
    /// Starts before the first answer.
    pub fn among(seqs: Ranges) -> Unheld {
        Unheld { unexplained: seqs.clone(), seqs, deleted_by: BTreeMap::new() }
    }

    pub fn add(&mut self, member: NodeId, answer: Holding) {
        let held = ranges::normalise(answer.held);
        let deleted = ranges::normalise(answer.deleted_by_rule);
        self.seqs = ranges::subtract(&self.seqs, &held);
        self.unexplained = ranges::subtract(&self.unexplained, &ranges::union(&held, &deleted));
        self.deleted_by.insert(member, deleted);
    }

    fn explained(&self) -> Ranges {
        ranges::subtract(&self.seqs, &self.unexplained)
    }
}

/// Returns the other members whose copies of a log count, the author first.
pub fn members_to_ask(control: &Control, me: NodeId, log: &LogId) -> Vec<NodeId> {
    let counts = |member: &NodeId| *member != me && (*member == log.node || control.is_full(member));
    let mut members: Vec<NodeId> = control.active_members().copied().filter(counts).collect();
    members.sort_by_key(|member| *member != log.node);
    members
}

/// The unexpired events in some bodies.
#[derive(Clone, Copy)]
pub struct Tally {
    pub events: u64,
    pub oldest: Timestamp,
    pub newest: Timestamp,
}

impl Tally {
    pub const NONE: Tally = Tally { events: 0, oldest: Timestamp::MAX, newest: Timestamp::MIN };

    pub fn add(&mut self, other: Tally) {
        self.events += other.events;
        self.oldest = self.oldest.min(other.oldest);
        self.newest = self.newest.max(other.newest);
    }
}

impl Replica<'_> {
    /// Returns the missing bodies that may be gone everywhere. `fetched` gives the classes that this node fetches of an
    /// author.
    ///
    /// Retention leaves a missing body alone if a guard might protect it, until its author's mark arrives. That may take
    /// hours, and a removed or restricted author writes none. A restored node may be the author itself.
    pub fn awaited(&self, fetched: impl Fn(&NodeId) -> ClassSet) -> Vec<BodyRanges> {
        // Its copies do not count, and it may not ask about all logs.
        if !self.control.is_full(&self.me) {
            return Vec::new();
        }
        let mut awaited = Vec::new();
        for head in self.store.log_heads() {
            let log = head.log;
            for class in fetched(&log.node).common(WITH_EVENTS).iter() {
                let missing = &head.missing[usize::from(class.number())];
                let seqs = ranges::subtract(missing, &self.control.archived(&log, class));
                if !seqs.is_empty() {
                    awaited.push(BodyRanges { log, class, seqs });
                }
            }
        }
        awaited
    }

    /// Returns those of the awaited bodies that this node should stop waiting for. It reads headers.
    pub fn to_give_up(&self, log: LogId, class: Class, unheld: &Unheld) -> Ranges {
        // A size limit leaves no mark, and gossip may report only some of the gaps that it has left.
        let by_author = unheld.deleted_by.get(&log.node).map(|deleted| ranges::common(&unheld.seqs, deleted));
        let expired = self.past_their_age(&self.hopeless(log, class, unheld));
        ranges::union(&expired, &by_author.unwrap_or_default())
    }

    /// Returns those that may be given up once they are past their age. One that may have been protected must have been
    /// deleted by a rule on some member; otherwise it counts as lost.
    fn hopeless(&self, log: LogId, class: Class, unheld: &Unheld) -> BodyRanges {
        let own_rules = self.memory.policy.keep_rules;
        let has_own_rules = |member| self.control.storage_policy(member).is_some_and(|it| it.keep_rules == own_rules);
        let seqs = if log.node == self.me && own_rules != 0 && !self.control.full_members().all(has_own_rules) {
            // This node would go on to mark them, although nobody may have asked its keep rules.
            Ranges::new()
        } else if Ageing::of(self.control, &log.node, class, self.now).may_be_protected() {
            unheld.explained()
        } else {
            unheld.seqs.clone()
        };
        BodyRanges { log, class, seqs }
    }

    /// Returns the reason with which such bodies are given up. Only a retention pass, which asks the holds and distrusts
    /// the clock, may have this node's own bodies marked.
    pub fn why_given_up(&self, log: &LogId) -> RetireWhy {
        if log.node == self.me { RetireWhy::Size } else { RetireWhy::Age }
    }

    /// Returns the seqs of those bodies that are past their age, by their headers. One whose header is damaged is not.
    fn past_their_age(&self, BodyRanges { log, class, seqs }: &BodyRanges) -> Ranges {
        let Some(number) = self.store.log_number(log) else { return Ranges::new() };
        let ageing = Ageing::of(self.control, &log.node, *class, self.now);
        let mut expired: Ranges = Vec::new();
        if !ageing.has_rule() {
            return expired;
        }
        for seq in ranges::subtract(seqs, &self.store.pruned(number).ranges()).into_iter().flatten().take(HEADERS_MAX) {
            let Ok(Some(signed)) = self.store.header(BlockRef { log: number, seq }) else { continue };
            let is_past_age = ageing.is_past_age(&signed.header);
            let has_body = signed.header.body(*class).is_some();
            match expired.last_mut() {
                Some(last) if last.end == seq && (is_past_age || !has_body) => last.end = seq + 1,
                _ if is_past_age => expired.push(seq..seq + 1),
                _ => {}
            }
        }
        expired
    }

    /// Returns the absent bodies that are lost unless a member holds them.
    pub fn unaccounted_for(&self) -> Vec<BodyRanges> {
        let mut all = Vec::new();
        for class in WITH_EVENTS.iter() {
            let fates = self.fates(class, &TimeRange::ALL);
            let absent: Vec<(LogId, Ranges)> = fates.with(&[Fate::Elsewhere, Fate::Lost]).collect();
            for of_log in absent.chunk_by(|(one, _), (other, _)| one == other) {
                let log = of_log[0].0;
                let seqs = ranges::normalise(of_log.iter().flat_map(|(_, seqs)| seqs.clone()).collect());
                let seqs = ranges::clip(&seqs, 0..self.control.bound(&log).unwrap_or(u64::MAX));
                // A node that has left keeps the logs of its former cluster.
                if self.control.member(&log.node).is_some() && !seqs.is_empty() {
                    all.push(BodyRanges { log, class, seqs });
                }
            }
        }
        all
    }

    /// Counts the unexpired events of bodies from their headers. Those that a guard may have protected count.
    pub fn tally(&self, BodyRanges { log, class, seqs }: &BodyRanges) -> Result<Tally, StoreError> {
        let mut tally = Tally::NONE;
        let Some(number) = self.store.log_number(log) else { return Ok(tally) };
        let ageing = Ageing::of(self.control, &log.node, *class, self.now);
        let gone = ranges::union(&self.control.expired(log, *class), &self.store.pruned(number).ranges());
        for seq in ranges::subtract(seqs, &gone).into_iter().flatten() {
            let Some(signed) = self.store.header(BlockRef { log: number, seq })? else { continue };
            if let Some(body) = signed.header.body(*class)
                && !ageing.has_expired(&signed.header)
            {
                tally.add(Tally { events: u64::from(body.count), oldest: body.first, newest: body.last });
            }
        }
        Ok(tally)
    }
}
