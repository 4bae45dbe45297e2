//! Counts the spans of a minute for their operations, services and edges.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use vigil_model::Timestamp;

use super::builder::CompactSpan;
use super::operation::{Destination, Operation};
use super::{Call, Calls, Connection, Extent, Steps, Subject};

type CallsByStep = BTreeMap<Extent, Calls>;

/// Counts by the index of the operation, which spares comparing texts for every span.
pub(super) struct Tally<'a> {
    operations: &'a [Operation],
    counts: Vec<OperationCounts<'a>>,
}

#[derive(Clone, Default)]
struct OperationCounts<'a> {
    all: CallsByStep,
    entering: CallsByStep,
    by_caller: BTreeMap<&'a Operation, CallsByStep>,
    unanswered_by_server: BTreeMap<&'a Arc<str>, CallsByStep>,
}

impl<'a> Tally<'a> {
    pub(super) fn new(operations: &'a [Operation]) -> Tally<'a> {
        Tally { operations, counts: vec![OperationCounts::default(); operations.len()] }
    }

    /// Counts a span for its operation and, if a request enters there, for its service.
    pub(super) fn count_span(&mut self, span: &CompactSpan, parent: Option<&Operation>) {
        let operation = &self.operations[span.operation];
        let counts = &mut self.counts[span.operation];
        count(&mut counts.all, span, operation.has_failed());
        let comes_from_outside = parent.is_none_or(|parent| parent.service != operation.service);
        if operation.receives() || comes_from_outside {
            count(&mut counts.entering, span, operation.has_failed());
        }
    }

    /// Counts a span for the edge from its caller, if they make one.
    pub(super) fn count_call(&mut self, span: &CompactSpan, caller: &'a Operation) {
        let operation = &self.operations[span.operation];
        if operation.is_called_by(caller) {
            // A client that times out has failed, whatever the server says.
            let has_failed = operation.has_failed() || (caller.sends() && caller.has_failed());
            let edge = self.counts[span.operation].by_caller.entry(caller).or_default();
            count(edge, span, has_failed);
        }
    }

    /// Counts a client or producer for the edge to a server that has no span of the call.
    pub(super) fn count_unanswered(&mut self, span: &CompactSpan, server: &'a Arc<str>) {
        let edge = self.counts[span.operation].unanswered_by_server.entry(server).or_default();
        count(edge, span, self.operations[span.operation].has_failed());
    }

    /// Returns the services that have answered at each destination.
    pub(super) fn servers(&self) -> BTreeMap<Destination, BTreeSet<Arc<str>>> {
        let mut servers: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
        for (operation, counts) in self.operations.iter().zip(&self.counts) {
            for caller in counts.by_caller.keys().filter(|caller| caller.expects_answer()) {
                servers.entry(caller.destination()).or_default().insert(operation.service.clone());
            }
        }
        servers
    }

    pub(super) fn added_to(self, mut steps: Steps) -> Steps {
        let mut add = |subject: Subject, calls: &CallsByStep| {
            calls.iter().for_each(|(extent, calls)| steps.entry(*extent).or_default().add(&subject, calls));
        };
        // The indexes follow the order of arrival, on which the rounding of sums must not depend.
        let mut sorted: Vec<_> = self.operations.iter().zip(&self.counts).collect();
        sorted.sort_by_key(|(operation, _)| *operation);
        for (operation, counts) in sorted {
            let Operation { service, name, kind, status, database, .. } = operation;
            let own = Subject::Operation { service: service.clone(), name: name.clone(), kind: *kind, status: *status };
            add(own, &counts.all);
            add(Subject::Service(service.clone()), &counts.entering);
            for (caller, calls) in &counts.by_caller {
                add(edge(&caller.service, service, operation.connection_from(caller)), calls);
            }
            for (server, calls) in &counts.unanswered_by_server {
                add(edge(service, server, operation.outgoing_connection()), calls);
            }
            if let Some(database) = database {
                add(edge(service, database, Connection::Database), &counts.all);
            }
        }
        steps
    }
}

fn count(calls: &mut CallsByStep, span: &CompactSpan, has_failed: bool) {
    let &CompactSpan { trace_id, start, duration_ns, weight, .. } = span;
    let call = Call { duration_ns, end: Timestamp(start.0.saturating_add(duration_ns)), trace_id };
    calls.entry(Extent::of(start, duration_ns)).or_default().add(call, has_failed, weight);
}

fn edge(client: &Arc<str>, server: &Arc<str>, connection: Connection) -> Subject {
    Subject::Edge { client: client.clone(), server: server.clone(), connection }
}
