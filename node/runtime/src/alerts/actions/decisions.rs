//! Checks and records approvals, denials and reverts.
//!
//! These checks only give a person a quick and clear answer. The executor relies on none of them.

use vigil_action_queue::{ActionRecord, Actor, Choice, Decision, Entry, Event, State};
use vigil_actions::limits::{APPROVALS_MAX, TEXT_BYTES_MAX};
use vigil_actions::{Approval, PublicKey};
use vigil_backend::{ActionCaller, ActionDecision, ActionView, ClusterFailure, FailureKind, fail};
use vigil_respond::alerts::truncated;

use super::views::find;
use super::{Desk, invalid, wait_for};
use crate::base::clock;

impl Desk {
    pub(super) async fn decide(
        &self,
        id: &str,
        wanted: ActionDecision,
        by: ActionCaller,
    ) -> Result<ActionView, ClusterFailure> {
        let entry = find(&self.book.lock(), id)?.clone();
        let by = Actor { at_ms: clock::now().millis(), name: by.actor, address: by.address };
        let mut signer = None;
        let decision = match wanted {
            ActionDecision::Approve(approval) => {
                signer = Some(check_approval(&entry, &approval, &by)?);
                Decision { by, choice: Choice::Approve(approval), reason: String::new() }
            }
            ActionDecision::Deny(reason) => {
                require_state(&entry, entry.state().is_waiting(), "denied")?;
                Decision { by, choice: Choice::Deny, reason }
            }
            ActionDecision::Revert(reason) => {
                require_state(&entry, can_be_undone(&entry), "reverted")?;
                Decision { by, choice: Choice::Revert, reason }
            }
        };
        if decision.reason.len() > TEXT_BYTES_MAX {
            return Err(invalid(&format!("a reason has at most {TEXT_BYTES_MAX} bytes")));
        }
        self.write(vec![decided(&entry, decision)]).await?;
        wait_for(|| !self.action(entry.id()).is_ok_and(|view| view.unanswered && view.reachable)).await;

        let view = self.action(entry.id())?;
        let is_judged = view.state == vigil_backend::ActionState::AwaitingApproval && !view.unanswered;
        if is_judged && signer.is_some_and(|name| !view.approved_by.contains(&name)) {
            return Err(not_counted("the executor has not accepted the signature"));
        }
        Ok(view)
    }

    pub(super) async fn roll_back(&self, id: &str, reason: &str) -> Result<(), ClusterFailure> {
        let by = Actor { at_ms: clock::now().millis(), name: "a workflow".to_owned(), address: None };
        let decision = Decision { by, choice: Choice::RollBack, reason: truncated(reason, TEXT_BYTES_MAX).to_owned() };
        let records = {
            let book = self.book.lock();
            let group = book.get(id).map_or("", |entry| &entry.order.group);
            let affected = book.group(group).filter(|entry| can_be_undone(entry) && entry.objection().is_none());
            affected.map(|entry| decided(entry, decision.clone())).collect()
        };
        self.write(records).await
    }
}

/// Returns the name of the person whose key has signed.
fn check_approval(entry: &Entry, approval: &Approval, by: &Actor) -> Result<String, ClusterFailure> {
    require_state(entry, entry.state() == State::AwaitingApproval, "approved")?;
    let planned = entry.planned.as_ref().ok_or_else(|| not_counted("the action has no plan"))?;
    let digest = planned.plan.digest();
    // A passkey is recognised by its id here, and verified by the executor.
    let has_signed =
        |key: &String| key.parse().is_ok_and(|key: PublicKey| key.signed(approval, &digest, |_, _, _| true));
    let Some((name, _)) = planned.keys.iter().find(|(_, keys)| keys.iter().any(has_signed)) else {
        return Err(not_counted("this is not a signature of the plan by a key in the executor's file"));
    };
    let is_same_user = by.user_id().is_some() && by.name == entry.order.by.name;
    if is_same_user || !planned.plan.approvers.contains(name) {
        return Err(not_counted("the person who requested an action cannot approve it"));
    }
    let is_counted = entry.progress().is_some_and(|progress| entry.approved_by(progress).contains(name));
    if is_counted || entry.approvals().any(|known| known == approval) {
        return Err(not_counted("this person has already approved the action"));
    }
    if entry.approvals().count() >= APPROVALS_MAX {
        return Err(not_counted(&format!("an action takes at most {APPROVALS_MAX} signatures")));
    }
    Ok(name.clone())
}

fn can_be_undone(entry: &Entry) -> bool {
    let state = entry.state();
    state.is_waiting() || (state.is_in_force() && entry.request().action.verb().is_reversible())
}

fn require_state(entry: &Entry, fits: bool, done: &str) -> Result<(), ClusterFailure> {
    if fits {
        return Ok(());
    }
    let message = format!("the action cannot be {done}, because its state is `{}`", entry.state());
    Err(fail(FailureKind::Conflict, "wrong_state", &message, "`vigil act show ID` has its history"))
}

fn not_counted(why: &str) -> ClusterFailure {
    fail(FailureKind::Conflict, "approval_refused", why, "the plan names the people who can approve")
}

fn decided(entry: &Entry, decision: Decision) -> ActionRecord {
    ActionRecord { id: entry.id().to_owned(), event: Event::Decided(decision) }
}
