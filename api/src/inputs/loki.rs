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

use super::admit;
use super::intake::{Intake, media_type};
use crate::app::App;
use crate::auth::need::Need;
use crate::http::decompress::{Encoding, unsnap};
use crate::http::failure::Failure;
use crate::http::methods::post;
use crate::router::Route;

pub(super) const PUSH: &str = "/loki/api/v1/push";
/// The header that names a tenant, and the field that stores it.
const TENANT: (&str, &str) = ("x-scope-orgid", "tenant");

pub(super) fn routes() -> Vec<Route> {
    vec![(PUSH, &[("post", Need::Write)], post(push))]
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
