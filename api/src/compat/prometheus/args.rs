//! The parameters and the scope of a request, and the failures of reading series.

use std::sync::Arc;
use std::time::Duration;

use axum::extract::Request;
use vigil_backend::{Access, Covered, FailureKind, PromqlBackend, PromqlFailure, SeriesRead};
use vigil_metrics::index::TooLarge;
use vigil_metrics::query::{ScopeError, SeriesScope, SeriesSearch, TimeSpan};
use vigil_promql::{EvalErrorKind, LabelMatcher, Query, SyntaxError, TextTest};
use vigil_query::limits::{PROMQL_BYTES_MAX, QUERY_REGEXES_MAX};
use vigil_query::series::SeriesError;

use super::time;
use crate::app::App;
use crate::auth::access;
use crate::http::failure::{Failure, refusal};
use crate::http::params::Params;
use crate::limits::{SERIES_SELECTORS_MAX, WAIT_SECONDS_MAX};
use crate::routes::query::{self, Deadline};

/// A request with its unconsumed parameters.
pub(super) struct Args {
    pub(super) app: Arc<App>,
    access: Access,
    params: Params,
    /// The time of the request, in milliseconds since 1970.
    pub(super) now: i64,
}

impl Args {
    /// Reads the query string and the form body. Fails if the caller may see no series, whatever the parameters are.
    pub(super) async fn read(app: Arc<App>, request: Request) -> Result<Args, Failure> {
        let access = access::of(&request).clone();
        let params = query::params_within(&app, request, 2 * PROMQL_BYTES_MAX).await?;
        let args = Args { now: app.backend.now().millis(), app, access, params };
        args.scope()?;
        Ok(args)
    }

    /// Takes a parameter unless it is missing or empty. Of several values the last counts, so the body overrides the URL.
    pub(super) fn text(&mut self, name: &str) -> Option<String> {
        self.params.take_all(name).pop().filter(|text| !text.is_empty())
    }

    /// Takes and parses a parameter. `expected` describes a valid value.
    pub(super) fn parsed<T>(
        &mut self,
        name: &str,
        expected: &str,
        parse: impl Fn(&str) -> Option<T>,
    ) -> Result<Option<T>, Failure> {
        let Some(text) = self.text(name) else { return Ok(None) };
        parse(&text).map(Some).ok_or_else(|| Failure::parameter(name, format!("`{text:.100}` is not {expected}")))
    }

    /// Takes a time, in milliseconds since 1970.
    pub(super) fn time(&mut self, name: &str) -> Result<Option<i64>, Failure> {
        self.parsed(name, "a time such as 1769860800.5 (seconds) or 2026-01-31T12:00:00Z", time::moment)
    }

    /// Takes a duration, in milliseconds.
    pub(super) fn duration(&mut self, name: &str) -> Result<Option<i64>, Failure> {
        self.parsed(name, "a duration such as 15s, 1m30s or 15 (seconds)", time::duration)
    }

    /// Takes a limit on the length of a list. Zero and negative numbers mean none.
    pub(super) fn limit(&mut self, name: &str) -> Result<Option<usize>, Failure> {
        let number = self.parsed(name, "a whole number", |text| text.parse::<i64>().ok())?;
        Ok(number.and_then(|number| usize::try_from(number).ok()).filter(|limit| *limit > 0))
    }

    /// Takes the required parameter `query`.
    pub(super) fn query(&mut self) -> Result<Query, Failure> {
        let text = required("query", self.text("query"))?;
        Query::parse(&text).map_err(|error| syntax_failure("query", &text, error))
    }

    /// Takes `start` and `end`. Without `start`, the span has the length `default_ms`, or else no beginning.
    pub(super) fn times(&mut self, default_ms: Option<i64>) -> Result<TimeSpan, Failure> {
        let end = self.time("end")?;
        let default_start = default_ms.map_or(TimeSpan::ALL.start, |length| end.unwrap_or(self.now) - length);
        let start = self.time("start")?;
        if let (Some(start), Some(end)) = (start, end) {
            check_order(start, end)?;
        }
        Ok(TimeSpan { start: start.unwrap_or(default_start), end: end.unwrap_or(TimeSpan::ALL.end) })
    }

    /// Whether the request has a selector.
    pub(super) fn has_selector(&self) -> bool {
        self.params.peek("match[]").is_some()
    }

    /// Takes `match[]`, `start` and `end`. Without a selector, the search finds all series.
    pub(super) fn search(&mut self, default_ms: Option<i64>) -> Result<SeriesSearch, Failure> {
        let texts = self.params.take_all("match[]");
        if texts.len() > SERIES_SELECTORS_MAX {
            return Err(Failure::parameter("match[]", format!("is given more than {SERIES_SELECTORS_MAX} times")));
        }
        let selectors = if texts.is_empty() { vec![Vec::new()] } else { parse_selectors(&texts)? };
        Ok(SeriesSearch { selectors, times: self.times(default_ms)? })
    }

    /// Returns the series that the caller may see.
    pub(super) fn scope(&self) -> Result<SeriesScope, Failure> {
        let permission = access::permission(&self.access, self.app.backend.now())?;
        SeriesScope::of(&permission).map_err(|error| match error {
            ScopeError::Denied(denied) => denied.into(),
            other => refusal(
                FailureKind::Forbidden,
                "scope_not_for_metrics",
                &format!("the filter of this token or role cannot be applied to metrics: {other}"),
                "use a filter of exact label values, such as `team:=blue env:in(test, live)`",
            ),
        })
    }

    /// Runs a read within the caller's scope, and cancels it when `timeout` or `query.timeout` has passed.
    pub(super) async fn run<T>(
        &mut self,
        read: impl FnOnce(&dyn PromqlBackend, SeriesScope) -> SeriesRead<T>,
    ) -> Result<Covered<T>, Failure> {
        let scope = self.scope()?;
        let time_limit = match self.duration("timeout")? {
            None | Some(0) => self.app.options.query_timeout,
            Some(millis) => Duration::from_millis(millis.unsigned_abs()).min(Duration::from_secs(WAIT_SECONDS_MAX)),
        };
        Ok(Deadline::within(time_limit).limit(read(self.backend()?, scope)).await??)
    }

    pub(super) fn backend(&self) -> Result<&dyn PromqlBackend, Failure> {
        self.app.backend.promql().ok_or_else(|| Failure::UnknownPath("/api/v1".to_owned()))
    }
}

/// Fails if a parameter that has no default is missing.
pub(super) fn required<T>(name: &str, value: Option<T>) -> Result<T, Failure> {
    value.ok_or_else(|| Failure::parameter(name, "is missing"))
}

pub(super) fn check_order(start: i64, end: i64) -> Result<(), Failure> {
    if end < start { Err(Failure::parameter("end", "is before `start`")) } else { Ok(()) }
}

/// Parses selectors, which together may have as many regular expressions as one query.
fn parse_selectors(texts: &[String]) -> Result<Vec<Vec<LabelMatcher>>, Failure> {
    let is_regex = |matcher: &&LabelMatcher| matches!(matcher.test, TextTest::Matches(_) | TextTest::NotMatches(_));
    let mut selectors = Vec::new();
    let mut regex_count = 0;
    for text in texts {
        let matchers = Query::parse_selector(text).map_err(|error| syntax_failure("match[]", text, error))?;
        regex_count += matchers.iter().filter(is_regex).count();
        if regex_count > QUERY_REGEXES_MAX {
            return Err(Failure::parameter(
                "match[]",
                format!("has more than {QUERY_REGEXES_MAX} regular expressions"),
            ));
        }
        selectors.push(matchers);
    }
    Ok(selectors)
}

fn syntax_failure(parameter: &str, text: &str, error: SyntaxError) -> Failure {
    Failure::QueryParse {
        rendered: error.detail.render(text),
        message: format!("invalid parameter {parameter:?}: {}: {}", error.position, error.detail.message),
        span: error.detail.span,
        hint: error.detail.hint,
    }
}

impl From<PromqlFailure> for Failure {
    fn from(failure: PromqlFailure) -> Failure {
        let message = failure.to_string();
        match failure {
            PromqlFailure::Query(failure) => failure.into(),
            PromqlFailure::Storage(cause) if cause.is::<TooLarge>() => Failure::Evaluation(message),
            PromqlFailure::Storage(_) => Failure::Internal(message),
            PromqlFailure::Evaluation(error) => match error.kind {
                EvalErrorKind::Storage(cause) if !cause.is::<TooLarge>() => Failure::Internal(message),
                // These are faults of the parameters, whatever the data.
                EvalErrorKind::Series(SeriesError::InvalidTimes | SeriesError::TooManySteps { .. })
                | EvalErrorKind::NotSteppable(_)
                | EvalErrorKind::TimeOutOfRange => Failure::Query(message),
                _ => Failure::Evaluation(message),
            },
        }
    }
}
