//! Incident state, computed as a fold over the current episodes and the set of all actions.
//!
//! An episode is itself a function of the findings, so its latest version replaces the previous one. Actions are only
//! ever added. Neither order nor duplicates change the result, so nodes with the same data agree.
//!
//! Expiry depends only on the item and the time, so all nodes expire alike: incidents and actions [`INCIDENT_DAYS_MAX`]
//! days after their last activity, silences once they must have ended.
//!
//! # Rules
//!
//! Actions form a set, totally ordered by time and then event id, so all nodes agree on the order.
//!
//! 1. **Identity.** An episode may have several ids. Episodes that share one are one incident, shown under the smallest
//!    id. An action on any of the ids applies to all.
//! 2. **State.** People's decisions apply in order. `ack` lasts until its `until`, or until `unack`, `resolve` or
//!    `reopen`. `resolve` covers evidence up to its time; later evidence reopens the incident. After `resolve_after`
//!    without evidence it resolves itself, even if acknowledged. A decision dated more than 20 minutes ahead takes
//!    effect once it no longer is. An [alert](crate::alerts) also resolves when its source says that it has ended.
//! 3. **Notified state.** For an incident and receiver, this is the `notify.sent` that reflects the newest change, not
//!    the one with the latest clock time. A node that knows less sends nothing.
//! 4. **Expiry.** An episode is dropped from memory 30 days after its last evidence, an action 30 days after its time,
//!    and a silence with its ends 366 days after its creation. Beyond 20,000 incidents or 200,000 actions, the oldest
//!    are dropped; actions only from the member that has the most. Beyond 20,000 silences, those that end first are.
//!    The logs keep everything.
//!
//! A new action is timed after all actions known to its author, up to 20 minutes ahead of its clock, so a slow clock
//! cannot undo a decision.

mod case;
mod decided;
mod member_problem;
mod names;
mod sent;
mod shares;
mod sites;
mod view;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use vigil_model::limits::CLOCK_AHEAD_MAX_MS;
use vigil_model::{Class, Epoch, EventId, IncidentId, LogId, NodeId, NoticeId, Timestamp};

use crate::limits::{ACTIONS_MAX, INCIDENT_DAYS_MAX, INCIDENTS_MAX};

pub use case::{Case, Ending, Labelling, OWN_LABELS, REFUSED_RULE};
pub use decided::{Acknowledged, Resolved};
pub use member_problem::MemberProblem;
pub use sites::SiteIncidents;
pub use view::{Incident, IncidentTimeouts, State, TimelineEntry};

use self::names::NameIndex;
use self::shares::Shares;
use self::sites::SiteDecisions;
use crate::action::{ActionKey, ActionKind, Decision, Failure, NoticeRecord, Recorded};
use crate::notice::Status;
use crate::silence::{Signature, Silences};

/// All retained incidents and their actions.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Incidents {
    /// The time up to which cases are known, if that may be earlier than the present.
    pub(crate) detected_until: Option<Timestamp>,
    cases: BTreeMap<IncidentId, Arc<Case>>,
    /// Ordered by (last activity, id): the eviction order.
    oldest: BTreeSet<(Timestamp, IncidentId)>,
    names: NameIndex,
    actions: BTreeMap<ActionKey, Arc<Recorded>>,
    shares: Shares,
    by_incident: BTreeMap<IncidentId, BTreeSet<ActionKey>>,
    /// The sent notifications of each thread, by their number in it. A record does not name all incidents of its thread.
    by_thread: BTreeMap<NoticeId, BTreeSet<(u32, ActionKey)>>,
    silences: Silences,
    site_decisions: SiteDecisions,
}

/// Sorts before every record id.
const FIRST_PLACE: EventId =
    EventId { log: LogId { node: NodeId([0; 32]), epoch: Epoch([0; 16]) }, seq: 0, class: Class::Control, offset: 0 };

/// The last notification about an incident to one receiver. Ordered by the sender's knowledge first, not by its clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct LastNotified {
    /// The incident's last change known to the sender.
    pub as_of: Timestamp,
    /// The reported status.
    pub status: Status,
    /// When it was sent.
    pub at: Timestamp,
    /// The first notification of its thread.
    pub thread: NoticeId,
    /// The number of the thread's latest notification, from 0.
    pub repeat: u32,
}

impl Incidents {
    /// Adds a new or changed episode with its labels.
    pub fn see(&mut self, case: Case) {
        let id = case.episode.id;
        let case = Arc::new(case);
        if case.late && self.cases.get(&id).is_some_and(|known| !known.late) {
            return;
        }
        match self.cases.get(&id) {
            Some(known) => {
                self.oldest.remove(&(known.last_sign(), id));
                // A long episode has a thousand aliases, and is reported again for every count.
                if known.episode.aliases != case.episode.aliases {
                    self.names.replace(id, &names_of(&[known]), &names_of(&[&case]));
                }
            }
            None => self.names.replace(id, &[], &names_of(&[&case])),
        }
        self.oldest.insert((case.last_sign(), id));
        self.cases.insert(id, case);
        while self.cases.len() > INCIDENTS_MAX {
            let (_, oldest) = *self.oldest.first().expect("each case has its place by age");
            self.drop_case(&oldest);
        }
    }

    /// Whether a case belongs to a known incident, by its id or by an alias. After a start, only the notifications and
    /// decisions in the log show that.
    pub fn has_incident_of(&self, case: &Case) -> bool {
        let is_known = |id: &IncidentId| self.knows(id) || self.by_incident.contains_key(id);
        is_known(&case.episode.id) || case.episode.aliases.iter().any(is_known)
    }

    /// Whether there is a case with this id.
    pub(crate) fn knows(&self, id: &IncidentId) -> bool {
        self.cases.contains_key(id)
    }

    /// Adds a case that a node reports on its own, merging it with earlier reports.
    pub fn report(&mut self, case: Case) {
        let joined = match self.cases.get(&case.episode.id) {
            Some(known) => case.joined(known),
            None => case,
        };
        self.see(joined);
    }

    /// Adds an action. Duplicates are ignored.
    pub fn act(&mut self, recorded: Recorded) {
        let place = recorded.key();
        if self.actions.contains_key(&place) {
            return;
        }
        self.act_on_silences(&recorded);
        if let Some(case) = Case::opened_by(&recorded) {
            self.report(case);
        }
        for incident in recorded.action.incidents() {
            self.by_incident.entry(incident).or_default().insert(place);
        }
        if let ActionKind::Sent(sent) = &recorded.action.kind {
            self.by_thread.entry(sent.thread).or_default().insert((sent.repeat, place));
        }
        self.shares.add(&recorded);
        self.actions.insert(place, Arc::new(recorded));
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

    /// Removes everything that has expired at `now`.
    pub fn forget(&mut self, now: Timestamp) {
        let oldest = now.plus_millis(-INCIDENT_DAYS_MAX * 86_400_000);
        while let Some((_, id)) = self.oldest.first().copied().filter(|(to, _)| *to < oldest) {
            self.drop_case(&id);
        }
        while self.actions.first_key_value().is_some_and(|((at, _), _)| *at < oldest) {
            self.drop_first_action();
        }
        self.silences.forget(now);
        self.site_decisions.forget(oldest);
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

    fn drop_case(&mut self, id: &IncidentId) {
        let Some(case) = self.cases.remove(id) else { return };
        self.oldest.remove(&(case.last_sign(), *id));
        self.names.replace(*id, &names_of(&[&case]), &[]);
    }

    fn drop_first_action(&mut self) {
        if let Some(first) = self.actions.keys().next().copied() {
            self.drop_action(first);
        }
    }

    fn drop_action(&mut self, place: ActionKey) {
        let Some(recorded) = self.actions.remove(&place) else { return };
        self.shares.remove(&recorded);
        for incident in recorded.action.incidents() {
            remove_from(&mut self.by_incident, &incident, &place);
        }
        if let ActionKind::Sent(sent) = &recorded.action.kind {
            remove_from(&mut self.by_thread, &sent.thread, &(sent.repeat, place));
        }
    }

    /// Returns the cases, ordered by id.
    pub fn cases(&self) -> impl ExactSizeIterator<Item = &Arc<Case>> {
        self.cases.values()
    }

    /// Whether incidents or actions are being dropped before they expire.
    pub fn is_full(&self) -> bool {
        self.cases.len() >= INCIDENTS_MAX || self.actions.len() >= ACTIONS_MAX
    }

    /// Returns the member whose actions are being dropped before they expire.
    pub fn flooding_member(&self) -> Option<NodeId> {
        if self.actions.len() < ACTIONS_MAX {
            return None;
        }
        self.shares.next_to_drop().map(|(_, record)| record.log.node)
    }

    /// Returns the case with this id.
    pub fn case(&self, id: &IncidentId) -> Option<&Case> {
        self.cases.get(id).map(Arc::as_ref)
    }

    /// Whether it holds exactly this case.
    pub fn has(&self, case: &Case) -> bool {
        self.cases.get(&case.episode.id).is_some_and(|known| **known == *case)
    }

    /// Whether `case` is a known one with the same or later evidence, and no other change that a decision depends on.
    pub(crate) fn only_goes_on(&self, case: &Case) -> bool {
        self.cases.get(&case.episode.id).is_some_and(|known| {
            let old = &known.episode;
            let new = &case.episode;
            (&known.labels, known.late, known.ending) == (&case.labels, case.late, case.ending)
                && (&old.aliases, old.from, old.severity) == (&new.aliases, new.from, new.severity)
                && known.labelling == case.labelling
                && known.assets == case.assets
                && known.sole_site == case.sole_site
                && old.withdrawn == new.withdrawn
                && old.due <= new.due
        })
    }

    /// Whether a notification of this period is about an incident that is not known, as after a change of its rule.
    pub fn lacks_notified_incident(&self, period: &Range<Timestamp>) -> bool {
        let actions = self.actions.values().map(|recorded| &recorded.action);
        let sent = actions.filter(|action| period.contains(&action.at) && matches!(action.kind, ActionKind::Sent(_)));
        sent.flat_map(|action| action.incidents()).any(|name| self.cases_of(name).is_empty())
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

    /// Returns the newest state of an incident, under any of its ids, that was sent to a receiver.
    pub fn last_notified(&self, names: &[IncidentId], receiver: &str, now: Timestamp) -> Option<LastNotified> {
        let notices = self.about(names).filter_map(|recorded| match &recorded.action.kind {
            ActionKind::Sent(notice_record) if notice_record.receiver == receiver => {
                notified_by(notice_record, recorded.action.at, names, now)
            }
            _ => None,
        });
        let last = notices.max()?;
        let (repeat, _) = *self.by_thread.get(&last.thread)?.last()?;
        Some(LastNotified { repeat, ..last })
    }

    /// Returns the handle that `via` assigned to the first notification of a thread about one of these incidents.
    pub(crate) fn name_at<'n>(
        &self,
        mut incidents: impl Iterator<Item = &'n IncidentId>,
        thread: &NoticeId,
        via: &str,
    ) -> Option<&str> {
        incidents.find_map(|incident| {
            self.about(std::slice::from_ref(incident)).find_map(|recorded| match &recorded.action.kind {
                ActionKind::Sent(notice_record)
                    if notice_record.notice == *thread
                        && notice_record.via == via
                        && !recorded.action.note.is_empty() =>
                {
                    Some(recorded.action.note.as_str())
                }
                _ => None,
            })
        })
    }

    /// Whether any node attempted to notify the receiver of the incident.
    pub fn was_tried(&self, names: &[IncidentId], receiver: &str) -> bool {
        self.about(names).any(|recorded| match &recorded.action.kind {
            ActionKind::Attempt(notice_record) => notice_record.receiver == receiver,
            _ => false,
        })
    }

    /// Returns the node other than `me` that has last notified of an incident, if it has said that the incident fires.
    pub(crate) fn other_announcer(&self, names: &[IncidentId], me: NodeId) -> Option<NodeId> {
        let of_others = self.about(names).filter(|recorded| recorded.author() != me);
        let statuses = of_others.filter_map(|recorded| match &recorded.action.kind {
            ActionKind::Sent(notice_record) => Some((recorded.author(), notice_record.status)),
            _ => None,
        });
        statuses.last().filter(|(_, status)| *status == Status::Firing).map(|(author, _)| author)
    }

    /// Returns the actions on an incident, under any of its ids, in order.
    fn about(&self, names: &[IncidentId]) -> impl Iterator<Item = &Arc<Recorded>> {
        let mut places: Vec<&ActionKey> =
            names.iter().filter_map(|name| self.by_incident.get(name)).flatten().collect();
        if names.len() > 1 {
            places.sort_unstable();
            places.dedup();
        }
        let mut actions: Vec<_> = places.into_iter().filter_map(|place| self.actions.get(place)).collect();
        let of_site = self.decisions_of_sole_site(names);
        if !of_site.is_empty() {
            actions.extend(of_site);
            actions.sort_by_key(|recorded| recorded.key());
        }
        actions.into_iter()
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

/// Returns the ids and aliases of these cases, in ascending order.
fn names_of(cases: &[&Arc<Case>]) -> Vec<IncidentId> {
    let mut names = Vec::new();
    for episode in cases.iter().map(|case| &case.episode) {
        names.extend_from_slice(&episode.aliases);
        names.push(episode.id);
    }
    // The stable sort merges the sorted runs, and big-endian numbers compare like their bytes, only faster.
    names.sort_by_key(|name| u128::from_be_bytes(name.0));
    names.dedup();
    names
}

/// Returns the latest time within the allowed clock skew. Later timestamps are not trusted.
fn latest(now: Timestamp) -> Timestamp {
    now.plus_millis(CLOCK_AHEAD_MAX_MS as i64)
}

/// Returns the latest time that another member's clock may show. Both clocks may be off, in opposite directions.
fn latest_of_peer(now: Timestamp) -> Timestamp {
    latest(latest(now))
}

fn notified_by(
    notice_record: &NoticeRecord,
    at: Timestamp,
    names: &[IncidentId],
    now: Timestamp,
) -> Option<LastNotified> {
    let entry = |name| {
        notice_record
            .notified
            .binary_search_by_key(name, |notified| notified.incident)
            .ok()
            .map(|at| notice_record.notified[at])
    };
    let as_of = names.iter().filter_map(entry).map(|notified| notified.as_of).max()?;
    // The notification counts, but its claims about the future do not.
    let at = if at <= latest_of_peer(now) { at } else { Timestamp::MIN };
    let as_of = if as_of <= latest(now) && at > Timestamp::MIN { as_of } else { Timestamp::MIN };
    Some(LastNotified {
        as_of,
        status: notice_record.status,
        at,
        thread: notice_record.thread,
        repeat: notice_record.repeat,
    })
}

fn remove_from<K: Ord, V: Ord>(map: &mut BTreeMap<K, BTreeSet<V>>, key: &K, value: &V) {
    if let Some(values) = map.get_mut(key) {
        values.remove(value);
        if values.is_empty() {
            map.remove(key);
        }
    }
}
