//! Finds what is due in a run. There are no timers to lose: everything follows from the records and the time.

use serde_json::json;
use vigil_model::units::duration_text;

use super::Situation;
use crate::document::OnFailure;
use crate::limits::WAIT_MAX;
use crate::runs::{Change, Detail, Ending, Phase, Report, Run, Slot, Standing, StepResult};
use crate::steps::{StartDrill, Task};
use crate::subject::Facts;
use crate::{Attention, Step, Workflow};

/// Milliseconds for which an incident must be open again before a skipped page is sent. The record of the skip can
/// overtake the acknowledgement.
const RESUME_AFTER: i64 = 60_000;
/// Milliseconds after a skipped page in which a resolved incident may turn out not to be over.
const REOPENS_WITHIN: i64 = 3_600_000;

/// Something that one of the members should do now.
pub(super) enum Due {
    /// Writing it twice does no harm.
    Record(Change, Option<Detail>),
    /// The attempt with this number, after a pause in milliseconds.
    Attempt { slot: Slot, number: u32, pause: i64 },
}

/// What is left to do in a run.
#[derive(Default)]
pub(super) struct Agenda {
    pub(super) due: Vec<Due>,
    /// Whether anything is due, or may become due without a new record.
    pub(super) is_open: bool,
}

struct Survey<'a> {
    run: &'a Run,
    workflow: &'a Workflow,
    situation: &'a Situation<'a>,
    /// `None` if this node does not know the incident, or there is none.
    attention: Option<Attention>,
    agenda: Agenda,
}

pub(super) fn agenda(run: &Run, situation: &Situation<'_>) -> Agenda {
    let only = |change, detail| Agenda { due: vec![Due::Record(change, detail)], is_open: true };
    let is_running = run.end().is_none();
    let is_cancelled = run.first(Change::Cancel).is_some();
    if is_running
        && !is_cancelled
        && let Some(reason) = reason_to_cancel(run, situation)
    {
        return only(Change::Cancel, Some(Detail { summary: reason.to_owned(), ..Detail::default() }));
    }
    let Some(workflow) = run.workflow.as_deref() else {
        let is_erased = is_running && run.lacks_content();
        return if is_erased { only(Change::End { ending: Ending::Cancelled }, None) } else { Agenda::default() };
    };
    let attention = situation.attention(run);
    let mut survey = Survey { run, workflow, situation, attention, agenda: Agenda::default() };
    if is_running {
        let ending = if is_cancelled { Ending::Cancelled } else { survey.perform() };
        survey.revert(ending);
        if !survey.agenda.is_open {
            return only(Change::End { ending }, None);
        }
    } else if let Some((ending, _)) = run.end() {
        // An attempt that was under way at the end may have requested an action.
        survey.revert(ending);
    }
    if !is_cancelled && !situation.catalog.is_withdrawn(&run.workflow_id) {
        survey.resume();
    }
    survey.follow_up();
    survey.agenda
}

fn reason_to_cancel(run: &Run, situation: &Situation<'_>) -> Option<&'static str> {
    run.first(Change::Start)?;
    if run.lacks_content() {
        Some("cancelled: some of its content was erased, or is too large to record")
    } else if situation.peers.in_step && situation.catalog.is_withdrawn(&run.workflow_id) {
        Some("cancelled: the workflow is no longer active")
    } else {
        None
    }
}

impl Survey<'_> {
    /// Advances the steps in order, and returns how the run ends if nothing more happens.
    fn perform(&mut self) -> Ending {
        let mut ending = Ending::Succeeded;
        let mut is_blocked = false;
        for (index, step) in self.workflow.steps.iter().enumerate() {
            let slot = Slot { step: index, phase: Phase::Perform };
            let result = self.run.standing(slot).map(|standing| standing.result);
            // A broken tracker or an unanswered question must not keep people from being paged.
            let is_timer = step.is_timer();
            match result {
                Some(StepResult::Declined) => return ending.max(Ending::Declined),
                Some(StepResult::Failed) if step.on_failure == OnFailure::Stop => {
                    ending = Ending::Failed;
                    is_blocked = true;
                }
                Some(StepResult::Failed) => ending = ending.max(Ending::Partial),
                Some(StepResult::Done) if self.run.output(slot)[Report::IS_INCOMPLETE] == true => {
                    ending = ending.max(Ending::Partial)
                }
                Some(StepResult::Done | StepResult::Skipped) => {}
                _ if is_blocked && !is_timer => {}
                None if self.agenda.is_open && self.may_come_to_hold(index) => is_blocked = true,
                _ => {
                    self.advance(slot);
                    let retries_aside =
                        result.is_some() && step.task.is_page() && step.on_failure == OnFailure::Continue;
                    is_blocked |= !retries_aside;
                }
            }
        }
        ending
    }

    /// Whether the condition of a step does not hold, but asks about an earlier step that is still under way.
    fn may_come_to_hold(&self, index: usize) -> bool {
        let asking = &self.workflow.steps[index];
        self.unmet_condition(asking).is_some()
            && self.workflow.steps[..index].iter().enumerate().any(|(step, earlier)| {
                asking.asks_about(earlier) && !self.is_finished(Slot { step, phase: Phase::Perform })
            })
    }

    fn unmet_condition<'s>(&self, step: &'s Step) -> Option<&'s str> {
        let condition = step.condition.as_ref()?;
        let attention = self.attention.unwrap_or_default();
        let facts = Facts { subject: self.run.subject()?, attention, steps: &self.run.results() };
        if condition.holds(&facts) { None } else { Some(&condition.text) }
    }

    /// Reverts the actions of a failed run, the last first, and withdraws those that nothing waits for any more.
    fn revert(&mut self, ending: Ending) {
        for index in (0..self.workflow.steps.len()).rev() {
            let performed = Slot { step: index, phase: Phase::Perform };
            let is_unwanted = match self.run.standing(performed).map(|standing| standing.result) {
                Some(StepResult::Done) => ending == Ending::Failed,
                Some(StepResult::Waiting) => ending >= Ending::Failed,
                // One stuck host must not lift the block on all others.
                Some(StepResult::Failed) if !self.workflow.steps[index].task.sites().is_empty() => false,
                // It has timed out. If the action itself had failed, its state would be known.
                Some(StepResult::Failed) => self.run.output(performed)["state"].is_null(),
                _ => false,
            };
            let slot = Slot { step: index, phase: Phase::Revert };
            let Some(action) = self.run.output(performed)[Report::ACTION].as_str() else { continue };
            let has_begun = self.run.claims(slot).next().is_some();
            if !(is_unwanted || has_begun) || self.is_finished(slot) {
                continue;
            }
            // The host's side may have had the answer or approval that this side has waited for in vain.
            let is_by_a_person = ending > Ending::Failed;
            if !has_begun && !is_by_a_person && self.situation.is_cut_off_from(action) {
                self.agenda.is_open = true;
                return;
            }
            return self.advance(slot);
        }
    }

    /// Sends the skipped pages after all if an acknowledgement or a silence ends, or the incident reopens.
    fn resume(&mut self) {
        let now = self.situation.now;
        if now >= self.run.started().plus(WAIT_MAX) || matches!(self.run.end(), Some((Ending::Declined, _))) {
            return;
        }
        for index in 0..self.workflow.steps.len() {
            let performed = Slot { step: index, phase: Phase::Perform };
            let slot = Slot { step: index, phase: Phase::Resume };
            let skipped = self.run.standing(performed).filter(|standing| standing.result == StepResult::Skipped);
            let Some(skipped) = skipped else { continue };
            if self.run.output(performed)[Report::IS_PUT_OFF] != true || self.is_finished(slot) {
                continue;
            }
            if self.attention == Some(Attention::Open) || self.run.claims(slot).next().is_some() {
                self.advance(slot);
            }
            let is_attended = matches!(self.attention, Some(Attention::Acknowledged | Attention::Silenced));
            self.agenda.is_open |= is_attended || now < skipped.entry.at.plus_millis(REOPENS_WITHIN);
        }
    }

    fn follow_up(&mut self) {
        for index in 0..self.workflow.steps.len() {
            let performed = self.run.performed(index);
            let slot = Slot { step: index, phase: Phase::Resolve };
            if self.run.output(performed)[Report::FOLLOWS_UP] != true || self.is_finished(slot) {
                continue;
            }
            let may_be_known = self.situation.now < self.run.started().plus(WAIT_MAX);
            self.agenda.is_open |= self.attention.is_some() || may_be_known;
            if self.attention == Some(Attention::Resolved) && self.is_finished(performed) {
                self.advance(slot);
            }
        }
    }

    fn is_finished(&self, slot: Slot) -> bool {
        self.run.standing(slot).is_some_and(|standing| standing.result.is_final())
    }

    /// Adds what is due in a slot that is not finished.
    fn advance(&mut self, slot: Slot) {
        self.agenda.is_open = true;
        let step = &self.workflow.steps[slot.step];
        let (number, pause) = match self.run.standing(slot) {
            Some(Standing { result: StepResult::Retrying { pause, .. }, attempt, .. }) => {
                (attempt.saturating_add(1), pause)
            }
            Some(waiting) => return self.report(slot, waiting.attempt, self.end_of_wait(step, slot, &waiting)),
            None if slot.phase == Phase::Resume => (0, RESUME_AFTER),
            None => (0, 0),
        };
        let is_under_way = self.run.claims(slot).any(|(attempt, _)| attempt >= number);
        if matches!(slot.phase, Phase::Perform | Phase::Resume) && !is_under_way {
            let is_early = step.escalate_after.is_some_and(|delay| self.situation.now < self.run.started().plus(delay));
            // An acknowledgement or a silence may still end in time.
            if is_early && self.attention != Some(Attention::Resolved) {
                return;
            }
            if let Some(skipped) = self.skip(step, number) {
                return self.report(slot, number, Some(skipped));
            }
            if let Task::Wait(wait) = step.task {
                return self.report(slot, number, Some(wait.begin()));
            }
        }
        self.agenda.due.push(Due::Attempt { slot, number, pause });
    }

    /// Returns the report of a step that is not to be taken.
    fn skip(&self, step: &Step, attempt: u32) -> Option<Report> {
        let attention = self.attention.unwrap_or_default();
        let is_attended = step.escalate_after.is_some() && attention != Attention::Open;
        let is_muted = step.task.is_page() && attention == Attention::Silenced;
        if (is_attended || is_muted) && (attempt == 0 || step.task.is_page()) {
            let skipped = Report::new(StepResult::Skipped, format!("the incident is {}", attention.name()));
            let is_put_off = attempt == 0 && step.task.is_page();
            return Some(if is_put_off { skipped.with_output(json!({ Report::IS_PUT_OFF: true })) } else { skipped });
        }
        let condition = self.unmet_condition(step).filter(|_| attempt == 0)?;
        Some(Report::new(StepResult::Skipped, format!("`{condition}` does not hold")))
    }

    fn end_of_wait(&self, step: &Step, slot: Slot, waiting: &Standing<'_>) -> Option<Report> {
        let now = self.situation.now;
        let since = waiting.entry.at;
        let end = match &step.task {
            Task::Wait(wait) => wait.end(since, self.attention, now),
            Task::Drill(_) => StartDrill::end(self.run.output(slot), self.situation.incidents),
            Task::Action(_) => {
                (self.situation.action_result)(self.run.output(slot)[Report::ACTION].as_str()?, slot.phase)
            }
            _ => None,
        };
        if end.is_some() || now < since.plus(step.timeout) {
            return end;
        }
        let awaited = waiting.detail.map_or("", |detail| &detail.summary);
        Some(Report::new(StepResult::Failed, format!("timed out after {}: {awaited}", duration_text(step.timeout))))
    }

    fn report(&mut self, slot: Slot, attempt: u32, report: Option<Report>) {
        let change = report.map(|report| report.into_change(slot, attempt));
        self.agenda.due.extend(change.map(|(change, detail)| Due::Record(change, Some(detail))));
    }
}
