//! `/v1/callbacks`: requests from notification services. They carry a signature instead of a token.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use vigil_backend::{CallbackRequest, CallbackService};

use super::not_running;
use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::json_body;
use crate::http::routes::Routes;
use crate::limits::CALLBACK_BYTES_MAX;
use crate::schemas::AnyObject;

pub(super) fn routes(api: &mut Routes) {
    api.post("/v1/callbacks/twilio", Need::Nothing, twilio, |op| {
        op.id("twilioCallback").summary("Take a text reply, key press or delivery report from Twilio");
        op.details(
            "`X-Twilio-Signature` must match the `token` of an `sms` or `voice` channel. Otherwise the response is \
             403 `bad_signature`.",
        );
        op.body().media("application/x-www-form-urlencoded").of::<AnyObject>();
        op.response(200)
            .about("TwiML that answers the person")
            .media("text/xml")
            .of::<String>()
            .text_example("<Response><Say>Acknowledged.</Say></Response>");
        op.errors(&[403]);
    });
    api.post("/v1/callbacks/pagerduty", Need::Nothing, pagerduty, |op| {
        op.id("pagerdutyCallback").summary("Take an acknowledgement or resolution from PagerDuty");
        op.details(
            "The body is a version 3 webhook. `X-PagerDuty-Signature` must match the `secret` of a `pagerduty` \
             channel. Otherwise the response is 403 `bad_signature`.",
        );
        op.body().media("*/*").of::<AnyObject>();
        op.response(204).about("The event was applied, or concerns no open incident");
        op.errors(&[403]);
    });
}

/// `POST /v1/callbacks/twilio`
async fn twilio(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    serve(&app, CallbackService::Twilio, &["x-twilio-signature", "x-signalwire-signature"], request).await
}

/// `POST /v1/callbacks/pagerduty`
async fn pagerduty(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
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
