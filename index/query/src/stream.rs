//! Determines which fields of an event are the labels of its stream.
//!
//! Clients of Loki and VictoriaLogs name their stream labels when they push. The labels become ordinary fields, and their
//! names are stored in [`STREAM_FIELDS`]. Values are not repeated there, so whatever scrubs or removes a field also changes
//! the stream. Events from other inputs have the well-known fields of [`roles::LABELS`] as labels.

pub use vigil_model::roles::STREAM_FIELDS;
use vigil_model::{Hash, roles};

use crate::{FieldTest, Filter, Pattern};

/// The field in which a node stores the input's name, unless the event already has this field.
pub const SOURCE: &str = "source";
/// Follows the list when the client sent a field `source` that is not a label.
const OWN_SOURCE: &str = ";source";
/// Follows the list when the line was parsed into fields during ingestion.
const PARSED: &str = ";parsed";

/// Flags stored in [`STREAM_FIELDS`] for a pushed event.
#[derive(Clone, Copy, Debug, Default)]
pub struct Sent {
    /// The client sent a field `source`.
    pub source: bool,
    /// The line was parsed into fields, so the message is not the line that the client sent.
    pub parsed: bool,
}

/// Returns the value of [`STREAM_FIELDS`] for these label names.
pub fn stream_fields<'n>(labels: impl IntoIterator<Item = &'n str>, sent: Sent) -> String {
    let can_be_listed = |name: &&str| !name.contains([',', ';']) && *name != STREAM_FIELDS;
    let mut names: Vec<&str> = labels.into_iter().filter(can_be_listed).collect();
    names.sort_unstable();
    names.dedup();
    let source = if sent.source && !names.contains(&SOURCE) { OWN_SOURCE } else { "" };
    let text = [names.join(",").as_str(), source, if sent.parsed { PARSED } else { "" }].concat();
    // An empty value would count as no field at all.
    if text.is_empty() { ",".to_owned() } else { text }
}

/// The stream of one event.
#[derive(Clone, Copy, Debug)]
pub struct Stream<'a>(Option<&'a str>);

impl<'a> Stream<'a> {
    /// Creates the stream from the event's [`STREAM_FIELDS`], if it has one.
    pub fn of(stream_fields: Option<&'a str>) -> Stream<'a> {
        Stream(stream_fields.filter(|text| !text.is_empty()))
    }

    /// Whether the client named the labels.
    pub fn is_pushed(self) -> bool {
        self.0.is_some()
    }

    /// Whether the message is the line as it was pushed, which is what LogQL's parsers expect.
    pub fn has_raw_line(self) -> bool {
        self.is_pushed() && !self.sent().parsed
    }

    /// Returns the value of [`STREAM_FIELDS`] with additional labels.
    pub fn with_labels(self, more: impl Iterator<Item = &'a str>) -> String {
        stream_fields(self.labels().chain(more), self.sent())
    }

    fn sent(self) -> Sent {
        let text = self.0.unwrap_or_default();
        Sent { source: text.contains(OWN_SOURCE), parsed: text.ends_with(PARSED) }
    }

    /// Returns the fields that are labels. The event need not have all of them.
    pub fn labels(self) -> impl Iterator<Item = &'a str> {
        let pushed =
            self.0.into_iter().flat_map(|text| text.split_once(';').map_or(text, |(names, _)| names).split(','));
        let usual: &[&str] = if self.is_pushed() { &[] } else { &roles::LABELS };
        pushed.filter(|name| !name.is_empty()).chain(usual.iter().copied())
    }

    /// Whether this field is a label.
    pub fn has_label(self, field: &str) -> bool {
        self.labels().any(|name| name == field)
    }

    /// Whether the node added this field to a pushed event: clients do not get back what they did not send.
    pub fn hides(self, field: &str) -> bool {
        field == STREAM_FIELDS || field == SOURCE && self.is_pushed() && !self.sent().source && !self.has_label(SOURCE)
    }
}

/// Formats labels, sorted by name, as a VictoriaLogs stream: `{app="shop",host="web-1"}`.
pub fn text<'l>(labels: impl Iterator<Item = (&'l str, &'l str)>) -> String {
    let mut text = String::with_capacity(128);
    text.push('{');
    for (n, (name, value)) in labels.enumerate() {
        text.extend([if n > 0 { "," } else { "" }, name, "="]);
        if value.bytes().any(|byte| byte < b' ' || byte == b'"' || byte == b'\\') {
            // Clients parse this as a Go string, and JSON escapes are valid in Go.
            text.push_str(&serde_json::Value::from(value).to_string());
        } else {
            text.extend(["\"", value, "\""]);
        }
    }
    text.push('}');
    text
}

/// Returns the id of the stream with this [`text`]: 24 hexadecimal digits, the same on every node.
pub fn id(text: &str) -> String {
    data_encoding::HEXLOWER.encode(&Hash::of("vigil stream v1", text.as_bytes()).0[..12])
}

/// Events that were not pushed with a stream.
pub fn not_pushed() -> Filter {
    Filter::field(STREAM_FIELDS, FieldTest::Empty)
}

/// Events that were pushed with this label, or without a stream.
pub fn may_be_label(field: &str) -> Filter {
    listed_or_not_pushed(&format!("(?:^|,){}(?:$|[,;])", regex::escape(field)))
}

/// Events whose field `source` [`Stream::hides`] does not hide.
pub fn shows_source() -> Filter {
    listed_or_not_pushed(&format!("(?:^|[,;]){SOURCE}(?:$|[,;])"))
}

fn listed_or_not_pushed(expression: &str) -> Filter {
    let Ok(listed) = Pattern::built_in(expression) else { return not_pushed() };
    let listed = Filter::field(STREAM_FIELDS, FieldTest::Regex(listed));
    // Written as a negation so that the index does not search its dictionary for a test that prunes nothing.
    Filter::field(STREAM_FIELDS, FieldTest::Exists).and(listed.negated()).negated()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn labels_are_those_that_were_pushed() {
        let text = stream_fields(["job", "app", "a,b", "app"], Sent::default());
        let stream = Stream::of(Some(&text));
        assert_eq!(stream.labels().collect::<Vec<_>>(), ["app", "job"]);
        assert!(!stream.has_label("host") && Stream::of(None).has_label("host"));
        let none = stream_fields([], Sent::default());
        assert!(Stream::of(Some(&none)).is_pushed() && Stream::of(Some(&none)).labels().next().is_none());
    }

    #[test]
    fn values_are_quoted() {
        assert_eq!(text([("a", "é"), ("b", "\"x\\\n")].into_iter()), r#"{a="é",b="\"x\\\n"}"#);
    }

    #[test]
    fn source_is_hidden_only_where_the_node_added_it() {
        for (labels, sent, hidden, label) in
            [(&["app"][..], false, true, false), (&["app"], true, false, false), (&["source"], true, false, true)]
        {
            let text = stream_fields(labels.iter().copied(), Sent { source: sent, parsed: true });
            let stream = Stream::of(Some(&text));
            assert_eq!((stream.hides(SOURCE), stream.has_label(SOURCE)), (hidden, label), "{text}");
        }
        assert!(!Stream::of(None).hides(SOURCE));
    }
}
