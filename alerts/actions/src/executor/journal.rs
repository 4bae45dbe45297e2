//! The journal's records, and the state that they add up to.
//!
//! A record holds the whole state of its subject, so replaying it twice is the same as once, and compaction only leaves
//! out the older ones. Times are *ticks*: milliseconds on a clock of the executor's own, which never runs backwards.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use vigil_model::Cause;

use super::{Clock, Host, MEMORY, Target, millis};
use crate::limits::HISTORY_MAX;
use crate::protocol::{EndCause, Receipt, State};
use crate::{Action, Request};

/// Outdated records that are tolerated, beyond two for each entry.
const COMPACTION_SLACK: usize = 64;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Record {
    Head(Head),
    Entry(Box<Entry>),
}

/// The state that belongs to no action.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Head {
    pub(super) executor: String,
    pub(super) revision: u64,
    pub(super) clock: Clock,
    pub(super) tick: u64,
    pub(super) stopped_by_node: bool,
    pub(super) stopped_by_operator: bool,
}

/// One action.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    pub request: Request,
    pub state: State,
    pub approved_by: Vec<String>,
    pub detail: String,
    pub(super) target: Target,
    /// The revision before its intent, which orders the actions.
    pub(super) order: u64,
    pub(super) revision: u64,
    pub(super) started_tick: u64,
    pub(super) changed_tick: u64,
    pub(super) changed_ms: i64,
    /// Until then, a plan with this id and its approvals may still be valid.
    pub(super) remember_until_tick: u64,
}

#[derive(Default)]
pub(super) struct Journal {
    pub(super) head: Head,
    entries: BTreeMap<String, Entry>,
    by_revision: BTreeMap<u64, String>,
    /// The active actions, by the tick at which they end.
    deadlines: BTreeSet<(u64, String)>,
    /// The actions that have not ended, by what they do and then by [`Entry::hold`].
    open: BTreeMap<Action, BTreeSet<(Option<u64>, String)>>,
    /// When a person last reverted each action.
    reverted_by_hand: BTreeMap<Action, u64>,
    saved_revision: u64,
    records_on_disk: usize,
    /// A write has failed, so the end of the file is unknown.
    needs_rewrite: bool,
}

impl Entry {
    /// The tick until which it keeps its effect in force, if it does, and its id.
    fn hold(&self) -> (Option<u64>, String) {
        let holds = matches!(self.state, State::Applying | State::Active);
        (holds.then(|| self.ends_tick()), self.request.id.clone())
    }

    pub(super) fn ends_tick(&self) -> u64 {
        self.request.seconds.map_or(u64::MAX, |seconds| self.started_tick + seconds * 1_000)
    }
}

impl Journal {
    pub(super) fn replay(records: Vec<Record>, new: Head) -> Journal {
        let mut journal = Journal { head: new, records_on_disk: records.len(), ..Journal::default() };
        for record in records {
            match record {
                Record::Head(head) => journal.head = head,
                Record::Entry(entry) => journal.insert(*entry),
            }
        }
        journal.saved_revision = journal.head.revision;
        journal
    }

    /// Continues under a new id after records were lost, which may include the last head.
    pub(super) fn renew(&mut self, new_id: String) {
        for entry in self.entries.values() {
            self.head.revision = self.head.revision.max(entry.revision);
            self.head.tick = self.head.tick.max(entry.changed_tick);
        }
        self.head.executor = new_id;
        self.needs_rewrite = true;
    }

    /// Only across a reboot does the wall clock count, and then never for less than the new uptime.
    pub(super) fn advance(&mut self, now: Clock) {
        let before = &self.head.clock;
        self.head.tick += if now.boot == before.boot {
            now.uptime_ms.saturating_sub(before.uptime_ms)
        } else {
            u64::try_from(now.wall_ms - before.wall_ms).unwrap_or(0).max(now.uptime_ms)
        };
        self.head.clock = now;
    }

    pub(super) fn len(&self) -> usize {
        self.entries.len()
    }

    pub(super) fn get(&self, id: &str) -> Option<&Entry> {
        self.entries.get(id)
    }

    /// For an id that came from this journal.
    pub(super) fn entry(&self, id: &str) -> &Entry {
        &self.entries[id]
    }

    pub(super) fn changed_after(&self, revision: u64) -> impl Iterator<Item = &Entry> {
        self.by_revision.range(revision.saturating_add(1)..).map(|(_, id)| self.entry(id))
    }

    /// The ids of the selected actions among those that have not ended.
    pub(super) fn open_ids(&self, select: impl Fn(&Entry) -> bool) -> Vec<String> {
        self.open.values().flatten().map(|(_, id)| id).filter(|id| select(self.entry(id))).cloned().collect()
    }

    /// The entries of this action that have not ended.
    pub(super) fn open_for(&self, action: &Action) -> impl Iterator<Item = &Entry> {
        self.open.get(action).into_iter().flatten().map(|(_, id)| self.entry(id))
    }

    /// The entry that keeps this action in force the longest.
    pub(super) fn holder(&self, action: &Action) -> Option<&Entry> {
        match self.open.get(action)?.last()? {
            (Some(_), id) => Some(self.entry(id)),
            (None, _) => None,
        }
    }

    pub(super) fn expired(&self) -> Vec<String> {
        self.deadlines.iter().take_while(|(ends, _)| *ends <= self.head.tick).map(|(_, id)| id.clone()).collect()
    }

    pub(super) fn was_recently_reverted(&self, action: &Action) -> bool {
        self.reverted_by_hand.get(action).is_some_and(|at| self.head.tick < at + millis(MEMORY))
    }

    /// Whether saving now is worth a sync: to retry a failed write, or so that a reboot loses little of a duration.
    pub(super) fn wants_checkpoint(&self) -> bool {
        self.needs_rewrite || self.deadlines.first().is_some_and(|(ends, _)| *ends < u64::MAX)
    }

    pub(super) fn receipt(&self, entry: &Entry) -> Receipt {
        let is_timed = entry.state == State::Active && entry.request.seconds.is_some();
        let mut detail = entry.detail.clone();
        if entry.revision > self.saved_revision {
            detail = format!("{detail} (not saved yet: the journal cannot be written)").trim_start().to_owned();
        }
        Receipt {
            request: entry.request.clone(),
            revision: entry.revision,
            state: entry.state,
            approved_by: entry.approved_by.clone(),
            changed_ms: entry.changed_ms,
            remaining_ms: is_timed.then(|| entry.ends_tick().saturating_sub(self.head.tick)),
            detail,
        }
    }

    /// Notes the intent to apply an action.
    pub(super) fn begin(&mut self, request: Request, target: Target, approved_by: Vec<String>, valid_until: u64) {
        self.put(Entry {
            request,
            state: State::Applying,
            approved_by,
            detail: String::new(),
            target,
            order: self.head.revision,
            revision: 0,
            started_tick: self.head.tick,
            changed_tick: 0,
            changed_ms: 0,
            remember_until_tick: valid_until,
        });
    }

    pub(super) fn set(&mut self, id: &str, state: State, detail: String) {
        let entry = self.entry(id);
        if entry.state != state || entry.detail != detail {
            self.put(Entry { state, detail, ..entry.clone() });
        }
    }

    fn put(&mut self, mut entry: Entry) {
        self.head.revision += 1;
        entry.revision = self.head.revision;
        entry.changed_tick = self.head.tick;
        entry.changed_ms = self.head.clock.wall_ms;
        self.insert(entry);
    }

    fn insert(&mut self, entry: Entry) {
        let Request { id, action, .. } = &entry.request;
        self.remove(id);
        self.by_revision.insert(entry.revision, id.clone());
        if entry.state == State::Active {
            self.deadlines.insert((entry.ends_tick(), id.clone()));
        }
        if !entry.state.has_ended() {
            self.open.entry(action.clone()).or_default().insert(entry.hold());
        }
        if matches!(entry.state, State::Reverting(EndCause::Manual) | State::Reverted(EndCause::Manual)) {
            self.reverted_by_hand.insert(action.clone(), entry.changed_tick);
        }
        self.entries.insert(id.clone(), entry);
    }

    fn remove(&mut self, id: &str) {
        let Some(entry) = self.entries.remove(id) else { return };
        self.by_revision.remove(&entry.revision);
        self.deadlines.remove(&(entry.ends_tick(), id.to_owned()));
        if let Some(ids) = self.open.get_mut(&entry.request.action) {
            ids.remove(&entry.hold());
            if ids.is_empty() {
                self.open.remove(&entry.request.action);
            }
        }
    }

    /// Drops the oldest history, but nothing that a replayed approval or the rate limit could still depend on.
    pub(super) fn forget(&mut self) {
        let now = self.head.tick;
        let is_old = |entry: &&Entry| {
            entry.state.has_ended() && now > entry.remember_until_tick.max(entry.changed_tick + millis(MEMORY))
        };
        let old: Vec<String> = self.changed_after(0).filter(is_old).map(|entry| entry.request.id.clone()).collect();
        for id in &old[..old.len().saturating_sub(HISTORY_MAX)] {
            self.remove(id);
        }
        self.reverted_by_hand.retain(|_, at| now < *at + millis(MEMORY));
    }

    /// Makes every change so far durable.
    pub(super) fn save(&mut self, host: &mut impl Host) -> Result<(), Cause> {
        if !self.needs_rewrite {
            let records = self.records_after(self.saved_revision);
            host.append(&records).inspect_err(|_| self.needs_rewrite = true)?;
            self.records_on_disk += records.len();
            self.saved_revision = self.head.revision;
        }
        if self.needs_rewrite || self.records_on_disk > 3 * self.len() + COMPACTION_SLACK {
            let records = self.records_after(0);
            host.rewrite(&records).inspect_err(|_| self.needs_rewrite = true)?;
            self.records_on_disk = records.len();
            self.saved_revision = self.head.revision;
            self.needs_rewrite = false;
        }
        Ok(())
    }

    fn records_after(&self, revision: u64) -> Vec<Record> {
        let entries = self.changed_after(revision).map(|entry| Record::Entry(Box::new(entry.clone())));
        entries.chain([Record::Head(self.head.clone())]).collect()
    }
}
