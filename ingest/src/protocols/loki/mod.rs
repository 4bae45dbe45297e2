//! Decodes Loki's push API: streams with labels, whose lines each have a time and metadata.
//!
//! Labels and metadata become fields under their own names, except that `message` becomes `message_`. The line is the
//! message, and is [read](crate::pushed) if the source asks for it. On a name conflict the label wins, then the metadata, and
//! the loser becomes `NAME_extracted`, as in Loki. Also as in Loki, two fields are added if missing: `service_name`,
//! from the first label that names a service, and `detected_level`, one of seven levels, from labels, metadata or the
//! line. Where Loki would write `unknown_service` or `unknown`, no field is stored, but queries through Loki's API
//! still return these values. The label names are stored in `_stream_fields`.

mod json;
mod labels;
mod level;
mod protobuf;
mod words;

use std::borrow::Cow;

use vigil_model::{Timestamp, Value};
use vigil_query::logql::{DETECTED_LEVEL, SERVICE_NAME};
use vigil_query::stream::{STREAM_FIELDS, Sent, stream_fields};

use crate::limits::{LINE_BYTES_MAX, WHOLE_BATCH_BYTES_MAX};

pub use self::json::json;
pub use self::protobuf::protobuf;
use super::tally::Tally;
use super::wire::Malformed;
use crate::event::{MESSAGE, PARSE_ERROR, SOURCE};
use crate::pushed::Sender;
use crate::writer::Writer;
use crate::{Batch, Refusal};

/// Why a whole push is rejected. No events were created from it.
#[derive(Debug, thiserror::Error)]
pub enum Undecodable {
    /// The protobuf is malformed.
    #[error("the body is not a Loki PushRequest: {0}")]
    Protobuf(#[from] Malformed),
    /// The JSON is malformed.
    #[error("the body is not a Loki push request: {0}")]
    Json(#[from] serde_json::Error),
    /// It has no streams.
    #[error(
        "the push has no stream; its lines belong into `{{\"streams\": [{{\"stream\": {{…}}, \"values\": [[…]]}}]}}`"
    )]
    NoStreams,
    /// The events are too large. Labels are stored with each line, so even a small push can cause this.
    #[error(
        "the events of the push take more than {WHOLE_BATCH_BYTES_MAX} bytes with their labels; send fewer lines at once"
    )]
    TooLarge,
}

/// Labels that name a service, in order of preference.
const SERVICES: [&str; 13] = [
    "service",
    "app",
    "application",
    "app_name",
    "name",
    "app_kubernetes_io_name",
    "container",
    "container_name",
    "k8s_container_name",
    "component",
    "workload",
    "job",
    "k8s_job_name",
];

/// Ordered name-value pairs.
type Pairs<'a> = Vec<(Cow<'a, str>, Cow<'a, str>)>;

/// What all lines of a stream share.
#[derive(Debug)]
struct Stream<'a> {
    labels: Pairs<'a>,
    /// Labels that could not be parsed, and why.
    broken: Option<(&'a str, labels::LabelsError)>,
    /// The precomputed value of [`STREAM_FIELDS`] for the common case: an unparsed line without a `source` field.
    fields: String,
}

/// One line.
#[derive(Debug)]
struct Entry<'a> {
    time: Timestamp,
    line: &'a [u8],
    metadata: Pairs<'a>,
}

impl<'a> Stream<'a> {
    fn new(labels: Pairs<'a>) -> Stream<'a> {
        Stream { fields: Stream::fields(&labels, Sent::default()), labels, broken: None }
    }

    fn fields(labels: &Pairs<'_>, sent: Sent) -> String {
        let names = labels.iter().filter(|(_, value)| !value.is_empty()).map(|(name, _)| field_of(name));
        stream_fields(names.chain([SERVICE_NAME]), sent)
    }

    /// Parses labels in text form. If they do not parse, they are kept as one field.
    fn of_text(text: &'a str) -> Result<Stream<'a>, Refusal> {
        if text.len() > LINE_BYTES_MAX {
            return Err(Refusal::TooLong);
        }
        Ok(match labels::read(text) {
            Ok(labels) => Stream::new(labels),
            Err(why) => Stream { broken: Some((text, why)), ..Stream::new(Vec::new()) },
        })
    }

    fn service(&self) -> Option<&str> {
        let label = |name: &str| self.labels.iter().find(|(label, _)| label == name).map(|(_, value)| value.as_ref());
        SERVICES.iter().filter_map(|name| label(name)).find(|value| !value.is_empty())
    }
}

/// Returns the field name for a label or metadata item.
fn field_of(name: &str) -> &str {
    if name == MESSAGE { "message_" } else { name }
}

/// Writes a push into a batch.
struct Push<'w> {
    writer: &'w mut Writer,
    now: Timestamp,
    out: &'w mut Batch,
    tally: Tally,
    /// Whether the batch has no capacity for more lines.
    full: bool,
}

impl<'w> Push<'w> {
    fn new(writer: &'w mut Writer, now: Timestamp, out: &'w mut Batch) -> Push<'w> {
        Push { writer, now, out, tally: Tally::default(), full: false }
    }

    /// Returns the result for a body with this many streams.
    fn end(self, streams: u64) -> Result<Tally, Undecodable> {
        let tally = self.tally.finish(self.writer, self.now, self.out);
        match (streams, self.full) {
            (0, _) => Err(Undecodable::NoStreams),
            (_, true) => Err(Undecodable::TooLarge),
            _ => Ok(tally),
        }
    }

    fn entry(&mut self, stream: &Stream<'_>, entry: &Entry<'_>) {
        self.full |= self.out.waiting_bytes() > WHOLE_BATCH_BYTES_MAX;
        if self.full {
            return;
        }
        self.writer.begin_pushed(self.tally.items() + 1, Sender::OfStream);
        let parsed = self.writer.replaces_pushed_lines();
        let outcome = self.writer.event(self.now, self.out, |draft| {
            let labels = &stream.labels;
            let metadata = &entry.metadata;
            if let Some((text, why)) = &stream.broken {
                draft.text("labels", text)?;
                draft.text(PARSE_ERROR, &format!("labels of loki: {why}"))?;
            }
            let line = String::from_utf8_lossy(entry.line);
            if matches!(line, Cow::Owned(_)) {
                draft.text(PARSE_ERROR, "invalid utf-8")?;
            }
            draft.time = Some(entry.time);
            draft.message(&line)?;
            for (name, value) in metadata.iter().chain(labels).filter(|(_, value)| !value.is_empty()) {
                draft.outer(field_of(name), Value::Str(value))?;
            }
            if let Some(service) = stream.service()
                && !draft.has(SERVICE_NAME)
            {
                draft.text(SERVICE_NAME, service)?;
            }
            match (Sent { source: draft.has(SOURCE), parsed }) {
                Sent { source: false, parsed: false } => draft.text(STREAM_FIELDS, &stream.fields)?,
                sent => draft.text(STREAM_FIELDS, &Stream::fields(&stream.labels, sent))?,
            }
            match draft.has(DETECTED_LEVEL) {
                true => Ok(()),
                false => level::of(labels, metadata, &line).map_or(Ok(()), |level| draft.text(DETECTED_LEVEL, level)),
            }
        });
        self.tally.note(outcome, self.out);
    }

    fn reject(&mut self, refusal: Refusal, item: &[u8]) {
        self.tally.reject(refusal, self.writer, item, self.now, self.out);
    }
}
