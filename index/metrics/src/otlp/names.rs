//! Translates the names, units and attributes of OpenTelemetry as Prometheus does by default.

use vigil_ingest::protocols::otlp::metrics::{Attributes, MetricKind};
use vigil_promql::LabelSet;

use crate::push::shortened;

/// Returns the name of a metric with the suffixes of its unit and type, or `None` if it has no letter or digit.
pub(super) fn metric_name(name: &str, unit: &str, kind: MetricKind) -> Option<String> {
    let mut parts: Vec<&str> = words(name).collect();
    if parts.is_empty() {
        return None;
    }
    let Unit { main, per } = Unit::of(unit);
    if !main.is_empty() && !parts.contains(&main.as_str()) {
        parts.push(&main);
    }
    if !per.is_empty() {
        parts.push(&per);
    }
    let last = match kind {
        MetricKind::MonotonicSum => Some("total"),
        MetricKind::Gauge if unit == "1" => Some("ratio"),
        _ => None,
    };
    if let Some(last) = last {
        parts.retain(|part| *part != last);
        parts.push(last);
    }
    let name = parts.join("_");
    Some(if name.starts_with(|first: char| first.is_ascii_digit()) { format!("_{name}") } else { name })
}

/// Returns a unit in words, such as `bytes_per_second` for `By/s`.
pub(super) fn unit_name(unit: &str) -> String {
    let Unit { main, per } = Unit::of(unit);
    let separator = if main.is_empty() || per.is_empty() { "" } else { "_" };
    format!("{main}{separator}{per}")
}

/// Returns the parts of a text that a metric name may have.
fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|letter: char| !letter.is_ascii_alphanumeric() && letter != ':').filter(|word| !word.is_empty())
}

/// A unit in words. A part that is absent is empty.
struct Unit {
    main: String,
    /// The divisor, such as `per_second`.
    per: String,
}

impl Unit {
    fn of(code: &str) -> Unit {
        let (main, divisor) = code.split_once('/').unwrap_or((code, ""));
        let main = spelled(main, main_unit);
        let divisor = spelled(divisor, divisor_unit);
        let per = if divisor.is_empty() { divisor } else { format!("per_{divisor}") };
        Unit { main, per }
    }
}

fn spelled(code: &str, in_words: fn(&str) -> &str) -> String {
    // Braces hold an annotation such as `{request}`, which is no unit.
    if code.contains(['{', '}']) {
        return String::new();
    }
    words(in_words(code.trim())).collect::<Vec<_>>().join("_")
}

fn main_unit(code: &str) -> &str {
    match code {
        "1" => "",
        "%" => "percent",
        "ns" => "nanoseconds",
        "us" => "microseconds",
        "ms" => "milliseconds",
        "s" => "seconds",
        "min" => "minutes",
        "h" => "hours",
        "d" => "days",
        "By" => "bytes",
        "KBy" => "kilobytes",
        "MBy" => "megabytes",
        "GBy" => "gigabytes",
        "TBy" => "terabytes",
        "KiBy" => "kibibytes",
        "MiBy" => "mebibytes",
        "GiBy" => "gibibytes",
        "TiBy" => "tibibytes",
        "A" => "amperes",
        "Cel" => "celsius",
        "g" => "grams",
        "Hz" => "hertz",
        "J" => "joules",
        "m" => "meters",
        "V" => "volts",
        "W" => "watts",
        other => other,
    }
}

fn divisor_unit(code: &str) -> &str {
    match code {
        "s" => "second",
        "m" => "minute",
        "h" => "hour",
        "d" => "day",
        "w" => "week",
        "mo" => "month",
        "y" => "year",
        other => other,
    }
}

/// An attribute whose name has no letter or digit.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the name of the attribute {0:?} has no letter or digit")]
pub(super) struct NamelessAttribute(String);

/// Converts attributes to labels. Values whose names become equal are joined by `;`, in the order of their old names.
pub(super) fn labels_of(mut attributes: Attributes) -> Result<LabelSet, NamelessAttribute> {
    attributes.sort_by(|a, b| a.0.cmp(&b.0));
    let mut labels = LabelSet::new();
    for (name, value) in attributes {
        let joined = labels.entry(label_name(&name)?).or_default();
        if !joined.is_empty() {
            joined.push(';');
        }
        joined.push_str(&value);
    }
    Ok(labels)
}

fn label_name(attribute: &str) -> Result<String, NamelessAttribute> {
    if !attribute.contains(|letter: char| letter.is_ascii_alphanumeric()) {
        return Err(NamelessAttribute(shortened(attribute).to_owned()));
    }
    let name = attribute.replace(|letter: char| !letter.is_ascii_alphanumeric(), "_");
    Ok(match name.as_bytes() {
        [b'0'..=b'9', ..] => format!("key_{name}"),
        [b'_', second, ..] if *second != b'_' => format!("key{name}"),
        _ => name,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_get_the_suffixes_of_their_unit_and_type() {
        for (name, unit, kind, expected) in [
            ("http.server.request.duration", "s", MetricKind::Histogram, "http_server_request_duration_seconds"),
            ("system.network.io", "By", MetricKind::MonotonicSum, "system_network_io_bytes_total"),
            ("total.sent.bytes", "By", MetricKind::MonotonicSum, "sent_bytes_total"),
            ("queue.size", "{message}", MetricKind::Sum, "queue_size"),
            ("cpu.utilization", "1", MetricKind::Gauge, "cpu_utilization_ratio"),
            ("retries", "1", MetricKind::MonotonicSum, "retries_total"),
            ("link.speed", "MiBy/s", MetricKind::Gauge, "link_speed_mebibytes_per_second"),
            ("rate", "{packet}/s", MetricKind::Gauge, "rate_per_second"),
            ("3d--frames__drawn", "fps (avg)", MetricKind::Gauge, "_3d_frames_drawn_fps_avg"),
        ] {
            assert_eq!(metric_name(name, unit, kind).as_deref(), Some(expected));
        }
        assert_eq!(metric_name("…", "s", MetricKind::Gauge), None);
        assert_eq!(unit_name("By/s"), "bytes_per_second");
    }

    #[test]
    fn attributes_with_equal_label_names_are_joined() {
        let attributes = [("a_b", "2"), ("a.b", "1"), ("0", "x"), ("_p", "y"), ("__q", "z"), ("größe..x", "w")];
        let labels = labels_of(attributes.map(|(name, value)| (name.to_owned(), value.to_owned())).to_vec()).unwrap();
        assert_eq!(format!("{labels:?}"), r#"{"__q": "z", "a_b": "1;2", "gr__e__x": "w", "key_0": "x", "key_p": "y"}"#);
        assert!(labels_of(vec![("..".to_owned(), "x".to_owned())]).is_err());
    }
}
