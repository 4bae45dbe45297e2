//! What a search keeps of a matching trace.

use std::collections::BTreeMap;

use vigil_model::Timestamp;
use vigil_traces::{Parent, SpanId, Status, TraceId};

use crate::{Attribute, Intrinsic, SpanSet, Subject, Tree, Value};

/// A trace in the result of a search.
#[derive(Clone, Debug)]
pub struct Summary {
    pub trace_id: TraceId,
    /// `None` until the root span has arrived.
    pub root_service: Option<String>,
    pub root_name: Option<String>,
    pub start: Timestamp,
    pub duration_ns: i64,
    pub counts: SpanCounts,
    /// The number of spans whose parent is missing.
    pub orphans: usize,
    pub services: BTreeMap<String, SpanCounts>,
    pub sets: Vec<ListedSet>,
}

/// The number of spans, and of those that failed.
#[derive(Clone, Copy, Debug, Default)]
pub struct SpanCounts {
    pub spans: usize,
    pub errors: usize,
}

/// The first spans of a [`SpanSet`].
#[derive(Clone, Debug)]
pub struct ListedSet {
    /// The number of spans in the whole set.
    pub matched: usize,
    pub spans: Vec<ListedSpan>,
    pub attributes: Vec<(String, Value<'static>)>,
}

/// A matching span, with the attributes that the query names.
#[derive(Clone, Debug)]
pub struct ListedSpan {
    pub span_id: SpanId,
    pub service: String,
    pub name: String,
    pub start: Timestamp,
    pub duration_ns: i64,
    pub attributes: Vec<(Attribute, Value<'static>)>,
}

impl Summary {
    /// Summarizes a trace, and lists up to `spans_per_set` spans of each set with these attributes.
    pub fn new(tree: &Tree, sets: Vec<SpanSet>, attributes: &[&Attribute], spans_per_set: usize) -> Summary {
        let trace = tree.trace();
        let mut counts = SpanCounts::default();
        let mut services: BTreeMap<String, SpanCounts> = BTreeMap::new();
        for span in trace.spans() {
            counts.add(span.status);
            services.entry(span.service().to_owned()).or_default().add(span.status);
        }
        let listed = |set: SpanSet| {
            let first = set.spans.iter().take(spans_per_set);
            let spans = first.map(|span| ListedSpan::new(tree.subject(*span), attributes)).collect();
            ListedSet { matched: set.spans.len(), spans, attributes: set.attributes }
        };
        Summary {
            trace_id: trace.spans().first().map(|span| span.trace_id).unwrap_or_default(),
            root_service: trace.root().map(|root| root.service().to_owned()),
            root_name: trace.root().map(|root| root.name.clone()),
            start: trace.start(),
            duration_ns: tree.duration_ns,
            counts,
            orphans: trace.places().iter().filter(|place| place.parent == Parent::Missing).count(),
            services,
            sets: sets.into_iter().map(listed).collect(),
        }
    }

    /// Estimates the bytes that it takes.
    pub fn size(&self) -> usize {
        let names = self.services.keys().chain(&self.root_name).map(|name| size_of::<String>() + name.len());
        let spans = self.sets.iter().flat_map(|set| &set.spans).map(ListedSpan::size);
        size_of::<Summary>() + size_of_val(self.sets.as_slice()) + names.chain(spans).sum::<usize>()
    }
}

impl SpanCounts {
    fn add(&mut self, status: Status) {
        self.spans += 1;
        self.errors += usize::from(status == Status::Error);
    }
}

impl ListedSpan {
    fn new(subject: Subject<'_>, attributes: &[&Attribute]) -> ListedSpan {
        let further = attributes.iter().filter(|attribute| !is_always_listed(attribute));
        let values = further.map(|attribute| ((*attribute).clone(), subject.get(attribute).into_owned()));
        let span = subject.span;
        ListedSpan {
            span_id: span.span_id,
            service: span.service().to_owned(),
            name: span.name.clone(),
            start: span.start,
            duration_ns: span.duration_ns,
            attributes: values.filter(|(_, value)| *value != Value::Nil).collect(),
        }
    }

    fn size(&self) -> usize {
        let attributes = self.attributes.iter().map(|(attribute, value)| attribute.name().len() + value.size());
        size_of::<ListedSpan>() + self.service.len() + self.name.len() + attributes.sum::<usize>()
    }
}

fn is_always_listed(attribute: &Attribute) -> bool {
    use Intrinsic as I;
    let Attribute::Intrinsic(intrinsic) = attribute else { return false };
    matches!(
        intrinsic,
        I::Name | I::Duration | I::SpanId | I::TraceId | I::TraceDuration | I::RootName | I::RootService
    )
}
