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
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::reply;
use crate::http::routes::Routes;
use crate::schemas::json_text;

pub(super) fn routes(api: &mut Routes) {
    api.get("/v1/risks", Need::Read, list, |op| {
        op.id("risks").summary("Rank hosts, users and other entities by the risk of their incidents");
        op.query("limit").integer().min(1).max(10_000).about("Maximum number of results; defaults to 100");
        op.response(200)
            .json::<Risks>()
            .about(
                "Highest risk first. `score` ranges from 0 to 100 and weights the worst incident most. `tactics` \
                 counts the ATT&CK tactics that the rules name",
            )
            .example(json_text!({
                "risks": [{
                    "label": "host", "value": "web1", "score": 29, "tactics": 1, "incidents": 1, "worst": "high",
                    "last": "2026-01-31T12:00:00Z"
                }]
            }));
        op.errors(&[400, 503]);
    });
}

#[derive(Serialize, JsonSchema)]
struct Risks {
    risks: Vec<RiskStatus>,
}

async fn list(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let alerts = open(&app, &request)?;
    let mut params = Params::of_uri(request.uri());
    let limit = params.read("limit")?.unwrap_or(LIMIT);
    params.finish(&["limit"])?;
    check_limit(limit)?;
    let mut risks = alerts.risks().await.map_err(Failure::Cluster)?;
    risks.truncate(limit);
    Ok(reply::json(StatusCode::OK, &Risks { risks }))
}
