//! `POST /v1/tails`: several tails in one response, since a browser opens only six HTTP/1.1 connections to a node.

use std::future::ready;
use std::sync::Arc;

use axum::body::Bytes;
use axum::extract::{Request, State};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Response};
use futures::stream::BoxStream;
use futures::{StreamExt, stream};
use serde_json::json;
use vigil_backend::Access;

use super::{Format, Tail, pieces, streamed};
use crate::app::App;
use crate::audit::searches::SearchAudit;
use crate::auth::access;
use crate::auth::authenticate::AccessRecheck;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::routes::Routes;
use crate::limits::TAILS_MAX;
use crate::routes::query;

const FORMAT: Format = Format::Ndjson { cursors: true };

pub(super) fn routes(api: &mut Routes) {
    api.post("/v1/tails", Need::Read, tails, |op| {
        op.id("tails").summary("Follow several queries over one connection");
        op.details(
            "Each line is `[index, line]`: the position of a tail in the request, and a line of `/v1/tail` with \
             cursors. A tail that is refused has one line with `_error` and `_status`, and the others continue. The \
             response ends when any open tail ends.",
        );
        op.query("tail").about(
            "The query string of one `/v1/tail`, without `format` and `cursors`. Given 1 to 64 times, here or in a \
             form or JSON body",
        );
        op.response(200).about("An unbounded stream of numbered lines").media("application/x-ndjson");
        op.errors(&[400]);
    });
}

/// Streams each tail's lines as `[index, line]`. A tail that is refused does not affect the others.
async fn tails(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let access = access::of(&request).clone();
    let recheck = AccessRecheck::of(&app, &request);
    let audit = request.extensions().get::<Arc<SearchAudit>>().cloned();
    let mut params = query::params(&app, request).await?;
    let requested = params.take_all("tail");
    params.finish(&["tail"])?;
    if !(1..=TAILS_MAX).contains(&requested.len()) {
        return Err(Failure::parameter("tail", format!("must be given between 1 and {TAILS_MAX} times")));
    }

    let mut outputs = Vec::new();
    for (index, form) in requested.iter().enumerate() {
        let params = Params::of_form(form.as_bytes());
        let audit = audit.as_ref().map(|audit| audit.part(&params));
        let opened = open(&app, params, &access, recheck.clone()).await;
        if let Some(audit) = audit {
            let status = opened.as_ref().map_or_else(Failure::status, |_| StatusCode::OK);
            let written = audit.end(&app, &status.into_response());
            written.await;
        }
        outputs.push(output(index, opened));
    }
    // The response ends with the first tail that ends, so that the client notices and resumes it.
    let merged = stream::select_all(outputs).scan((), |_, piece| ready(piece));
    Ok(streamed(merged, FORMAT.content_type()))
}

async fn open(
    app: &App,
    params: Params,
    access: &Access,
    recheck: AccessRecheck,
) -> Result<BoxStream<'static, Bytes>, Failure> {
    if let Some(name) = params.first_of(&["format", "cursors"]) {
        return Err(Failure::parameter(&name, "cannot be chosen: these tails are NDJSON with cursors"));
    }
    let tail = Tail::read(app, params, access, &HeaderMap::new())?;
    Ok(pieces(app, Tail { format: FORMAT, ..tail }, recheck).await?.boxed())
}

/// One tail's share of the response. `None` marks the end of a tail that was open.
fn output(index: usize, opened: Result<BoxStream<'static, Bytes>, Failure>) -> BoxStream<'static, Option<Bytes>> {
    match opened {
        Ok(pieces) => pieces.map(move |piece| Some(numbered(index, &piece))).chain(stream::iter([None])).boxed(),
        Err(failure) => {
            let line = json!({ "_error": failure.body(), "_status": failure.status().as_u16() });
            stream::iter([Some(numbered(index, line.to_string().as_bytes()))]).boxed()
        }
    }
}

fn numbered(index: usize, lines: &[u8]) -> Bytes {
    let prefix = format!("[{index},");
    let mut out = Vec::with_capacity(lines.len());
    for line in lines.split(|byte| *byte == b'\n').filter(|line| !line.is_empty()) {
        out.extend_from_slice(prefix.as_bytes());
        out.extend_from_slice(line);
        out.extend_from_slice(b"]\n");
    }
    Bytes::from(out)
}
