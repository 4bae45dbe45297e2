//! `GET /v1/risks`: ranks hosts, users and other entities by the severity of their incidents.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use schemars::JsonSchema;
use serde::Serialize;
use vigil_backend::RiskStatus;

use super::{LIMIT, check_limit, open};
use crate::app::App;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::reply;

#[derive(Serialize, JsonSchema)]
pub(crate) struct Risks {
    risks: Vec<RiskStatus>,
}

pub(super) async fn list(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let alerts = open(&app, &request)?;
    let mut params = Params::of_uri(request.uri());
    let limit = params.read("limit")?.unwrap_or(LIMIT);
    params.finish(&["limit"])?;
    check_limit(limit)?;
    let mut risks = alerts.risks().await.map_err(Failure::Cluster)?;
    risks.truncate(limit);
    Ok(reply::json(StatusCode::OK, &Risks { risks }))
}
