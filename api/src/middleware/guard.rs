//! Middleware that admits or refuses each request and post-processes each response.

use std::net::{IpAddr, Ipv4Addr};
use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Instant;

use axum::body::HttpBody;
use axum::extract::{MatchedPath, Request, State};
use axum::http::{HeaderValue, Method, Version, header};
use axum::middleware::Next;
use axum::response::Response;
use futures::FutureExt;
use tracing::Instrument;
use vigil_backend::{Access, Unavailable, requester};
use vigil_signin::rate_limits::RateKey;

use super::{fairness, restricted, trace};
use crate::app::App;
use crate::audit::AuditedAction;
use crate::audit::searches::SearchAudit;
use crate::auth::authenticate::authenticate;
use crate::auth::cookies;
use crate::auth::need::Need;
use crate::auth::origin::check_origin_and_host;
use crate::http::failure::Failure;
use crate::http::{body, public_url};
use crate::inputs::{self, Dialect};
use crate::server::activity::until_end;
use crate::web;

/// Stands for the route of a request that has none, in metrics and logs.
const UNKNOWN_ROUTE: &str = "other";

/// The beginnings of the routes that alerting depends on. Each has a secret of its own instead of a token or a user.
const FOR_ALERTING: [&str; 3] = ["/ack/", "/v1/callbacks/", "/v1/heartbeats/"];

/// Admits or refuses a request, counts it, and turns a panic into an error response.
pub(crate) async fn guard(State(app): State<Arc<App>>, mut request: Request, next: Next) -> Response {
    let began = Instant::now();
    let _in_flight = app.meter.begin();
    let route = request.extensions().get::<MatchedPath>().map_or(UNKNOWN_ROUTE, MatchedPath::as_str).to_owned();
    let dialect = Dialect::of(&request);
    let from_script = cookies::is_script(request.headers());
    let need = app.needs.need(&route, request.method());
    let span = trace::request_span(need, &route, &request);
    let response = match admit(&app, &route, need, &mut request) {
        Ok(()) => {
            let search = SearchAudit::begin(&app, &route, &mut request);
            let client = fairness::requester_of(request.extensions().get());
            let answering = answer_fairly(&app, need, request, next, dialect).instrument(span.clone());
            let answer = requester::scope(client, answering).await;
            if let Some(search) = search {
                search.end(&app, &answer).await;
            }
            answer
        }
        Err(denied) => {
            span.in_scope(|| trace::refused(need, &denied.failure));
            refused(request, denied.audit(&app).await, dialect).await
        }
    };
    let mut response = inputs::in_client_format(&route, response);
    response.headers_mut().insert(header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    cookies::protect(&app, from_script, &mut response);
    let took = began.elapsed();
    app.meter.answered(&route, response.status().as_u16(), took);
    span.in_scope(|| trace::answered(need, &response, took));
    response
}

/// Refuses a request without valid credentials as [`guard`] would, while its route is still unknown.
pub(crate) async fn require_credentials(app: &App, mut request: Request) -> Result<Request, Failure> {
    let began = Instant::now();
    if authenticate(app, &request, Need::Read).is_ok() {
        return Ok(request);
    }
    let Err(denied) = admit(app, UNKNOWN_ROUTE, Need::Read, &mut request) else { return Ok(request) };
    trace::refused(Need::Nothing, &denied.failure);
    let failure = denied.audit(app).await;
    let (parts, body) = request.into_parts();
    body::refuse(&parts.headers, body).await;
    app.meter.answered(UNKNOWN_ROUTE, failure.status().as_u16(), began.elapsed());
    Err(failure)
}

async fn refused(request: Request, failure: Failure, dialect: Dialect) -> Response {
    let (parts, body) = request.into_parts();
    body::refuse(&parts.headers, body).await;
    dialect.refusal(failure)
}

/// Answers within the current requester's share of connections, CPU time and memory.
async fn answer_fairly(app: &App, need: Need, mut request: Request, next: Next, dialect: Dialect) -> Response {
    let open = match app.fairness.open_request(requester::current(), need) {
        Ok(open) => open,
        Err(failure) => return refused(request, failure, dialect).await,
    };
    request.extensions_mut().insert(open.clone());
    let handler = answer_closing(app, request, next, dialect).boxed();
    let answer = if need == Need::Read { app.fairness.read(&open, handler).await } else { Ok(handler.await) };
    match answer.and_then(|answer| app.held(answer)) {
        Ok(answer) => answer.map(|body| until_end(body, open)),
        Err(failure) => dialect.refusal(failure),
    }
}

/// Sets `Connection: close` if part of the body was left unread, since the bytes that follow are not a request. Not
/// needed in HTTP/2, where each request has its own stream.
async fn answer_closing(app: &App, request: Request, next: Next, dialect: Dialect) -> Response {
    if request.body().is_end_stream() || request.version() == Version::HTTP_2 {
        return answer(app, request, next, dialect).await;
    }
    let (parts, body) = request.into_parts();
    let (body, read) = body::noted(body);
    let mut response = answer(app, Request::from_parts(parts, body), next, dialect).await;
    if !read.load(Ordering::Relaxed) {
        response.headers_mut().insert(header::CONNECTION, HeaderValue::from_static("close"));
    }
    response
}

async fn answer(app: &App, request: Request, next: Next, dialect: Dialect) -> Response {
    match AssertUnwindSafe(web::serve(app, request, next)).catch_unwind().await {
        Ok(response) => response,
        Err(_) => {
            tracing::error!("a request handler panicked; see the panic message above");
            let why = "internal error; the node keeps running, see its log for the cause".to_owned();
            dialect.refusal(Failure::Internal(why))
        }
    }
}

/// A refused request and the audit event to record for it, if any.
struct RefusedRequest {
    failure: Failure,
    act: Option<Box<AuditedAction>>,
}

impl From<Failure> for RefusedRequest {
    fn from(failure: Failure) -> RefusedRequest {
        RefusedRequest { failure, act: None }
    }
}

impl RefusedRequest {
    async fn audit(self, app: &App) -> Failure {
        let Some(act) = self.act else { return self.failure };
        match act.end::<()>(app, Err(self.failure)).await {
            Err(failure) => failure,
            Ok(()) => unreachable!("it ended with a failure"),
        }
    }
}

/// Authenticates and authorizes the request.
fn admit(app: &App, route: &str, need: Need, request: &mut Request) -> Result<(), RefusedRequest> {
    check_origin_and_host(app, request)?;
    if !is_always_served(route, request.method(), need) {
        let is_alerting = FOR_ALERTING.iter().any(|start| route.starts_with(start));
        let serving = if is_alerting { serving_alerts(app) } else { app.backend.serving() };
        serving.map_err(Failure::NotServing)?;
    }
    if need == Need::Nothing {
        return Ok(check_member_role(app, route, need, request)?);
    }
    let access = authenticate(app, request, need);
    check_rate(app, access.as_ref().ok(), request)?;
    match access {
        Ok(access) if need.admits(&access) => {
            check_member_role(app, route, need, request)?;
            protect_administrator(app, need, &access, request);
            request.extensions_mut().insert(need);
            request.extensions_mut().insert(access);
            Ok(())
        }
        Ok(access) => {
            let failure = match (need, &access.session) {
                (Need::Person, _) => Failure::NoSession,
                (_, Some(_)) => Failure::UserForbidden(need),
                _ => Failure::Forbidden { need, name: access.name.clone(), role: access.role },
            };
            Err(audited_refusal(app, request, Some(access), failure))
        }
        Err(failure) => Err(audited_refusal(app, request, None, failure)),
    }
}

/// A node that is cut off still pages, so jobs must be able to report to it, and people to acknowledge.
pub(crate) fn serving_alerts(app: &App) -> Result<(), Unavailable> {
    match app.backend.serving() {
        Err(Unavailable::CutOff) => Ok(()),
        other => other,
    }
}

fn check_member_role(app: &App, route: &str, need: Need, request: &Request) -> Result<(), Failure> {
    if app.backend.membership().is_restricted() {
        restricted::check(route, request.method(), need)?;
    }
    Ok(())
}

/// No response action may lock out an administrator. A shipper that uses an administrator's token is not one.
fn protect_administrator(app: &App, need: Need, access: &Access, request: &Request) {
    if need != Need::Write
        && Need::Administer.admits(access)
        && let Some(address) = public_url::client(request)
        && let Some(actions) = app.backend.actions()
    {
        actions.note_administrator(address);
    }
}

/// Whether a request is handled even by a node that cannot tell which credentials were revoked: it reveals no events and
/// grants nothing.
fn is_always_served(route: &str, method: &Method, need: Need) -> bool {
    const FOR_DIAGNOSIS: [&str; 6] =
        ["/v1/status", "/metrics", "/v1/cluster", "/v1/peers", "/v1/peers/{peer}/lag", "/v1/redundancy"];
    match need {
        // Signing in needs no credentials either, and with OIDC it consists of GET requests.
        Need::Nothing => method.is_safe() && !route.starts_with("/v1/sso/oidc/"),
        Need::Write => true,
        _ => FOR_DIAGNOSIS.contains(&route) || route == "/v1/tokens/{token}",
    }
}

/// Applies the rate limits. Local programs that need no token are exempt.
pub(crate) fn check_rate(app: &App, access: Option<&Access>, request: &Request) -> Result<(), Failure> {
    let now = app.options.clock.now();
    let token = access.map(Access::key);
    if token == Some(None) && !app.options.open {
        return Ok(());
    }
    let limited = |who| move |wait| Failure::RateLimited { who, wait };
    app.limits.addresses.take(address(request), now).map_err(limited("this address"))?;
    match token.flatten() {
        Some(token) => app.limits.tokens.take(RateKey::Token(token), now).map_err(limited("this token")),
        None => Ok(()),
    }
}

/// Prepares the audit event for a refusal. These events are rate-limited per address: many people may share one, and
/// guessing must not fill the log. The response is the same either way.
fn audited_refusal(app: &App, request: &Request, access: Option<Access>, failure: Failure) -> RefusedRequest {
    let recorded = app.limits.refusals.take(address(request), app.options.clock.now()).is_ok();
    if !recorded {
        app.meter.unrecorded_refusal();
    }
    let act = recorded.then(|| Box::new(AuditedAction::of("access.refuse", request).by(access)));
    RefusedRequest { failure, act }
}

/// Returns the rate-limit key of the client's address. Requests without a socket share one key.
pub(crate) fn address(request: &Request) -> RateKey {
    RateKey::address(public_url::client(request).unwrap_or(IpAddr::V4(Ipv4Addr::UNSPECIFIED)))
}
