//! The search subsystem: serves queries, event lookups and live tails.

use std::sync::Arc;

use tokio::sync::broadcast;
use vigil_backend::{
    Boxed, HolderCheck, Metrics, Neighbours, PendingMark, QueryAnswer, QueryFailure, QueryRequest, SearchBackend,
    TailBatch, TailEntry, TailMark, TailOrder, TailReceiver, TailStep,
};
use vigil_index::{QueryError, Row};
use vigil_model::{Class, EventId, NodeId};
use vigil_query::{Permission, PermittedQuery};

use super::queries::Queries;
use super::{definitions_call, holder, records_call};
use crate::base::subsystem::Subsystem;
use crate::base::task::blocking;

#[derive(Clone)]
pub(crate) struct SearchService {
    pub(crate) queries: Arc<Queries>,
    /// Carries the bodies that become durable.
    live: broadcast::Sender<TailBatch>,
}

impl SearchService {
    /// Creates the service, which from now on also answers other members.
    pub(crate) fn new(queries: Arc<Queries>, live: broadcast::Sender<TailBatch>) -> SearchService {
        let for_queries = queries.clone();
        queries.remote.serve(holder::KIND, move |asked| holder::answer(&for_queries, asked));
        let for_records = queries.clone();
        queries.remote.serve(records_call::KIND, move |asked| records_call::answer(&for_records, asked));
        let for_definitions = queries.clone();
        let answer = move |asked: &crate::index::remote::Asked| definitions_call::answer(&for_definitions, asked);
        queries.remote.serve_holders(definitions_call::KIND, answer);
        queries.remote.serve_checks();
        SearchService { queries, live }
    }
}

impl Subsystem for SearchService {
    fn metrics(&self, metrics: &mut Metrics) {
        self.queries.tally.collect_metrics(&self.queries.memory, metrics);
        self.queries.remote.collect_metrics(metrics);
    }
}

impl SearchBackend for SearchService {
    fn query(&self, request: QueryRequest) -> Boxed<'static, Result<QueryAnswer, QueryFailure>> {
        let queries = self.queries.clone();
        Box::pin(async move { queries.answer(request).await })
    }

    fn query_locally(&self, request: QueryRequest) -> Boxed<'static, Result<QueryAnswer, QueryFailure>> {
        Box::pin(self.queries.clone().answer_locally(request))
    }

    fn supervise_query(&self) -> vigil_index::Supervisor {
        self.queries.supervise()
    }

    fn event(&self, id: EventId, permission: Permission) -> Boxed<'static, Result<Option<Row>, QueryFailure>> {
        Box::pin(self.queries.clone().supervised(move |queries, supervisor| {
            queries.events(&[id], &permission, supervisor)?.pop().unwrap_or(Ok(None))
        }))
    }

    fn events(
        &self,
        ids: Vec<EventId>,
        permission: Permission,
    ) -> Boxed<'static, Result<Vec<Option<Row>>, QueryFailure>> {
        let without_reason = |row| if matches!(row, Err(QueryFailure::Absent(_))) { Ok(None) } else { row };
        Box::pin(self.queries.clone().supervised(move |queries, supervisor| {
            queries.events(&ids, &permission, supervisor)?.into_iter().map(without_reason).collect()
        }))
    }

    fn context(
        &self,
        id: EventId,
        before: usize,
        after: usize,
        permission: Permission,
    ) -> Boxed<'static, Result<Option<Neighbours>, QueryFailure>> {
        let queries = self.queries.clone();
        Box::pin(queries.supervised(move |it, supervisor| it.neighbours(id, before, after, &permission, supervisor)))
    }

    fn check_holders(&self) -> Boxed<'static, Result<Option<HolderCheck>, QueryFailure>> {
        Box::pin(self.queries.remote.clone().check())
    }

    fn tail(&self) -> TailReceiver {
        self.live.subscribe()
    }

    fn batches_after(&self, local_seq: u64, bytes: usize) -> Boxed<'static, Result<Vec<TailBatch>, QueryFailure>> {
        let queries = self.queries.clone();
        Box::pin(async move {
            queries.shared.startup_barrier.wait().await;
            let batches = blocking(move || queries.reader.arrivals_after(local_seq, bytes));
            batches.await?.map_err(|error| QueryFailure::Failed(error.to_string()))
        })
    }

    fn lacks_new_events(&self, class: Class) -> bool {
        self.queries.remote.lacks_new_bodies(class) || self.queries.remote.may_pause_bodies(class)
    }

    fn lacks_past_events(&self, class: Class) -> bool {
        self.queries.store.dropped().iter().any(|(_, of, _)| *of == class)
    }

    fn tail_mark(&self, class: Class, order: TailOrder) -> Boxed<'static, Result<Option<PendingMark>, QueryFailure>> {
        Box::pin(self.queries.clone().supervised(move |queries, _| {
            queries.tail_mark(class, order).map_err(|error| QueryFailure::Failed(error.to_string()))
        }))
    }

    fn incarnation(&self) -> Option<vigil_model::Timestamp> {
        self.queries.shared.incarnations.current()
    }

    fn shared_with(&self, incarnation: vigil_model::Timestamp) -> u64 {
        self.queries.shared.incarnations.shared_with(incarnation)
    }

    fn tail_entry(&self, issuer: NodeId, mark: TailMark) -> Boxed<'static, Result<TailEntry, QueryFailure>> {
        Box::pin(self.queries.clone().supervised(move |queries, _| {
            if queries.members.snapshot().member(&issuer).is_none() {
                return Err(QueryError::CursorOtherNode(issuer.to_string()).into());
            }
            queries.tail_entry(&mark).map_err(|error| QueryFailure::Failed(error.to_string()))
        }))
    }

    fn tail_step(
        &self,
        permitted: Arc<PermittedQuery>,
        order: TailOrder,
        after: TailEntry,
        bytes: usize,
    ) -> Boxed<'static, Result<TailStep, QueryFailure>> {
        let queries = self.queries.clone();
        Box::pin(queries.supervised(move |it, supervisor| it.tail_step(&permitted, order, &after, bytes, supervisor)))
    }
}
