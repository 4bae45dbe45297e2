//! Evaluates the counts that arrive after their windows have left memory, as after a site's long outage.

use std::collections::{BTreeMap, BTreeSet};

use vigil_model::{Episode, GroupKey, IncidentId, Timestamp};

use super::{DAY, Partial, Windows};
use crate::limits::BACKLOG_PARTIALS_MAX;
use crate::{Rule, RuleKind};

/// How far the clock advances at once: [`Windows`] ignores partials from more than a day ahead.
const STEP: i64 = DAY / 2;

/// The late counts of one rule.
#[derive(Debug)]
pub struct Backlog {
    /// The starts of their first and last windows.
    first: Timestamp,
    last: Timestamp,
    groups: BTreeSet<GroupKey>,
    /// The counts of all nodes that their results depend on.
    partials: Vec<Partial>,
}

/// What a rule would have reported.
#[derive(Debug, Default)]
pub struct Replayed {
    pub episodes: Vec<Episode>,
    /// The rule exceeded its memory limit, so some groups or windows were not evaluated.
    pub overflowing: bool,
}

impl Backlog {
    pub fn new(late: &Partial) -> Backlog {
        Backlog { first: late.start, last: late.start, groups: BTreeSet::new(), partials: Vec::new() }
    }

    pub fn note(&mut self, late: &Partial) {
        self.first = self.first.min(late.start);
        self.last = self.last.max(late.start);
        if self.groups.len() < BACKLOG_PARTIALS_MAX {
            self.groups.insert(late.group);
        }
    }

    /// Returns the time from which stored counts must be offered.
    pub fn reads_from(&self, rule: &Rule) -> Timestamp {
        Windows::new(std::slice::from_ref(rule), self.first).reads_from()
    }

    /// Keeps a stored count of the rule if it matters.
    pub fn offer(&mut self, partial: Partial) {
        let matters = partial.start <= self.last && self.groups.contains(&partial.group);
        if matters && self.partials.len() < BACKLOG_PARTIALS_MAX {
            self.partials.push(partial);
        }
    }

    pub fn judge(mut self, rule: &Rule) -> Replayed {
        let RuleKind::Window(window) = &rule.kind else { return Replayed::default() };
        let is_full = self.partials.len() == BACKLOG_PARTIALS_MAX;
        self.partials.sort_by_key(|partial| partial.start);
        let end = Timestamp(self.last.0.saturating_add(window.span + window.grace));
        let mut replayed = replay(rule, self.partials, end);
        replayed.episodes.retain(|episode| episode.to >= self.first);
        replayed.overflowing |= is_full;
        replayed
    }
}

/// Runs the clock from the first of the partials, which are in order of time, to `end`.
pub(super) fn replay(rule: &Rule, partials: Vec<Partial>, end: Timestamp) -> Replayed {
    let mut partials = partials.into_iter().peekable();
    let Some(mut now) = partials.peek().map(|first| first.start) else { return Replayed::default() };
    let mut windows = Windows::new(std::slice::from_ref(rule), now);
    let mut episodes = BTreeMap::<IncidentId, Episode>::new();
    let mut overflowing = false;
    while now < end {
        now = Timestamp(now.0.saturating_add(STEP)).min(end);
        while let Some(partial) = partials.next_if(|partial| partial.start <= now) {
            windows.add(&partial);
        }
        for episode in windows.judge(now, &BTreeMap::new()) {
            episode.aliases.iter().for_each(|alias| drop(episodes.remove(alias)));
            episodes.insert(episode.id, episode);
        }
        overflowing |= windows.overflowing().next().is_some();
    }
    Replayed { episodes: episodes.into_values().filter(|episode| !episode.withdrawn).collect(), overflowing }
}
