//! Connects the notifier with the [registrar](crate::registrar), and takes in the records of incidents.

use std::sync::Arc;
use std::time::Duration;

use vigil_assets::Inventory;
use vigil_model::{EventId, IncidentId, Timestamp};

use super::{Effect, Notifier};
use crate::action::{ActionKind, Recorded};
use crate::incidents::{Case, Entry, Excerpt, Incident, Line};
use crate::registrar::{BlindSpots, Changes, Context, DetectionProgress, Events, Proposal, Source, WatchedRules};

impl Notifier {
    /// Records the incidents that have changed, as far as it is this node's turn. Call it before [`Notifier::handle`]
    /// whenever [`Notifier::register_at`] has come. It returns whether any incident has changed.
    pub fn register(&mut self, events: &dyn Events, now: Timestamp, effects: &mut Vec<Effect>) -> bool {
        self.follow_clock(now);
        while let Some((record, entry)) = self.incidents.ledger.take_due(now) {
            self.enter(record, entry, now);
        }
        // Until the first roster, the logs on disk are not read.
        let Some(roster) = self.roster.clone() else { return false };
        let mut has_changed = false;
        for line in self.registrar.take_due(now) {
            let context =
                Context { incidents: &self.incidents, settings: &self.settings, roster: &roster, events, now };
            let Changes { advanced, refreshed, recorded, released } = self.registrar.review(line, self.me, context);
            has_changed |= !(advanced.is_empty() && refreshed.is_empty() && recorded.is_empty());
            advanced.into_iter().for_each(|case| self.advance(case, now));
            refreshed.into_iter().for_each(|excerpt| self.incidents.ledger.refresh(excerpt));
            recorded.into_iter().for_each(|(case, excerpts)| self.record(case, excerpts, now, effects));
            released.into_iter().for_each(|incident| self.unsettle(incident, now));
        }
        has_changed
    }

    /// Returns when [`Notifier::register`] has work, if no other input comes first.
    pub fn register_at(&self) -> Option<Timestamp> {
        self.roster.as_ref().and(self.registrar.wake_at())
    }

    /// Replaces the rules. All their episodes must be proposed again before the next [`Notifier::register`].
    pub fn set_rules(&mut self, rules: Arc<WatchedRules>, now: Timestamp) {
        self.registrar.set_rules(rules, now);
    }

    /// Says how far detection has come, after it has made all its proposals.
    pub fn set_progress(&mut self, progress: DetectionProgress) {
        self.registrar.facts.progress = Some(progress);
    }

    pub fn set_blind_spots(&mut self, blind_spots: BlindSpots, now: Timestamp) {
        self.registrar.set_blind_spots(blind_spots, now);
    }

    /// Says that events have been fetched, for which incidents may be waiting.
    pub fn note_fetched_events(&mut self, now: Timestamp) {
        self.registrar.review_waiting(now);
    }

    /// Whether an incident has no labels yet, and its events may still be fetched.
    pub fn awaits_labels(&self, incident: &Incident) -> bool {
        incident.case.lacks_labels && self.registrar.is_waiting(Line::of(&incident.case.episode))
    }

    /// Says for how long the logs keep records; `None` is for ever.
    pub fn set_retention(&mut self, retention: Option<Duration>, now: Timestamp) {
        if std::mem::replace(&mut self.registrar.facts.retention, retention) != retention {
            self.registrar.review_all(now);
        }
    }

    /// Records again what ongoing incidents rest on, before it expires. Its author goes first.
    pub(super) fn renew_actions(&self, now: Timestamp, effects: &mut Vec<Effect>) {
        // It may lack the decision that has withdrawn an acknowledgement.
        let is_informed = self.catching_up_since.is_none() && self.roster.as_ref().is_some_and(|it| it.in_step);
        let Some(retention) = self.registrar.facts.retention.filter(|_| is_informed) else { return };
        let is_due = |recorded: &&Recorded| {
            let is_older_than = |age| recorded.action.recorded_at().plus(age) <= now;
            if recorded.author() == self.me {
                is_older_than(retention / 2)
            } else {
                self.cover.is_empty() && is_older_than(retention / 4 * 3)
            }
        };
        let due = self.incidents.actions_in_force(now).filter(is_due);
        effects.extend(due.map(|recorded| Effect::Append(recorded.action.renewal(now))));
    }

    /// From now on, what began before the cluster's first entry is recorded as release 0.2 has listed it. Call it once the
    /// log is read.
    pub fn begin_import(&mut self, now: Timestamp) {
        let first_entry = self.incidents.ledger.first_stated;
        self.registrar.set_upgraded_at(Some(first_entry.map_or(now, |first| first.min(now))));
    }

    pub fn end_import(&mut self) {
        self.registrar.set_upgraded_at(None);
    }

    /// Whether some incidents of release 0.2 have yet to be recorded.
    pub fn is_importing(&self) -> bool {
        self.registrar.is_importing()
    }

    /// Replaces the inventory, and looks up the assets of every incident again.
    pub fn set_inventory(&mut self, inventory: Arc<Inventory>, now: Timestamp) {
        self.incidents.set_inventory(inventory).into_iter().for_each(|incident| self.unsettle(incident, now));
    }

    pub fn inventory(&self) -> &Arc<Inventory> {
        self.incidents.inventory()
    }

    /// Forgets the labels that are erased or come from erased events. Other events of their incidents replace them.
    pub fn forget_erased_labels(&mut self, is_erased: impl Fn(&EventId) -> bool, now: Timestamp) {
        for name in self.incidents.forget_erased_labels(is_erased) {
            let Some(line) = self.incidents.ledger.line_of(name) else { continue };
            self.registrar.relabel(line, name, now);
            self.unsettle(name, now);
        }
    }

    pub(super) fn propose(&mut self, proposal: Proposal, now: Timestamp) {
        if proposal.source == Source::Report {
            self.note_relayed_report(&proposal.case, now);
        }
        self.registrar.propose(proposal, &self.settings, now);
    }

    pub(super) fn enter(&mut self, record: Option<EventId>, entry: Entry, now: Timestamp) {
        if let Entry::State(case) = &entry {
            self.queue_explanation(case, now);
            if case.is_reported() {
                self.note_relayed_report(case, now);
            }
        }
        let name = entry.incident();
        self.incidents.ledger.add(record, entry, now);
        self.watch(name, now);
        self.unsettle(name, now);
    }

    /// Looks again at the incidents that an action is about, and proposes the one that it reports.
    pub(super) fn note_action_on_incidents(&mut self, recorded: &Recorded, now: Timestamp) {
        for name in recorded.action.incidents() {
            self.unsettled.insert(name);
            if self.incidents.case(&name).is_none() {
                self.registrar.note_unknown_name(name, now);
            } else if matches!(recorded.action.kind, ActionKind::Incident(..)) {
                self.watch(name, now);
            }
        }
        if let Some(case) = Case::opened_by(recorded) {
            self.registrar.propose(Proposal::report(case), &self.settings, now);
        }
        self.schedule_evaluation(now);
    }

    fn watch(&mut self, name: IncidentId, now: Timestamp) {
        if let Some(line) = self.incidents.ledger.line_of(name) {
            self.registrar.watch(line, name, now);
        }
    }

    fn unsettle(&mut self, name: IncidentId, now: Timestamp) {
        self.unsettled.insert(name);
        self.schedule_evaluation(now);
    }

    /// An evaluation visits every unsettled incident, so evidence that changes no decision does not cause one.
    fn advance(&mut self, case: Case, now: Timestamp) {
        let id = case.episode.id;
        let is_alike =
            |known: &Case| (&known.episode.aliases, known.sole_site) == (&case.episode.aliases, case.sole_site);
        if !self.steady.contains(&id) || !self.incidents.case(&id).is_some_and(is_alike) {
            self.unsettle(id, now);
        }
        self.incidents.ledger.advance(case);
    }

    /// Writes the entries of an incident, so that each follows those that it replaces even if this clock is slow.
    fn record(&mut self, mut case: Case, excerpts: Vec<Excerpt>, now: Timestamp, effects: &mut Vec<Effect>) {
        let id = case.episode.id;
        let after = |earlier: Timestamp| now.max(Timestamp(earlier.0.saturating_add(1)));
        for excerpt in excerpts {
            let entry = Entry::Labels(Box::new(Excerpt { incident: id, at: after(excerpt.at), ..excerpt }));
            effects.push(Effect::Record(entry.clone()));
            self.enter(None, entry, now);
        }
        case.filing.stated = after(case.filing.stated);
        self.enter(None, Entry::State(Box::new(case.clone())), now);
        // Joined with all earlier entries, it is the only one of this node that a start has to read.
        let joined = self.incidents.case(&id).cloned().unwrap_or(case);
        effects.push(Effect::Record(Entry::State(Box::new(joined))));
    }
}
