//! `GET /v1/tail`: streams events as they become durable, however slow the client is.

mod batch_filter;
mod cursor;
mod follower;
mod format;
mod marks;
mod pipes;
mod recent_spans;
mod several;

use std::convert::Infallible;
use std::sync::Arc;

use axum::body::{Body, Bytes};
use axum::extract::{Request, State};
use axum::http::{HeaderMap, HeaderName, HeaderValue, header};
use axum::response::Response;
use futures::{Stream, StreamExt, stream};
use vigil_backend::{Access, ClassName};
use vigil_model::{Class, Timestamp};
use vigil_query::PermittedQuery;

use self::follower::Follower;
use crate::app::App;
use crate::auth::access;
use crate::auth::authenticate::AccessRecheck;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::routes::Routes;
use crate::routes::query::{self, ParsedQuery, moment};
use crate::schemas::common::extra_filters_parameter;

pub(crate) use cursor::Resumption;
pub(crate) use format::Format;
pub(crate) use pipes::lens;

const PARAMETERS: &[&str] = &["q", "lang", "class", "extra_filters", "format", "since", "cursor", "cursors"];

/// Keeps nginx from holding a stream back until its buffer is full.
pub(crate) const UNBUFFERED: (HeaderName, &str) = (HeaderName::from_static("x-accel-buffering"), "no");

pub(super) fn routes(api: &mut Routes) {
    several::routes(api);
    api.get("/v1/tail", Need::Read, tail, |op| {
        op.id("tail").summary("Follow new events");
        op.details(
            "Streams matching events as they become durable, as NDJSON or as server-sent events (SSE). After 15 idle \
             seconds the node sends an empty line (NDJSON) or a comment (SSE).\n\n\
             Cursors let a client resume without gaps or duplicates. They are `{\"_cursor\": …}` lines in NDJSON and \
             event ids in SSE.\n\n\
             A slow client misses events and receives `{\"_skipped\": n}` (in SSE, an event named `skipped`). The \
             number includes events that do not match the filter. With cursors, the message has a `_cursor` from \
             which the skipped events can be fetched.\n\n\
             The stream ends when its token expires or is revoked. A stream without a token ends when the first token \
             is created. A node serves at most 64 tails at once.",
        );
        op.query("q").default("*").about(
            "VQL query with filters and per-event pipes (`where`, `fields`, `rename`, `extract`, `unpack_json`, \
             `format`, `math`, …); pipes that need all rows, such as `stats`, are refused",
        );
        op.query("lang").one_of(&["vql", "logsql"]).default("vql");
        op.query("class").of::<ClassName>();
        op.with(extra_filters_parameter);
        op.query("since")
            .about("First send up to 10,000 past events since this time, in time order: `5m` or a timestamp");
        op.query("cursor").about(
            "Resume after this cursor. On another member of the cluster or after a restore, the last events may come \
             again. A cursor from any other node gets 410",
        );
        op.header("Last-Event-ID").about("Same as `cursor`; sent by a reconnecting browser");
        op.query("cursors").boolean().default(false).about(
            "NDJSON only: send a cursor at the start, after each block's rows and when idle; implied by `cursor`",
        );
        op.query("format")
            .one_of(&["ndjson", "sse"])
            .default("ndjson")
            .about("Response format; defaults to the Accept header");
        op.response(200).about("An unbounded stream of rows").media("application/x-ndjson").media("text/event-stream");
        op.errors(&[400, 410, 429]);
    });
}

/// A tail request: the events to follow and their output format.
pub(crate) struct Tail {
    /// The filter and the pipes that each event passes through.
    pub(crate) lens: vigil_index::Lens,
    /// The class to follow.
    pub(crate) class: Class,
    /// The reference point for relative times.
    pub(crate) reference_time: Timestamp,
    pub(crate) start: Start,
    pub(crate) format: Format,
}

impl Tail {
    fn read(app: &App, mut params: Params, access: &Access, headers: &HeaderMap) -> Result<Tail, Failure> {
        let now = app.backend.now();
        let permission = access::permission(access, now)?;
        if let Some(name) = params.first_of(&["from", "to", "timeout"]) {
            return Err(Failure::UnknownParameter { name, known: PARAMETERS });
        }
        let text = params.peek("q").unwrap_or("*").to_owned();
        let parsed = ParsedQuery::read(app, &mut params, permission, now, Some("*"))?;
        let lens = pipes::lens(&parsed.permitted([])?, &text, now)?;
        let start = start(app, &mut params, headers, &parsed)?;
        let cursors = params.read::<bool>("cursors")?.unwrap_or(matches!(start, Start::Behind(_)));
        let format = format(params.take("format")?.as_deref(), &query::accept(headers), cursors)?;
        params.finish(PARAMETERS)?;
        Ok(Tail { lens, class: parsed.class, reference_time: now, start, format })
    }
}

/// Where a tail starts.
pub(crate) enum Start {
    /// With new events.
    Now,
    /// With up to one page of this query's results, followed by new events.
    Since(Box<PermittedQuery>),
    /// With all of this query's results, followed by new events. The past events have no cursors.
    AllSince(Box<PermittedQuery>),
    /// After the position that an earlier tail reached.
    Behind(Resumption),
}

/// Streams the events that match a filter.
async fn tail(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let tail = Tail::read(&app, Params::of_uri(request.uri()), access::of(&request), request.headers())?;
    follow(&app, tail, AccessRecheck::of(&app, &request)).await
}

/// Streams until the node stops, or the client disconnects or is no longer authorized.
pub(crate) async fn follow(app: &Arc<App>, tail: Tail, recheck: AccessRecheck) -> Result<Response, Failure> {
    let content_type = tail.format.content_type();
    Ok(streamed(pieces(app, tail, recheck).await?, content_type))
}

/// Returns a response that proxies pass on piece by piece.
pub(crate) fn streamed(pieces: impl Stream<Item = Bytes> + Send + 'static, content_type: &'static str) -> Response {
    let mut response = Response::new(Body::from_stream(pieces.map(Ok::<Bytes, Infallible>)));
    let headers = response.headers_mut();
    headers.insert(header::CONTENT_TYPE, HeaderValue::from_static(content_type));
    headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    headers.insert(UNBUFFERED.0, HeaderValue::from_static(UNBUFFERED.1));
    response
}

/// Returns the tail's output as a stream of chunks.
pub(crate) async fn pieces(
    app: &App,
    tail: Tail,
    recheck: AccessRecheck,
) -> Result<impl Stream<Item = Bytes> + use<>, Failure> {
    let follower = Follower::open(app, tail, recheck).await?;
    Ok(stream::unfold(follower, |mut follower| async move { Some((follower.next().await?, follower)) }))
}

/// Determines the start from the `Last-Event-ID` of a reconnecting browser, `cursor=` or `since=`.
fn start(app: &App, params: &mut Params, headers: &HeaderMap, parsed: &ParsedQuery) -> Result<Start, Failure> {
    let since = moment(params, "since", parsed.reference_time)?;
    let last = headers.get("last-event-id").and_then(|value| value.to_str().ok()).map(str::to_owned);
    let cursor = params.take("cursor")?.filter(|text| !text.is_empty());
    match (last.or(cursor), since) {
        (Some(text), _) => Ok(Start::Behind(Resumption::parse(&text, &app.backend.status().node)?)),
        (None, Some(since)) => Ok(Start::Since(Box::new(parsed.since(since)?))),
        (None, None) => Ok(Start::Now),
    }
}

fn format(name: Option<&str>, accept: &str, cursors: bool) -> Result<Format, Failure> {
    match name {
        Some("ndjson") => Ok(Format::Ndjson { cursors }),
        Some("sse") => Ok(Format::Sse),
        Some(other) if !other.is_empty() => {
            Err(Failure::parameter("format", format!("`{other}` is not ndjson or sse")))
        }
        _ if accept.contains("text/event-stream") => Ok(Format::Sse),
        _ => Ok(Format::Ndjson { cursors }),
    }
}
