//! Parameters shared by all query endpoints: filter, class, time range and timeout.

use std::time::Duration;

use vigil_backend::read_time;
use vigil_model::{Class, Timestamp};
use vigil_query::common::Sites;
use vigil_query::{Filter, Permission, PermittedQuery, Pipe, Query, TimeRange};

use super::language::{self, Language};
use crate::app::App;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::limits::EXTRA_FILTERS_MAX;
use crate::routes::sync;

/// A parsed query that has not been run yet.
pub(crate) struct ParsedQuery {
    /// The query, narrowed by `from` and `to`.
    pub(crate) query: Query,
    /// The class to query.
    pub(crate) class: Class,
    /// The reference point for relative times.
    pub(crate) reference_time: Timestamp,
    /// What the caller may see.
    pub(crate) permission: Permission,
    /// The query timeout.
    pub(crate) time_limit: Duration,
    pub(crate) naming: Naming,
}

/// What names such as `level` mean in a query.
#[derive(Clone)]
pub(crate) enum Naming {
    /// The stored fields, as clients of VictoriaLogs expect.
    Literal,
    /// The common fields, and `_site` with these values.
    Common(Sites),
}

impl ParsedQuery {
    /// Reads `q` (or the JSON tree `query`), `lang`, `from`, `to`, `class`, `extra_filters` and `timeout`.
    /// `reference_time` is now, or the time of the first page's request. `or` is the default for `q`; without either,
    /// this fails.
    pub(crate) fn read(
        app: &App,
        params: &mut Params,
        permission: Permission,
        reference_time: Timestamp,
        or: Option<&str>,
    ) -> Result<ParsedQuery, Failure> {
        let language = params.read::<Language>("lang")?.unwrap_or_default();
        let mut query = match (params.take_tree(), params.take("q")?, or) {
            (Some(_), Some(_), _) => {
                return Err(Failure::parameter("query", "cannot be combined with `q`; specify one of them"));
            }
            (Some(tree), None, _) => language::of_tree(&tree, reference_time)?,
            (None, Some(text), _) => language.parse(&text, reference_time)?,
            (None, None, Some(or)) => language.parse(or, reference_time)?,
            (None, None, None) => return Err(Failure::parameter("q", "is missing; `q=*` asks for everything")),
        };
        query.narrow(&time_range(params, reference_time)?);
        for text in extra_filters(params, "extra_filters")? {
            narrow(&mut query, only_filter(language.parse(&text, reference_time)?, "extra_filters")?);
        }
        let class = params.read::<Class>("class")?.unwrap_or(Class::Logs);
        let time_limit = sync::time_limit(params)?.unwrap_or(app.options.query_timeout);
        Ok(ParsedQuery {
            query,
            class,
            reference_time,
            permission,
            time_limit,
            naming: Naming::Common(app.backend.membership().names()),
        })
    }

    /// Returns the authorized query, restricted to events from `from` on.
    pub(crate) fn since(&self, from: Timestamp) -> Result<PermittedQuery, Failure> {
        let time = self.query.time.intersect(&TimeRange { from, to: Timestamp::MAX });
        self.allow(Query { time, ..self.query.clone() })
    }

    /// Returns the authorized query with `pipes` appended.
    pub(crate) fn permitted(&self, pipes: impl IntoIterator<Item = Pipe>) -> Result<PermittedQuery, Failure> {
        let mut query = self.query.clone();
        query.pipes.extend(pipes);
        self.allow(query)
    }

    /// Names are bound before the caller's scope is added, which therefore keeps its literal meaning.
    fn allow(&self, query: Query) -> Result<PermittedQuery, Failure> {
        Ok(match &self.naming {
            Naming::Literal => self.permission.allow(query, self.class)?,
            Naming::Common(sites) => {
                self.permission.allow(query.with_common_fields(), self.class)?.with_sites(sites.clone())
            }
        })
    }
}

/// Takes the non-empty values of a repeatable filter parameter.
pub(crate) fn extra_filters(params: &mut Params, name: &str) -> Result<Vec<String>, Failure> {
    let texts: Vec<String> = params.take_all(name).into_iter().filter(|text| !text.trim().is_empty()).collect();
    match texts.len() > EXTRA_FILTERS_MAX {
        true => Err(Failure::parameter(name, format!("is given more than {EXTRA_FILTERS_MAX} times"))),
        false => Ok(texts),
    }
}

/// Returns the filter of a query, which must have no pipes.
pub(crate) fn only_filter(query: Query, parameter: &str) -> Result<Filter, Failure> {
    match query.pipes.is_empty() {
        true => Ok(query.filter),
        false => Err(Failure::parameter(parameter, "must be a filter without pipes")),
    }
}

/// Restricts the query to events that also match `filter`, including those added by `union`.
pub(crate) fn narrow(query: &mut Query, filter: Filter) {
    for pipe in &mut query.pipes {
        if let Pipe::Union(inner) = pipe {
            narrow(inner, filter.clone());
        }
    }
    query.time = query.time.intersect(&filter.time_range());
    query.filter = std::mem::replace(&mut query.filter, Filter::All).and(filter);
}

/// Parses `from` and `to`, which default to all time.
pub(crate) fn time_range(params: &mut Params, now: Timestamp) -> Result<TimeRange, Failure> {
    let from = moment(params, "from", now)?.unwrap_or(Timestamp::MIN);
    let to = moment(params, "to", now)?.unwrap_or(Timestamp::MAX);
    if from > to {
        return Err(Failure::parameter("from", format!("{from} is after `to`, {to}")));
    }
    Ok(TimeRange { from, to })
}

/// Parses a timestamp parameter.
pub(crate) fn moment(params: &mut Params, name: &str, now: Timestamp) -> Result<Option<Timestamp>, Failure> {
    let Some(text) = params.take(name)?.filter(|text| !text.is_empty()) else { return Ok(None) };
    read_time(&text, now).map(Some).map_err(|why| Failure::parameter(name, why))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_extra_filter_holds_for_the_rows_of_a_union() {
        let read = |text: &str| vigil_query::parse(text, Timestamp(0)).expect("a query");
        let mut query = read("a | union (b)");
        narrow(&mut query, read("c").filter);
        assert_eq!(query, read("a c | union (b c)"));
    }
}
