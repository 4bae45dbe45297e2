//! The reports of all nodes. Neither their order nor duplicates change what is derived from them.

mod history;
mod outlook;
#[cfg(test)]
mod tests;
mod votes;

use std::collections::BTreeMap;

use vigil_model::limits::CLOCK_AHEAD_MAX_MS;
use vigil_model::{NodeId, Timestamp};

pub use self::history::{Agreement, History, Period};
pub use self::outlook::{Hearing, Outlook, SiteOutlook, SiteState};
pub use self::votes::Verdict;
use crate::limits::{CHANGES_MAX, DAY_MS, HISTORY_DAYS, HOLD_MS, SILENT_AFTER_MS};
use crate::{Calls, Entry, Health, Report, Session, Signal, View};

/// Days for which reports are kept. The view at the start of the history was written up to a day before it.
const KEPT_DAYS: i64 = HISTORY_DAYS + 2;
/// Longer than the time for which the last report about an alert is not contradicted.
const FAILURE_STANDS_MS: i64 = 5_000;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Ledger {
    /// By node, and by when they started.
    sessions: BTreeMap<NodeId, BTreeMap<Timestamp, Attendance>>,
    /// By check.
    views: BTreeMap<String, BTreeMap<NodeId, Timeline>>,
    /// By check.
    calls: BTreeMap<String, Calls>,
    /// By check, when its job last called, and which node.
    called_nodes: BTreeMap<String, (Timestamp, NodeId)>,
    /// By check, the last call that said that its job has failed.
    failures: BTreeMap<String, (Timestamp, Signal)>,
}

/// A session, and how far it is known to have lasted.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Attendance {
    session: Session,
    last: Timestamp,
    has_stopped: bool,
}

impl Attendance {
    fn is_recent(&self, now: Timestamp) -> bool {
        !self.has_stopped && now < self.last.plus_millis(SILENT_AFTER_MS)
    }
}

/// One node's views of one check.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Timeline {
    /// By when they were written.
    changes: BTreeMap<Timestamp, Change>,
    latest: View,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Change {
    health: Health,
    since: Timestamp,
    /// When its session started.
    session: Timestamp,
}

impl Timeline {
    /// Returns the first time from `time` on at which the node saw the check down.
    fn first_down_from(&self, time: Timestamp) -> Option<Timestamp> {
        let mut changes = self.changes.range(..time).next_back().into_iter().chain(self.changes.range(time..));
        changes.find(|(_, change)| matches!(change.health, Health::Down { .. })).map(|(at, _)| time.max(*at))
    }
}

fn keep_latest<T: Copy + Ord>(by_check: &mut BTreeMap<String, T>, check: &str, new: T) {
    let known = by_check.entry(check.to_owned()).or_insert(new);
    *known = new.max(*known);
}

impl Ledger {
    /// Returns the time from which reports matter.
    pub fn oldest(now: Timestamp) -> Timestamp {
        now.plus_millis(-KEPT_DAYS * DAY_MS)
    }

    pub fn add(&mut self, author: NodeId, Report { at, entry }: Report, now: Timestamp) {
        // It would outlast all later reports.
        if at > now.plus_millis(CLOCK_AHEAD_MAX_MS as i64) {
            return;
        }
        match entry {
            Entry::Present(session) => self.attend(author, session, at, false),
            Entry::Stopped(session) => self.attend(author, session, at, true),
            Entry::Call { check, signal, time } => {
                // Other nodes repeat a call later.
                if time == at {
                    keep_latest(&mut self.called_nodes, &check, (time, author));
                }
                if let Signal::Failure(_) = signal {
                    keep_latest(&mut self.failures, &check, (time, signal));
                }
                self.calls.entry(check).or_default().add(time, signal);
            }
            Entry::View { session, check, view } => {
                let change = Change { health: view.health, since: view.since, session: session.started };
                self.attend(author, session, at, false);
                let timeline = self.views.entry(check).or_default().entry(author);
                let timeline = timeline.or_insert_with(|| Timeline { changes: BTreeMap::new(), latest: view.clone() });
                if timeline.changes.last_key_value().is_some_and(|(last, _)| *last < at) {
                    timeline.latest = view;
                }
                timeline.changes.entry(at).or_insert(change);
                if timeline.changes.len() > CHANGES_MAX {
                    timeline.changes.pop_first();
                }
            }
        }
    }

    fn attend(&mut self, node: NodeId, session: Session, at: Timestamp, has_stopped: bool) {
        let sessions = self.sessions.entry(node).or_default();
        let attendance = sessions.entry(session.started).or_insert(Attendance { session, last: at, has_stopped });
        attendance.last = attendance.last.max(at);
        attendance.has_stopped |= has_stopped;
        if sessions.len() > CHANGES_MAX {
            sessions.pop_first();
        }
    }

    /// Drops what is too old to matter. The calls of a heartbeat stay while `is_active` says so.
    pub fn forget(&mut self, now: Timestamp, is_active: impl Fn(&str) -> bool) {
        let oldest = Ledger::oldest(now);
        self.sessions.retain(|_, sessions| {
            sessions.retain(|_, attendance| attendance.last >= oldest);
            !sessions.is_empty()
        });
        self.views.retain(|_, timelines| {
            timelines.retain(|_, timeline| {
                timeline.changes = timeline.changes.split_off(&oldest);
                !timeline.changes.is_empty()
            });
            !timelines.is_empty()
        });
        self.calls.retain(|check, calls| is_active(check) || calls.last().is_some_and(|(time, _)| time >= oldest));
        self.called_nodes.retain(|check, _| self.calls.contains_key(check));
        self.failures.retain(|check, _| self.calls.contains_key(check));
    }

    pub fn calls(&self, check: &str) -> Calls {
        self.calls.get(check).copied().unwrap_or_default()
    }

    /// Returns the calls by which a heartbeat is judged. A failure outweighs a later success until a node has recorded
    /// it for a while, so that it opens an incident however brief it was.
    pub fn calls_to_judge(&self, check: &str, now: Timestamp) -> Calls {
        let calls = self.calls(check);
        let Some(&(failed, signal)) = self.failures.get(check) else { return calls };
        let timelines = self.views.get(check).into_iter().flat_map(BTreeMap::values);
        let recorded = timelines.filter_map(|timeline| timeline.first_down_from(failed)).min();
        let stands_until = recorded.map_or(failed.plus_millis(HOLD_MS), |at| at.plus_millis(FAILURE_STANDS_MS));
        if now < stands_until { Calls { finished: Some((failed, signal)), ..calls } } else { calls }
    }

    /// Returns a node's latest session, and the time of its last report.
    pub fn last_session(&self, node: &NodeId) -> Option<(&Session, Timestamp)> {
        let attendance = self.sessions.get(node)?.values().next_back()?;
        Some((&attendance.session, attendance.last))
    }

    /// Returns a node's latest view, unless its session has been over for long.
    pub fn recent_view(&self, check: &str, node: &NodeId, now: Timestamp) -> Option<&View> {
        let (view, attendance) = self.latest_view(check, node)?;
        (now < attendance.last.plus_millis(HOLD_MS)).then_some(view)
    }

    fn latest_view(&self, check: &str, node: &NodeId) -> Option<(&View, &Attendance)> {
        let timeline = self.views.get(check)?.get(node)?;
        let (_, change) = timeline.changes.last_key_value()?;
        Some((&timeline.latest, self.sessions.get(node)?.get(&change.session)?))
    }
}
