//! A span, decoded from the fields of its record.

use std::collections::BTreeMap;
use std::str::FromStr;

use vigil_model::{Record, Timestamp};

use crate::fields::{self, Owner};
use crate::{AttributeValue, SpanId, TraceId};

pub type Attributes = BTreeMap<String, AttributeValue>;

/// One operation within a trace.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Span {
    pub trace_id: TraceId,
    pub span_id: SpanId,
    pub parent_span_id: Option<SpanId>,
    pub name: String,
    pub kind: Kind,
    pub status: Status,
    pub status_message: String,
    pub start: Timestamp,
    /// Never negative.
    pub duration_ns: i64,
    pub trace_state: String,
    pub flags: u32,
    pub attributes: Attributes,
    pub resource: Attributes,
    pub scope_name: String,
    pub scope_version: String,
    pub scope_attributes: Attributes,
    pub events: Vec<Event>,
    pub links: Vec<Link>,
    pub dropped_attributes: u32,
    pub dropped_events: u32,
    pub dropped_links: u32,
}

/// Something that happened during a span.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Event {
    pub time: Timestamp,
    pub name: String,
    pub attributes: Attributes,
}

/// A reference to a span other than the parent.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Link {
    pub trace_id: TraceId,
    pub span_id: SpanId,
    pub trace_state: String,
    pub attributes: Attributes,
}

/// Records with the same key are copies of one span. The ids alone are no key, because Zipkin's clients give both sides
/// of a call the same id.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct SpanKey {
    pub start: Timestamp,
    pub trace_id: TraceId,
    pub span_id: SpanId,
    pub kind: Kind,
}

/// The role of a span in a call. The numbers are those of OTLP.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Kind {
    #[default]
    Unspecified = 0,
    Internal = 1,
    Server = 2,
    Client = 3,
    Producer = 4,
    Consumer = 5,
}

/// The outcome of a span. The numbers are those of OTLP.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Status {
    #[default]
    Unset = 0,
    Ok = 1,
    Error = 2,
}

impl Kind {
    /// In the order of their numbers.
    pub const ALL: [Kind; 6] =
        [Kind::Unspecified, Kind::Internal, Kind::Server, Kind::Client, Kind::Producer, Kind::Consumer];

    pub fn name(self) -> &'static str {
        match self {
            Kind::Unspecified => "unspecified",
            Kind::Internal => "internal",
            Kind::Server => "server",
            Kind::Client => "client",
            Kind::Producer => "producer",
            Kind::Consumer => "consumer",
        }
    }

    pub fn named(name: &str) -> Option<Kind> {
        Kind::ALL.into_iter().find(|kind| kind.name() == name)
    }

    /// Returns the name in OTLP's definition, such as `SPAN_KIND_SERVER`.
    pub fn otlp_name(self) -> String {
        format!("SPAN_KIND_{}", self.name().to_ascii_uppercase())
    }
}

impl Status {
    /// In the order of their numbers.
    pub const ALL: [Status; 3] = [Status::Unset, Status::Ok, Status::Error];

    pub fn name(self) -> &'static str {
        match self {
            Status::Unset => "unset",
            Status::Ok => "ok",
            Status::Error => "error",
        }
    }

    pub fn named(name: &str) -> Option<Status> {
        Status::ALL.into_iter().find(|status| status.name() == name)
    }

    /// Returns the name in OTLP's definition, such as `STATUS_CODE_ERROR`.
    pub fn otlp_name(self) -> String {
        format!("STATUS_CODE_{}", self.name().to_ascii_uppercase())
    }
}

impl Span {
    /// Decodes a span from all or some of its fields. Returns `None` without the ids of the trace and the span.
    pub fn from_fields<'a>(
        start: Timestamp,
        stored: impl IntoIterator<Item = (&'a str, AttributeValue)>,
    ) -> Option<Span> {
        let mut span = Span { start, ..Span::default() };
        for (field, value) in stored {
            match fields::attribute(field) {
                Some((owner, key)) => span.set_attribute(owner, key, value),
                None => span.set(field, value),
            }
        }
        (span.trace_id.0 != 0 && span.span_id.0 != 0).then_some(span)
    }

    pub fn from_record(record: &Record<'_>) -> Option<Span> {
        Span::from_fields(record.time(), record.fields().map(|(field, value)| (field, value.into())))
    }

    pub fn service(&self) -> &str {
        self.resource.get(fields::SERVICE).and_then(AttributeValue::as_str).unwrap_or(fields::UNKNOWN_SERVICE)
    }

    pub fn end(&self) -> Timestamp {
        Timestamp(self.start.0.saturating_add(self.duration_ns))
    }

    pub fn key(&self) -> SpanKey {
        SpanKey { start: self.start, trace_id: self.trace_id, span_id: self.span_id, kind: self.kind }
    }

    fn set(&mut self, field: &str, value: AttributeValue) {
        let count = value.as_int().and_then(|number| u32::try_from(number).ok()).unwrap_or(0);
        match field {
            fields::TRACE_ID => self.trace_id = id(&value).unwrap_or_default(),
            fields::SPAN_ID => self.span_id = id(&value).unwrap_or_default(),
            fields::PARENT_SPAN_ID => self.parent_span_id = id(&value),
            fields::NAME => self.name = value.into_text(),
            fields::KIND => self.kind = value.as_str().and_then(Kind::named).unwrap_or_default(),
            fields::STATUS => self.status = value.as_str().and_then(Status::named).unwrap_or_default(),
            fields::STATUS_MESSAGE => self.status_message = value.into_text(),
            fields::DURATION => self.duration_ns = value.as_int().unwrap_or(0).max(0),
            fields::TRACE_STATE => self.trace_state = value.into_text(),
            fields::FLAGS => self.flags = count,
            fields::DROPPED_ATTRIBUTES => self.dropped_attributes = count,
            fields::DROPPED_EVENTS => self.dropped_events = count,
            fields::DROPPED_LINKS => self.dropped_links = count,
            fields::SCOPE_NAME => self.scope_name = value.into_text(),
            fields::SCOPE_VERSION => self.scope_version = value.into_text(),
            fields::EVENT_TIMES => {
                spread(value, &mut self.events, |event, time| event.time = Timestamp(time.as_int().unwrap_or(0)));
            }
            fields::EVENT_NAMES => spread(value, &mut self.events, |event, name| event.name = name.into_text()),
            fields::LINK_TRACE_IDS => {
                spread(value, &mut self.links, |link, text| link.trace_id = id(&text).unwrap_or_default());
            }
            fields::LINK_SPAN_IDS => {
                spread(value, &mut self.links, |link, text| link.span_id = id(&text).unwrap_or_default());
            }
            fields::LINK_TRACE_STATES => {
                spread(value, &mut self.links, |link, state| link.trace_state = state.into_text());
            }
            _ => {}
        }
    }

    fn set_attribute(&mut self, owner: Owner, key: &str, value: AttributeValue) {
        let insert = |attributes: &mut Attributes, value| {
            attributes.insert(key.to_owned(), value);
        };
        match owner {
            Owner::Resource => insert(&mut self.resource, value),
            Owner::Scope => insert(&mut self.scope_attributes, value),
            Owner::Span => insert(&mut self.attributes, value),
            Owner::Event => spread(value, &mut self.events, |event, item| insert(&mut event.attributes, item)),
            Owner::Link => spread(value, &mut self.links, |link, item| insert(&mut link.attributes, item)),
        }
    }
}

fn id<T: FromStr>(value: &AttributeValue) -> Option<T> {
    value.as_str()?.parse().ok()
}

/// Gives each item of a list to the event or link at the same position. Null stands for one that has no such value.
fn spread<T: Default>(list: AttributeValue, targets: &mut Vec<T>, set: impl Fn(&mut T, AttributeValue)) {
    let items = list.into_items().into_iter().enumerate();
    for (position, item) in items.filter(|(_, item)| *item != AttributeValue::Null) {
        if targets.len() <= position {
            targets.resize_with(position + 1, T::default);
        }
        set(&mut targets[position], item);
    }
}
