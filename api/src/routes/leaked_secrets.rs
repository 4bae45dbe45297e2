//! `GET /v1/audit/secrets`: lists the token secrets that events contain.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use vigil_backend::{LeakedSecrets, leaked_secrets};
use vigil_model::Class;

use crate::app::App;
use crate::auth::access;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::reply;
use crate::http::routes::Routes;

pub(super) fn routes(api: &mut Routes) {
    api.get("/v1/audit/secrets", Need::Administer, list, |op| {
        op.id("leakedSecrets").summary("Find events that contain a token secret");
        op.query("class").about("Class to search; defaults to `audit`");
        op.response(200)
            .json::<LeakedSecrets>()
            .about("One entry per field that contains a secret; the secrets themselves are not returned");
    });
}

/// Lists leaked secrets. `class` defaults to `audit`.
async fn list(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let mut params = Params::of_uri(request.uri());
    let class = params.read::<Class>("class")?.unwrap_or(Class::Audit);
    params.finish(&["class"])?;
    let access = access::of(&request);
    if !access.scope.classes.has(class) {
        return Err(vigil_query::Denied { class, classes: access.scope.classes }.into());
    }
    let permission = access::permission(access, app.backend.now())?;
    Ok(reply::json(StatusCode::OK, &leaked_secrets(&*app.backend, &permission, class).await?))
}
