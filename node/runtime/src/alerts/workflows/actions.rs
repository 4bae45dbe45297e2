//! Connects the step `action` to the queue of actions.

use std::sync::Arc;
use std::time::Duration;

use serde_json::json;
use vigil_action_queue::limits::RETRIES_MAX;
use vigil_backend::{ActionBackend, ActionOrder, ActionRequest, ActionState, ActionView, ClusterFailure, Requester};
use vigil_model::Timestamp;
use vigil_model::units::duration_text;
use vigil_workflows::runs::{Phase, Report, StepResult};
use vigil_workflows::steps;

/// The time after a block that was not applied until new evidence asks for it again.
const TRY_AGAIN_AFTER: Duration = Duration::from_secs(60);

fn order(step: steps::ActionOrder) -> ActionOrder {
    let request = ActionRequest {
        verb: step.verb.to_string(),
        target: step.target,
        arguments: step.arguments,
        duration: step.duration.map(duration_text),
        level: Some(step.level.to_string()),
        priority: step.priority,
        retries: step.retries.min(RETRIES_MAX),
        // Each is a group of its own, since the run decides what to revert.
        group: if step.is_one_of_several { String::new() } else { step.key.clone() },
        node: Some(step.node),
        incident: step.incident.map(|id| id.to_string()).unwrap_or_default(),
        reason: step.reason,
        ..ActionRequest::default()
    };
    ActionOrder {
        request,
        by: Requester::Policy { name: step.workflow, started_by: step.started_by },
        key: Some(step.key),
    }
}

pub(super) async fn plan(actions: Arc<dyn ActionBackend>, step: steps::ActionOrder) -> Result<String, ClusterFailure> {
    let preview = actions.plan(order(step)).await?;
    let mut lines = preview.plan.effects;
    lines.extend([preview.plan.warning, preview.caveat]);
    Ok(lines.join("\n"))
}

pub(super) async fn request(
    actions: Arc<dyn ActionBackend>,
    step: steps::ActionOrder,
) -> Result<String, ClusterFailure> {
    Ok(actions.request(order(step)).await?.id)
}

pub(super) async fn revert(actions: Arc<dyn ActionBackend>, ids: String) -> Result<(), ClusterFailure> {
    for id in ids.split(' ') {
        actions.roll_back(id.to_owned(), "the run of its workflow has failed or was cancelled".to_owned()).await?;
    }
    Ok(())
}

fn views(actions: &dyn ActionBackend, ids: &str) -> Option<Vec<ActionView>> {
    ids.split(' ').map(|id| actions.action(id).ok()).collect()
}

/// Returns the member of one of a step's actions, if possible one that cannot be reached.
pub(super) fn node(actions: &dyn ActionBackend, ids: &str) -> Option<String> {
    views(actions, ids)?.into_iter().min_by_key(|action| action.reachable).map(|action| action.node)
}

/// Returns from when a step's actions no longer protect, unless a person or a guard rail has ended them.
pub(super) fn lapse(actions: &dyn ActionBackend, ids: &str) -> Option<Timestamp> {
    let mut expiries = Vec::new();
    let mut failures = Vec::new();
    for action in views(actions, ids)? {
        let changed: Timestamp = action.history.last()?.at.parse().ok()?;
        match action.state {
            ActionState::Active => expiries.extend(action.until.and_then(|until| until.parse::<Timestamp>().ok())),
            ActionState::Expired => expiries.push(changed),
            ActionState::Failed | ActionState::TimedOut | ActionState::Superseded | ActionState::Unknown => {
                failures.push(changed.plus(TRY_AGAIN_AFTER))
            }
            ActionState::Denied | ActionState::Reverted | ActionState::Reverting => return None,
            _ => {}
        }
    }
    // One broken host must not have the block grow on all others.
    expiries.into_iter().min().or(failures.into_iter().max())
}

/// Returns the result of a step's actions, or of reverting them, once their nodes have reported. While some have, it
/// does not wait for those that cannot be reached.
pub(super) fn result(actions: &dyn ActionBackend, ids: &str, phase: Phase) -> Option<Report> {
    let mut reported = Vec::new();
    let mut summaries = Vec::new();
    for action in views(actions, ids)? {
        match result_of(&action, phase) {
            Some(report) => {
                summaries.push(report.summary);
                reported.push((report.result, action.state));
            }
            None if action.reachable => return None,
            None => summaries.push(format!("{} cannot be reached, and follows when it returns", action.node)),
        }
    }
    let (result, state) = reported.into_iter().max_by_key(|(result, _)| *result)?;
    Some(Report::new(result, summaries.join("; ")).with_output(json!({ Report::ACTION: ids, "state": state })))
}

fn result_of(action: &ActionView, phase: Phase) -> Option<Report> {
    let has_succeeded = action.state.succeeded()?;
    let mut summary = format!("{} on {}: {}", action.summary, action.node, action.state);
    // Other details can hold a program's output, which is not for everybody who may see a run.
    if action.state == ActionState::Refused && !action.detail.is_empty() {
        summary = format!("{summary} ({})", action.detail);
    }
    let result = match (phase, &action.state) {
        (Phase::Revert, ActionState::Active | ActionState::Reverting) => return None,
        (Phase::Revert, ActionState::Done | ActionState::Unknown) => {
            summary.push_str("; it cannot be reverted");
            StepResult::Failed
        }
        (Phase::Revert, _) => StepResult::Done,
        _ if has_succeeded => StepResult::Done,
        _ => StepResult::Failed,
    };
    Some(Report::new(result, summary))
}
