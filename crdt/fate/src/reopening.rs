//! Chooses the deleted bodies that a node should fetch again.
//!
//! Those are the ones that went early, and those that a rule deleted but that the present one would keep, as after an age
//! was raised. Without the latter, the node would count as a copy that it is not, and an edge node would wait for ever for
//! it to confirm them.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use vigil_crdt::control::Control;
use vigil_crdt::{Dropped, LogStore};
use vigil_model::ranges::{self, Ranges};
use vigil_model::{BlockRef, Class, ClassSet, LogId, Timestamp};
use vigil_node::{BodyRanges, Node};

use crate::bodies::BodyInfo;
use crate::rules::Rules;

/// Bodies of one log that are looked at at a time. The next call goes on from there.
const BODIES_MAX: usize = 4_096;

/// The deleted bodies that were found to be too old, so that their headers are read only once.
#[derive(Default)]
pub struct OldBodies(BTreeMap<(LogId, Class), Old>);

struct Old {
    seqs: Ranges,
    /// They were older than this. If a longer age or a clock moves the limit back, they must be read again.
    before: Timestamp,
}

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
            if has_size || ClassSet::ALWAYS.has(class) || dropped.last < self.kept_from(&log, class) {
                return None;
            }
            let needless = ranges::union(&self.control.expired(&log, class), &self.control.archived(&log, class));
            let seqs = ranges::subtract(&dropped.by_rule(), &needless);
            (!seqs.is_empty()).then_some(BodyRanges { log, class, seqs })
        };
        self.dropped().filter_map(candidate).collect()
    }

    /// Returns the bodies to fetch again, given the candidates that are [available].
    pub fn choose(&self, available: &[BodyRanges], old: &mut OldBodies) -> Vec<BodyRanges> {
        old.0.retain(|key, _| available.iter().any(|bodies| (bodies.log, bodies.class) == *key));
        let chosen = |(log, class, dropped): (LogId, Class, Dropped)| {
            let available = available.iter().find(|bodies| (bodies.log, bodies.class) == (log, class));
            let young = available.map(|bodies| self.young(bodies, old)).unwrap_or_default();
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

    /// Returns the time from which neither this node's age nor that of the author has expired the events of a log.
    fn kept_from(&self, log: &LogId, class: Class) -> Timestamp {
        let own = self.rules.classes.get(&class).and_then(|rule| rule.age);
        let everywhere = self.control.ageing_policy(&log.node, class).and_then(|it| it.max_age_ms.get(&class));
        let ages = own.into_iter().chain(everywhere.copied().map(Duration::from_millis));
        ages.min().map_or(Timestamp::MIN, |age| self.now.minus(age))
    }

    /// Returns the latest of these bodies that have not expired. Each comes with the empty blocks before it, because an
    /// edge node needs those confirmed too.
    fn young(&self, &BodyRanges { log, class, ref seqs }: &BodyRanges, known: &mut OldBodies) -> Ranges {
        let Some(number) = self.store.log_number(&log) else { return Ranges::new() };
        let kept_from = self.kept_from(&log, class);
        let known_old = known.0.remove(&(log, class)).filter(|old| old.before <= kept_from);
        let known_old = known_old.map(|old| old.seqs).unwrap_or_default();
        // Descending, each with the time from which its body ages.
        let mut spans: Vec<(Range<u64>, Timestamp)> = Vec::new();
        for seq in ranges::subtract(seqs, &known_old).into_iter().flatten().rev() {
            // No body can be verified without its header. A later call finds one that has been repaired.
            let Ok(header) = self.store.header(BlockRef { log: number, seq }) else { continue };
            // The earlier ones are pruned.
            let Some(signed) = header else { break };
            let is_full = spans.len() >= BODIES_MAX;
            match (BodyInfo::of(&signed.header, class), spans.last_mut()) {
                (None, Some((next, _))) if next.start == seq + 1 => next.start = seq,
                _ if is_full => break,
                (Some(body), _) => spans.push((seq..seq + 1, body.aged_from())),
                (None, _) => {}
            }
        }
        let (young, old): (Vec<_>, Vec<_>) = spans.into_iter().partition(|(_, aged_from)| *aged_from >= kept_from);
        let [young, old] = [young, old].map(|all| ranges::normalise(all.into_iter().map(|(seqs, _)| seqs).collect()));
        known.0.insert((log, class), Old { seqs: ranges::union(&known_old, &old), before: kept_from });
        young
    }
}

/// Returns the candidates that the node would fetch, each cut to what another member has reported holding. Members report
/// that only on request, so the caller should have their logs confirmed.
pub fn available(node: &Node, mut candidates: Vec<BodyRanges>) -> Vec<BodyRanges> {
    candidates.retain(|bodies| node.wants_back(&bodies.log, bodies.class));
    for BodyRanges { log, class, seqs } in &mut candidates {
        let held = node.control().active_members().flat_map(|member| node.gossip().confirmed_with(member, log, *class));
        *seqs = ranges::common(seqs, &ranges::normalise(held.collect()));
    }
    candidates
}
