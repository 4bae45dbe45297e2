//! The stored incidents: the join of all [entries](super::Entry), which may arrive in any order and more than once.
//!
//! Further evidence of an ongoing incident changes it in memory at once, and is recorded later. Every member sees the
//! same evidence, so they agree in the meantime.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use vigil_assets::Inventory;
use vigil_model::{Episode, EventId, GroupKey, IncidentId, NodeId, Timestamp};

use super::{Case, Entry, Excerpt, latest_of_peer, remove_from};
use crate::limits::{DROPPED_LINES_MAX, INCIDENTS_MAX};

/// Milliseconds for which an incident that has ended is kept, even if there are too many.
const END_KEPT_FOR: i64 = 3_600_000;

/// The rule and the group of an incident. Those of one line follow each other in time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Line(pub(crate) [u8; 16]);

impl Line {
    pub(crate) fn of(episode: &Episode) -> Line {
        Line(IncidentId::of(&episode.rule, &episode.group, Timestamp(0)).0)
    }
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Ledger {
    filed: BTreeMap<IncidentId, Filed>,
    /// The id for each name.
    ids: BTreeMap<IncidentId, IncidentId>,
    /// By line and first evidence.
    lines: BTreeSet<(Line, Timestamp, IncidentId)>,
    by_age: BTreeSet<(Timestamp, IncidentId)>,
    /// The two have separate limits, so that a long history never displaces an incident that needs attention.
    ongoing: Shelf,
    past: Shelf,
    /// By the name that they were written for, and host.
    excerpts: BTreeMap<(IncidentId, GroupKey), Kept>,
    /// For lines that have lost incidents for lack of room, the last evidence of those. They must not be opened again.
    dropped: BTreeMap<Line, Timestamp>,
    /// Entries from the future, which count once their time has come. A fast clock would else end all incidents.
    postponed: BTreeMap<(Timestamp, IncidentId, Option<EventId>), Case>,
    /// The time of the earliest entry.
    pub(crate) first_stated: Option<Timestamp>,
    pub(super) inventory: Arc<Inventory>,
}

#[derive(Clone, Debug)]
struct Filed {
    case: Arc<Case>,
    line: Line,
    /// The most that any entry has said.
    recorded: Extent,
    /// The last entry of each member, which includes all that its earlier ones said.
    records: BTreeMap<NodeId, (Timestamp, EventId)>,
    /// The time of this node's last entry, until it has read that back from its log.
    unconfirmed: Option<Timestamp>,
}

/// What grows in memory between two entries.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Extent {
    due: Timestamp,
    /// Whether it has ended after that evidence.
    has_ended: bool,
    count: u64,
    aliases: usize,
}

impl Extent {
    fn of(case: &Case) -> Extent {
        Extent {
            due: case.episode.due,
            has_ended: case.ending.end().is_some(),
            count: case.episode.count,
            aliases: case.episode.aliases.len(),
        }
    }

    fn max(self, other: Extent) -> Extent {
        let (due, has_ended) = (self.due, self.has_ended).max((other.due, other.has_ended));
        Extent { due, has_ended, count: self.count.max(other.count), aliases: self.aliases.max(other.aliases) }
    }
}

#[derive(Clone, Debug)]
struct Kept {
    excerpt: Excerpt,
    /// `None` until this node has read back its own record.
    record: Option<EventId>,
}

/// Incidents by rule and age.
#[derive(Clone, Debug, Default)]
struct Shelf {
    by_rule: BTreeMap<String, BTreeSet<(Timestamp, IncidentId)>>,
    len: usize,
}

impl Shelf {
    fn insert(&mut self, case: &Case) {
        self.by_rule.entry(case.episode.rule.clone()).or_default().insert((case.last_sign(), case.episode.id));
        self.len += 1;
    }

    fn remove(&mut self, case: &Case) {
        remove_from(&mut self.by_rule, &case.episode.rule, &(case.last_sign(), case.episode.id));
        self.len -= 1;
    }

    /// Returns the incident to drop if there are too many. A noisy rule displaces only its own.
    fn excess(&self) -> Option<IncidentId> {
        if self.len <= INCIDENTS_MAX {
            return None;
        }
        let (_, oldest) = self.by_rule.values().max_by_key(|incidents| incidents.len())?.first()?;
        Some(*oldest)
    }
}

impl Ledger {
    /// Adds an entry. `record` is `None` for one of this node that is not in its log yet.
    pub(crate) fn add(&mut self, record: Option<EventId>, entry: Entry, now: Timestamp) {
        match entry {
            Entry::Labels(excerpt) => self.add_excerpt(record, *excerpt),
            Entry::State(case) if case.filing.stated > latest_of_peer(now) => self.postpone(record, *case),
            Entry::State(case) => self.add_state(record, *case),
        }
    }

    /// Notes the record of an entry that this node has added without one. Returns `false` if it may say more than that.
    pub(crate) fn confirm(&mut self, record: EventId, entry: &Entry) -> bool {
        match entry {
            Entry::Labels(excerpt) => {
                let kept = self.excerpts.get_mut(&(excerpt.incident, excerpt.host));
                let Some(kept) = kept.filter(|it| it.record.is_none() && it.excerpt == **excerpt) else { return false };
                kept.record = Some(record);
            }
            Entry::State(case) => {
                let (stated, filed) = (case.filing.stated, self.filed.get_mut(&case.episode.id));
                let is_awaited = |it: &&mut Filed| it.unconfirmed == Some(stated) && it.recorded == Extent::of(case);
                let Some(filed) = filed.filter(is_awaited) else { return false };
                filed.unconfirmed = None;
                keep_latest(&mut filed.records, (stated, record));
            }
        }
        true
    }

    fn add_excerpt(&mut self, record: Option<EventId>, excerpt: Excerpt) {
        let key = (excerpt.incident, excerpt.host);
        if self.excerpts.get(&key).is_none_or(|kept| (kept.excerpt.rank(), kept.record) < (excerpt.rank(), record)) {
            self.excerpts.insert(key, Kept { excerpt, record });
            self.relabel(key.0);
        }
    }

    fn add_state(&mut self, record: Option<EventId>, case: Case) {
        self.first_stated = self.first_stated.into_iter().chain([case.filing.stated]).min();
        let known: BTreeSet<IncidentId> = case.names().filter_map(|name| self.id_of(name)).collect();
        if known.is_empty() && self.has_dropped(Line::of(&case.episode), case.episode.due) {
            return;
        }
        let mut recorded = Extent::of(&case);
        let mut records = BTreeMap::from_iter(record.map(|record| (record.log.node, (case.filing.stated, record))));
        let unconfirmed = record.is_none().then_some(case.filing.stated);
        let mut case = case;
        for earlier in known.into_iter().filter_map(|id| self.take(id)) {
            case = case.joined(&earlier.case);
            recorded = recorded.max(earlier.recorded);
            earlier.records.into_values().for_each(|entry| keep_latest(&mut records, entry));
        }
        case.label(&self.excerpts_of(&case), &self.inventory);
        let stated = case.filing.stated;
        self.put(Filed { line: Line::of(&case.episode), case: Arc::new(case), recorded, records, unconfirmed });
        self.make_room(stated);
    }

    /// Replaces an incident with one that has more evidence or more names, but the same id, labels and state.
    pub(crate) fn advance(&mut self, case: Case) {
        let Some(filed) = self.take(case.episode.id) else { return };
        debug_assert_eq!((case.ending, case.late), (filed.case.ending, filed.case.late), "only an entry changes these");
        self.put(Filed { case: Arc::new(case), ..filed });
    }

    /// Shows the present annotations of an alert, which change too often to be recorded each time. The last record
    /// still stands for them.
    pub(crate) fn refresh(&mut self, excerpt: Excerpt) {
        let key = (excerpt.incident, excerpt.host);
        let recorded = self.excerpts.get(&key).map(|kept| (kept.excerpt.at, kept.record));
        let (at, record) = recorded.unwrap_or((excerpt.at, None));
        self.excerpts.insert(key, Kept { excerpt: Excerpt { at, ..excerpt }, record });
        self.relabel(key.0);
    }

    fn take(&mut self, id: IncidentId) -> Option<Filed> {
        let filed = self.filed.remove(&id)?;
        let case = &filed.case;
        case.names().for_each(|name| _ = self.ids.remove(&name));
        self.lines.remove(&(filed.line, case.episode.from, id));
        self.by_age.remove(&(case.last_sign(), id));
        self.shelf_of(case).remove(case);
        Some(filed)
    }

    fn put(&mut self, filed: Filed) {
        let case = &filed.case;
        let id = case.episode.id;
        for name in case.names() {
            let other = self.ids.insert(name, id);
            debug_assert_eq!(other, None, "a name belongs to one incident");
        }
        self.lines.insert((filed.line, case.episode.from, id));
        self.by_age.insert((case.last_sign(), id));
        self.shelf_of(case).insert(case);
        self.filed.insert(id, filed);
    }

    fn shelf_of(&mut self, case: &Case) -> &mut Shelf {
        if case.late || case.ending.end().is_some() { &mut self.past } else { &mut self.ongoing }
    }

    /// Returns the incident to drop, if there are too many. One that has just ended stays until its end has been told.
    fn excess(&self, now: Timestamp) -> Option<IncidentId> {
        let may_go = |id: &IncidentId| {
            self.filed[id].case.filing.stated.plus_millis(END_KEPT_FOR) <= now || self.past.len > 2 * INCIDENTS_MAX
        };
        self.ongoing.excess().or_else(|| self.past.excess().filter(may_go))
    }

    fn make_room(&mut self, now: Timestamp) {
        while let Some(filed) = self.excess(now).and_then(|id| self.remove(id)) {
            let until = self.dropped.entry(filed.line).or_insert(Timestamp::MIN);
            *until = filed.case.episode.due.max(*until);
        }
        if self.dropped.len() > DROPPED_LINES_MAX {
            let mut times: Vec<Timestamp> = self.dropped.values().copied().collect();
            let (_, median, _) = times.select_nth_unstable(DROPPED_LINES_MAX / 2);
            self.dropped.retain(|_, until| *until > *median);
        }
    }

    /// Removes an incident with its excerpts.
    fn remove(&mut self, id: IncidentId) -> Option<Filed> {
        let filed = self.take(id)?;
        let keys: Vec<_> = self.kept_for(&filed.case).map(|kept| (kept.excerpt.incident, kept.excerpt.host)).collect();
        keys.iter().for_each(|key| drop(self.excerpts.remove(key)));
        Some(filed)
    }

    fn postpone(&mut self, record: Option<EventId>, case: Case) {
        self.postponed.insert((case.filing.stated, case.episode.id, record), case);
        if self.postponed.len() > INCIDENTS_MAX {
            self.postponed.pop_last();
        }
    }

    /// Postpones the incidents that were last recorded in what has become the future.
    pub(crate) fn clock_went_back(&mut self, now: Timestamp) {
        let ahead = self.cases().filter(|case| case.filing.stated > latest_of_peer(now));
        for id in ahead.map(|case| case.episode.id).collect::<Vec<_>>() {
            let Some(filed) = self.take(id) else { continue };
            self.postpone(filed.records.values().max().map(|(_, record)| *record), Arc::unwrap_or_clone(filed.case));
        }
    }

    /// Takes a postponed entry whose time has come.
    pub(crate) fn take_due(&mut self, now: Timestamp) -> Option<(Option<EventId>, Entry)> {
        let first = self.postponed.first_entry().filter(|first| first.key().0 <= latest_of_peer(now))?;
        let ((_, _, record), case) = first.remove_entry();
        Some((record, Entry::State(Box::new(case))))
    }

    /// Drops the incidents that ended before `oldest`, and the excerpts from before `stray` that belong to none.
    pub(super) fn forget(&mut self, oldest: Timestamp, stray: Timestamp) {
        let old = self.by_age.iter().take_while(|(at, _)| *at < oldest).map(|(_, id)| *id);
        let expired: Vec<_> =
            old.filter(|id| self.filed[id].case.ending.end().is_some_and(|end| end.at < oldest)).collect();
        expired.into_iter().for_each(|id| drop(self.remove(id)));
        let Ledger { excerpts, ids, postponed, .. } = self;
        excerpts.retain(|(name, _), kept| ids.contains_key(name) || kept.excerpt.at >= stray || !postponed.is_empty());
    }

    /// Returns the records that copy an erased event.
    pub(super) fn copies_of_erased(&self, is_erased: impl Fn(&EventId) -> bool) -> impl Iterator<Item = EventId> {
        self.excerpts.values().filter(move |kept| kept.excerpt.event.iter().any(&is_erased)).filter_map(|it| it.record)
    }

    /// Drops the excerpts that were erased or copy an erased event, and returns the names that they were for.
    pub(super) fn forget_erased(&mut self, is_erased: impl Fn(&EventId) -> bool) -> Vec<IncidentId> {
        let is_gone = |kept: &Kept| kept.record.iter().chain(&kept.excerpt.event).any(&is_erased);
        let names: Vec<_> = self.excerpts.values().filter(|kept| is_gone(kept)).map(|it| it.excerpt.incident).collect();
        self.excerpts.retain(|_, kept| !is_gone(kept));
        names.iter().for_each(|name| self.relabel(*name));
        names
    }

    /// Looks up all assets again, and returns the incidents whose assets have changed.
    pub(super) fn set_inventory(&mut self, inventory: Arc<Inventory>) -> Vec<IncidentId> {
        self.inventory = inventory;
        let before: Vec<Arc<Case>> = self.cases().cloned().collect();
        before.iter().for_each(|case| self.relabel(case.episode.id));
        let has_changed = |old: &&Arc<Case>| self.case(old.episode.id).is_some_and(|new| new != *old);
        before.iter().filter(has_changed).map(|case| case.episode.id).collect()
    }

    fn relabel(&mut self, name: IncidentId) {
        let Some(mut case) = self.case(name).map(|case| Case::clone(case)) else { return };
        case.label(&self.excerpts_of(&case), &self.inventory);
        self.filed.entry(case.episode.id).and_modify(|filed| filed.case = Arc::new(case));
    }

    fn kept_for<'l>(&'l self, case: &Case) -> impl Iterator<Item = &'l Kept> {
        let of_name = |name| self.excerpts.range((name, GroupKey([0; 16]))..=(name, GroupKey([u8::MAX; 16])));
        case.names().flat_map(of_name).map(|(_, kept)| kept)
    }

    /// Returns the excerpt that counts for each host of an incident.
    pub(crate) fn excerpts_of(&self, case: &Case) -> Vec<&Excerpt> {
        let mut all: Vec<&Excerpt> = self.kept_for(case).map(|kept| &kept.excerpt).collect();
        all.sort_by(|a, b| a.host.cmp(&b.host).then_with(|| b.rank().cmp(&a.rank())));
        all.dedup_by_key(|excerpt| excerpt.host);
        all
    }

    pub(crate) fn id_of(&self, name: IncidentId) -> Option<IncidentId> {
        self.ids.get(&name).copied()
    }

    /// Returns the incident that has this id or alias.
    pub(crate) fn case(&self, name: IncidentId) -> Option<&Arc<Case>> {
        Some(&self.filed[self.ids.get(&name)?].case)
    }

    pub(super) fn is_ongoing(&self, name: IncidentId) -> bool {
        self.case(name).is_some_and(|case| case.ending.end().is_none())
    }

    pub(crate) fn line_of(&self, name: IncidentId) -> Option<Line> {
        Some(self.filed[self.ids.get(&name)?].line)
    }

    /// Returns all incidents, ordered by id.
    pub(super) fn cases(&self) -> impl ExactSizeIterator<Item = &Arc<Case>> {
        self.filed.values().map(|filed| &filed.case)
    }

    pub(super) fn of_rule(&self, rule: &str) -> impl Iterator<Item = &Arc<Case>> {
        let shelved = [&self.ongoing, &self.past].map(|shelf| shelf.by_rule.get(rule));
        shelved.into_iter().flatten().flatten().map(|(_, id)| &self.filed[id].case)
    }

    /// Returns the incidents with a sign of life since a time, the latest first.
    pub(super) fn active_since(&self, since: Timestamp) -> impl Iterator<Item = &Arc<Case>> {
        self.by_age.iter().rev().take_while(move |(at, _)| *at >= since).map(|(_, id)| &self.filed[id].case)
    }

    /// Returns the incidents of a line that began no later than `until`, the latest first.
    pub(crate) fn in_line(&self, line: Line, until: Timestamp) -> impl Iterator<Item = &Arc<Case>> {
        let range = (line, Timestamp::MIN, IncidentId([0; 16]))..=(line, until, IncidentId([u8::MAX; 16]));
        self.lines.range(range).rev().map(|(_, _, id)| &self.filed[id].case)
    }

    /// Whether an incident with this last evidence may have been dropped for lack of room. While there is none,
    /// further evidence does not bring it back, or it would displace the next.
    pub(crate) fn has_dropped(&self, line: Line, due: Timestamp) -> bool {
        self.dropped.get(&line).is_some_and(|until| due <= *until || self.is_full_of_ongoing())
    }

    /// Returns the latest evidence of the incidents that were dropped for lack of room.
    pub(super) fn dropped_until(&self) -> Option<Timestamp> {
        self.dropped.values().max().copied()
    }

    pub(super) fn is_full_of_ongoing(&self) -> bool {
        self.ongoing.len >= INCIDENTS_MAX
    }

    /// Whether no entry has all the evidence and names of this incident.
    pub(crate) fn is_ahead_of_records(&self, case: &Case) -> bool {
        self.filed.get(&case.episode.id).is_some_and(|filed| filed.recorded.max(Extent::of(case)) != filed.recorded)
    }

    /// Whether a member that knows only the entries would not recognise one of its names, or would take it for resolved.
    pub(crate) fn contradicts_records(&self, case: &Case, resolved_at: Option<Timestamp>) -> bool {
        let Some(Filed { recorded, .. }) = self.filed.get(&case.episode.id) else { return false };
        let has_reopened = resolved_at.is_some_and(|at| (recorded.due..case.episode.due).contains(&at));
        let has_undone_end = recorded.has_ended && case.ending.end().is_none();
        has_reopened || has_undone_end || case.episode.aliases.len() > recorded.aliases
    }

    /// Returns the records from which all incidents can be read again.
    pub(super) fn records(&self) -> impl Iterator<Item = (Timestamp, EventId)> {
        let states = self.filed.values().flat_map(|filed| filed.records.values().copied());
        let excerpts = self.excerpts.values().filter_map(|kept| Some((kept.excerpt.at, kept.record?)));
        let postponed = self.postponed.keys().filter_map(|(at, _, record)| Some((*at, (*record)?)));
        states.chain(excerpts).chain(postponed)
    }
}

fn keep_latest(by_author: &mut BTreeMap<NodeId, (Timestamp, EventId)>, entry @ (_, record): (Timestamp, EventId)) {
    by_author.entry(record.log.node).and_modify(|latest| *latest = entry.max(*latest)).or_insert(entry);
}
