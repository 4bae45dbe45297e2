//! What needs attention on a status page. None of it reaches the public.

use std::time::Duration;

use vigil_status_page::Page;

use super::StatusPages;
use crate::base::clock;

/// How long mail may wait before that is a problem.
const OVERDUE_MS: i64 = 300_000;
/// After a start, the checks have no verdicts yet.
const START_GRACE: Duration = Duration::from_secs(30);

impl StatusPages {
    pub(super) fn problems(&self, id: &str, page: &Page) -> Vec<String> {
        let mut problems = self.faults(id, page);
        let report = self.mail_reports.lock().get(id).cloned().unwrap_or_default();
        problems.extend(report.failure.map(|why| format!("this node could not send all mail: {why}")));
        if report.refused > 0 {
            problems.push(format!("recent mails to addresses that do not exist: {}", report.refused));
        }
        problems
    }

    /// Returns the problems that also warn in the node's status. A visitor who mistypes an address must not cause one.
    fn faults(&self, id: &str, page: &Page) -> Vec<String> {
        let mut problems = Vec::new();
        for component in &page.components {
            for check in component.checks.iter().filter(|check| self.board.verdict(check).is_none()) {
                problems.push(format!("`{}` shows no data, because no check `{check}` is active", component.name));
            }
        }
        let Some(receiver) = &page.mail else { return problems };
        let report = self.mail_reports.lock().get(id).cloned().unwrap_or_default();
        let is_overdue = report.oldest.is_some_and(|since| since.plus_millis(OVERDUE_MS) < clock::now());
        if is_overdue {
            problems.push(format!("mails that are overdue, and are dropped after a day: {}", report.waiting));
        }
        // Other members may have the settings, unless there are none or they do not send either.
        let is_alone = self.rows.members.snapshot().full_members().count() == 1;
        if (is_overdue || is_alone) && self.alerts.alerting.receivers().mailer(receiver).is_none() {
            problems.push(format!("this node has no receiver `{receiver}` with an `email` channel"));
        }
        if self.store.read().catalog.subscribers.is_full(id, clock::now()) {
            problems
                .push("visitors cannot subscribe: there are too many subscribers or unconfirmed requests".to_owned());
        }
        problems
    }

    /// Returns the warnings for the status. That is passed around, so problems are only counted.
    pub(super) fn warnings(&self) -> Vec<String> {
        let stored = self.store.read();
        let mut warnings = Vec::new();
        for id in &stored.unreadable_pages {
            warnings.push(format!("this release cannot read the status page `{id}`, and does not serve it"));
        }
        if self.started.elapsed() < START_GRACE {
            return warnings;
        }
        let unreadable = stored.unreadable_posts + stored.unreadable_subscriptions;
        if unreadable > 0 {
            warnings
                .push(format!("updates and subscriptions of status pages that this node cannot read: {unreadable}"));
        }
        let troubled = stored.catalog.pages.iter().filter(|(id, page)| !self.faults(id, page).is_empty()).count();
        if troubled > 0 {
            warnings.push(format!("status pages that have a problem: {troubled}; see `vigil status-pages`"));
        }
        warnings
    }
}
