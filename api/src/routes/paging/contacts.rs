//! `/v1/oncall/contacts`: how users are reached. Users manage their own contacts, and operators those of everybody.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use vigil_accounts::{CONTACTS_TOPIC, PersonId};
use vigil_backend::{Access, ContactList, ContactMethod, Contacts, FailureKind};
use vigil_signin::rate_limits::{Limiter, Rate, RateKey};

use super::paging;
use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::access;
use crate::auth::need::Need;
use crate::http::failure::{Failure, refusal};
use crate::http::params::Params;
use crate::http::routes::Routes;
use crate::http::{json_body, reply};
use crate::routes::alerts::receivers::Deliveries;
use crate::schemas::{Operation, json_text};

pub(super) fn routes(api: &mut Routes) {
    api.get("/v1/oncall/contacts", Need::Read, list, |op| {
        op.id("listContacts").summary("List how users are reached, without addresses");
        op.response(200).json::<ContactList>().about("All users for an operator; otherwise the caller").example(
            json_text!({
                "people": [{ "id": "dcgxa3ylmvzxiylcnrsw4zlsme", "name": "ana", "methods": ["sms"], "quiet": false }],
                "providers": ["email", "sms"]
            }),
        );
        op.errors(&[400, 503]);
    });
    api.get("/v1/oncall/contacts/{user}", Need::Read, show, |op| {
        op.id("contacts").summary("Show a user's contacts");
        op.with(user_parameter);
        op.response(200)
            .json_as_in_requests::<Contacts>()
            .about("The contacts")
            .example(json_text!({ "methods": [{ "via": "sms", "address": "+15550123" }] }));
        op.errors(&[400, 404, 503]);
    });
    api.put("/v1/oncall/contacts/{user}", Need::Read, save, |op| {
        op.id("saveContacts").summary("Replace a user's contacts");
        op.with(user_parameter);
        op.required_body()
            .json::<Contacts>()
            .example(json_text!({ "methods": [{ "via": "sms", "address": "+15550123" }] }));
        op.response(200)
            .json_as_in_requests::<Contacts>()
            .about("The saved contacts")
            .example(json_text!({ "methods": [{ "via": "sms", "address": "+15550123" }] }));
        op.errors(&[400, 404, 503]);
    });
    api.post("/v1/oncall/contacts/{user}/test", Need::Read, test, |op| {
        op.id("testContacts").summary("Send a test message to a user");
        op.with(user_parameter);
        op.query("via").about("Use only this contact method");
        op.response(200)
            .json::<Deliveries>()
            .about("The outcome for each method")
            .example(json_text!({ "deliveries": [{ "channel": "sms", "error": null }] }));
        op.errors(&[400, 404, 503]);
    });
}

fn user_parameter(op: &mut Operation) {
    op.path("user").about("`me`, or a login name, e-mail address or id. Other users require the operator role");
}

/// Rate limits for each user. A save stays in the control log forever, and a test message may cost money.
pub(crate) struct ContactLimits {
    saves: Limiter,
    tests: Limiter,
}

impl Default for ContactLimits {
    fn default() -> ContactLimits {
        let per_second = 1.0 / 600.0;
        ContactLimits {
            saves: Limiter::new(Rate { per_second, burst: 100.0 }),
            tests: Limiter::new(Rate { per_second, burst: 10.0 }),
        }
    }
}

/// `GET /v1/oncall/contacts`
async fn list(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    Params::of_uri(request.uri()).finish(&[])?;
    let caller = access::of(&request).clone();
    let users = if manages_everybody(&app, &caller) {
        app.accounts()?.directory().people().map(|person| person.id).collect()
    } else {
        own_account(&app, &caller).into_iter().collect()
    };
    Ok(reply::json(StatusCode::OK, &paging(&app)?.people(users).await?))
}

/// `GET /v1/oncall/contacts/{user}`
async fn show(State(app): State<Arc<App>>, Path(user): Path<String>, request: Request) -> Result<Response, Failure> {
    Params::of_uri(request.uri()).finish(&[])?;
    let user = permitted(&app, access::of(&request), &user)?;
    Ok(reply::json(StatusCode::OK, &stored(&app, user)?))
}

/// `PUT /v1/oncall/contacts/{user}`
async fn save(State(app): State<Arc<App>>, Path(user): Path<String>, request: Request) -> Result<Response, Failure> {
    let act = AuditedAction::of("contacts.save", &request).without_message();
    let caller = access::of(&request).clone();
    let user = match permitted(&app, &caller, &user) {
        Ok(user) => user,
        Err(failure) => return act.end(&app, Err(failure)).await,
    };
    let contacts: Contacts = json_body::read(&app, request).await?;
    let saved = store(&app, &caller, user, &contacts).await;
    act.about(user).end(&app, saved).await?;
    Ok(reply::json(StatusCode::OK, &contacts))
}

async fn store(app: &App, caller: &Access, user: PersonId, contacts: &Contacts) -> Result<(), Failure> {
    let accounts = app.accounts()?;
    let paging = paging(app)?;
    // Unreadable contacts can be replaced. A method that stays is not checked again: its provider may be on another node.
    let before = stored(app, user).unwrap_or_default().methods;
    let changed: Vec<ContactMethod> = contacts.methods.iter().filter(|it| !before.contains(it)).cloned().collect();
    paging.check_contacts(contacts.clone(), changed.clone()).await?;
    let providers = paging.people(Vec::new()).await?.providers;
    if !manages_everybody(app, caller) && changed.iter().any(|method| !providers.contains(&method.via)) {
        let message = "only an operator can set a method that uses a receiver with recipients of its own";
        return Err(refusal(FailureKind::Forbidden, "role_needed", message, "nothing was saved"));
    }
    take(app, &accounts.contact_limits.saves, user)?;
    accounts.write(user, CONTACTS_TOPIC, contacts).await
}

/// `POST /v1/oncall/contacts/{user}/test`
async fn test(State(app): State<Arc<App>>, Path(user): Path<String>, request: Request) -> Result<Response, Failure> {
    let mut params = Params::of_uri(request.uri());
    let via = params.take("via")?;
    params.finish(&["via"])?;
    let user = permitted(&app, access::of(&request), &user)?;
    let act = AuditedAction::of("contacts.test", &request).about(user);
    take(&app, &app.accounts()?.contact_limits.tests, user)?;
    let sent = paging(&app)?.test_contacts(user, via).await.map_err(Failure::Cluster);
    Ok(reply::json(StatusCode::OK, &Deliveries { deliveries: act.end(&app, sent).await? }))
}

fn take(app: &App, limiter: &Limiter, user: PersonId) -> Result<(), Failure> {
    let taken = limiter.take(RateKey::person(user), app.options.clock.now());
    taken.map_err(|wait| Failure::RateLimited { who: "this user", wait })
}

fn stored(app: &App, user: PersonId) -> Result<Contacts, Failure> {
    Ok(app.accounts()?.read(user, CONTACTS_TOPIC)?.unwrap_or_default())
}

fn manages_everybody(app: &App, caller: &Access) -> bool {
    let caller = crate::auth::session::access_for(&*app.backend, caller, Need::Operate);
    Need::Operate.admits(&caller) && !caller.is_limited()
}

/// Returns the account under which the caller is paged: the oldest, if their identity has several.
fn own_account(app: &App, caller: &Access) -> Option<PersonId> {
    let directory = app.accounts().ok()?.directory();
    let person = directory.person(&caller.session.as_ref()?.person)?;
    let oldest = person.profile.as_ref()?.external.as_ref().and_then(|external| directory.external(external));
    Some(oldest.unwrap_or(person).id)
}

/// Returns the user that a path names, if the caller may manage their contacts.
fn permitted(app: &App, caller: &Access, user: &str) -> Result<PersonId, Failure> {
    let own = own_account(app, caller);
    if user == "me" {
        let hint = "name a user, or sign in with: vigil login";
        return own.ok_or_else(|| refusal(FailureKind::Forbidden, "no_user", "this request is not from a user", hint));
    }
    let found = app.accounts()?.find(user);
    // Others do not learn whether a name exists.
    if !manages_everybody(app, caller) && !found.as_ref().is_ok_and(|person| Some(person.id) == own) {
        let message = "the contacts of other users require the operator role, without a scope";
        return Err(refusal(FailureKind::Forbidden, "role_needed", message, "use another token or account"));
    }
    let person = found?;
    if person.erased {
        return Err(refusal(FailureKind::NotFound, "unknown_user", "this user is erased", "see: vigil user list"));
    }
    Ok(person.id)
}
