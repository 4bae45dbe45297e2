//! Request state and query helpers shared by the Loki endpoints.

use std::sync::Arc;

use axum::extract::Request;
use vigil_index::Row;
use vigil_model::{Class, Timestamp};
use vigil_query::limits::QUERY_BYTES_MAX;
use vigil_query::logql::{self, Expression, LogPlan, LogQuery, MetricError};
use vigil_query::{Permission, PermittedQuery, Pipe, Query, TimeRange};

use super::{fields, time};

use crate::app::App;
use crate::auth::access;
use crate::compat::gaps::{Gaps, warnings};
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::routes::query::{self, Deadline, fault, run_whole};

/// A request with its unconsumed parameters.
pub(super) struct Args {
    pub(super) app: Arc<App>,
    pub(super) params: Params,
    pub(super) now: Timestamp,
    pub(super) deadline: Deadline,
    pub(super) gaps: Gaps,
    permission: Permission,
}

/// Result rows, with warnings if they may be incomplete.
pub(super) struct QueriedRows {
    pub(super) rows: Vec<Row>,
    pub(super) warnings: Vec<String>,
}

impl Args {
    /// Reads the query string and form body.
    pub(super) async fn read(app: Arc<App>, request: Request) -> Result<Args, Failure> {
        let now = app.backend.now();
        let permission = access::permission(access::of(&request), now)?;
        let gaps = Gaps::of(&request);
        let params = query::params(&app, request).await?;
        Ok(Args { gaps, ..Args::of(app, params, permission, now) })
    }

    /// Creates `Args` from parameters that were already read.
    pub(super) fn of(app: Arc<App>, params: Params, permission: Permission, now: Timestamp) -> Args {
        let deadline = Deadline::within(app.options.query_timeout);
        Args { app, params, now, deadline, gaps: Gaps::default(), permission }
    }

    /// Parses `start`, `end` and `since`.
    pub(super) fn range(&mut self) -> Result<TimeRange, Failure> {
        time::range(&mut self.params, self.now)
    }

    /// Returns the required `query` parameter as text and parsed.
    pub(super) fn expression(&mut self) -> Result<(String, Expression), Failure> {
        let text = self.params.take("query")?.filter(|text| !text.trim().is_empty());
        let text = text.ok_or_else(|| Failure::parameter("query", "is missing; `query={}` asks for everything"))?;
        let expression = read(&text)?;
        Ok((text, expression))
    }

    /// Parses `query` as a log query. A missing or empty one selects all lines.
    pub(super) async fn selection(&mut self, time: TimeRange) -> Result<Selection, Failure> {
        self.selection_and(time, "").await
    }

    /// Like `selection`, but also resolves the labels in `labels`.
    pub(super) async fn selection_and(&mut self, time: TimeRange, labels: &str) -> Result<Selection, Failure> {
        let text = self.params.take("query")?.unwrap_or_default();
        Selection::read(self, &text, time, labels).await
    }

    /// Applies the caller's permission to a query.
    pub(super) fn permitted(&self, query: Query) -> Result<PermittedQuery, Failure> {
        Ok(self.permission.allow(query, Class::Logs)?)
    }

    /// Runs a query with a small result and returns all rows.
    pub(super) async fn whole(&self, query: Query) -> Result<QueriedRows, Failure> {
        let answer = run_whole(&self.app, self.permitted(query)?, self.now, self.deadline).await?;
        self.gaps.note(&answer);
        Ok(QueriedRows { warnings: warnings(&answer), rows: answer.answer.rows })
    }
}

/// A log query with its time range and resolved labels.
pub(super) struct Selection {
    pub(super) log: LogQuery,
    pub(super) labels: logql::Labels,
    pub(super) time: TimeRange,
    now: Timestamp,
}

impl Selection {
    /// Parses a log query over a time range. An empty text selects everything.
    pub(super) async fn read(args: &Args, text: &str, time: TimeRange, labels: &str) -> Result<Selection, Failure> {
        let log = if text.trim().is_empty() {
            LogQuery { matchers: Vec::new(), stages: Vec::new() }
        } else {
            Selection::log(text)?
        };
        let labels =
            fields::known(args, &format!("{text} {labels}"), time, fields::relevant_events(&log, time)).await?;
        Ok(Selection { log, labels, time, now: args.now })
    }

    fn log(text: &str) -> Result<LogQuery, Failure> {
        match read(text)? {
            Expression::Log(log) => Ok(log),
            Expression::Metric(_) => {
                let why = "is a metric query, but a log query is required; write a selector such as {app=\"api\"}";
                Err(Failure::parameter("query", why))
            }
        }
    }

    /// Returns the execution plan.
    pub(super) fn plan(&self) -> LogPlan {
        logql::translate(&self.log, self.time, &self.labels, self.now.0)
    }

    /// Returns a query for the selected events, followed by `pipes`.
    pub(super) fn query(&self, pipes: impl IntoIterator<Item = Pipe>) -> Query {
        let mut query = self.plan().events;
        query.pipes.extend(pipes);
        query
    }
}

/// Parses LogQL. An error marks its position under the query text.
pub(super) fn read(text: &str) -> Result<Expression, Failure> {
    if text.len() > QUERY_BYTES_MAX {
        return Err(Failure::parameter("query", format!("is longer than {QUERY_BYTES_MAX} bytes")));
    }
    logql::parse(text).map_err(|error| fault(error, text))
}

/// Converts the error of a metric query.
pub(super) fn metric_failure(error: impl Into<MetricError>) -> Failure {
    Failure::Query(error.into().to_string())
}
