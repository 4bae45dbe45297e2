//! `POST /api/v2/alerts`: receives alerts from a Prometheus that treats this node as an Alertmanager. They become
//! events, and the evidence of incidents.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use vigil_ingest::protocols::alertmanager::alertmanager;
use vigil_ingest::{Asked, InputKind};

use super::intake::Intake;
use crate::app::App;
use crate::http::failure::Failure;
use crate::http::reply;

/// `POST /api/v2/alerts`
pub(crate) async fn alerts(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let (parts, body) = request.into_parts();
    let (intake, body) = Intake::open(&app, InputKind::Alertmanager, &parts, body, Asked::default()).await?;
    let (mut batch, read) = intake.decode(body, alertmanager).await?;
    read.map_err(|why| intake.refused_list(why))?;
    let delivered = intake.deliver(&mut batch).await;
    if let Some((rules, log)) = app.backend.metric_rules().zip(delivered.log) {
        rules.receive_alerts(log, delivered.blocks).await.map_err(Failure::Refused)?;
    }
    intake.conclude(delivered.failure, &batch)?;
    Ok(reply::json(StatusCode::OK, &serde_json::json!({})))
}
