//! `/v1/workflows`: active workflows, dry runs, the history of runs and answers to their questions.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::response::Response;
use vigil_backend::{
    DryRunRequest, IncidentStory, RunAnswer, RunFilter, RunOrder, RunRequest, RunState, WorkflowBackend,
};

use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::access;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::json_body;
use crate::http::methods::{get, post};
use crate::http::params::Params;
use crate::router::{READ, Route};
use crate::routes::accounts::with_names;
use crate::routes::alerts::{LIMIT, check_limit, not_running, person};

pub(crate) fn routes() -> Vec<Route> {
    vec![
        ("/v1/workflows", READ, get(list)),
        ("/v1/workflows/dry-run", &[("post", Need::Operate)], post(dry_run)),
        ("/v1/workflows/runs", &[("get", Need::Read), ("post", Need::Operate)], get(runs).post(start)),
        ("/v1/workflows/runs/{id}", READ, get(show)),
        ("/v1/workflows/runs/{id}/answer", &[("post", Need::Operate)], post(answer)),
        ("/v1/workflows/runs/{id}/cancel", &[("post", Need::Operate)], post(cancel)),
    ]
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
