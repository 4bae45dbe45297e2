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
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::{json_body, reply};

/// Response of `GET /v1/tokens`.
#[derive(Serialize, JsonSchema)]
pub(crate) struct Tokens {
    tokens: Vec<TokenStatus>,
}

/// `GET /v1/tokens`
pub(crate) async fn list(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    Params::of_uri(request.uri()).finish(&[])?;
    let shown = |token: TokenStatus| TokenStatus { secret: None, ..token };
    let tokens = app.backend.token_store().tokens().into_iter().map(shown).collect();
    Ok(reply::json(StatusCode::OK, &Tokens { tokens }))
}

/// `POST /v1/tokens`
pub(crate) async fn create(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let act = AuditedAction::of("token.create", &request);
    let by = access::of(&request).clone();
    let wanted: TokenRequest = json_body::read(&app, request).await?;
    let act = act.with("token.name", &wanted.name).with("token.role", wanted.role.as_str());
    let act = act.with("token.filter", &wanted.filter);
    let made = match check(&app, &wanted) {
        Ok(()) => app.backend.token_store().create_token(wanted, by).await.map_err(Failure::Cluster),
        Err(failure) => Err(failure),
    };
    Ok(reply::json(StatusCode::OK, &act.end(&app, made).await?))
}

/// `DELETE /v1/tokens/{token}`
pub(crate) async fn revoke(
    State(app): State<Arc<App>>,
    Path(token): Path<String>,
    request: Request,
) -> Result<Response, Failure> {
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
