//! Shows what a workflow would do, with the code that would do it. Queries run; nothing is sent or recorded.

use serde_json::{Value, json};
use vigil_model::Timestamp;
use vigil_model::units::duration_text;
use vigil_respond::routing::Routing;

use crate::document::OnFailure;
use crate::runs::{Phase, Report, Slot, StepResult};
use crate::steps::{Attempt, Services, Task, Wait};
use crate::subject::Facts;
use crate::{Active, Context, Job};

/// Returns a report for each step. It goes on after a failure, so that one dry run shows all of them.
pub fn preview(
    active: &Active,
    context: Context,
    routing: &Routing,
    services: &dyn Services,
    now: Timestamp,
) -> Vec<Report> {
    let mut job = Job {
        workflow_id: active.id.clone(),
        workflow: active.workflow.clone(),
        slot: Slot { step: 0, phase: Phase::Perform },
        number: 0,
        context: Context { run: "dryrun".to_owned(), steps: json!({}), ..context },
        now,
        started: now,
        earlier_output: Value::Null,
        unconfirmed_for: None,
        is_partitioned: false,
        retries: 0,
    };
    let mut reports = Vec::new();
    let mut has_stopped = false;
    for step in &active.workflow.steps {
        let Context { subject, attention, steps, .. } = &job.context;
        let mut report = match &step.condition {
            Some(condition) if !condition.holds(&Facts { subject, attention: *attention, steps }) => {
                Report::new(StepResult::Skipped, format!("`{}` does not hold", condition.text))
            }
            _ => {
                let previewed = Attempt { job: &job, routing, services }.preview();
                previewed.unwrap_or_else(|error| Report::new(StepResult::Failed, error.to_string()))
            }
        };
        if let Some(delay) = step.escalate_after {
            report.summary = format!("if nobody has reacted after {}: {}", duration_text(delay), report.summary);
        }
        if has_stopped && !step.is_timer() {
            report.summary = format!("only without the failure above: {}", report.summary);
        }
        has_stopped |= report.result == StepResult::Failed && step.on_failure == OnFailure::Stop;
        if let (Task::Wait(Wait::Until(attention)), StepResult::Done) = (&step.task, report.result) {
            job.context.attention = *attention;
        }
        job.context.steps[&step.id] = report.output.clone();
        job.context.steps[&step.id]["result"] = json!(report.result.name());
        job.slot.step += 1;
        reports.push(report);
    }
    reports
}
