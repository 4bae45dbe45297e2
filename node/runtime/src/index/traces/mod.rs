//! Computes the service map and the series of spans from the stored spans, on request.
//!
//! Nothing is written. A `Catalog` lists the bodies of each minute, and results are cached under a hash of those lists,
//! so a late or expired body changes the key of exactly the minutes that it affects.

mod bodies;
mod cache;
mod catalog;
mod copies;
mod holders;
mod map;
mod periods;
mod reader;
mod sent_spans;
mod series;

use std::sync::Arc;

use vigil_backend::{Boxed, Metrics, Missing, QueryFailure, ServiceMap, Status, TraceBackend, TraceStatus};
use vigil_model::Class;
use vigil_query::PermittedQuery;

pub(crate) use self::cache::SpanCache;
pub(crate) use self::catalog::Spans;
pub(crate) use self::copies::{Copies, SentCopies};
use crate::base::subsystem::Subsystem;
use crate::index::remote::Elsewhere;
use crate::index::search::admission::Lane;
use crate::index::search::queries::Queries;

#[derive(Clone)]
pub(crate) struct Traces {
    queries: Arc<Queries>,
}

fn stored_spans(queries: &Queries) -> u64 {
    queries.store.record_counts()[usize::from(Class::Traces.number())]
}

/// Describes missing spans in a warning.
fn warning(missing: &Missing) -> String {
    format!("spans of {} ({})", missing.node, missing.reason)
}

/// Returns the names of the members that take in spans, or may do so, of which this node lacks some.
pub(crate) fn members_with_missing_spans(queries: &Queries) -> Vec<String> {
    let mut names: Vec<String> = queries.missing_members(Class::Traces).into_iter().map(|it| it.node).collect();
    if names.is_empty() {
        return names;
    }
    let mut logs = queries.store.log_heads();
    logs.retain(|head| {
        let is_followed = queries.rows.interest.follows(&queries.node, &head.log.node).has(Class::Traces);
        let has_none = queries.store.sequences(head.number, Class::Traces, 0, 1).is_ok_and(|seqs| seqs.is_empty());
        !is_followed || !has_none || !head.missing[usize::from(Class::Traces.number())].is_empty()
    });
    names.retain(|name| logs.iter().any(|head| queries.members.name(&head.log.node) == *name));
    names
}

impl Traces {
    /// Creates the subsystem, which from now on also answers other members.
    pub(crate) fn new(queries: Arc<Queries>) -> Traces {
        holders::serve_members(&queries);
        Traces { queries }
    }

    fn trace_status(&self) -> TraceStatus {
        let cache = &self.queries.span_cache;
        TraceStatus {
            spans: stored_spans(&self.queries),
            cache_bytes: cache.bytes(),
            cache_limit_bytes: cache.limit_bytes(),
            cache_needed_bytes: cache.needed_bytes(),
        }
    }
}

impl Subsystem for Traces {
    fn status(&self, status: &mut Status) {
        status.traces = Some(self.trace_status()).filter(|traces| traces.spans > 0);
    }

    fn metrics(&self, metrics: &mut Metrics) {
        let status = self.trace_status();
        metrics.gauge("vigil_spans", "Records of class traces that this node holds.", status.spans);
        metrics.gauge("vigil_span_statistics_cache_bytes", "Memory of cached statistics of spans.", status.cache_bytes);
        let help = "Spans that were read because their statistics were not cached.";
        metrics.counter("vigil_span_statistics_read_total", help, self.queries.span_cache.spans_read());
    }
}

impl TraceBackend for Traces {
    fn service_map(&self, permitted: PermittedQuery) -> Boxed<'static, Result<ServiceMap, QueryFailure>> {
        let queries = self.queries.clone();
        Box::pin(async move {
            queries.shared.startup_barrier.wait().await;
            let slot = queries.admission.admit(Lane::Events).await?;
            let supervisor = queries.supervise();
            let _cancel = supervisor.stop_on_drop();
            slot.run(move || {
                // Taken before the data, which can only grow meanwhile.
                let members = queries.missing_members(Class::Traces);
                let elsewhere = Elsewhere::new(&queries, Class::Traces, &supervisor)?;
                let spans = Spans::new(&queries, &permitted, Some(elsewhere), &supervisor);
                let map = spans.service_map(permitted.query().time, members);
                queries.tally.count(map.is_ok());
                Ok(map?)
            })
            .await?
        })
    }
}
