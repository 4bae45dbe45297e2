//! The state of incidents, which is a fold over their [entries](Entry) and the actions on them.
//!
//! Both are records in the logs, and are only ever added. Neither order nor duplicates change the result, so nodes with
//! the same records agree. The [registrar](crate::registrar) writes the entries.
//!
//! # Rules
//!
//! Actions form a set, totally ordered by time and then event id, so all nodes agree on the order.
//!
//! 1. **Identity.** An incident may have several names. Entries that share one are one incident, shown under the id of
//!    the entry that opened it first. An action on any of the names applies to all.
//! 2. **State.** People's decisions apply in order. `ack` lasts until its `until`, or until `unack`, `resolve` or
//!    `reopen`. `resolve` covers evidence up to its time; later evidence reopens the incident. Otherwise only an entry
//!    ends it, even if it is acknowledged. A decision dated more than 20 minutes ahead takes effect once it no longer is.
//! 3. **Notified state.** For an incident and receiver, this is the `notify.sent` that reflects the newest change, not
//!    the one with the latest clock time. A node that knows less sends nothing.
//! 4. **Expiry.** Ended incidents and their actions are dropped when the records expire, and what an ongoing one
//!    rests on is [renewed](renewal) before that. Attempts and failures are dropped after 30 days, and a silence with
//!    its ends 366 days after its creation. Beyond the [limits](crate::limits), the rule with the most incidents and
//!    the member with the most actions lose their oldest. Of the silences, those that end first are dropped.
//!
//! A new action is timed after all actions known to its author, up to 20 minutes ahead of its clock, so a slow clock
//! cannot undo a decision.

mod case;
mod decided;
mod labels;
mod ledger;
mod member_problem;
mod record;
mod renewal;
mod reports;
mod sent;
mod shares;
mod sites;
mod view;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use vigil_assets::Inventory;
use vigil_model::limits::CLOCK_AHEAD_MAX_MS;
use vigil_model::{Class, Epoch, EventId, IncidentId, LogId, NodeId, NoticeId, Timestamp};

pub(crate) use case::LastEpisode;
pub use case::{Case, End, EndReason, Ending, Filing, OWN_LABELS, RuleVersion};
pub(crate) use decided::Decided;
pub use decided::{Acknowledged, Resolved};
pub(crate) use labels::Labelled;
pub use labels::{Excerpt, HOST, Host};
pub(crate) use ledger::Line;
pub use member_problem::MemberProblem;
pub use record::{EXCERPT_ACTION, Entry};
pub use reports::REFUSED_RULE;
pub use sent::LastNotified;
pub use sites::SiteIncidents;
pub use view::{Incident, State, TimelineEntry};

use self::ledger::Ledger;
use self::shares::Shares;
use self::sites::SiteDecisions;
use crate::action::{ActionKey, ActionKind, Decision, Failure, Recorded};
use crate::limits::{ACTIONS_MAX, recent_since};
use crate::silence::{Signature, Silences};

/// All retained incidents and their actions.
#[derive(Clone, Debug, Default)]
pub struct Incidents {
    pub(crate) ledger: Ledger,
    actions: BTreeMap<ActionKey, Arc<Recorded>>,
    shares: Shares,
    /// The actions on each name, in order.
    by_incident: BTreeMap<IncidentId, VecDeque<Arc<Recorded>>>,
    /// The sent notifications of each thread, by their number in it. A record does not name all incidents of its thread.
    by_thread: BTreeMap<NoticeId, BTreeSet<(u32, ActionKey)>>,
    silences: Silences,
    site_decisions: SiteDecisions,
}

/// Sorts before every record id.
const FIRST_PLACE: EventId =
    EventId { log: LogId { node: NodeId([0; 32]), epoch: Epoch([0; 16]) }, seq: 0, class: Class::Control, offset: 0 };

impl Incidents {
    /// Adds an entry from a log.
    pub fn enter(&mut self, record: EventId, entry: Entry, now: Timestamp) {
        self.ledger.add(Some(record), entry, now);
    }

    /// Whether anybody was notified of, or has decided about, an incident with this name.
    pub(crate) fn has_action_on(&self, name: IncidentId) -> bool {
        self.by_incident.contains_key(&name) || self.site_decisions.has_one_on(name)
    }

    /// Adds an action. Duplicates are ignored.
    pub fn act(&mut self, recorded: Recorded) {
        let place = recorded.key();
        if self.actions.contains_key(&place) {
            return;
        }
        self.act_on_silences(&recorded);
        let recorded = Arc::new(recorded);
        for incident in recorded.action.incidents() {
            let actions = self.by_incident.entry(incident).or_default();
            if let Err(index) = actions.binary_search_by_key(&place, |known| known.key()) {
                actions.insert(index, recorded.clone());
            }
        }
        if let ActionKind::Sent(sent) = &recorded.action.kind {
            self.by_thread.entry(sent.thread).or_default().insert((sent.repeat, place));
        }
        self.shares.add(&recorded);
        self.actions.insert(place, recorded);
        if self.actions.len() > ACTIONS_MAX
            && let Some(displaced) = self.shares.next_to_drop()
        {
            self.drop_action(displaced);
        }
    }

    fn act_on_silences(&mut self, recorded: &Recorded) {
        let action = &recorded.action;
        let signature =
            || Signature { at: action.at, record: recorded.record, by: action.by.clone(), note: action.note.clone() };
        match &action.kind {
            ActionKind::Silence(silence) => self.silences.make(silence.clone(), signature()),
            ActionKind::EndSilence(id, at) => self.silences.end(*id, *at, signature()),
            ActionKind::ExpireSilence(id) => self.silences.expire(*id, signature()),
            _ => {}
        }
    }

    /// Removes what is older than `oldest` or has otherwise expired. It visits everything.
    pub fn forget(&mut self, oldest: Timestamp, now: Timestamp) {
        let recent = recent_since(now);
        self.ledger.forget(oldest, recent);
        // What people have decided about an ongoing incident stays in force.
        let is_about_ongoing =
            |recorded: &Recorded| recorded.action.incidents().into_iter().any(|name| self.is_ongoing(name));
        let has_expired = |recorded: &&Arc<Recorded>| {
            let is_too_old = recorded.action.recorded_at() < oldest && !is_about_ongoing(recorded);
            !is_part_of_history(&recorded.action.kind) || is_too_old
        };
        let old = self.actions.range(..(recent, FIRST_PLACE)).map(|(_, recorded)| recorded);
        let expired: Vec<ActionKey> = old.filter(has_expired).map(|recorded| recorded.key()).collect();
        expired.into_iter().for_each(|place| self.drop_action(place));
        self.silences.forget(now);
        self.site_decisions.forget(oldest.min(recent), |name| self.ledger.is_ongoing(name));
    }

    /// Whether an incident has this name, and no entry has ended it.
    pub(crate) fn is_ongoing(&self, name: IncidentId) -> bool {
        self.ledger.is_ongoing(name)
    }

    /// Returns the time and the id of every record that is needed to read all this again, apart from recent attempts.
    pub fn records(&self) -> impl Iterator<Item = (Timestamp, EventId)> {
        let lasting = self.actions.values().filter(|recorded| is_part_of_history(&recorded.action.kind));
        let actions = lasting.chain(self.site_decisions.all()).map(|recorded| recorded.key());
        self.ledger.records().chain(actions).chain(self.silences.iter().flat_map(|(_, state)| state.records()))
    }

    /// Returns the records of labels that come from erased events.
    pub fn copies_of_erased(&self, is_erased: impl Fn(&EventId) -> bool) -> impl Iterator<Item = EventId> {
        self.ledger.copies_of_erased(is_erased)
    }

    /// Forgets the labels that were erased or come from erased events, and returns the names of their incidents.
    pub(crate) fn forget_erased_labels(&mut self, is_erased: impl Fn(&EventId) -> bool) -> Vec<IncidentId> {
        self.ledger.forget_erased(is_erased)
    }

    /// Replaces the inventory, and returns the incidents whose assets have changed.
    pub(crate) fn set_inventory(&mut self, inventory: Arc<Inventory>) -> Vec<IncidentId> {
        self.ledger.set_inventory(inventory)
    }

    pub fn inventory(&self) -> &Arc<Inventory> {
        &self.ledger.inventory
    }

    /// Forgets the erased silences and decisions, and returns whether there were any. The records of notifications
    /// stay, because without them the notifications would be sent again.
    pub(crate) fn forget_erased(&mut self, is_erased: &impl Fn(&EventId) -> bool) -> bool {
        let is_by_person = |kind: &ActionKind| kind.is_on_silence() || matches!(kind, ActionKind::Incident(..));
        let by_people = self.actions.values().filter(|recorded| is_by_person(&recorded.action.kind));
        let erased: Vec<ActionKey> = by_people.filter(|it| is_erased(&it.record)).map(|it| it.key()).collect();
        erased.iter().for_each(|place| self.drop_action(*place));
        let had_silences = self.silences.forget_erased(is_erased);
        let had_site_decisions = self.site_decisions.forget_erased(is_erased);
        !erased.is_empty() || had_silences || had_site_decisions
    }

    fn drop_action(&mut self, place: ActionKey) {
        let Some(recorded) = self.actions.remove(&place) else { return };
        self.shares.remove(&recorded);
        for incident in recorded.action.incidents() {
            let Some(actions) = self.by_incident.get_mut(&incident) else { continue };
            if let Ok(index) = actions.binary_search_by_key(&place, |known| known.key()) {
                actions.remove(index);
            }
            if actions.is_empty() {
                self.by_incident.remove(&incident);
            }
        }
        if let ActionKind::Sent(sent) = &recorded.action.kind {
            remove_from(&mut self.by_thread, &sent.thread, &(sent.repeat, place));
        }
    }

    /// Returns the cases, ordered by id.
    pub fn cases(&self) -> impl ExactSizeIterator<Item = &Arc<Case>> {
        self.ledger.cases()
    }

    /// Returns the cases of one rule.
    pub fn cases_of(&self, rule: &str) -> impl Iterator<Item = &Arc<Case>> {
        self.ledger.of_rule(rule)
    }

    /// Returns the case with this id or alias.
    pub fn case(&self, name: &IncidentId) -> Option<&Case> {
        self.ledger.case(*name).map(Arc::as_ref)
    }

    /// Returns events of an incident, first those of the hosts that have joined it last: they are why it is sent again.
    pub fn events_to_quote(&self, name: &IncidentId) -> Vec<EventId> {
        let Some(case) = self.case(name) else { return Vec::new() };
        let mut excerpts = self.ledger.excerpts_of(case);
        excerpts.sort_by_key(|excerpt| Reverse(excerpt.at));
        excerpts.iter().filter_map(|excerpt| excerpt.event).chain(case.episode.evidence.iter().copied()).collect()
    }

    /// Whether new incidents displace others that have not ended.
    pub fn is_full(&self) -> bool {
        self.ledger.is_full_of_ongoing()
    }

    /// Returns the time up to which incidents or actions may be missing for lack of room.
    pub fn incomplete_until(&self) -> Option<Timestamp> {
        self.ledger.dropped_until().max(self.next_displaced_action().map(|(at, _)| at))
    }

    /// Returns the member whose recent actions are being dropped.
    pub fn flooding_member(&self, now: Timestamp) -> Option<NodeId> {
        self.next_displaced_action().filter(|(at, _)| *at >= recent_since(now)).map(|(_, record)| record.log.node)
    }

    fn next_displaced_action(&self) -> Option<ActionKey> {
        self.shares.next_to_drop().filter(|_| self.actions.len() >= ACTIONS_MAX)
    }

    /// Every notification that is known to have failed, oldest first.
    pub fn failures(&self) -> impl Iterator<Item = (&Recorded, &Failure)> {
        self.actions.values().filter_map(|recorded| match &recorded.action.kind {
            ActionKind::Failed(failure) => Some((&**recorded, failure)),
            _ => None,
        })
    }

    pub fn silences(&self) -> &Silences {
        &self.silences
    }

    /// Returns the timestamp for a new action: later than every action its author knows of, so that a slow clock does
    /// not reorder them.
    pub fn stamp(&self, now: Timestamp) -> Timestamp {
        let last = self
            .actions
            .range(..(latest_of_peer(now), FIRST_PLACE))
            .next_back()
            .map_or(Timestamp::MIN, |((at, _), _)| *at);
        if last >= now { Timestamp(last.0 + 1) } else { now }
    }

    /// Returns the actions on an incident, under any of its ids, in order.
    fn about(&self, names: &[IncidentId]) -> impl Iterator<Item = &Arc<Recorded>> {
        let mut of_names = names.iter().filter_map(|name| self.by_incident.get(name));
        let mut merged = self.decisions_of_sole_site(names);
        // Every evaluation asks this several times for each incident, and most have one name.
        let only_list = if names.len() == 1 && merged.is_empty() { of_names.next() } else { None };
        merged.extend(of_names.flatten());
        merged.sort_by_key(|recorded| recorded.key());
        merged.dedup_by_key(|recorded| recorded.key());
        only_list.into_iter().flatten().chain(merged)
    }

    /// Returns the users' decisions, except those further in the future than the allowed clock skew: they would
    /// override everything until then.
    fn decisions(&self, names: &[IncidentId], now: Timestamp) -> impl Iterator<Item = (&Recorded, &Decision)> {
        let known = self.about(names).filter(move |recorded| recorded.action.at <= latest_of_peer(now));
        known.filter_map(|recorded| match &recorded.action.kind {
            ActionKind::Incident(_, decision) => Some((recorded.as_ref(), decision)),
            _ => None,
        })
    }
}

/// Whether an action is kept for as long as incidents are. The others only say who is trying to send what.
fn is_part_of_history(kind: &ActionKind) -> bool {
    matches!(kind, ActionKind::Incident(..) | ActionKind::Sent(_) | ActionKind::Escalated(_))
}

/// Returns the latest time within the allowed clock skew. Later timestamps are not trusted.
fn latest(now: Timestamp) -> Timestamp {
    now.plus_millis(CLOCK_AHEAD_MAX_MS as i64)
}

/// Returns the latest time that another member's clock may show. Both clocks may be off, in opposite directions.
fn latest_of_peer(now: Timestamp) -> Timestamp {
    latest(latest(now))
}

fn remove_from<K: Ord, V: Ord>(map: &mut BTreeMap<K, BTreeSet<V>>, key: &K, value: &V) {
    if let Some(values) = map.get_mut(key) {
        values.remove(value);
        if values.is_empty() {
            map.remove(key);
        }
    }
}
