//! `POST /services/collector/raw`: lines, or data in the source's format, with metadata in the query string.

use std::sync::Arc;

use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::request::Parts;
use axum::response::Response;
use vigil_ingest::DecoderConfig;
use vigil_model::limits::FIELD_NAME_BYTES_MAX;

use super::super::stream;
use super::{channel, channel_parameters, ingest_responses, place, refusal, success};
use crate::app::App;
use crate::auth::need::Need;
use crate::http::body;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::routes::Routes;
use crate::limits::REQUEST_BYTES_MAX;
use crate::schemas::{Operation, json_text};

pub(super) fn routes(api: &mut Routes) {
    api.post("/services/collector/raw", Need::Write, raw, |op| describe_raw(op.id("hecRaw")));
    api.post("/services/collector/raw/1.0", Need::Write, raw, |op| describe_raw(op.id("hecRaw1")));
}

fn describe_raw(op: &mut Operation) {
    op.summary("Splunk HEC: ingest raw lines");
    op.with(channel_parameters);
    op.query("host");
    op.query("source");
    op.query("sourcetype");
    op.query("index");
    op.query("time");
    op.required_body().media("text/plain").text_example("disk full\n");
    op.with(ingest_responses);
    op.response(400)
        .any_json()
        .about("The request is invalid. Lines before the failure are stored")
        .example(json_text!({ "text": "Event field is required", "code": 12, "invalid-event-number": 3 }));
}

/// Ingests the lines of a request.
async fn raw(State(app): State<Arc<App>>, request: Request) -> Response {
    let (parts, body) = request.into_parts();
    match taken(&app, &parts, body).await {
        Ok(()) => success(&app, channel(&parts)),
        Err(failure) => refusal(&failure),
    }
}

async fn taken(app: &App, parts: &Parts, body: Body) -> Result<(), Failure> {
    let placed = place(app, parts).and_then(|(decoder_config, place)| Ok((described(decoder_config, parts)?, place)));
    let (decoder_config, _place) = match placed {
        Ok(placed) => placed,
        Err(failure) => {
            body::refuse(&parts.headers, body).await;
            return Err(failure);
        }
    };
    let streamed = stream::Stream { decoder_config, limit: REQUEST_BYTES_MAX, always_retry: false };
    let events = streamed.take(app, &parts.headers, body).await?;
    if events == 0 { Err(Failure::NoEvents) } else { Ok(()) }
}

/// Returns the decoder config with the query's metadata, including the time for lines that have none.
fn described(decoder_config: DecoderConfig, parts: &Parts) -> Result<DecoderConfig, Failure> {
    let mut params = Params::of_uri(&parts.uri);
    let mut named = |name: &str| match params.take(name)?.filter(|value| !value.is_empty()) {
        Some(value) if value.len() > FIELD_NAME_BYTES_MAX => {
            Err(Failure::parameter(name, format!("is longer than {FIELD_NAME_BYTES_MAX} bytes")))
        }
        value => Ok(value),
    };
    let mut labels = decoder_config.labels.clone();
    for (name, field) in [("host", "host.name"), ("source", "source"), ("sourcetype", "sourcetype"), ("index", "index")]
    {
        labels.extend(named(name)?.map(|value| (field.to_owned(), value)));
    }
    let default_time = match named("time")? {
        None => None,
        Some(text) => Some(
            vigil_ingest::protocols::hec::time(&text)
                .ok_or_else(|| Failure::parameter("time", "is not a number of seconds since 1970"))?,
        ),
    };
    Ok(DecoderConfig { labels, default_time, ..decoder_config })
}
