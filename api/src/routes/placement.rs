//! `/v1/placement`: shows and changes how many members keep each class.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use vigil_backend::{
    ClusterFailure, FailureKind, LossReport, LossRequest, PlacementBackend, PlacementRequest, PlacementStatus, fail,
};
use vigil_model::{Class, ClassSet};

use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::routes::Routes;
use crate::http::{json_body, reply};
use crate::schemas::json_text;

pub(super) fn routes(api: &mut Routes) {
    api.get("/v1/placement", Need::Operate, show, |op| {
        op.id("placement").summary("Show how many members keep each class, and who holds whose events");
        op.response(200).json::<PlacementStatus>().about("The placement as this node sees it").example(json_text!({
            "classes": [{
                "class": "logs", "copies": 2, "across": "site", "restore_after_s": 3600, "records_here": 120000,
                "authors": [{
                    "name": "site-a", "removed": false, "shortfall": null,
                    "holders": [
                        { "name": "site-a", "state": "complete", "lacks_since": null },
                        { "name": "site-c", "state": "copying", "lacks_since": "2026-01-31T12:00:00Z" }
                    ]
                }],
                "members": [{ "name": "site-a", "site": "berlin", "excluded": null }]
            }]
        }));
    });
    api.put("/v1/placement/{class}", Need::Administer, set, |op| {
        op.id("setPlacement").summary("Keep a class on a number of members");
        op.path("class").about("`logs`, `metrics` or `traces`");
        op.body()
            .json::<PlacementRequest>()
            .example(json_text!({ "copies": 2, "across": "site", "restore_after_s": 3600 }));
        op.response(200).json::<PlacementStatus>().about("The rule is durable on this node");
        op.errors(&[400]);
    });
    api.delete("/v1/placement/{class}", Need::Administer, reset, |op| {
        op.id("resetPlacement").summary("Keep a class on every member again");
        op.path("class").about("`logs`, `metrics` or `traces`");
        op.response(200).json::<PlacementStatus>().about("The change is durable on this node");
        op.errors(&[400]);
    });
    api.post("/v1/placement/losses", Need::Administer, accept_loss, |op| {
        op.id("acceptLoss").summary("Accept the loss of the events that no member holds");
        op.body().json::<LossRequest>().example(json_text!({ "dry_run": true }));
        op.response(200).json::<LossReport>().about("What is lost, and whether that was recorded").example(
            json_text!({
                "accepted": false,
                "lost": [{
                    "author": "site-c", "class": "logs", "events": 1200,
                    "oldest": "2026-01-31T09:00:00Z", "newest": "2026-01-31T12:00:00Z"
                }]
            }),
        );
        op.errors(&[400, 409]);
    });
}

/// `GET /v1/placement`
async fn show(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    Params::of_uri(request.uri()).finish(&[])?;
    status(&app).await
}

/// `PUT /v1/placement/{class}`
async fn set(State(app): State<Arc<App>>, Path(class): Path<String>, request: Request) -> Result<Response, Failure> {
    let act = AuditedAction::of("placement.set", &request).with("placement.class", &class);
    let wanted: PlacementRequest = json_body::read(&app, request).await?;
    let act = act.with("placement.copies", wanted.copies.to_string());
    act.end(&app, change(&app, &class, Some(wanted)).await.map_err(Failure::Cluster)).await?;
    status(&app).await
}

/// `DELETE /v1/placement/{class}`
async fn reset(State(app): State<Arc<App>>, Path(class): Path<String>, request: Request) -> Result<Response, Failure> {
    let act = AuditedAction::of("placement.set", &request).with("placement.class", &class);
    let act = act.with("placement.copies", "everywhere");
    act.end(&app, change(&app, &class, None).await.map_err(Failure::Cluster)).await?;
    status(&app).await
}

/// `POST /v1/placement/losses`
async fn accept_loss(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let act = AuditedAction::of("placement.accept_loss", &request);
    let wanted: LossRequest = json_body::read(&app, request).await?;
    let outcome = backend(&app).map_err(Failure::Cluster)?.accept_loss(wanted).await.map_err(Failure::Cluster);
    if wanted.dry_run {
        return Ok(reply::json(StatusCode::OK, &outcome?));
    }
    let events: u64 = outcome.iter().flat_map(|report| &report.lost).map(|lost| lost.events).sum();
    let report = act.with("placement.lost_events", events.to_string()).end(&app, outcome).await?;
    Ok(reply::json(StatusCode::OK, &report))
}

async fn change(app: &App, name: &str, wanted: Option<PlacementRequest>) -> Result<(), ClusterFailure> {
    let class: Option<Class> = ClassSet::ALL.without(ClassSet::ALWAYS).iter().find(|class| class.name() == name);
    let class = class.ok_or_else(|| {
        let hint = "control, audit and findings are always kept everywhere";
        fail(FailureKind::Invalid, "placement", "only logs, metrics and traces can be placed", hint)
    })?;
    let rule = wanted.as_ref().map(PlacementRequest::rule).transpose()?;
    backend(app)?.set(class, rule).await
}

async fn status(app: &App) -> Result<Response, Failure> {
    let status = backend(app).map_err(Failure::Cluster)?.show().await.map_err(Failure::Cluster)?;
    Ok(reply::json(StatusCode::OK, &status))
}

fn backend(app: &App) -> Result<&dyn PlacementBackend, ClusterFailure> {
    let absent = || fail(FailureKind::NotFound, "placement", "this node has no placement", "ask another member");
    app.backend.placement().ok_or_else(absent)
}
