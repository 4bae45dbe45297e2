//! Translates Jaeger's searches and listings to TraceQL. One span has to meet all conditions of a search.

use serde::Serialize;
use vigil_index::limits::ANSWER_ROWS_MAX;
use vigil_model::Timestamp;
use vigil_query::TimeRange;
use vigil_traceql::{Attribute, Comparison, Expression, Intrinsic, Pipeline, Scope, Value};
use vigil_traces::Status;

use super::Call;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::trace_search::{ordered, read_duration, read_limit};

const TRACES_DEFAULT: usize = 100;

// The names of each parameter: in the classic API, and the two spellings of version 3.
const SERVICE: &[&str] = &["service", "query.serviceName", "query.service_name"];
const OPERATION: &[&str] = &["operation", "query.operationName", "query.operation_name"];
const TAGS: &[&str] = &["tags", "query.attributes"];
const MIN_DURATION: &[&str] = &["minDuration", "query.durationMin", "query.duration_min"];
const MAX_DURATION: &[&str] = &["maxDuration", "query.durationMax", "query.duration_max"];
const START: &[&str] = &["start", "query.startTimeMin", "query.start_time_min"];
const END: &[&str] = &["end", "query.startTimeMax", "query.start_time_max"];
const LIMIT: &[&str] = &["limit", "query.searchDepth", "query.search_depth", "query.num_traces"];
const KIND: &[&str] = &["spanKind", "span_kind"];

pub(super) struct Search {
    pub(super) pipeline: Pipeline,
    pub(super) time: TimeRange,
    pub(super) limit: usize,
}

#[derive(Serialize, PartialEq, Eq, PartialOrd, Ord)]
#[serde(rename_all = "camelCase")]
pub(super) struct Operation {
    name: String,
    span_kind: String,
}

impl Search {
    pub(super) fn read(params: &mut Params) -> Result<Search, Failure> {
        if params.peek("query.filter").is_some_and(|filter| !filter.is_empty()) {
            return Err(Failure::parameter("query.filter", "is not supported; use `query.attributes`, or TraceQL"));
        }
        let mut conditions: Vec<_> = tags(params)?.iter().map(|(key, text)| has_tag(key, text)).collect();
        conditions.extend(text(params, SERVICE)?.map(|service| equals(Attribute::service(), service.into())));
        conditions.extend(text(params, OPERATION)?.map(|name| equals(Intrinsic::Name, name.into())));
        for (names, comparison) in [(MIN_DURATION, Comparison::GreaterOrEqual), (MAX_DURATION, Comparison::LessOrEqual)]
        {
            let duration = read_duration(params, spelling(params, names))?;
            conditions.extend(duration.map(|duration| Expression::compare(Intrinsic::Duration, comparison, duration)));
        }
        let from = moment(params, START)?.unwrap_or(Timestamp::MIN);
        let to = moment(params, END)?.map_or(Timestamp::MAX, |last| Timestamp(last.0.saturating_add(1)));
        let limit = read_limit(params, spelling(params, LIMIT), TRACES_DEFAULT)?;
        Ok(Search { pipeline: Pipeline::of(conditions), time: ordered(TimeRange { from, to })?, limit })
    }
}

impl Call {
    pub(super) async fn services(&self) -> Result<Vec<String>, Failure> {
        self.list(Attribute::service(), Vec::new()).await
    }

    pub(super) async fn operation_names(&self, service: &str) -> Result<Vec<String>, Failure> {
        self.list(Intrinsic::Name.into(), vec![equals(Attribute::service(), service.into())]).await
    }

    pub(super) async fn operations(&mut self) -> Result<Vec<Operation>, Failure> {
        let service = text(&mut self.params, SERVICE)?.ok_or_else(|| Failure::parameter("service", "is missing"))?;
        let of_service = equals(Attribute::service(), service.into());
        let kinds = match text(&mut self.params, KIND)? {
            Some(kind) => vec![kind.to_ascii_lowercase()],
            None => self.list(Intrinsic::Kind.into(), vec![of_service.clone()]).await?,
        };
        let mut operations = Vec::new();
        for kind in kinds {
            let of_kind = equals(Intrinsic::Kind, Value::keyword(&kind).unwrap_or(Value::Nil));
            let names = self.list(Intrinsic::Name.into(), vec![of_service.clone(), of_kind]).await?;
            operations.extend(names.into_iter().map(|name| Operation { name, span_kind: kind.clone() }));
        }
        operations.sort();
        Ok(operations)
    }

    async fn list(&self, attribute: Attribute, conditions: Vec<Expression>) -> Result<Vec<String>, Failure> {
        let texts = self.reader.texts(&attribute, &Pipeline::of(conditions), TimeRange::ALL, ANSWER_ROWS_MAX).await?;
        self.reader.gaps.refuse_doubtful_empty(&texts)?;
        Ok(texts)
    }
}

/// Returns the name that the request uses.
fn spelling(params: &Params, names: &[&'static str]) -> &'static str {
    names.iter().find(|name| params.peek(name).is_some()).unwrap_or(&names[0])
}

fn text(params: &mut Params, names: &[&'static str]) -> Result<Option<String>, Failure> {
    params.read(spelling(params, names))
}

/// Reads microseconds since 1970, or RFC 3339.
fn moment(params: &mut Params, names: &[&'static str]) -> Result<Option<Timestamp>, Failure> {
    let name = spelling(params, names);
    match params.peek(name).map(str::parse::<i64>) {
        Some(Ok(micros)) => Ok(Some(Timestamp(micros.saturating_mul(1_000)))),
        _ => params.read(name),
    }
}

/// Reads tags from JSON objects, from `tag=KEY:VALUE` and from `query.attributes[KEY]=VALUE`.
fn tags(params: &Params) -> Result<Vec<(String, String)>, Failure> {
    let mut tags = Vec::new();
    for (name, text) in params.all().into_iter().filter(|(_, text)| !text.is_empty()) {
        if TAGS.contains(&name.as_str()) {
            let object: serde_json::Map<String, serde_json::Value> = serde_json::from_str(&text)
                .map_err(|error| Failure::parameter(&name, format!("must be a JSON object: {error}")))?;
            for (key, value) in object {
                tags.push((key, value.as_str().map_or_else(|| value.to_string(), str::to_owned)));
            }
        } else if name == "tag" {
            let (key, value) = text.split_once(':').ok_or_else(|| Failure::parameter("tag", "must be KEY:VALUE"))?;
            tags.push((key.to_owned(), value.to_owned()));
        } else if let Some(key) = name.strip_prefix("query.attributes[").and_then(|rest| rest.strip_suffix(']')) {
            tags.push((key.to_owned(), text));
        }
    }
    Ok(tags)
}

/// A tag is an attribute of any scope, or a property of the span that Jaeger shows as a tag.
fn has_tag(key: &str, text: &str) -> Expression {
    let failed = Value::Status(Status::Error);
    let property = match (key, text) {
        ("error", "true") => Some(equals(Intrinsic::Status, failed)),
        ("error", "false") => Some(Expression::compare(Intrinsic::Status, Comparison::NotEqual, failed)),
        ("span.kind", _) => Some(Expression::reads_as(Intrinsic::Kind, text)),
        ("otel.status_code", _) => Some(Expression::reads_as(Intrinsic::Status, &text.to_ascii_lowercase())),
        ("otel.status_description", _) => Some(equals(Intrinsic::StatusMessage, text.into())),
        ("otel.scope.name" | "otel.library.name", _) => Some(equals(Intrinsic::LibraryName, text.into())),
        ("otel.scope.version" | "otel.library.version", _) => Some(equals(Intrinsic::LibraryVersion, text.into())),
        ("event", _) => Some(equals(Intrinsic::EventName, text.into())),
        _ => None,
    };
    let attributes = Scope::STORED.map(|scope| Expression::reads_as(Attribute::Named(scope, key.to_owned()), text));
    Expression::Or(property.into_iter().chain(attributes).collect())
}

fn equals(attribute: impl Into<Attribute>, value: Value<'_>) -> Expression {
    Expression::compare(attribute, Comparison::Equal, value)
}
