//! Judges the bodies that this node has deleted.
//!
//! Their seqs are split until the same facts hold for all bodies of a part. [`Judge::fate`] then decides from the facts.

use std::collections::BTreeSet;
use std::ops::Range;

use vigil_crdt::Dropped;
use vigil_crdt::control::StoragePolicy;
use vigil_model::ranges::{self, Ranges};
use vigil_model::{Class, LogId, NodeId, Timestamp};

use super::{Deleted, Fate, Portion, Replica};
use crate::bodies::may_list_body;
use crate::memory::Deletions;

/// The longest part whose headers are read to see whether it has a body at all.
const EMPTY_BLOCKS_MAX: u64 = 256;

/// Why a body was deleted here.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Cause {
    /// A rule chose it, and the guards that are in force now did not protect it.
    Rule,
    /// A rule chose it, or cold storage has it, but not all of those guards were asked.
    Unchecked,
    /// The disk was nearly full, or other members keep it. No guard was asked.
    Early,
}

/// What the other members have said about a body.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Answers {
    None,
    Unheld,
    /// None holds it, and one has deleted it by a rule.
    DeletedByRule,
}

/// What holds for all bodies of a part.
#[derive(Clone, Copy)]
struct Facts {
    cause: Cause,
    /// Whether their author has said that they have expired.
    is_marked: bool,
    answers: Answers,
    /// None of them ages from a later time.
    aged_from: Timestamp,
    /// Whether an active hold covers some of their times.
    is_under_hold: bool,
}

struct Part {
    seqs: Ranges,
    facts: Facts,
}

/// Changes the facts for these seqs, and splits the parts that have others too.
fn split(parts: &mut Vec<Part>, seqs: &[Range<u64>], change: impl Fn(&mut Facts)) {
    if seqs.is_empty() {
        return;
    }
    for Part { seqs: whole, facts } in std::mem::take(parts) {
        let mut changed = facts;
        change(&mut changed);
        parts.push(Part { seqs: ranges::common(&whole, seqs), facts: changed });
        parts.push(Part { seqs: ranges::subtract(&whole, seqs), facts });
    }
    parts.retain(|part| !part.seqs.is_empty());
}

/// Decides about one class of a log.
struct Judge<'a> {
    replica: Replica<'a>,
    log: LogId,
    class: Class,
    dropped: &'a Dropped,
}

impl Replica<'_> {
    /// Returns the fate of all that this node has deleted of a log's class.
    pub fn fates_of_deleted(&self, log: LogId, class: Class, dropped: &Dropped) -> Vec<Portion> {
        let judge = Judge { replica: *self, log, class, dropped };
        let accepted = self.control.lost(&log, class);
        let mut portions = Vec::new();
        let mut add = |seqs: Ranges, fate, holders: &[NodeId], awaits_answers| {
            if !seqs.is_empty() {
                let deleted = Deleted { dropped: dropped.clone(), holders: holders.to_vec(), awaits_answers };
                portions.push(Portion { log, seqs, fate, deleted: Some(deleted) });
            }
        };
        let (cold, settled, parts) = judge.parts();
        add(cold, Fate::Cold, &[], false);
        add(settled, Fate::Expired, &[], false);
        for Part { mut seqs, facts } in parts {
            let mut holders = judge.holders(&facts);
            let gone = judge.deleted_by_all(&holders, &seqs, &facts);
            if gone == seqs {
                holders.clear();
            } else if judge.fate(&facts, &[]) == Fate::Expired {
                // Otherwise the holders are asked about the whole part, since they know better what has expired.
                seqs = ranges::subtract(&seqs, &gone);
                add(gone, Fate::Expired, &[], false);
            }
            match judge.fate(&facts, &holders) {
                Fate::Expired => add(seqs, Fate::Expired, &[], false),
                Fate::Lost if judge.has_no_body(&seqs) => add(seqs, Fate::Expired, &[], false),
                fate => {
                    let once_answered = judge.fate(&Facts { answers: Answers::DeletedByRule, ..facts }, &[]);
                    add(ranges::common(&seqs, accepted), Fate::AcceptedLoss, &holders, false);
                    add(ranges::subtract(&seqs, accepted), fate, &holders, once_answered == Fate::Expired);
                }
            }
        }
        portions
    }

    /// Returns the members whose rules may let them hold some of what this node has deleted of a log's class.
    pub(super) fn holders_by_rules(&self, log: LogId, class: Class, dropped: &Dropped) -> BTreeSet<NodeId> {
        let judge = Judge { replica: *self, log, class, dropped };
        let (.., parts) = judge.parts();
        parts.iter().flat_map(|part| judge.holders(&part.facts)).collect()
    }
}

impl Judge<'_> {
    /// Returns the seqs that are in cold storage, those that no member keeps, and the parts of the rest.
    fn parts(&self) -> (Ranges, Ranges, Vec<Part>) {
        let Judge { replica, log, class, dropped } = *self;
        let Replica { store, control, memory, .. } = replica;
        let number = store.log_number(&log);
        let cold = ranges::common(&dropped.ranges(), &replica.cold(log, class));
        let rest = ranges::subtract(&dropped.ranges(), &cold);
        // Blocks are waived only once every member's rules have deleted them.
        let waived = number.map(|number| store.pruned(number).waived()).unwrap_or_default();
        let settled = ranges::common(&rest, &ranges::union(&waived, control.recovered(&log, class)));
        let seqs = ranges::subtract(&rest, &settled);
        if seqs.is_empty() {
            return (cold, settled, Vec::new());
        }

        let marked = control.expired(&log, class);
        let is_under_hold = self.is_under_hold(dropped.time_spans());
        let facts = Facts {
            cause: Cause::Rule,
            is_marked: false,
            answers: Answers::None,
            aged_from: dropped.last,
            is_under_hold,
        };
        let mut parts = vec![Part { seqs, facts }];
        split(&mut parts, &marked, |facts| facts.is_marked = true);
        split(&mut parts, &memory.unchecked_seqs(control, log, class), |facts| facts.cause = Cause::Unchecked);
        split(&mut parts, &dropped.early(), |facts| facts.cause = Cause::Early);
        let unheld = memory.unheld_seqs(log, class);
        split(&mut parts, unheld, |facts| facts.answers = Answers::Unheld);
        let explained = ranges::common(unheld, &memory.deleted_by_any(log, class));
        split(&mut parts, &explained, |facts| facts.answers = Answers::DeletedByRule);

        // Old bodies would otherwise share the fate of the youngest that was deleted.
        if let Some(number) = number
            && self.is_past_age(dropped.first)
            && !self.is_past_age(dropped.last)
        {
            let unmarked = parts.iter().filter(|part| !part.facts.is_marked);
            let mut unmarked: Ranges = unmarked.flat_map(|part| part.seqs.clone()).collect();
            unmarked.sort_by_key(|seqs| seqs.start);
            let aged = memory.aged.among(store, (number, class), &unmarked, |time| self.is_past_age(time));
            let is_under_hold = self.is_under_hold([(dropped.first, aged.last)]);
            split(&mut parts, &aged.seqs, |facts| {
                *facts = Facts { aged_from: aged.aged_from, is_under_hold, ..*facts }
            });
        }
        (cold, settled, parts)
    }

    fn is_under_hold(&self, spans: impl IntoIterator<Item = (Timestamp, Timestamp)>) -> bool {
        let holds = self.replica.control.holds();
        spans.into_iter().any(|(first, last)| holds.active().any(|hold| hold.overlaps(self.class, first, last)))
    }

    /// Deleted ranges also span the blocks of other classes, and a split may leave only those in a part.
    fn has_no_body(&self, seqs: &[Range<u64>]) -> bool {
        let store = self.replica.store;
        let is_empty = |number| !may_list_body(store, number, self.class, seqs);
        ranges::count(seqs) <= EMPTY_BLOCKS_MAX && store.log_number(&self.log).is_some_and(is_empty)
    }

    /// Decides the fate of bodies that these members may hold.
    fn fate(&self, facts: &Facts, holders: &[NodeId]) -> Fate {
        if !holders.is_empty() {
            return Fate::Elsewhere;
        }
        if facts.cause != Cause::Early {
            return Fate::Expired;
        }
        if !facts.is_marked && !self.is_past_age(facts.aged_from) {
            return Fate::Lost;
        }
        let own_rules = self.replica.memory.policy.keep_rules;
        let may_be_guarded = if facts.is_marked {
            // Their author asked the holds and its own keep rules before it marked them.
            own_rules != 0 && own_rules != self.keep_rules_of(&self.log.node)
        } else {
            let mut members = self.replica.control.full_members();
            facts.is_under_hold || own_rules != 0 || members.any(|member| self.keep_rules_of(member) != 0)
        };
        let has_others = self.replica.control.active_members().any(|member| *member != self.replica.me);
        match facts.answers {
            _ if !may_be_guarded => Fate::Expired,
            Answers::DeletedByRule => Fate::Expired,
            // A member may have them still, although they have expired there.
            Answers::None if has_others => Fate::Elsewhere,
            Answers::None | Answers::Unheld => Fate::Lost,
        }
    }

    /// Whether bodies that went early would have expired by now.
    fn is_past_age(&self, aged_from: Timestamp) -> bool {
        let Replica { control, memory, me, .. } = self.replica;
        if self.is_past_age_on(&me, aged_from) || self.is_past_age_on_author(aged_from) {
            return true;
        }
        // A node that leaves its bodies to others, and has no rule of its own, goes by theirs.
        let own = &memory.policy;
        if !(own.relies_on_copies || own.limits_peers) || own.max_age_ms.contains_key(&self.class) {
            return false;
        }
        let is_keeper = |member: &&NodeId| self.policy_of(member).is_none_or(|policy| !policy.relies_on_copies);
        let mut keepers = control.full_members().filter(|member| **member != me).filter(is_keeper).peekable();
        keepers.peek().is_some() && keepers.all(|keeper| self.is_past_age_on(keeper, aged_from))
    }

    fn is_past_age_on(&self, member: &NodeId, aged_from: Timestamp) -> bool {
        self.policy_of(member).is_some_and(|policy| policy.has_expired(self.class, aged_from, self.replica.now))
    }

    /// A removed or restricted author writes no marks, so its rule has no effect on others.
    fn is_past_age_on_author(&self, aged_from: Timestamp) -> bool {
        self.replica.control.is_full(&self.log.node) && self.is_past_age_on(&self.log.node, aged_from)
    }

    /// Returns the other members that may hold the bodies, and count their events as unexpired.
    fn holders(&self, facts: &Facts) -> Vec<NodeId> {
        let Replica { control, me, .. } = self.replica;
        control.active_members().copied().filter(|member| *member != me && self.may_hold(member, facts)).collect()
    }

    /// Returns those of the seqs that all of these members have deleted for good.
    fn deleted_by_all(&self, members: &[NodeId], seqs: &Ranges, facts: &Facts) -> Ranges {
        members.iter().fold(seqs.clone(), |seqs, member| {
            let deletions = self.deletions_of(member, facts);
            ranges::common(&seqs, &self.replica.memory.deleted_for_good(self.log, self.class, *member, deletions))
        })
    }

    /// A member without limits fetches again what its rules would keep; see [`crate::reopening`].
    fn deletions_of(&self, member: &NodeId, facts: &Facts) -> Deletions {
        let keeps_copies = self.policy_of(member).is_none_or(|policy| policy.keeps_copies(self.class));
        let has_expired = facts.is_marked || self.is_past_age_on(member, facts.aged_from);
        let may_want = !has_expired || self.may_protect(member, facts);
        if *member != self.log.node && keeps_copies && may_want { Deletions::Revocable } else { Deletions::Final }
    }

    /// An event has expired on a member once its author's rule or the member's own rule says so, even if the next
    /// retention pass there is yet to come.
    fn may_hold(&self, member: &NodeId, facts: &Facts) -> bool {
        let author = &self.log.node;
        let is_author = member == author;
        // The copies of a restricted member do not count.
        if !is_author && self.replica.control.is_restricted(member) {
            return false;
        }
        // Even the author of a mark may: it can learn of a hold after marking the bodies, and before deleting them.
        if self.may_protect(member, facts) {
            return true;
        }
        let will_be_marked = self.is_past_age_on_author(facts.aged_from) && !self.may_protect(author, facts);
        !(facts.is_marked || will_be_marked || self.is_past_age_on(member, facts.aged_from))
    }

    /// Whether a member may have a guard for the bodies that this node did not ask when it deleted them.
    fn may_protect(&self, member: &NodeId, facts: &Facts) -> bool {
        // Whether a guard applies shows only in whether the member has kept the bodies.
        if facts.answers != Answers::None {
            return false;
        }
        let keep_rules = self.keep_rules_of(member);
        if facts.cause == Cause::Rule {
            return keep_rules != 0 && keep_rules != self.replica.memory.policy.keep_rules;
        }
        keep_rules != 0 || facts.is_under_hold
    }

    fn policy_of(&self, member: &NodeId) -> Option<&StoragePolicy> {
        let Replica { control, memory, me, .. } = self.replica;
        if *member == me { Some(&memory.policy) } else { control.storage_policy(member) }
    }

    fn keep_rules_of(&self, member: &NodeId) -> u32 {
        self.policy_of(member).map_or(0, |policy| policy.keep_rules)
    }
}
