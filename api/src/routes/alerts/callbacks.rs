//! `/v1/callbacks`: requests from notification services. They carry a signature instead of a token.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use vigil_backend::{CallbackRequest, CallbackService};

use super::not_running;
use crate::app::App;
use crate::audit::AuditedAction;
use crate::http::failure::Failure;
use crate::http::json_body;
use crate::limits::CALLBACK_BYTES_MAX;

/// `POST /v1/callbacks/twilio`
pub(super) async fn twilio(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    serve(&app, CallbackService::Twilio, &["x-twilio-signature", "x-signalwire-signature"], request).await
}

/// `POST /v1/callbacks/pagerduty`
pub(super) async fn pagerduty(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    serve(&app, CallbackService::PagerDuty, &["x-pagerduty-signature"], request).await
}

async fn serve(
    app: &App,
    service: CallbackService,
    signature_headers: &[&str],
    request: Request,
) -> Result<Response, Failure> {
    let act = AuditedAction::of("incident.callback", &request);
    let signature = signature_headers.iter().find_map(|name| request.headers().get(*name)?.to_str().ok());
    let signature = signature.unwrap_or_default().to_owned();
    let query = request.uri().query().unwrap_or_default().to_owned();
    let body = json_body::collect(app, request, CALLBACK_BYTES_MAX).await?;
    let alerts = app.backend.alerts().ok_or_else(not_running)?;
    let response = alerts.callback(CallbackRequest { service, query, signature, body }).await?;
    // Only then, so that strangers cannot fill the audit log.
    if response.changed > 0 {
        act.end(app, Ok(())).await?;
    }
    Ok(match response.twiml {
        Some(twiml) => ([(header::CONTENT_TYPE, "text/xml; charset=utf-8")], twiml).into_response(),
        None => StatusCode::NO_CONTENT.into_response(),
    })
}
