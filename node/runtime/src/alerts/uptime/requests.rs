//! Serves the API's requests about checks.

use std::sync::atomic::Ordering;

use vigil_backend::{
    Boxed, CheckBackend, CheckList, CheckState, CheckTrial, CheckTrialRequest, ClusterFailure, FailureKind, fail,
};
use vigil_documents::kinds::checks::KIND;
use vigil_uptime::limits::{DAY_MS, HISTORY_DAYS};
use vigil_uptime::{Check, Outcome, Period, Task};

use super::{Uptime, listing};
use crate::base::clock;

type Answer<T> = Result<T, ClusterFailure>;

impl CheckBackend for Uptime {
    fn checks(&self, id: Option<String>, days: u32) -> Boxed<'_, Answer<CheckList>> {
        Box::pin(async move { tokio::task::block_in_place(|| self.list(id.as_deref(), days.into())) })
    }

    fn try_check(&self, request: CheckTrialRequest) -> Boxed<'_, Answer<CheckTrial>> {
        Box::pin(self.trial(request.text))
    }

    fn heartbeat_secret(&self, id: String, rotate: bool) -> Boxed<'_, Answer<String>> {
        Box::pin(async move { self.secret(&id, rotate).await })
    }

    fn call_heartbeat(&self, id: String, secret: String, signal: String) -> Boxed<'_, Answer<()>> {
        Box::pin(async move { self.take_call(id, &secret, &signal).await })
    }
}

impl Uptime {
    fn list(&self, only: Option<&str>, days: i64) -> Answer<CheckList> {
        if !(1..=HISTORY_DAYS).contains(&days) {
            return Err(fail(FailureKind::Invalid, "bad_days", &format!("`days` is from 1 to {HISTORY_DAYS}"), ""));
        }
        let catalog = self.catalog();
        if let Some(id) = only.filter(|id| !catalog.entries.contains_key(*id)) {
            let message = format!("there is no check `{id}`");
            return Err(fail(FailureKind::NotFound, &KIND.code("unknown"), &message, "see: vigil checks"));
        }
        let mut warnings = Vec::new();
        if !catalog.is_complete {
            warnings.push("some checks are not readable on this node yet".to_owned());
        }
        if !catalog.entries.is_empty() && !self.has_history.load(Ordering::Acquire) {
            warnings.push("this node has yet to read the history, and judges no heartbeat until then".to_owned());
        }
        let stalled = self.shared.workers.last_error(super::driver::NAME);
        warnings.extend(stalled.map(|why| format!("this node records no results: {why}")));

        let now = clock::now();
        let window = Period { from: now.plus_millis(-days * DAY_MS), to: now };
        let wanted = catalog.entries.iter().filter(|(id, _)| only.is_none_or(|only| only == *id));
        let board = &self.uses.board.0;
        let checks = wanted.map(|(id, entry)| listing::describe(id, entry, &board.read(), window, only.is_some()));
        Ok(CheckList {
            checks: checks.collect(),
            site: self.site_name(),
            probes: self.prober.is_enabled(),
            from: window.from.to_string(),
            to: window.to.to_string(),
            warnings,
        })
    }

    async fn trial(&self, text: String) -> Answer<CheckTrial> {
        let invalid = |message: String| fail(FailureKind::Invalid, &KIND.code("bad"), &message, "");
        let content = KIND.parse(&text).and_then(|content| KIND.text_to_store(&content).map(|_| content));
        let content = content.map_err(|problem| invalid(format!("{}: {problem}", problem.place(&text))))?;
        let check = Check::from_json(&content).map_err(|error| invalid(error.message))?;
        let site = self.site_name();
        if let Task::Heartbeat(heartbeat) = &check.task {
            let second = vigil_model::Timestamp::from_millis(clock::now().millis() / 1_000 * 1_000);
            let due = heartbeat.schedule.next_after(second);
            let reason = due.map(|due| format!("the first call would be due at {due}")).unwrap_or_default();
            return Ok(CheckTrial { site, state: CheckState::Pending, reason, ..CheckTrial::default() });
        }
        let busy = |_| fail(FailureKind::Busy, "too_many_trials", "this node is trying other checks", "try again");
        let _permit = self.trials.try_acquire().map_err(busy)?;
        let measurement = self.prober.measure(&check.task).await;
        let (state, reason) = match measurement.outcome {
            Outcome::Success => (CheckState::Up, String::new()),
            Outcome::Failure(reason) | Outcome::Reported(reason) => (CheckState::Failing, reason),
            Outcome::Unable(reason) | Outcome::Skipped(reason) => (CheckState::Unable, reason),
        };
        let values = measurement.values.into_iter().map(|(name, value)| (name.to_owned(), value)).collect();
        Ok(CheckTrial { site, state, reason, values })
    }
}
