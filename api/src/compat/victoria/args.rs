//! Parameters shared by the VictoriaLogs endpoints: query, time range and timeout.

use std::sync::Arc;

use axum::extract::Request;
use serde_json::Value;
use vigil_backend::QueryAnswer;
use vigil_model::{Class, Timestamp};
use vigil_query::{FieldTest, Filter, ParseOptions, Pipe, Query, Set, TimeRange, logsql};

use super::time;
use crate::app::App;
use crate::auth::access;
use crate::compat::gaps::Gaps;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::limits::EXTRA_FILTERS_MAX;
use crate::routes::query::{
    self, Deadline, ParsedQuery, extra_filters, fault, incomplete, narrow, only_filter, run_whole,
};
use crate::routes::sync;

/// A request whose common parameters have been parsed.
pub(super) struct Args {
    pub(super) app: Arc<App>,
    /// The query as parsed, before lowering; see [`Args::lowered`].
    pub(super) parsed: ParsedQuery,
    /// The query as it was written.
    pub(super) text: String,
    /// The remaining, endpoint-specific parameters.
    pub(super) params: Params,
    pub(super) deadline: Deadline,
    pub(super) gaps: Gaps,
    /// Whether the client accepts a result that a limit has cut off.
    allows_partial: bool,
}

impl Args {
    /// Reads `query`, `start`, `end`, `time`, `timeout`, `extra_filters` and `extra_stream_filters`.
    pub(super) async fn read(app: Arc<App>, request: Request) -> Result<Args, Failure> {
        let now = app.backend.now();
        let permission = access::permission(access::of(&request), now)?;
        let gaps = Gaps::of(&request);
        let mut params = query::params(&app, request).await?;
        let allows_partial = matches!(params.take("allow_partial_response")?.as_deref(), Some("1" | "true"));
        let start = time::moment(&mut params, "start", now)?;
        let end = time::moment(&mut params, "end", now)?;
        // `_time:5m` counts back from here.
        let reference_time = time::moment(&mut params, "time", now)?.or(end).unwrap_or(now);
        let text = params.take("query")?.filter(|text| !text.trim().is_empty());
        let text = text.ok_or_else(|| Failure::parameter("query", "is missing; `query=*` asks for everything"))?;
        let mut query = parse(&text, reference_time)?;
        query.narrow(&range(start, end));
        add_filters(&mut params, &mut query, reference_time)?;
        let time_limit = sync::time_limit(&mut params)?.unwrap_or(app.options.query_timeout);
        let parsed = ParsedQuery {
            query,
            class: Class::Logs,
            reference_time,
            permission,
            time_limit,
            naming: query::Naming::Literal,
        };
        Ok(Args { app, parsed, text, params, deadline: Deadline::within(time_limit), gaps, allows_partial })
    }

    /// As [`Args::read`], for an endpoint that describes the selected events. Clients send it the whole query, so it
    /// keeps only the pipes that select or compute fields, and reports the others.
    pub(super) async fn read_filter(app: Arc<App>, request: Request) -> Result<Args, Failure> {
        let mut args = Args::read(app, request).await?;
        let pipes = &mut args.parsed.query.pipes;
        pipes.retain(|pipe| !matches!(pipe, Pipe::Sort(_)));
        let of_single_events = vigil_index::Lens::needs_end(pipes).unwrap_or(pipes.len());
        let last_filter = pipes[..of_single_events].iter().rposition(|pipe| matches!(pipe, Pipe::Where(_)));
        let selecting = last_filter.map_or(0, |at| at + 1);
        let computing = pipes[selecting..of_single_events].iter().take_while(|pipe| keeps_event_whole(pipe)).count();
        let ignored = pipes.split_off(selecting + computing);
        args.gaps.warn(ignored.first().map(|pipe| {
            let pipe = pipe.to_string();
            let name = pipe.split(' ').next().unwrap_or_default();
            format!("this endpoint describes whole events, and has ignored the pipes from `{name}` on")
        }));
        Ok(args)
    }

    /// Returns the query with `pipes` appended, lowered for the engine.
    pub(super) fn lowered(&self, pipes: impl IntoIterator<Item = Pipe>) -> ParsedQuery {
        let mut query = self.parsed.query.clone();
        query.pipes.extend(pipes);
        ParsedQuery {
            query: logsql::lower(query),
            permission: self.parsed.permission.clone(),
            naming: query::Naming::Literal,
            ..self.parsed
        }
    }

    /// Parses `limit=`; 0 means unlimited.
    pub(super) fn limit(&mut self) -> Result<Option<u64>, Failure> {
        Ok(self.params.read::<u64>("limit")?.filter(|limit| *limit > 0))
    }

    /// Takes a required parameter.
    pub(super) fn needed(&mut self, name: &str) -> Result<String, Failure> {
        let value = self.params.take(name)?.filter(|value| !value.is_empty());
        value.ok_or_else(|| Failure::parameter(name, "is missing"))
    }

    /// Runs the query with `pipes` appended and returns all rows.
    pub(super) async fn answer(&self, pipes: impl IntoIterator<Item = Pipe>) -> Result<QueryAnswer, Failure> {
        let permitted = self.lowered(pipes).permitted([])?;
        let answer = run_whole(&self.app, permitted, self.parsed.reference_time, self.deadline).await?;
        self.check(&answer)?;
        Ok(answer)
    }

    /// Notes what the answer may lack. Fails if a limit has cut it off, because this protocol's clients would show it
    /// as the whole result.
    pub(super) fn check(&self, answer: &QueryAnswer) -> Result<(), Failure> {
        self.gaps.note(answer);
        self.refuse_part(answer.answer.partial_reason.as_ref())
    }

    /// Fails if there is a reason why the result is incomplete, unless the client accepts a part.
    pub(super) fn refuse_part(&self, reason: Option<&String>) -> Result<(), Failure> {
        match reason {
            Some(reason) if !self.allows_partial => {
                Err(incomplete(reason, "narrow the query, or accept a part with allow_partial_response=1"))
            }
            _ => Ok(()),
        }
    }
}

fn keeps_event_whole(pipe: &Pipe) -> bool {
    match pipe {
        Pipe::Fields(_) | Pipe::Delete(_) => false,
        Pipe::Rename(names) => names.iter().all(|(from, _)| from != vigil_query::TIME_FIELD),
        _ => true,
    }
}

fn parse(text: &str, now: Timestamp) -> Result<Query, Failure> {
    // A range that ends now excludes this instant, just as a bucket excludes its end.
    let last = Timestamp(now.0.saturating_sub(1));
    vigil_query::parse_with(text, last, &ParseOptions::LOGSQL).map_err(|error| fault(error, text))
}

/// `end` is inclusive; without a fraction, it includes its whole second.
fn range(start: Option<Timestamp>, end: Option<Timestamp>) -> TimeRange {
    const SECOND: i64 = 1_000_000_000;
    let from = start.unwrap_or(Timestamp::MIN);
    let to =
        end.map_or(Timestamp::MAX, |end| Timestamp(end.0.saturating_add(if end.0 % SECOND == 0 { SECOND } else { 1 })));
    // A range that ends before it starts is empty.
    TimeRange { from, to: to.max(from) }
}

fn add_filters(params: &mut Params, query: &mut Query, reference_time: Timestamp) -> Result<(), Failure> {
    for name in ["extra_filters", "extra_stream_filters"] {
        for text in extra_filters(params, name)? {
            let text = text.trim();
            let is_json =
                text.strip_prefix('{').is_some_and(|rest| rest.trim_start().starts_with('"')) && !text.contains("\"=");
            let needs_braces = name == "extra_stream_filters" && !text.contains('{');
            let filter = match of_json(text, name) {
                Ok(filter) => filter,
                Err(failure) if is_json => return Err(failure),
                Err(_) if needs_braces => only_filter(parse(&format!("{{{text}}}"), reference_time)?, name)?,
                Err(_) => only_filter(parse(text, reference_time)?, name)?,
            };
            narrow(query, filter);
        }
    }
    Ok(())
}

/// Parses `{"app":"shop","host":["web-1","web-2"]}`: each field must have the given value, or one of them.
fn of_json(text: &str, name: &str) -> Result<Filter, Failure> {
    let wrong = |why: String| Failure::parameter(name, why);
    let object: serde_json::Map<String, Value> =
        serde_json::from_str(text).map_err(|error| wrong(format!("is not a JSON object: {error}")))?;
    if object.len() > EXTRA_FILTERS_MAX {
        return Err(wrong(format!("names more than {EXTRA_FILTERS_MAX} fields")));
    }
    let mut all = Filter::All;
    for (field, value) in object {
        let test = match value {
            Value::String(text) => FieldTest::Exact(text),
            Value::Array(items) => FieldTest::In(Set::Values(texts(items).ok_or_else(|| wrong(not_texts(&field)))?)),
            _ => return Err(wrong(not_texts(&field))),
        };
        all = all.and(Filter::field(&field, test));
    }
    Ok(all)
}

fn texts(items: Vec<Value>) -> Option<Vec<String>> {
    items.into_iter().map(|item| if let Value::String(text) = item { Some(text) } else { None }).collect()
}

fn not_texts(field: &str) -> String {
    format!("`{field}` must be a text or a list of texts")
}
