//! Maps LogQL labels to the fields of events.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use vigil_model::common::{CommonField, LINE_FIELD};
use vigil_model::roles;

use super::level;
use crate::Filter;
use crate::common::{LEVEL_COLUMN, common_name, message_names};
use crate::logql::pipeline::Category;
use crate::stream::{self, SOURCE, STREAM_FIELDS, Stream};

/// The label that names the service. Every event has it.
pub const SERVICE_NAME: &str = "service_name";
/// The service name of events that specify none.
pub const UNKNOWN_SERVICE: &str = "unknown_service";
/// The label for the level, normalized to one of eight words. Every event has it.
pub const DETECTED_LEVEL: &str = "detected_level";

/// Maps a node's fields to labels. Label names allow only letters, digits and `_`, whereas fields can have any name.
#[derive(Clone, Debug, Default)]
pub struct Labels {
    /// The fields that the node has seen, by label; `None` if unknown.
    known: Option<BTreeMap<String, Vec<String>>>,
}

/// Whether a field name is a valid label name.
pub(in crate::logql) fn is_label(field: &str) -> bool {
    !field.starts_with(|c: char| c.is_ascii_digit())
        && field.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_')
}

/// Converts a field name to a label name, replacing everything except letters and digits with `_`.
pub fn label_of(field: &str) -> String {
    let mut label: String = field.chars().map(|c| if c.is_ascii_alphanumeric() { c } else { '_' }).collect();
    if label.starts_with(|c: char| c.is_ascii_digit()) {
        label.insert(0, '_');
    }
    label
}

impl Labels {
    /// Creates the mapping for a node that has seen these fields.
    pub fn new(fields: impl IntoIterator<Item = String>) -> Labels {
        let mut known: BTreeMap<String, Vec<String>> = BTreeMap::new();
        for field in fields {
            known.entry(label_of(&field)).or_default().push(field);
        }
        Labels { known: Some(known) }
    }

    /// Returns where to look for a label: in the field of that name, then in the well-known fields of its role, then in
    /// fields whose names convert to it.
    pub fn lookup(&self, label: &str) -> Lookup {
        let role = role(label).into_iter().filter(|field| self.may_have(field));
        let own = (role.clone().next().is_none() || self.may_have(label)).then_some(label);
        let dotted = label.replace('_', ".");
        let guess = self.known.is_none() && role.clone().next().is_none() && !label.starts_with('_');
        let seen = self.known.iter().filter_map(|known| known.get(label)).flatten().map(String::as_str);
        let mut fields: Vec<Field> = Vec::new();
        for name in own.into_iter().chain(role).chain(guess.then_some(&*dotted)).chain(seen) {
            if !fields.iter().any(|field| field.name == name) {
                fields.push(Field { name: name.to_owned(), is_alias: label_of(name) != label });
            }
        }
        Lookup { name: label.to_owned(), fields }
    }

    /// Returns the lookup for a label that comes from well-known fields and that the query does not name. Aliases are
    /// excluded.
    pub(in crate::logql) fn usual_lookup(&self, label: &str) -> Lookup {
        if label == SERVICE_NAME {
            return self.lookup(label);
        }
        let fields = roles::LABELS.into_iter().filter(|field| label_of(field) == label);
        Lookup {
            name: label.to_owned(),
            fields: fields.map(|name| Field { name: name.to_owned(), is_alias: false }).collect(),
        }
    }

    /// Returns the lookups of the labels that every event has.
    pub(in crate::logql) fn given(&self) -> [Lookup; 2] {
        [SERVICE_NAME, DETECTED_LEVEL].map(|label| self.lookup(label))
    }

    /// Returns the name under which a filter reads the line.
    pub(super) fn message(&self) -> String {
        let mut known = message_names().filter(|field| self.may_have(field));
        match (known.next(), known.next()) {
            (Some(only), None) => only.to_owned(),
            _ => common_name(CommonField::Message),
        }
    }

    fn may_have(&self, field: &str) -> bool {
        let Some(known) = &self.known else { return true };
        known.get(&label_of(field)).is_some_and(|fields| fields.iter().any(|own| own == field))
    }
}

fn role(label: &str) -> Vec<&'static str> {
    match label {
        SERVICE_NAME => roles::LOKI_SERVICE.to_vec(),
        DETECTED_LEVEL => level::candidates().map(|(name, _)| name).collect(),
        "level" => roles::LEVEL.to_vec(),
        "host" => roles::HOST.to_vec(),
        "trace_id" => CommonField::TraceId.candidates().iter().map(|candidate| candidate.name).collect(),
        _ => Vec::new(),
    }
}

/// A label and its candidate fields, at least one. The first that an event has provides the value.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lookup {
    pub(in crate::logql) name: String,
    fields: Vec<Field>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Field {
    name: String,
    /// Whether the field has the label's role but a different name.
    is_alias: bool,
}

/// The pushed events in which a field counts for a label. In other events, every field counts.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Scope {
    All,
    /// Events in which it is a stream label.
    Stream,
    /// Events in which the client sent it.
    Sent,
    None,
}

impl Lookup {
    /// If `in_selector`, only stream labels count.
    fn scope(&self, field: &Field, in_selector: bool) -> Scope {
        match self.name.as_str() {
            DETECTED_LEVEL => Scope::All,
            SERVICE_NAME => Scope::Stream,
            _ if field.is_alias || field.name == STREAM_FIELDS => Scope::None,
            _ if in_selector => Scope::Stream,
            _ => Scope::Sent,
        }
    }

    /// Returns each field with a filter for the events in which it counts.
    pub(super) fn conditions(&self, in_selector: bool) -> Vec<(&str, Filter)> {
        let condition = |field: &Field| match self.scope(field, in_selector) {
            Scope::All => Filter::All,
            Scope::Stream => stream::may_be_label(&field.name),
            Scope::Sent => stream::shows(&field.name),
            Scope::None => stream::not_pushed(),
        };
        self.fields.iter().map(|field| (field.name.as_str(), condition(field))).collect()
    }

    /// Returns the fields to group by so that the label can be read from the groups.
    pub fn columns(&self) -> impl Iterator<Item = &str> {
        let by_stream = self.fields.iter().any(|field| self.scope(field, false) != Scope::All);
        let columns = self.fields.iter().map(|field| match (self.name.as_str(), field.name.as_str()) {
            // Each line would be a group of its own.
            (DETECTED_LEVEL, LINE_FIELD) => LEVEL_COLUMN,
            (_, name) => name,
        });
        columns.chain(by_stream.then_some(STREAM_FIELDS))
    }

    /// Returns the field if the label is simply the value of one field, in the events that [show](stream::shows) it.
    pub(in crate::logql) fn only_field(&self) -> Option<&str> {
        let [field] = &self.fields[..] else { return None };
        (self.scope(field, false) == Scope::Sent && field.name != SOURCE).then_some(&field.name)
    }

    /// Returns the label's value in an event or group whose fields `text` looks up.
    pub fn value<'a>(&self, text: &dyn Fn(&str) -> Option<&'a str>) -> Option<&'a str> {
        self.find(Stream::of(text(STREAM_FIELDS)), text).map(|(value, _)| value)
    }

    /// Like [`Lookup::value`], but only for values that a selector can match.
    pub fn selectable_value<'a>(&self, text: &dyn Fn(&str) -> Option<&'a str>) -> Option<&'a str> {
        let stream = Stream::of(text(STREAM_FIELDS));
        let found = self.find(stream, text);
        found.filter(|(_, category)| !stream.is_pushed() || *category == Category::Stream).map(|(value, _)| value)
    }

    pub(in crate::logql) fn find<'a>(
        &self,
        stream: Stream<'_>,
        text: &dyn Fn(&str) -> Option<&'a str>,
    ) -> Option<(&'a str, Category)> {
        if self.name == DETECTED_LEVEL {
            let category = if stream.has_label(DETECTED_LEVEL) { Category::Stream } else { Category::Metadata };
            return Some((level::of_event(text), category));
        }
        let counts = |field: &&Field| match self.scope(field, false) {
            Scope::All => true,
            _ if !stream.is_pushed() => true,
            Scope::Stream => stream.has_label(&field.name),
            // The line is no label, and must not stand in for the `message` that a parser finds in it.
            Scope::Sent if field.name == LINE_FIELD && stream.has_raw_line() => false,
            Scope::Sent => !stream.hides(&field.name),
            Scope::None => false,
        };
        let value = |field: &Field| text(&field.name).filter(|value| !value.is_empty());
        let found = self.fields.iter().filter(counts).find_map(|field| Some((value(field)?, field)));
        match (self.name.as_str(), found) {
            (SERVICE_NAME, found) => Some((found.map_or(UNKNOWN_SERVICE, |(value, _)| value), Category::Stream)),
            (_, None) => None,
            (_, Some((value, field))) if field.is_alias => Some((value, Category::Alias)),
            (_, Some((value, field))) if stream.has_label(&field.name) => Some((value, Category::Stream)),
            (_, Some((value, _))) => Some((value, Category::Metadata)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fields(labels: &Labels, label: &str) -> Vec<String> {
        labels.lookup(label).fields.into_iter().map(|field| field.name).collect()
    }

    #[test]
    fn a_label_is_the_field_of_its_name_or_one_with_other_signs() {
        let nothing = Labels::default();
        assert_eq!(fields(&nothing, "app"), ["app"]);
        assert_eq!(fields(&nothing, "k8s_pod_name"), ["k8s_pod_name", "k8s.pod.name"]);
        assert_eq!(fields(&nothing, "_"), ["_"]);
        assert_eq!(fields(&nothing, "level")[..2], ["level", "severity"]);
        assert!(!fields(&nothing, "host").contains(&SOURCE.to_owned()));
        let known = Labels::new(["k8s.pod-name", "severity", "service.name", "msg"].map(str::to_owned));
        assert_eq!(fields(&known, "k8s_pod_name"), ["k8s_pod_name", "k8s.pod-name"]);
        assert_eq!(fields(&known, "detected_level"), ["severity"]);
        assert_eq!(fields(&known, "service_name"), ["service.name"]);
        assert_eq!(fields(&known, "host"), ["host"]);
        assert_eq!(known.message(), "msg");
    }

    #[test]
    fn a_field_is_a_label() {
        assert_eq!(label_of("k8s.pod-name"), "k8s_pod_name");
        assert_eq!(label_of("5xx"), "_5xx");
        assert_eq!(label_of("größe"), "gr__e");
    }
}
