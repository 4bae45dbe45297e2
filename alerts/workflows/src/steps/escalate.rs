//! `escalate`: lets an escalation policy page for the incident.

use vigil_model::tree::Options;
use vigil_respond::routing::Routing;

use super::{Attempt, StepError, Task};
use crate::document::Scope;
use crate::runs::Report;

#[derive(Clone, Debug)]
pub(crate) struct Escalate {
    policy: String,
}

pub(super) fn read(options: &mut Options<'_, '_>, _: &Scope<'_>) -> Option<Task> {
    options.required("policy").map(|(_, policy)| Task::Escalate(Escalate { policy: policy.to_owned() }))
}

impl Escalate {
    pub(super) fn check(&self, routing: &Routing) -> Result<(), StepError> {
        if routing.settings.policies.contains_key(&self.policy) {
            return Ok(());
        }
        Err(StepError::Refused(format!("there is no active escalation policy `{}`", self.policy)))
    }

    pub(super) fn perform(&self, attempt: &Attempt<'_>) -> Result<Report, StepError> {
        self.check(attempt.routing)?;
        let incident = attempt.job.context.incident.ok_or_else(|| StepError::refused("the run has no incident"))?;
        attempt.services.refer(incident, &self.policy)?;
        Ok(Report::done(format!("handed the incident to the escalation policy {}", self.policy)))
    }

    pub(super) fn preview(&self) -> Report {
        Report::done(format!("would hand the incident to the escalation policy {}", self.policy))
    }
}
