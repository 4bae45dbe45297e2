//! Serves the API's requests about workflows and runs.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use vigil_backend::{
    Boxed, ClusterFailure, ConditionVerdict, DryRun, DryRunRequest, FailureKind, RunFilter, RunList, RunOrder,
    RunRequest, TimelineEntryStatus, WorkflowBackend, WorkflowList, WorkflowRun, WorkflowStatus, fail, find_by_prefix,
};
use vigil_documents::kinds::workflows::KIND;
use vigil_model::IncidentId;
use vigil_model::tree::Fault;
use vigil_workflows::runs::{Run, RunError, RunRecord, Runs, derive_key};
use vigil_workflows::{Active, Context, Sighting, Subject, Threshold, Workflow, preview};

use super::{Workflows, catalog, responses};
use crate::base::clock;
use crate::base::writing::admin::not_written;

/// For all queries and plans of a dry run.
const DRY_RUN_TIME_MAX: Duration = Duration::from_secs(25);
const TIMELINE_WAIT_MAX: Duration = Duration::from_secs(2);

type Answer<T> = Result<T, ClusterFailure>;

impl WorkflowBackend for Workflows {
    fn workflows(&self) -> Boxed<'_, Answer<WorkflowList>> {
        Box::pin(async { self.read(|runs| self.list(runs)) })
    }

    fn dry_run(&self, request: DryRunRequest) -> Boxed<'_, Answer<DryRun>> {
        Box::pin(self.try_out(request))
    }

    fn runs(&self, filter: RunFilter) -> Boxed<'_, Answer<RunList>> {
        Box::pin(self.list_runs(filter))
    }

    fn run(&self, id: String) -> Boxed<'_, Answer<WorkflowRun>> {
        Box::pin(async move { self.read_run(&id, |run| responses::with_steps(run, &self.uses.incidents.members)) })
    }

    fn order(&self, order: RunOrder, by: String) -> Boxed<'_, Answer<WorkflowRun>> {
        Box::pin(async move {
            let _only_order = self.ordering.lock().await;
            let record = match order {
                RunOrder::Start(request) => self.start_record(request, &by).await?,
                RunOrder::Answer(id, given) => self
                    .read_run(&id, |run| run.answer(given.step.as_deref(), &given.answer, &by, clock::now()))?
                    .map_err(refusal)?,
                RunOrder::Cancel(id) => self.read_run(&id, |run| run.cancel(&by, clock::now()))?.map_err(refusal)?,
            };
            self.append(std::slice::from_ref(&record)).await.map_err(|refusal| not_written(&refusal))?;
            self.run(record.run).await
        })
    }

    fn timeline(&self, incident: Vec<String>) -> Boxed<'_, Answer<Vec<TimelineEntryStatus>>> {
        let names: Vec<IncidentId> = incident.iter().filter_map(|id| IncidentId::parse(id)).collect();
        let entries = move |runs: &Runs| {
            let about = runs.all().filter(|run| run.incident.is_some_and(|id| names.contains(&id)));
            about.flat_map(|run| responses::timeline(run, &self.uses.incidents.members)).collect()
        };
        Box::pin(async move {
            // An incident must open at once, also while the history is read after a start.
            if tokio::task::block_in_place(|| self.history.try_lock_for(TIMELINE_WAIT_MAX).is_none()) {
                return Err(fail(FailureKind::Unavailable, "runs_unreadable", "this node is still reading them", ""));
            }
            self.read(entries)
        })
    }
}

impl Workflows {
    fn read<T>(&self, work: impl FnOnce(&Runs) -> T) -> Answer<T> {
        let read = self.with_runs(|runs| work(runs));
        read.map_err(|error| fail(FailureKind::Unavailable, "runs_unreadable", &error.to_string(), "ask another node"))
    }

    fn read_run<T>(&self, prefix: &str, work: impl FnOnce(&Run) -> T) -> Answer<T> {
        self.read(|runs| {
            let id = find_by_prefix("run", prefix, runs.all().map(|run| (run.id.clone(), &run.id)))?;
            Ok(work(runs.get(id).expect("it was just found")))
        })?
    }

    fn list(&self, runs: &Runs) -> WorkflowList {
        let latest: BTreeMap<_, _> = runs.newest_first().into_iter().rev().map(|run| (&run.workflow_id, run)).collect();
        let catalog = self.catalog();
        let readable = catalog.active().iter().map(|active| WorkflowStatus {
            id: active.id.clone(),
            name: active.workflow.name.clone(),
            priority: active.workflow.priority,
            trigger: active.workflow.occasion(),
            problems: self.problems(active).into_iter().chain(recent_failures(runs, &active.id)).collect(),
            last_run: latest.get(&active.id).map(|run| responses::summary(run, &self.uses.incidents.members)),
        });
        let unreadable = catalog.unreadable.iter().map(|(id, why)| WorkflowStatus {
            id: id.clone(),
            name: id.clone(),
            problems: vec![format!("this node cannot read it: {why}")],
            ..WorkflowStatus::default()
        });
        WorkflowList { workflows: readable.chain(unreadable).collect() }
    }

    async fn list_runs(&self, filter: RunFilter) -> Answer<RunList> {
        // A run outlives its incident, and may have started under another of its ids.
        let aliases = self.sighting(filter.incident.as_deref()).await.ok().flatten().unwrap_or_default().names;
        let is_about = |run: &Run, prefix: &str| {
            run.incident.is_some_and(|id| aliases.contains(&id) || id.to_string().starts_with(prefix))
        };
        let is_wanted = |run: &&Run| {
            filter.workflow.as_ref().is_none_or(|id| *id == run.workflow_id)
                && filter.incident.as_ref().is_none_or(|prefix| is_about(run, prefix))
                && filter.state.as_ref().is_none_or(|state| *state == responses::state(run))
        };
        self.read(|runs| {
            let mut wanted = runs.newest_first().into_iter().filter(is_wanted);
            let runs = wanted
                .by_ref()
                .take(filter.limit)
                .map(|run| responses::summary(run, &self.uses.incidents.members))
                .collect();
            RunList { runs, more: wanted.next().is_some() }
        })
    }

    async fn sighting(&self, prefix: Option<&str>) -> Answer<Option<Sighting>> {
        let Some(prefix) = prefix else { return Ok(None) };
        let all = self.uses.incidents.sightings().await?;
        let names = all.iter().flat_map(|sighting| sighting.names.iter().map(move |name| (name.to_string(), sighting)));
        Ok(Some(find_by_prefix("incident", prefix, names)?.clone()))
    }

    /// Returns the context of a run that a person asks for. Without an event, it acts on the node that was asked.
    async fn context(&self, workflow: &Workflow, incident: Option<&str>) -> Answer<Context> {
        let mut context = match self.sighting(incident).await? {
            Some(Sighting { id, subject, attention, .. }) => {
                Context { incident: Some(id), subject, attention, ..Context::default() }
            }
            None => Context { subject: Subject::of_instant(&workflow.name, clock::now()), ..Context::default() },
        };
        context.subject.origin.get_or_insert(self.uses.incidents.members.me());
        Ok(context)
    }

    async fn start_record(&self, request: RunRequest, by: &str) -> Answer<RunRecord> {
        let catalog = self.catalog();
        let active = catalog.get(&request.workflow).ok_or_else(|| unknown("active", &request.workflow))?;
        if request.incident.is_none() && active.workflow.steps.iter().any(|step| step.needs_incident()) {
            let message = "this workflow has steps that need an incident";
            return Err(fail(FailureKind::Invalid, "incident_needed", message, "name an incident, or make a dry run"));
        }
        let context = self.context(&active.workflow, request.incident.as_deref()).await?;
        let now = clock::now();
        let id = derive_key(&[&self.uses.incidents.members.me().to_string(), &active.id, &now.to_string()]);
        Ok(active.start(id, context.incident, context.subject, by, now))
    }

    fn text_to_try(&self, request: &DryRunRequest) -> Answer<String> {
        match (&request.text, &request.workflow) {
            (Some(text), _) => KIND.text_to_store(&text.as_str().into()).map_err(|why| invalid(&why.to_string())),
            (None, Some(id)) => {
                let (listing, _) = tokio::task::block_in_place(|| self.uses.documents.shared_listing(&KIND));
                let latest = listing.get(id).filter(|latest| !latest.is_deleted());
                Ok(latest.ok_or_else(|| unknown("saved", id))?.shown().text.clone())
            }
            (None, None) => Err(invalid("set `workflow` or `text`")),
        }
    }

    async fn try_out(&self, request: DryRunRequest) -> Answer<DryRun> {
        let text = self.text_to_try(&request)?;
        let malformed = |faults: Vec<Fault>| invalid(&catalog::describe(&faults));
        let structured = vigil_documents::to_yaml(&Workflow::structured(&text).map_err(malformed)?);
        let workflow = Arc::new(Workflow::parse(&text).map_err(malformed)?);
        let mut context = self.context(&workflow, request.incident.as_deref()).await?;
        context.subject.relabel(request.labels);
        self.complete(&mut context).await;

        let mut conditions = Vec::new();
        for (text, holds) in workflow.verdicts(&context.subject, context.attention) {
            conditions.push(ConditionVerdict { text: text.to_owned(), holds });
        }
        for threshold in &workflow.thresholds {
            conditions.push(self.threshold_verdict(threshold).await);
        }
        let now = clock::now();
        let active = Active {
            id: request.workflow.unwrap_or_else(|| "draft".to_owned()),
            workflow: workflow.clone(),
            since: now,
        };
        let routing = self.routing();
        let reports =
            self.with_services(DRY_RUN_TIME_MAX, move |services| preview(&active, context, &routing, services, now));
        let reports = reports.await.map_err(|error| fail(FailureKind::Internal, "internal", &error.to_string(), ""))?;
        let steps =
            workflow.steps.iter().zip(reports).map(|(step, report)| responses::previewed(&step.id, report)).collect();
        Ok(DryRun { structured, conditions, steps })
    }

    async fn threshold_verdict(&self, threshold: &Threshold) -> ConditionVerdict {
        let measured = self.measure(threshold, clock::now()).await;
        let value = measured.map(|it| {
            it.values.into_iter().map(|(_, value)| value).max_by_key(|value| threshold.is_crossed_by(*value))
        });
        let (present, holds) = match value {
            Ok(Some(value)) => (format!("now {value}"), threshold.is_crossed_by(value)),
            Ok(None) => ("no data".to_owned(), false),
            Err(error) => (error.to_string(), false),
        };
        ConditionVerdict { text: format!("{threshold} ({present})"), holds }
    }
}

/// The last run says nothing about the others that one attack has started.
fn recent_failures(runs: &Runs, workflow: &str) -> Option<String> {
    let since = clock::now().minus(Duration::from_secs(86_400));
    let count = runs.all().filter(|run| run.workflow_id == workflow && run.last_failure() >= Some(since)).count();
    (count > 0).then(|| {
        format!("runs of the last day with a step that was not done: {count}; see `vigil workflows runs {workflow}`")
    })
}

fn unknown(adjective: &str, id: &str) -> ClusterFailure {
    fail(
        FailureKind::NotFound,
        "unknown_workflow",
        &format!("there is no {adjective} workflow `{id}`"),
        "`vigil workflows list` shows the ids",
    )
}

fn invalid(message: &str) -> ClusterFailure {
    fail(FailureKind::Invalid, "bad_workflow", message, "")
}

fn refusal(error: RunError) -> ClusterFailure {
    let (kind, code) = match error {
        RunError::NoChoice(_) => (FailureKind::Invalid, "bad_answer"),
        RunError::NoQuestion => (FailureKind::Conflict, "no_question"),
        RunError::Ended => (FailureKind::Conflict, "run_ended"),
    };
    fail(kind, code, &error.to_string(), "nothing was changed")
}
