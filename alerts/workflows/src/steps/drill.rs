//! `drill`: starts a fire drill, and waits for its result.

use std::time::Duration;

use serde_json::{Value, json};
use vigil_model::IncidentId;
use vigil_model::tree::Options;
use vigil_model::units::duration_text;
use vigil_respond::{Drill, Labels};

use super::{Attempt, StepError, Task};
use crate::document::Scope;
use crate::runs::{Report, StepResult};
use crate::{Attention, Incidents};

/// In the output: the id of the drill's incident.
const INCIDENT: &str = "incident";

#[derive(Clone, Debug)]
pub(crate) struct StartDrill {
    labels: Labels,
    duration: Duration,
}

pub(super) fn read(options: &mut Options<'_, '_>, _: &Scope<'_>) -> Option<Task> {
    let labels = options.pairs("labels").into_iter().map(|(name, value)| (name.into(), value.into())).collect();
    let duration = options.duration("for", Drill::DURATION_MAX).unwrap_or(Drill::DURATION);
    Some(Task::Drill(StartDrill { labels, duration }))
}

impl StartDrill {
    pub(super) fn perform(&self, attempt: &Attempt<'_>) -> Result<Report, StepError> {
        let incident = attempt.services.start_drill(attempt.job.step_key(), self.labels.clone(), self.duration)?;
        Ok(Report::new(StepResult::Waiting, "the drill is under way")
            .with_output(json!({ INCIDENT: incident.to_string() })))
    }

    pub(super) fn preview(&self) -> Report {
        let summary = format!("would start a fire drill of up to {}", duration_text(self.duration));
        Report::done(summary).with_output(json!({ "text": "(who was reached)" }))
    }

    /// Returns the result of the drill with this output, once it pages no more.
    pub(crate) fn end(output: &Value, incidents: &Incidents) -> Option<Report> {
        let sighting = incidents.get(&IncidentId::parse(output[INCIDENT].as_str()?)?)?;
        let drill = sighting.drill.as_ref().filter(|_| sighting.attention != Attention::Open)?;
        let result = if drill.has_passed() { StepResult::Done } else { StepResult::Failed };
        let text = drill.to_string();
        Some(Report::new(result, &text).with_output(json!({ INCIDENT: output[INCIDENT], "text": text })))
    }
}
