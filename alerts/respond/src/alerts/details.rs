//! The labels and annotations of an alert, and the event that holds them.

use vigil_model::{Record, RecordBuilder, Severity, Value};

use crate::Labels;
use crate::limits::{ALERT_PAIRS_MAX, ALERT_TEXT_BYTES_MAX};

/// The label that holds the name of an alert.
pub const ALERT_NAME: &str = "alertname";
/// The annotation that says whose data an alert was decided without.
pub const MISSING_DATA: &str = "missing_data";

const LABELS: &str = "labels.";
const ANNOTATIONS: &str = "annotations.";
/// The annotations that describe an incident, in the order in which they are shown.
const DESCRIBING: [&str; 6] = ["summary", "description", "message", "anomaly", MISSING_DATA, "runbook_url"];

/// What an alert is about.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AlertDetails {
    pub labels: Labels,
    pub annotations: Labels,
    /// The PromQL expression of its rule; empty for an alert that was received.
    pub expr: String,
    /// Where its sender shows it; may be empty.
    pub generator_url: String,
}

impl AlertDetails {
    /// Reads the event of an alert, whether a rule has raised it or the Alertmanager API has received it.
    pub fn read(event: &Record<'_>) -> AlertDetails {
        let text = |name: &str| event.get(name).map(|value| value.to_string()).unwrap_or_default();
        AlertDetails {
            labels: read_pairs(event, LABELS),
            annotations: read_pairs(event, ANNOTATIONS),
            expr: text("expr"),
            generator_url: bounded(&text("generatorURL")),
        }
    }

    /// Adds the fields of the event for an alert of a rule. They are named like those of a received alert.
    pub fn write(&self, fields: &mut RecordBuilder) {
        let message = DESCRIBING.iter().find_map(|name| self.annotations.get(*name)).or(self.labels.get(ALERT_NAME));
        fields.push("source", Value::Str("metric-rules"));
        fields.push("status", Value::Str("firing"));
        fields.push("message", Value::Str(message.map_or("", String::as_str)));
        self.write_values(fields);
    }

    /// Adds the fields that [`AlertDetails::read`] reads.
    pub(crate) fn write_values(&self, fields: &mut RecordBuilder) {
        for (name, text) in [("expr", &self.expr), ("generatorURL", &self.generator_url)] {
            if !text.is_empty() {
                fields.push(name, Value::Str(text));
            }
        }
        write_pairs(fields, LABELS, &self.labels);
        write_pairs(fields, ANNOTATIONS, &self.annotations);
    }

    /// Translates the label `severity`, for which Prometheus has conventions but no scale.
    pub fn severity(&self) -> Severity {
        let word = self.labels.get("severity").map(|word| word.to_ascii_lowercase()).unwrap_or_default();
        match word.as_str() {
            "critical" | "page" | "fatal" | "emergency" => Severity::Critical,
            "high" | "error" | "major" => Severity::High,
            "low" | "minor" => Severity::Low,
            "informational" | "info" | "none" => Severity::Informational,
            _ => Severity::Medium,
        }
    }

    /// Returns the description of its incident.
    pub(crate) fn description(&self) -> String {
        let texts = DESCRIBING.iter().filter_map(|name| self.annotations.get(*name));
        texts.map(|text| text.trim()).collect::<Vec<_>>().join("\n")
    }
}

pub(crate) fn write_pairs(fields: &mut RecordBuilder, prefix: &str, pairs: &Labels) {
    for (name, value) in pairs {
        fields.push(&format!("{prefix}{name}"), Value::Str(value));
    }
}

/// Returns the fields with this prefix. An empty value means the same as a missing one.
pub(crate) fn read_pairs(event: &Record<'_>, prefix: &str) -> Labels {
    let all = event.fields().filter_map(|(name, value)| Some((name.strip_prefix(prefix)?, value.to_string())));
    let present = all.filter(|(_, value)| !value.is_empty()).take(ALERT_PAIRS_MAX);
    present.map(|(name, value)| (name.to_owned(), bounded(&value))).collect()
}

fn bounded(text: &str) -> String {
    truncated(text, ALERT_TEXT_BYTES_MAX).to_owned()
}

/// Returns the longest start of a text that has at most this many bytes.
pub fn truncated(text: &str, bytes: usize) -> &str {
    (0..=bytes.min(text.len())).rev().find_map(|end| text.get(..end)).unwrap_or_default()
}
