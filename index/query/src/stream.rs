//! Determines which fields of an event are the labels of its stream.
//!
//! Clients of Loki and VictoriaLogs name their stream labels when they push. The labels become ordinary fields, and their
//! names are stored in [`STREAM_FIELDS`]. Values are not repeated there, so whatever scrubs or removes a field also changes
//! the stream. Events from other inputs have the well-known fields of [`roles::LABELS`] as labels.
//!
//! An event that has gained the fields of its line also lists the other fields that its client has sent, as in
//! `app,env;only|message|trace_id|`. Such clients get back only those.

pub use vigil_model::roles::STREAM_FIELDS;
use vigil_model::{Hash, roles};

use crate::{FieldTest, Filter, Pattern};

/// The field in which a node stores the input's name, unless the event already has this field.
pub const SOURCE: &str = "source";
/// Follows the list when the client sent a field `source` that is not a label.
const OWN_SOURCE: &str = ";source";
/// Follows the list when the line was parsed into fields during ingestion.
const PARSED: &str = ";parsed";
/// Precedes the fields that are shown besides the labels. Each stands between two bars.
const ONLY: &str = ";only";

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
        let text = stream_fields(self.labels().chain(more), self.sent());
        self.shown().and_then(|shown| Stream::of(Some(&text)).showing(shown)).unwrap_or(text)
    }

    /// Returns the value of [`STREAM_FIELDS`] that hides every field but the labels and these. Returns `None` if the
    /// event has no stream, or a name cannot be listed.
    pub fn showing<'n>(self, fields: impl Iterator<Item = &'n str>) -> Option<String> {
        let text = self.0.filter(|text| !text.contains('|'))?;
        let head = text.strip_suffix(PARSED).unwrap_or(text);
        let mut listed = String::with_capacity(text.len() + 64);
        listed.extend([head, ONLY, "|"]);
        for name in fields.filter(|name| !matches!(*name, STREAM_FIELDS | SOURCE) && !self.has_label(name)) {
            if name.contains([',', ';', '|']) {
                return None;
            }
            listed.extend([name, "|"]);
        }
        listed.push_str(&text[head.len()..]);
        Some(listed)
    }

    /// Whether the event has fields from its line, which its client has not sent.
    pub fn has_gained_fields(self) -> bool {
        self.shown().is_some()
    }

    fn shown(self) -> Option<impl Iterator<Item = &'a str>> {
        let (head, list) = self.0?.split_once('|')?;
        head.ends_with(ONLY).then(|| list.split_terminator('|').filter(|name| *name != PARSED))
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
        match field {
            STREAM_FIELDS => true,
            SOURCE => self.is_pushed() && !self.sent().source && !self.has_label(SOURCE),
            _ => self.shown().is_some_and(|mut shown| !shown.any(|name| name == field) && !self.has_label(field)),
        }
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
    unless_listed(FieldTest::Exists, &as_label(field))
}

/// Events in which [`Stream::hides`] does not hide this field.
pub fn shows(field: &str) -> Filter {
    if field == SOURCE {
        return unless_listed(FieldTest::Exists, &format!("(?:^|[,;]){SOURCE}(?:$|[,;])"));
    }
    let Ok(has_gained) = Pattern::built_in(&format!(r"{ONLY}\|")) else { return Filter::All };
    unless_listed(FieldTest::Regex(has_gained), &format!(r"{}|\|{}\|", as_label(field), regex::escape(field)))
}

fn as_label(field: &str) -> String {
    format!("(?:^|,){}(?:$|[,;])", regex::escape(field))
}

/// All events but those whose [`STREAM_FIELDS`] passes `test` and does not match `expression`.
fn unless_listed(test: FieldTest, expression: &str) -> Filter {
    let tested = Filter::field(STREAM_FIELDS, test);
    let Ok(listed) = Pattern::built_in(expression) else { return tested.negated() };
    let listed = Filter::field(STREAM_FIELDS, FieldTest::Regex(listed));
    // Written as a negation so that the index does not search its dictionary for a test that prunes nothing.
    tested.and(listed.negated()).negated()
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
    fn only_what_was_sent_is_shown_beside_gained_fields() {
        for parsed in [false, true] {
            let open = stream_fields(["app"], Sent { source: false, parsed });
            let closed = Stream::of(Some(&open)).showing(["app", "source_type", "city"].into_iter()).unwrap();
            let text = Stream::of(Some(&closed)).with_labels(["env"].into_iter());
            let stream = Stream::of(Some(&text));
            assert_eq!((Vec::from_iter(stream.labels()), stream.has_raw_line()), (vec!["app", "env"], !parsed));
            assert!(["user", "only", SOURCE].into_iter().all(|field| stream.hides(field)), "{text}");
            assert!(!["app", "env", "source_type", "city"].into_iter().any(|field| stream.hides(field)), "{text}");
            assert_eq!(Stream::of(Some(&open)).showing(["a|b"].into_iter()), None);
        }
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
