//! `GET /v1/live`: streams the names of changed topics as server-sent events, so that a page can refetch them.
//!
//! A stream compares states whenever its client is ready for more. Nothing is queued or sent to it by the rest of the
//! node, so a slow client delays only itself, and without a stream there is no work.

use std::collections::BTreeSet;
use std::convert::Infallible;
use std::sync::{Arc, Weak};
use std::time::Duration;

use axum::body::{Body, Bytes};
use axum::extract::{Request, State};
use axum::http::header;
use axum::response::{IntoResponse, Response};
use futures::stream;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::json;
use tokio::time::Instant;
use vigil_backend::{Access, Backend, PeerState, PeerStatus, Portion, Topic, Watcher};

use crate::Stop;
use crate::app::App;
use crate::auth::access;
use crate::auth::authenticate::AccessRecheck;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::routes::Routes;
use crate::routes::tail;

/// Streams that may be open at once.
pub(crate) const STREAMS_MAX: usize = 256;
/// How often a stream looks for changes.
const POLL_EVERY: Duration = Duration::from_millis(250);
/// How often the lag of peers is compared: under load it changes all the time.
const LAG_EVERY: Duration = Duration::from_secs(1);

pub(super) fn routes(api: &mut Routes) {
    api.get("/v1/live", Need::Read, stream, |op| {
        op.id("liveUpdates").summary("Follow which topics change, as server-sent events");
        op.details(
            "At most four messages per second name the topics that changed, so that a client can fetch them again. \
             The first message names all of the caller's topics, so a reconnecting client misses nothing. Nothing is \
             queued for a slow client. A node serves at most 256 of these streams at once.\n\n\
             - `incidents` and `silences`, for readers of all logs and findings, also cover timelines and risk. Both \
             are also sent every 15 seconds, because they expire.\n\
             - `rules` and `dashboards`, for readers without a scope, cover edits on any node.\n\
             - `peers`, for operators, covers members, join requests and, at most once per second, their lag.\n\
             - `privacy`, for operators without a scope, covers erasures and legal holds.\n\
             - `accounts`, for admins, covers users, groups and tokens.",
        );
        op.response(200)
            .about("A stream of messages, which ends when the session or token ends or its permissions change")
            .media("text/event-stream")
            .of::<LiveUpdate>()
            .text_example("data: {\"changed\":[\"incidents\",\"peers\"]}\n\n");
        op.errors(&[429]);
    });
}

struct Subscription {
    /// Not kept alive by a stream: a node that is gone ends it.
    backend: Weak<dyn Backend>,
    watcher: Watcher,
    visible: BTreeSet<Topic>,
    /// What the next message names in any case.
    changed: BTreeSet<Topic>,
    /// The peers at the last message about them, and its time.
    peers: (Vec<PeerStatus>, Instant),
    next_heartbeat: Instant,
    heartbeat: Duration,
    stop: Stop,
    recheck: AccessRecheck,
    _place: Portion,
}

/// The data of one server-sent event.
#[derive(Serialize, JsonSchema)]
struct LiveUpdate {
    changed: BTreeSet<Topic>,
}

/// `GET /v1/live`
async fn stream(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    Params::of_uri(request.uri()).finish(&[])?;
    let visible = visible(access::of(&request));
    let now = Instant::now();
    let subscription = Subscription {
        _place: app.live_place()?,
        backend: Arc::downgrade(&app.backend),
        watcher: super::backend(&app)?.watch(),
        // Anything may have changed while the client was not connected.
        changed: visible.clone(),
        visible,
        peers: (Vec::new(), now),
        next_heartbeat: now,
        heartbeat: app.options.heartbeat,
        stop: app.options.stop.clone(),
        recheck: AccessRecheck::of(&app, &request),
    };
    let messages = stream::unfold(subscription, |mut subscription| async move {
        Some((Ok::<Bytes, Infallible>(subscription.next().await?), subscription))
    });
    let headers = [(header::CONTENT_TYPE, "text/event-stream"), tail::UNBUFFERED];
    Ok((headers, Body::from_stream(messages)).into_response())
}

/// The topics whose routes the caller may read.
fn visible(access: &Access) -> BTreeSet<Topic> {
    let incidents = access.sees_incidents();
    let unscoped = !access.is_scoped();
    let operator = Need::Operate.admits(access);
    let topics = [
        (Topic::Incidents, incidents),
        (Topic::Silences, incidents),
        (Topic::Rules, unscoped),
        (Topic::Dashboards, true),
        (Topic::Documents, unscoped || access.session.is_some()),
        (Topic::Peers, operator),
        (Topic::Privacy, operator && unscoped),
        (Topic::Accounts, Need::Administer.admits(access)),
    ];
    topics.into_iter().filter_map(|(topic, may)| may.then_some(topic)).collect()
}

impl Subscription {
    /// The next message; `None` when the node stops, or the caller's credentials or rights have changed.
    async fn next(&mut self) -> Option<Bytes> {
        loop {
            if self.changed.is_empty() {
                tokio::select! {
                    () = self.stop.stopped() => return None,
                    () = tokio::time::sleep(POLL_EVERY) => {}
                }
            }
            if !self.recheck.holds() {
                return None;
            }
            let mut changed = std::mem::take(&mut self.changed);
            changed.extend((self.watcher)());
            if self.visible.contains(&Topic::Peers) && self.peers_changed()? {
                changed.insert(Topic::Peers);
            }
            let is_heartbeat = Instant::now() >= self.next_heartbeat;
            if is_heartbeat {
                self.next_heartbeat = Instant::now() + self.heartbeat;
                // These also change as time passes: they expire.
                changed.extend([Topic::Incidents, Topic::Silences]);
            }
            changed.retain(|topic| self.visible.contains(topic));
            if !changed.is_empty() {
                return Some(format!("data: {}\n\n", json!(LiveUpdate { changed })).into());
            }
            if is_heartbeat {
                return Some(Bytes::from_static(b": nothing new\n\n"));
            }
        }
    }

    fn peers_changed(&mut self) -> Option<bool> {
        let now = self.backend.upgrade()?.membership().peers();
        let (before, sent) = &self.peers;
        let with_lag = sent.elapsed() >= LAG_EVERY;
        let differs = |(a, b): (&PeerStatus, &PeerStatus)| {
            let is_linked =
                |peer: &PeerStatus| matches!(peer.state, PeerState::InStep | PeerState::CatchingUp | PeerState::Behind);
            let lags = (&a.state, &a.reason, a.behind_events, a.ahead_events)
                != (&b.state, &b.reason, b.behind_events, b.ahead_events);
            (&a.node, &a.name, &a.words) != (&b.node, &b.name, &b.words)
                || (a.state != b.state && !(is_linked(a) && is_linked(b)))
                || (with_lag && lags)
        };
        let changed = now.len() != before.len() || now.iter().zip(before).any(differs);
        if changed {
            self.peers = (now, Instant::now());
        }
        Some(changed)
    }
}
