//! `/v1/archive`: lists and verifies the objects in cold storage.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use vigil_backend::{ClusterFailure, ColdStorage, FailureKind, TierReport, VerifyObject};

use crate::app::App;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::methods::{get, post};
use crate::http::params::Params;
use crate::http::{json_body, reply};
use crate::router::Route;

pub(crate) fn routes() -> Vec<Route> {
    vec![
        ("/v1/archive", &[("get", Need::Operate)], get(show)),
        ("/v1/archive/verify", &[("post", Need::Operate)], post(verify)),
    ]
}

async fn show(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let mut params = Params::of_uri(request.uri());
    let wanted = params.read::<bool>("objects")?.unwrap_or(false);
    params.finish(&["objects"])?;
    let cold_storage = cold_storage_of(&app)?;
    let list = if wanted { cold_storage.objects() } else { Vec::new() };
    Ok(reply::json(StatusCode::OK, &TierReport { status: cold_storage.status(), list }))
}

async fn verify(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let order: VerifyObject = json_body::read(&app, request).await?;
    let verified = cold_storage_of(&app)?.verify(order.object).await.map_err(Failure::Cluster)?;
    Ok(reply::json(StatusCode::OK, &verified))
}

fn cold_storage_of(app: &App) -> Result<Arc<dyn ColdStorage>, Failure> {
    app.backend.cold_storage().ok_or_else(|| {
        Failure::Cluster(ClusterFailure {
            code: "no_archive".to_owned(),
            kind: FailureKind::NotFound,
            message: "this node has no cold storage".to_owned(),
            hint: "ask another node".to_owned(),
        })
    })
}
