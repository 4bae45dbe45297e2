//! Serves the services of [`vigil_api_tonic`] on the HTTP port, and lets them call the routes in their caller's name.
//!
//! The gRPC methods of OpenTelemetry and Tempo are routes of their own. They share `framing` and `status`.

pub(crate) mod framing;
pub(crate) mod status;

use std::sync::Arc;

use axum::Router;
use axum::body::Body;
use axum::extract::Request;
use axum::http::request::Parts;
use axum::http::{HeaderName, Method, Uri, header};
use axum::response::{IntoResponse, Response};
use futures::FutureExt;
use futures::future::BoxFuture;
use tower::ServiceExt;
use vigil_api_tonic::limits::REQUEST_BYTES_MAX;
use vigil_api_tonic::{Audience, RouteRequest, Routes, Status, interrupted};

use crate::app::App;
use crate::auth::authenticate::authenticate;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::middleware::guard;

/// Headers that concern the call's own messages, and would change the form of a route's request or response.
const NOT_PASSED_ON: [HeaderName; 5] =
    [header::ACCEPT, header::ACCEPT_ENCODING, header::CONTENT_ENCODING, header::CONTENT_LENGTH, header::CONTENT_TYPE];

/// Answers a call of a service, and passes any other request to the guarded `router`.
pub(crate) async fn dispatch(app: Arc<App>, router: Router, request: Request) -> Response {
    let is_call = request.method() == Method::POST && framing::is_grpc(request.headers());
    let answered = match Audience::of(request.uri().path()) {
        Some(Audience::Public) if is_call => answer_public(&app, router, request).boxed().await,
        Some(Audience::Authenticated) if is_call => answer_authenticated(&app, router, request).boxed().await,
        _ => return router.oneshot(request).await.into_response(),
    };
    match answered {
        Ok(response) => response,
        Err(failure) => status::of_response(failure.into_response()).await.into_http(),
    }
}

/// The route's guard sees a call only once its message is decoded. Until then, the message is held under the limits on
/// memory and time of any other body, and only for a known caller.
async fn answer_authenticated(app: &App, router: Router, request: Request) -> Result<Response, Failure> {
    let (mut parts, body) = guard::require_credentials(app, request).await?.into_parts();
    let (message, _room) = framing::message(app, &parts.headers, body, REQUEST_BYTES_MAX).await?;
    parts.headers.remove(framing::GRPC_ENCODING);
    let framed = framing::framed(&message).ok_or(Failure::TooLarge { limit: REQUEST_BYTES_MAX })?;
    drop(message);
    app.held(answer(router, parts, framed.into()).await)
}

/// Health and reflection have endless streams, which must neither delay a shutdown nor let a stranger keep a connection.
async fn answer_public(app: &App, router: Router, request: Request) -> Result<Response, Failure> {
    let is_stranger = authenticate(app, &request, Need::Read).is_err();
    let time_limit = app.options.time_limit;
    let mut stop = app.options.stop.clone();
    let end = async move {
        tokio::select! {
            () = stop.stopped() => Status::unavailable("the node is stopping"),
            () = tokio::time::sleep(time_limit), if is_stranger => {
                Status::unavailable("a stream without a token has a time limit; call again")
            }
        }
    };
    let (parts, body) = request.into_parts();
    let response = tokio::time::timeout(time_limit, answer(router, parts, body)).await;
    Ok(response.map_err(|_| Failure::Slow(time_limit))?.map(|body| interrupted(body, end.boxed())))
}

async fn answer(router: Router, parts: Parts, body: Body) -> Response {
    let caller = Arc::new(Caller { router, call: parts.clone() });
    vigil_api_tonic::answer(Request::from_parts(parts, body), caller).await.unwrap_or_else(Status::into_http)
}

/// The sender of a call.
struct Caller {
    router: Router,
    /// Has all by which the guard judges a request: credentials, host, address and socket.
    call: Parts,
}

impl Caller {
    fn request(&self, wanted: RouteRequest) -> Result<Request, axum::http::Error> {
        let mut parts = self.call.clone();
        let mut uri = parts.uri.into_parts();
        uri.path_and_query = Some(wanted.target.try_into()?);
        parts.uri = Uri::from_parts(uri)?;
        parts.method = wanted.method;
        for name in NOT_PASSED_ON {
            parts.headers.remove(name);
        }
        parts.headers.extend(wanted.headers);
        Ok(Request::from_parts(parts, wanted.body.into()))
    }
}

impl Routes for Caller {
    fn send(&self, request: RouteRequest) -> BoxFuture<'_, Result<Response, Status>> {
        Box::pin(async move {
            let invalid = |error| Status::invalid_argument(format!("the fields of the request are unusable: {error}"));
            let request = self.request(request).map_err(invalid)?;
            let Ok(response) = self.router.clone().oneshot(request).await;
            if response.status().is_success() { Ok(response) } else { Err(status::of_response(response).await) }
        })
    }
}
