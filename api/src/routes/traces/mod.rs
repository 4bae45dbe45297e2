//! `GET /v1/traces/{id}` and `GET /v1/traces/services`.

mod cursor;
mod load;
mod response;

use std::sync::Arc;
use std::time::Duration;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::middleware::from_fn;
use axum::response::Response;
use vigil_backend::{FailureKind, Missing, MissingKind, ServiceMap, fail};
use vigil_index::limits::ANSWER_ROWS_MAX;
use vigil_model::Class;
use vigil_query::{Filter, Permission, Query, TimeRange};
use vigil_traces::TraceId;

use self::cursor::TraceCursor;
pub(crate) use self::load::{LoadedTrace, load_trace, span_of};
use crate::app::App;
use crate::auth::access;
use crate::compat::gaps::{self, Gaps};
use crate::http::failure::Failure;
use crate::http::methods::get;
use crate::http::params::Params;
use crate::http::reply;
use crate::router::{READ, Route};
use crate::routes::query::{self, Deadline};

const MAP_RANGE_DEFAULT: Duration = Duration::from_secs(3_600);

pub(crate) fn routes() -> Vec<Route> {
    vec![
        ("/v1/traces/services", READ, get(services)),
        ("/v1/traces/{id}", READ, get(trace).layer(from_fn(gaps::report))),
    ]
}

async fn trace(State(app): State<Arc<App>>, Path(id): Path<String>, request: Request) -> Result<Response, Failure> {
    let gaps = Gaps::of(&request);
    let access = access::of(&request).clone();
    let permission = access::permission(&access, app.backend.now())?;
    let id: TraceId = id.parse().map_err(|error| Failure::parameter("id", error))?;
    let mut params = Params::of_uri(request.uri());
    let limit = query::limit(&mut params, ANSWER_ROWS_MAX)?;
    let cursor = params.read::<TraceCursor>("cursor")?;
    let cold_storage = params.read::<bool>("archive")?.unwrap_or(false);
    params.finish(&["limit", "cursor", "archive"])?;

    let mut loaded = match &cursor {
        None => load_trace(&app, &permission, id, cold_storage).await?,
        Some(cursor) => load::reload_trace(&app, &permission, id, cold_storage, cursor).await?,
    };
    loaded.missing = Missing::shown_to(&access, loaded.missing);
    if loaded.trace.spans().is_empty() {
        gaps.note_missing(&loaded.missing);
        gaps.warn(loaded.partial_reason.clone());
        return Err(not_found(id, &loaded));
    }
    let first = cursor.map_or(0, |cursor| cursor.passed);
    Ok(reply::json(StatusCode::OK, &response::page(id, loaded, first, limit)))
}

fn not_found(id: TraceId, loaded: &LoadedTrace) -> Failure {
    let mut message = vec![format!("this node holds no span of trace {id}")];
    message.extend(loaded.missing.iter().map(|it| format!("spans of {} may be missing: {}", it.node, it.reason)));
    message.extend(loaded.partial_reason.clone());
    let hint = match loaded.missing.iter().any(|missing| missing.kind == MissingKind::Archived) {
        true => "`archive=true`, or `--archive` in a command, also searches cold storage",
        false if !loaded.missing.is_empty() => "ask another node, or try again once this one has caught up",
        false => "a span is sent some seconds after it ends, and only if its trace is sampled",
    };
    fail(FailureKind::NotFound, "no_such_trace", &message.join("; "), hint).into()
}

async fn services(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let now = app.backend.now();
    let access = access::of(&request).clone();
    let permission = access::permission(&access, now)?;
    let mut params = Params::of_uri(request.uri());
    let to = query::moment(&mut params, "to", now)?.unwrap_or(now);
    let from = query::moment(&mut params, "from", now)?.unwrap_or(to.minus(MAP_RANGE_DEFAULT));
    params.finish(&["from", "to"])?;
    if from > to {
        return Err(Failure::parameter("from", format!("{from} is after `to`, {to}")));
    }
    let mut map = service_map(&app, &permission, TimeRange { from, to }).await?;
    map.missing = Missing::shown_to(&access, map.missing);
    Ok(reply::json(StatusCode::OK, &map))
}

/// Returns the service map of the spans that started within `time`.
pub(crate) async fn service_map(app: &App, permission: &Permission, time: TimeRange) -> Result<ServiceMap, Failure> {
    let spans = permission.allow(Query { time, filter: Filter::All, pipes: Vec::new() }, Class::Traces)?;
    let traces = app.backend.traces().ok_or(Failure::Unstored("statistics of spans"))?;
    Ok(Deadline::within(app.options.query_timeout).limit(traces.service_map(spans)).await??)
}
