//! Connects the step `action` to the queue of actions.

use std::sync::Arc;

use serde_json::json;
use vigil_action_queue::limits::RETRIES_MAX;
use vigil_backend::{ActionBackend, ActionOrder, ActionRequest, ActionState, ClusterFailure, Requester};
use vigil_model::units::duration_text;
use vigil_workflows::runs::{Phase, Report, StepResult};
use vigil_workflows::steps;

fn order(step: steps::ActionOrder) -> ActionOrder {
    let request = ActionRequest {
        verb: step.verb.to_string(),
        target: step.target,
        arguments: step.arguments,
        duration: step.duration.map(duration_text),
        node: Some(step.node),
        level: Some(step.level.to_string()),
        priority: step.priority,
        retries: step.retries.min(RETRIES_MAX),
        // Each is a group of its own, since the run decides what to revert.
        group: step.key.clone(),
        incident: step.incident.map(|id| id.to_string()).unwrap_or_default(),
        reason: step.reason,
        ..ActionRequest::default()
    };
    ActionOrder { request, by: Requester::Policy(step.workflow), key: Some(step.key) }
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

pub(super) async fn revert(actions: Arc<dyn ActionBackend>, key: String) -> Result<(), ClusterFailure> {
    actions.roll_back(key, "the run of its workflow has failed or was cancelled".to_owned()).await
}

/// Returns the result of an action, or of reverting it, once its node has reported one.
pub(super) fn result(actions: &dyn ActionBackend, id: &str, phase: Phase) -> Option<Report> {
    let action = actions.action(id).ok()?;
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
    Some(Report::new(result, summary).with_output(json!({ Report::ACTION: id, "state": action.state })))
}
