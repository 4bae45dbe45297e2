//! Finds the ids of the local events that match the filter of an erasure.

use vigil_backend::QueryRequest;
use vigil_index::limits::ANSWER_ROWS_MAX;
use vigil_index::{Cursor, OwnedValue};
use vigil_model::{Class, ClassSet, EventId, RequestId};
use vigil_query::{Permission, Pipe, Query, TimeRange};

use super::Privacy;
use super::error::SearchError;
use crate::base::clock;
use crate::crdt::erased::search_filter;
use crate::node::access::accounts;

/// Maximum number of events that one search returns.
const BATCH_MAX: usize = 100_000;

/// The result of a search.
#[derive(Debug, Default)]
pub(super) struct Matches {
    pub(super) ids: Vec<EventId>,
    /// Whether the search ended at [`BATCH_MAX`] events.
    pub(super) has_more: bool,
    /// Why some events could not be searched. It never quotes the filter.
    pub(super) problem: Option<String>,
}

impl Matches {
    pub(super) fn is_complete(&self) -> bool {
        !self.has_more && self.problem.is_none()
    }
}

impl Privacy {
    /// Returns the matching events on this disk that are `wanted`, among the records of the times `stored`. Events that
    /// hold accounts or filters in use are left out. Error messages may quote the filter, so they are not passed on.
    ///
    /// `earlier` are the requests that were made for the same filter, whose definitions of series may be gone.
    pub(super) async fn find(
        &self,
        query: Query,
        stored: TimeRange,
        classes: ClassSet,
        earlier: &[RequestId],
        wanted: impl Fn(&EventId) -> bool,
    ) -> Result<Matches, SearchError> {
        let now = clock::now();
        let mut of_events = Query { time: query.time.intersect(&stored), ..query.clone() };
        of_events.pipes.push(Pipe::Fields(vec!["_id".to_owned()]));
        let control = self.members.snapshot();
        let mut spared = accounts::events(&control);
        spared.extend(search_filter::events_in_use(&control));
        let mut matches = Matches::default();
        for class in classes.iter() {
            if class == Class::Metrics {
                let permitted = Permission::everything().allow(query.clone(), class)?;
                let series =
                    self.find_series(permitted, stored, earlier.to_vec()).await.map_err(|_| SearchError::Query)?;
                matches.ids.extend(series.ids.into_iter().filter(&wanted));
                if series.partial_reason.is_some() {
                    matches.problem = Some("some metrics could not be searched; run: vigil audit verify".to_owned());
                }
                continue;
            }
            let mut of_class = of_events.clone();
            if class == Class::Traces {
                of_class.filter = of_class.filter.with_span_attributes();
            }
            let permitted = Permission::everything().allow(of_class, class)?;
            let mut cursor: Option<Cursor> = None;
            loop {
                let request = QueryRequest {
                    permitted: permitted.clone(),
                    limit: ANSWER_ROWS_MAX,
                    reference_time: now,
                    cursor,
                    sensitive: true,
                    cold_storage: false,
                    hints: false,
                };
                let answer = self.queries.clone().answer_alone(request).await;
                let answer = answer.map_err(|_| SearchError::Query)?.answer;
                let ids = answer.rows.iter().filter_map(|row| match row.get("_id") {
                    Some(OwnedValue::Id(id)) => Some(*id),
                    _ => None,
                });
                matches.ids.extend(ids.filter(|id| !spared.contains(id) && wanted(id)));
                if answer.problem_count > 0 {
                    matches.problem = Some(format!("stored {class} are damaged; run: vigil audit verify"));
                } else if answer.partial_reason.is_some() && answer.cursor.is_none() {
                    matches.problem = Some(format!("the search of {class} exceeded a query limit"));
                }
                cursor = answer.cursor;
                if matches.ids.len() >= BATCH_MAX {
                    matches.has_more = true;
                    return Ok(matches);
                }
                if cursor.is_none() {
                    break;
                }
            }
        }
        Ok(matches)
    }
}
