//! Loki's push API: `POST /loki/api/v1/push`. Success is 204; a failure is plain text.
//!
//! There are no per-line results: valid lines are stored, and a 400 names the first invalid one, after which no client
//! resends the push. If the node accepted some lines and refused the rest, the response is that of the refusal and the
//! client resends all of them, since duplicates are better than loss.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use vigil_ingest::limits::{WHOLE_BATCH_BYTES_MAX, WHOLE_BODY_BYTES_MAX};
use vigil_ingest::protocols::loki;
use vigil_ingest::{Asked, InputKind};
use vigil_model::limits::FIELD_NAME_BYTES_MAX;

use super::intake::{Intake, media_type};
use super::options::{field_parameters, source_parameter};
use super::{admit, encoding_header};
use crate::app::App;
use crate::auth::need::Need;
use crate::http::decompress::{Encoding, unsnap};
use crate::http::failure::Failure;
use crate::http::routes::Routes;
use crate::schemas::common::plain_error;
use crate::schemas::json_text;

pub(super) const PUSH: &str = "/loki/api/v1/push";
/// The header that names a tenant, and the field that stores it.
const TENANT: (&str, &str) = ("x-scope-orgid", "tenant");

pub(super) fn routes(api: &mut Routes) {
    api.post(PUSH, Need::Write, push, |op| {
        op.id("lokiPush").summary("Loki: push log streams");
        op.details(
            "Also served at /api/prom/push and /insert/loki/api/v1/push. A body that is not application/json is read \
             as a snappy-compressed protobuf PushRequest.",
        );
        op.header("X-Scope-OrgID").max_length(512).about("Stored as the field `tenant`");
        op.with(encoding_header).with(field_parameters).with(source_parameter);
        op.required_body()
            .any_json()
            .example(json_text!({
                "streams": [{
                    "stream": { "app": "shop" }, "values": [["1769860800000000000", "a line", { "trace_id": "a1" }]]
                }]
            }))
            .media("application/x-protobuf");
        op.response(204).about("The valid lines are stored; the others are counted");
        op.response(422).about("The push has no streams; error message in plain text").media("text/plain");
        op.responses(&[400, 413, 429, 503], plain_error);
    });
}

async fn push(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let (parts, body) = request.into_parts();
    let (mut intake, body) = Intake::open(&app, InputKind::Loki, &parts, body, Asked::default()).await?;
    let tenant = parts.headers.get(TENANT.0).and_then(|value| value.to_str().ok());
    if let Some(tenant) = tenant.filter(|tenant| !tenant.is_empty() && tenant.len() <= FIELD_NAME_BYTES_MAX) {
        intake.decoder_config.labels.push((TENANT.1.to_owned(), tenant.to_owned()));
    }
    let (mut batch, read) = match media_type(&parts.headers).as_str() {
        "application/json" => intake.decode(body, loki::json).await?,
        // The body is a snappy block even without a Content-Encoding, though some clients send it uncompressed.
        _ if Encoding::of(&parts.headers)?.is_whole() => intake.decode(body, loki::protobuf).await?,
        _ => {
            let body = unpacked(&mut intake, body)?;
            intake.decode(body, loki::protobuf).await?
        }
    };
    read.map_err(|why| match why {
        loki::Undecodable::NoStreams => Failure::NoStreams(why.to_string()),
        loki::Undecodable::TooLarge => Failure::TooLarge { limit: WHOLE_BATCH_BYTES_MAX },
        why => intake.undecodable(why),
    })?;
    intake.deliver_all(&mut batch).await?;
    Ok(StatusCode::NO_CONTENT.into_response())
}

fn unpacked(intake: &mut Intake, body: Vec<u8>) -> Result<Vec<u8>, Failure> {
    match unsnap(&body, WHOLE_BODY_BYTES_MAX) {
        Ok(unpacked) => {
            // Release the compressed bytes and their reservation first: both together may exceed the memory for all
            // bodies.
            drop(body);
            intake.room = None;
            admit(&intake.app, &mut intake.room, unpacked.len())?;
            Ok(unpacked)
        }
        Err(Failure::TooLarge { .. }) if !body.starts_with(b"\n") => {
            Err(Failure::TooLarge { limit: WHOLE_BODY_BYTES_MAX })
        }
        Err(_) => Ok(body),
    }
}
