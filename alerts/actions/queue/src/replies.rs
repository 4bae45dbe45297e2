//! Turns the executor's replies into records.

use std::collections::{BTreeMap, BTreeSet};

use vigil_actions::protocol::{self, ApprovalCause, EndCause, Outcome, Receipt, Submission};
use vigil_actions::{Level, Plan, Refusal, RefusalKind};

use crate::limits::RETRIES_MAX;
use crate::queue::{applied_ms, progressed, says};
use crate::{ActionRecord, Entry, Event, Planned, Progress, Queue, State};

const FORGOTTEN: &str = "the executor's journal no longer has this action; check the host";

impl Queue<'_> {
    /// Takes the reply to [`crate::Step::Plan`] for one action. `keys` are those of the executor's approvers.
    pub fn planned(
        &self,
        id: &str,
        plan: Result<Plan, Refusal>,
        keys: &BTreeMap<String, Vec<String>>,
    ) -> Option<ActionRecord> {
        let entry = self.book.get(id)?;
        let plan = match plan {
            Ok(plan) => plan,
            Err(refusal) => return self.refused(entry, refusal),
        };
        let keys = if plan.level >= Level::Approve { keys.clone() } else { BTreeMap::new() };
        Some(ActionRecord { id: id.to_owned(), event: Event::Planned(Box::new(Planned { plan, keys })) })
    }

    /// Takes the reply to [`crate::Step::Execute`] for one action.
    pub fn executed(&self, submission: &Submission, outcome: Outcome) -> Option<ActionRecord> {
        let entry = self.book.get(&submission.plan.request.id)?;
        match outcome {
            Outcome::Observed => self.report(entry, State::Observed, "nothing was changed".to_owned()),
            Outcome::Simulated => {
                self.report(entry, State::Simulated, "every check passed, and nothing was changed".to_owned())
            }
            Outcome::Refused(refusal) => self.refused(entry, refusal),
            Outcome::Recorded(receipt) => self.take_receipt(entry, &receipt),
            Outcome::NeedsApproval { cause, approved_by } => {
                let plan = &submission.plan;
                let lacks_approvers = plan.approvers.len() < plan.approvals_required as usize;
                let shortage =
                    if lacks_approvers { "; the host lists too few approvers besides the requester" } else { "" };
                let why = match cause {
                    ApprovalCause::Level if plan.request.level < entry.order.request.level => {
                        "; it cannot be reverted, and its node did not reach a majority of the members"
                    }
                    ApprovalCause::Level => "",
                    ApprovalCause::RateLimit => "; the host's rate limit for automatic actions is reached",
                    ApprovalCause::RecentlyReverted => "; a person has recently reverted the same action",
                };
                let progress = Progress {
                    state: State::AwaitingApproval,
                    detail: format!("{} of {} approvals{why}{shortage}", approved_by.len(), plan.approvals_required),
                    approved_by: positions(entry, &approved_by),
                    judged: submission.approvals.len(),
                    is_rate_limited: cause == ApprovalCause::RateLimit,
                    ..self.next_report(entry)
                };
                let is_known = says(entry, progress.state, &progress.detail)
                    && entry.progress().is_some_and(|last| last.judged == progress.judged);
                (!is_known).then(|| progressed(entry, progress))
            }
        }
    }

    /// Takes the reply to [`crate::Step::Revert`] for one action.
    pub fn reverted(&self, id: &str, outcome: Outcome) -> Option<ActionRecord> {
        let entry = self.book.get(id)?;
        match outcome {
            Outcome::Recorded(receipt) => self.take_receipt(entry, &receipt),
            _ => self.report(entry, State::Unknown, FORGOTTEN.to_owned()),
        }
    }

    /// Takes a receipt from the executor's list. It overrules whatever the node has concluded.
    pub fn listed(&self, receipt: &Receipt) -> Option<ActionRecord> {
        let entry = self.book.get(&receipt.request.id)?;
        let is_known = entry.progress().is_some_and(|progress| progress.revision == receipt.revision);
        if is_known || !entry.is_owned_by(self.me) {
            return None;
        }
        self.take_receipt(entry, receipt)
    }

    /// Reports the actions that should be in force, and that the executor's whole journal lacks.
    pub fn missing_from(&self, journal: &[Receipt]) -> Vec<ActionRecord> {
        let ids: BTreeSet<&str> = journal.iter().map(|receipt| receipt.request.id.as_str()).collect();
        let missing = self.book.open(self.me).filter(|entry| entry.state().is_in_force() && !ids.contains(entry.id()));
        missing.filter_map(|entry| self.report(entry, State::Unknown, FORGOTTEN.to_owned())).collect()
    }

    fn take_receipt(&self, entry: &Entry, receipt: &Receipt) -> Option<ActionRecord> {
        let mut progress = self.next_report(entry);
        progress.revision = receipt.revision;
        progress.approved_by = positions(entry, &receipt.approved_by);
        progress.ends_ms = receipt.remaining_ms.map(|left| self.now_ms.saturating_add_unsigned(left));
        progress.detail.clone_from(&receipt.detail);
        progress.is_half_done = receipt.state == protocol::State::Reverting(EndCause::Failure);
        progress.state = match receipt.state {
            protocol::State::Applying => State::Running,
            protocol::State::Active => State::Active,
            protocol::State::Done => State::Done,
            protocol::State::Reverting(_) => State::Reverting,
            protocol::State::Reverted(EndCause::Expired) => State::Expired,
            protocol::State::Reverted(_) => State::Reverted,
            protocol::State::Interrupted => State::Unknown,
            protocol::State::Failed if receipt.request.action.verb().is_reversible() => {
                return Some(failed_attempt(entry, progress));
            }
            // It may have done part of its work, so it is not repeated.
            protocol::State::Failed => State::Failed,
        };
        if receipt.state == protocol::State::Reverted(EndCause::Rollback) {
            if let Some(why) = self.applied_rival(entry) {
                progress.state = State::Superseded;
                progress.detail = why;
            } else if progress.detail.is_empty() {
                progress.detail = "rolled back, because another step did not succeed".to_owned();
                if self.has_superseded(entry) {
                    progress.detail.push_str("; the action that it superseded is not in force either");
                }
            }
        }
        if progress.applied_ms.is_none() {
            // After its dependencies, even if their members' clocks are ahead.
            let earlier = entry.order.after.iter().filter_map(|id| applied_ms(self.book.get(id)?));
            progress.applied_ms = Some(earlier.map(|at_ms| at_ms.saturating_add(1)).fold(receipt.changed_ms, i64::max));
        }
        if says(entry, progress.state, &progress.detail) { None } else { Some(progressed(entry, progress)) }
    }

    fn refused(&self, entry: &Entry, refusal: Refusal) -> Option<ActionRecord> {
        let state = match refusal.kind {
            RefusalKind::Unavailable => {
                return Some(failed_attempt(entry, Progress { detail: refusal.message, ..self.next_report(entry) }));
            }
            RefusalKind::Expired => State::TimedOut,
            RefusalKind::Stopped => State::Cancelled,
            _ => State::Refused,
        };
        self.report(entry, state, refusal.message)
    }
}

fn failed_attempt(entry: &Entry, mut progress: Progress) -> ActionRecord {
    let attempts = entry.order.retries.min(RETRIES_MAX) + 1;
    progress.failures += 1;
    progress.state = if progress.failures < attempts { State::Queued } else { State::Failed };
    if attempts > 1 {
        progress.detail = format!("attempt {} of {attempts} failed: {}", progress.failures, progress.detail);
    }
    progressed(entry, progress)
}

fn positions(entry: &Entry, names: &[String]) -> Vec<usize> {
    let Some(planned) = &entry.planned else { return Vec::new() };
    names.iter().filter_map(|name| planned.plan.approvers.iter().position(|approver| approver == name)).collect()
}
