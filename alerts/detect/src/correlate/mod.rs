//! Correlates the findings of all nodes into episodes, which are the same on every node that has the same findings.
//!
//! A [`Correlator`] accepts findings in any order, including duplicates, and reports new, changed and withdrawn
//! episodes. Its output depends only on the set of findings and the rules. `runs` defines when a correlation holds, and
//! `tally` how it counts.
//!
//! Towards the limit on findings held, a finding counts once per correlation that uses it. Slots of a full group that
//! an erasure frees are refilled only when the log is reread.

mod evidence;
mod group;
mod occurrence;
mod plan;
mod reported;
mod runs;
mod tally;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use vigil_model::limits::EPISODE_EVIDENCE_MAX;
use vigil_model::{Episode, EventId, NodeId, Timestamp};

use crate::limits::{CORRELATED_MAX, CORRELATION_AHEAD_MS, CORRELATION_LOOK_BACK_MS, EXAMPLES_MAX};
use crate::{Example, Finding, Provenance, Rule};
use group::{Group, Key};
use occurrence::Occurrence;
use plan::{Kind, Plan, Plans};

pub use plan::CorrelateError;
pub(crate) use plan::bounded;
pub use reported::Revision;

/// Step by which the horizon follows the clock.
const SWEEP_MS: i64 = 60_000;

/// Number of findings in memory above which the look-back is shortened.
const HELD_USUALLY: usize = CORRELATED_MAX / 4 * 3;

/// Builds episodes from findings.
pub struct Correlator {
    plans: Plans,
    refused: Vec<(String, CorrelateError)>,
    groups: BTreeMap<Key, Group>,
    /// Groups whose episodes may have changed.
    open: BTreeSet<Key>,
    /// Groups of late findings, with the time at which the last one arrived.
    late: BTreeMap<Key, Timestamp>,
    held: usize,
    /// Findings are evicted when more than this many are held.
    held_usually: usize,
    lost: u64,
    now: Timestamp,
    horizon: Timestamp,
}

impl Correlator {
    /// Creates an empty correlator. No finding counts as late before the first [`Correlator::settle`], so feed it the
    /// log's findings from [`Correlator::reads_from`] on before that call. Do the same when the rules change.
    pub fn new(rules: &[Rule]) -> Correlator {
        let (plans, refused) = Plans::new(rules);
        Correlator {
            plans,
            refused,
            groups: BTreeMap::new(),
            open: BTreeSet::new(),
            late: BTreeMap::new(),
            held: 0,
            held_usually: HELD_USUALLY,
            lost: 0,
            now: Timestamp::MAX,
            horizon: Timestamp::MIN,
        }
    }

    /// Returns the event time from which findings must be replayed at startup, so that ongoing episodes stay the same.
    pub fn reads_from(&self, now: Timestamp) -> Timestamp {
        let needs = self.plans.plans.iter().map(|plan| match &plan.kind {
            Kind::Aligned(stretch) => *stretch,
            Kind::Sliding(sliding) => sliding.held(),
        });
        let longest = needs.max().unwrap_or(0);
        Timestamp(now.plus_millis(-CORRELATION_LOOK_BACK_MS).0.saturating_sub(longest))
    }

    /// Returns the ids of the rejected correlations, each with its error.
    pub fn refused(&self) -> &[(String, CorrelateError)] {
        &self.refused
    }

    /// Returns the number of findings in memory.
    pub fn held(&self) -> usize {
        self.held
    }

    /// Returns the number of findings dropped because the memory limit was reached.
    pub fn lost(&self) -> u64 {
        self.lost
    }

    /// Adds a finding. The caller must skip findings of events that it knows to be erased.
    pub fn add(&mut self, finding: &Finding) {
        let late = finding.time < self.horizon || finding.time > self.now.plus_millis(CORRELATION_AHEAD_MS);
        let onward = self.plans.onward(finding);
        let onward = (!onward.is_empty()).then(|| Arc::from(onward));
        let feeds: Vec<_> = self.plans.feeds(finding).collect();
        for (feed, facts) in feeds {
            let occurrence = Occurrence {
                time: finding.time,
                event: finding.event,
                host: finding.host,
                delay_s: finding.delay_s,
                origin: 0,
                rules: 1 << feed.place,
                counts: true,
                measure: facts.measure,
                onward: onward.clone(),
            };
            self.put(Key { plan: feed.plan, late, group: facts.group }, occurrence);
        }
    }

    /// Returns the first event of each node in an episode, also beyond its list of evidence; `None` if it is not held.
    pub fn first_events(&self, revision: &Revision) -> Option<BTreeMap<NodeId, EventId>> {
        let mut first = BTreeMap::new();
        for occurrence in self.occurrences_of(revision)? {
            first.entry(occurrence.event.log.node).or_insert(occurrence.event);
        }
        Some(first)
    }

    /// Returns where and when the events of an episode came in; `None` if it is not held.
    pub fn provenance(&self, revision: &Revision) -> Option<Provenance> {
        let occurrences = self.occurrences_of(revision)?;
        let mut latest = BTreeMap::new();
        for Occurrence { host, event, .. } in occurrences.iter().rev() {
            latest.entry((*host, event.log.node)).or_insert(Example { host: *host, event: *event });
            if latest.len() > EXAMPLES_MAX {
                break;
            }
        }
        // A late event may complete a correlation whose last one was punctual.
        let recent = occurrences.iter().rev().take(EPISODE_EVIDENCE_MAX);
        Some(Provenance {
            examples: latest.into_values().collect(),
            arrivals: recent.filter_map(Occurrence::arrival).collect(),
            ..Provenance::default()
        })
    }

    fn occurrences_of(&self, Revision { episode, late, .. }: &Revision) -> Option<&[Occurrence]> {
        let plan = self.plans.position(&episode.rule)?;
        Some(self.groups.get(&Key { plan, late: *late, group: episode.group })?.during(episode))
    }

    /// Returns whether there is room for a finding of a restricted member, and counts it as lost otherwise. The last
    /// tenth is kept for the full members.
    pub fn admits_restricted(&mut self) -> bool {
        let has_room = self.held < CORRELATED_MAX / 10 * 9;
        self.lost += u64::from(!has_room);
        has_room
    }

    /// Adds a finding that is read back from the log at `now`. A log may hold more findings than fit in memory; from then
    /// on they are settled as their time advances, and the revisions are returned.
    pub fn replay(&mut self, finding: &Finding, now: Timestamp) -> Vec<Revision> {
        let time = finding.time.min(now);
        let is_due = self.held > self.held_usually || time > self.now.plus_millis(CORRELATION_AHEAD_MS / 2);
        let revisions = if is_due { self.settle(time) } else { Vec::new() };
        self.add(finding);
        revisions
    }

    fn put(&mut self, key: Key, occurrence: Occurrence) {
        if self.held >= CORRELATED_MAX {
            self.lost += 1;
            return;
        }
        self.groups.entry(key).or_default().add(occurrence);
        self.held += 1;
        self.open.insert(key);
        if key.late {
            self.late.insert(key, self.now);
        }
    }

    /// Removes the findings of these erased events. Episodes that ended before the look-back are not reported again.
    pub fn remove(&mut self, events: &BTreeSet<EventId>) {
        let Correlator { groups, open, held, .. } = self;
        for (key, group) in groups {
            let before = group.len();
            if group.remove(|occurrence| events.contains(&occurrence.event)) {
                open.insert(*key);
            }
            *held -= before - group.len();
        }
    }

    /// Returns the episodes that are new, changed or withdrawn since the last call, and evicts what is too old at
    /// `now`.
    ///
    /// The cost is proportional to the full size of every group that received findings, so call it once per batch.
    pub fn settle(&mut self, now: Timestamp) -> Vec<Revision> {
        let mut revisions = Vec::new();
        while let Some(key) = self.open.pop_first() {
            revisions.extend(self.settle_group(key));
        }
        self.now = now;
        let horizon = now.plus_millis(-CORRELATION_LOOK_BACK_MS);
        if horizon >= self.horizon.plus_millis(SWEEP_MS) {
            self.horizon = horizon;
            self.sweep();
        }
        if self.held > self.held_usually {
            self.make_room();
        }
        revisions
    }

    fn settle_group(&mut self, key: Key) -> Vec<Revision> {
        let plan = &self.plans.plans[key.plan];
        let Some(group) = self.groups.get_mut(&key) else { return Vec::new() };
        let before = group.len();
        let settled = group.settle(plan, &key, cutoff(plan, &key, self.horizon));
        self.held -= before - group.len();
        if group.len() == 0 {
            self.groups.remove(&key);
        }
        self.take(key, &settled.taken);
        self.hand_on(key, settled.given);
        settled.revisions
    }

    /// Passes the events that triggered an inner correlation to the outer ones, as if a rule had found them.
    fn hand_on(&mut self, from: Key, given: Vec<Occurrence>) {
        for occurrence in given {
            for onward in occurrence.onward().iter().filter(|onward| onward.from == from.plan) {
                let rules = 1 << onward.place;
                let measure = onward.facts.measure;
                let key = Key { plan: onward.plan, late: from.late, group: onward.facts.group };
                self.put(key, Occurrence { rules, measure, ..occurrence.clone() });
            }
        }
    }

    /// Retracts occurrences that were passed to outer correlations.
    fn take(&mut self, from: Key, taken: &[Occurrence]) {
        let mut by_group: BTreeMap<Key, BTreeSet<(Timestamp, &EventId, u64)>> = BTreeMap::new();
        for occurrence in taken {
            for onward in occurrence.onward().iter().filter(|onward| onward.from == from.plan) {
                let key = Key { plan: onward.plan, late: from.late, group: onward.facts.group };
                by_group.entry(key).or_default().insert(occurrence.key());
            }
        }
        for (key, gone) in by_group {
            let Some(group) = self.groups.get_mut(&key) else { continue };
            let before = group.len();
            group.remove(|occurrence| gone.contains(&occurrence.key()));
            self.held -= before - group.len();
            self.open.insert(key);
        }
    }

    /// Evicts findings that can no longer affect any episode.
    fn sweep(&mut self) {
        let expired = self.now.plus_millis(-CORRELATION_LOOK_BACK_MS);
        self.late.retain(|_, last| *last >= expired);
        self.forget(|plan, cutoff| match &plan.kind {
            Kind::Aligned(_) => cutoff,
            Kind::Sliding(sliding) => Timestamp(cutoff.0.saturating_sub(sliding.held())),
        });
    }

    /// Shortens the look-back until half of the capacity is free, as far as the correlations' spans allow.
    fn make_room(&mut self) {
        self.late.clear();
        self.forget(|_, cutoff| cutoff);
        let mut times: Vec<Timestamp> = self.groups.values().flat_map(Group::times).collect();
        if let Some(excess) = times.len().checked_sub(CORRELATED_MAX / 2).filter(|excess| *excess > 0) {
            let (_, oldest, _) = times.select_nth_unstable(excess - 1);
            self.horizon = self.horizon.max((*oldest).min(self.now));
            self.forget(|_, cutoff| cutoff);
        }
        // If the spans alone need more than that, postpone the next attempt.
        self.held_usually = HELD_USUALLY.max(self.held + CORRELATED_MAX / 8);
    }

    /// Drops finished episodes and everything before `end`, which is computed from the plan and its finality cutoff.
    fn forget(&mut self, end: impl Fn(&Plan, Timestamp) -> Timestamp) {
        let Correlator { plans, groups, late, held, horizon, .. } = self;
        groups.retain(|key, group| {
            let before = group.len();
            let plan = &plans.plans[key.plan];
            let cutoff = cutoff(plan, key, *horizon);
            let stays = if key.late {
                late.contains_key(key)
            } else {
                group.forget(plan, cutoff, end(plan, cutoff));
                group.len() > 0
            };
            *held -= before - if stays { group.len() } else { 0 };
            stays
        });
    }

    /// Returns all episodes that findings can still change, except late ones, ordered by rule, group and time.
    pub fn episodes(&self) -> impl Iterator<Item = &Episode> {
        let groups = self.groups.iter().filter(|(key, _)| !key.late);
        groups.flat_map(|(_, group)| group.episodes())
    }
}

/// Returns the finality cutoff of a plan: episodes that end before it cannot be changed by any finding that is not late.
fn cutoff(plan: &Plan, key: &Key, horizon: Timestamp) -> Timestamp {
    match &plan.kind {
        _ if key.late => Timestamp::MIN,
        Kind::Aligned(stretch) => Timestamp(horizon.0.div_euclid(*stretch).saturating_mul(*stretch)),
        Kind::Sliding(sliding) => Timestamp(horizon.0.saturating_sub(sliding.span)),
    }
}

#[cfg(test)]
mod tests;
