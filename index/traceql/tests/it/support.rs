//! A small trace, and helpers to query it.

use vigil_model::Timestamp;
use vigil_traceql::{Pipeline, Query, Tree, parse};
use vigil_traces::{AttributeValue, Event, Kind, Link, Span, SpanId, Status, Trace, TraceId};

pub(crate) const SECOND: i64 = 1_000_000_000;

pub(crate) fn pipeline(text: &str) -> Pipeline {
    match parse(text) {
        Ok(Query::Search(pipeline)) => pipeline,
        other => panic!("{text}: {other:?}"),
    }
}

/// Returns a span that starts at second `id` and lasts `id` tenths of a second. Parent 0 makes it a root.
pub(crate) fn span(id: u64, parent: u64, service: &str, name: &str) -> Span {
    Span {
        trace_id: TraceId(0xab),
        span_id: SpanId(id),
        parent_span_id: (parent != 0).then_some(SpanId(parent)),
        name: name.to_owned(),
        start: Timestamp(id as i64 * SECOND),
        duration_ns: id as i64 * SECOND / 10,
        resource: [("service.name".to_owned(), text(service))].into(),
        ..Span::default()
    }
}

fn text(text: &str) -> AttributeValue {
    AttributeValue::Str(text.to_owned())
}

/// 1 calls 2 and 5, 2 calls 3 and 4, and the parent of 6 is missing.
pub(crate) fn shop() -> Tree {
    let mut checkout = Span { kind: Kind::Server, ..span(1, 0, "web", "checkout") };
    checkout.attributes.insert("code".to_owned(), AttributeValue::Int(503));
    checkout.attributes.insert("the tags".to_owned(), AttributeValue::List(vec![text("a"), text("b")]));
    let mut charge = Span { status: Status::Error, ..span(2, 1, "pay", "charge") };
    charge.attributes.insert("code".to_owned(), text("503"));
    let attributes = [("stack".to_owned(), text("main\ntimeout\n"))].into();
    charge.events = vec![Event::default(), Event { time: charge.end(), name: "exception".to_owned(), attributes }];
    let mut render = span(5, 1, "web", "render");
    render.links.push(Link { trace_id: TraceId(0xcd), ..Link::default() });
    let others = [span(3, 2, "db", "select"), span(4, 2, "db", "update"), span(6, 99, "mail", "send")];
    Tree::new(Trace::new([[checkout, charge, render], others].concat()))
}

/// Returns the sorted ids of the matching spans.
pub(crate) fn found(tree: &Tree, query: &str) -> Vec<u64> {
    let indexes = pipeline(query).evaluate(tree).into_iter().flat_map(|set| set.spans);
    let mut ids: Vec<u64> = indexes.map(|index| tree.subject(index).span.span_id.0).collect();
    ids.sort_unstable();
    ids
}
