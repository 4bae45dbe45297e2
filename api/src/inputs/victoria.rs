//! `POST /insert/jsonline`: the VictoriaLogs ingest API, a stream of one JSON object per line.

use std::sync::Arc;

use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::{HeaderMap, StatusCode};
use axum::response::Response;
use serde_json::json;
use vigil_ingest::{Asked, Batch, Decoder, InputKind, Transforms};
use vigil_model::Class;

use super::intake::{Intake, rejected};
use super::options::{field_parameters, source_parameter};
use super::{delivered, deliverer, options};
use crate::app::App;
use crate::auth::need::Need;
use crate::http::body::{self, BodyReader};
use crate::http::failure::Failure;
use crate::http::reply;
use crate::http::routes::Routes;
use crate::limits::REQUEST_BYTES_MAX;
use crate::schemas::common::plain_error;
use crate::schemas::{AnyObject, json_text};

pub(super) const JSONLINE: &str = "/insert/jsonline";
pub(super) const READY: &str = "/insert/ready";

pub(super) fn routes(api: &mut Routes) {
    api.post(JSONLINE, Need::Write, jsonline, |op| {
        op.id("victoriaJsonline").summary("VictoriaLogs: ingest JSON lines");
        op.details(
            "Also served at /ingest and /api/v1/ingest. Invalid lines are stored as text with `parse_error`. The \
             body may have 1 GiB. Retry on 429 or 503.",
        );
        op.header("Content-Encoding").one_of(&["identity", "gzip", "zstd", "deflate"]);
        op.with(field_parameters).with(source_parameter);
        op.required_body()
            .media("application/stream+json")
            .text_example("{\"_time\":\"2026-01-31T12:00:00Z\",\"_msg\":\"disk full\"}\n");
        op.response(200)
            .json::<AnyObject>()
            .about("Every line is stored; `accepted` is their number")
            .example(json_text!({ "accepted": 2, "rejected": 0, "status": "ok" }));
        op.responses(&[400, 413, 429, 503], plain_error);
    });
    api.get(READY, Need::Nothing, ready, |op| {
        op.id("victoriaReady").summary("VictoriaLogs: check readiness");
        op.response(200).any_json().about("The node accepts events").example(json_text!({ "status": "ok" }));
    });
}

/// Returns the default time and message fields.
fn usual() -> Asked {
    Asked { times: vec!["_time".to_owned()], messages: vec!["_msg".to_owned()], ..Asked::default() }
}

async fn jsonline(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let (parts, body) = request.into_parts();
    let intake = match Intake::prepare(&app, InputKind::Victoria, &parts, usual()) {
        Ok(intake) => intake,
        Err(failure) => {
            body::refuse(&parts.headers, body).await;
            return Err(failure);
        }
    };
    let (batch, end) = stream(&intake, &parts.headers, body).await?;
    end?;
    app.meter.rejected(batch.rejects().count());
    if let Some(failure) = rejected(&batch)
        && !intake.debug
    {
        return Err(failure);
    }
    // Clients look for `rejected`. It is always 0 here, because any rejected event makes the response a failure.
    let answer = json!({ "status": "ok", "accepted": batch.accepted(), "rejected": 0 });
    Ok(reply::json(StatusCode::OK, &answer))
}

/// Submits events while the body is still arriving. Returns what was decoded, and the failure that ended it early, if
/// any.
async fn stream(intake: &Intake, headers: &HeaderMap, body: Body) -> Result<(Batch, Result<(), Failure>), Failure> {
    let app = &intake.app;
    let reader = BodyReader::open(headers, body, REQUEST_BYTES_MAX, app.options.time_limit).await?;
    let mut reader = reader.sniffing();
    let mut decoder = Decoder::of_json_lines(&intake.decoder_config);
    let mut batch = Batch::new(Class::Logs);
    let mut submitter = deliverer(app, Transforms::of(&intake.decoder_config, batch.class()));
    let end = loop {
        match reader.next().await {
            Ok(Some(piece)) => decoder.feed(piece, app.backend.now(), &mut batch),
            Ok(None) => break Ok(()),
            Err(failure) => break Err(failure),
        }
        tokio::task::yield_now().await;
        let full = batch.take_full();
        match intake.debug {
            true => intake.show(&full),
            false => submitter.offer_all(full, &options(batch.class())).await,
        }
        if submitter.failure.is_some() {
            break Ok(());
        }
    };
    if end.is_err() || submitter.failure.is_some() {
        reader.drain().await;
    } else {
        decoder.finish(app.backend.now(), &mut batch);
    }
    match intake.debug {
        true => intake.trial(&mut batch),
        false => submitter.offer_all(batch.take_rest(), &options(batch.class())).await,
    }
    let refused = delivered(submitter).await.failure;
    Ok((batch, end.and(refused.map_or(Ok(()), Err))))
}

async fn ready() -> Response {
    reply::json(StatusCode::OK, &json!({ "status": "ok" }))
}
