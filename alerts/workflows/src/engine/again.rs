//! Decides whether an incident that has had a run needs another.

use serde_json::Value;
use vigil_model::Timestamp;

use super::{Active, Situation};
use crate::runs::{Ending, Phase, Report, Run, RunRecord, Runs, Slot, StepResult, derive_key};
use crate::steps::{Site, Task};
use crate::{Attention, IncidentEvent, Sighting, Step, Trigger};

/// Milliseconds after a run that did not get as far as its block, until new evidence starts the next.
const TRY_AGAIN_AFTER: i64 = 5 * 60_000;
/// The same if it asks a person.
const ASK_AGAIN_AFTER: i64 = 15 * 60_000;

/// Returns when the incident was resolved, if it has reopened since and all its runs take it to be over.
pub(super) fn reopened(active: &Active, sighting: &Sighting, earlier: &[&Run]) -> Option<i64> {
    let resolved = sighting.subject.last_resolved?;
    let is_for_open = !matches!(active.workflow.trigger, Trigger::Incident(IncidentEvent::Resolved));
    let is_closed = |run: &&&Run| {
        run.subject().is_some_and(|subject| subject.last_resolved < Some(resolved)) && run.has_acted_on_resolution()
    };
    let mut whole = earlier.iter().filter(|run| !run.is_repetition()).peekable();
    let are_all_closed = whole.peek().is_some() && whole.all(|run| is_closed(&run));
    (is_for_open && sighting.attention != Attention::Resolved && are_all_closed).then_some(resolved)
}

/// Returns the id of the run that repeats the blocks of this one.
pub(super) fn successor(run: &Run) -> String {
    derive_key(&[&run.id, "again"])
}

/// Returns the latest run, if one of its blocks has lapsed and there has been evidence since, or the attack has spread.
pub(super) fn lapsed<'r>(
    sighting: &Sighting,
    earlier: &[&'r Run],
    runs: &Runs,
    situation: &Situation<'_>,
) -> Option<&'r Run> {
    let latest = earlier.iter().filter(|run| !runs.has_started(&successor(run))).max_by_key(|run| run.started())?;
    let lapse = lapse(latest, situation)?;
    let goes_on = lapse <= situation.now && sighting.subject.to > lapse.millis();
    let is_needed = goes_on || has_spread(sighting, latest, earlier);
    (is_needed && sighting.attention != Attention::Resolved).then_some(latest)
}

fn steps_of(run: &Run) -> impl Iterator<Item = (usize, &Step)> {
    run.workflow.iter().flat_map(|workflow| &workflow.steps).enumerate()
}

fn action_of(run: &Run, step: usize) -> Option<&str> {
    run.output(run.performed(step))[Report::ACTION].as_str()
}

/// Whether a site is attacked that no run knew of, and the workflow blocks at the attacked sites.
fn has_spread(sighting: &Sighting, latest: &Run, earlier: &[&Run]) -> bool {
    let follows_attack =
        steps_of(latest).any(|(_, it)| it.task.is_block() && it.task.sites().contains(&Site::Attacked));
    let known = || earlier.iter().filter_map(|run| run.subject());
    let subject = &sighting.subject;
    follows_attack
        && if subject.asset_sites.is_empty() {
            subject.authors.iter().any(|author| known().all(|it| !it.authors.contains(author)))
        } else {
            subject.asset_sites.iter().any(|site| known().all(|it| !it.asset_sites.contains(site)))
        }
}

fn lapse(run: &Run, situation: &Situation<'_>) -> Option<Timestamp> {
    // A person has said that it should not go on.
    if run.end().is_some_and(|(ending, _)| ending >= Ending::Declined) {
        return None;
    }
    let blocks = steps_of(run).filter(|(_, step)| step.task.is_block());
    let actions: Vec<&str> = blocks.filter_map(|(index, _)| action_of(run, index)).collect();
    if actions.is_empty() {
        return next_try(run);
    }
    actions.into_iter().filter_map(situation.action_lapse).min()
}

/// Returns when to repeat a run that has requested no block, if another may fare better.
fn next_try(run: &Run) -> Option<Timestamp> {
    let (index, block) = steps_of(run).find(|(_, step)| step.task.is_block())?;
    let before = || steps_of(run).take(index).map(|(_, step)| step);
    let ended = run.end().map(|(_, at)| at);
    if before().any(|step| matches!(step.task, Task::Ask(_))) {
        return ended.filter(|_| run.is_repetition()).map(|at| at.plus_millis(ASK_AGAIN_AFTER));
    }
    let depends_on_query = before().any(|step| matches!(step.task, Task::Query(_)) && block.asks_about(step));
    let missed = match run.standing(run.performed(index)) {
        Some(it) if it.result == StepResult::Failed || it.result == StepResult::Skipped && depends_on_query => {
            it.entry.at
        }
        None if depends_on_query => ended?,
        _ => ended.filter(|_| run.is_repetition())?,
    };
    Some(missed.plus_millis(TRY_AGAIN_AFTER))
}

/// Whether a block must not be repeated, because a `wait` before it is not over or a person has objected to it.
fn is_withheld(block: &Step, earlier: &[&Run], situation: &Situation<'_>) -> bool {
    let index_in = |run: &Run| steps_of(run).position(|(_, step)| step.id == block.id);
    let is_gated = |run: &&Run| {
        let before = steps_of(run).take(index_in(run).unwrap_or(0));
        before.filter(|(_, step)| matches!(step.task, Task::Wait(_))).any(|(index, _)| {
            let result = run.standing(run.performed(index)).map(|standing| standing.result);
            !matches!(result, Some(StepResult::Done | StepResult::Skipped))
        })
    };
    let requested = earlier.iter().filter_map(|run| Some((run.started(), action_of(run, index_in(run)?)?)));
    match requested.max() {
        Some((_, action)) => (situation.action_lapse)(action).is_none(),
        None => earlier.iter().any(is_gated),
    }
}

/// Returns the reports that leave a repetition only its blocks, and the queries and questions before them. Members of
/// every release honour them.
pub(super) fn skipped_steps(
    active: &Active,
    previous: &Run,
    earlier: &[&Run],
    start: &RunRecord,
    situation: &Situation<'_>,
) -> Vec<RunRecord> {
    let steps = &active.workflow.steps;
    let last_block = steps.iter().rposition(|step| step.task.is_block());
    let results = previous.results();
    let mut records = Vec::new();
    for (index, step) in steps.iter().enumerate() {
        let output = match &step.task {
            task if task.is_block() && !is_withheld(step, earlier, situation) => continue,
            Task::Query(_) | Task::Ask(_) if Some(index) < last_block => continue,
            // Conditions and templates may read it.
            Task::Ticket(_) | Task::Webhook(_) => results[&step.id].clone(),
            _ => Value::Null,
        };
        let report = Report::new(StepResult::Skipped, "this run only blocks again").with_output(output);
        let (change, mut detail) = report.into_change(Slot { step: index, phase: Phase::Perform }, 0);
        detail.step.clone_from(&step.id);
        records.push(RunRecord { change, detail: Some(detail), ..start.clone() });
    }
    records
}
