//! Sends spans to a node with OTLP in protobuf, and reads traces and the service map.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::protobuf::{bytes_field, fixed64_field, integer_field};
use crate::{Answer, Client};

const STATUS_ERROR: i64 = 2;

/// A span without a kind, whose attributes are texts.
#[derive(Clone, Debug, Default)]
pub struct Span {
    pub trace: u128,
    pub id: u64,
    /// Zero in a root.
    pub parent: u64,
    pub name: String,
    pub start_ns: u64,
    pub duration_ns: u64,
    pub has_failed: bool,
    pub resource: Vec<(String, String)>,
    pub attributes: Vec<(String, String)>,
}

impl Span {
    /// Returns a root span of 10 ms with the id 1. It starts at a time in seconds since 1970.
    pub fn root(trace: u128, service: &str, second: u64) -> Span {
        let start_ns = second * 1_000_000_000;
        Span { trace, start_ns, duration_ns: 10_000_000, name: "work".to_owned(), ..Span::default() }.child(1, service)
    }

    /// Returns a child with the same name and times.
    #[must_use]
    pub fn child(&self, id: u64, service: &str) -> Span {
        Span { id, parent: self.id, resource: vec![("service.name".to_owned(), service.to_owned())], ..self.clone() }
    }

    #[must_use]
    pub fn with(mut self, key: &str, value: &str) -> Span {
        self.attributes.push((key.to_owned(), value.to_owned()));
        self
    }

    fn encode(&self) -> Vec<u8> {
        let fields = [
            bytes_field(1, &self.trace.to_be_bytes()),
            bytes_field(2, &self.id.to_be_bytes()),
            bytes_field(4, &self.parent.to_be_bytes()),
            bytes_field(5, self.name.as_bytes()),
            fixed64_field(7, self.start_ns),
            fixed64_field(8, self.start_ns + self.duration_ns),
            attributes(9, &self.attributes),
            bytes_field(15, &integer_field(3, if self.has_failed { STATUS_ERROR } else { 0 })),
        ];
        fields.concat()
    }
}

fn attributes(field: u64, pairs: &[(String, String)]) -> Vec<u8> {
    let pair = |(key, value): &(String, String)| {
        let any_value = bytes_field(1, value.as_bytes());
        bytes_field(field, &[bytes_field(1, key.as_bytes()), bytes_field(2, &any_value)].concat())
    };
    pairs.iter().flat_map(pair).collect()
}

fn body(spans: &[Span]) -> Vec<u8> {
    let mut by_resource: BTreeMap<&[(String, String)], Vec<u8>> = BTreeMap::new();
    for span in spans {
        by_resource.entry(&span.resource).or_default().extend(bytes_field(2, &span.encode()));
    }
    let mut request = Vec::new();
    for (resource, spans) in by_resource {
        request.extend(bytes_field(1, &[bytes_field(1, &attributes(1, resource)), bytes_field(2, &spans)].concat()));
    }
    request
}

impl Client {
    /// Sends spans; panics unless all of them were accepted.
    #[track_caller]
    pub fn export_spans(&self, spans: &[Span]) {
        let answer = self.try_export_spans(spans);
        assert_eq!((answer.status, answer.text.as_str()), (200, ""));
    }

    pub fn try_export_spans(&self, spans: &[Span]) -> Answer {
        let headers = [("content-type", "application/x-protobuf")];
        self.post("/v1/traces", &headers, &body(spans)).expect("the node is reachable")
    }

    /// Returns a page of a trace, or the error.
    pub fn trace(&self, id: u128, parameters: &[(&str, &str)]) -> Value {
        self.get(&format!("/v1/traces/{id:x}"), parameters).expect("the node is reachable").json()
    }

    /// Returns the service map of all spans.
    #[track_caller]
    pub fn service_map(&self) -> Value {
        let range = [("from", "1970-01-01T00:00:00Z"), ("to", "2200-01-01T00:00:00Z")];
        let answer = self.get("/v1/traces/services", &range).expect("the node is reachable");
        assert_eq!(answer.status, 200, "{}", answer.text);
        answer.json()
    }

    /// Returns a line such as `web>cart 3` for each edge of the service map, with its number of calls.
    #[track_caller]
    pub fn service_edges(&self) -> Vec<String> {
        let line = |edge: &Value| format!("{}>{} {}", edge["client"], edge["server"], edge["calls"]).replace('"', "");
        self.service_map()["edges"].as_array().expect("a list").iter().map(line).collect()
    }
}
