//! Contacts, the state of routing and the report of pages below `/v1/oncall`, and the drafts of postmortems.

mod contacts;
mod drills;
mod postmortem;

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use vigil_backend::{PageReport, PagingBackend, RoutingProblem, RoutingStatus};

pub(crate) use self::contacts::ContactLimits;
use crate::app::App;
use crate::auth::access;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::reply;
use crate::http::routes::Routes;
use crate::routes::report::period;
use crate::routes::{accounts, alerts};
use crate::schemas::common::period_parameters;
use crate::schemas::json_text;

pub(super) fn routes(api: &mut Routes) {
    contacts::routes(api);
    drills::routes(api);
    postmortem::routes(api);
    api.get("/v1/oncall/routing", Need::Operate, routing, |op| {
        op.id("routingStatus");
        op.summary("List this node's declared secrets, and what would keep it from delivering a page");
        op.response(200).json::<RoutingStatus>().about("Names of secrets, and problems").example(json_text!({
            "secrets": { "slack": ["hooks.slack.com"] },
            "problems": [{ "kind": "route", "id": "db", "message": "there is no active receiver `chat`" }],
            "complete": true
        }));
        op.errors(&[400, 503]);
    });
    api.get("/v1/oncall/report", Need::Read, report, |op| {
        op.id("pageReport").summary("Count pages per person, with the time to acknowledge");
        op.with(period_parameters);
        op.response(200).json::<PageReport>().about("The report").example(json_text!({
            "from": "2026-01-24T12:00:00Z", "to": "2026-01-31T12:00:00Z",
            "total": {
                "name": "all", "pages": 3, "incidents": 2, "acknowledged": 1, "median_ms": 42000,
                "longest_ms": 42000
            },
            "people": [{
                "name": "ana", "pages": 3, "incidents": 2, "acknowledged": 1, "median_ms": 42000,
                "longest_ms": 42000
            }],
            "receivers": [], "warnings": []
        }));
        op.errors(&[400, 503]);
    });
}

fn paging(app: &App) -> Result<Arc<dyn PagingBackend>, Failure> {
    app.backend.paging().ok_or_else(|| Failure::Cluster(alerts::not_running()))
}

/// Makes a change, and returns a warning for each way in which it keeps notifications from arriving.
pub(crate) async fn with_warnings<T>(app: &App, change: impl Future<Output = T>) -> (T, Vec<String>) {
    let problems =
        async || -> Option<Vec<RoutingProblem>> { Some(app.backend.paging()?.routing().await.ok()?.problems) };
    let Some(before) = problems().await else { return (change.await, Vec::new()) };
    let outcome = change.await;
    let new = problems().await.into_iter().flatten().filter(|problem| !before.contains(problem));
    (outcome, new.map(|problem| format!("notifications may not arrive: {problem}")).collect())
}

/// `GET /v1/oncall/routing`
async fn routing(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    access::unlimited(access::of(&request))?;
    Params::of_uri(request.uri()).finish(&[])?;
    Ok(reply::json(StatusCode::OK, &paging(&app)?.routing().await?))
}

/// `GET /v1/oncall/report`
async fn report(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    access::sees_all(access::of(&request))?;
    let now = app.backend.now();
    let mut params = Params::of_uri(request.uri());
    let period = period(&mut params, now)?;
    params.finish(&["from", "to"])?;
    Ok(accounts::with_names(&app, &paging(&app)?.report(period).await?))
}
