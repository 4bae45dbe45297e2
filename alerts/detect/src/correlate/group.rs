//! The findings of one group under one rule, and their episodes. Only what a finding may have changed is recomputed.

use std::collections::BTreeSet;

use vigil_model::{Episode, GroupKey, Hash, Timestamp};

use super::evidence::Evidence;
use super::occurrence::{Occurrence, settle};
use super::plan::{Kind, Plan, Sliding};
use super::reported::{ReportedEpisode, Revision, revise};
use super::runs::{Run, moments, runs, windows};

/// Identifies a group within a plan. Inner correlations sort before those that depend on them.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct Key {
    pub(super) plan: usize,
    /// Whether the findings arrived outside the look-back.
    pub(super) late: bool,
    pub(super) group: GroupKey,
}

impl Key {
    /// Identifies the group through which an outer correlation sees an event. Never 0.
    fn origin(&self) -> u64 {
        let hash = Hash::of("vigil correlation origin v1", &[&self.group.0[..], &self.plan.to_le_bytes()].concat());
        u64::from_le_bytes(std::array::from_fn(|place| hash.0[place])) | 1
    }
}

/// The state of a group: a function of its set of occurrences, apart from its record of what was reported.
pub(super) struct Group {
    seen: Vec<Occurrence>,
    /// Length of the prefix of `seen` that is sorted and deduplicated.
    settled: usize,
    /// Earliest time of an occurrence added or removed since the last settle.
    touched: Timestamp,
    /// Aligned intervals that had more occurrences than are stored.
    full: BTreeSet<i64>,
    /// For a sliding correlation, the matching windows, in order.
    windows: Vec<Run>,
    reported: Vec<ReportedEpisode>,
    /// Occurrences passed to outer correlations, in order.
    given: Vec<Occurrence>,
}

/// The changes in a group.
pub(super) struct Settled {
    pub(super) revisions: Vec<Revision>,
    /// Occurrences retracted from outer correlations.
    pub(super) taken: Vec<Occurrence>,
    /// Occurrences newly passed to them.
    pub(super) given: Vec<Occurrence>,
}

impl Default for Group {
    fn default() -> Group {
        Group {
            seen: Vec::new(),
            settled: 0,
            touched: Timestamp::MAX,
            full: BTreeSet::new(),
            windows: Vec::new(),
            reported: Vec::new(),
            given: Vec::new(),
        }
    }
}

impl Group {
    pub(super) fn add(&mut self, occurrence: Occurrence) {
        self.touched = self.touched.min(occurrence.time);
        self.seen.push(occurrence);
    }

    pub(super) fn len(&self) -> usize {
        self.seen.len()
    }

    pub(super) fn times(&self) -> impl Iterator<Item = Timestamp> {
        self.seen.iter().map(|occurrence| occurrence.time)
    }

    pub(super) fn episodes(&self) -> impl Iterator<Item = &Episode> {
        self.reported.iter().map(|reported| &reported.episode)
    }

    /// Removes matching occurrences. Returns whether there were any.
    pub(super) fn remove(&mut self, goes: impl Fn(&Occurrence) -> bool) -> bool {
        let before = self.seen.len();
        let mut place = 0;
        let mut settled = self.settled;
        let touched = &mut self.touched;
        self.seen.retain(|occurrence| {
            let goes = goes(occurrence);
            if goes {
                *touched = occurrence.time.min(*touched);
                settled -= usize::from(place < self.settled);
            }
            place += 1;
            !goes
        });
        self.settled = settled;
        self.seen.len() < before
    }

    /// Recomputes the episodes that may have changed. Those that end before `cutoff` have been evicted and are not
    /// reported.
    pub(super) fn settle(&mut self, plan: &Plan, key: &Key, cutoff: Timestamp) -> Settled {
        settle(&mut self.seen, self.settled);
        self.keep_the_earliest(plan.stretch(), plan.stretch_max());
        self.settled = self.seen.len();
        let touched = std::mem::replace(&mut self.touched, Timestamp::MAX);
        let (from, runs) = match &plan.kind {
            Kind::Aligned(stretch) => self.aligned(*stretch, touched),
            Kind::Sliding(sliding) => self.sliding(sliding, touched),
        };
        let stable = self.reported.partition_point(|reported| reported.episode.to < from);
        let now = self.episodes_of(plan, key, &runs, from.max(cutoff));
        let revisions = revise(&mut self.reported, stable, now, key.late);
        let (taken, given) = self.hand_on(plan, key.origin(), cutoff);
        Settled { revisions, taken, given }
    }

    /// Keeps only the earliest `most` occurrences of each aligned interval, regardless of arrival order.
    fn keep_the_earliest(&mut self, stretch: i64, most: usize) {
        let own = |time: Timestamp| time.0.div_euclid(stretch);
        let first = self.seen.partition_point(|occurrence| own(occurrence.time) < own(self.touched));
        if self.seen.len() - first <= most {
            return;
        }
        let mut at = None;
        let mut held = 0;
        let touched = self.seen.split_off(first);
        self.seen.extend(touched.into_iter().filter(|occurrence| {
            let own = own(occurrence.time);
            held = if at == Some(own) { held + 1 } else { 1 };
            at = Some(own);
            if held > most {
                self.full.insert(own);
            }
            held <= most
        }));
    }

    /// Returns the time from which aligned intervals may have changed, and those intervals.
    fn aligned(&self, stretch: i64, touched: Timestamp) -> (Timestamp, Vec<Run>) {
        let begin = |time: Timestamp| time.0.div_euclid(stretch).saturating_mul(stretch);
        let from = begin(touched);
        let mut runs = Vec::new();
        let mut rest = &self.seen[self.seen.partition_point(|occurrence| occurrence.time.0 < from)..];
        while let Some(first) = rest.first() {
            let run = Run {
                from: Timestamp(begin(first.time)),
                to: Timestamp(begin(first.time).saturating_add(stretch - 1)),
            };
            rest = &rest[rest.partition_point(|occurrence| occurrence.time <= run.to)..];
            runs.push(run);
        }
        (Timestamp(from), runs)
    }

    /// Returns the time from which runs may have changed, and all runs. Windows that end before `touched` are
    /// unchanged.
    fn sliding(&mut self, sliding: &Sliding, touched: Timestamp) -> (Timestamp, Vec<Run>) {
        let from = Timestamp(touched.0.saturating_sub(sliding.span));
        self.windows.truncate(self.windows.partition_point(|window| window.from < from));
        self.windows.extend(windows(sliding, &self.seen, from));
        (from, runs(sliding, &self.windows))
    }

    /// Returns the occurrences during an episode, as of the last settle.
    pub(super) fn during(&self, episode: &Episode) -> &[Occurrence] {
        Run { from: episode.from, to: episode.to }.of(&self.seen[..self.settled])
    }

    /// Returns the episodes of the runs that do not end before `from`.
    fn episodes_of(&self, plan: &Plan, key: &Key, runs: &[Run], from: Timestamp) -> Vec<ReportedEpisode> {
        let seen = runs.iter().filter(|run| run.to >= from).map(|run| (run, run.of(&self.seen)));
        let found = seen.filter(|(_, seen)| seen.last().is_some_and(|last| last.time >= from));
        let reported = found.map(|(run, seen)| {
            let evidence = Evidence { plan, group: &key.group, seen };
            let stretches = run.from.0.div_euclid(plan.stretch())..=run.to.0.div_euclid(plan.stretch());
            let at_least = self.full.range(stretches).next().is_some();
            ReportedEpisode::new(evidence.episode(run.from, &self.reported), at_least)
        });
        reported.collect()
    }

    /// Computes the changes for outer correlations, which see the events at which this one held. Occurrences before
    /// `cutoff` are left as they were.
    fn hand_on(&mut self, plan: &Plan, origin: u64, cutoff: Timestamp) -> (Vec<Occurrence>, Vec<Occurrence>) {
        let Kind::Sliding(sliding) = &plan.kind else { return Default::default() };
        if !sliding.watched {
            return Default::default();
        }
        let now = self.moments(sliding, origin, cutoff);
        let without = |occurrences: &[Occurrence], others: &[Occurrence]| {
            let known = |own: &&Occurrence| {
                let place = others.binary_search_by(|other| other.key().cmp(&own.key()));
                place.is_ok_and(|place| others[place] == **own)
            };
            occurrences.iter().filter(|own| own.time >= cutoff && !known(own)).cloned().collect()
        };
        let changes = (without(&self.given, &now), without(&now, &self.given));
        self.given = now;
        changes
    }

    fn moments(&self, sliding: &Sliding, origin: u64, cutoff: Timestamp) -> Vec<Occurrence> {
        let held = moments(sliding, &self.seen);
        let mut given = Vec::new();
        for Episode { from, to, .. } in self.reported.iter().map(|reported| &reported.episode) {
            let within = held.iter().filter(|moment| (from..=to).contains(moment));
            let seen = within.flat_map(|moment| Run { from: *moment, to: *moment }.of(&self.seen));
            // An episode counts once, by the event that made it hold.
            let own =
                |(n, occurrence): (usize, &Occurrence)| Occurrence { origin, counts: n == 0, ..occurrence.clone() };
            given.extend(seen.enumerate().map(own).filter(|occurrence| occurrence.time >= cutoff));
        }
        settle(&mut given, 0);
        given
    }

    /// Drops what can no longer affect a reportable episode: everything before a gap that ended before `cutoff`, and
    /// everything before `end`. The group must be settled.
    pub(super) fn forget(&mut self, plan: &Plan, cutoff: Timestamp, end: Timestamp) {
        let end = self.seen.partition_point(|occurrence| occurrence.time < end);
        let old = self.seen.partition_point(|occurrence| occurrence.time < cutoff);
        let pause = |pair: &[Occurrence]| match &plan.kind {
            Kind::Aligned(_) => true,
            Kind::Sliding(sliding) => pair[1].time.0.saturating_sub(pair[0].time.0) > sliding.span,
        };
        let after = &self.seen[..(old + 1).min(self.seen.len())];
        let paused = after.windows(2).rposition(pause).map_or(0, |place| place + 1);
        let gone = if old == self.seen.len() { old } else { paused.max(end) };
        self.seen.drain(..gone);
        self.settled = self.seen.len();
        let begin = self.seen.first().map_or(Timestamp::MAX, |first| first.time);
        self.windows.drain(..self.windows.partition_point(|window| window.from < begin));
        self.reported.retain(|reported| reported.episode.to >= cutoff);
        self.given.retain(|given| given.time >= cutoff);
        let first = self.seen.first().map_or(i64::MAX, |first| first.time.0.div_euclid(plan.stretch()));
        self.full = self.full.split_off(&first);
    }
}
