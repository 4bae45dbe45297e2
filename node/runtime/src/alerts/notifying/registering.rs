//! Gives the registrar its proposals and facts, and lets it read events.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use vigil_model::{BlockRef, EventId, Timestamp};
use vigil_respond::alerts::AlertDetails;
use vigil_respond::registrar::Proposal;
use vigil_respond::{Excerpt, Input};
use vigil_watch::{Answer, EventReader, Replica};

use super::Responder;
use super::records::is_alert_of_site;
use crate::alerts::detection::Detected;
use crate::alerts::replica::LocalReplica;
use crate::base::clock;

impl Responder {
    pub(super) fn take_report(&mut self, detected: Detected) {
        let now = clock::now();
        self.load = detected.load;
        self.is_recalling = detected.is_upgrading;
        if !Arc::ptr_eq(&detected.rules, &self.rules) {
            self.notifier.set_rules(detected.rules.watched.clone(), now);
            self.rules = detected.rules;
        }
        detected.proposals.into_iter().for_each(|proposal| self.propose(proposal));
        self.notifier.set_progress(detected.progress);
    }

    pub(super) fn propose(&mut self, proposal: Proposal) {
        self.notifier.apply(Input::Proposal(Box::new(proposal)), clock::now());
    }

    /// Records the incidents that have changed. All that the log says about them must be known by now.
    pub(super) fn register(&mut self) {
        let now = clock::now();
        let replica = LocalReplica::new(&self.context);
        if self.notifier.register(&EventReader::new(&self.rules, &replica), now, &mut self.effects) {
            self.context.state.incident_revision.fetch_add(1, Ordering::Relaxed);
        }
        drop(replica);
        self.perform_effects();
    }

    /// Ends the upgrade once the incidents of release 0.2 are in the log, and then keeps the list of old records.
    pub(super) fn keep_old_records(&mut self, now: Timestamp) {
        if self.old_records.is_upgrading() {
            if self.is_recalling || self.notifier.is_importing() || !self.outbox.is_empty() {
                return;
            }
            self.notifier.end_import();
        }
        self.old_records.write_if_due(self.notifier.memory(), &self.findings, now);
    }

    /// Proposes the alerts that have changed, with the labels of their events.
    pub(super) fn follow_alerts(&mut self) {
        let state = self.context.state.clone();
        let replica = LocalReplica::new(&self.context);
        let proposals = state.book.lock().take_proposals(|id: &EventId| {
            let Some(Answer::Found(event)) = (!replica.is_erased(id)).then(|| replica.event(id)) else { return None };
            Some(AlertDetails::read(&event.get(0)?))
        });
        drop(replica);
        for mut proposal in proposals {
            let case = &mut proposal.case;
            let reporter = case.episode.evidence.first().map(|event| event.log.node);
            case.sole_site = reporter.filter(|site| is_alert_of_site(&case.episode.rule, *site));
            self.propose(proposal);
        }
        state.is_book_loaded.store(true, Ordering::Release);
    }

    /// Looks again at the incidents whose events were fetched meanwhile, or have turned out to be gone.
    pub(super) fn follow_evidence(&mut self) {
        let changed = self.context.evidence.take_changed();
        if !changed.is_empty() {
            self.context.state.book.lock().relabel(|id| changed.contains(id));
            self.notifier.note_fetched_events(clock::now());
        }
    }

    /// Returns whether an excerpt or its event is erased. If only the event is, this has the excerpt erased too.
    pub(super) fn discard_if_erased(&self, record: EventId, excerpt: &Excerpt) -> bool {
        let control = self.context.members.snapshot();
        let is_erased = control.erasures().contains(&record);
        let is_stray = !is_erased && excerpt.event.is_some_and(|event| control.erasures().contains(&event));
        if is_stray {
            self.context.shared.stray_copies.lock().insert(record);
        }
        is_erased || is_stray
    }

    /// Forgets all that comes from erased records. This does not wait for detection, which may be far behind.
    pub(super) fn follow_erasures(&mut self) {
        let control = self.context.members.snapshot();
        if self.erasures.is_same(control.erasures()) {
            return;
        }
        let now = clock::now();
        let before = std::mem::replace(&mut self.erasures, control.erasures().clone());
        let is_newly_erased = |id: &EventId| control.erasures().contains(id) && !before.contains(id);
        for kind in self.notifier.memory().silences().ends_to_restate(is_newly_erased, now) {
            let action = self.notifier.act("", "", kind, now);
            self.append(&action);
        }
        self.forget_destroyed_actions();
        self.context.state.book.lock().relabel(is_newly_erased);
        // A member of release 0.2 does not look for them when it takes a request.
        self.context.shared.stray_copies.lock().extend(self.notifier.memory().copies_of_erased(is_newly_erased));
        self.notifier.forget_erased_labels(|id| control.erasures().contains(id), now);
        self.context.state.incident_revision.fetch_add(1, Ordering::Relaxed);
    }

    /// Drops silences and decisions once the log has lost them, so that a legal hold keeps them here too. This node's
    /// receipt changes the erasures, so it happens before a request is seen as done.
    fn forget_destroyed_actions(&mut self) {
        let store = &self.context.store;
        let is_stored = |id: &EventId| {
            let Some(log) = store.log_number(&id.log) else { return false };
            matches!(store.erased(BlockRef { log, seq: id.seq }, id.class), Ok(Some(gone)) if !gone.contains(&id.offset))
        };
        if self.notifier.forget_erased(|id| self.erasures.contains(id) && !is_stored(id), clock::now()) {
            self.context.state.silence_revision.fetch_add(1, Ordering::Relaxed);
        }
    }
}
