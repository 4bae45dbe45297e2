//! Turns the reports about alerts of metric rules and of Prometheus servers into cases.

use std::cell::LazyCell;
use std::sync::atomic::Ordering;

use vigil_model::EventId;
use vigil_respond::Input;
use vigil_respond::alerts::AlertDetails;

use super::Responder;
use super::records::is_alert_of_site;
use crate::alerts::evidence::Answer;

impl Responder {
    /// Tells the notifier of the alerts that have changed, with the labels of their events.
    pub(super) fn follow_alerts(&mut self) {
        let state = self.context.state.clone();
        let cases = {
            let look_up = LazyCell::new(|| self.context.evidence.lookups());
            state.book.lock().changed_cases(|id: &EventId| {
                if self.erasures.contains(id) {
                    return None;
                }
                let Answer::Found(event) = (*look_up)(id) else { return None };
                Some(AlertDetails::read(&event.record()?))
            })
        };
        for mut case in cases {
            let reporter = case.episode.evidence.first().map(|event| event.log.node);
            case.sole_site = reporter.filter(|site| is_alert_of_site(&case.episode.rule, *site));
            if !self.notifier.memory().has(&case) {
                self.inform_notifier(Input::Case(case));
            }
        }
        state.is_book_loaded.store(true, Ordering::Release);
    }
}
