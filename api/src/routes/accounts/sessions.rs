//! Starts, authorizes, renews and ends sessions.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::{StatusCode, header};
use axum::response::Response;
use schemars::JsonSchema;
use serde::Serialize;
use vigil_accounts::{Method, PersonId, Session, SessionId};
use vigil_backend::FailureKind;
use vigil_model::Timestamp;
use vigil_signin::random;
use vigil_signin::rate_limits::RateKey;

use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::authenticate::presented_secret;
use crate::auth::cookies::Jar;
use crate::auth::need::Need;
use crate::auth::sign_in_answer::SignInAnswer;
use crate::auth::{access, session};
use crate::http::failure::{Failure, refusal};
use crate::http::params::Params;
use crate::http::reply;
use crate::http::routes::Routes;

pub(super) fn routes(api: &mut Routes) {
    api.post("/v1/auth/renew", Need::Person, renew, |op| {
        op.id("renewSession").summary("Extend the session by an hour, up to its maximum lifetime");
        op.response(200).json::<SignInAnswer>().about("The renewed session; a cookie session is returned as a cookie");
        op.errors(&[401, 403]);
    });
    api.post("/v1/auth/logout", Need::Person, logout, |op| {
        op.id("logout").summary("End the session on every node");
        op.query("all").boolean().default(false).about("End all of the user's sessions");
        op.response(200).json::<SignedOut>().about("The session has ended");
        op.errors(&[401, 403]);
    });
}

/// The result of a successful authentication.
pub(crate) struct Proof {
    pub(crate) person: PersonId,
    pub(crate) method: Method,
    /// The person's groups at the company's identity provider.
    pub(crate) groups: Vec<String>,
    /// The provider may know of mapped groups that are not in `groups`.
    pub(crate) lacks_groups: bool,
    /// Deadline for the session, if it is earlier than the default.
    pub(crate) not_after: Option<Timestamp>,
}

/// The browser or program that signs in.
pub(crate) struct SignInClient {
    /// Helps users to tell their sessions apart.
    user_agent: String,
    /// The session that it holds already.
    previous: Option<Session>,
}

impl SignInClient {
    pub(crate) fn of(app: &App, request: &Request) -> SignInClient {
        let user_agent = request.headers().get(header::USER_AGENT).and_then(|value| value.to_str().ok());
        let secret = presented_secret(app, request).ok().flatten();
        // A sign-in carries no CSRF token.
        let secret = secret.or_else(|| Jar::of(app, request).session());
        let previous = secret.and_then(|secret| session::access(&*app.backend, &secret, Need::Person).ok()?.session);
        SignInClient { user_agent: user_agent.unwrap_or_default().to_owned(), previous }
    }
}

/// Starts a session unless the person is disabled, and writes an audit event either way. The event of a success is also
/// how sessions are [listed](super::session_list), so no session is issued without it.
pub(crate) async fn sign_in(
    app: &App,
    act: AuditedAction,
    client: &SignInClient,
    proof: Proof,
) -> Result<SignInAnswer, Failure> {
    let act = act.signing_in(Some(proof.person), proof.method);
    let (session, warning) = match begin(app, &proof) {
        Ok(begun) => begun,
        Err(failure) => return act.end(app, Err(failure)).await,
    };
    let accounts = app.accounts()?;
    let act = act
        .with("session.id", session.id.to_string())
        .with("session.ends", session.ends.to_string())
        .with("session.generation", session.generation.to_string())
        .with("session.warning", warning.unwrap_or_default())
        .with("user_agent.original", &client.user_agent);
    // The client drops its previous session, so only someone who has copied it could still use it.
    let is_replaced = |it: &&Session| it.person == session.person && it.generation == session.generation;
    let previous = client.previous.as_ref().filter(is_replaced);
    let act = act.with("session.replaces", previous.map(|it| it.id.to_string()).unwrap_or_default());
    // First, so that a refused sign-in leaves the previous session alone.
    act.require(app, "success").await?;
    if let Some(previous) = previous
        && let Err(failure) = accounts.end_session(previous.person, previous.id).await
    {
        tracing::warn!(%failure, "a session that a sign-in replaces stays valid until it expires");
    }
    let mut answer = SignInAnswer::from(accounts.issue(&session));
    answer.warning = warning;
    Ok(answer)
}

/// Returns the new session, and why it may have fewer rights than its user.
fn begin(app: &App, proof: &Proof) -> Result<(Session, Option<&'static str>), Failure> {
    let accounts = app.accounts()?;
    let directory = accounts.directory();
    let person = directory.person(&proof.person).filter(|person| person.is_active()).ok_or_else(sign_in_failed)?;
    if !accounts.store.may_sign_in(person.id) {
        return Err(sign_in_failed());
    }
    let limited = |wait| Failure::RateLimited { who: "this user", wait };
    accounts.sign_ins.take(RateKey::person(person.id), app.options.clock.now()).map_err(limited)?;
    let groups = directory.known_groups(&proof.groups);
    let mapped_count = groups.len();
    let session = Session::begin(SessionId(random()?), person, proof.method, groups, app.backend.now());
    let warning = if proof.lacks_groups {
        Some("the identity provider did not send your groups, so this session lacks the rights that they give")
    } else if session.groups.len() < mapped_count {
        Some("you are in more mapped groups than a session holds, so it lacks the rights of some")
    } else {
        None
    };
    Ok((session.not_after(proof.not_after.unwrap_or(Timestamp::MAX)), warning))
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
async fn renew(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let accounts = app.accounts()?;
    let session = session_of(&request);
    let renewed = accounts.issue(&session.renewed(&accounts.find(&session.person.to_string())?, app.backend.now()));
    let jar = Jar::of(&app, &request);
    // A page's script must not be able to exchange the cookie for a secret that it can read.
    Ok(jar.answer(renewed, !request.headers().contains_key(header::AUTHORIZATION)))
}

/// Response of `POST /v1/auth/logout`.
#[derive(Serialize, JsonSchema)]
struct SignedOut {
    signed_out: bool,
}

/// `POST /v1/auth/logout`
async fn logout(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let act = AuditedAction::of("user.logout", &request);
    let jar = Jar::of(&app, &request);
    let session = session_of(&request).clone();
    let accounts = app.accounts()?;
    let everywhere = Params::of_uri(request.uri()).read("all")?.unwrap_or(false);
    let ended = if everywhere {
        accounts.end_sessions(session.person).await
    } else {
        accounts.end_session(session.person, session.id).await
    };
    act.with("session.scope", if everywhere { "all" } else { "" }).end(&app, ended).await?;
    let mut response = reply::json(StatusCode::OK, &SignedOut { signed_out: true });
    jar.end(&mut response);
    Ok(response)
}
