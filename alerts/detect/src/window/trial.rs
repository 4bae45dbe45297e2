//! Replays past events through one window rule and returns the episodes that a node would have reported.
//!
//! History for `deviation`, `new` and absence starts at the first event that is replayed.

use std::collections::BTreeMap;

use vigil_model::{Class, Episode, Epoch, EventId, GroupKey, IncidentId, LogId, NodeId, Record, Timestamp};
use vigil_query::Fields;

use super::gather::group_of;
use super::{Counts, Windows};
use crate::{Rule, RuleKind, View, Window};

/// The events of a trial are in no log.
const LOG: LogId = LogId { node: NodeId([0; 32]), epoch: Epoch([0; 16]) };

/// Counts events in any order, then evaluates `when` with the code that a node uses.
pub struct Trial<'r> {
    rule: &'r Rule,
    window: &'r Window,
    counts: Counts,
    events: u64,
    /// The values of `group-by`.
    groups: BTreeMap<GroupKey, Vec<String>>,
}

/// The result of a trial.
#[derive(Debug, Default)]
pub struct TrialOutcome {
    /// Each episode with the values of its `group-by` fields, oldest first.
    pub episodes: Vec<(Episode, Vec<String>)>,
    /// The rule exceeded its memory limit, so some groups or windows were not evaluated.
    pub overflowing: bool,
}

impl<'r> Trial<'r> {
    /// `None` unless it is a window rule.
    pub fn of(rule: &'r Rule) -> Option<Trial<'r>> {
        let RuleKind::Window(window) = &rule.kind else { return None };
        let counts = Counts::new(LOG, 0, std::slice::from_ref(rule));
        Some(Trial { rule, window, counts, events: 0, groups: BTreeMap::new() })
    }

    /// Returns the number of events counted.
    pub fn events(&self) -> u64 {
        self.events
    }

    /// Counts an event that passes the rule's query.
    pub fn count(&mut self, record: Record<'_>) {
        let view = View::of(self.rule, record);
        let fields = &self.window.group_by;
        let value = |field: &String| view.value(field).map(|value| value.to_string()).unwrap_or_default();
        self.groups.entry(group_of(fields, &view)).or_insert_with(|| fields.iter().map(value).collect());
        let id = EventId { log: LOG, seq: self.events, class: Class::Logs, offset: 0 };
        self.counts.count(&self.rule.id, &view, id, record.time());
        self.events += 1;
    }

    /// Returns when the window that contains `time` is complete.
    pub fn complete_at(&self, time: Timestamp) -> Timestamp {
        Timestamp(self.window.start_of(time).0.saturating_add(self.window.span).saturating_add(self.window.grace))
    }

    /// Runs the clock from the first event to `end`.
    pub fn judge(mut self, end: Timestamp) -> TrialOutcome {
        let mut partials = self.counts.finish().into_iter().peekable();
        let Some(mut now) = partials.peek().map(|first| first.start) else { return TrialOutcome::default() };
        let mut windows = Windows::new(std::slice::from_ref(self.rule), now);
        let mut found = BTreeMap::<IncidentId, (Episode, Option<Timestamp>)>::new();
        let mut overflowing = false;
        while now < end {
            now = Timestamp(now.0.saturating_add(Windows::STEP_MAX)).min(end);
            while let Some(partial) = partials.next_if(|partial| partial.start <= now) {
                windows.add(&partial);
            }
            for episode in windows.judge(now, &BTreeMap::new()) {
                episode.aliases.iter().for_each(|alias| drop(found.remove(alias)));
                let since = windows.held_since(&episode);
                found.insert(episode.id, (episode, since));
            }
            overflowing |= windows.overflowing().next().is_some();
        }
        let episodes = joined(found.into_values().filter(|(episode, _)| !episode.withdrawn).collect());
        let named = |episode: Episode| {
            let group = self.groups.get(&episode.group).cloned().unwrap_or_default();
            (episode, group)
        };
        let mut episodes: Vec<_> = episodes.into_iter().map(named).collect();
        episodes.sort_by(|(one, group), (other, other_group)| (one.from, group).cmp(&(other.from, other_group)));
        TrialOutcome { episodes, overflowing }
    }
}

/// Joins the parts into which long episodes are split. Each comes with the time since which its rule has held.
fn joined(mut parts: Vec<(Episode, Option<Timestamp>)>) -> Vec<Episode> {
    parts.sort_by_key(|(part, _)| (part.group, part.from));
    let mut episodes: Vec<Episode> = Vec::new();
    for (part, since) in parts {
        match episodes.last_mut() {
            Some(last) if last.group == part.group && since.is_some_and(|since| since <= last.to) => {
                last.to = part.to;
                last.due = part.due;
                last.count = last.count.saturating_add(part.count);
            }
            _ => episodes.push(part),
        }
    }
    episodes
}
