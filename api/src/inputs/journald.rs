//! `POST /upload`: receives journals from `systemd-journal-upload`, possibly as an endless stream.
//!
//! The client saves its position only when it gets a response, and gives up on any status from 300 on. A busy node
//! therefore applies backpressure instead of returning an error. Entries that are resent are stored twice; `__CURSOR`,
//! a field of every entry, identifies the duplicates (`… | uniq by (__CURSOR)`).

use std::sync::Arc;

use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::header;
use axum::http::request::Parts;
use axum::response::{IntoResponse, Response};
use vigil_ingest::{DecoderConfig, Format, InputKind};
use vigil_model::Class;

use super::decoder_config;
use super::stream::Stream;
use crate::app::App;
use crate::auth::need::Need;
use crate::http::body;
use crate::http::failure::Failure;
use crate::http::routes::Routes;
use crate::schemas::Operation;

pub(super) fn routes(api: &mut Routes) {
    api.post("/upload", Need::Write, upload, |op| describe_upload(op.id("journalUpload")));
    api.post("/insert/journald/upload", Need::Write, upload, |op| describe_upload(op.id("journalUploadVictoria")));
}

fn describe_upload(op: &mut Operation) {
    op.summary("systemd-journal-upload: ingest a stream of journal entries in export format");
    op.details("A busy node applies backpressure instead of refusing the request.");
    op.header("Content-Encoding").one_of(&["identity", "gzip", "zstd"]);
    op.required_body().media("application/vnd.fdo.journal").text_example("MESSAGE=disk full\nPRIORITY=3\n\n");
    op.response(200).about("All entries are stored").media("text/plain");
    op.response(400).about("The body could not be read to its end; earlier entries are stored").media("text/plain");
    op.response(408).about("Timed out waiting for data").media("text/plain");
    op.response(503).about("The node does not accept events at the moment").media("text/plain");
}

async fn upload(State(app): State<Arc<App>>, request: Request) -> Response {
    let (parts, body) = request.into_parts();
    let mut response = match taken(&app, &parts, body).await {
        Ok(()) => "OK.\n".into_response(),
        Err(failure) => failure.into_plain(),
    };
    // From systemd 258 on, a client that sees this header compresses its uploads.
    response.headers_mut().insert(header::ACCEPT_ENCODING, header::HeaderValue::from_static("zstd"));
    response
}

async fn taken(app: &App, parts: &Parts, body: Body) -> Result<(), Failure> {
    let placed = decoder_config(app, InputKind::Journald, Class::Logs, parts, None)
        .and_then(|decoder_config| Ok((decoder_config, app.ingest_place()?)));
    let (decoder_config, _place) = match placed {
        Ok(placed) => placed,
        Err(failure) => {
            body::refuse(&parts.headers, body).await;
            return Err(failure);
        }
    };
    // The body is always in the journal format, whatever the source's settings say.
    let decoder_config = DecoderConfig { format: Format::Journal, ..decoder_config };
    let stream = Stream { decoder_config, limit: usize::MAX, always_retry: true };
    stream.take(app, &parts.headers, body).await.map(drop)
}
