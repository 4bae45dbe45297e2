//! Contacts, the state of routing and the report of pages below `/v1/oncall`, and the drafts of postmortems.

mod contacts;
mod postmortem;

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use vigil_backend::PagingBackend;

pub(crate) use self::contacts::ContactLimits;
use crate::app::App;
use crate::auth::access;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::methods::{get, post};
use crate::http::params::Params;
use crate::http::reply;
use crate::router::{READ, Route};
use crate::routes::report::period;
use crate::routes::{accounts, alerts};

pub(crate) fn routes() -> Vec<Route> {
    vec![
        ("/v1/oncall/routing", &[("get", Need::Operate)], get(routing)),
        ("/v1/oncall/report", READ, get(report)),
        ("/v1/oncall/contacts", READ, get(contacts::list)),
        (
            "/v1/oncall/contacts/{user}",
            &[("get", Need::Read), ("put", Need::Read)],
            get(contacts::show).put(contacts::save),
        ),
        ("/v1/oncall/contacts/{user}/test", &[("post", Need::Read)], post(contacts::test)),
        ("/v1/incidents/{id}/postmortem", READ, get(postmortem::draft)),
    ]
}

fn paging(app: &App) -> Result<Arc<dyn PagingBackend>, Failure> {
    app.backend.paging().ok_or_else(|| Failure::Cluster(alerts::not_running()))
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
