//! `GET /v1/privacy/erasures`: the progress of each erasure request per member.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use schemars::JsonSchema;
use serde::Serialize;
use vigil_backend::ErasureStatus;

use crate::app::App;
use crate::auth::access;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::reply;
use crate::http::routes::Routes;

pub(super) fn routes(api: &mut Routes) {
    api.get("/v1/privacy/erasures", Need::Read, erasures, |op| {
        op.id("erasures").summary("List erasures and their progress per member");
        op.query("request").about("Return only the request whose id has this prefix");
        op.response(200).json::<Erasures>().about("Erasure requests, oldest first");
    });
}

/// The response body.
#[derive(Serialize, JsonSchema)]
struct Erasures {
    erasures: Vec<ErasureStatus>,
}

/// Lists erasure requests, newest last. `request=` selects one.
async fn erasures(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    access::unscoped(access::of(&request))?;
    let mut params = Params::of_uri(request.uri());
    let prefix = params.take("request")?.unwrap_or_default();
    params.finish(&["request"])?;
    let erasures = app.backend.erasure().erasures(&prefix);
    Ok(reply::json(StatusCode::OK, &Erasures { erasures }))
}
