//! `GET /v1/events/{id}` and `…/context`: one event by id, alone or with its neighbours.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::header;
use axum::response::{IntoResponse, Response};
use vigil_backend::Neighbours;
use vigil_index::limits::CONTEXT_ROWS_MAX;
use vigil_index::{OwnedValue, Row};
use vigil_model::EventId;

use crate::app::App;
use crate::auth::access;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::routes::Routes;
use crate::routes::query::{self, Deadline, Envelope};
use crate::schemas::json_text;
use crate::schemas::rows::EventContext;

/// Default number of neighbours on each side.
const CONTEXT_ROWS: usize = 10;
/// The column that marks the requested event among its neighbours.
const HERE: &str = "_here";

pub(super) fn routes(api: &mut Routes) {
    api.get("/v1/events/{id}", Need::Read, event, |op| {
        op.id("event").summary("Get an event");
        op.details("Looks on this node, at the holders and in cold storage. Returns 404 if the token may not see the event, or if \
             it has expired, is lost or cannot be reached. The message says which to callers who may see its whole class.");
        op.path("id").about("The `_id` of a row, which is the same on every node: node.epoch.seq.class.offset");
        op.response(200).json::<crate::schemas::rows::Row>().about("The event");
        op.response(410).about(
            "The event was erased. Only callers who may see every event of its class get this status; others get 404",
        );
        op.errors(&[400, 404]);
    });
    api.get("/v1/events/{id}/context", Need::Read, context, |op| {
        op.id("context").summary("Get an event with its neighbours in the log");
        op.path("id").about("The `_id` of a row");
        op.query("before").integer().min(0).max(1_000).default(10).about("Number of preceding events");
        op.query("after").integer().min(0).max(1_000).default(10).about("Number of following events");
        op.response(200).json::<EventContext>().about("Rows in log order; `_here` marks the requested event").example(
            json_text!({
                "rows": [{ "message": "disk full", "_here": true }],
                "as_of": {
                    "frontier": "5f0c7a6a2d4ef3d8b21b6f1f1a1ab5cb3ec8cbd2a6a44d5be86ad2ee6a3b0f11", "arrival": 90,
                    "time": "2026-01-31T12:00:05Z"
                },
                "complete": true, "missing": []
            }),
        );
        op.errors(&[400, 404]);
    });
}

/// Returns the event as the same row that a query would give.
async fn event(State(app): State<Arc<App>>, Path(id): Path<String>, request: Request) -> Result<Response, Failure> {
    let permission = access::permission(access::of(&request), app.backend.now())?;
    let event = read_id(&id)?;
    // An event that the caller may not see is reported as missing.
    let row = deadline(&app).limit(app.backend.search().event(event, permission)).await??;
    let row = row.ok_or_else(|| Failure::EventMissing { id, behind: behind(&app) })?;
    let mut json = Vec::new();
    row.write_json(&mut json);
    json.push(b'\n');
    Ok(([(header::CONTENT_TYPE, "application/json")], json).into_response())
}

/// Returns the event and its neighbours, in log order.
async fn context(State(app): State<Arc<App>>, Path(id): Path<String>, request: Request) -> Result<Response, Failure> {
    let access = access::of(&request).clone();
    let permission = access::permission(&access, app.backend.now())?;
    let event = read_id(&id)?;
    let mut params = Params::of_uri(request.uri());
    let before = neighbours(&mut params, "before")?;
    let after = neighbours(&mut params, "after")?;
    params.finish(&["before", "after"])?;
    if event.class == vigil_model::Class::Metrics {
        return Err(Failure::Request("samples have no neighbours; query their series instead".to_owned()));
    }
    let found = deadline(&app).limit(app.backend.search().context(event, before, after, permission)).await??;
    let found = found.ok_or_else(|| Failure::EventMissing { id, behind: behind(&app) })?;
    let Neighbours { mut rows, coverage, answered_by } = found;
    for row in rows.iter_mut().filter(|row| is(row, event)) {
        row.push(HERE.into(), OwnedValue::Bool(true));
    }
    Ok(query::rows_and(rows, &Envelope { answered_by, ..Envelope::without_query(&app, &access, coverage) }))
}

/// A lookup may have to wait for another member.
fn deadline(app: &App) -> Deadline {
    Deadline::within(app.options.query_timeout)
}

fn is(row: &Row, event: EventId) -> bool {
    row.get("_id") == Some(&OwnedValue::Id(event))
}

fn neighbours(params: &mut Params, name: &str) -> Result<usize, Failure> {
    let rows = params.read::<usize>(name)?.unwrap_or(CONTEXT_ROWS);
    match rows <= CONTEXT_ROWS_MAX {
        true => Ok(rows),
        false => Err(Failure::parameter(name, format!("must be at most {CONTEXT_ROWS_MAX}"))),
    }
}

pub(crate) fn read_id(id: &str) -> Result<EventId, Failure> {
    id.parse().map_err(|error: vigil_model::IdError| Failure::EventId(error.to_string()))
}

/// Lists the nodes that may hold data that this one lacks.
pub(crate) fn behind(app: &App) -> String {
    let names: Vec<String> = app.backend.replication().missing().into_iter().map(|missing| missing.node).collect();
    names.join(", ")
}
