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
use vigil_backend::{FailureKind, Missing, MissingKind, ServiceMap, TraceResponse, fail};
use vigil_index::limits::ANSWER_ROWS_MAX;
use vigil_model::Class;
use vigil_query::{Filter, Permission, Query, TimeRange};
use vigil_traces::TraceId;

use self::cursor::TraceCursor;
pub(crate) use self::load::{LoadedTrace, load_trace, span_of};
use crate::app::App;
use crate::auth::access;
use crate::auth::need::Need;
use crate::compat::gaps::{self, Gaps};
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::reply;
use crate::http::routes::Routes;
use crate::routes::query::{self, Deadline};
use crate::schemas::json_text;

const MAP_RANGE_DEFAULT: Duration = Duration::from_secs(3_600);

pub(super) fn routes(api: &mut Routes) {
    api.get("/v1/traces/services", Need::Read, services, |op| {
        op.id("serviceMap");
        op.summary("Get the service map, with rate, errors and duration of services, operations and edges");
        op.query("from").about("As in /v1/query; one hour before `to` by default");
        op.query("to").about("As in /v1/query; now by default");
        op.response(200).json::<ServiceMap>().about("The statistics of the spans that the caller may see").example(
            json_text!({
                "from": "2026-01-31T11:00:00Z", "to": "2026-01-31T12:00:00Z", "complete": true, "missing": [],
                "warnings": [], "services": [], "operations": [], "edges": []
            }),
        );
        op.errors(&[400]);
    });
    api.merge(Routes::of(&[trace_route]).layer(from_fn(gaps::report)));
}

fn trace_route(api: &mut Routes) {
    api.get("/v1/traces/{id}", Need::Read, trace, |op| {
        op.id("trace").summary("Get a trace of any age by its id");
        op.path("id").about("Up to 32 hexadecimal digits");
        op.query("limit").integer().min(1).max(10_000).default(10_000).about("Spans on one page");
        op.query("cursor").about("The `cursor` of the previous page");
        op.query("archive").boolean().default(false).about("Also search cold storage");
        op.response(200).json::<TraceResponse>().about("One page of the spans that the caller may see").example(
            json_text!({
                "trace_id": "5b8efff798038103d269b633813fc60c", "start": "2026-01-31T12:00:00Z",
                "duration_ns": 80000000, "span_count": 1, "error_count": 0, "services": ["shop"], "missing_parents": 0,
                "complete": true, "missing": [], "warnings": [], "cursor": null,
                "spans": [{
                    "span_id": "00000000000000a1", "parent_span_id": null, "depth": 0, "parent_missing": false,
                    "service": "shop", "name": "GET /", "kind": "server", "status": "unset", "status_message": "",
                    "start": "2026-01-31T12:00:00Z", "offset_ns": 0, "duration_ns": 80000000, "attributes": {},
                    "resource": { "service.name": "shop" }, "scope": { "name": "", "version": "", "attributes": {} },
                    "events": [], "links": []
                }]
            }),
        );
        op.errors(&[400, 404, 410]);
    });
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
        false if !loaded.missing.iter().all(Missing::is_accepted_loss) => {
            "ask another node, or try again once this one has caught up"
        }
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
