//! Starts, authorizes, renews and ends sessions.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::{StatusCode, header};
use axum::response::Response;
use schemars::JsonSchema;
use serde::Serialize;
use vigil_accounts::{Method, PersonId, Session, SessionId};
use vigil_backend::{FailureKind, SignedIn};
use vigil_model::Timestamp;

use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::access;
use crate::auth::cookies::Jar;
use crate::auth::random::random;
use crate::auth::rate_limits::RateKey;
use crate::http::failure::{Failure, refusal};
use crate::http::params::Params;
use crate::http::reply;

/// The result of a successful authentication.
pub(crate) struct Proof {
    pub(crate) person: PersonId,
    pub(crate) method: Method,
    /// The person's groups at the company's identity provider.
    pub(crate) groups: Vec<String>,
    /// Deadline for the session, if it is earlier than the default.
    pub(crate) not_after: Option<Timestamp>,
}

/// Starts a session unless the person is disabled, and writes an audit event either way.
pub(crate) async fn sign_in(app: &App, act: AuditedAction, proof: Proof) -> Result<SignedIn, Failure> {
    let begun = app.accounts().and_then(|accounts| {
        let directory = accounts.directory();
        let person = directory.person(&proof.person).filter(|person| person.is_active()).ok_or_else(sign_in_failed)?;
        let limited = |wait| Failure::RateLimited { who: "this user", wait };
        accounts.sign_ins.take(RateKey::person(person.id), app.options.clock.now()).map_err(limited)?;
        let groups = directory.known_groups(&proof.groups);
        let session = Session::begin(SessionId(random()?), person, proof.method, groups, app.backend.now());
        Ok((session.id, accounts.issue(&session.not_after(proof.not_after.unwrap_or(Timestamp::MAX)))))
    });
    let id = begun.as_ref().map(|(id, _)| id.to_string()).unwrap_or_default();
    let act = act.signing_in(Some(proof.person), proof.method).with("session.id", id);
    act.end(app, begun.map(|(_, signed_in)| signed_in)).await
}

/// Returns the error used for every failed sign-in, so that it does not reveal which accounts exist.
pub(crate) fn sign_in_failed() -> Failure {
    let hint = "check what you entered; an administrator can tell whether the account is disabled";
    refusal(FailureKind::Unauthenticated, "sign_in_failed", "the sign-in failed", hint)
}

/// Returns the session of a request to a route with [`Need::Person`].
pub(crate) fn session_of(request: &Request) -> &Session {
    access::of(request).session.as_ref().expect("the guard lets only people through")
}

/// `POST /v1/auth/renew`
pub(super) async fn renew(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let accounts = app.accounts()?;
    let session = session_of(&request);
    let renewed = accounts.issue(&session.renewed(&accounts.find(&session.person.to_string())?, app.backend.now()));
    let jar = Jar::of(&app, &request);
    // A page's script must not be able to exchange the cookie for a secret that it can read.
    Ok(jar.answer(renewed, !request.headers().contains_key(header::AUTHORIZATION)))
}

/// Response of `POST /v1/auth/logout`.
#[derive(Serialize, JsonSchema)]
pub(crate) struct SignedOut {
    signed_out: bool,
}

/// `POST /v1/auth/logout`
pub(super) async fn logout(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let act = AuditedAction::of("user.logout", &request);
    let jar = Jar::of(&app, &request);
    let session = session_of(&request).clone();
    let accounts = app.accounts()?;
    let everywhere = Params::of_uri(request.uri()).read("all")?.unwrap_or(false);
    let ended =
        if everywhere { accounts.end_sessions(session.person).await } else { accounts.end_session(&session).await };
    act.with("session.scope", if everywhere { "all" } else { "" }).end(&app, ended).await?;
    let mut response = reply::json(StatusCode::OK, &SignedOut { signed_out: true });
    jar.end(&mut response);
    Ok(response)
}
