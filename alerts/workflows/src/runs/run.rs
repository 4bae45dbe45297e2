//! The state of one run. It depends only on the set of its records, not on their order.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde_json::{Value, json};
use vigil_model::{IncidentId, NodeId, Timestamp};

use super::{Change, Detail, Ending, Phase, Report, RunRecord, Slot, StepResult};
use crate::document::OnFailure;
use crate::steps::{Ask, Task, Wait};
use crate::{Attention, IncidentEvent, Subject, Trigger, Workflow};

/// A record of a run, without its content.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Entry {
    pub change: Change,
    pub at: Timestamp,
    pub author: NodeId,
}

#[derive(Debug)]
pub struct Run {
    pub id: String,
    pub workflow_id: String,
    pub incident: Option<IncidentId>,
    /// The version that the first start names; `None` if that has not arrived, was erased or is of a later release.
    pub workflow: Option<Arc<Workflow>>,
    pub(super) entries: BTreeMap<Entry, Option<Box<Detail>>>,
    /// Approximate memory use.
    pub(super) bytes: usize,
}

/// The report about a slot that counts.
#[derive(Clone, Copy, Debug)]
pub struct Standing<'r> {
    pub result: StepResult,
    pub attempt: u32,
    pub entry: Entry,
    /// `None` if it was erased.
    pub detail: Option<&'r Detail>,
}

/// Why a person cannot change a run.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum RunError {
    #[error("this run is not waiting for an answer to this question")]
    NoQuestion,
    #[error("the answer must be one of: {}", .0.join(", "))]
    NoChoice(Vec<String>),
    #[error("this run has ended")]
    Ended,
}

/// A question that awaits its answer.
pub struct Question<'r> {
    /// The id of its step.
    pub step: &'r str,
    pub text: &'r str,
    pub until: Timestamp,
    ask: &'r Ask,
    slot: Slot,
    attempt: u32,
}

impl Question<'_> {
    pub fn choices(&self) -> &[String] {
        &self.ask.choices
    }
}

impl Run {
    /// Returns all records, ordered by their kind.
    pub fn entries(&self) -> impl Iterator<Item = (&Entry, Option<&Detail>)> {
        self.entries.iter().map(|(entry, detail)| (entry, detail.as_deref()))
    }

    /// Returns the records from this change on.
    fn entries_from(&self, change: Change) -> impl Iterator<Item = (&Entry, Option<&Detail>)> {
        let first = Entry { change, at: Timestamp::MIN, author: NodeId::default() };
        self.entries.range(first..).map(|(entry, detail)| (entry, detail.as_deref()))
    }

    /// Returns the earliest record of a change.
    pub fn first(&self, change: Change) -> Option<(&Entry, Option<&Detail>)> {
        self.entries_from(change).next().filter(|(entry, _)| entry.change == change)
    }

    /// Whether it has done something because its incident was resolved.
    pub(crate) fn has_acted_on_resolution(&self) -> bool {
        let Some(workflow) = &self.workflow else { return true };
        let has_waited = |step| self.standing(self.performed(step)).is_some_and(|it| it.result.is_final());
        let has_acted = |step: usize| {
            let waits = matches!(workflow.steps[step].task, Task::Wait(Wait::Until(Attention::Resolved)));
            waits && has_waited(step) || self.claims(Slot { step, phase: Phase::Resolve }).next().is_some()
        };
        matches!(workflow.trigger, Trigger::Incident(IncidentEvent::Resolved))
            || (0..workflow.steps.len()).any(has_acted)
    }

    pub(crate) fn is_repetition(&self) -> bool {
        self.subject().is_some_and(|subject| subject.is_repetition)
    }

    /// Returns when it last recorded that something was not done. It may still be running.
    pub fn last_failure(&self) -> Option<Timestamp> {
        let is_failure = |change: Change| match change {
            Change::Report { result, .. } => result == StepResult::Failed,
            Change::End { ending } => matches!(ending, Ending::Partial | Ending::Failed),
            _ => false,
        };
        self.entries().filter(|(entry, _)| is_failure(entry.change)).map(|(entry, _)| entry.at).max()
    }

    pub fn started(&self) -> Timestamp {
        self.entries.keys().next().map_or(Timestamp::MIN, |entry| entry.at)
    }

    pub fn subject(&self) -> Option<&Subject> {
        self.first(Change::Start)?.1?.subject.as_deref()
    }

    /// Returns how and when it ended. If the sides of a partition disagree, the worse ending is shown.
    pub fn end(&self) -> Option<(Ending, Timestamp)> {
        let mut ends = self.entries.keys().rev().map_while(|entry| match entry.change {
            Change::End { ending } => Some((ending, entry.at)),
            _ => None,
        });
        ends.find(|(ending, _)| *ending != Ending::Failed || !self.is_failure_overruled())
    }

    /// Whether another side has taken the step that one side failed at, and nothing was reverted because of it.
    fn is_failure_overruled(&self) -> bool {
        let Some(workflow) = &self.workflow else { return false };
        let mut is_overruled = false;
        for (index, step) in workflow.steps.iter().enumerate() {
            if self.claims(Slot { step: index, phase: Phase::Revert }).next().is_some() {
                return false;
            }
            let has = |result| self.reports(Slot { step: index, phase: Phase::Perform }).any(|it| it.result == result);
            if step.on_failure == OnFailure::Stop && has(StepResult::Failed) {
                if !has(StepResult::Done) {
                    return false;
                }
                is_overruled = true;
            }
        }
        is_overruled
    }

    /// Returns the attempts that were claimed, in order.
    pub fn claims(&self, wanted: Slot) -> impl Iterator<Item = (u32, NodeId)> {
        self.entries_from(Change::Claim { slot: wanted, attempt: 0 }).map_while(move |(entry, _)| match entry.change {
            Change::Claim { slot, attempt } if slot == wanted => Some((attempt, entry.author)),
            _ => None,
        })
    }

    pub(crate) fn reports(&self, wanted: Slot) -> impl Iterator<Item = Standing<'_>> {
        let first = Change::Report { slot: wanted, attempt: 0, result: StepResult::Declined };
        let all = self.entries_from(first).map_while(move |(entry, detail)| match entry.change {
            Change::Report { slot, attempt, result } if slot == wanted => {
                Some(Standing { result, attempt, entry: *entry, detail })
            }
            _ => None,
        });
        let step = self.step_id(wanted);
        all.filter(move |report| step.zip(report.detail).is_none_or(|(step, detail)| detail.step == step))
    }

    fn step_id(&self, slot: Slot) -> Option<&str> {
        Some(&self.workflow.as_ref()?.steps.get(slot.step)?.id)
    }

    /// Returns the slot that has the result of a step.
    pub(crate) fn performed(&self, step: usize) -> Slot {
        let resumed = Slot { step, phase: Phase::Resume };
        if self.standing(resumed).is_some() { resumed } else { Slot { step, phase: Phase::Perform } }
    }

    pub fn standing(&self, slot: Slot) -> Option<Standing<'_>> {
        let settled = self.reports(slot).filter(|it| it.result <= StepResult::Waiting);
        settled.min_by_key(|it| (it.result, it.entry.at)).or_else(|| self.reports(slot).last())
    }

    /// Returns the output of the report that counts, or else of the last one that has any.
    pub fn output(&self, slot: Slot) -> &Value {
        let outputs = self.reports(slot).chain(self.standing(slot)).filter_map(|it| Some(&it.detail?.output));
        outputs.filter(|output| output.is_object()).last().unwrap_or(&Value::Null)
    }

    /// Returns the variable `steps`.
    pub(crate) fn results(&self) -> Value {
        let mut results = json!({});
        for (index, step) in self.workflow.iter().flat_map(|workflow| workflow.steps.iter().enumerate()) {
            let slot = self.performed(index);
            let Some(standing) = self.standing(slot) else { continue };
            results[&step.id] = self.output(slot).clone();
            results[&step.id]["result"] = json!(standing.result.name());
        }
        results
    }

    /// Whether content that later steps may depend on is gone.
    pub(crate) fn lacks_content(&self) -> bool {
        self.entries()
            .any(|(entry, detail)| detail.is_none() && matches!(entry.change, Change::Start | Change::Report { .. }))
    }

    /// Returns the question that can be answered now.
    pub fn question(&self, now: Timestamp) -> Option<Question<'_>> {
        if self.end().is_some() || self.first(Change::Cancel).is_some() {
            return None;
        }
        self.workflow.as_ref()?.steps.iter().enumerate().find_map(|(index, step)| {
            let Task::Ask(ask) = &step.task else { return None };
            let slot = Slot { step: index, phase: Phase::Perform };
            let asked = self.standing(slot)?;
            let text = match asked.result {
                StepResult::Waiting => asked.detail?.summary.as_str(),
                StepResult::Retrying { .. } => self.output(slot)[Report::QUESTION].as_str()?,
                _ => return None,
            };
            let until = asked.entry.at.plus(step.timeout);
            let question = Question { step: &step.id, text, until, ask, slot, attempt: asked.attempt };
            (now < until).then_some(question)
        })
    }

    /// Returns the record of an answer. With `step`, it cannot be taken for the answer to a later question.
    pub fn answer(&self, step: Option<&str>, answer: &str, by: &str, now: Timestamp) -> Result<RunRecord, RunError> {
        let question =
            self.question(now).filter(|open| step.is_none_or(|id| id == open.step)).ok_or(RunError::NoQuestion)?;
        let report = question
            .ask
            .answered(question.text, answer)
            .ok_or_else(|| RunError::NoChoice(question.choices().to_vec()))?;
        let (change, detail) = report.into_change(question.slot, question.attempt);
        Ok(self.record(change, Some(Detail { by: by.to_owned(), ..detail }), now))
    }

    /// Returns the record with which a person cancels it.
    pub fn cancel(&self, by: &str, now: Timestamp) -> Result<RunRecord, RunError> {
        if self.end().is_some() {
            return Err(RunError::Ended);
        }
        let detail = Detail { by: by.to_owned(), summary: "cancelled on request".to_owned(), ..Detail::default() };
        Ok(self.record(Change::Cancel, Some(detail), now))
    }

    pub(crate) fn record(&self, change: Change, mut detail: Option<Detail>, at: Timestamp) -> RunRecord {
        if let (Change::Report { slot, .. }, Some(detail)) = (change, &mut detail) {
            detail.step = self.step_id(slot).unwrap_or_default().to_owned();
        }
        RunRecord {
            run: self.id.clone(),
            workflow: self.workflow_id.clone(),
            incident: self.incident,
            at,
            change,
            detail,
        }
    }
}
