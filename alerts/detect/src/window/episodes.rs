//! Builds episodes from the windows in which a rule holds, and detects changes to report.
//!
//! Each time that a rule fires is one episode. After a day (or eight windows) it is continued by another, at midnight
//! if the window length divides a day, so that no node needs its whole history. The incident stays the same.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

use vigil_lifecycle::Lifecycle;
use vigil_model::limits::EPISODE_EVIDENCE_MAX;
use vigil_model::{Episode, EventId, GroupKey, IncidentId, NodeId, Timestamp};

use super::WRITE_WITHIN;
use super::outage::Heard;
use super::plan::Plan;
use super::runs::Run;
use super::series::{Cell, Series};
use super::tally::{TimedEvent, tree};
use crate::limits::EPISODE_ALIASES_MAX;

/// An episode with its reporting history.
#[derive(Clone, Debug)]
pub(super) struct ReportedEpisode {
    /// The episode as derived from the partials, without its aliases, which would take most of the memory.
    episode: Episode,
    first: i64,
    pub(super) last: i64,
    /// Ids under which it was reported earlier and that it no longer has.
    former: BTreeSet<IncidentId>,
    /// Number of events in its windows that have been evicted.
    evicted: u64,
    /// The end of the first window of its run, which is before `first` if it continues an earlier episode.
    pub(super) held_since: Timestamp,
    /// `None` if it does not end by itself.
    pub(super) lifecycle: Option<Box<Lifecycle>>,
    /// Whether it has changed since it was last reported.
    is_pending: bool,
    /// Whether it has been reported under its current id.
    is_known: bool,
}

/// The windows that bound a revision.
pub(super) struct Bounds {
    /// Earlier windows have not changed since the last revision.
    pub(super) changed: i64,
    /// Episodes that started in or before this window are not reported again. They still determine where later ones
    /// are split.
    pub(super) floor: i64,
    /// The results of earlier windows have been evicted.
    pub(super) kept: i64,
}

impl ReportedEpisode {
    /// Returns the episode with the ids of its later windows, and the `former` ones, as aliases.
    fn with_aliases<'i>(&self, plan: &Plan, former: impl IntoIterator<Item = &'i IncidentId>) -> Episode {
        let id = |number| IncidentId::of(&plan.rule, &self.episode.group, plan.start(number));
        let mut aliases: Vec<_> = (self.first + 1..=self.last).take(EPISODE_ALIASES_MAX).map(id).collect();
        aliases.extend(former);
        aliases.sort_unstable();
        aliases.dedup();
        Episode { aliases, ..self.episode.clone() }
    }

    /// Returns the approximate size in memory. Excludes the unheard nodes, which change independently.
    pub(super) fn weight(&self) -> usize {
        let Episode { rule, title, evidence, .. } = &self.episode;
        2 * size_of::<ReportedEpisode>()
            + rule.len()
            + title.len()
            + size_of_val(&evidence[..])
            + tree(self.former.len(), size_of::<IncidentId>())
    }

    fn overlaps(&self, other: &ReportedEpisode) -> bool {
        self.first <= other.last && other.first <= self.last
    }

    /// Adds the counts of its windows among these, which are being evicted.
    pub(super) fn note_evicted(&mut self, cells: &BTreeMap<i64, Box<Cell>>) {
        self.evicted = self.evicted.saturating_add(count(cells, self.first, self.last));
    }

    /// Takes over the history of an earlier version that it overlaps. Windows before `kept` have been evicted.
    fn succeed(&mut self, old: &ReportedEpisode, kept: i64) {
        self.former.extend(old.former.iter().chain(old.is_known.then_some(&old.episode.id)));
        if self.first == old.first {
            if self.first < kept {
                self.begin_as(old);
            }
            self.episode.unheard.clone_from(&old.episode.unheard);
            self.lifecycle.clone_from(&old.lifecycle);
            self.is_known = old.is_known;
            self.is_pending = old.is_pending || (self.last, &self.episode) != (old.last, &old.episode);
        }
    }

    /// Takes over what an earlier version knew about the windows that have been evicted since.
    fn begin_as(&mut self, old: &ReportedEpisode) {
        let episode = &mut self.episode;
        let earlier = &old.episode;
        self.evicted = old.evicted;
        episode.from = earlier.from;
        episode.count = episode.count.saturating_add(old.evicted);
        episode.evidence.retain(|event| !earlier.evidence.contains(event));
        episode.evidence.splice(0..0, earlier.evidence.iter().copied());
        episode.evidence.truncate(EPISODE_EVIDENCE_MAX);
    }
}

impl Series {
    /// Returns the episodes that started after the window `floor`, in order.
    pub(super) fn episodes(&self, plan: &Plan, floor: i64) -> impl Iterator<Item = Episode> {
        self.reported.range(floor + 1..).map(|(_, reported)| reported.with_aliases(plan, []))
    }

    /// Rebuilds the episodes that may have changed, and returns those that are withdrawn. One that lost its first
    /// windows keeps its id, and is not withdrawn.
    pub(super) fn revise(&mut self, plan: &Plan, group: &GroupKey, bounds: &Bounds) -> Vec<Episode> {
        let runs = self.runs(plan, bounds.kept, i64::MIN);
        let mut before = std::mem::take(&mut self.reported);
        let mut rebuilt = Vec::new();
        for run in runs.iter().filter(|run| run.last >= bounds.kept) {
            match before.entry(run.first) {
                Entry::Occupied(old) if old.get().last == run.last && run.last < bounds.changed => {
                    self.reported.insert(run.first, old.remove());
                }
                _ => rebuilt.push(self.episode(plan, group, run)),
            }
        }
        let mut withdrawn = Vec::new();
        for old in before.values() {
            match rebuilt.iter_mut().find(|new| new.overlaps(old)) {
                Some(new) => new.succeed(old, bounds.kept),
                None if !old.is_known && old.former.is_empty() => {}
                None if old.first > bounds.floor && old.first >= bounds.kept => {
                    withdrawn.push(Episode { withdrawn: true, ..old.with_aliases(plan, &old.former) });
                }
                None => {}
            }
        }
        self.reported.extend(rebuilt.into_iter().map(|new| (new.first, new)));
        self.drop_reused_ids();
        withdrawn
    }

    /// Notes which episodes recover or have ended, so that they are reported again.
    pub(super) fn note_endings(&mut self, plan: &Plan, kept: i64, complete: i64, heard: &Heard<'_>) {
        let Some(latest) = self.reported.values().next_back() else { return };
        let known_until = self.known_until(plan, latest, heard.until()).min(complete);
        for Run { first, last, mut occurrence } in self.runs(plan, kept, known_until) {
            let mut is_in_doubt = known_until.max(last) < complete;
            if plan.window.timing.is_none() {
                // A shortfall ends with the first event that refutes it.
                occurrence.ended = self.recovery_after(plan, last);
                occurrence.clear_since = None;
            } else if let Heard::BeforeBacklogs(seen) = heard
                && !plan.window.test.is_shortfall()
                && let Some(heard) = self.heard_until(last, seen)
            {
                // New events may overtake a backlog, and the gap before them then looks like a recovery.
                is_in_doubt |= occurrence.ended.take_if(|ended| *ended > heard).is_some();
                occurrence.clear_since.take_if(|since| occurrence.ended.is_none() && *since > heard);
            }
            let is_unknown = occurrence.is_open() && is_in_doubt && !plan.detects_absence;
            let lifecycle = Lifecycle { holding_since: None, occurrence: Some(occurrence), is_unknown };
            let Some(reported) = self.reported.get_mut(&first) else { continue };
            reported.is_pending |= reported.lifecycle.replace(Box::new(lifecycle)).as_deref() != Some(&lifecycle);
        }
    }

    /// Returns the last window of which it is known whether an episode goes on in it.
    fn known_until(&self, plan: &Plan, episode: &ReportedEpisode, last_seen: &BTreeMap<NodeId, Timestamp>) -> i64 {
        if plan.window.test.is_shortfall() {
            // A group that is no longer expected has not recovered.
            return self.recovery_after(plan, episode.last).map_or(episode.last, |_| i64::MAX);
        }
        let heard = self.heard_until(episode.last, last_seen);
        heard.map_or(i64::MAX, |heard| heard.0.saturating_sub(WRITE_WITHIN).div_euclid(plan.window.span) - 1)
    }

    /// Returns the time up to which all has arrived from the members that had events in the window `last`.
    fn heard_until(&self, last: i64, last_seen: &BTreeMap<NodeId, Timestamp>) -> Option<Timestamp> {
        self.first_events(last, last).into_keys().filter_map(|node| last_seen.get(&node).copied()).min()
    }

    pub(super) fn is_unknown(&self) -> bool {
        self.reported.values().next_back().and_then(|latest| latest.lifecycle.as_ref()).is_some_and(|it| it.is_unknown)
    }

    /// Returns the episode with this id, whose evidence begins in the window `from`.
    pub(super) fn reported(&self, id: IncidentId, from: i64) -> Option<&ReportedEpisode> {
        self.reported.range(from..=from + 1).map(|(_, reported)| reported).find(|reported| reported.episode.id == id)
    }

    /// Returns the last window of the episode that begins in the window `first`.
    pub(super) fn last_of(&self, first: i64) -> Option<i64> {
        Some(self.reported.get(&first)?.last)
    }

    /// Removes former ids that belong to an episode, as they do again after a split.
    fn drop_reused_ids(&mut self) {
        let former: BTreeSet<IncidentId> = self.reported.values().flat_map(|it| &it.former).copied().collect();
        let mut reused = BTreeSet::new();
        for reported in self.reported.values_mut().filter(|reported| former.contains(&reported.episode.id)) {
            reported.is_known = true;
            reused.insert(reported.episode.id);
        }
        self.reported.values_mut().for_each(|reported| reported.former.retain(|id| !reused.contains(id)));
    }

    /// Returns the episodes that differ from what was reported, if only in their unheard nodes. One that started in or
    /// before the window `floor` is left out, unless it has held so recently that its end may be news.
    pub(super) fn take_changed(
        &mut self,
        plan: &Plan,
        floor: i64,
        last_seen: &BTreeMap<NodeId, Timestamp>,
    ) -> Vec<Episode> {
        let is_current = |reported: &&mut ReportedEpisode| {
            reported.first > floor || (reported.lifecycle.is_some() && reported.last >= floor + plan.lasts - 1)
        };
        let changed = self.reported.values_mut().filter(is_current).filter_map(|reported| {
            let unheard = plan.unheard(reported.last, last_seen);
            let is_changed = std::mem::take(&mut reported.is_pending) || unheard != reported.episode.unheard;
            reported.episode.unheard = unheard;
            reported.is_known = true;
            is_changed.then(|| reported.with_aliases(plan, &reported.former))
        });
        changed.collect()
    }

    /// Returns the first window of the episode that reaches the window `kept` from the evicted ones.
    pub(super) fn first_of_evicted(&self, kept: i64) -> Option<i64> {
        let (first, reported) = self.reported.range(..kept).next_back()?;
        (reported.last + 1 >= kept).then_some(*first)
    }

    /// Builds an episode from the windows that are kept.
    fn episode(&self, plan: &Plan, group: &GroupKey, run: &Run) -> ReportedEpisode {
        let Run { first, last, occurrence } = *run;
        let times = |number: i64| self.cells.get(&number).map(|cell| cell.whole.times);
        let to = times(last).map_or(plan.start(last + 1), |times| times.1);
        // The stretch that reached a sliding threshold can begin in a window that has too few events by itself.
        let reaches_back = !self.held.contains_key(&(first - 1)) && self.holds_across_start(plan, first);
        let first_counted = if reaches_back { first - 1 } else { first };
        let episode = Episode {
            id: IncidentId::of(&plan.rule, group, plan.start(first)),
            aliases: Vec::new(),
            rule: plan.rule.clone(),
            title: plan.title.clone(),
            severity: plan.severity,
            group: *group,
            from: times(first_counted).map_or(plan.start(first), |times| times.0),
            to,
            due: if plan.only_grows { to } else { plan.end_of_grace(last) },
            count: count(&self.cells, first_counted, last),
            evidence: self.evidence(first_counted, first, last),
            unheard: Vec::new(),
            withdrawn: false,
        };
        ReportedEpisode {
            episode,
            first,
            last,
            former: BTreeSet::new(),
            evicted: 0,
            held_since: occurrence.since,
            lifecycle: None,
            is_pending: true,
            is_known: false,
        }
    }

    /// Returns the earliest evidence of a run, and of the windows before it from `first_counted` on.
    fn evidence(&self, first_counted: i64, first: i64, last: i64) -> Vec<EventId> {
        let before = self.cells.range(first_counted..first).flat_map(|(_, cell)| &cell.whole.evidence);
        let mut found: BTreeSet<TimedEvent> = before.copied().collect();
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
