//! Reads the spans of a trace through the query engine. The index finds the id at any age.

use vigil_backend::Missing;
use vigil_index::{OwnedValue, Reservation, Row};
use vigil_model::{Class, EventId};
use vigil_query::{FieldTest, Filter, Permission, Query, TimeRange};
use vigil_traces::{AttributeValue, Span, Trace, TraceId, fields};

use super::cursor::{LastRecords, TraceCursor};
use crate::app::App;
use crate::http::failure::Failure;
use crate::limits::TRACE_BYTES_MAX;
use crate::routes::query::{Deadline, Pager};

/// The spans of a trace that the caller may see.
pub(crate) struct LoadedTrace {
    /// Has no spans if the id was not found.
    pub(crate) trace: Trace,
    pub(crate) missing: Vec<Missing>,
    /// Why this node has not read all of its own spans.
    pub(crate) partial_reason: Option<String>,
    pub(super) last_records: LastRecords,
    memory: Reservation,
}

pub(crate) async fn load_trace(
    app: &App,
    permission: &Permission,
    id: TraceId,
    cold_storage: bool,
) -> Result<LoadedTrace, Failure> {
    load(app, permission, id, cold_storage, |_| true).await
}

/// Loads the same spans as for the first page.
pub(super) async fn reload_trace(
    app: &App,
    permission: &Permission,
    id: TraceId,
    cold_storage: bool,
    cursor: &TraceCursor,
) -> Result<LoadedTrace, Failure> {
    let loaded = load(app, permission, id, cold_storage, |record| cursor.last_records.covers(record)).await?;
    if loaded.trace.spans().len() != cursor.span_count {
        return Err(Failure::CursorGone("the trace has changed since its first page".to_owned()));
    }
    Ok(loaded)
}

async fn load(
    app: &App,
    permission: &Permission,
    id: TraceId,
    cold_storage: bool,
    is_wanted: impl Fn(&EventId) -> bool,
) -> Result<LoadedTrace, Failure> {
    let filter = Filter::field(fields::TRACE_ID, FieldTest::Exact(id.to_string()));
    let permitted = permission.allow(Query { time: TimeRange::ALL, filter, pipes: Vec::new() }, Class::Traces)?;
    let mut pager = Pager::new(permitted, app.backend.now(), None).with_cold_storage(cold_storage);
    let deadline = Deadline::within(app.options.query_timeout);
    let mut loaded = LoadedTrace {
        trace: Trace::default(),
        missing: Vec::new(),
        partial_reason: None,
        last_records: LastRecords::default(),
        memory: app.backend.search().supervise_query().reserve(0),
    };
    let mut spans = Vec::new();
    let mut bytes = 0;
    while let Some(page) = pager.next(app, deadline).await? {
        for row in &page.answer.rows {
            if let Some(OwnedValue::Id(record)) = row.get("_id")
                && is_wanted(record)
            {
                loaded.last_records.add(*record);
                spans.extend(span_of(row));
                bytes += size_of::<Span>() + row.size();
            }
        }
        loaded.memory.set(bytes);
        loaded.memory.supervisor().check()?;
        if loaded.missing.is_empty() {
            loaded.missing = page.missing;
        }
        if !page.answer.complete {
            loaded.partial_reason = page.answer.partial_reason.or(Some(page.answer.problems.join("; ")));
        }
        if bytes > TRACE_BYTES_MAX && !pager.is_done() {
            let reason = format!("the trace is so large that only its latest {} spans are shown", spans.len());
            loaded.partial_reason = Some(reason);
            break;
        }
    }
    loaded.trace = Trace::new(spans);
    Ok(loaded)
}

/// Decodes a row of class `traces`. Returns `None` if it lacks its time or its ids.
pub(crate) fn span_of(row: &Row) -> Option<Span> {
    let Some(OwnedValue::Time(start)) = row.get("_time") else { return None };
    Span::from_fields(*start, row.columns().map(|(field, value)| (field, attribute_value(value))))
}

fn attribute_value(value: &OwnedValue) -> AttributeValue {
    match value {
        OwnedValue::Null | OwnedValue::Id(_) => AttributeValue::Null,
        OwnedValue::Bool(value) => AttributeValue::Bool(*value),
        OwnedValue::Int(number) => AttributeValue::Int(*number),
        OwnedValue::Float(number) => AttributeValue::Float(*number),
        OwnedValue::Str(text) => AttributeValue::Str(text.clone()),
        OwnedValue::Bytes(bytes) => AttributeValue::Bytes(bytes.clone()),
        OwnedValue::Time(time) => AttributeValue::Int(time.0),
        OwnedValue::List(items) => AttributeValue::List(items.iter().map(attribute_value).collect()),
    }
}
