//! The names of the fields in a span's record. The record's time is the start of the span.
//!
//! Attributes of the resource keep their own names, as in logs from OpenTelemetry, so that one scope or erasure filter
//! fits both. Events and links are stored as parallel lists, with one item for each.

use std::borrow::Cow;

pub const TRACE_ID: &str = "trace_id";
pub const SPAN_ID: &str = "span_id";
/// Absent in a root span.
pub const PARENT_SPAN_ID: &str = "parent_span_id";
pub const NAME: &str = "name";
/// Holds [`crate::Kind::name`].
pub const KIND: &str = "kind";
/// Holds [`crate::Status::name`].
pub const STATUS: &str = "status";
pub const STATUS_MESSAGE: &str = "status_message";
pub const DURATION: &str = "duration_ns";
pub const TRACE_STATE: &str = "trace_state";
pub const FLAGS: &str = "flags";
pub const DROPPED_ATTRIBUTES: &str = "dropped_attributes_count";
pub const DROPPED_EVENTS: &str = "dropped_events_count";
pub const DROPPED_LINKS: &str = "dropped_links_count";
/// The number of spans that this one stands for, if it was sampled.
pub const SAMPLE_RATE: &str = "sample_rate";
/// The input that received the span.
pub const SOURCE: &str = "source";

/// The resource attribute that names the service.
pub const SERVICE: &str = "service.name";
/// OpenTelemetry's name for a service that has none.
pub const UNKNOWN_SERVICE: &str = "unknown_service";

pub const SCOPE_NAME: &str = "otel.scope.name";
pub const SCOPE_VERSION: &str = "otel.scope.version";

pub const EVENT_TIMES: &str = "events.time";
pub const EVENT_NAMES: &str = "events.name";
pub const LINK_TRACE_IDS: &str = "links.trace_id";
pub const LINK_SPAN_IDS: &str = "links.span_id";
pub const LINK_TRACE_STATES: &str = "links.trace_state";

pub const SPAN_PREFIX: &str = "span.";
pub const SCOPE_PREFIX: &str = "otel.scope.";
pub const EVENT_PREFIX: &str = "event.";
pub const LINK_PREFIX: &str = "link.";
/// Only for a resource attribute whose own name would mean something else.
pub const RESOURCE_PREFIX: &str = "resource.";

/// The fields that hold ids. Nothing may change them, or the trace falls apart.
pub const IDS: [&str; 5] = [TRACE_ID, SPAN_ID, PARENT_SPAN_ID, LINK_TRACE_IDS, LINK_SPAN_IDS];

/// What an attribute describes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Owner {
    Resource,
    Scope,
    Span,
    Event,
    Link,
}

impl Owner {
    const ALL: [Owner; 5] = [Owner::Span, Owner::Event, Owner::Link, Owner::Scope, Owner::Resource];

    fn prefix(self) -> &'static str {
        match self {
            Owner::Resource => RESOURCE_PREFIX,
            Owner::Scope => SCOPE_PREFIX,
            Owner::Span => SPAN_PREFIX,
            Owner::Event => EVENT_PREFIX,
            Owner::Link => LINK_PREFIX,
        }
    }

    /// Returns the field that stores the attribute `key`.
    pub fn field(self, key: &str) -> Cow<'_, str> {
        if self == Owner::Resource && attribute(key) == Some((Owner::Resource, key)) {
            return Cow::Borrowed(key);
        }
        Cow::Owned([self.prefix(), key].concat())
    }
}

/// Returns the attribute that a field stores, or `None` if the field is no attribute.
pub fn attribute(field: &str) -> Option<(Owner, &str)> {
    match field {
        TRACE_ID | SPAN_ID | PARENT_SPAN_ID | NAME | KIND | STATUS | STATUS_MESSAGE | DURATION | TRACE_STATE => None,
        FLAGS | DROPPED_ATTRIBUTES | DROPPED_EVENTS | DROPPED_LINKS | SAMPLE_RATE | SOURCE => None,
        SCOPE_NAME | SCOPE_VERSION | EVENT_TIMES | EVENT_NAMES => None,
        LINK_TRACE_IDS | LINK_SPAN_IDS | LINK_TRACE_STATES => None,
        "" | "_time" | "_id" | "_time_assumed" | "_site" => None,
        _ => {
            let prefixed = Owner::ALL.into_iter().find_map(|owner| Some((owner, field.strip_prefix(owner.prefix())?)));
            prefixed.or(Some((Owner::Resource, field)))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_resource_attribute_is_mistaken_for_another_field() {
        assert_eq!(Owner::Resource.field("host.name"), "host.name");
        for key in ["host.name", "name", "trace_id", "span.x", "resource.x", "otel.scope.name", "_time", ""] {
            assert_eq!(attribute(&Owner::Resource.field(key)), Some((Owner::Resource, key)));
        }
    }
}
