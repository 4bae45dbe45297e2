//! Decodes OTLP's `ExportLogsServiceRequest`, in protobuf or JSON, into events, and builds the response.
//! [`metrics`] decodes the requests of metrics, and `spans` maps the spans of an `ExportTraceServiceRequest`.
//!
//! How a log record is mapped:
//!
//! - A string body is the `message`, and is read as a [pushed line](crate::pushed). A map becomes fields, and any other
//!   value becomes the `message` as text.
//! - Attributes of the record, the resource and the scope become fields under their own names, the scope's with the
//!   prefix `otel.scope.`. Maps become dotted names, lists stay lists, and a map inside a list becomes compact JSON
//!   text. On a name conflict the resource's attribute wins, and the record's becomes `NAME_extracted`. An attribute
//!   that collides with the record's own data (a second `trace_id`, or a body field) gets a trailing underscore.
//! - `severity_number` and `severity_text` are kept, and `level` is derived from them. `trace_id` and `span_id` are
//!   hexadecimal. `flags`, `event.name` and `dropped_attributes_count` are kept if set.
//! - The event time is `time_unix_nano`, else the time parsed from the message, else `observed_time_unix_nano`, else
//!   now.
//! - Not kept: the observed time of a record with its own time, schema URLs, and the dropped-attribute counts of a
//!   resource or scope.
//!
//! A request is decoded record by record and never held decoded as a whole, so a small body cannot expand to a large
//! amount of memory.

pub mod answer;
mod items;
mod json;
pub mod messages;
pub mod metrics;
mod record;
mod spans;
mod value;

#[cfg(test)]
mod tests;

use vigil_model::Timestamp;

use self::items::{Items, Walked};
use self::record::Origin;
use crate::limits::LINE_BYTES_MAX;
use crate::pushed::Sender;
use crate::{Batch, Refusal, WriteOutcome, Writer};

pub use self::answer::{Code, Status, export_answer};

/// The wire encoding.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Encoding {
    /// Protocol buffers.
    Protobuf,
    /// OTLP's JSON encoding.
    Json,
}

/// The kind of data in a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Signal {
    Logs,
    Metrics,
    Traces,
}

/// Why a body is not a valid request. Nothing of it was accepted.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("invalid OTLP request: {0}")]
pub struct Malformed(pub(crate) String);

impl From<&str> for Malformed {
    fn from(what: &str) -> Malformed {
        Malformed(what.to_owned())
    }
}

/// A request that is decoded record by record.
pub struct Export<'b> {
    encoding: Encoding,
    total: u64,
    done: u64,
    walk: Walk<'b>,
    /// Resource and scope of the current record, or why they cannot be decoded.
    origin: Result<Origin, Refusal>,
}

impl<'b> Export<'b> {
    /// Validates a request's structure down to the records. An error inside a record is found later and rejects only
    /// that record.
    pub fn open(encoding: Encoding, body: &'b [u8]) -> Result<Export<'b>, Malformed> {
        Export::of(Signal::Logs, encoding, body)
    }

    /// Like [`Export::open`], for a request whose records are spans. They belong in a batch of class `traces`.
    pub fn open_traces(encoding: Encoding, body: &'b [u8]) -> Result<Export<'b>, Malformed> {
        Export::of(Signal::Traces, encoding, body)
    }

    fn of(signal: Signal, encoding: Encoding, body: &'b [u8]) -> Result<Export<'b>, Malformed> {
        let mut total = 0;
        for step in Walk::new(signal, encoding, body)? {
            total += u64::from(matches!(step?, Step::Record(_)));
        }
        Ok(Export { encoding, total, done: 0, walk: Walk::new(signal, encoding, body)?, origin: Ok(Origin::default()) })
    }

    /// Returns the number of log records or spans.
    pub fn total(&self) -> u64 {
        self.total
    }

    /// Writes the next record. An invalid one becomes a reject in the batch, numbered from 1. Returns `None` after the
    /// last.
    pub fn next(&mut self, writer: &mut Writer, now: Timestamp, batch: &mut Batch) -> Option<WriteOutcome> {
        loop {
            // The structure was validated in `open`, so only the end stops the walk.
            let Some(Ok(step)) = self.walk.next() else {
                writer.finish(now, batch);
                return None;
            };
            match step {
                Step::Resource(bytes) => self.origin = Origin::of_resource(self.encoding, bytes),
                Step::Scope(bytes) => self.enter(bytes),
                Step::Record(bytes) => {
                    self.done += 1;
                    return match self.write(bytes, writer, now, batch) {
                        Ok(outcome) => Some(outcome),
                        Err(refusal) => {
                            batch.reject(self.done, &refusal);
                            // The reject reports its outcome.
                            Some(WriteOutcome::Dropped)
                        }
                    };
                }
            }
        }
    }

    fn enter(&mut self, scope: &[u8]) {
        if let Ok(origin) = &mut self.origin
            && let Err(refusal) = origin.enter(self.encoding, scope)
        {
            self.origin = Err(refusal);
        }
    }

    fn write(
        &self,
        bytes: &[u8],
        writer: &mut Writer,
        now: Timestamp,
        batch: &mut Batch,
    ) -> Result<WriteOutcome, Refusal> {
        let origin = self.origin.as_ref().map_err(Refusal::clone);
        if self.walk.signal == Signal::Traces {
            return writer.span(now, batch, |draft| spans::fill(draft, origin?, self.encoding, sized(bytes)?));
        }
        writer.begin_pushed(self.done, Sender::Client);
        writer.event(now, batch, |draft| {
            let origin = origin?;
            let record = messages::log_record(self.encoding, sized(bytes)?)?;
            record::fill(draft, origin, &record)
        })
    }
}

/// Checks that the bytes are small enough to decode at once.
fn sized(bytes: &[u8]) -> Result<&[u8], Refusal> {
    if bytes.len() > LINE_BYTES_MAX { Err(Refusal::TooLong) } else { Ok(bytes) }
}

/// The next item of a request.
enum Step<'b> {
    /// The start of a `ResourceLogs`, with the bytes of its resource, if any.
    Resource(&'b [u8]),
    /// The start of a `ScopeLogs`, with the bytes of its scope, if any.
    Scope(&'b [u8]),
    /// A `LogRecord`, a `Metric` or a `Span`.
    Record(&'b [u8]),
}

/// Iterates over a request's records, yielding each resource and scope before its records.
struct Walk<'b> {
    signal: Signal,
    resources: Items<'b>,
    scopes: Items<'b>,
    records: Items<'b>,
}

impl<'b> Walk<'b> {
    fn new(signal: Signal, encoding: Encoding, body: &'b [u8]) -> Result<Walk<'b>, Malformed> {
        let resources = items::request(signal, encoding, body)?;
        Ok(Walk { signal, resources, scopes: Items::none(), records: Items::none() })
    }

    fn step(&mut self) -> Result<Option<Step<'b>>, Malformed> {
        if let Some(record) = self.records.next()? {
            return Ok(Some(Step::Record(record)));
        }
        if let Some(of_scope) = self.scopes.next()? {
            let Walked { own, inner } = self.scopes.walk_scope(self.signal, of_scope)?;
            self.records = inner;
            return Ok(Some(Step::Scope(own)));
        }
        let Some(of_resource) = self.resources.next()? else { return Ok(None) };
        let Walked { own, inner } = self.resources.walk_resource(self.signal, of_resource)?;
        self.scopes = inner;
        Ok(Some(Step::Resource(own)))
    }
}

impl<'b> Iterator for Walk<'b> {
    type Item = Result<Step<'b>, Malformed>;

    fn next(&mut self) -> Option<Self::Item> {
        self.step().transpose()
    }
}
