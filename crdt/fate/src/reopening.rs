//! Chooses the deleted bodies that a node should fetch again.
//!
//! Those are the ones that went early, and those that a rule deleted but that the present one would keep, as after an age
//! was raised. Without the latter, the node would count as a copy that it is not, and an edge node would wait for ever for
//! it to confirm them.

use std::ops::Range;

use vigil_crdt::control::Control;
use vigil_crdt::{Dropped, LogStore};
use vigil_model::ranges::{self, Ranges};
use vigil_model::{BlockRef, Class, ClassSet, LogId, Timestamp};
use vigil_node::{BodyRanges, Node};

use crate::ageing::Ageing;
use crate::bodies::BodyInfo;
use crate::rules::Rules;

/// Headers of one log that are read at a time. The next call goes on where the reopened bodies begin.
const HEADERS_MAX: usize = 4_096;
/// After this many old bodies in a row, the earlier ones are taken to be old too.
const OLD_BODIES_MAX: usize = 64;

/// What a node knows about its deletions at one moment.
pub struct Reopening<'a> {
    pub store: &'a dyn LogStore,
    pub control: &'a Control,
    /// The configured ones. During their grace period no age is in force, but that is no reason to fetch everything.
    pub rules: &'a Rules,
    pub now: Timestamp,
}

impl Reopening<'_> {
    /// Returns what a rule has deleted only here, of the logs whose latest deleted event would now be kept.
    pub fn candidates(&self) -> Vec<BodyRanges> {
        // An ambiguous age counts as none.
        if !self.rules.ambiguous.is_empty() {
            return Vec::new();
        }
        let candidate = |(log, class, dropped): (LogId, Class, Dropped)| {
            let has_size = self.rules.classes.get(&class).is_some_and(|rule| rule.size.is_some());
            // Findings and audit events would take effect a second time.
            if has_size || ClassSet::ALWAYS.has(class) || dropped.last < self.kept_from(class) {
                return None;
            }
            let needless = ranges::union(&self.control.expired(&log, class), &self.control.archived(&log, class));
            let seqs = ranges::subtract(&dropped.by_rule(), &needless);
            (!seqs.is_empty()).then_some(BodyRanges { log, class, seqs })
        };
        self.dropped().filter_map(candidate).collect()
    }

    /// Returns the bodies to fetch again, given the candidates that are [available].
    pub fn choose(&self, available: &[BodyRanges]) -> Vec<BodyRanges> {
        let chosen = |(log, class, dropped): (LogId, Class, Dropped)| {
            let available = available.iter().find(|bodies| (bodies.log, bodies.class) == (log, class));
            let young = available.map(|bodies| self.young(bodies)).unwrap_or_default();
            // The early ones always go along, since what a reopening leaves out counts as deleted by a rule.
            let seqs = ranges::union(&dropped.early(), &young);
            (!seqs.is_empty()).then_some(BodyRanges { log, class, seqs })
        };
        self.dropped().filter_map(chosen).collect()
    }

    fn dropped(&self) -> impl Iterator<Item = (LogId, Class, Dropped)> {
        let dropped = self.store.dropped().into_iter();
        dropped.filter_map(|(number, class, dropped)| Some((self.store.log_id(number)?, class, dropped)))
    }

    fn kept_from(&self, class: Class) -> Timestamp {
        self.rules.classes.get(&class).and_then(|rule| rule.age).map_or(Timestamp::MIN, |age| self.now.minus(age))
    }

    /// Returns the latest of these bodies that neither this node's rule nor their author's has expired. Each comes with the
    /// empty blocks before it, because an edge node needs those confirmed too.
    fn young(&self, BodyRanges { log, class, seqs }: &BodyRanges) -> Ranges {
        let Some(number) = self.store.log_number(log) else { return Ranges::new() };
        let ageing = Ageing::of(self.control, &log.node, *class, self.now);
        let mut young: Vec<Range<u64>> = Vec::new();
        let mut old_bodies = 0;
        for (read, seq) in seqs.iter().rev().flat_map(|range| range.clone().rev()).enumerate() {
            let Ok(Some(signed)) = self.store.header(BlockRef { log: number, seq }) else { break };
            let body = BodyInfo::of(&signed.header, *class);
            if let Some(next) = young.last_mut().filter(|next| body.is_none() && next.start == seq + 1) {
                next.start = seq;
                continue;
            }
            if read >= HEADERS_MAX || old_bodies == OLD_BODIES_MAX {
                break;
            }
            let Some(body) = body else { continue };
            if body.aged_from() >= self.kept_from(*class) && !ageing.is_past_age(&signed.header) {
                young.push(seq..seq + 1);
                old_bodies = 0;
            } else {
                old_bodies += 1;
            }
        }
        ranges::normalise(young)
    }
}

/// Returns the candidates that the node would fetch, each cut to what another member has reported holding. Members report
/// that only on request, so the caller should have their logs confirmed.
pub fn available(node: &Node, mut candidates: Vec<BodyRanges>) -> Vec<BodyRanges> {
    candidates.retain(|bodies| node.wants_back(&bodies.log, bodies.class));
    for BodyRanges { log, class, seqs } in &mut candidates {
        let held = node.control().active_members().flat_map(|member| node.gossip().bodies_with(member, log, *class));
        *seqs = ranges::common(seqs, &ranges::normalise(held.collect()));
    }
    candidates
}
