//! Reads the labels of cases again when their events are erased, or arrive from another member.

use std::sync::atomic::Ordering;

use vigil_model::{BlockRef, Class, EventId};
use vigil_respond::{Case, Input, Labelling};

use super::Responder;
use crate::alerts::labels::labels;
use crate::base::clock;

impl Responder {
    /// Returns a case from detection, whose labels were read before the latest erasures and fetches.
    pub(super) fn with_current_labels(&self, case: Case) -> Case {
        let is_current = case.labelling == Labelling::Done && !self.has_erased_evidence(&case);
        if is_current { case } else { self.relabelled(case) }
    }

    /// Labels the cases whose events were fetched meanwhile, or have turned out to be unreachable or gone.
    pub(super) fn follow_evidence(&mut self) {
        let changed = self.context.evidence.take_changed();
        if !changed.is_empty() {
            self.relabel_where(|id| changed.contains(id));
        }
    }

    fn relabel_where(&mut self, is_affected: impl Fn(&EventId) -> bool) {
        self.context.state.book.lock().relabel(&is_affected);
        let is_of_rule = |case: &Case| case.alert.is_none() && !case.is_reported();
        let of_rules = self.notifier.memory().cases().filter(|case| is_of_rule(case));
        let touched = of_rules.filter(|case| case.episode.evidence.iter().any(&is_affected));
        let relabelled: Vec<Case> = touched.map(|case| self.relabelled((**case).clone())).collect();
        relabelled.into_iter().for_each(|case| self.inform_notifier(Input::Case(case)));
    }

    /// Recomputes the labels that may hold values of erased events. This does not wait for detection, which may be far
    /// behind.
    pub(super) fn follow_erasures(&mut self) {
        let control = self.context.members.snapshot();
        if self.erasures.is_same(control.erasures()) {
            return;
        }
        let before = std::mem::replace(&mut self.erasures, control.erasures().clone());
        let is_newly_erased = |id: &EventId| control.erasures().contains(id) && !before.contains(id);
        for kind in self.notifier.memory().silences().ends_to_restate(is_newly_erased, clock::now()) {
            let action = self.notifier.act("", "", kind, clock::now());
            self.append(&action);
        }
        self.forget_destroyed_actions();
        // Other cases keep their labels: the rest of their evidence may have expired since.
        self.relabel_where(is_newly_erased);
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
            self.context.state.incident_revision.fetch_add(1, Ordering::Relaxed);
            self.context.state.silence_revision.fetch_add(1, Ordering::Relaxed);
        }
    }

    fn has_erased_evidence(&self, case: &Case) -> bool {
        let is_erased = |id: &EventId| id.class == Class::Logs && self.erasures.contains(id);
        !self.erasures.is_empty() && case.episode.evidence.iter().any(is_erased)
    }

    fn relabelled(&self, case: Case) -> Case {
        let rule = self.rule(&case.episode.rule);
        let look_up = self.context.evidence.lookups();
        let mut labels = labels(&case.episode, rule, &look_up, &self.erasures, &self.context.members);
        // An event that has to be fetched again must not lift a silence meanwhile.
        if labels.labelling != Labelling::Done
            && let Some(known) = self.notifier.memory().case(&case.episode.id)
            && known.labelling == Labelling::Done
            && !self.has_erased_evidence(known)
        {
            labels.shown.clone_from(&known.labels);
            labels.literal.clone_from(&known.literal_labels);
            labels.subjects.clone_from(&known.subjects);
            labels.labelling = Labelling::Done;
        }
        let Case {
            episode, description, late, at_least, arrived, ending, lifecycle, chart, sole_site, authors, ..
        } = case;
        Case {
            late,
            at_least,
            arrived,
            ending,
            lifecycle,
            chart,
            sole_site,
            authors,
            labelling: labels.labelling,
            literal_labels: labels.literal,
            subjects: labels.subjects,
            ..Case::new(episode, labels.shown, description)
        }
    }
}
