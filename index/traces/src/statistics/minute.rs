//! Pairs the spans of a minute with their callers, which are their parents and the spans that they link to.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use super::builder::{CompactSpan, Links, SpanIds};
use super::operation::{Destination, Operation};
use super::tally::Tally;
use super::{NameLimit, RecordPlace, Steps, Summary};
use crate::{Kind, SpanId, TraceId};

/// The distinct spans that started in one minute.
pub struct Minute {
    callers: Callers,
    /// The references to spans that are not in this minute.
    unresolved: Vec<Reference>,
    /// The clients and producers that no span of this minute answers, each with its position among the callers.
    unanswered: Vec<(usize, CompactSpan)>,
    /// The services that have answered at each destination.
    servers: BTreeMap<Destination, BTreeSet<Arc<str>>>,
    /// The counts that no other minute can change.
    settled: Steps,
    copies: Vec<RecordPlace>,
}

/// All spans of a minute, sorted by their ids.
struct Callers {
    spans: Vec<Caller>,
    operations: Vec<Operation>,
}

struct Caller {
    trace_id: TraceId,
    span_id: SpanId,
    operation: usize,
}

/// A span with one of its links or, without one, with its parent.
struct Reference {
    span: CompactSpan,
    link: Option<SpanIds>,
}

impl Minute {
    /// `spans` must be distinct and sorted by their ids.
    pub(super) fn new(
        spans: &[CompactSpan],
        links: &Links,
        operations: Vec<Operation>,
        copies: Vec<RecordPlace>,
    ) -> Minute {
        let callers = Callers::new(spans, operations);
        let operations = &callers.operations;
        let mut tally = Tally::new(operations);
        let mut unresolved = Vec::new();
        let mut is_answered = vec![false; spans.len()];
        for_each_reference(spans, links, |reference, among| {
            let operation = &operations[reference.span.operation];
            match callers.find(&reference, operation.kind, among) {
                Some((position, caller)) => {
                    is_answered[position] |= operation.answers(caller);
                    reference.count(Some(caller), &mut tally);
                }
                None if reference.is_root() => reference.count(None, &mut tally),
                None => unresolved.push(reference),
            }
        });
        let senders = spans.iter().copied().enumerate().filter(|(_, span)| operations[span.operation].expects_answer());
        let unanswered = senders.filter(|(position, _)| !is_answered[*position]).collect();
        let servers = tally.servers();
        let settled = tally.added_to(Steps::default());
        Minute { callers, unresolved, unanswered, servers, settled, copies }
    }

    /// Returns the records that repeat another, in ascending order.
    pub fn copies(&self) -> &[RecordPlace] {
        &self.copies
    }

    /// Counts the spans. `neighbours` are the other minutes within [`super::PARENT_REACH_MINUTES`], in their order.
    pub fn steps(&self, neighbours: &[Arc<Minute>]) -> Steps {
        let mut tally = Tally::new(&self.callers.operations);
        for reference in &self.unresolved {
            let kind = self.operation_of(&reference.span).kind;
            let found = neighbours.iter().find_map(|other| other.callers.find_anywhere(reference, kind));
            reference.count(found.map(|(_, caller)| caller), &mut tally);
        }
        self.count_unanswered(neighbours, &mut tally);
        let steps = tally.added_to(self.settled.clone());
        // Whoever adds minutes up limits the names again. This keeps small what is cached until then.
        let mut names = NameLimit::default();
        steps.into_iter().map(|(extent, summary)| (extent, names.apply(summary))).collect()
    }

    pub fn memory_bytes(&self) -> usize {
        size_of_val(self.callers.operations.as_slice())
            + size_of_val(self.callers.spans.as_slice())
            + size_of_val(self.unresolved.as_slice())
            + size_of_val(self.unanswered.as_slice())
            + self.servers.len() * size_of::<(Destination, BTreeSet<Arc<str>>)>()
            + size_of_val(self.copies.as_slice())
            + self.settled.values().map(Summary::memory_bytes).sum::<usize>()
    }

    fn operation_of(&self, span: &CompactSpan) -> &Operation {
        &self.callers.operations[span.operation]
    }

    /// A server that is down or not instrumented sends no spans, so those of its clients stand in.
    fn count_unanswered<'a>(&'a self, neighbours: &'a [Arc<Minute>], tally: &mut Tally<'a>) {
        if self.unanswered.is_empty() {
            return;
        }
        let answered = self.answered_by(neighbours);
        let mut servers = BTreeMap::new();
        for (_, span) in self.unanswered.iter().filter(|(position, _)| !answered.contains(position)) {
            let presume = || self.presumed_server(self.operation_of(span), neighbours);
            if let Some(server) = *servers.entry(span.operation).or_insert_with(presume) {
                tally.count_unanswered(span, server);
            }
        }
    }

    /// Returns the positions of the callers that spans of other minutes answer.
    fn answered_by(&self, neighbours: &[Arc<Minute>]) -> BTreeSet<usize> {
        let mut answered = BTreeSet::new();
        for other in neighbours {
            for reference in &other.unresolved {
                let operation = other.operation_of(&reference.span);
                if let Some((position, caller)) = self.callers.find_anywhere(reference, operation.kind)
                    && operation.answers(caller)
                {
                    answered.insert(position);
                }
            }
        }
        answered
    }

    /// Returns the one service that answers other calls to the same destination, or else the sender's name for it.
    fn presumed_server<'a>(&'a self, sender: &'a Operation, neighbours: &'a [Arc<Minute>]) -> Option<&'a Arc<str>> {
        let destination = sender.destination();
        let minutes = neighbours.iter().map(Arc::as_ref).chain([self]);
        let servers: BTreeSet<_> = minutes.filter_map(|minute| minute.servers.get(&destination)).flatten().collect();
        if servers.len() == 1 { servers.first().copied() } else { sender.peer.as_ref() }
    }
}

/// Visits each reference, with the positions at which its caller can be.
fn for_each_reference(spans: &[CompactSpan], links: &Links, mut visit: impl FnMut(Reference, Range<usize>)) {
    let mut first = 0;
    for trace in spans.chunk_by(|a, b| a.trace_id == b.trace_id) {
        for &span in trace {
            visit(Reference { span, link: None }, first..first + trace.len());
            for &link in links.get(&span.place).into_iter().flatten() {
                visit(Reference { span, link: Some(link) }, 0..spans.len());
            }
        }
        first += trace.len();
    }
}

impl Reference {
    fn is_root(&self) -> bool {
        self.link.is_none() && self.span.parent_id == SpanId(0)
    }

    fn count<'a>(&self, caller: Option<&'a Operation>, tally: &mut Tally<'a>) {
        if self.link.is_none() {
            tally.count_span(&self.span, caller);
        }
        if let Some(caller) = caller {
            tally.count_call(&self.span, caller);
        }
    }
}

impl Callers {
    fn new(spans: &[CompactSpan], operations: Vec<Operation>) -> Callers {
        let caller = |&CompactSpan { trace_id, span_id, operation, .. }| Caller { trace_id, span_id, operation };
        Callers { spans: spans.iter().map(caller).collect(), operations }
    }

    fn find_anywhere(&self, reference: &Reference, kind: Kind) -> Option<(usize, &Operation)> {
        self.find(reference, kind, 0..self.spans.len())
    }

    /// Returns the position and the operation of the caller that a span of this kind refers to. If a client and a
    /// server share an id, the server is the client's child, and the caller of spans that name the id.
    fn find(&self, reference: &Reference, kind: Kind, among: Range<usize>) -> Option<(usize, &Operation)> {
        let Reference { span, link } = reference;
        let is_client = |(_, side): &(usize, &Operation)| side.kind == Kind::Client;
        if link.is_none()
            && kind == Kind::Server
            && let Some(client) = self.with_ids((span.trace_id, span.span_id), among.clone()).find(is_client)
        {
            return Some(client);
        }
        let named = link.unwrap_or((span.trace_id, span.parent_id));
        self.with_ids(named, among).min_by_key(is_client)
    }

    fn with_ids(&self, ids: SpanIds, among: Range<usize>) -> impl Iterator<Item = (usize, &Operation)> {
        let ids_of = |caller: &Caller| (caller.trace_id, caller.span_id);
        let first = among.start + self.spans[among.clone()].partition_point(|caller| ids_of(caller) < ids);
        let sides = (first..among.end).take(2).filter(move |position| ids_of(&self.spans[*position]) == ids);
        sides.map(|position| (position, &self.operations[self.spans[position].operation]))
    }
}
