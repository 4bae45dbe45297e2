//! Links to the pages of the web interface, relative to its root.

use vigil_query::{FieldTest, Filter, TimeRange};

use crate::observations::{Line, Operation, Source};

pub(crate) fn search(filter: &str, time: TimeRange) -> String {
    page("search", filter, time)
}

/// Opens an event among those that match a filter.
pub(crate) fn event(line: &Line, filter: &Filter, time: TimeRange) -> String {
    format!("{}&event={}", search(&filter.to_string(), time), encoded(&line.id))
}

/// Opens an event among those of its request.
pub(crate) fn request(line: &Line, time: TimeRange) -> String {
    event(line, &Filter::any(FieldTest::Phrase(line.request.clone())), time)
}

pub(crate) fn trace(operation: &Operation) -> String {
    format!("traces/{}", encoded(&operation.trace))
}

pub(crate) fn graph(promql: &str, time: TimeRange) -> String {
    page("explore", promql, time)
}

/// Returns the filter for the events of a source.
pub(crate) fn of_source(source: &Source) -> Filter {
    match source {
        Source::Service(name) => equals("service", name),
        Source::Host(name) => equals("host", name),
        Source::Unknown => Filter::All,
    }
}

pub(crate) fn equals(field: &str, value: &str) -> Filter {
    Filter::field(field, FieldTest::Exact(value.to_owned()))
}

fn page(path: &str, query: &str, time: TimeRange) -> String {
    format!("{path}?q={}&from={}&to={}", encoded(query), time.from, time.to)
}

fn encoded(text: &str) -> String {
    form_urlencoded::byte_serialize(text.as_bytes()).collect()
}
