//! Splunk's HTTP event collector (HEC): events, raw lines, health, and acknowledgement polling.
//!
//! An event that cannot be parsed is stored as text and the status is 200, because on any other status clients resend
//! or drop the whole batch. The response is sent once the events are committed, so an `ackId` is valid from the start
//! and needs no state.

mod raw;
mod response;

use std::sync::Arc;

use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::request::Parts;
use axum::http::{StatusCode, Uri};
use axum::response::Response;
use serde::Deserialize;
use vigil_backend::{Access, Portion, run_blocking};
use vigil_ingest::limits::{HEC_BODY_BYTES_MAX, WHOLE_BATCH_BYTES_MAX};
use vigil_ingest::protocols::hec::{Events, Fault};
use vigil_ingest::{Batch, DecoderConfig, InputKind, Writer};
use vigil_model::Class;

use crate::http::routes::Routes;
use crate::limits::HEC_ACKS_BYTES_MAX;
use crate::schemas::{Operation, json_text};

pub(crate) use self::response::refusal;
use self::response::{HecResponse, respond};
use super::intake::rejected;
use super::{deliver, whole_body};
use crate::app::App;
use crate::auth::need::Need;
use crate::http::body;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::inputs;

pub(super) fn routes(api: &mut Routes) {
    // Docker's driver probes with OPTIONS and no token, and does not start the container unless that succeeds.
    let ingesting = Routes::of(&[event_routes, raw::routes]);
    api.merge(ingesting.preflight(async || StatusCode::OK));
    api.post("/services/collector/ack", Need::Write, acks, |op| {
        op.id("hecAck").summary("Splunk HEC: query acknowledgements");
        op.with(channel_parameters);
        op.required_body().any_json().example(json_text!({ "acks": [1769860800001] }));
        op.response(200)
            .any_json()
            .about("An issued `ackId` is valid at once, because its events are already on disk")
            .example(json_text!({ "acks": { "1769860800001": true } }));
        op.response(400)
            .any_json()
            .about("Code 6: invalid JSON; 10: no channel")
            .example(json_text!({ "text": "Data channel is missing", "code": 10 }));
    });
    api.get("/services/collector/health", Need::Nothing, health, |op| describe_health(op.id("hecHealth")));
    api.get("/services/collector/health/1.0", Need::Nothing, health, |op| describe_health(op.id("hecHealth1")));
}

fn event_routes(api: &mut Routes) {
    api.post("/services/collector", Need::Write, events, |op| describe_events(op.id("hec")));
    api.post("/services/collector/event", Need::Write, events, |op| describe_events(op.id("hecEvent")));
    api.post("/services/collector/event/1.0", Need::Write, events, |op| describe_events(op.id("hecEvent1")));
}

fn channel_parameters(op: &mut Operation) {
    op.header("X-Splunk-Request-Channel");
    op.query("channel");
}

fn ingest_responses(op: &mut Operation) {
    op.response(200)
        .any_json()
        .about("Code 0: all events are stored. Includes an `ackId` if the request names a channel")
        .example(json_text!({ "text": "Success", "code": 0 }));
    op.response(401)
        .any_json()
        .about(
            "Code 2: no token; 3: unsupported authorization scheme; 4: invalid token. A disabled source (code 1) or \
             a wrong role (code 4) gets 403",
        )
        .example(json_text!({ "text": "Token is required", "code": 2 }));
    op.response(413)
        .any_json()
        .about("Code 27: the body exceeds 64 MiB, or 1 GiB for `raw`")
        .example(json_text!({ "text": "Request entity too large: …", "code": 27 }));
    op.response(503)
        .any_json()
        .about("Code 9: the node is busy or full; see Retry-After")
        .example(json_text!({ "text": "Server is busy: …", "code": 9 }));
}

fn describe_events(op: &mut Operation) {
    op.summary("Splunk HEC: ingest events");
    op.details(
        "Authenticate with `Authorization: Splunk SECRET`. The body is a sequence of JSON objects, with or without \
         separators, or an array; unknown keys are ignored. An invalid event is stored as text with `parse_error`, \
         and the status is 200. After malformed JSON, parsing resumes at the next `{` that starts a line or follows a \
         `}`. A request without a valid event is refused, and `invalid-event-number` (from 0) names the first invalid \
         one.\n\n\
         `time` is Unix seconds, as a number or text, or milliseconds from 10¹² upwards. Other text is parsed as a \
         date, or else stays the field `time`. If it is missing or 0, the event gets its arrival time, or with \
         `?auto_extract_timestamp=true` the timestamp at the start of its text.",
    );
    op.with(channel_parameters);
    op.required_body()
        .any_json()
        .example(json_text!({ "time": 1769860800.5, "host": "web-1", "sourcetype": "app", "event": "disk full" }));
    op.with(ingest_responses);
    op.response(400)
        .any_json()
        .about(
            "Nothing was stored. Code 5: no data; 6: invalid JSON; 10: no channel; 12: `event` is missing; 13: \
             `event` is blank",
        )
        .example(json_text!({ "text": "Event field is required", "code": 12, "invalid-event-number": 3 }));
}

fn describe_health(op: &mut Operation) {
    op.summary("Splunk HEC: check health");
    op.response(200)
        .any_json()
        .about("The node accepts events")
        .example(json_text!({ "text": "HEC is healthy", "code": 17 }));
    op.response(503)
        .any_json()
        .about("The node does not accept events at the moment")
        .example(json_text!({ "text": "HEC is unhealthy, queues are full", "code": 18 }));
}

/// Acquires an ingest slot and returns the decoder config of the socket's source, or else of the source named like the
/// token.
pub(super) fn place(app: &App, parts: &Parts) -> Result<(DecoderConfig, Portion), Failure> {
    let name = parts.extensions.get::<Access>().map(|access| access.name.as_str());
    Ok((inputs::decoder_config(app, InputKind::Hec, Class::Logs, parts, name)?, app.ingest_place()?))
}

/// Returns the channel that a request names in a header or in its query.
pub(super) fn channel(parts: &Parts) -> Option<String> {
    let header = parts.headers.get("x-splunk-request-channel");
    let header = header.map(|value| String::from_utf8_lossy(value.as_bytes()).into_owned());
    header.or_else(|| Params::of_uri(&parts.uri).peek("channel").map(str::to_owned)).filter(|name| !name.is_empty())
}

/// Builds a success response, with an `ackId` if the client named a channel.
pub(super) fn success(app: &App, channel: Option<String>) -> Response {
    respond(&HecResponse::success(channel.map(|_| app.next_hec_receipt())))
}

/// `POST /services/collector/event`
async fn events(State(app): State<Arc<App>>, request: Request) -> Response {
    let (parts, body) = request.into_parts();
    match taken(&app, &parts, body).await {
        Ok(Ok(of_event)) => success(&app, channel(&parts).or(of_event)),
        Ok(Err(fault)) => respond(&HecResponse::fault(&fault)),
        Err(failure) => refusal(&failure),
    }
}

/// Ingests the events of a request. Returns the channel that they name.
async fn taken(app: &Arc<App>, parts: &Parts, body: Body) -> Result<Result<Option<String>, Fault>, Failure> {
    let (decoder_config, _place) = match place(app, parts) {
        Ok(place) => place,
        Err(failure) => {
            body::refuse(&parts.headers, body).await;
            return Err(failure);
        }
    };
    let (bytes, _room) = whole_body(app, &parts.headers, body, HEC_BODY_BYTES_MAX).await?;
    let reading = run_blocking({
        let app = Arc::clone(app);
        let finds_time = Params::of_uri(&parts.uri).peek("auto_extract_timestamp").is_some_and(is_true);
        move || read(&app, decoder_config, &bytes, finds_time)
    });
    let (mut batch, channel, _more_room) = match reading.await?? {
        Ok(read) => read,
        Err(fault) => {
            app.meter.rejected(1);
            return Ok(Err(fault));
        }
    };
    let refused = deliver(app, &mut batch).await.failure;
    match refused.or_else(|| rejected(&batch)) {
        Some(failure) => Err(failure),
        None => Ok(Ok(channel)),
    }
}

/// Parses a flag as Splunk does.
fn is_true(text: &str) -> bool {
    text == "1" || text.eq_ignore_ascii_case("true")
}

type Held = (Batch, Option<String>, Vec<Portion>);

/// Parses all events before submitting any. If none can be parsed, nothing is stored and the client gets the reason.
fn read(
    app: &App,
    decoder_config: DecoderConfig,
    bytes: &[u8],
    finds_time: bool,
) -> Result<Result<Held, Fault>, Failure> {
    let mut writer = Writer::new(decoder_config);
    let mut batch = Batch::new(Class::Logs);
    writer.count_bytes(bytes.len());
    let mut events = Events::new(bytes).finding_time(finds_time);
    let mut room = Vec::new();
    let mut held = bytes.len();
    loop {
        match events.next(&mut writer, app.backend.now(), &mut batch) {
            Ok(None) => return Ok(Ok((batch, events.channel().map(str::to_owned), room))),
            Err(fault) => return Ok(Err(fault)),
            Ok(Some(_)) => {}
        }
        let waiting = batch.waiting_bytes();
        if waiting > WHOLE_BATCH_BYTES_MAX {
            return Err(Failure::TooLarge { limit: WHOLE_BATCH_BYTES_MAX });
        }
        // The body's own memory is already reserved. Reserve more if the events outgrow it.
        if waiting > held {
            room.push(app.keyed_room(waiting)?);
            held = 2 * waiting;
        }
    }
}

#[derive(Deserialize)]
struct AckRequest {
    acks: Vec<u64>,
}

/// `POST /services/collector/ack`
async fn acks(State(app): State<Arc<App>>, request: Request) -> Response {
    let (parts, body) = request.into_parts();
    if channel(&parts).is_none() {
        body::refuse(&parts.headers, body).await;
        return respond(&HecResponse::no_channel());
    }
    match whole_body(&app, &parts.headers, body, HEC_ACKS_BYTES_MAX).await {
        Ok((bytes, _room)) => match serde_json::from_slice::<AckRequest>(&bytes) {
            Ok(polled) => response::acks(polled.acks.into_iter().map(|number| (number, app.is_hec_receipt(number)))),
            Err(error) => refusal(&Failure::Request(error.to_string())),
        },
        Err(failure) => refusal(&failure),
    }
}

/// `GET /services/collector/health`
async fn health(State(app): State<Arc<App>>, _: Uri) -> Response {
    respond(&match app.backend.ready() {
        Ok(()) => HecResponse::healthy(),
        Err(_) => HecResponse::unhealthy(),
    })
}
