//! Executes a query: from postings to bodies to rows, newest first, page by page.

use std::ops::Range;

use serde::{Deserialize, Serialize};
use vigil_model::{Class, LogId, NodeId, Timestamp};
use vigil_query::common::{Sited, Sites};
use vigil_query::{Filter, Matcher, NoFields, PermittedQuery, TimeRange};

use crate::candidates::Candidates;
use crate::claims::Claims;
use crate::cursor::{LogName, Position};
use crate::evaluate::{Evaluator, Start};
use crate::finish::wanted;
use crate::limits::PAGE_ROWS_MAX;
use crate::order::OrderKey;
use crate::plan::{Plan, plan_hash};
use crate::{Answer, BodySource, Cursor, Posting, Postings, Prune, QueryError, Resolved, SourceError, Supervisor};

/// Execution options of a query.
#[derive(Clone, Debug)]
pub struct Options {
    /// The node that executes the query.
    pub node: NodeId,
    /// Rows per page, at most [`PAGE_ROWS_MAX`].
    pub limit: usize,
    /// Time of the request for the first page. Later pages take it from the cursor.
    pub requested_at: Timestamp,
    /// Where the previous page ended.
    pub cursor: Option<Cursor>,
    /// Maximum unencoded bytes of bodies to read; `None` for unlimited.
    pub bytes_max: Option<u64>,
}

impl Options {
    /// Returns the options for a subquery: it starts at its first row and sees the same events, whichever page of the
    /// outer query is requested.
    #[must_use]
    pub fn nested(&self, permitted: &PermittedQuery, limit: usize) -> Options {
        let first = |cursor: &Cursor| Cursor {
            plan: plan_hash(permitted),
            passed: 0,
            position: Position::Counted { digest: Some(0) },
            ..cursor.clone()
        };
        Options { limit, cursor: self.cursor.as_ref().map(first), ..self.clone() }
    }

    /// Returns the number of rows on the previous pages.
    fn passed(&self) -> u64 {
        self.cursor.as_ref().map_or(0, |cursor| cursor.passed)
    }

    /// Returns the digest of the rows on the previous pages of a recomputed result, if it is known.
    fn passed_digest(&self) -> Option<u64> {
        match self.cursor.as_ref().map(|cursor| cursor.position) {
            None => Some(0),
            Some(Position::Counted { digest }) => digest,
            Some(Position::Upto(_) | Position::After { .. }) => None,
        }
    }

    fn page_rows(&self) -> u64 {
        self.limit.min(PAGE_ROWS_MAX) as u64
    }
}

/// Removes the postings that an execution must not read. It is called once, after the index was asked, with the event
/// times that can match.
pub type Select<'a> = &'a mut dyn FnMut(&mut Vec<Posting>, &TimeRange);

/// The data sources of a query.
#[derive(Clone, Copy)]
pub struct Sources<'a> {
    /// The index.
    pub index: &'a dyn Postings,
    /// Every body of the class that arrived after [`Postings::local_seq`]; earlier ones are ignored.
    pub tail: &'a [Posting],
    /// The log.
    pub bodies: &'a dyn BodySource,
}

/// Executes a permitted query. `stop` is polled before each body; once it returns true, the result contains what was
/// found so far.
pub fn execute(
    permitted: &PermittedQuery,
    options: &Options,
    sources: Sources<'_>,
    stop: &dyn Fn() -> bool,
) -> Result<Answer, QueryError> {
    run(&Resolved::serially(permitted, options, sources, stop)?, options, sources, stop)
}

/// Like [`execute`], for a query whose subqueries are resolved.
pub(crate) fn run(
    resolved: &Resolved,
    options: &Options,
    sources: Sources<'_>,
    stop: &dyn Fn() -> bool,
) -> Result<Answer, QueryError> {
    let execution = Execution::of(resolved, options, sources)?;
    let mut partial = execution.evaluator.partial();
    let mut work = execution.work();
    while let Some(slice) = work.take(&execution) {
        work.put_back(execution.run_slice(&slice, sources.bodies, &mut partial, stop));
    }
    Ok(execution.finish(partial, work.into_cut(), sources.bodies))
}

/// Executes a query by reading every body. This is the reference that the index must match.
pub fn scan(
    permitted: &PermittedQuery,
    options: &Options,
    postings: &[Posting],
    bodies: &dyn BodySource,
) -> Result<Answer, QueryError> {
    execute(permitted, options, Sources { index: &NoPostings, tail: postings, bodies }, &|| false)
}

/// An empty index.
pub struct NoPostings;

impl Postings for NoPostings {
    fn postings(&self, _: &Prune, _: Class, _: &TimeRange) -> Result<Vec<Posting>, SourceError> {
        Ok(Vec::new())
    }

    fn local_seq(&self) -> u64 {
        0
    }
}

/// A running query, for shells that read bodies in parallel.
pub struct Execution {
    /// Evaluates rows.
    pub evaluator: Evaluator,
    /// The postings to read. Reading may stop once [`Evaluator::is_settled`].
    pub(crate) postings: Claims,
    pub(crate) resolved: Resolved,
    /// Number of index partitions in total, and of those pruned by time.
    pub(crate) partitions: (u64, u64),
    pub(crate) node: NodeId,
    pub(crate) requested_at: Timestamp,
    pub(crate) plan: [u8; 8],
    pub(crate) local_seq: u64,
    /// Number of rows on the previous pages.
    pub(crate) passed: u64,
    pub(crate) passed_digest: Option<u64>,
    /// Whether another node has made the previous page.
    pub(crate) is_moved: bool,
    pub(crate) limit: u64,
    pub(crate) bytes_max: u64,
}

/// Why reading ended early.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Cut {
    /// Human-readable reason.
    pub reason: String,
    /// Rows of this time or earlier were not all read.
    pub unread: Timestamp,
}

impl Cut {
    /// Returns the cut of a result that is merged from two parts: the one that leaves more unread.
    pub fn merge(one: Option<Cut>, other: Option<Cut>) -> Option<Cut> {
        one.into_iter().chain(other).max_by_key(|cut| cut.unread)
    }
}

impl Execution {
    /// Like [`Execution::of`], after running the subqueries sequentially and without cancellation. A shell that can do
    /// better calls [`resolve`](crate::resolve).
    pub fn new(permitted: &PermittedQuery, options: &Options, sources: Sources<'_>) -> Result<Execution, QueryError> {
        Execution::of(&Resolved::serially(permitted, options, sources, &|| false)?, options, sources)
    }

    /// Validates the cursor and queries the index for the bodies to read.
    pub fn of(resolved: &Resolved, options: &Options, sources: Sources<'_>) -> Result<Execution, QueryError> {
        let newest = sources.tail.iter().map(|posting| posting.local_seq).fold(sources.index.local_seq(), u64::max);
        let local_seq = options.cursor.as_ref().map_or(newest, |cursor| cursor.local_seq);
        let mut select = |postings: &mut Vec<Posting>, _: &TimeRange| postings.retain(|it| it.local_seq <= local_seq);
        Execution::of_part(resolved, options, sources, local_seq, &mut select)
    }

    /// Like [`Execution::of`], for the bodies that `select` leaves. The result and its cursor name `local_seq` as their
    /// bound, but only `select` applies it.
    pub fn of_part(
        resolved: &Resolved,
        options: &Options,
        sources: Sources<'_>,
        local_seq: u64,
        select: Select<'_>,
    ) -> Result<Execution, QueryError> {
        let cursor = options.cursor.as_ref();
        if let Some(cursor) = cursor {
            check(cursor, options.node, plan_hash(resolved.permitted()))?;
        }
        let start = cursor.map_or(Ok(Start::First), |cursor| start_of(cursor, sources.bodies))?;
        let plan = Plan::of(resolved.permitted().query());
        let wanted = wanted(&plan, options.passed(), options.page_rows());
        let evaluator = Evaluator::new(plan, resolved.permitted(), start, wanted);
        Execution::of_evaluator(evaluator, resolved, options, sources, local_seq, select)
    }

    pub(crate) fn of_evaluator(
        evaluator: Evaluator,
        resolved: &Resolved,
        options: &Options,
        sources: Sources<'_>,
        local_seq: u64,
        select: Select<'_>,
    ) -> Result<Execution, QueryError> {
        let plan = &evaluator.plan;
        let Candidates { mut postings, ruled_out } = Candidates::find(&evaluator, sources, select)?;
        skip_other_sites(&mut postings, plan, &evaluator.sites, sources.bodies);
        Ok(Execution {
            postings: Claims::new(postings, ruled_out, plan.reading_order()),
            partitions: sources.index.partitions(&plan.time),
            evaluator,
            resolved: resolved.clone(),
            node: options.node,
            requested_at: options.cursor.as_ref().map_or(options.requested_at, |cursor| cursor.requested_at),
            plan: plan_hash(resolved.permitted()),
            local_seq,
            passed: options.passed(),
            passed_digest: options.passed_digest(),
            is_moved: options.cursor.as_ref().is_some_and(|cursor| cursor.is_moved),
            limit: options.page_rows(),
            bytes_max: options.bytes_max.unwrap_or(u64::MAX),
        })
    }

    /// Returns the event times that can match.
    pub fn time(&self) -> &TimeRange {
        &self.evaluator.plan.time
    }

    /// Returns a function that gives the blocks of a log in which an event can match, judging by its site and id.
    pub fn possible_blocks(&self) -> impl Fn(&LogId) -> Range<u64> {
        let is_of_site = site_test(&self.evaluator.plan, &self.evaluator.sites);
        let only_event = self.evaluator.plan.only_event();
        move |log: &LogId| match only_event {
            _ if !is_of_site(*log) => 0..0,
            Some(event) if event.log == *log => event.seq..event.seq.saturating_add(1),
            Some(_) => 0..0,
            None => 0..u64::MAX,
        }
    }

    /// Lets `supervisor` stop the query at any stage, and account for its memory. A stopped query has no rows, and
    /// [`Supervisor::check`] says why.
    #[must_use]
    pub fn supervised(mut self, supervisor: &Supervisor) -> Execution {
        self.evaluator.supervise(supervisor);
        self
    }

    /// Returns the query's supervisor.
    pub fn supervisor(&self) -> &Supervisor {
        &self.evaluator.supervisor
    }

    /// Returns the size of the list of bodies to read.
    pub fn postings_bytes(&self) -> usize {
        self.postings.bytes()
    }

    /// Returns the reason to stop before data that ends at `unread`, if any. `fresh` is the number of bytes that all
    /// workers together have read for the first time.
    ///
    /// The budget never ends a page where it started, because a client following the cursor would loop forever. Bodies
    /// overlap in time, so a page may have to reread bodies of earlier pages; those are not charged.
    pub(crate) fn cut_after(&self, unread: Timestamp, fresh: u64, stop: &dyn Fn() -> bool) -> Option<Cut> {
        if stop() || self.supervisor().is_stopped() {
            return Some(Cut { reason: "the query was stopped before it had read everything".to_owned(), unread });
        }
        let ends = fresh >= self.bytes_max && self.evaluator.is_beyond_start(unread);
        ends.then(|| Cut {
            // Report the budget, not the bytes actually read, which include events that the caller may not see.
            reason: format!(
                "{} bytes were read, the budget of this query; narrow the time range or the filter",
                self.bytes_max
            ),
            unread,
        })
    }
}

fn check(cursor: &Cursor, node: NodeId, plan: [u8; 8]) -> Result<(), QueryError> {
    if cursor.node != node {
        return Err(QueryError::CursorOtherNode(cursor.node.to_string()));
    }
    if cursor.plan != plan {
        return Err(QueryError::CursorOtherQuery);
    }
    Ok(())
}

fn start_of(cursor: &Cursor, bodies: &dyn BodySource) -> Result<Start, QueryError> {
    Ok(match cursor.position {
        Position::Counted { .. } => Start::First,
        Position::Upto(time) => Start::Upto(time),
        Position::After { time, log, seq, offset } => {
            let log = match log {
                LogName::Id(log) => log,
                LogName::Number(number) => bodies.log_id(number).ok_or(QueryError::CursorGone)?,
            };
            Start::After(OrderKey { time, log, seq, offset })
        }
    })
}

/// Returns whether the site of a log passes the conditions that test nothing else.
fn site_test<'a>(plan: &Plan, sites: &'a Sites) -> impl Fn(LogId) -> bool + use<'a> {
    let matcher = Matcher::new(&plan.site_filter());
    move |log| matcher.matches(&Sited { event: NoFields, site: sites.get(&log.node).map(String::as_str) })
}

/// Removes the postings of logs whose site fails the filter.
fn skip_other_sites(postings: &mut Vec<Posting>, plan: &Plan, sites: &Sites, bodies: &dyn BodySource) {
    if plan.site_filter() != Filter::All {
        let is_of_site = site_test(plan, sites);
        postings.retain(|posting| bodies.log_id(posting.at.block.log).is_none_or(&is_of_site));
    }
}
