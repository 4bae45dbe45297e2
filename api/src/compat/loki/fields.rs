//! Resolves the labels of a query to field names.

use std::collections::BTreeSet;

use vigil_model::common::CommonField;
use vigil_model::roles;
use vigil_query::logql::{
    self, DETECTED_LEVEL, LabelFilter, LabelMatcher, LogQuery, StageKind, TextTest, UNKNOWN_SERVICE, label_of,
};
use vigil_query::{FieldTest, Filter, Pipe, Query, TimeRange};

use super::args::Args;
use crate::http::failure::Failure;
use crate::routes::discover;

/// A value of this many hexadecimal digits and hyphens is an id, which few events have.
const ID_BYTES_MIN: usize = 16;

/// Resolves the labels in `text` against the events that match `filter`. Field names are queried only if a label is
/// ambiguous: `http_status_code` may be `http.status_code`.
pub(super) async fn known(args: &Args, text: &str, time: TimeRange, filter: Filter) -> Result<logql::Labels, Failure> {
    let streams: Vec<String> = roles::LABELS.map(label_of).to_vec();
    let requested: BTreeSet<&str> =
        text.split(|c| !is_of_name(c)).filter(|word| may_be_several(word, &streams)).collect();
    if requested.is_empty() {
        return Ok(logql::Labels::new(role_fields()));
    }
    let rows = args.whole(Query { time, filter, pipes: vec![Pipe::FieldNames] }).await?.rows;
    let seen = rows.iter().map(|row| discover::text(row, "name"));
    let is_trace_id = |name: &str| CommonField::TraceId.candidates().iter().any(|candidate| candidate.name == name);
    let seen = seen.filter(|name| requested.contains(label_of(name).as_str()) || is_trace_id(name));
    // Fields that do not exist yet may appear during a tail.
    let usual = requested.iter().flat_map(|label| [(*label).to_owned(), label.replace('_', ".")]);
    let mut fields: Vec<String> = Vec::new();
    for field in usual.chain(seen).chain(role_fields()) {
        if !fields.contains(&field) {
            fields.push(field);
        }
    }
    Ok(logql::Labels::new(fields))
}

/// Returns a filter for the events whose field names can matter. If the query asks for an id, as Grafana's link from a
/// trace does, only the events that have it in some field do, and the index finds them.
pub(super) fn relevant_events(log: &LogQuery, time: TimeRange) -> Filter {
    // The events of a tail have yet to arrive.
    if time.to == TimeRange::ALL.to {
        return Filter::All;
    }
    for stage in &log.stages {
        match &stage.kind {
            StageKind::Label(LabelFilter::Text(LabelMatcher { label, test: TextTest::Equal(value) }))
                if is_id(value) && !label.starts_with('_') =>
            {
                return Filter::any(FieldTest::Exact(value.clone()));
            }
            StageKind::Label(_) | StageKind::Line(_) => {}
            // After any other stage, a label need not be a stored field.
            _ => break,
        }
    }
    Filter::All
}

fn is_id(value: &str) -> bool {
    value.len() >= ID_BYTES_MIN && value.bytes().all(|byte| byte.is_ascii_hexdigit() || byte == b'-')
}

/// Returns the fields that are always considered, whether or not any event has them.
fn role_fields() -> impl Iterator<Item = String> {
    let roles = [&roles::MESSAGE[..], &roles::HOST, &roles::LOKI_SERVICE, &roles::LABELS];
    let levels = CommonField::Level.candidates().iter().map(|candidate| candidate.name);
    roles.into_iter().flatten().copied().chain(levels).map(str::to_owned)
}

fn is_of_name(c: char) -> bool {
    c.is_ascii_alphanumeric() || c == '_'
}

/// LogQL keywords and values that look like ambiguous labels.
const NO_LABELS: [&str; 12] = [
    "approx_topk",
    "bytes_rate",
    "duration_seconds",
    "group_left",
    "group_right",
    "label_format",
    "label_replace",
    "line_format",
    "rate_counter",
    "sort_desc",
    DETECTED_LEVEL,
    UNKNOWN_SERVICE,
];

/// Whether a word may be a label whose underscores stand for other characters in the field name. A false positive only
/// costs time.
fn may_be_several(word: &str, streams: &[String]) -> bool {
    let has_sign = word.trim_matches('_').contains('_') || word.starts_with('_') && !word.starts_with("__");
    let is_other =
        NO_LABELS.contains(&word) || word.ends_with("_over_time") || streams.iter().any(|label| label == word);
    has_sign && !is_other
}
