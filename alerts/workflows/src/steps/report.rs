//! `report`: sends the report of the past week.

use serde_json::Value;
use vigil_model::tree::Options;
use vigil_respond::routing::Routing;

use super::notify::{Recipients, names, send};
use super::{Attempt, StepError, Task};
use crate::document::Scope;
use crate::runs::Report;

#[derive(Clone, Debug)]
pub(crate) struct SendReport {
    to: Recipients,
}

pub(super) fn read(options: &mut Options<'_, '_>, _: &Scope<'_>) -> Option<Task> {
    Some(Task::Report(SendReport { to: Recipients::required(options, "to") }))
}

impl SendReport {
    pub(super) fn check(&self, routing: &Routing) -> Result<(), StepError> {
        self.to.destinations(routing).map(drop)
    }

    pub(super) fn perform(&self, attempt: &Attempt<'_>) -> Result<Report, StepError> {
        let destinations = self.to.destinations(attempt.routing)?;
        Ok(send(attempt, &destinations, &attempt.services.weekly_report()?, &Value::Null))
    }

    pub(super) fn preview(&self, routing: &Routing) -> Result<Report, StepError> {
        Ok(Report::done(format!("would send the weekly report to {}", names(&self.to.destinations(routing)?))))
    }
}
