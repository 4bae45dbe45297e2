//! `/v1/users`, `/v1/me`: user administration.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use schemars::JsonSchema;
use serde::Serialize;
use vigil_accounts::{Edit, Grant, Person, PersonId, Profile};
use vigil_backend::{AccountReport, FailureKind, GrantStatus, ProfileRequest, RoleRequest, UserRequest, UserStatus};

use super::grant::grant;
use super::{groups, session_of};
use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::need::Need;
use crate::auth::{access, session};
use crate::http::failure::{Failure, refusal};
use crate::http::params::Params;
use crate::http::routes::Routes;
use crate::http::{json_body, reply};
use crate::routes::documents::mentions::{self, Mention};
use crate::routes::paging;
use crate::schemas::common::user_parameter;
use crate::schemas::json_text;

pub(super) fn routes(api: &mut Routes) {
    api.get("/v1/me", Need::Person, me, |op| {
        op.id("me").summary("Get the signed-in user with their groups and roles");
        op.response(200).json::<Me>().about("The user and the session");
        op.errors(&[401, 403]);
    });
    api.get("/v1/users", Need::Administer, list, |op| {
        op.id("users").summary("List users");
        op.response(200).json::<Users>().about("The users");
    });
    api.post("/v1/users", Need::Administer, create, |op| {
        op.id("createUser").summary("Create a local account, which is usable after an invitation");
        op.body().json::<UserRequest>().example(json_text!({
            "name": "ben", "email": "ben@x.example", "role": "reader", "filter": "team:=blue"
        }));
        op.response(200).json::<UserStatus>().about("The user");
        op.errors(&[400, 404, 409]);
    });
    api.get("/v1/users/{user}", Need::Administer, show, |op| {
        op.id("user").summary("Get all stored data about a user, without secrets");
        op.with(user_parameter);
        op.response(200).json::<AccountReport>().about("The account");
        op.errors(&[404, 409]);
    });
    api.delete("/v1/users/{user}", Need::Administer, erase, |op| {
        op.id("eraseUser").summary("Erase a user's personal data on every node");
        op.with(user_parameter);
        op.response(200).json::<ErasedUser>().about("The erasure requests, as listed by /v1/privacy/erasures");
        op.errors(&[404, 409]);
    });
    api.post("/v1/users/{user}/disable", Need::Administer, disable, |op| {
        op.id("disableUser").summary("Disable a user and end their sessions");
        op.with(user_parameter);
        op.response(200).json::<UserStatus>().about("The user");
        op.errors(&[404, 409]);
    });
    api.post("/v1/users/{user}/enable", Need::Administer, enable, |op| {
        op.id("enableUser").summary("Enable a disabled user");
        op.with(user_parameter);
        op.response(200).json::<UserStatus>().about("The user");
        op.errors(&[404, 409]);
    });
    api.post("/v1/users/{user}/logout", Need::Administer, logout, |op| {
        op.id("endSessions").summary("End all sessions of a user");
        op.with(user_parameter);
        op.response(200).json::<UserStatus>().about("The user");
        op.errors(&[404, 409]);
    });
    api.post("/v1/users/{user}/role", Need::Administer, role, |op| {
        op.id("setUserRole").summary("Set a user's own role");
        op.with(user_parameter);
        op.body().json::<RoleRequest>().example(json_text!({ "role": "operator" }));
        op.response(200).json::<UserStatus>().about("The user");
        op.errors(&[400, 404, 409]);
    });
    api.post("/v1/users/{user}/profile", Need::Administer, profile, |op| {
        op.id("setUserProfile");
        op.summary("Update the names or e-mail address of a local account; omitted fields are unchanged");
        op.with(user_parameter);
        op.body().json::<ProfileRequest>().example(json_text!({ "full_name": "Ben Example" }));
        op.response(200).json::<UserStatus>().about("The user");
        op.errors(&[400, 404, 409]);
    });
}

type Answer = Result<Response, Failure>;

/// The signed-in user and their session.
#[derive(Serialize, JsonSchema)]
struct Me {
    user: UserStatus,
    /// The user's groups, including those from the identity provider.
    groups: Vec<String>,
    /// The user's own role and those of the groups.
    grants: Vec<GrantStatus>,
    /// Whether those allow reading rules, schedules and other shared documents.
    reads_documents: bool,
    /// How the user signed in.
    method: &'static str,
    /// Expiry time unless the session is renewed, RFC 3339.
    #[schemars(extend("format" = "date-time"))]
    expires: String,
    /// Absolute expiry time, RFC 3339.
    #[schemars(extend("format" = "date-time"))]
    ends: String,
}

/// `GET /v1/me`
async fn me(State(app): State<Arc<App>>, request: Request) -> Answer {
    let accounts = app.accounts()?;
    let session = session_of(&request);
    let now = app.backend.now();
    let person = accounts.find(&session.person.to_string())?;
    let directory = accounts.directory();
    let groups = directory.groups_of(&person, &session.groups);
    let grants = directory.grants(&person, &session.groups);
    let me = Me {
        reads_documents: !session::access_for(&*app.backend, access::of(&request), Need::Read).is_scoped(),
        user: UserStatus::of(&person, &directory, now),
        groups: groups.iter().map(|group| group.settings.name.clone()).collect(),
        grants: grants.iter().map(|grant| GrantStatus::of(grant, now)).collect(),
        method: session.method.name(),
        expires: session.expires.to_string(),
        ends: session.ends.to_string(),
    };
    Ok(reply::json(StatusCode::OK, &me))
}

/// Response of `GET /v1/users`.
#[derive(Serialize, JsonSchema)]
struct Users {
    users: Vec<UserStatus>,
}

/// `GET /v1/users`
async fn list(State(app): State<Arc<App>>, request: Request) -> Answer {
    Params::of_uri(request.uri()).finish(&[])?;
    let directory = app.accounts()?.directory();
    let now = app.backend.now();
    let mut people: Vec<_> = directory.people().collect();
    people.sort_by_key(|person| person.created);
    let users: Vec<_> = people.into_iter().map(|person| UserStatus::of(person, &directory, now)).collect();
    Ok(reply::json(StatusCode::OK, &Users { users }))
}

/// `GET /v1/users/{user}`
async fn show(State(app): State<Arc<App>>, Path(user): Path<String>) -> Answer {
    let accounts = app.accounts()?;
    Ok(reply::json(StatusCode::OK, &accounts.report(&accounts.find(&user)?)))
}

/// `POST /v1/users`
async fn create(State(app): State<Arc<App>>, request: Request) -> Answer {
    let act = AuditedAction::of("user.create", &request);
    let accounts = app.accounts()?;
    let UserRequest { name, full_name, email, role, classes, filter, groups } = json_body::read(&app, request).await?;
    let grant = grant(&app, role.as_deref(), classes, filter, None).await?;
    let directory = accounts.directory();
    let ids = groups.iter().map(|name| Ok(groups::find(&directory, name)?.id)).collect::<Result<Vec<_>, Failure>>()?;
    let act = with_grant(act, grant.as_ref()).with("group.name", groups.join(","));
    let made = accounts.create(Profile { name, full_name, email, external: None }, grant, &ids).await;
    let act = if let Ok(id) = &made { act.about(*id) } else { act };
    Ok(reply::json(StatusCode::OK, &accounts.status(act.end(&app, made).await?)))
}

/// `POST /v1/users/{user}/disable`
async fn disable(State(app): State<Arc<App>>, Path(user): Path<String>, request: Request) -> Answer {
    // The sessions end permanently: enabling the user does not restore them.
    edit(&app, AuditedAction::of("user.disable", &request), &user, |id| {
        vec![Edit::Disabled(id, true), Edit::EndSessions(id)]
    })
    .await
}

/// `POST /v1/users/{user}/enable`
async fn enable(State(app): State<Arc<App>>, Path(user): Path<String>, request: Request) -> Answer {
    // Also end any sessions started by a node that had not yet learned that the user was disabled.
    let was_disabled = app.accounts()?.find(&user)?.disabled;
    let edits =
        |id| [Edit::Disabled(id, false)].into_iter().chain(was_disabled.then_some(Edit::EndSessions(id))).collect();
    edit(&app, AuditedAction::of("user.enable", &request), &user, edits).await
}

/// `POST /v1/users/{user}/logout`
async fn logout(State(app): State<Arc<App>>, Path(user): Path<String>, request: Request) -> Answer {
    edit(&app, AuditedAction::of("user.end_sessions", &request), &user, |id| vec![Edit::EndSessions(id)]).await
}

/// `POST /v1/users/{user}/role`
async fn role(State(app): State<Arc<App>>, Path(user): Path<String>, request: Request) -> Answer {
    let act = AuditedAction::of("user.role", &request);
    let RoleRequest { role, classes, filter } = json_body::read(&app, request).await?;
    let grant = grant(&app, Some(&role), classes, filter, None).await?;
    edit(&app, with_grant(act, grant.as_ref()), &user, |id| vec![Edit::Role(id, grant.clone())]).await
}

/// Applies these edits to every account of a person and responds with the person's status.
pub(super) async fn edit(app: &App, act: AuditedAction, user: &str, edits: impl Fn(PersonId) -> Vec<Edit>) -> Answer {
    let accounts = app.accounts()?;
    let person = accounts.find(user)?;
    let gives_rights =
        edits(person.id).iter().any(|edit| matches!(edit, Edit::Role(_, Some(_)) | Edit::Member(_, _, true)));
    let editing = accounts.edit(|directory| Ok(directory.duplicates(&person).into_iter().flat_map(edits).collect()));
    let (done, mut warnings) = paging::with_warnings(app, editing).await;
    act.about(person.id).end(app, done).await?;
    warnings.extend(chosen_name_warning(&person, user).filter(|_| gives_rights));
    Ok(warned(accounts.status(person.id), &warnings))
}

fn warned(user: UserStatus, warnings: &[String]) -> Response {
    let warning = (!warnings.is_empty()).then(|| warnings.join("; "));
    reply::json(StatusCode::OK, &UserStatus { warning, ..user })
}

/// Returns a warning if a user was found by a name or an address that they may have chosen themselves.
fn chosen_name_warning(person: &Person, named: &str) -> Option<String> {
    let external = person.profile.as_ref()?.external.as_ref()?;
    let issuer = external.provider.strip_prefix("oidc:")?;
    if named.parse::<PersonId>().is_ok() {
        return None;
    }
    Some(format!(
        "users may be able to choose their name and address at {issuer}. Check there that the subject `{}` is the \
         person whom you mean, and take the rights back if not. Their id here is {}",
        external.subject, person.id
    ))
}

/// `POST /v1/users/{user}/profile`
async fn profile(State(app): State<Arc<App>>, Path(user): Path<String>, request: Request) -> Answer {
    let act = AuditedAction::of("user.profile", &request);
    let accounts = app.accounts()?;
    let wanted: ProfileRequest = json_body::read(&app, request).await?;
    let person = accounts.find(&user)?;
    let Some(old) = person.profile.filter(|profile| profile.external.is_none()) else {
        let hint = "the profile of a company account comes from its provider at each sign-in";
        return Err(refusal(FailureKind::Conflict, "not_local", "this is not a local account", hint));
    };
    let profile = Profile {
        name: wanted.name.unwrap_or(old.name),
        full_name: wanted.full_name.unwrap_or(old.full_name),
        email: wanted.email.unwrap_or(old.email),
        external: None,
    };
    let (done, warnings) = paging::with_warnings(&app, accounts.set_profile(person.id, &profile)).await;
    act.about(person.id).end(&app, done).await?;
    Ok(warned(accounts.status(person.id), &warnings))
}

/// Response of `DELETE /v1/users/{user}`.
#[derive(Serialize, JsonSchema)]
struct ErasedUser {
    id: String,
    /// The ids of the erasure requests.
    requests: Vec<String>,
    /// The shared documents that still name the user.
    warnings: Vec<String>,
}

/// `DELETE /v1/users/{user}`
async fn erase(State(app): State<Arc<App>>, Path(user): Path<String>, request: Request) -> Answer {
    let act = AuditedAction::of("user.erase", &request);
    let accounts = app.accounts()?;
    let person = accounts.find(&user)?;
    let (warnings, summaries) = Mention::split(mentions::of_account(&app, &person, Vec::new()).await);
    let erased = accounts.erase(&person, &format!("the account of user {}", person.id)).await;
    let requests = act.about(person.id).end(&app, erased).await?;
    let requests: Vec<String> = requests.iter().map(ToString::to_string).collect();
    mentions::add_to_receipts(&app, &requests, &summaries).await;
    Ok(reply::json(StatusCode::OK, &ErasedUser { id: person.id.to_string(), requests, warnings }))
}

/// Adds the granted role to an audit event.
pub(super) fn with_grant(act: AuditedAction, grant: Option<&Grant>) -> AuditedAction {
    let Some(grant) = grant else { return act.with("grant.role", "none") };
    let classes: Vec<&str> = grant.classes.iter().map(|class| class.name()).collect();
    act.with("grant.role", grant.role.name())
        .with("grant.classes", classes.join(","))
        .with("grant.filter", vigil_query::common::as_written(&grant.filter))
}
