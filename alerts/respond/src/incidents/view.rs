//! Computes the current view of an incident: its merged ids, its state and its timeline.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use vigil_lifecycle::Phase;
use vigil_model::{EventId, IncidentId, SilenceId, Timestamp};

use super::decided::Decided;
use super::{Acknowledged, Case, Ending, Incidents, Resolved, names_of};
use crate::action::{ActionKind, Recorded};
use crate::escalation::{Link, Position, StepRecord};
use crate::silence::Silence;

/// Timeouts that change an incident's state, in milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct IncidentTimeouts {
    /// An incident resolves itself this long after its last activity.
    pub resolve_after: i64,
    /// An incident that was never notified becomes historical this long after its last activity. `None` if no route has
    /// a receiver.
    pub late_after: Option<i64>,
}

/// The state of an incident.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum State {
    /// It needs attention.
    Open,
    /// A user has acknowledged it.
    Acknowledged(Acknowledged),
    /// A user or node has resolved it.
    Resolved(Resolved),
    /// There was no new evidence for long enough.
    Quiet,
    /// Late data or an erasure removed its evidence, or its rule is no longer enabled.
    Withdrawn,
    /// A silence covers it.
    Silenced {
        /// The silences that cover it, in ascending order.
        by: Vec<SilenceId>,
        /// When the last of them ends.
        until: Timestamp,
    },
    /// It was detected too late to notify anyone.
    Historical,
}

impl State {
    /// Whether it is over.
    pub fn is_over(&self) -> bool {
        matches!(self, State::Resolved(_) | State::Quiet | State::Withdrawn)
    }

    /// Returns the name of the state.
    pub fn name(&self) -> &'static str {
        match self {
            State::Open => "open",
            State::Acknowledged(_) => "acknowledged",
            State::Resolved(_) | State::Quiet | State::Withdrawn => "resolved",
            State::Silenced { .. } => "silenced",
            State::Historical => "historical",
        }
    }
}

/// One incident, as of a time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Incident {
    /// The smallest of its ids, which is the one displayed.
    pub id: IncidentId,
    /// All its ids, in ascending order.
    pub names: Vec<IncidentId>,
    /// The ids of its cases.
    pub(crate) cases: BTreeSet<IncidentId>,
    /// Its case. Of several under different ids, the one that starts first.
    pub case: Arc<Case>,
    pub state: State,
    /// The assignee.
    pub assigned: Option<String>,
    /// The escalation policies that workflows have referred it to.
    pub(crate) referred: Vec<String>,
    /// Everyone who has acknowledged or resolved it, in order, without duplicates.
    pub taken_by: Vec<String>,
    /// Time of its last evidence, or of the last decision that changed its state.
    pub changed: Timestamp,
    /// When its last evidence was due, or when it last became unattended. It is notified only while this is recent.
    pub fresh: Timestamp,
    /// When it last became unattended again. Its escalation resumes then.
    pub(crate) woke: Option<Timestamp>,
    /// When it was last resolved or reopened. Its escalation starts anew after that.
    pub restarted: Option<Timestamp>,
}

/// An entry in an incident's timeline.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TimelineEntry {
    /// Event time of the first evidence.
    Began(Timestamp),
    /// Event time of the last evidence.
    LastEvidence(Timestamp),
    /// An action by a user or node.
    Done(Arc<Recorded>),
}

impl TimelineEntry {
    /// Returns the time of the entry.
    pub fn at(&self) -> Timestamp {
        match self {
            TimelineEntry::Began(at) | TimelineEntry::LastEvidence(at) => *at,
            TimelineEntry::Done(recorded) => recorded.action.at,
        }
    }
}

impl Incidents {
    /// Returns the incident that has this id or alias.
    pub fn incident(&self, name: &IncidentId, terms: &IncidentTimeouts, now: Timestamp) -> Option<Incident> {
        self.named(std::iter::once(name), terms, now).pop()
    }

    /// Returns every incident once, ordered by the id of its first case.
    pub fn all(&self, terms: &IncidentTimeouts, now: Timestamp) -> Vec<Incident> {
        self.named(self.cases.keys(), terms, now)
    }

    /// Returns the incidents that an acknowledgement link is about, as far as this node knows them.
    pub fn of_link(&self, link: &Link, terms: &IncidentTimeouts, now: Timestamp) -> Vec<Incident> {
        let notices = || {
            self.actions.values().filter_map(|recorded| match &recorded.action.kind {
                ActionKind::Attempt(notice) | ActionKind::Sent(notice) => Some((recorded, notice)),
                _ => None,
            })
        };
        // The notifications that were bundled into one message are recorded together when it is accepted.
        let acceptance = |recorded: &Recorded| match &recorded.action.kind {
            ActionKind::Sent(sent) if sent.via == link.channel => Some((recorded.author(), recorded.action.at)),
            _ => None,
        };
        let own = notices().filter(|(_, notice)| notice.thread == link.thread && notice.repeat == link.repeat);
        let accepted: BTreeSet<_> = own.filter_map(|(recorded, _)| acceptance(recorded)).collect();
        let mut names = vec![link.incident];
        for (recorded, notice) in notices() {
            let is_in_thread = notice.thread == link.thread && notice.repeat <= link.repeat;
            if is_in_thread || acceptance(recorded).is_some_and(|it| accepted.contains(&it)) {
                names.extend(recorded.action.incidents());
            }
        }
        self.named(names.iter(), terms, now)
    }

    /// Returns the incidents that have one of these names, each once.
    pub(crate) fn named<'n>(
        &self,
        wanted: impl Iterator<Item = &'n IncidentId>,
        terms: &IncidentTimeouts,
        now: Timestamp,
    ) -> Vec<Incident> {
        let active = self.silences.active(now);
        let mut seen = BTreeSet::new();
        let mut incidents = Vec::new();
        for id in wanted {
            if seen.contains(id) {
                continue;
            }
            let cases = self.cases_of(*id);
            if cases.first().is_some_and(|first| !seen.contains(first)) {
                seen.extend(cases.iter().copied());
                incidents.push(self.view(cases, &active, terms, now));
            }
        }
        incidents
    }

    /// Returns the ids of the cases of the incident that has this name.
    pub(crate) fn cases_of(&self, name: IncidentId) -> BTreeSet<IncidentId> {
        self.names.cases_of(name)
    }

    /// Whether an action about the incident is dated after `now`, and so may take effect later.
    pub(crate) fn has_future_action(&self, incident: &Incident, now: Timestamp) -> bool {
        self.about(&incident.names).any(|recorded| recorded.action.at > now)
    }

    /// Returns the incident's timeline, in order. Its evidence is listed in [`Case::episode`].
    pub fn timeline(&self, incident: &Incident) -> Vec<TimelineEntry> {
        let episode = &incident.case.episode;
        let mut moments = vec![TimelineEntry::Began(episode.from)];
        if episode.to > episode.from {
            moments.push(TimelineEntry::LastEvidence(episode.to));
        }
        let mut steps: BTreeMap<Position, Vec<&StepRecord>> = BTreeMap::new();
        for recorded in self.about(&incident.names) {
            if let ActionKind::Escalated(step) = &recorded.action.kind {
                let shown = steps.entry(step.position).or_default();
                if shown.iter().any(|earlier| step.repeats(earlier)) {
                    continue;
                }
                shown.push(step);
            }
            moments.push(TimelineEntry::Done(recorded.clone()));
        }
        moments.sort_by_key(TimelineEntry::at);
        moments
    }

    fn view(
        &self,
        ids: BTreeSet<IncidentId>,
        active: &[(SilenceId, Timestamp, &Silence)],
        terms: &IncidentTimeouts,
        now: Timestamp,
    ) -> Incident {
        let cases: &[_] = &Vec::from_iter(ids.iter().map(|id| &self.cases[id]));
        let names = names_of(cases);
        let first = cases.iter().min_by_key(|case| {
            let episode = &case.episode;
            (is_withdrawn(case, cases), case.late, episode.from, episode.id)
        });
        let case = continued(first.expect("a name without a case is no incident"), cases);
        let to = case.episode.due;
        let mut decided = Decided::of(self.decisions(&names, now), to, terms.resolve_after, now);
        if let Ending::Ended(at) = case.ending {
            decided.end(at);
        }
        let fresh = decided.woke.max(decided.referred_at).map_or(to, |woke| woke.max(to));
        let changed = decided.changed.map_or(to, |changed| changed.max(to));
        let assigned = decided.assigned.clone();
        let referred = decided.referred.clone();
        let taken_by = decided.taken_by.clone();
        let Decided { woke, restarted, .. } = decided;
        let mut state = if is_withdrawn(&case, cases) {
            State::Withdrawn
        } else {
            let is_quiet = case.ending != Ending::WhenReported && now >= fresh.plus_millis(terms.resolve_after);
            state(decided, is_quiet, cases, active)
        };
        let is_old = terms.late_after.is_some_and(|late| now > fresh.plus_millis(late));
        // An incident that was over before its events arrived is shown for as long as if they had just happened.
        let lasts = |from: Timestamp| from.plus_millis(terms.resolve_after);
        let is_backfill = case.arrived.is_some_and(|arrived| arrived >= lasts(fresh) && now < lasts(arrived));
        let is_history = (state == State::Open && (is_old || case.late)) || (state == State::Quiet && is_backfill);
        // It does not become historical if it already has a notification or decision.
        if is_history && self.about(&names).next().is_none() {
            state = State::Historical;
        }
        Incident {
            id: names[0],
            names,
            cases: ids,
            case,
            state,
            assigned,
            referred,
            taken_by,
            changed,
            fresh,
            woke,
            restarted,
        }
    }
}

/// Late events can refute a shortfall piece by piece. Its rest then gets a new id, and is withdrawn only under that.
fn is_withdrawn(case: &Case, cases: &[&Arc<Case>]) -> bool {
    let episode = &case.episode;
    let may_lack_events = case.alert.is_none() && (episode.count == 0 || !episode.unheard.is_empty());
    let is_withdrawn_rest = |other: &&Arc<Case>| {
        let rest = &other.episode;
        rest.withdrawn && rest.from > episode.from && rest.due >= episode.due && rest.aliases.contains(&episode.id)
    };
    episode.withdrawn || (may_lack_events && cases.iter().any(is_withdrawn_rest))
}

/// Extends a case to the last evidence of the cases that continue it. If late counts show that a rule did not hold in
/// an episode's first window, the rest is reported under a new id with the earlier one as an alias.
fn continued(first: &Arc<Case>, cases: &[&Arc<Case>]) -> Arc<Case> {
    let continues = |case: &&&Arc<Case>| {
        let episode = &case.episode;
        !episode.withdrawn
            && !case.late
            && episode.due >= first.episode.due
            && episode.aliases.contains(&first.episode.id)
    };
    let mut case = Arc::clone(first);
    if let Some(last) = cases.iter().filter(continues).max_by_key(|case| case.episode.due) {
        let case = Arc::make_mut(&mut case);
        case.episode.to = last.episode.to;
        case.episode.due = last.episode.due;
        if case.ending == Ending::WhenQuiet {
            case.ending = last.ending;
            case.lifecycle = last.lifecycle;
        }
    }
    case
}

/// An incident ends when it is resolved or goes quiet, even while acknowledged.
fn state(decided: Decided, is_quiet: bool, cases: &[&Arc<Case>], active: &[(SilenceId, Timestamp, &Silence)]) -> State {
    if let Some(resolved) = decided.resolved {
        return State::Resolved(resolved);
    }
    if is_quiet {
        return State::Quiet;
    }
    if let Some(taken) = decided.acknowledged {
        return State::Acknowledged(taken);
    }
    // A superseded case of an alert has no labels, and would pass every negative test.
    let labelled = || cases.iter().filter(|case| !(case.episode.withdrawn && case.lacks_labels()));
    let covering = active.iter().filter(|(_, _, silence)| labelled().any(|case| silence.covers(case)));
    let (by, ends): (Vec<_>, Vec<_>) = covering.map(|(id, until, _)| (*id, *until)).unzip();
    match ends.into_iter().max() {
        Some(until) => State::Silenced { by, until },
        None => State::Open,
    }
}

impl Incident {
    /// Returns the phase of its alert, unless it is over or has none.
    pub fn phase(&self) -> Option<Phase> {
        self.case.lifecycle.filter(|_| !self.state.is_over()).map(|lifecycle| lifecycle.phase())
    }

    /// Returns the evidence, earliest first.
    pub fn evidence(&self) -> &[EventId] {
        &self.case.episode.evidence
    }
}
