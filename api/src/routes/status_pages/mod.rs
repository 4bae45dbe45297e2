//! `/v1/status-pages`: notices and subscribers, for those who run the pages. [`public`] serves everybody else.

mod forms;
mod listener;
mod public;

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use vigil_backend::status_pages::{StatusPageBackend, StatusPageErasure, StatusUpdateRequest};
use vigil_backend::{FailureKind, read_time};
use vigil_status_page::Draft;

pub(crate) use self::forms::SubscriptionLimits;
pub(crate) use self::listener::router;
use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::access;
use crate::auth::need::Need;
use crate::http::failure::{Failure, refusal};
use crate::http::methods::{delete, get, post};
use crate::http::params::Params;
use crate::http::{json_body, reply};
use crate::router::{READ, Route};

pub(crate) fn routes() -> Vec<Route> {
    vec![
        ("/status/{page}", &[("get", Need::Nothing), ("post", Need::Nothing)], get(public::named).post(public::named)),
        ("/v1/status-pages", READ, get(list)),
        ("/v1/status-pages/{page}/updates", &[("post", Need::Operate)], post(update)),
        ("/v1/status-pages/{page}/notices/{notice}", &[("delete", Need::Operate)], delete(retract)),
        ("/v1/status-pages/{page}/subscribers", &[("get", Need::Administer)], get(subscribers)),
        ("/v1/status-pages/{page}/subscribers/{subscriber}", &[("delete", Need::Administer)], delete(unsubscribe)),
    ]
}

fn backend(app: &App) -> Result<&dyn StatusPageBackend, Failure> {
    let missing = || refusal(FailureKind::NotFound, "unknown_status_page", "there is no status page here", "");
    app.backend.status_pages().ok_or_else(missing)
}

/// As with the documents of the pages, callers with a limited scope have no access.
fn open<'a>(app: &'a App, request: &Request) -> Result<&'a dyn StatusPageBackend, Failure> {
    access::unlimited(access::of(request))?;
    Params::of_uri(request.uri()).finish(&[])?;
    backend(app)
}

/// `GET /v1/status-pages`
async fn list(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let pages = open(&app, &request)?;
    Ok(reply::json(StatusCode::OK, &pages.overview().await?))
}

/// `POST /v1/status-pages/{page}/updates`. The audit event says who posted, which the page never does.
async fn update(State(app): State<Arc<App>>, Path(page): Path<String>, request: Request) -> Result<Response, Failure> {
    let pages = open(&app, &request)?;
    let mut act = AuditedAction::of("status_page.post", &request);
    let wanted: StatusUpdateRequest = json_body::read(&app, request).await?;
    let now = app.backend.now();
    let time = |name: &str, text: Option<String>| {
        let time = text.map(|text| read_time(&text, now)).transpose();
        time.map_err(|error| Failure::Request(format!("`{name}`: {error}")))
    };
    let draft = Draft {
        notice: wanted.notice,
        title: wanted.title,
        stage: wanted.stage,
        text: wanted.text,
        components: wanted.components,
        impact: wanted.impact,
        from: time("from", wanted.from)?,
        until: time("until", wanted.until)?,
        is_quiet: wanted.quiet,
    };
    let posted = pages.post(page, draft).await.map_err(Failure::Cluster);
    if let Ok(notice) = &posted {
        act = act.with("status_page.notice", &notice.id);
    }
    Ok(reply::json(StatusCode::OK, &act.end(&app, posted).await?))
}

/// `DELETE /v1/status-pages/{page}/notices/{notice}`
async fn retract(
    State(app): State<Arc<App>>,
    Path((page, notice)): Path<(String, String)>,
    request: Request,
) -> Result<Response, Failure> {
    let pages = open(&app, &request)?;
    let act = AuditedAction::of("status_page.retract", &request);
    let erasure = pages.retract(page, notice).await.map_err(Failure::Cluster);
    Ok(reply::json(StatusCode::OK, &act.end(&app, erasure).await?))
}

/// `GET /v1/status-pages/{page}/subscribers`. It is audited because it reveals addresses.
async fn subscribers(
    State(app): State<Arc<App>>,
    Path(page): Path<String>,
    request: Request,
) -> Result<Response, Failure> {
    let pages = open(&app, &request)?;
    let act = AuditedAction::of("status_page.list_subscribers", &request);
    let list = pages.subscribers(page).await.map_err(Failure::Cluster);
    Ok(reply::json(StatusCode::OK, &act.end(&app, list).await?))
}

/// `DELETE /v1/status-pages/{page}/subscribers/{subscriber}`
async fn unsubscribe(
    State(app): State<Arc<App>>,
    Path((page, id)): Path<(String, String)>,
    request: Request,
) -> Result<Response, Failure> {
    let pages = open(&app, &request)?;
    let act = AuditedAction::of("status_page.unsubscribe", &request);
    // What matches no id may be an address, which must not reach the audit log.
    if !pages.subscribers(page).await?.subscribers.iter().any(|subscriber| subscriber.id == id) {
        let hint = "give the id from the list of subscribers";
        return Err(refusal(FailureKind::NotFound, "unknown_subscriber", "the page has no such subscriber", hint));
    }
    let erased = pages.erase_subscriptions(vec![id]).await.map_err(Failure::Cluster);
    let erasure = act.end(&app, erased).await?;
    Ok(reply::json(StatusCode::OK, &StatusPageErasure { request: erasure.map(|id| id.to_string()) }))
}
