//! Builds episodes from the windows in which a rule holds, and detects changes to report.
//!
//! Consecutive matching windows form one episode. After a day (or eight windows) a new episode starts, at midnight if
//! the window length divides a day.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

use vigil_model::limits::{EPISODE_ALIASES_MAX, EPISODE_EVIDENCE_MAX};
use vigil_model::{Episode, EventId, GroupKey, IncidentId, NodeId, Timestamp};

use super::evaluate::Plan;
use super::series::{Cell, Series};
use super::tally::{TimedEvent, tree};

/// An episode with its reporting history.
#[derive(Clone, Debug)]
pub(super) struct ReportedEpisode {
    /// The episode as derived from the partials.
    episode: Episode,
    first: i64,
    last: i64,
    /// Ids under which it was reported earlier and that it no longer has.
    former: BTreeSet<IncidentId>,
    /// Number of events in its windows that have been evicted.
    evicted: u64,
}

/// The windows that bound a revision.
pub(super) struct Bounds {
    /// Earlier windows have not changed since the last revision.
    pub(super) changed: i64,
    /// Episodes that started in or before this window are not reported again.
    pub(super) floor: i64,
    /// Earlier windows have been evicted.
    pub(super) kept: i64,
}

impl ReportedEpisode {
    fn to_episode(&self) -> Episode {
        let mut episode = self.episode.clone();
        episode.aliases.extend(&self.former);
        episode.aliases.sort_unstable();
        episode.aliases.dedup();
        episode
    }

    /// Returns the approximate size in memory. Excludes the unheard nodes, which change independently.
    pub(super) fn weight(&self) -> usize {
        let Episode { aliases, rule, title, evidence, .. } = &self.episode;
        let lists = size_of_val(&aliases[..]) + size_of_val(&evidence[..]);
        2 * size_of::<ReportedEpisode>()
            + rule.len()
            + title.len()
            + lists
            + tree(self.former.len(), size_of::<IncidentId>())
    }

    fn overlaps(&self, other: &ReportedEpisode) -> bool {
        self.first <= other.last && other.first <= self.last
    }

    /// Adds the counts of its windows among these, which are being evicted.
    pub(super) fn note_evicted(&mut self, cells: &BTreeMap<i64, Box<Cell>>) {
        self.evicted = self.evicted.saturating_add(count(cells, self.first, self.last));
    }

    /// Takes over what an earlier version knew about the windows that have been evicted since.
    fn begin_as(&mut self, old: &ReportedEpisode) {
        let (episode, earlier) = (&mut self.episode, &old.episode);
        self.evicted = old.evicted;
        (episode.from, episode.count) = (earlier.from, episode.count.saturating_add(old.evicted));
        episode.evidence.retain(|event| !earlier.evidence.contains(event));
        episode.evidence.splice(0..0, earlier.evidence.iter().copied());
        episode.evidence.truncate(EPISODE_EVIDENCE_MAX);
    }
}

impl Series {
    /// Returns the episodes that started after the window `floor`, in order.
    pub(super) fn episodes(&self, floor: i64) -> impl Iterator<Item = Episode> {
        self.reported.values().filter(move |reported| reported.first > floor).map(|reported| reported.episode.clone())
    }

    /// Rebuilds the episodes that may have changed, and returns those that differ from what was reported. One that lost
    /// its first windows keeps its id, and is not withdrawn.
    pub(super) fn revise(
        &mut self,
        plan: &Plan,
        group: &GroupKey,
        bounds: &Bounds,
        last_seen: &BTreeMap<NodeId, Timestamp>,
    ) -> Vec<Episode> {
        let runs = self.runs(plan, bounds.kept);
        let mut before = std::mem::take(&mut self.reported);
        let mut rebuilt = Vec::new();
        for (first, last) in runs.into_iter().filter(|(first, last)| *first > bounds.floor && *last >= bounds.kept) {
            match before.entry(first) {
                Entry::Occupied(old) if old.get().last == last && last < bounds.changed => {
                    self.reported.insert(first, old.remove());
                }
                _ => rebuilt.push(self.episode(plan, group, (first, last), before.get(&first), last_seen)),
            }
        }
        let mut changed = Vec::new();
        for old in before.values() {
            match rebuilt.iter_mut().find(|new| new.overlaps(old)) {
                Some(new) => {
                    new.former.extend(old.former.iter().chain([&old.episode.id]));
                    if new.first == old.first && old.first < bounds.kept {
                        new.begin_as(old);
                    }
                }
                None if old.first > bounds.floor && old.first >= bounds.kept => {
                    changed.push(Episode { withdrawn: true, ..old.to_episode() });
                }
                None => {}
            }
        }
        let is_news = |new: &&ReportedEpisode| before.get(&new.first).is_none_or(|old| old.episode != new.episode);
        let news: Vec<i64> = rebuilt.iter().filter(is_news).map(|new| new.first).collect();
        self.reported.extend(rebuilt.into_iter().map(|new| (new.first, new)));
        self.drop_reused_ids();
        changed.extend(news.iter().map(|first| self.reported[first].to_episode()));
        changed
    }

    /// Removes former ids that belong to an episode, as they do again after a split.
    fn drop_reused_ids(&mut self) {
        let ids: BTreeSet<IncidentId> = self.reported.values().map(|reported| reported.episode.id).collect();
        self.reported.values_mut().for_each(|reported| reported.former.retain(|id| !ids.contains(id)));
    }

    /// Recomputes the unheard nodes of each episode, and returns the episodes for which they changed.
    pub(super) fn update_unheard(&mut self, plan: &Plan, last_seen: &BTreeMap<NodeId, Timestamp>) -> Vec<Episode> {
        let changed = self.reported.values_mut().filter_map(|reported| {
            let unheard = plan.unheard(reported.last, last_seen);
            let is_news = unheard != reported.episode.unheard;
            reported.episode.unheard = unheard;
            is_news.then(|| reported.to_episode())
        });
        changed.collect()
    }

    /// Returns the runs of consecutive windows that hold. A very long run is split at fixed windows, so that it can be
    /// reported without its whole history. The first run may begin before the window `kept`, where a reported one did.
    fn runs(&self, plan: &Plan, kept: i64) -> Vec<(i64, i64)> {
        let evicted = self.reported.range(..kept).next_back().filter(|(_, reported)| reported.last + 1 >= kept);
        let mut runs = Vec::from_iter(evicted.map(|(first, _)| (*first, kept - 1)));
        let mut began = evicted.map_or(i64::MIN, |(first, _)| *first);
        for number in self.held.keys().copied() {
            match runs.last_mut() {
                Some((_, last)) if *last + 1 == number => {
                    let is_cut = number.rem_euclid(plan.lasts) == 0 && number - began >= plan.lasts;
                    if is_cut { runs.push((number, number)) } else { *last = number }
                }
                _ => {
                    began = number;
                    runs.push((number, number));
                }
            }
        }
        runs
    }

    /// Builds an episode from the windows that are kept. `old` is its previous version.
    fn episode(
        &self,
        plan: &Plan,
        group: &GroupKey,
        (first, last): (i64, i64),
        old: Option<&ReportedEpisode>,
        last_seen: &BTreeMap<NodeId, Timestamp>,
    ) -> ReportedEpisode {
        let id = |number: i64| IncidentId::of(&plan.rule, group, plan.start(number));
        let later = (first + 1..=last).take(EPISODE_ALIASES_MAX);
        let mut aliases = match old {
            Some(old) if old.episode.aliases.len() == later.clone().count() => old.episode.aliases.clone(),
            _ => later.map(id).collect(),
        };
        aliases.sort_unstable();
        let times = |number: i64| self.cells.get(&number).map(|cell| cell.whole.times);
        let to = times(last).map_or(plan.start(last + 1), |times| times.1);
        let episode = Episode {
            id: id(first),
            aliases,
            rule: plan.rule.clone(),
            title: plan.title.clone(),
            severity: plan.severity,
            group: *group,
            from: times(first).map_or(plan.start(first), |times| times.0),
            to,
            due: if plan.only_grows { to } else { plan.end_of_grace(last) },
            count: count(&self.cells, first, last),
            evidence: self.evidence(first, last),
            unheard: plan.unheard(last, last_seen),
            withdrawn: false,
        };
        ReportedEpisode { episode, first, last, former: BTreeSet::new(), evicted: 0 }
    }

    /// Returns the earliest evidence of a run.
    fn evidence(&self, first: i64, last: i64) -> Vec<EventId> {
        let mut found: BTreeSet<TimedEvent> = BTreeSet::new();
        for (_, of_window) in self.held.range(first..=last) {
            if found.len() >= EPISODE_EVIDENCE_MAX {
                break;
            }
            found.extend(of_window);
        }
        found.iter().take(EPISODE_EVIDENCE_MAX).map(|timed| timed.event).collect()
    }
}

/// Returns the number of events in the windows `first..=last`.
fn count(cells: &BTreeMap<i64, Box<Cell>>, first: i64, last: i64) -> u64 {
    cells.range(first..=last).fold(0, |sum, (_, cell)| sum.saturating_add(cell.whole.count))
}
