//! Finds the copies of spans. Queries show only one of them, and another would take its place once that is erased.

use std::collections::BTreeSet;

use vigil_index::{OwnedValue, Row};
use vigil_model::{Class, EventId, Timestamp};
use vigil_query::{FieldTest, Filter, Permission, Query, Set, TimeRange};
use vigil_traces::{SpanKey, fields};

use super::search::{Finder, check_count, note_gaps};
use crate::app::App;
use crate::http::failure::Failure;
use crate::routes::query::Pager;
use crate::routes::traces::span_of;

/// Returns the key of a row, if it is a span.
pub(super) fn key_of(id: &EventId, row: &Row) -> Option<SpanKey> {
    if id.class == Class::Traces { span_of(row).map(|span| span.key()) } else { None }
}

/// Adds the other records of these spans to `ids`, which is sorted and stays so.
pub(super) async fn add(
    app: &App,
    permission: &Permission,
    spans: &BTreeSet<SpanKey>,
    find: &mut Finder<'_>,
    ids: &mut Vec<EventId>,
) -> Result<(), Failure> {
    let (Some(first), Some(last)) = (spans.first(), spans.last()) else { return Ok(()) };
    let time = TimeRange { from: first.start, to: Timestamp(last.start.0.saturating_add(1)) };
    let span_ids = Set::Values(spans.iter().map(|span| span.span_id.to_string()).collect());
    let query = Query { time, filter: Filter::field(fields::SPAN_ID, FieldTest::In(span_ids)), pipes: Vec::new() };
    let mut pager = Pager::new(permission.allow(query, Class::Traces)?, app.backend.now(), None).sensitive();
    let named = ids.len();
    while let Some(page) = pager.next(app, find.deadline).await? {
        note_gaps(&mut find.found, &page.answer, page.missing);
        for row in &page.answer.rows {
            if let Some(OwnedValue::Id(id)) = row.get("_id")
                && ids[..named].binary_search(id).is_err()
                && key_of(id, row).is_some_and(|key| spans.contains(&key))
            {
                ids.extend(find.row(row, false));
            }
        }
        check_count(ids)?;
    }
    ids.sort_unstable();
    Ok(())
}
