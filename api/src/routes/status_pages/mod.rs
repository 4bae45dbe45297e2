//! `/v1/status-pages`: notices and subscribers, for those who run the pages. [`public`] serves everybody else.

mod forms;
mod listener;
mod public;

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use vigil_backend::status_pages::{
    StatusPageBackend, StatusPageErasure, StatusPageList, StatusUpdateRequest, SubscriberList,
};
use vigil_backend::{FailureKind, read_time};
use vigil_status_page::{Draft, NoticeView};

pub(crate) use self::forms::SubscriptionLimits;
pub(crate) use self::listener::router;
use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::access;
use crate::auth::need::Need;
use crate::http::failure::{Failure, refusal};
use crate::http::params::Params;
use crate::http::routes::Routes;
use crate::http::{json_body, reply};
use crate::schemas::json_text;

pub(super) fn routes(api: &mut Routes) {
    public::routes(api);
    api.get("/v1/status-pages", Need::Read, list, |op| {
        op.id("listStatusPages").summary("List the published status pages and their problems");
        op.response(200).json::<StatusPageList>().about("The pages");
        op.errors(&[403]);
    });
    api.post("/v1/status-pages/{page}/updates", Need::Operate, update, |op| {
        op.id("postStatusUpdate").summary("Announce a disruption or maintenance, or update one");
        op.path("page").about("Id of the page");
        op.body().json::<StatusUpdateRequest>().example(json_text!({
            "title": "Payments fail", "text": "We are looking into it.", "components": ["Checkout"]
        }));
        op.response(200).json::<NoticeView>().about("The notice");
        op.errors(&[400, 404, 409]);
    });
    api.delete("/v1/status-pages/{page}/notices/{notice}", Need::Operate, retract, |op| {
        op.id("retractStatusNotice").summary("Erase a notice with all its updates");
        op.path("page").about("Id of the page");
        op.path("notice").about("Id of the notice, or a prefix of it");
        op.response(200).json::<StatusPageErasure>().about("The erasure");
        op.errors(&[404]);
    });
    api.get("/v1/status-pages/{page}/subscribers", Need::Administer, subscribers, |op| {
        op.id("listSubscribers").summary("List the e-mail addresses of a status page");
        op.path("page").about("Id of the page");
        op.response(200).json::<SubscriberList>().about("The subscribers");
        op.errors(&[404]);
    });
    api.delete("/v1/status-pages/{page}/subscribers/{subscriber}", Need::Administer, unsubscribe, |op| {
        op.id("removeSubscriber").summary("End a subscription, and erase its address");
        op.path("page").about("Id of the page");
        op.path("subscriber").about("Id of the subscriber");
        op.response(200).json::<StatusPageErasure>().about("The erasure");
        op.errors(&[404]);
    });
}

fn backend(app: &App) -> Result<&dyn StatusPageBackend, Failure> {
    let missing = || refusal(FailureKind::NotFound, "unknown_status_page", "there is no status page here", "");
    app.backend.status_pages().ok_or_else(missing)
}

/// As with the documents of the pages, callers with a limited scope have no access.
fn open<'a>(app: &'a App, request: &Request) -> Result<&'a dyn StatusPageBackend, Failure> {
    let check_scope = if request.method().is_safe() { access::unscoped } else { access::unlimited };
    check_scope(access::of(request))?;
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
    let every = wanted.every.as_deref().map(vigil_model::units::parse_duration).transpose();
    let draft = Draft {
        notice: wanted.notice,
        title: wanted.title,
        stage: wanted.stage,
        text: wanted.text,
        components: wanted.components,
        impact: wanted.impact,
        from: time("from", wanted.from)?,
        until: time("until", wanted.until)?,
        every: every.map_err(|error| Failure::Request(format!("`every`: {error}")))?,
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
