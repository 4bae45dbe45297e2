//! Sets the password of a local account: directly for the first administrator, by invitation for everyone else. A new
//! invitation also serves as a reset, so administrators never know a user's password.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;
use vigil_accounts::{Method, PersonId, Profile};
use vigil_backend::{Backend, FailureKind, INVITATION_PREFIX as PREFIX};
use vigil_model::{Hash, Timestamp};
use vigil_signin::{is_same, new_id, password};

use super::proof::Caller;
use super::stored::{FACTORS, Factors, INVITATION, Invitation, PASSWORD, Password, local_name, reset_mark};
use super::{body, refusal};
use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::access;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::routes::Routes;
use crate::http::{public_url, reply};
use crate::routes::accounts::Accounts;
use crate::schemas::common::user_parameter;
use crate::schemas::json_text;

/// Length of an invitation's random part, which follows the prefix and the user id.
const SECRET_CHARS: usize = 32;
const VALID_USUAL_S: u32 = 3 * 86_400;
const VALID_MAX_S: u32 = 14 * 86_400;

pub(super) fn routes(api: &mut Routes) {
    api.post("/v1/auth/setup", Need::Administer, setup, |op| {
        op.id("setUp").summary("Create the first user, an administrator");
        op.details(
            "From another machine, send the setup code that `vigil up` printed as a bearer token. The code allows \
             only this operation and `POST /v1/join`. It expires with the first user or token, or after an hour.",
        );
        op.body().json::<Setup>();
        op.response(200)
            .json::<FirstAdmin>()
            .about("The user is created and can now sign in")
            .example(json_text!({ "user": "aeaqcaibaeaqcaibaeaqcaibae" }));
        op.errors(&[400, 409]);
    });
    api.post("/v1/users/{user}/invitation", Need::Administer, invite, |op| {
        op.id("inviteUser");
        op.summary("Invite a local account, invalidating its password, sessions and earlier invitations");
        op.with(user_parameter);
        op.body().json::<Invite>();
        op.response(200)
            .json::<NewInvitation>()
            .about("The invitation, which is returned only once, and the URL at which to accept it")
            .example(json_text!({
                "invitation": "vigil_invite_…", "user": "aeaqcaibaeaqcaibaeaqcaibae",
                "expires": "2026-02-03T12:00:00Z", "url": "https://logs.example.com"
            }));
        op.errors(&[404, 409]);
    });
    api.post("/v1/auth/accept", Need::Nothing, accept, |op| {
        op.id("acceptInvitation").summary("Accept an invitation and set a password");
        op.body().json::<Accept>();
        op.response(200)
            .json::<AcceptedInvitation>()
            .about("The password is set and the user can now sign in")
            .example(json_text!({ "user": "aeaqcaibaeaqcaibaeaqcaibae", "name": "bob" }));
        op.errors(&[400, 401, 429]);
    });
}

pub(super) fn check_password(password: &str, name: &str) -> Result<(), Failure> {
    password::check(password, name).map_err(|why| {
        refusal(FailureKind::Invalid, "weak_password", why, "use a password manager, or several unrelated words")
    })
}

#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "SetupRequest")]
struct Setup {
    name: String,
    password: String,
    #[serde(default)]
    full_name: String,
    #[serde(default)]
    email: String,
}

/// Response of `POST /v1/auth/setup`.
#[derive(Serialize, JsonSchema)]
struct FirstAdmin {
    /// The id of the new user.
    user: String,
}

/// `POST /v1/auth/setup`
async fn setup(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let act = AuditedAction::of("user.setup", &request);
    let Setup { name, password, full_name, email } = body(&app, request).await?;
    let data = sign_in_data(&app.local.hasher, &name, &password).await?;
    let created = app.accounts()?.create_first(Profile { name, full_name, email, external: None }, data).await;
    let act = if let Ok(id) = &created { act.about(*id) } else { act };
    let user = act.end(&app, created).await?;
    Ok(reply::json(StatusCode::OK, &FirstAdmin { user: user.to_string() }))
}

/// Why the first administrator was not created.
#[derive(Debug, thiserror::Error)]
pub enum FirstAdminError {
    /// The backend stores no accounts.
    #[error("this node has no accounts")]
    NoAccounts,
    /// The name or password was refused, or the account could not be stored.
    #[error(transparent)]
    Refused(Box<dyn std::error::Error + Send + Sync>),
}

/// Creates the first administrator without a request, for a node whose settings name one. Returns the user's id.
pub async fn create_first_admin(
    backend: &Arc<dyn Backend>,
    name: &str,
    password: &str,
) -> Result<PersonId, FirstAdminError> {
    let refused = |failure: Failure| FirstAdminError::Refused(Box::new(failure));
    let accounts = Accounts::of(backend).ok_or(FirstAdminError::NoAccounts)?;
    let data = sign_in_data(&password::Hasher::default(), name, password).await.map_err(refused)?;
    let profile = Profile { name: name.to_owned(), ..Profile::default() };
    accounts.create_first(profile, data).await.map_err(refused)
}

/// Checks the password of a new account, and returns what is stored for signing in, by topic.
async fn sign_in_data(
    hasher: &password::Hasher,
    name: &str,
    password: &str,
) -> Result<Vec<(&'static str, Vec<u8>)>, Failure> {
    check_password(password, name)?;
    let password = Password { generation: new_id()?, hash: hasher.hash(password).await? };
    let factors = Factors { generation: password.generation.clone(), ..Factors::default() };
    let data = [(PASSWORD, json!(password)), (FACTORS, json!(factors))];
    Ok(data.into_iter().map(|(topic, value)| (topic, value.to_string().into_bytes())).collect())
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "InvitationRequest")]
pub(crate) struct Invite {
    #[schemars(range(min = 1, max = 1_209_600), extend("default" = 259_200))]
    for_s: Option<u32>,
    /// For users who lost their second factors. Otherwise the factors are kept, and the invitation alone does not allow
    /// signing in.
    #[serde(default)]
    remove_second_factors: bool,
}

/// An invitation to set a password.
#[derive(Serialize, JsonSchema)]
struct NewInvitation {
    /// The secret, which is shown only once.
    invitation: String,
    /// The id of the invited user.
    user: String,
    /// Expiry time, RFC 3339.
    expires: String,
    /// The page on which the user accepts it.
    url: String,
}

/// `POST /v1/users/{user}/invitation`
async fn invite(State(app): State<Arc<App>>, Path(user): Path<String>, request: Request) -> Result<Response, Failure> {
    let act = AuditedAction::of("user.invite", &request);
    let url = public_url::link(&app, &request, "");
    let by = access::of(&request).session.as_ref().map(|session| session.person);
    let order: Invite = body(&app, request).await?;
    let valid_s = order.for_s.unwrap_or(VALID_USUAL_S);
    if !(1..=VALID_MAX_S).contains(&valid_s) {
        return Err(Failure::Request("an invitation is valid for 1 second to 14 days".to_owned()));
    }
    let accounts = app.accounts()?;
    let person = accounts.find(&user)?;
    let expires = app.backend.now().plus_millis(i64::from(valid_s) * 1_000);
    let invited = if local_name(&person).is_none() || !person.is_active() {
        Err(refusal(FailureKind::Conflict, "not_local", "only a local account that is enabled can be invited", ""))
    } else if by == Some(person.id) {
        Err(refusal(
            FailureKind::Conflict,
            "own_account",
            "this would sign you out and void your password",
            "use `vigil account password`",
        ))
    } else {
        let _changing = app.local.changing.lock().await;
        reset(accounts, person.id, order.remove_second_factors, expires).await
    };
    let act = act.about(person.id).with("invite.removes_second_factors", order.remove_second_factors.to_string());
    let invitation = act.end(&app, invited).await?;
    let answer = NewInvitation { invitation, user: person.id.to_string(), expires: expires.to_string(), url };
    Ok(reply::json(StatusCode::OK, &answer))
}

/// Revokes the password, sessions and earlier invitations, and creates a new invitation.
pub(super) async fn reset(
    accounts: &Accounts,
    id: PersonId,
    remove_factors: bool,
    expires: Timestamp,
) -> Result<String, Failure> {
    let before = match accounts.read::<Factors>(id, FACTORS) {
        Err(_) if remove_factors => None,
        read => read?,
    };
    if let Some(before) = &before {
        accounts.spend(id, &reset_mark(&before.generation)).await?;
    }
    let generation = new_id()?;
    let text = format!("{PREFIX}{id}{}", new_id()?);
    let kept = if remove_factors { Factors::default() } else { before.unwrap_or_default() };
    accounts.write(id, FACTORS, &Factors { generation: generation.clone(), ..kept }).await?;
    accounts.end_sessions(id).await?;
    accounts.write(id, INVITATION, &Invitation { generation, hash: hash(&text), expires_ms: expires.millis() }).await?;
    Ok(text)
}

#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "AcceptRequest")]
struct Accept {
    invitation: String,
    password: String,
}

/// Response of `POST /v1/auth/accept`.
#[derive(Serialize, JsonSchema)]
struct AcceptedInvitation {
    /// The user's id.
    user: String,
    /// The name to sign in with.
    name: String,
}

/// `POST /v1/auth/accept`: sets the password. Signing in follows as usual, with the second factor.
async fn accept(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let caller = Caller::of(&app, "user.invitation.accept", &request);
    let order: Accept = body(&app, request).await?;
    let accounts = app.accounts()?;
    let text = order.invitation.trim();
    // Invitations cannot be guessed, so valid ones are never rate-limited; the limit bounds the audit events for
    // invalid ones.
    let Some((id, name, invitation)) = valid(accounts, text, app.backend.now())? else {
        let limited = app.attempts.begin(app.options.clock.now(), caller.address, PREFIX, None).err();
        return Err(caller.failed(&app, None, Method::Invitation, limited.map_or_else(invalid, Failure::from)).await);
    };
    check_password(&order.password, &name)?;
    let _changing = app.local.changing.lock().await;
    let accepted = async {
        if valid(accounts, text, app.backend.now())?.is_none() {
            return Err(invalid());
        }
        let password =
            Password { generation: invitation.generation, hash: app.local.hasher.hash(&order.password).await? };
        accounts.spend(id, &accepted_mark(&password.generation)).await?;
        accounts.write(id, PASSWORD, &password).await
    };
    caller.act.signing_in(Some(id), Method::Invitation).end(&app, accepted.await).await?;
    Ok(reply::json(StatusCode::OK, &AcceptedInvitation { user: id.to_string(), name }))
}

/// Returns the user's id and name and the invitation for `text`, if it can still be accepted.
fn valid(accounts: &Accounts, text: &str, now: Timestamp) -> Result<Option<(PersonId, String, Invitation)>, Failure> {
    let id = text.strip_prefix(PREFIX).and_then(|rest| rest.get(..rest.len().checked_sub(SECRET_CHARS)?)?.parse().ok());
    let directory = accounts.directory();
    let person = id.and_then(|id| directory.person(&id)).filter(|person| person.is_active());
    let Some((id, name)) = person.and_then(|person| Some((person.id, local_name(person)?))) else { return Ok(None) };
    let invitation = accounts.read::<Invitation>(id, INVITATION)?.filter(|invitation| {
        let marks = [reset_mark(&invitation.generation), accepted_mark(&invitation.generation)];
        is_same(&invitation.hash, &hash(text))
            && now.millis() < invitation.expires_ms
            && !marks.iter().any(|mark| accounts.is_spent(id, mark))
    });
    Ok(invitation.map(|invitation| (id, name, invitation)))
}

fn accepted_mark(generation: &str) -> String {
    format!("invitation:{generation}")
}

fn hash(invitation: &str) -> String {
    Hash::of("vigil invitation v1", invitation.as_bytes()).to_hex()
}

fn invalid() -> Failure {
    let message = "the invitation is mistyped, used, replaced or expired, or has not reached this node yet";
    refusal(
        FailureKind::Unauthenticated,
        "wrong_invitation",
        message,
        "an administrator makes a new one with `vigil user reset NAME`",
    )
}
