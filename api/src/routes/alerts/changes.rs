//! `GET /v1/incidents/changes`: streams changes of incidents and silences until the client disconnects.

use std::convert::Infallible;
use std::sync::{Arc, Weak};
use std::time::Duration;

use axum::body::{Body, Bytes};
use axum::extract::{Request, State};
use axum::http::{HeaderValue, header};
use axum::response::Response;
use futures::stream;
use serde::Serialize;
use tokio::sync::broadcast::Receiver;
use tokio::sync::broadcast::error::RecvError;
use vigil_backend::{Change, Portion};

use super::open;
use crate::Stop;
use crate::app::App;
use crate::auth::authenticate::AccessRecheck;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::routes::Routes;
use crate::routes::{accounts, query};

pub(super) fn routes(api: &mut Routes) {
    api.get("/v1/incidents/changes", Need::Read, follow, |op| {
        op.id("incidentChanges").summary("Follow changes to incidents and silences");
        op.details(
            "Each message is `{\"incident\": …}` or `{\"silence\": …}` with the current state. A slow client misses \
             changes and receives `{\"_skipped\": n}`. After 15 idle seconds the node sends an empty line or a \
             comment. The stream starts at the present: after reconnecting, compare with `GET /v1/incidents`, or use a \
             subscription of incidents, which keeps its position.",
        );
        op.query("format")
            .one_of(&["ndjson", "sse"])
            .default("ndjson")
            .about("Response format; defaults to the Accept header");
        op.response(200)
            .about("An unbounded stream of changes")
            .media("application/x-ndjson")
            .media("text/event-stream");
        op.errors(&[400, 429, 503]);
    });
}

/// The output format of the stream.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Format {
    /// One change per line.
    Ndjson,
    /// Server-sent events.
    Sse,
}

/// Number of changes that were skipped because the client was too slow.
#[derive(Serialize)]
struct Skipped {
    #[serde(rename = "_skipped")]
    skipped: u64,
}

/// One subscribed client.
struct Follower {
    /// Weak, so that a stream does not keep the node alive.
    app: Weak<App>,
    changes: Receiver<Change>,
    format: Format,
    heartbeat: Duration,
    stop: Stop,
    recheck: AccessRecheck,
    _place: Portion,
}

/// `GET /v1/incidents/changes`
async fn follow(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let alerts = open(&app, &request)?;
    let mut params = Params::of_uri(request.uri());
    let format = format(params.take("format")?.as_deref(), &query::accept(request.headers()))?;
    params.finish(&["format"])?;
    let follower = Follower {
        _place: app.tail_place()?,
        app: Arc::downgrade(&app),
        changes: alerts.changes(),
        format,
        heartbeat: app.options.heartbeat,
        stop: app.options.stop.clone(),
        recheck: AccessRecheck::of(&app, &request),
    };
    let pieces = stream::unfold(follower, |mut follower| async move {
        let piece = follower.next().await?;
        Some((Ok::<Bytes, Infallible>(piece), follower))
    });
    let mut response = Response::new(Body::from_stream(pieces));
    response.headers_mut().insert(header::CONTENT_TYPE, HeaderValue::from_static(format.content_type()));
    response.headers_mut().insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    Ok(response)
}

fn format(name: Option<&str>, accept: &str) -> Result<Format, Failure> {
    match name {
        Some("ndjson") => Ok(Format::Ndjson),
        Some("sse") => Ok(Format::Sse),
        Some(other) => Err(Failure::parameter("format", format!("`{other}` is not ndjson or sse"))),
        None if accept.contains("text/event-stream") => Ok(Format::Sse),
        None => Ok(Format::Ndjson),
    }
}

impl Format {
    fn content_type(self) -> &'static str {
        match self {
            Format::Ndjson => "application/x-ndjson",
            Format::Sse => "text/event-stream",
        }
    }

    fn write(self, app: &App, value: &impl Serialize) -> Bytes {
        let text = accounts::json_with_names(app, value);
        Bytes::from(match self {
            Format::Ndjson => format!("{text}\n"),
            Format::Sse => format!("data: {text}\n\n"),
        })
    }

    fn heartbeat_line(self) -> Bytes {
        Bytes::from_static(match self {
            Format::Ndjson => b"\n",
            Format::Sse => b": nothing new\n\n",
        })
    }
}

impl Follower {
    /// Returns the next bytes to send, or `None` if the node stops or the client is no longer authorized.
    async fn next(&mut self) -> Option<Bytes> {
        let received = tokio::select! {
            biased;
            () = self.stop.stopped() => return None,
            received = self.changes.recv() => received,
            () = tokio::time::sleep(self.heartbeat) => return self.recheck.holds().then(|| self.format.heartbeat_line()),
        };
        if !self.recheck.holds() {
            return None;
        }
        let app = self.app.upgrade()?;
        match received {
            Ok(change) => Some(self.format.write(&app, &change)),
            Err(RecvError::Lagged(skipped)) => Some(self.format.write(&app, &Skipped { skipped })),
            Err(RecvError::Closed) => None,
        }
    }
}
