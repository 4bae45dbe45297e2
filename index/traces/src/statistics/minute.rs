//! Pairs the spans of a minute with their parents, and counts them.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::builder::{CompactSpan, Operation};
use super::{Calls, Connection, Extent, RecordPlace, Steps, Subject, Summary};
use crate::{Kind, SpanId, Status, TraceId};

/// The distinct spans that started in one minute.
pub struct Minute {
    operations: Vec<Operation>,
    /// All spans, sorted by their ids.
    parents: Vec<PossibleParent>,
    /// The spans whose parent is not in this minute.
    orphans: Vec<CompactSpan>,
    /// The counts of all other spans.
    settled: Steps,
    copies: Vec<RecordPlace>,
}

struct PossibleParent {
    trace_id: TraceId,
    span_id: SpanId,
    operation: usize,
}

impl Minute {
    /// `spans` must be distinct and sorted by their ids.
    pub(super) fn new(spans: &[CompactSpan], operations: Vec<Operation>, copies: Vec<RecordPlace>) -> Minute {
        let mut parents = Vec::with_capacity(spans.len());
        let mut orphans = Vec::new();
        let mut tally = Tally::new(&operations);
        for trace in spans.chunk_by(|a, b| a.trace_id == b.trace_id) {
            let first = parents.len();
            for &CompactSpan { trace_id, span_id, operation, .. } in trace {
                parents.push(PossibleParent { trace_id, span_id, operation });
            }
            for span in trace {
                match find_parent(&parents[first..], &operations, span, operations[span.operation].kind) {
                    None if span.parent_id != SpanId(0) => orphans.push(*span),
                    parent => tally.count(span, parent),
                }
            }
        }
        let settled = tally.added_to(Steps::default());
        Minute { operations, parents, orphans, settled, copies }
    }

    /// Returns the records that repeat another, in ascending order.
    pub fn copies(&self) -> &[RecordPlace] {
        &self.copies
    }

    /// Counts the spans. `neighbours` are the other minutes within [`super::PARENT_REACH_MINUTES`], in their order.
    pub fn steps(&self, neighbours: &[Arc<Minute>]) -> Steps {
        let mut tally = Tally::new(&self.operations);
        for span in &self.orphans {
            let kind = self.operations[span.operation].kind;
            let parent = neighbours.iter().find_map(|other| find_parent(&other.parents, &other.operations, span, kind));
            tally.count(span, parent);
        }
        tally.added_to(self.settled.clone())
    }

    pub fn memory_bytes(&self) -> usize {
        size_of_val(self.operations.as_slice())
            + size_of_val(self.parents.as_slice())
            + size_of_val(self.orphans.as_slice())
            + size_of_val(self.copies.as_slice())
            + self.settled.values().map(Summary::memory_bytes).sum::<usize>()
    }
}

/// Returns the operation of a span's parent. If a client and a server share an id, the server is the client's child,
/// and the parent of spans that name the id.
fn find_parent<'a>(
    parents: &[PossibleParent],
    operations: &'a [Operation],
    child: &CompactSpan,
    kind: Kind,
) -> Option<&'a Operation> {
    let with_id = |id: SpanId| {
        let ids = (child.trace_id, id);
        let first = parents.partition_point(|parent| (parent.trace_id, parent.span_id) < ids);
        let sides = parents[first..].iter().take(2).filter(move |parent| (parent.trace_id, parent.span_id) == ids);
        sides.map(move |parent| &operations[parent.operation])
    };
    if kind == Kind::Server
        && let Some(client) = with_id(child.span_id).find(|side| side.kind == Kind::Client)
    {
        return Some(client);
    }
    with_id(child.parent_id).min_by_key(|side| side.kind == Kind::Client)
}

type CallsByStep = BTreeMap<Extent, Calls>;

/// Counts by the index of the operation, which spares comparing texts for every span.
struct Tally<'a> {
    operations: &'a [Operation],
    counts: Vec<OperationCounts<'a>>,
}

#[derive(Clone, Default)]
struct OperationCounts<'a> {
    all: CallsByStep,
    entering: CallsByStep,
    by_client: BTreeMap<(&'a Arc<str>, Connection), CallsByStep>,
}

impl<'a> Tally<'a> {
    fn new(operations: &'a [Operation]) -> Tally<'a> {
        Tally { operations, counts: vec![OperationCounts::default(); operations.len()] }
    }

    fn count(&mut self, span: &CompactSpan, parent: Option<&'a Operation>) {
        let operation = &self.operations[span.operation];
        let counts = &mut self.counts[span.operation];
        let extent = Extent::of(span.start, span.duration_ns);
        let has_failed = operation.status == Status::Error;
        counts.all.entry(extent).or_default().add(span.duration_ns, has_failed, span.weight);

        let receives = matches!(operation.kind, Kind::Server | Kind::Consumer);
        let comes_from_outside = parent.is_none_or(|parent| parent.service != operation.service);
        if receives || comes_from_outside {
            counts.entering.entry(extent).or_default().add(span.duration_ns, has_failed, span.weight);
        }

        let Some(parent) = parent else { return };
        let sends = matches!(parent.kind, Kind::Client | Kind::Producer);
        if comes_from_outside || (sends && receives) {
            let is_message = parent.kind == Kind::Producer || operation.kind == Kind::Consumer;
            let connection = if is_message { Connection::Messaging } else { Connection::Direct };
            // A client that times out has failed, whatever the server says.
            let has_failed = has_failed || (sends && parent.status == Status::Error);
            let edge = counts.by_client.entry((&parent.service, connection)).or_default();
            edge.entry(extent).or_default().add(span.duration_ns, has_failed, span.weight);
        }
    }

    fn added_to(self, mut steps: Steps) -> Steps {
        let mut add = |subject: Subject, calls: &CallsByStep| {
            calls.iter().for_each(|(extent, calls)| steps.entry(*extent).or_default().add(&subject, calls));
        };
        // The indexes follow the order of arrival, on which the rounding of sums must not depend.
        let mut sorted: Vec<_> = self.operations.iter().zip(&self.counts).collect();
        sorted.sort_by_key(|(operation, _)| *operation);
        for (Operation { service, name, kind, status, database }, counts) in sorted {
            let own = Subject::Operation { service: service.clone(), name: name.clone(), kind: *kind, status: *status };
            add(own, &counts.all);
            add(Subject::Service(service.clone()), &counts.entering);
            for (&(client, connection), calls) in &counts.by_client {
                add(Subject::Edge { client: client.clone(), server: service.clone(), connection }, calls);
            }
            // A database sends no spans, so its client's stand in.
            if let Some(server) = database.clone() {
                add(Subject::Edge { client: service.clone(), server, connection: Connection::Database }, &counts.all);
            }
        }
        steps
    }
}
