//! `/v1/workflows`: active workflows, dry runs, the history of runs and answers to their questions.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::response::Response;
use vigil_backend::{
    DryRun, DryRunRequest, IncidentStory, RunAnswer, RunFilter, RunList, RunOrder, RunRequest, RunState,
    WorkflowBackend, WorkflowList, WorkflowRun,
};

use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::access;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::json_body;
use crate::http::params::Params;
use crate::http::routes::Routes;
use crate::routes::accounts::with_names;
use crate::routes::alerts::{LIMIT, check_limit, not_running, person};
use crate::schemas::json_text;

pub(super) fn routes(api: &mut Routes) {
    api.get("/v1/workflows", Need::Read, list, |op| {
        op.id("listWorkflows").summary("List the active workflows and their problems");
        op.response(200).json::<WorkflowList>().about("The workflows");
        op.errors(&[403]);
    });
    api.post("/v1/workflows/dry-run", Need::Operate, dry_run, |op| {
        op.id("dryRunWorkflow").summary("Show what a workflow would do");
        op.body()
            .json::<DryRunRequest>()
            .example(json_text!({ "workflow": "checkout", "labels": { "host": "web-1" } }));
        op.response(200).json::<DryRun>().about("Its conditions and steps");
        op.errors(&[400, 404]);
    });
    api.get("/v1/workflows/runs", Need::Read, runs, |op| {
        op.id("listRuns").summary("List the runs of workflows, the newest first");
        op.query("workflow").about("Workflow id");
        op.query("incident").about("Incident id, or a prefix of it");
        op.query("state").about("Only runs in this state");
        op.query("limit").integer().about("Maximum number of runs; 100 by default");
        op.response(200).json::<RunList>().about("The runs, without their steps");
        op.errors(&[400]);
    });
    api.post("/v1/workflows/runs", Need::Operate, start, |op| {
        op.id("startRun").summary("Start a run, whatever the conditions say");
        op.body().json::<RunRequest>().example(json_text!({ "workflow": "digest" }));
        op.response(200).json::<WorkflowRun>().about("The run");
        op.errors(&[400, 404]);
    });
    api.get("/v1/workflows/runs/{id}", Need::Read, show, |op| {
        op.id("showRun").summary("Show a run with its steps");
        op.path("id").about("Run id, or a prefix of it");
        op.response(200).json::<WorkflowRun>().about("The run");
        op.errors(&[404]);
    });
    api.post("/v1/workflows/runs/{id}/answer", Need::Operate, answer, |op| {
        op.id("answerRun").summary("Answer the question of a run");
        op.path("id").about("Run id, or a prefix of it");
        op.body().json::<RunAnswer>().example(json_text!({ "answer": "yes", "step": "ask" }));
        op.response(200).json::<WorkflowRun>().about("The run");
        op.errors(&[400, 404, 409]);
    });
    api.post("/v1/workflows/runs/{id}/cancel", Need::Operate, cancel, |op| {
        op.id("cancelRun").summary("End a run before its remaining steps");
        op.path("id").about("Run id, or a prefix of it");
        op.response(200).json::<WorkflowRun>().about("The run");
        op.errors(&[404, 409]);
    });
}

/// Runs hold labels and rows from any source, so callers with a limited scope see none.
fn open<'a>(app: &'a App, request: &Request) -> Result<&'a dyn WorkflowBackend, Failure> {
    access::sees_all(access::of(request))?;
    app.backend.workflows().ok_or_else(|| Failure::Cluster(not_running()))
}

/// Adds what workflows have done to the timeline of an incident.
pub(super) async fn add_to_timeline(app: &App, story: &mut IncidentStory) {
    let Some(workflows) = app.backend.workflows() else { return };
    let ids = story.incident.aliases.iter().chain([&story.incident.id]).cloned().collect();
    match workflows.timeline(ids).await {
        Ok(entries) => story.merge(entries),
        Err(failure) => story.why.push(format!("The timeline lacks the runs of workflows: {failure}.")),
    }
}

/// `GET /v1/workflows`
async fn list(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let workflows = open(&app, &request)?;
    Params::of_uri(request.uri()).finish(&[])?;
    Ok(with_names(&app, &workflows.workflows().await.map_err(Failure::Cluster)?))
}

/// `POST /v1/workflows/dry-run`. It is audited because it runs queries.
async fn dry_run(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    // Thresholds read metrics, the weekly report reads traces, and the plans of actions belong to the audit log.
    access::sees_everything(access::of(&request))?;
    let workflows = open(&app, &request)?;
    let act = AuditedAction::of("workflow.dry_run", &request);
    let wanted: DryRunRequest = json_body::read(&app, request).await?;
    let result = workflows.dry_run(wanted).await.map_err(Failure::Cluster);
    Ok(with_names(&app, &act.end(&app, result).await?))
}

/// `GET /v1/workflows/runs`
async fn runs(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let workflows = open(&app, &request)?;
    let mut params = Params::of_uri(request.uri());
    let filter = RunFilter {
        workflow: params.read("workflow")?,
        incident: params.read("incident")?,
        state: params.read::<String>("state")?.map(|name| name.as_str().into()),
        limit: params.read("limit")?.unwrap_or(LIMIT),
    };
    params.finish(&["workflow", "incident", "state", "limit"])?;
    check_limit(filter.limit)?;
    if let Some(RunState::Other(name)) = &filter.state {
        return Err(Failure::parameter("state", format!("`{name}` is not one of {}", RunState::NAMES.join(", "))));
    }
    Ok(with_names(&app, &workflows.runs(filter).await.map_err(Failure::Cluster)?))
}

/// `GET /v1/workflows/runs/{id}`
async fn show(State(app): State<Arc<App>>, Path(id): Path<String>, request: Request) -> Result<Response, Failure> {
    let workflows = open(&app, &request)?;
    Params::of_uri(request.uri()).finish(&[])?;
    Ok(with_names(&app, &workflows.run(id).await.map_err(Failure::Cluster)?))
}

/// `POST /v1/workflows/runs`
async fn start(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let workflows = open(&app, &request)?;
    let act = AuditedAction::of("workflow.start", &request);
    let by = person(access::of(&request), None);
    let wanted: RunRequest = json_body::read(&app, request).await?;
    let act = act.with("workflow.id", &wanted.workflow);
    let run = workflows.order(RunOrder::Start(wanted), by).await.map_err(Failure::Cluster);
    Ok(with_names(&app, &act.end(&app, run).await?))
}

/// `POST /v1/workflows/runs/{id}/answer`
async fn answer(State(app): State<Arc<App>>, Path(id): Path<String>, request: Request) -> Result<Response, Failure> {
    let workflows = open(&app, &request)?;
    let act = AuditedAction::of("workflow.answer", &request).with("workflow.run", &id);
    let by = person(access::of(&request), None);
    let answer: RunAnswer = json_body::read(&app, request).await?;
    let run = workflows.order(RunOrder::Answer(id, answer), by).await.map_err(Failure::Cluster);
    Ok(with_names(&app, &act.end(&app, run).await?))
}

/// `POST /v1/workflows/runs/{id}/cancel`
async fn cancel(State(app): State<Arc<App>>, Path(id): Path<String>, request: Request) -> Result<Response, Failure> {
    let workflows = open(&app, &request)?;
    let act = AuditedAction::of("workflow.cancel", &request).with("workflow.run", &id);
    let by = person(access::of(&request), None);
    let run = workflows.order(RunOrder::Cancel(id), by).await.map_err(Failure::Cluster);
    Ok(with_names(&app, &act.end(&app, run).await?))
}
