//! `/v1/subscriptions`: named consumers with a filter and an acknowledged position.

mod stream;

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use vigil_backend::subscriptions::{
    AcknowledgeRequest, Acknowledged, Consumer, SeekRequest, SeekTarget, Subscription, SubscriptionBackend,
    SubscriptionList, SubscriptionRequest,
};
use vigil_backend::{Credentials, FailureKind, read_time};

use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::access;
use crate::auth::need::Need;
use crate::http::failure::{Failure, refusal};
use crate::http::params::Params;
use crate::http::routes::Routes;
use crate::http::{json_body, reply};
use crate::routes::query::fault;

pub(super) fn routes(api: &mut Routes) {
    stream::routes(api);
    api.get("/v1/subscriptions", Need::Read, list, |op| {
        op.id("listSubscriptions").summary("List the subscriptions");
        op.response(200).json::<SubscriptionList>().about("Those that the caller may know of");
        op.errors(&[403]);
    });
    api.get("/v1/subscriptions/{name}", Need::Read, show, |op| {
        op.id("showSubscription").summary("Show a subscription and its lag");
        op.path("name").about("Name of the subscription");
        op.response(200).json::<Subscription>().about("The subscription");
        op.errors(&[403, 404]);
    });
    api.put("/v1/subscriptions/{name}", Need::Read, ensure, |op| {
        op.id("ensureSubscription").summary("Create a subscription unless it exists");
        op.details(
            "Every full member keeps a copy, so its readers can use any of them. An existing one must have the same \
             query and class, and have been created under the same scope.",
        );
        op.path("name").about("Name of the subscription");
        op.required_body().json::<SubscriptionRequest>();
        op.response(200).json::<Subscription>().about("The subscription");
        op.errors(&[400, 403, 409]);
    });
    api.delete("/v1/subscriptions/{name}", Need::Read, delete, |op| {
        op.id("deleteSubscription").summary("Delete a subscription and end its readers");
        op.path("name").about("Name of the subscription");
        op.response(200).json::<Subscription>().about("Its last state");
        op.errors(&[403, 404]);
    });
    api.post("/v1/subscriptions/{name}/seek", Need::Read, seek, |op| {
        op.id("seekSubscription").summary("Move a subscription back or forward");
        op.details("The batches that readers hold can no longer be acknowledged.");
        op.path("name").about("Name of the subscription");
        op.required_body().json::<SeekRequest>();
        op.response(200).json::<Subscription>().about("The subscription at its new position");
        op.errors(&[400, 403, 404]);
    });
    api.post("/v1/subscriptions/{name}/ack", Need::Read, acknowledge, |op| {
        op.id("acknowledgeSubscription").summary("Acknowledge one batch of a subscription");
        op.details("Repeating it is harmless. After `unknown_batch`, keep reading: the events are delivered again.");
        op.path("name").about("Name of the subscription");
        op.required_body().json::<AcknowledgeRequest>();
        op.response(200).json::<Acknowledged>().about("The new position is durable");
        op.errors(&[400, 403, 404, 409]);
    });
}

fn backend(app: &App) -> Result<&dyn SubscriptionBackend, Failure> {
    let absent = || refusal(FailureKind::NotFound, "no_subscriptions", "this node has no subscriptions", "");
    app.backend.subscriptions().ok_or_else(absent)
}

fn consumer(app: &App, request: &Request) -> Result<Consumer, Failure> {
    let access = access::of(request).clone();
    access::permission(&access, app.backend.now())?;
    Ok(Consumer { access: access.clone(), permission: Arc::new(move |now| access::permission(&access, now).ok()) })
}

/// `GET /v1/subscriptions`
async fn list(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let consumer = consumer(&app, &request)?;
    Ok(reply::json(StatusCode::OK, &backend(&app)?.list(consumer).await?))
}

/// `GET /v1/subscriptions/{name}`
async fn show(State(app): State<Arc<App>>, Path(name): Path<String>, request: Request) -> Result<Response, Failure> {
    let consumer = consumer(&app, &request)?;
    Ok(reply::json(StatusCode::OK, &backend(&app)?.show(name, consumer).await?))
}

/// `PUT /v1/subscriptions/{name}`. Readers call it at every start, so finding the subscription is not audited.
async fn ensure(State(app): State<Arc<App>>, Path(name): Path<String>, request: Request) -> Result<Response, Failure> {
    let consumer = consumer(&app, &request)?;
    Params::of_uri(request.uri()).finish(&[])?;
    let act = AuditedAction::of("subscription.create", &request).with("subscription.name", &name).without_message();
    let wanted: SubscriptionRequest = json_body::read(&app, request).await?;
    Credentials::of(&*app.backend).refuse(&name)?;
    if let Some(text) = &wanted.query {
        // Only here can a mistake be marked in the text.
        vigil_query::parse(text, app.backend.now()).map_err(|error| fault(error, text))?;
    }
    let act = act.with("query.text", wanted.query.clone().unwrap_or_default());
    let act = act.with("query.class", wanted.class.clone().unwrap_or_default());
    let ensured = match backend(&app)?.ensure(name, wanted, consumer).await {
        Ok(found) if !found.is_new => found,
        outcome => act.end(&app, outcome.map_err(Failure::Cluster)).await?,
    };
    Ok(reply::json(StatusCode::OK, &ensured.subscription))
}

/// `DELETE /v1/subscriptions/{name}`
async fn delete(State(app): State<Arc<App>>, Path(name): Path<String>, request: Request) -> Result<Response, Failure> {
    let consumer = consumer(&app, &request)?;
    let act = AuditedAction::of("subscription.delete", &request).with("subscription.name", &name);
    let deleted = backend(&app)?.delete(name, consumer).await.map_err(Failure::Cluster);
    Ok(reply::json(StatusCode::OK, &act.end(&app, deleted).await?))
}

/// `POST /v1/subscriptions/{name}/seek`
async fn seek(State(app): State<Arc<App>>, Path(name): Path<String>, request: Request) -> Result<Response, Failure> {
    let consumer = consumer(&app, &request)?;
    Params::of_uri(request.uri()).finish(&[])?;
    let act = AuditedAction::of("subscription.seek", &request).with("subscription.name", &name);
    let SeekRequest { to } = json_body::read(&app, request).await?;
    let target = match to.as_str() {
        "start" => SeekTarget::Start,
        "now" => SeekTarget::Present,
        "set-aside" => SeekTarget::SetAside,
        time => SeekTarget::Time(read_time(time, app.backend.now()).map_err(|why| Failure::parameter("to", why))?),
    };
    if matches!(target, SeekTarget::Time(time) if time > app.backend.now()) {
        return Err(Failure::parameter("to", "must not be in the future"));
    }
    let moved = backend(&app)?.seek(name, target, consumer).await.map_err(Failure::Cluster);
    Ok(reply::json(StatusCode::OK, &act.with("subscription.to", to).end(&app, moved).await?))
}

/// `POST /v1/subscriptions/{name}/ack`
async fn acknowledge(
    State(app): State<Arc<App>>,
    Path(name): Path<String>,
    request: Request,
) -> Result<Response, Failure> {
    let consumer = consumer(&app, &request)?;
    Params::of_uri(request.uri()).finish(&[])?;
    let wanted = json_body::read(&app, request).await?;
    Ok(reply::json(StatusCode::OK, &backend(&app)?.acknowledge(name, wanted, consumer).await?))
}
