//! Evaluates the thresholds of workflows, on every member and for the same instants.
//!
//! A workflow that has no other trigger reports them as alerts, as a metric rule does. That gives it an incident for
//! each series, which people can acknowledge and which ends by itself.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures::StreamExt;
use vigil_metrics::rules::REPEAT_EVERY_MS;
use vigil_model::{GroupKey, Timestamp};
use vigil_node::Refusal;
use vigil_respond::alerts::{ALERT_NAME, AlertDetails, AlertKey, AlertReport, AlertSource, ReportedState, Standing};
use vigil_respond::{Case, Labels};
use vigil_workflows::limits::THRESHOLD_SERIES_MAX;
use vigil_workflows::{Active, Threshold, Trigger};

use super::Workflows;
use super::driver::IDLE_PAUSE;
use super::measure::MeasureError;
use crate::base::clock;
use crate::base::limits::RULE_GROUPS_AT_ONCE_MAX;
use crate::base::subsystem::Tasks;
use crate::base::worker::{Next, Outcome, Plan, Worker};

const PAUSE: Duration = Duration::from_millis(500);
/// Milliseconds for which another member's report stands, since it may rest on data that is still on its way here.
const REPORT_STANDS: i64 = 5_000;

#[derive(Debug, thiserror::Error)]
enum Problem {
    #[error(transparent)]
    Measure(#[from] MeasureError),
    #[error("cannot write to the log: {0}")]
    Write(#[from] Refusal),
    #[error("`{0}` is no saved search, and has no samples in the window")]
    NoData(String),
    #[error("more than {THRESHOLD_SERIES_MAX} series cross the threshold, and only so many have an incident")]
    TooManySeries,
}

/// The series of the first threshold that cross it, if all thresholds hold.
#[derive(Default)]
struct Verdict {
    firing: BTreeMap<GroupKey, AlertDetails>,
    is_doubtful: bool,
    problem: Option<Problem>,
}

pub(super) fn start(workflows: Workflows, tasks: &Tasks) {
    let plan = Plan::new("thresholds").wake_on(tasks.control_changes()).debounce(PAUSE);
    tasks.worker(plan, Evaluator { workflows, evaluated: BTreeMap::new() });
}

struct Evaluator {
    workflows: Workflows,
    /// The last instant of each workflow.
    evaluated: BTreeMap<String, Timestamp>,
}

impl Worker for Evaluator {
    async fn round(&mut self) -> Outcome {
        let Evaluator { workflows, evaluated } = self;
        // Until then, every alert would seem new.
        if !workflows.reporter.state.is_book_loaded.load(Ordering::Acquire) {
            return Ok(Next::After(PAUSE));
        }
        let now = clock::now().millis();
        let mut before = std::mem::take(evaluated);
        let mut due = Vec::new();
        for active in workflows.catalog().active() {
            let Some(interval) = active.workflow.thresholds.iter().map(Threshold::interval).min() else { continue };
            let instant = Timestamp::from_millis(now - now % interval);
            if before.remove(&active.id) != Some(instant) {
                due.push(evaluate(workflows.clone(), active.clone(), instant));
            }
            evaluated.insert(active.id.clone(), instant);
        }
        futures::stream::iter(due).buffer_unordered(RULE_GROUPS_AT_ONCE_MAX).count().await;
        for id in before.into_keys() {
            workflows.crossed.lock().remove(&id);
            workflows.threshold_problems.lock().remove(&id);
            // If this fails, its alerts end once nobody has repeated them for a while.
            let _ = workflows.report(&id, &Verdict::default(), clock::now()).await;
        }
        Ok(if evaluated.is_empty() { Next::Poll(IDLE_PAUSE) } else { Next::After(PAUSE) })
    }
}

async fn evaluate(workflows: Workflows, active: Active, instant: Timestamp) {
    let mut is_crossed = false;
    let evaluation = async {
        let mut verdict = workflows.verdict(&active, instant).await?;
        is_crossed = !verdict.firing.is_empty();
        if !matches!(active.workflow.trigger, Trigger::Thresholds) {
            verdict.firing.clear();
        }
        workflows.report(&active.id, &verdict, instant).await?;
        verdict.problem.map_or(Ok(()), Err)
    };
    match evaluation.await {
        Ok(()) => workflows.threshold_problems.lock().remove(&active.id),
        Err(problem) => workflows.threshold_problems.lock().insert(active.id.clone(), problem.to_string()),
    };
    if is_crossed {
        workflows.crossed.lock().insert(active.id);
    } else {
        workflows.crossed.lock().remove(&active.id);
    }
}

impl Workflows {
    async fn verdict(&self, active: &Active, instant: Timestamp) -> Result<Verdict, MeasureError> {
        let mut verdict = Verdict::default();
        for (index, threshold) in active.workflow.thresholds.iter().enumerate() {
            let mut measured = self.measure(threshold, instant).await?;
            verdict.is_doubtful |= !measured.is_complete;
            if measured.values.is_empty() && !measured.promql.is_empty() {
                verdict.problem = Some(Problem::NoData(threshold.metric.clone()));
            }
            measured.values.retain(|(_, value)| threshold.is_crossed_by(*value));
            if measured.values.is_empty() {
                verdict.firing.clear();
            } else if index == 0 {
                if measured.values.len() > THRESHOLD_SERIES_MAX {
                    verdict.problem = Some(Problem::TooManySeries);
                }
                for (mut labels, value) in measured.values.into_iter().take(THRESHOLD_SERIES_MAX) {
                    let hash = AlertKey::hash_of(&labels);
                    labels.insert(ALERT_NAME.to_owned(), active.workflow.name.clone());
                    labels.insert("severity".to_owned(), active.workflow.severity.name().to_owned());
                    let annotations = Labels::from([("summary".to_owned(), format!("{threshold}: {value}"))]);
                    let expr = measured.promql.clone();
                    verdict.firing.insert(hash, AlertDetails { labels, annotations, expr, ..AlertDetails::default() });
                }
            }
        }
        Ok(verdict)
    }

    /// Writes what no member has reported yet.
    async fn report(&self, id: &str, verdict: &Verdict, at: Timestamp) -> Result<(), Refusal> {
        let origin = format!("{}{id}", Case::WORKFLOW_ORIGIN);
        let source = AlertSource::Rule(GroupKey::of([origin.as_str()]));
        let known = self.reporter.with_book(move |book| {
            book.of_source(source).map(|(key, standing)| (key.clone(), standing)).collect::<BTreeMap<_, _>>()
        });
        let known = known.await?;
        // By their labels alone, so that renaming a workflow opens no second incident.
        let open: BTreeMap<_, _> =
            known.iter().filter(|(_, it)| it.ended.is_none()).map(|it| (it.0.labels, it)).collect();

        let mut firing = Vec::new();
        for (labels, details) in &verdict.firing {
            let new_key = AlertKey::new(source, &origin, &details.labels[ALERT_NAME], *labels);
            match open.get(labels) {
                Some((_, standing))
                    if standing.last_firing.is_some_and(|last| at < last.at.plus_millis(REPEAT_EVERY_MS)) => {}
                Some((key, standing)) => firing.push(((*key).clone(), standing.since, details)),
                None if known.get(&new_key).is_some_and(|standing| standing.ended >= Some(at)) => {}
                None => firing.push((new_key, at, details)),
            }
        }
        let details: Vec<&AlertDetails> = firing.iter().map(|(_, _, details)| *details).collect();
        let events = self.reporter.write_events(&details, at).await?;
        let mut reports = Vec::new();
        for ((key, since, details), event) in firing.into_iter().zip(events) {
            let state = ReportedState::Firing { event, severity: details.severity(), expires: None };
            reports.push(AlertReport { key, since, at, state });
        }
        for (key, standing) in open.into_values() {
            if !verdict.firing.contains_key(&key.labels) && self.may_end(standing, verdict, at) {
                let state = ReportedState::Resolved { ended: at };
                reports.push(AlertReport { key: key.clone(), since: standing.since, at, state });
            }
        }
        self.reporter.write_reports(reports).await
    }

    /// A member that lacks data does not contradict another.
    fn may_end(&self, standing: &Standing, verdict: &Verdict, at: Timestamp) -> bool {
        let Some(last) = standing.last_firing else { return false };
        if last.event.log.node == self.uses.incidents.members.me() {
            return at > last.at;
        }
        !verdict.is_doubtful && at >= last.at.plus_millis(REPORT_STANDS)
    }
}
