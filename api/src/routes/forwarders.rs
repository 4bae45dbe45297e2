//! `/v1/forwarders`: lists and tests this node's forwarders.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use vigil_backend::{FailureKind, ForwarderList, ForwarderTest, ForwardingBackend, fail};

use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::reply;
use crate::http::routes::Routes;

pub(super) fn routes(api: &mut Routes) {
    api.get("/v1/forwarders", Need::Administer, list, |op| {
        op.id("forwarders").summary("List this node's forwarders");
        op.response(200).json::<ForwarderList>().about("What each has sent, and why it fails");
    });
    api.post("/v1/forwarders/{name}/test", Need::Administer, test, |op| {
        op.id("testForwarder").summary("Send a test event to a forwarder's target");
        op.path("name").about("The forwarder's name");
        op.response(200).json::<ForwarderTest>().about("Whether the target has accepted it");
        op.errors(&[404]);
    });
}

async fn list(State(app): State<Arc<App>>) -> Response {
    reply::json(StatusCode::OK, &app.backend.forwarding().map(ForwardingBackend::list).unwrap_or_default())
}

async fn test(State(app): State<Arc<App>>, Path(name): Path<String>, request: Request) -> Result<Response, Failure> {
    let act = AuditedAction::of("forwarder.test", &request).with("forwarder.name", &name);
    let tested = match app.backend.forwarding().and_then(|forwarding| forwarding.test(&name)) {
        Some(testing) => Ok(testing.await),
        None => {
            let message = format!("this node has no forwarder `{name}`");
            Err(Failure::Cluster(fail(FailureKind::NotFound, "unknown_forwarder", &message, "see: vigil forwarders")))
        }
    };
    Ok(reply::json(StatusCode::OK, &act.end(&app, tested).await?))
}
