//! `GET /v1/events/{id}` and `…/context`: one event by id, alone or with its neighbours.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::header;
use axum::response::{IntoResponse, Response};
use vigil_index::limits::CONTEXT_ROWS_MAX;
use vigil_index::{OwnedValue, Row};
use vigil_model::EventId;

use crate::app::App;
use crate::auth::access;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::routes::query::{self, Envelope};

/// Default number of neighbours on each side.
const CONTEXT_ROWS: usize = 10;
/// The column that marks the requested event among its neighbours.
const HERE: &str = "_here";

/// Returns the event as the same row that a query would give.
pub(crate) async fn event(
    State(app): State<Arc<App>>,
    Path(id): Path<String>,
    request: Request,
) -> Result<Response, Failure> {
    let permission = access::permission(access::of(&request), app.backend.now())?;
    let event = read_id(&id)?;
    // An event that the caller may not see is reported as missing.
    let row = app.backend.search().event(event, permission).await?;
    let row = row.ok_or_else(|| Failure::EventMissing { id, behind: behind(&app) })?;
    let mut json = Vec::new();
    row.write_json(&mut json);
    json.push(b'\n');
    Ok(([(header::CONTENT_TYPE, "application/json")], json).into_response())
}

/// Returns the event and its neighbours, in log order.
pub(crate) async fn context(
    State(app): State<Arc<App>>,
    Path(id): Path<String>,
    request: Request,
) -> Result<Response, Failure> {
    let access = access::of(&request).clone();
    let permission = access::permission(&access, app.backend.now())?;
    let event = read_id(&id)?;
    let mut params = Params::of_uri(request.uri());
    let before = neighbours(&mut params, "before")?;
    let after = neighbours(&mut params, "after")?;
    params.finish(&["before", "after"])?;
    let mut coverage = app.backend.replication().coverage(event.class);
    if event.class == vigil_model::Class::Metrics {
        return Err(Failure::Request("samples have no neighbours; query their series instead".to_owned()));
    }
    let rows = app.backend.search().context(event, before, after, permission).await?;
    let mut rows = rows.ok_or_else(|| Failure::EventMissing { id, behind: behind(&app) })?;
    let searched = searched_blocks(&rows, event, before, after);
    coverage.missing.extend(app.backend.search().deleted_within(&event.log, event.class, searched));
    for row in rows.iter_mut().filter(|row| is(row, event)) {
        row.push(HERE.into(), OwnedValue::Bool(true));
    }
    Ok(query::rows_and(rows, &Envelope::without_query(&app, &access, coverage)))
}

/// Returns the blocks in which neighbours were looked for. On a side with too few, that is the rest of the log.
fn searched_blocks(rows: &[Row], event: EventId, before: usize, after: usize) -> std::ops::Range<u64> {
    let seq = |row: Option<&Row>| match row.and_then(|row| row.get("_id")) {
        Some(OwnedValue::Id(id)) => id.seq,
        _ => event.seq,
    };
    let found_before = rows.iter().position(|row| is(row, event)).unwrap_or(0);
    let found_after = rows.len().saturating_sub(found_before + 1);
    let start = if found_before < before { 0 } else { seq(rows.first()) };
    let end = if found_after < after { u64::MAX } else { seq(rows.last()) + 1 };
    start..end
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
