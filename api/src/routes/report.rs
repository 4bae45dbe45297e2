//! `/v1/report`: returns the report of a period, or sends it to a receiver.

use std::ops::Range;
use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use vigil_backend::{Report, ReportBackend};
use vigil_model::Timestamp;

use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::access;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::methods::get;
use crate::http::params::Params;
use crate::http::reply;
use crate::router::Route;
use crate::routes::alerts::{self, receivers::Deliveries};
use crate::routes::query::moment;

pub(crate) fn routes() -> Vec<Route> {
    vec![("/v1/report", &[("get", Need::Read), ("post", Need::Operate)], get(show).post(send))]
}

/// `GET /v1/report`
async fn show(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let now = app.backend.now();
    access::sees_all(access::of(&request))?;
    let permission = access::permission(access::of(&request), now)?;
    let mut params = Params::of_uri(request.uri());
    let period = period(&mut params, now)?;
    params.finish(&["from", "to"])?;
    Ok(reply::json(StatusCode::OK, &reports(&app)?.compile(period, permission).await))
}

/// `POST /v1/report`
async fn send(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let now = app.backend.now();
    access::sees_all(access::of(&request))?;
    let permission = access::permission(access::of(&request), now)?;
    let mut params = Params::of_uri(request.uri());
    let period = period(&mut params, now)?;
    let receiver = params.take("receiver")?.ok_or_else(|| Failure::parameter("receiver", "is required".to_owned()))?;
    params.finish(&["from", "to", "receiver"])?;

    let reports = reports(&app)?;
    let action = AuditedAction::of("report.send", &request).with("receiver.name", receiver.clone());
    let report = reports.compile(period, permission).await;
    let sent = reports.send(report, receiver).await.map_err(Failure::Cluster);
    Ok(reply::json(StatusCode::OK, &Deliveries { deliveries: action.end(&app, sent).await? }))
}

fn reports(app: &App) -> Result<&dyn ReportBackend, Failure> {
    app.backend.reports().ok_or_else(|| Failure::Cluster(alerts::not_running()))
}

/// Reads `from` and `to`, which default to the last week.
pub(crate) fn period(params: &mut Params, now: Timestamp) -> Result<Range<Timestamp>, Failure> {
    let to = moment(params, "to", now)?.unwrap_or(now);
    let from = moment(params, "from", now)?.unwrap_or(Timestamp(to.0.saturating_sub(Report::WEEK)));
    if from >= to {
        return Err(Failure::parameter("from", "must be before `to`".to_owned()));
    }
    Ok(from..to)
}
