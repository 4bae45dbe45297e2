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
use crate::http::params::Params;
use crate::http::reply;
use crate::http::routes::Routes;
use crate::routes::alerts::{self, receivers::Deliveries};
use crate::routes::query::moment;
use crate::schemas::common::period_parameters;
use crate::schemas::json_text;

pub(super) fn routes(api: &mut Routes) {
    api.get("/v1/report", Need::Read, show, |op| {
        op.id("report").summary("Rank the errors, rules, services and pages of a period");
        op.with(period_parameters);
        op.response(200).json::<Report>().about("The report").example(json_text!({
            "from": "2026-01-24T12:00:00Z", "to": "2026-01-31T12:00:00Z",
            "rules_without_data": [],
            "sections": [{
                "title": "Recurring errors", "measure": "events",
                "items": [{
                    "name": "cart: lock <_> timed out", "value": 9, "previous": 3, "trend": [0, 0, 1, 0, 2, 6, 0],
                    "example": "lock 17 timed out", "link": "search?q=service%3Acart"
                }]
            }],
            "warnings": []
        }));
        op.errors(&[400, 503]);
    });
    api.post("/v1/report", Need::Operate, send, |op| {
        op.id("sendReport").summary("Send the report of a period to a receiver");
        op.query("receiver").required().about("The name of the receiver");
        op.with(period_parameters);
        op.response(200)
            .json::<Deliveries>()
            .about("The outcome on each channel")
            .example(json_text!({ "deliveries": [{ "channel": "team/email", "error": null }] }));
        op.errors(&[400, 404, 503]);
    });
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
