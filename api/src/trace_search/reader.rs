//! What the queries of one request share: permission, deadline, memory and warnings.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, PoisonError};

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use vigil_backend::{Access, FailureKind, MissingKind};
use vigil_index::{Reservation, Row, Supervisor};
use vigil_model::{Class, Timestamp};
use vigil_query::{Filter, Permission, Pipe, Query, TimeRange};
use vigil_traces::TraceId;

use crate::app::App;
use crate::auth::access;
use crate::compat::gaps::Gaps;
use crate::http::failure::{Failure, refusal};
use crate::http::params::Params;
use crate::routes::query::{Deadline, Pager};
use crate::routes::sync;
use crate::routes::traces::{LoadedTrace, load_trace};

/// Reads spans for one request.
pub(crate) struct SpanReader {
    pub(crate) app: Arc<App>,
    pub(crate) permission: Permission,
    pub(crate) now: Timestamp,
    /// What the response may lack.
    pub(crate) gaps: Gaps,
    pub(super) deadline: Deadline,
    pub(super) supervisor: Supervisor,
    held: Mutex<Reservation>,
}

impl FromRequestParts<Arc<App>> for SpanReader {
    type Rejection = Failure;

    async fn from_request_parts(parts: &mut Parts, app: &Arc<App>) -> Result<SpanReader, Failure> {
        let now = app.backend.now();
        let access = parts.extensions.get::<Access>().expect("the guard has admitted the request");
        let time_limit = sync::time_limit(&mut Params::of_uri(&parts.uri))?.unwrap_or(app.options.query_timeout);
        let supervisor = app.backend.search().supervise_query();
        Ok(SpanReader {
            app: Arc::clone(app),
            permission: access::permission(access, now)?,
            now,
            gaps: parts.extensions.get().cloned().unwrap_or_default(),
            deadline: Deadline::within(time_limit),
            held: Mutex::new(supervisor.reserve(0)),
            supervisor,
        })
    }
}

impl SpanReader {
    /// Loads a trace of any age. It has no spans if it was not found.
    pub(crate) async fn trace(&self, id: &str) -> Result<LoadedTrace, Failure> {
        let id: TraceId = id.parse().map_err(|error| Failure::parameter("id", error))?;
        let loaded = self.deadline.limit(load_trace(&self.app, &self.permission, id, false)).await??;
        self.gaps.note_missing(&loaded.missing);
        self.gaps.warn(loaded.partial_reason.clone());
        self.gaps.refuse_doubtful_empty(loaded.trace.spans())?;
        Ok(loaded)
    }

    /// Loads a trace of any age, and fails if it has no spans.
    pub(crate) async fn existing_trace(&self, id: &str) -> Result<LoadedTrace, Failure> {
        let loaded = self.trace(id).await?;
        if loaded.trace.spans().is_empty() {
            let message = [vec!["trace not found".to_owned()], self.gaps.warnings()].concat().join("; ");
            return Err(refusal(FailureKind::NotFound, "no_such_trace", &message, "a span is sent after it has ended"));
        }
        Ok(loaded)
    }

    /// Charges `query.memory` until the end of the request.
    pub(super) fn hold(&self, bytes: usize) -> Result<(), Failure> {
        self.held.lock().unwrap_or_else(PoisonError::into_inner).grow(bytes);
        Ok(self.supervisor.check()?)
    }

    pub(super) fn pager(&self, time: TimeRange, filter: Filter, pipes: Vec<Pipe>) -> Result<Pager, Failure> {
        let permitted = self.permission.allow(Query { time, filter, pipes }, Class::Traces)?;
        Ok(Pager::new(permitted, self.now, None))
    }

    pub(super) async fn page(&self, pager: &mut Pager) -> Result<Option<Vec<Row>>, Failure> {
        let Some(page) = pager.next(&self.app, self.deadline).await? else { return Ok(None) };
        self.gaps.note(&page);
        Ok(Some(page.answer.rows))
    }

    /// Reads a page of a query that looks beyond the requested range. What has left the disk there is not missing.
    pub(super) async fn surrounding_page(&self, pager: &mut Pager) -> Result<Option<Vec<Row>>, Failure> {
        let Some(mut page) = pager.next(&self.app, self.deadline).await? else { return Ok(None) };
        page.missing.retain(|missing| !matches!(missing.kind, MissingKind::Deleted | MissingKind::Archived));
        self.gaps.note(&page);
        Ok(Some(page.answer.rows))
    }
}

/// Returns the pipes that keep these fields, or all.
pub(super) fn projection(fields: Option<&BTreeSet<String>>) -> Vec<Pipe> {
    fields.into_iter().map(|fields| Pipe::Fields(fields.iter().cloned().collect())).collect()
}
