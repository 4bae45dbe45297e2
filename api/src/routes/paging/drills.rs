//! `/v1/oncall/drills`: sends a marked incident through the real routes, and says whom it has reached.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use vigil_backend::DrillStatus;
use vigil_model::units::parse_duration;

use super::paging;
use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::reply;
use crate::http::routes::Routes;
use crate::routes::alerts;
use crate::routes::alerts::receivers::labels;
use crate::schemas::json_text;

pub(super) fn routes(api: &mut Routes) {
    api.post("/v1/oncall/drills", Need::Operate, start, |op| {
        op.id("startDrill").summary("Open a marked incident that pages through the real routes and policies");
        op.query("label").about("Label, such as `severity=critical`; repeatable");
        op.query("for").about("When it ends by itself: after `15m` by default, and `1d` at most");
        op.response(200).json::<DrillStatus>().about("The drill").example(json_text!({
            "incident": "mfzwizltmfzwizltmfzwizltme", "running": true, "passed": false, "contacts": []
        }));
        op.errors(&[400, 409, 503]);
    });
    api.get("/v1/oncall/drills/{id}", Need::Read, show, |op| {
        op.id("drill").summary("Show whom a drill has reached, and how fast");
        op.path("id").about("The whole id of its incident");
        op.response(200).json::<DrillStatus>().about("The drill").example(json_text!({
            "incident": "mfzwizltmfzwizltmfzwizltme", "running": true, "passed": true,
            "contacts": [{ "name": "ana/sms", "result": "delivered", "seconds": 6 }]
        }));
        op.errors(&[404, 503]);
    });
}

/// `POST /v1/oncall/drills`
async fn start(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    alerts::open(&app, &request)?;
    let paging = paging(&app)?;
    let mut params = Params::of_uri(request.uri());
    let duration = params.take("for")?.as_deref().map(parse_duration).transpose();
    let duration = duration.map_err(|error| Failure::parameter("for", error.to_string()))?;
    let labels = labels(params, &["label", "for"])?;
    let act = AuditedAction::of("drill.start", &request);
    let started = paging.start_drill(labels, duration).await.map_err(Failure::Cluster);
    Ok(reply::json(StatusCode::OK, &act.end(&app, started).await?))
}

/// `GET /v1/oncall/drills/{id}`
async fn show(State(app): State<Arc<App>>, Path(id): Path<String>, request: Request) -> Result<Response, Failure> {
    alerts::open(&app, &request)?;
    let paging = paging(&app)?;
    Params::of_uri(request.uri()).finish(&[])?;
    Ok(reply::json(StatusCode::OK, &paging.drill(id).await?))
}
