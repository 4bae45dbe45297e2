//! One attempt at a step, with all that is needed to make it.

use std::sync::Arc;

use serde_json::{Value, json};
use vigil_model::{Backoff, Timestamp};
use vigil_respond::Settings;

use crate::runs::{Detail, Report, RunRecord, Slot, StepResult, derive_key};
use crate::steps::StepError;
use crate::{Context, Step, Workflow};

const PAUSE_MAX: u64 = 60_000;
/// The pauses between attempts.
const RETRY: Backoff = Backoff::doubling_ms(1_000, PAUSE_MAX);
/// The longest pause that a server may ask for, in milliseconds.
const ASKED_PAUSE_MAX: i64 = 3_600_000;

#[derive(Clone, Debug)]
pub struct Job {
    pub workflow_id: String,
    pub workflow: Arc<Workflow>,
    pub slot: Slot,
    /// The number of earlier attempts.
    pub number: u32,
    pub context: Context,
    pub now: Timestamp,
    /// When the run started.
    pub(crate) started: Timestamp,
    pub(crate) earlier_output: Value,
    /// If an earlier attempt may have had its effect: at least this many milliseconds have passed since it ended.
    pub(crate) unconfirmed_for: Option<i64>,
    /// Whether a member that cannot be reached may be doing the same.
    pub(crate) is_partitioned: bool,
    pub(crate) retries: u32,
}

impl Job {
    pub fn step(&self) -> &Step {
        &self.workflow.steps[self.slot.step]
    }

    /// Returns the key by which a server can recognise a repetition.
    pub fn key(&self) -> String {
        derive_key(&[&self.context.run, &json!(self.slot).to_string()])
    }

    /// Returns the key that a step shares with its revert and its follow-up.
    pub(crate) fn step_key(&self) -> String {
        derive_key(&[&self.context.run, &self.step().id])
    }

    /// Returns the result of the step that this job reverts or follows up on.
    pub(crate) fn own_result(&self) -> &Value {
        &self.context.steps[&self.step().id]
    }

    /// Returns the report of a failed attempt.
    pub fn failure(&self, error: &StepError) -> Report {
        failure(self.retries, self.number, self.unconfirmed_for.is_some(), error)
    }

    /// Returns the report of an attempt that could not begin. It is never the last.
    pub(crate) fn postponement(&self, reason: &StepError) -> Report {
        failure(u32::MAX, self.number, self.unconfirmed_for.is_some(), reason)
    }

    pub(super) fn record(&self, report: Report, at: Timestamp) -> RunRecord {
        let (change, detail) = report.into_change(self.slot, self.number);
        let Context { run, incident, .. } = &self.context;
        RunRecord {
            run: run.clone(),
            workflow: self.workflow_id.clone(),
            incident: *incident,
            at,
            change,
            detail: Some(Detail { step: self.step().id.clone(), ..detail }),
        }
    }
}

pub(super) fn retries(step: &Step, settings: &Settings) -> u32 {
    let until_given_up = u32::try_from(settings.give_up_after.unsigned_abs() / PAUSE_MAX).unwrap_or(u32::MAX);
    if step.persists { step.retries.saturating_add(until_given_up) } else { step.retries }
}

/// Decides whether another attempt follows.
pub(super) fn failure(retries: u32, attempt: u32, was_unconfirmed: bool, error: &StepError) -> Report {
    let unconfirmed = matches!(error, StepError::Unconfirmed(_));
    if attempt >= retries || matches!(error, StepError::Refused(_)) {
        let caveat = if unconfirmed || was_unconfirmed {
            "; a request was not confirmed, and may have had its effect"
        } else {
            ""
        };
        return Report::new(StepResult::Failed, format!("{error}{caveat}"));
    }
    let asked = if let StepError::Unavailable { pause, .. } = error { *pause } else { 0 };
    let pause = (RETRY.pause_ms(attempt) as i64).max(asked.min(ASKED_PAUSE_MAX));
    Report::new(StepResult::Retrying { pause, unconfirmed }, error.to_string())
}
