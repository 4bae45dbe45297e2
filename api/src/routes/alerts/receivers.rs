//! `/v1/receivers`: lists receivers, previews routing and sends test notifications.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use schemars::JsonSchema;
use serde::Serialize;
use vigil_backend::{DeliveryStatus, DestinationStatus};

use super::open;
use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::reply;
use crate::http::routes::Routes;
use crate::schemas::json_text;

pub(super) fn routes(api: &mut Routes) {
    api.get("/v1/receivers", Need::Read, list, |op| {
        op.id("receivers").summary("List receivers");
        op.response(200)
            .json::<Receivers>()
            .about("Each receiver's name and channel types")
            .example(json_text!({ "receivers": ["oncall"], "channels": { "oncall": ["slack"] } }));
        op.errors(&[503]);
    });
    api.get("/v1/receivers/test", Need::Read, test, |op| {
        op.id("testRoute").summary("Show how an incident with these labels would be routed, without notifying");
        op.query("label").about("Label, such as `severity=critical`; repeatable");
        op.response(200).json::<Destinations>().about("The routing result").example(json_text!({
            "destinations": [{ "receiver": "oncall", "route": ["severity=~\"high|critical\""], "muted_by": null }]
        }));
        op.errors(&[400, 503]);
    });
    api.post("/v1/receivers/test", Need::Operate, send, |op| {
        op.id("sendTestNotification");
        op.summary("Send a test notification to the channels that these labels are routed to");
        op.query("label").about("Label, such as `severity=critical`; repeatable");
        op.query("receiver").about("Send to this receiver's channels, ignoring routes");
        op.response(200)
            .json::<Deliveries>()
            .about("The result per channel; `error` is null on delivery")
            .example(json_text!({ "deliveries": [{ "channel": "oncall", "error": null }] }));
        op.errors(&[400, 503]);
    });
}

/// Response of `GET /v1/receivers`.
#[derive(Serialize, JsonSchema)]
struct Receivers {
    receivers: Vec<String>,
    /// The kinds of the channels of each.
    channels: BTreeMap<String, Vec<String>>,
}

/// Response of `GET /v1/receivers/test`.
#[derive(Serialize, JsonSchema)]
struct Destinations {
    destinations: Vec<DestinationStatus>,
}

/// Response of `POST /v1/receivers/test`.
#[derive(Serialize, JsonSchema)]
pub(crate) struct Deliveries {
    pub(crate) deliveries: Vec<DeliveryStatus>,
}

/// `GET /v1/receivers`
async fn list(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let alerts = open(&app, &request)?;
    Params::of_uri(request.uri()).finish(&[])?;
    let channels = alerts.receivers().await.map_err(Failure::Cluster)?;
    Ok(reply::json(StatusCode::OK, &Receivers { receivers: channels.keys().cloned().collect(), channels }))
}

/// `GET /v1/receivers/test`
async fn test(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let alerts = open(&app, &request)?;
    let labels = labels(Params::of_uri(request.uri()), &["label"])?;
    let destinations = alerts.route(labels).await.map_err(Failure::Cluster)?;
    Ok(reply::json(StatusCode::OK, &Destinations { destinations }))
}

/// `POST /v1/receivers/test`
async fn send(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let alerts = open(&app, &request)?;
    let mut params = Params::of_uri(request.uri());
    let receiver = params.take("receiver")?;
    let labels = labels(params, &["label", "receiver"])?;
    let act = AuditedAction::of("receiver.test", &request).with("receiver.name", receiver.clone().unwrap_or_default());
    let sent = alerts.send_test(labels, receiver).await.map_err(Failure::Cluster);
    Ok(reply::json(StatusCode::OK, &Deliveries { deliveries: act.end(&app, sent).await? }))
}

pub(crate) fn labels(mut params: Params, known: &'static [&'static str]) -> Result<BTreeMap<String, String>, Failure> {
    let labels = params.take_all("label").iter().map(|text| label(text)).collect::<Result<_, _>>()?;
    params.finish(known)?;
    Ok(labels)
}

/// Parses a label such as `severity=critical`.
pub(crate) fn label(text: &str) -> Result<(String, String), Failure> {
    let pair = text.split_once('=').filter(|(name, _)| !name.trim().is_empty());
    let (name, value) = pair.ok_or_else(|| Failure::parameter("label", format!("`{text}` is not name=value")))?;
    Ok((name.trim().to_owned(), value.to_owned()))
}
