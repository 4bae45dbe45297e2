//! `/v1/models`: the versions of the models that score events.

mod comparison;

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use vigil_backend::{
    Credentials, FailureKind, ModelActivationRequest, ModelChange, ModelList, ModelStatus, ModelUpload, ScoringBackend,
    fail,
};
use vigil_documents::kinds::models::KIND;
use vigil_models::limits::FILE_BYTES_MAX;

use super::documents::{Intent, open};
use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::routes::Routes;
use crate::http::{json_body, reply};
use crate::schemas::Operation;

type Answer = Result<Response, Failure>;

pub(super) fn routes(api: &mut Routes) {
    comparison::routes(api);
    api.get("/v1/models", Need::Read, list, |op| {
        op.id("listModels").summary("List the models that score events");
        op.response(200).json::<ModelList>().about("The models");
    });
    api.get("/v1/models/{name}", Need::Read, show, |op| {
        op.id("getModel").summary("Show a model's versions and its state on each member");
        op.path("name").about("The model");
        op.response(200).json::<ModelStatus>().about("The model, even a deleted one");
        op.errors(&[404]);
    });
    api.delete("/v1/models/{name}", Need::Administer, remove, |op| {
        op.id("deleteModel").summary("Delete a model and its files on every member");
        op.path("name").about("The model");
        op.with(changed_response);
        op.errors(&[404]);
    });
    api.post("/v1/models/{name}/activate", Need::Administer, activate, |op| {
        op.id("activateModel").summary("Activate a version that the members can load");
        op.path("name").about("The model");
        op.body().json::<ModelActivationRequest>();
        op.with(changed_response);
        op.errors(&[400, 404, 409]);
    });
    api.post("/v1/models/{name}/rollback", Need::Administer, roll_back, |op| {
        op.id("rollBackModel").summary("Activate the previous version again");
        op.path("name").about("The model");
        op.with(changed_response);
        op.errors(&[404, 409]);
    });
    api.post("/v1/models/{name}/versions", Need::Administer, add, |op| {
        op.id("addModelVersion").summary("Add an ONNX file as the candidate");
        op.path("name").about("The model");
        op.query("features").required().about("The fields that the model takes, in order, separated by commas");
        op.query("output").about("The output that has the score");
        op.query("column").integer().about("The column of that output, from 0");
        op.required_body().about("The ONNX file, of at most 16 MiB").media("application/octet-stream");
        op.with(changed_response);
        op.errors(&[400, 409, 413]);
    });
    api.delete("/v1/models/{name}/versions/{version}", Need::Administer, remove_version, |op| {
        op.id("deleteModelVersion").summary("Delete a version and its file on every member");
        op.path("name").about("The model");
        op.path("version").integer().about("Its number");
        op.with(changed_response);
        op.errors(&[400, 404, 409]);
    });
}

fn changed_response(op: &mut Operation) {
    op.response(200)
        .json::<ModelStatus>()
        .about("The change is durable on this node; `nodes` tells which members have applied it");
}

/// `GET /v1/models`
async fn list(State(app): State<Arc<App>>, request: Request) -> Answer {
    admit(&app, &request, Intent::Read)?.finish(&[])?;
    let listing = backend(&app)?.list();
    Ok(reply::json(StatusCode::OK, &listing.await?))
}

/// `GET /v1/models/{name}`
async fn show(State(app): State<Arc<App>>, Path(name): Path<String>, request: Request) -> Answer {
    admit(&app, &request, Intent::Read)?.finish(&[])?;
    let status = backend(&app)?.get(name);
    Ok(reply::json(StatusCode::OK, &status.await?))
}

/// `POST /v1/models/{name}/versions`
async fn add(State(app): State<Arc<App>>, Path(name): Path<String>, request: Request) -> Answer {
    let mut params = admit(&app, &request, Intent::Write)?;
    let features = params.take("features")?.ok_or_else(|| Failure::parameter("features", "is missing"))?;
    let output = params.take("output")?;
    let column = params.read("column")?;
    params.finish(&["features", "output", "column"])?;
    // The control log keeps these for good.
    for text in [&features].into_iter().chain(&output) {
        Credentials::of(&*app.backend).refuse(text)?;
    }
    let act = AuditedAction::of("model.add", &request);
    let file = json_body::collect(&app, request, FILE_BYTES_MAX).await?;
    if file.is_empty() {
        return Err(Failure::Request("the ONNX file is empty".to_owned()));
    }
    let features = features.split(',').map(|feature| feature.trim().to_owned()).collect();
    change(&app, act, name, ModelChange::Add(ModelUpload { file, features, output, column })).await
}

/// `POST /v1/models/{name}/activate`
async fn activate(State(app): State<Arc<App>>, Path(name): Path<String>, request: Request) -> Answer {
    admit(&app, &request, Intent::Write)?.finish(&[])?;
    let act = AuditedAction::of("model.activate", &request);
    let wanted: ModelActivationRequest = json_body::read(&app, request).await?;
    change(&app, act.with("model.forced", wanted.force.to_string()), name, ModelChange::Activate(wanted)).await
}

/// `POST /v1/models/{name}/rollback`
async fn roll_back(State(app): State<Arc<App>>, Path(name): Path<String>, request: Request) -> Answer {
    admit(&app, &request, Intent::Write)?.finish(&[])?;
    let act = AuditedAction::of("model.rollback", &request);
    change(&app, act, name, ModelChange::RollBack).await
}

/// `DELETE /v1/models/{name}`
async fn remove(State(app): State<Arc<App>>, Path(name): Path<String>, request: Request) -> Answer {
    admit(&app, &request, Intent::Write)?.finish(&[])?;
    let act = AuditedAction::of("model.delete", &request);
    change(&app, act, name, ModelChange::Delete).await
}

/// `DELETE /v1/models/{name}/versions/{version}`
async fn remove_version(
    State(app): State<Arc<App>>,
    Path((name, version)): Path<(String, String)>,
    request: Request,
) -> Answer {
    admit(&app, &request, Intent::Write)?.finish(&[])?;
    let number = version.parse().map_err(|_| Failure::parameter("version", "must be the number of a version"))?;
    let act = AuditedAction::of("model.delete", &request).with("model.version", version);
    change(&app, act, name, ModelChange::DeleteVersion(number)).await
}

/// Makes a change, and audits it with the versions that score events afterwards.
async fn change(app: &Arc<App>, act: AuditedAction, name: String, change: ModelChange) -> Answer {
    let mut act = act.with("model.name", &name);
    let changing = backend(app)?.change(name, change);
    let app = Arc::clone(app);
    // A client that leaves while the members are asked must not leave a change unaudited.
    let audited = tokio::spawn(async move {
        let outcome = changing.await.map_err(Failure::Cluster);
        if let Ok(status) = &outcome {
            for (field, number) in [("model.active", status.active), ("model.candidate", status.candidate)] {
                if let Some(number) = number {
                    act = act.with(field, number.to_string());
                }
            }
        }
        act.end(&app, outcome).await
    });
    let interrupted = |_| fail(FailureKind::Internal, "internal", "the change was interrupted", "see: vigil models");
    Ok(reply::json(StatusCode::OK, &audited.await.map_err(interrupted)??))
}

/// Requires the same rights as the documents do, and returns the parameters.
fn admit(app: &App, request: &Request, intent: Intent) -> Result<Params, Failure> {
    open(app, request, &KIND, intent)?;
    Ok(Params::of_uri(request.uri()))
}

fn backend(app: &App) -> Result<&dyn ScoringBackend, Failure> {
    let absent = || fail(FailureKind::NotFound, "no_models", "this node has no models", "ask another member");
    app.backend.models().ok_or_else(absent).map_err(Failure::Cluster)
}
