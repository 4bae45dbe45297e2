//! `/v1/tokens`: lists, creates and revokes the cluster's access tokens.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use schemars::JsonSchema;
use serde::Serialize;
use vigil_backend::{
    Access, ClusterFailure, FailureKind, RoleName, TOKEN_PREFIX, TokenRequest, TokenState, TokenStatus,
    token_candidates,
};
use vigil_crdt::control::Role;

use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::access;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::routes::Routes;
use crate::http::{json_body, reply};
use crate::schemas::json_text;

pub(super) fn routes(api: &mut Routes) {
    api.get("/v1/tokens", Need::Administer, list, |op| {
        op.id("tokens").summary("List tokens, without secrets");
        op.response(200)
            .json::<Tokens>()
            .about("The tokens with their role, scope, expiry, last use and state")
            .example(json_text!({
                "tokens": [{
                    "id": "0101010101010101", "name": "grafana", "role": "reader", "classes": ["logs"],
                    "filter": "host:web-1", "created": "2026-01-31T12:00:00Z", "expires": "2026-05-01T12:00:00Z",
                    "last_used": null, "limits_writes": false, "state": "good"
                }]
            }));
    });
    api.post("/v1/tokens", Need::Administer, create, |op| {
        op.id("createToken").summary("Create a token");
        op.details(
            "The first token must be an admin token (409 `first_token`); from then on, every request needs \
             credentials. Valid tokens have unique names (409 `name_taken`).\n\n\
             `classes` and `filter` form the token's scope. Events outside it are invisible in rows, query counts, \
             tails and lookups by `_id`. For a scoped token, `stats` figures are 0 except `elapsed_ms`, `_skipped` is \
             always 1, `/v1/status` shows no source samples, and rules are linted as if none were stored. Stored \
             rules and dashboards are inaccessible. An operator's `/v1/status` and `/metrics` still cover all events, \
             as does `as_of`. Admin tokens have no scope, because an admin can create any token.",
        );
        op.body().json::<TokenRequest>().example(json_text!({
            "name": "grafana", "role": "reader", "for_s": 7776000, "classes": ["logs"], "filter": "host:web-1"
        }));
        op.response(200).json::<TokenStatus>().about("The token with its secret, which is returned only once").example(
            json_text!({
                "id": "0101010101010101", "name": "grafana", "role": "reader", "classes": ["logs"],
                "filter": "host:web-1", "created": "2026-01-31T12:00:00Z", "expires": "2026-05-01T12:00:00Z",
                "last_used": null, "limits_writes": false, "state": "good", "secret": "vigil-secret-1"
            }),
        );
        op.errors(&[400, 409]);
    });
    api.delete("/v1/tokens/{token}", Need::Administer, revoke, |op| {
        op.id("revokeToken").summary("Revoke a token permanently on every node");
        op.details(
            "The last valid admin token cannot be revoked (409 `last_admin`), because no one could create another.",
        );
        op.path("token")
            .about("Id, name or secret of the token. A secret may lack its prefix or be embedded in other text");
        op.response(200).json::<TokenStatus>().about("The revoked token").example(json_text!({
            "id": "0101010101010101", "name": "grafana", "role": "reader", "classes": ["logs"],
            "filter": "host:web-1", "created": "2026-01-31T12:00:00Z", "expires": "2026-05-01T12:00:00Z",
            "last_used": null, "limits_writes": false, "state": "revoked"
        }));
        op.errors(&[404, 409]);
    });
}

/// Response of `GET /v1/tokens`.
#[derive(Serialize, JsonSchema)]
struct Tokens {
    tokens: Vec<TokenStatus>,
}

/// `GET /v1/tokens`
async fn list(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    Params::of_uri(request.uri()).finish(&[])?;
    let shown = |token: TokenStatus| TokenStatus { secret: None, ..token };
    let tokens = app.backend.token_store().tokens().into_iter().map(shown).collect();
    Ok(reply::json(StatusCode::OK, &Tokens { tokens }))
}

/// `POST /v1/tokens`
async fn create(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let act = AuditedAction::of("token.create", &request);
    let by = access::of(&request).clone();
    let wanted: TokenRequest = json_body::read(&app, request).await?;
    let act = act.with("token.name", &wanted.name).with("token.role", wanted.role.as_str());
    let act = act.with("token.filter", &wanted.filter);
    let made = match super::misread_paths::check(&app, &wanted.filter).await.and_then(|()| check(&app, &wanted)) {
        Ok(()) => app.backend.token_store().create_token(wanted, by).await.map_err(Failure::Cluster),
        Err(failure) => Err(failure),
    };
    Ok(reply::json(StatusCode::OK, &act.end(&app, made).await?))
}

/// `DELETE /v1/tokens/{token}`
async fn revoke(State(app): State<Arc<App>>, Path(token): Path<String>, request: Request) -> Result<Response, Failure> {
    let named = by_secret(&app, &token);
    let act = AuditedAction::of("token.revoke", &request).with("token.name", named.as_ref().unwrap_or(&token));
    let named = named.and_then(|token| spares_other_admins(&app, access::of(&request), &token).map(|()| token));
    let is_person = access::of(&request).session.is_some();
    let may = match is_person && app.accounts().is_ok_and(|accounts| accounts.has_admin(&accounts.directory())) {
        true => named,
        false => named.and_then(|token| keeps_an_admin(&app.backend.token_store().tokens(), &token).map(|()| token)),
    };
    let revoked = match may {
        Ok(token) => {
            app.backend.token_store().revoke_token(token, access::of(&request).clone()).await.map_err(Failure::Cluster)
        }
        Err(failure) => Err(failure),
    };
    Ok(reply::json(StatusCode::OK, &act.end(&app, revoked).await?))
}

/// Resolves a secret to its token's id, since the secret may be all that is known of a leaked token. It may be pasted
/// without its prefix or with surrounding text such as `Bearer`. Any other input is returned unchanged.
fn by_secret(app: &App, text: &str) -> Result<String, Failure> {
    let text = text.trim();
    let secrets: Vec<String> = token_candidates(text).map(|(_, secret)| secret).collect();
    // Earlier releases allowed token names that look like secrets.
    let is_name = || app.backend.token_store().tokens().iter().any(|token| token.name == text);
    if (secrets.is_empty() && !text.contains(TOKEN_PREFIX)) || is_name() {
        return Ok(text.to_owned());
    }
    if secrets.len() > 1 {
        return Err(Failure::Request("the text contains several secrets; revoke one at a time".to_owned()));
    }
    let id = secrets.first().and_then(|secret| app.backend.token_store().access(secret)?.token);
    id.map(|id| id.to_string()).ok_or_else(|| {
        let message = "invalid token".to_owned();
        let hint =
            "it is incomplete or mistyped, was revoked, has expired, or belongs to another cluster: vigil token list"
                .to_owned();
        ClusterFailure { code: "unknown_token".to_owned(), kind: FailureKind::NotFound, message, hint }.into()
    })
}

fn check(app: &App, wanted: &TokenRequest) -> Result<(), Failure> {
    let order = wanted.read(app.backend.now())?;
    if order.role != Role::Admin && !app.backend.token_store().has_tokens() {
        let message = "the first token must be an admin's: from then on everything needs a token".to_owned();
        let hint = "`vigil token create NAME --role admin`, keep its secret, and then make this one with it".to_owned();
        return Err(refused("first_token", message, hint));
    }
    // The audit log identifies actors by this name.
    let taken = |token: &TokenStatus| token.name == order.name && token.state == TokenState::Good;
    if app.backend.token_store().tokens().iter().any(taken) {
        let message = format!("there is already a valid token called `{}`", order.name);
        return Err(refused("name_taken", message, "choose another name, or revoke it first".to_owned()));
    }
    Ok(())
}

/// Refuses to revoke another admin token on a node that is not serving: the caller may have been revoked elsewhere, and
/// could lock every administrator out for good.
fn spares_other_admins(app: &App, caller: &Access, revoked: &str) -> Result<(), Failure> {
    let Err(why) = app.backend.serving() else { return Ok(()) };
    let own = caller.token.map(|id| id.to_string());
    let tokens = app.backend.token_store().tokens();
    let mut others = tokens.iter().filter(|token| is_valid_admin(token) && own.as_ref() != Some(&token.id));
    match others.any(|token| token.id == revoked || token.name == revoked) {
        true => Err(Failure::NotServing(why)),
        false => Ok(()),
    }
}

fn is_valid_admin(token: &TokenStatus) -> bool {
    token.role == RoleName::Admin && token.state == TokenState::Good
}

/// Refuses to revoke the last valid admin token, without which no new token could be created.
fn keeps_an_admin(tokens: &[TokenStatus], revoked: &str) -> Result<(), Failure> {
    let is_admin = |token: &&TokenStatus| is_valid_admin(token);
    let named = |token: &TokenStatus| token.id == revoked || token.name == revoked;
    let mut admins = tokens.iter().filter(is_admin);
    let any = tokens.iter().filter(is_admin).any(named);
    if !any || admins.any(|token| !named(token)) {
        return Ok(());
    }
    let message = format!("`{revoked}` is the last valid admin token");
    let hint = "make another first: `vigil token create NAME --role admin`".to_owned();
    Err(refused("last_admin", message, hint))
}

fn refused(code: &str, message: String, hint: String) -> Failure {
    ClusterFailure { code: code.to_owned(), kind: FailureKind::Conflict, message, hint }.into()
}
