//! `tail`: streams new lines over a WebSocket.
//!
//! A web page can open a WebSocket to any address, and the browser adds its cached credentials. So the origin check for
//! other requests applies here too; servers such as Grafana send no `Origin`.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use axum::body::Bytes;
use axum::extract::ws::{Message, WebSocket, WebSocketUpgrade};
use axum::extract::{FromRequestParts, Request, State};
use axum::response::{IntoResponse, Response};
use futures::{Stream, StreamExt};
use vigil_index::Lens;
use vigil_query::{Pipe, Query, TimeRange};

use super::args::Args;
use super::refused::Refused;
use super::{encoding_flags, query_range, streams, time};
use crate::app::App;
use crate::auth::access;
use crate::auth::authenticate::AccessRecheck;
use crate::auth::need::Need;
use crate::auth::origin::check_page;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::routes::Routes;
use crate::limits::CLUSTER_REQUEST_BYTES_MAX;
use crate::middleware::fairness::OpenRequest;
use crate::routes::tail::{Format, Start, Tail, pieces};
use crate::schemas::common::plain_error;

/// Interval between pings.
const PING: Duration = Duration::from_secs(1);
/// Maximum value of `delay_for`.
const DELAY_MAX_SECONDS: u64 = 5;

pub(super) fn routes(api: &mut Routes) {
    api.get("/loki/api/v1/tail", Need::Read, tail, |op| {
        op.id("lokiTail").summary("Loki: follow new lines over a WebSocket");
        op.query("query").about("LogQL query");
        op.query("start").about("Also send stored lines since this time; defaults to an hour ago");
        op.query("limit").integer().min(1).max(5_000).default(100).about("Maximum number of stored lines to send");
        op.query("delay_for").integer().max(5).about("Accepted and ignored");
        op.with(encoding_flags);
        op.response(101).about("Text messages `{\"streams\":[…]}`, with `dropped_entries` if lines were skipped");
        op.responses(&[400, 429], plain_error);
    });
}

/// Starts a tail. Invalid requests are rejected before the WebSocket upgrade.
async fn tail(State(app): State<Arc<App>>, request: Request) -> Result<Response, Refused> {
    check_page(&app, &request)?;
    let permission = access::permission(access::of(&request), app.backend.now())?;
    let recheck = AccessRecheck::of(&app, &request);
    let categorize = streams::categorize(request.headers());
    let now = app.backend.now();
    let args = Args::of(Arc::clone(&app), Params::of_uri(request.uri()), permission, now);
    let tail = read_tail(args, categorize).await?;
    let (mut parts, _) = request.into_parts();
    let upgrade = match WebSocketUpgrade::from_request_parts(&mut parts, &app).await {
        Ok(upgrade) => upgrade.max_message_size(CLUSTER_REQUEST_BYTES_MAX),
        Err(rejection) => return Err(Failure::Request(format!("a tail requires a WebSocket: {rejection}")).into()),
    };
    let time_limit = app.options.time_limit;
    let pieces = pieces(&app, tail, recheck).await?;
    let open = parts.extensions.remove::<OpenRequest>();
    let serve = move |socket| async move {
        let _open = open;
        follow(socket, pieces, time_limit).await;
    };
    Ok(upgrade.on_upgrade(serve).into_response())
}

async fn read_tail(mut args: Args, categorize: bool) -> Result<Tail, Failure> {
    let limit = query_range::limit(&mut args)?;
    if args.params.read::<u64>("delay_for")?.is_some_and(|seconds| seconds > DELAY_MAX_SECONDS) {
        return Err(Failure::parameter("delay_for", format!("must be at most {DELAY_MAX_SECONDS}")));
    }
    let since = time::range(&mut args.params, args.now)?.from;
    let mut selection = args.selection(TimeRange { from: since, ..TimeRange::ALL }).await?;
    selection.time = TimeRange::ALL;
    let query = selection.query([selection.plan().lines]);
    let mut first = Query { time: TimeRange { from: since, ..TimeRange::ALL }, ..query.clone() };
    first.pipes.push(Pipe::Limit(limit as u64));
    let start = Start::Since(Box::new(args.permitted(first)?));
    let permitted = args.permitted(query)?;
    let lens = Lens::new(&permitted).map_err(|error| Failure::parameter("query", error.to_string()))?;
    let class = permitted.class();
    Ok(Tail { lens, class, reference_time: args.now, start, format: Format::Loki { categorize } })
}

/// Sends lines until the node stops, the client disconnects, or a send exceeds the timeout `time_limit`.
///
/// It ends without a closing frame: clients report that as code 1006, the only one after which logcli reconnects.
async fn follow(mut socket: WebSocket, pieces: impl Stream<Item = Bytes>, time_limit: Duration) {
    let mut pieces = pin!(pieces);
    let mut ping = tokio::time::interval(PING);
    loop {
        let messages = tokio::select! {
            piece = pieces.next() => match piece {
                Some(piece) => frames(&piece),
                None => return,
            },
            _ = ping.tick() => vec![Message::Ping(Bytes::new())],
            received = socket.recv() => match received {
                // Messages from the client are ignored.
                Some(Ok(message)) if !matches!(message, Message::Close(_)) => Vec::new(),
                _ => return,
            },
        };
        for message in messages {
            match tokio::time::timeout(time_limit, socket.send(message)).await {
                Ok(Ok(())) => {}
                _ => return,
            }
        }
    }
}

/// Returns one message per line.
fn frames(piece: &Bytes) -> Vec<Message> {
    let text = std::str::from_utf8(piece).expect("messages are JSON");
    text.lines().map(|line| Message::text(line.to_owned())).collect()
}
