//! The query plan in a response.

use schemars::JsonSchema;
use serde::Serialize;
use vigil_index::Explain;
use vigil_query::Permission;

use super::parsed_query::ParsedQuery;
use crate::http::failure::Failure;

/// The query plan, without the token's scope. Filters and pipes are written in VQL.
#[derive(Serialize, JsonSchema)]
pub(crate) struct Explanation {
    /// Human-readable plan, one step per line.
    lines: Vec<String>,
    /// Start of the time range, inclusive; null if unbounded.
    from: Option<String>,
    /// End of the time range, exclusive; null if unbounded.
    to: Option<String>,
    /// The filter applied to each event, including every directly following `where`.
    filter: String,
    /// The condition that a body's terms must meet for it to be read.
    prune: String,
    /// Pipes that run on each matching event as it is read.
    steps: Vec<String>,
    /// Operation that collects the rows of `steps`.
    head: String,
    /// Pipes that run in memory on the output of the head.
    rest: Vec<String>,
    /// Whether rows are streamed newest first, so that reading stops when the page is full.
    streams: bool,
    /// Subqueries in pipes, which run first. Subqueries in filters appear in `filter`.
    asks_first: Vec<String>,
}

impl Explanation {
    /// Explains the query as submitted. The caller's scope is omitted, so that a token cannot learn its restrictions.
    pub(crate) fn of(parsed: &ParsedQuery) -> Result<Explanation, Failure> {
        let permitted = Permission::everything().allow(parsed.query.clone(), parsed.class)?;
        // The stages keep the names as written, but the index is asked for all names of a common field.
        let bound = permitted.nested(parsed.query.clone().with_common_fields());
        let plan = Explain { prune: vigil_index::explain(&bound).prune, ..vigil_index::explain(&permitted) };
        let lines = plan.lines();
        let Explain { from, to, filter, prune, steps, head, rest, streams, asks_first } = plan;
        Ok(Explanation { lines, from, to, filter, prune, steps, head, rest, streams, asks_first })
    }
}
