//! Computes the current view of an incident: its state and its timeline.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use vigil_lifecycle::Phase;
use vigil_model::{EventId, IncidentId, SilenceId, Timestamp};

use super::{Acknowledged, Case, Decided, End, EndReason, Incidents, Resolved};
use crate::action::{ActionKind, Recorded};
use crate::escalation::{Link, Position, StepRecord};
use crate::limits::recent_since;
use crate::silence::{ActiveSilence, silencing};

/// The state of an incident.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum State {
    /// It needs attention.
    Open,
    /// A user has acknowledged it.
    Acknowledged(Acknowledged),
    /// It is over.
    Resolved(Resolved),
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
        matches!(self, State::Resolved(_))
    }

    /// Returns the name of the state.
    pub fn name(&self) -> &'static str {
        match self {
            State::Open => "open",
            State::Acknowledged(_) => "acknowledged",
            State::Resolved(_) => "resolved",
            State::Silenced { .. } => "silenced",
            State::Historical => "historical",
        }
    }
}

/// One incident, as of a time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Incident {
    /// The id with which it was opened.
    pub id: IncidentId,
    /// Its id and its aliases.
    pub names: Vec<IncidentId>,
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
    /// When its last evidence was due, or when it was opened or last became unattended.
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
    /// It has ended by itself.
    Ended(End),
    /// An action by a user or node.
    Done(Arc<Recorded>),
}

impl TimelineEntry {
    /// Returns the time of the entry.
    pub fn at(&self) -> Timestamp {
        match self {
            TimelineEntry::Began(at) | TimelineEntry::LastEvidence(at) | TimelineEntry::Ended(End { at, .. }) => *at,
            TimelineEntry::Done(recorded) => recorded.action.at,
        }
    }
}

impl Incidents {
    /// Returns the incident that has this id or alias.
    pub fn incident(&self, name: &IncidentId, now: Timestamp) -> Option<Incident> {
        self.named(std::iter::once(name), now).pop()
    }

    /// Returns every incident, ordered by id.
    pub fn all(&self, now: Timestamp) -> Vec<Incident> {
        let active = self.silences.active(now);
        self.cases().map(|case| self.view(case, &active, now)).collect()
    }

    /// Like [`Incidents::all`], without those that have been over for a month.
    pub fn recent(&self, now: Timestamp) -> Vec<Incident> {
        let active = self.silences.active(now);
        let all = self.cases().map(|case| self.view(case, &active, now));
        all.filter(|it| !it.state.is_over() || it.changed.max(it.fresh) >= recent_since(now)).collect()
    }

    /// Returns the incidents that have had evidence, or were opened, since a time.
    pub fn active_since(&self, since: Timestamp, now: Timestamp) -> Vec<Incident> {
        let active = self.silences.active(now);
        self.ledger.active_since(since).map(|case| self.view(case, &active, now)).collect()
    }

    /// Returns the incidents that an acknowledgement link is about, as far as this node knows them.
    pub fn of_link(&self, link: &Link, now: Timestamp) -> Vec<Incident> {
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
        self.named(names.iter(), now)
    }

    /// Returns the incidents that have one of these names, each once.
    pub(crate) fn named<'n>(&self, wanted: impl Iterator<Item = &'n IncidentId>, now: Timestamp) -> Vec<Incident> {
        let active = self.silences.active(now);
        let mut seen = BTreeSet::new();
        let cases = wanted.filter_map(|name| self.ledger.case(*name)).filter(|case| seen.insert(case.episode.id));
        cases.map(|case| self.view(case, &active, now)).collect()
    }

    /// Returns what has been decided about a case.
    pub(crate) fn decided(&self, case: &Case, now: Timestamp) -> Decided {
        Decided::of(self.decisions(&Vec::from_iter(case.names()), now), now)
    }

    /// Whether a case was detected too late, and nothing has made it news since.
    pub(crate) fn is_historical(&self, case: &Case, decided: &Decided) -> bool {
        let is_woken = decided.woke.is_some() || !decided.referred.is_empty();
        case.late && !is_woken && !self.is_announced(&Vec::from_iter(case.names()))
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
        for recorded in self.about(&incident.names).filter(|recorded| recorded.action.renewed.is_none()) {
            if let ActionKind::Escalated(step) = &recorded.action.kind {
                let shown = steps.entry(step.position).or_default();
                if shown.iter().any(|earlier| step.repeats(earlier)) {
                    continue;
                }
                shown.push(step);
            }
            moments.push(TimelineEntry::Done(recorded.clone()));
        }
        // A decision that has resolved it is listed already.
        let is_cause = |end: &End| matches!(&incident.state, State::Resolved(resolved) if resolved.at == end.at);
        moments.extend(incident.case.ending.end().filter(is_cause).map(TimelineEntry::Ended));
        moments.sort_by_key(TimelineEntry::at);
        moments
    }

    fn view(&self, case: &Arc<Case>, active: &[ActiveSilence<'_>], now: Timestamp) -> Incident {
        let names: Vec<IncidentId> = case.names().collect();
        let decided = Decided::of(self.decisions(&names, now), now);
        let state = self.state(case, &decided, active);
        // Evidence that undoes an end may be older than that end, and must still count as news.
        let resumed = case.filing.undone_end.map(|end| Timestamp(end.0.saturating_add(1)));
        let ended = if let State::Resolved(resolved) = &state { Some(resolved.at) } else { None };
        let changed = [decided.changed, resumed, ended].into_iter().flatten().fold(case.episode.due, Timestamp::max);
        let fresh = decided.fresh(case);
        let Decided { assigned, referred, taken_by, woke, restarted, .. } = decided;
        let (id, case) = (case.episode.id, case.clone());
        Incident { id, names, case, state, assigned, referred, taken_by, changed, fresh, woke, restarted }
    }

    fn state(&self, case: &Case, decided: &Decided, active: &[ActiveSilence<'_>]) -> State {
        if let Some(resolved) = decided.resolution(case) {
            return State::Resolved(resolved);
        }
        if let Some(taken) = &decided.acknowledged {
            return State::Acknowledged(taken.clone());
        }
        if let Some((by, until)) = silencing(active, case) {
            return State::Silenced { by, until };
        }
        if self.is_historical(case, decided) { State::Historical } else { State::Open }
    }
}

impl Incident {
    /// Returns the phase of its alert, unless it is over or has none.
    pub fn phase(&self) -> Option<Phase> {
        self.case.lifecycle.filter(|_| !self.state.is_over()).map(|lifecycle| lifecycle.phase())
    }

    /// Returns why it has ended, if it has.
    pub fn end_reason(&self) -> Option<EndReason> {
        if let State::Resolved(resolved) = &self.state { Some(resolved.reason) } else { None }
    }

    /// Returns the evidence, earliest first.
    pub fn evidence(&self) -> &[EventId] {
        &self.case.episode.evidence
    }
}
