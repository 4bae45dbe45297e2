//! The interface through which the query front ends read events.

use std::sync::Arc;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use vigil_model::{Class, EventId, NodeId};
use vigil_query::{Permission, PermittedQuery};

use crate::{
    Boxed, Missing, Neighbours, PendingMark, QueryAnswer, QueryFailure, QueryRequest, TailBatch, TailEntry, TailMark,
    TailOrder, TailReceiver, TailStep,
};

/// Whether other members answer for the events that this node does not hold.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct HolderCheck {
    /// The names of the members that have answered.
    pub answered_by: Vec<String>,
    /// The authors of the events for which none has.
    pub missing: Vec<Missing>,
}

/// Runs queries, looks up events and follows new ones.
pub trait SearchBackend: Send + Sync {
    /// Runs a query. Dropping the future cancels it.
    fn query(&self, request: QueryRequest) -> Boxed<'static, Result<QueryAnswer, QueryFailure>>;

    /// Like [`SearchBackend::query`], but waits for no other member.
    fn query_locally(&self, request: QueryRequest) -> Boxed<'static, Result<QueryAnswer, QueryFailure>> {
        self.query(request)
    }

    /// Returns a supervisor that charges `query.memory` for what a front end holds between queries.
    fn supervise_query(&self) -> vigil_index::Supervisor {
        vigil_index::QueryMemory::new(u64::MAX).supervise(crate::requester::current())
    }

    /// Returns one event as a row, with `_id`. Returns `None` if no reachable node holds it or `permission` does not
    /// admit it; the two must be indistinguishable (see [`vigil_index::Row::event`]). An erased event is
    /// [`QueryFailure::Erased`] only for callers who may see its whole class, since for others it is no longer known
    /// whether they could see it. The same holds for [`QueryFailure::Absent`].
    fn event(
        &self,
        id: EventId,
        permission: Permission,
    ) -> Boxed<'static, Result<Option<vigil_index::Row>, QueryFailure>> {
        let rows = self.events(vec![id], permission);
        Box::pin(async move { Ok(rows.await?.pop().flatten()) })
    }

    /// Like [`Self::event`], for each of these ids, but an absent one is `None`. Sorted ids are faster, because
    /// neighbours are read together.
    fn events(
        &self,
        ids: Vec<EventId>,
        permission: Permission,
    ) -> Boxed<'static, Result<Vec<Option<vigil_index::Row>>, QueryFailure>>;

    /// Returns an event with up to `before` preceding and `after` following events of the same class, in log order.
    /// Returns `None` as [`Self::event`] does.
    fn context(
        &self,
        id: EventId,
        before: usize,
        after: usize,
        permission: Permission,
    ) -> Boxed<'static, Result<Option<Neighbours>, QueryFailure>>;

    /// Asks the members which of the events that this node lacks they hold. Returns `None` if it lacks none.
    fn check_holders(&self) -> Boxed<'static, Result<Option<HolderCheck>, QueryFailure>> {
        Box::pin(std::future::ready(Ok(None)))
    }

    /// Subscribes to records that become durable from now on.
    fn tail(&self) -> TailReceiver;

    /// Returns the bodies of blocks after this local sequence number, in order, up to about `bytes`. Used to resume an
    /// interrupted tail. Empty if there are none.
    fn batches_after(&self, local_seq: u64, bytes: usize) -> Boxed<'static, Result<Vec<TailBatch>, QueryFailure>>;

    /// Whether new events of a class may reach only other members. A tail then calls [`Self::tail_step`] instead of the
    /// two methods above.
    fn lacks_new_events(&self, _class: Class) -> bool {
        false
    }

    /// Whether events of a class have left this node's disk. A tail that resumes from a cursor then catches up with
    /// [`Self::tail_step`], which fetches them or reports them as deleted.
    fn lacks_past_events(&self, _class: Class) -> bool {
        false
    }

    /// Returns the mark of a tail that has passed everything that is here now; `None` without other members.
    fn tail_mark(&self, _class: Class, _order: TailOrder) -> Boxed<'static, Result<Option<PendingMark>, QueryFailure>> {
        Box::pin(std::future::ready(Ok(None)))
    }

    /// Names this start of the store. A restore may give the local sequence numbers of an earlier one to other blocks.
    fn incarnation(&self) -> Option<vigil_model::Timestamp> {
        None
    }

    /// Returns up to which local sequence number the store is as it was in an incarnation.
    fn shared_with(&self, _incarnation: vigil_model::Timestamp) -> u64 {
        u64::MAX
    }

    /// Returns where a tail goes on that has its mark from the member `issuer`.
    fn tail_entry(&self, issuer: NodeId, _mark: TailMark) -> Boxed<'static, Result<TailEntry, QueryFailure>> {
        Box::pin(std::future::ready(Err(vigil_index::QueryError::CursorOtherNode(issuer.to_string()).into())))
    }

    /// Returns the events of about `bytes` of the blocks that a tail has not passed yet,
    /// from their holders if necessary. It does not wait for new ones.
    fn tail_step(
        &self,
        _permitted: Arc<PermittedQuery>,
        _order: TailOrder,
        after: TailEntry,
        _bytes: usize,
    ) -> Boxed<'static, Result<TailStep, QueryFailure>> {
        Box::pin(std::future::ready(Ok(TailStep { local_seq: after.local_seq, ..TailStep::default() })))
    }
}
