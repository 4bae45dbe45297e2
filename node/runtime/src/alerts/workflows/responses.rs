//! Turns runs into the responses of the API.

use std::collections::BTreeSet;

use serde_json::Value;
use vigil_backend::{RunQuestion, RunState, RunStep, StepState, TimelineEntryStatus, TimelineEvent, WorkflowRun};
use vigil_workflows::runs::{Change, Detail, Entry, Phase, Report, Run, Slot, StepResult};

use crate::base::clock;
use crate::base::cluster::members::Members;

const ERASED: &str = "(erased)";

pub(super) fn state(run: &Run) -> RunState {
    match run.end() {
        Some((ending, _)) => ending.name().into(),
        None if run.question(clock::now()).is_some() => RunState::Asking,
        None => RunState::Running,
    }
}

/// Describes a run without its steps.
pub(super) fn summary(run: &Run, members: &Members) -> WorkflowRun {
    let subject = run.incident.and(run.subject());
    let standings = slots(run).into_iter().filter_map(|slot| run.standing(slot));
    let failures = standings.filter(|standing| standing.result == StepResult::Failed).map(|standing| standing.detail);
    let reasons = run.first(Change::Cancel).map(|(_, detail)| detail).into_iter().chain(failures);
    let question = run.question(clock::now()).map(|question| RunQuestion {
        step: question.step.to_owned(),
        text: question.text.to_owned(),
        choices: question.choices().to_vec(),
        until: question.until.to_string(),
    });
    WorkflowRun {
        id: run.id.clone(),
        workflow: run.workflow_id.clone(),
        name: name(run).to_owned(),
        incident: run.incident.map(|id| id.to_string()),
        title: subject.map(|subject| subject.title.clone()).unwrap_or_default(),
        labels: subject.map(|subject| subject.labels.clone()).unwrap_or_default(),
        state: state(run),
        note: reasons.map(text).collect::<Vec<_>>().join("; "),
        started: run.started().to_string(),
        ended: run.end().map(|(_, at)| at.to_string()),
        by: run.first(Change::Start).map(|(entry, detail)| author(entry, detail, members)).unwrap_or_default(),
        question,
        steps: Vec::new(),
    }
}

pub(super) fn with_steps(run: &Run, members: &Members) -> WorkflowRun {
    WorkflowRun {
        steps: slots(run).into_iter().map(|slot| step(run, slot, members)).collect(),
        ..summary(run, members)
    }
}

/// Returns the steps of the workflow, and whatever else the records mention.
fn slots(run: &Run) -> Vec<Slot> {
    let count = run.workflow.as_ref().map_or(0, |workflow| workflow.steps.len());
    let mut slots: BTreeSet<(Phase, usize)> = (0..count).map(|step| (Phase::Perform, step)).collect();
    for (entry, _) in run.entries() {
        if let Change::Claim { slot, .. } | Change::Report { slot, .. } = entry.change {
            slots.insert((slot.phase, slot.step));
        }
    }
    slots.into_iter().map(|(phase, step)| Slot { step, phase }).collect()
}

fn step(run: &Run, slot: Slot, members: &Members) -> RunStep {
    let attempts = run.claims(slot).last().map_or(0, |(number, _)| number.saturating_add(1));
    let mut step =
        RunStep { name: step_name(run, slot), attempts, output: fields(run.output(slot)), ..RunStep::default() };
    let standing = run.standing(slot);
    if let Some(standing) = standing {
        step.summary = text(standing.detail);
        step.at = Some(standing.entry.at.to_string());
        step.by = author(&standing.entry, standing.detail, members);
    }
    let is_left = run.end().is_some() && slot.phase == Phase::Perform;
    step.state = match standing {
        Some(standing) if standing.result.is_final() || !is_left => standing.result.name().into(),
        None if attempts > 0 => StepState::Running,
        _ if is_left => StepState::Skipped,
        _ => StepState::Pending,
    };
    if step.state == StepState::Pending
        && let Some(delay) = run.workflow.as_ref().and_then(|workflow| workflow.steps.get(slot.step)?.escalate_after)
    {
        step.summary =
            format!("due {} after the start, unless somebody reacts", vigil_model::units::duration_text(delay));
    }
    step
}

pub(super) fn previewed(id: &str, report: Report) -> RunStep {
    let state = report.result.name().into();
    RunStep {
        name: id.to_owned(),
        state,
        output: fields(&report.output),
        summary: report.summary,
        ..RunStep::default()
    }
}

/// Returns the start of a run, where each step stands, and its end.
pub(super) fn timeline(run: &Run, members: &Members) -> Vec<TimelineEntryStatus> {
    let shown = |entry: &Entry, detail: Option<&Detail>, what: String| TimelineEntryStatus {
        at: entry.at.to_string(),
        what: TimelineEvent::Workflow,
        about: format!("{}: {what}", name(run)),
        by: author(entry, detail, members),
        note: detail.map(|detail| detail.summary.clone()).unwrap_or_default(),
        ..TimelineEntryStatus::default()
    };
    let end = run.end().map(|(ending, _)| Change::End { ending });
    let marks = [Change::Start, Change::Cancel].into_iter().chain(end).filter_map(|change| run.first(change));
    let mut entries: Vec<_> = marks.map(|(entry, detail)| shown(entry, detail, entry.change.to_string())).collect();
    for slot in slots(run) {
        let Some(standing) = run.standing(slot) else { continue };
        entries.push(shown(
            &standing.entry,
            standing.detail,
            format!("{} {}", step_name(run, slot), standing.result.name()),
        ));
    }
    entries
}

fn name(run: &Run) -> &str {
    run.workflow.as_ref().map_or(&run.workflow_id, |workflow| &workflow.name)
}

fn step_name(run: &Run, slot: Slot) -> String {
    let Some(step) = run.workflow.as_ref().and_then(|workflow| workflow.steps.get(slot.step)) else {
        return slot.to_string();
    };
    match slot.phase {
        Phase::Perform => step.id.clone(),
        Phase::Resume => format!("{} (open again)", step.id),
        Phase::Revert => format!("{} (revert)", step.id),
        Phase::Resolve => format!("{} (follow-up)", step.id),
    }
}

fn author(entry: &Entry, detail: Option<&Detail>, members: &Members) -> String {
    detail.map(|detail| detail.by.clone()).filter(|by| !by.is_empty()).unwrap_or_else(|| members.name(&entry.author))
}

fn text(detail: Option<&Detail>) -> String {
    detail.map_or(ERASED, |detail| &detail.summary).to_owned()
}

fn fields(output: &Value) -> std::collections::BTreeMap<String, Value> {
    output.as_object().cloned().into_iter().flatten().collect()
}
