//! `/v1/groups`: groups, their roles and their members.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::{Method, StatusCode};
use axum::response::Response;
use schemars::JsonSchema;
use serde::Serialize;
use vigil_accounts::{Directory, Edit, Group, GroupId, GroupSettings};
use vigil_backend::{Credentials, FailureKind, GrantStatus, GroupRequest, GroupStatus, UserStatus};
use vigil_crdt::limits::NAME_BYTES_MAX;
use vigil_model::Timestamp;
use vigil_signin::random;

use super::grant::grant;
use super::users;
use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::need::Need;
use crate::http::failure::{Failure, refusal};
use crate::http::params::Params;
use crate::http::routes::Routes;
use crate::http::{json_body, reply};
use crate::schemas::common::user_parameter;
use crate::schemas::json_text;

/// Maximum number of provider groups mapped to one group, and maximum length of their names.
const EXTERNAL_MAX: usize = 32;
const EXTERNAL_BYTES_MAX: usize = 512;

pub(super) fn routes(api: &mut Routes) {
    api.get("/v1/groups", Need::Administer, list, |op| {
        op.id("groups").summary("List groups");
        op.response(200).json::<Groups>().about("The groups");
    });
    api.put("/v1/groups/{group}", Need::Administer, set, |op| {
        op.id("setGroup").summary("Create a group, or replace everything except its members");
        op.path("group").about("Group name or id");
        op.body()
            .json::<GroupRequest>()
            .example(json_text!({ "role": "reader", "filter": "team:=blue", "external": ["team-blue"] }));
        op.response(200).json::<GroupStatus>().about("The group");
        op.errors(&[400, 409]);
    });
    api.delete("/v1/groups/{group}", Need::Administer, delete, |op| {
        op.id("deleteGroup").summary("Delete a group");
        op.path("group").about("Group name or id");
        op.response(200).json::<GroupStatus>().about("The deleted group");
        op.errors(&[404, 409]);
    });
    api.put("/v1/groups/{group}/members/{user}", Need::Administer, member, |op| {
        op.id("addMember").summary("Add a user to a group");
        op.path("group").about("Group name or id");
        op.with(user_parameter);
        op.response(200).json::<UserStatus>().about("The user");
        op.errors(&[404, 409]);
    });
    api.delete("/v1/groups/{group}/members/{user}", Need::Administer, member, |op| {
        op.id("removeMember").summary("Remove a user from a group");
        op.path("group").about("Group name or id");
        op.with(user_parameter);
        op.response(200).json::<UserStatus>().about("The user");
        op.errors(&[404, 409]);
    });
}

type Answer = Result<Response, Failure>;

/// Looks up a group by name or id. Nodes that were partitioned may have given one name to several groups.
fn lookup<'a>(directory: &'a Directory, text: &str) -> Result<Option<&'a Group>, Failure> {
    let mut found = directory.groups().filter(|group| group.settings.name == text || group.id.to_string() == text);
    match (found.next(), found.next()) {
        (group, None) => Ok(group),
        _ => Err(refusal(
            FailureKind::Conflict,
            "ambiguous",
            "several groups have this name",
            "name one by its id: vigil group list",
        )),
    }
}

pub(super) fn find<'a>(directory: &'a Directory, text: &str) -> Result<&'a Group, Failure> {
    lookup(directory, text)?.ok_or_else(|| {
        refusal(FailureKind::NotFound, "unknown_group", "there is no such group", "see: vigil group list")
    })
}

fn status(group: &Group, directory: &Directory, now: Timestamp) -> GroupStatus {
    let members = directory.people().filter(|person| person.groups.contains(&group.id) && !person.erased);
    GroupStatus {
        id: group.id.to_string(),
        name: group.settings.name.clone(),
        grant: group.settings.grant.as_ref().map(|grant| GrantStatus::of(grant, now)),
        external: group.settings.external.clone(),
        members: members.map(|person| person.id.to_string()).collect(),
    }
}

/// Response of `GET /v1/groups`.
#[derive(Serialize, JsonSchema)]
struct Groups {
    groups: Vec<GroupStatus>,
}

/// `GET /v1/groups`
async fn list(State(app): State<Arc<App>>, request: Request) -> Answer {
    Params::of_uri(request.uri()).finish(&[])?;
    let directory = app.accounts()?.directory();
    let mut groups: Vec<_> = directory.groups().map(|group| status(group, &directory, app.backend.now())).collect();
    groups.sort_by(|one, other| one.name.cmp(&other.name));
    Ok(reply::json(StatusCode::OK, &Groups { groups }))
}

/// `PUT /v1/groups/{group}`
async fn set(State(app): State<Arc<App>>, Path(name): Path<String>, request: Request) -> Answer {
    let act = AuditedAction::of("group.set", &request);
    let accounts = app.accounts()?;
    let GroupRequest { role, classes, filter, external } = json_body::read(&app, request).await?;
    Credentials::of(&*app.backend).refuse(&name)?;
    check(&name, &external)?;
    let replaced = lookup(&accounts.directory(), &name)?.and_then(|group| group.settings.grant.clone());
    let grant = grant(&app, role.as_deref(), classes, filter, replaced).await?;
    let act =
        users::with_grant(act, grant.as_ref()).with("group.name", &name).with("group.external", external.join("; "));
    let new = GroupId(random()?);
    let done = accounts.edit(|directory| {
        let known = lookup(directory, &name)?;
        let (id, name) = known.map_or((new, name.clone()), |group| (group.id, group.settings.name.clone()));
        Ok(vec![Edit::Group(id, Some(GroupSettings { name, grant, external }))])
    });
    act.end(&app, done.await).await?;
    let directory = accounts.directory();
    Ok(reply::json(StatusCode::OK, &status(find(&directory, &name)?, &directory, app.backend.now())))
}

fn check(name: &str, external: &[String]) -> Result<(), Failure> {
    let fits = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_' | b'.');
    if !(1..=NAME_BYTES_MAX).contains(&name.len()) || !name.bytes().all(fits) {
        return Err(refusal(
            FailureKind::Invalid,
            "bad_name",
            "this is not a valid name of a group",
            "1 to 63 ASCII letters, digits, `-`, `_` or `.`",
        ));
    }
    let is_name = |name: &String| (1..=EXTERNAL_BYTES_MAX).contains(&name.len()) && !name.contains(char::is_control);
    if external.len() > EXTERNAL_MAX || !external.iter().all(is_name) {
        let hint = format!("at most {EXTERNAL_MAX} names of 1 to {EXTERNAL_BYTES_MAX} bytes");
        return Err(refusal(FailureKind::Invalid, "bad_external", "invalid provider group names", &hint));
    }
    Ok(())
}

/// `DELETE /v1/groups/{group}`
async fn delete(State(app): State<Arc<App>>, Path(name): Path<String>, request: Request) -> Answer {
    let act = AuditedAction::of("group.delete", &request);
    let accounts = app.accounts()?;
    let directory = accounts.directory();
    let group = find(&directory, &name)?;
    let done = accounts.edit(|_| Ok(vec![Edit::Group(group.id, None)])).await;
    act.with("group.name", &group.settings.name).end(&app, done).await?;
    Ok(reply::json(StatusCode::OK, &status(group, &directory, app.backend.now())))
}

/// `PUT` and `DELETE /v1/groups/{group}/members/{user}`
async fn member(State(app): State<Arc<App>>, Path((name, user)): Path<(String, String)>, request: Request) -> Answer {
    let directory = app.accounts()?.directory();
    let is_member = request.method() == Method::PUT;
    let group = find(&directory, &name)?;
    let act = AuditedAction::of(if is_member { "group.add" } else { "group.remove" }, &request);
    let act = act.with("group.name", &group.settings.name);
    users::edit(&app, act, &user, |id| vec![Edit::Member(group.id, id, is_member)]).await
}
