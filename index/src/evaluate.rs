//! Evaluates the rows of bodies and merges the partial results.
//!
//! An [`Evaluator`] is shared and immutable; a [`Partial`] is the result for some of the bodies. A shell may give each
//! thread its own partial and [`Partial::merge`] them.

mod columns;
mod contenders;
mod pieces;
mod selected;
mod summary;

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use vigil_model::{Class, EventId, LogId, Record, Records, Timestamp, Value};
use vigil_query::common::{Sited, Sites};
use vigil_query::{Filter, Matcher, PermittedQuery};

pub(crate) use self::pieces::PackShare;
use crate::answer::{Problems, QueryStats};
use crate::columns::{Census, ColumnPlan, Inputs, add_posting};
use crate::gather::Gatherer;
use crate::order::{Candidate, Content, OrderKey, Place, Tie};
use crate::plan::{Head, Plan, ReadingOrder};
use crate::row::{self, Names};
use crate::scratch::Scratch;
use crate::steps::Steps;
use crate::table::sort_key;
use crate::top_rows::TopRows;
use crate::value::Cell;
use crate::view::View;
use crate::{Posting, Reservation, SourceError, Supervisor, Unfolding};

/// A compiled query, ready to be evaluated on bodies.
pub struct Evaluator {
    pub(crate) plan: Plan,
    /// The plan for answering from columns, if possible.
    columns: Option<ColumnPlan>,
    /// Likewise, for `field_names` and `facets`.
    census: Option<Census>,
    /// The columns that the steps and the head depend on; `None` if they need whole events.
    inputs: Option<Inputs>,
    /// The columns that listed rows depend on; `None` if they show whole events.
    listed: Option<Inputs>,
    order: ReadingOrder,
    /// The only event that can match, if the query names one.
    only_event: Option<EventId>,
    pub(crate) class: Class,
    matcher: Matcher,
    /// Whether every row passes the filter.
    takes_all: bool,
    steps: Steps,
    /// An empty aggregator to clone; `None` if rows are collected instead.
    pub(crate) gatherer: Option<Gatherer>,
    /// Rows before this position were on earlier pages.
    pub(crate) start: Start,
    /// Number of rows that the head must produce.
    pub(crate) wanted: usize,
    pub(crate) supervisor: Supervisor,
    pub(crate) sites: Sites,
}

/// The start of the current page.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(crate) enum Start {
    /// At the first row.
    First,
    /// At the first row of this time.
    Upto(Timestamp),
    /// After this row.
    After(OrderKey),
}

/// The result for some of the bodies.
pub struct Partial {
    pub(crate) gathered: Gathered,
    pub(crate) problems: Problems,
    pub(crate) stats: QueryStats,
    pub(crate) scratch: Scratch,
    names: Names,
    /// Bytes of bodies that earlier pages also had to read. They do not count against this page's budget.
    again: u64,
    /// Accounts for `gathered`.
    pub(crate) memory: Reservation,
}

pub(crate) enum Gathered {
    Rows(TopRows),
    Made(Box<Gatherer>),
}

impl Evaluator {
    pub(crate) fn new(plan: Plan, permitted: &PermittedQuery, start: Start, wanted: usize) -> Evaluator {
        // Rates are computed over this range.
        let time = &permitted.query().time;
        let gatherer = match &plan.head {
            Head::Rows(_) => None,
            Head::Gather(pipe) => Some(Gatherer::of(pipe, time).expect("the plan takes only what is gathered")),
        };
        Evaluator {
            matcher: Matcher::new(&plan.filter),
            takes_all: plan.filter == Filter::All,
            steps: Steps::of(&plan.steps),
            columns: ColumnPlan::of(&plan),
            census: Census::of(&plan),
            inputs: Inputs::of(&plan),
            listed: Inputs::of_listed_rows(&plan),
            order: plan.reading_order(),
            only_event: plan.only_event(),
            gatherer,
            plan,
            class: permitted.class(),
            sites: permitted.sites().clone(),
            start,
            wanted,
            supervisor: Supervisor::default(),
        }
    }

    pub(crate) fn supervise(&mut self, supervisor: &Supervisor) {
        self.supervisor = supervisor.clone();
        self.gatherer.iter_mut().for_each(|gatherer| gatherer.supervise(supervisor));
    }

    /// Returns an empty partial result.
    pub fn partial(&self) -> Partial {
        let kept = || Gathered::Rows(TopRows::new(self.wanted));
        Partial {
            gathered: self.gatherer.clone().map_or_else(kept, |gatherer| Gathered::Made(Box::new(gatherer))),
            problems: Problems::default(),
            stats: QueryStats::default(),
            scratch: Scratch::supervised(&self.supervisor).with_sites(&self.sites),
            names: Names::default(),
            again: 0,
            memory: self.supervisor.reserve(0),
        }
    }

    /// Whether no row of this posting, or of one after it in reading order, can change the result.
    pub fn is_settled(&self, partial: &Partial, posting: &Posting) -> bool {
        self.is_settled_at(partial, posting.first, posting.last)
    }

    /// Whether no row between these times can change the result.
    fn is_settled_at(&self, partial: &Partial, first: Timestamp, last: Timestamp) -> bool {
        let Gathered::Rows(kept) = &partial.gathered else { return false };
        let precedes = |time| self.order.urgency(time, time) > self.order.urgency(first, last);
        self.order != ReadingOrder::Any && kept.is_full() && kept.last().is_none_or(|row| precedes(row.key().time))
    }

    /// Evaluates a posting without its body if it cannot match or its row count suffices. Returns whether it did.
    pub(crate) fn eval_unread(&self, posting: &Posting, partial: &mut Partial) -> bool {
        self.is_before_start(posting) || self.add_count(posting, partial)
    }

    /// Evaluates the rows of a body one by one, or records why it could not be read.
    pub(crate) fn eval_rows(
        &self,
        posting: &Posting,
        log: LogId,
        read: Result<Option<Arc<Records>>, SourceError>,
        partial: &mut Partial,
    ) {
        let seq = posting.at.block.seq;
        let records = match read {
            Ok(Some(records)) => records,
            Ok(None) => return partial.problems.add(missing(posting, log)),
            Err(error) => return partial.problems.add(error.to_string()),
        };
        self.count_read(1, records.bytes().len(), posting.last, partial);
        let times = self.plan.time.intersect(&posting.clip);
        // The newest rows are usually last, and they make the others too late.
        for n in (0..records.len()).rev() {
            if self.supervisor.is_stopped() {
                return;
            }
            let Some(record) = records.get(n) else {
                if !records.is_erased(n) {
                    partial.problems.add(format!("a record of log {log} block {seq} is damaged"));
                }
                continue;
            };
            let key = OrderKey { time: record.time(), log, seq, offset: n as u32 };
            if times.contains(key.time) {
                self.eval_row(key, &record, partial);
            }
        }
    }

    /// Like [`Evaluator::eval_rows`], for a body whose rows must be made first.
    pub(crate) fn eval_unfolded(&self, posting: &Posting, log: LogId, rows: &dyn Unfolding, partial: &mut Partial) {
        let block = posting.at.block;
        let times = self.plan.time.intersect(&posting.clip);
        let read = rows.each_row(posting.at, &times, &mut |offset, record| {
            if !self.supervisor.is_stopped() {
                self.eval_row(OrderKey { time: record.time(), log, seq: block.seq, offset }, record, partial);
            }
        });
        match read {
            Ok(bytes) => self.count_read(1, bytes, posting.last, partial),
            Err(error) => partial.problems.add(error.to_string()),
        }
    }

    #[inline]
    fn eval_row(&self, key: OrderKey, record: &Record<'_>, partial: &mut Partial) {
        partial.stats.rows_read += 1;
        if self.may_count(&key, partial) && self.matcher.matches(&Sited { event: *record, site: self.site(key.log) }) {
            partial.stats.rows_matched += 1;
            self.add_record(key, record, partial);
        }
    }

    #[inline]
    fn site(&self, log: LogId) -> Option<&str> {
        self.sites.get(&log.node).map(String::as_str)
    }

    /// Counts bodies that were read. `last` is their latest event time.
    fn count_read(&self, bodies: usize, bytes: usize, last: Timestamp, partial: &mut Partial) {
        partial.stats.bodies_read += bodies as u64;
        partial.stats.bytes_read += bytes as u64;
        partial.again += if self.is_beyond_start(last) { 0 } else { bytes as u64 };
    }

    /// Whether a row at this position can be part of the result.
    #[inline]
    fn may_count(&self, key: &OrderKey, partial: &Partial) -> bool {
        self.start.admits(key) && !self.is_too_late(key, partial)
    }

    /// Passes a matching record through the steps to the head.
    fn add_record(&self, key: OrderKey, record: &Record<'_>, partial: &mut Partial) {
        let Partial { gathered, scratch, names, memory, .. } = partial;
        let view = View::event(scratch, key.id(self.class), *record);
        match (gathered, &self.plan.head) {
            (Gathered::Made(gatherer), _) => self.steps.run(view, &mut |view| {
                gatherer.add(&view);
                memory.set(gatherer.held());
            }),
            (Gathered::Rows(kept), Head::Rows(head)) => {
                let mut part = 0;
                self.steps.run(view, &mut |view| {
                    let place = Place {
                        sorted: sort_key(&head.sort, &|name| view.get(name)),
                        tie: Tie::of(key, &head.sort),
                        part,
                    };
                    part += 1;
                    if kept.last().is_none_or(|last| place < last.place) {
                        kept.offer(Candidate { place, content: self.content(&view, record, names) });
                        memory.set(kept.held());
                    }
                });
            }
            (Gathered::Rows(_), Head::Gather(_)) => unreachable!("the partial was made for this plan"),
        }
        scratch.reset();
    }

    /// Returns what to retain of a row: its record, from which it can be rebuilt, or the row itself if the record
    /// yields several.
    fn content(&self, view: &View<'_>, record: &Record<'_>, names: &mut Names) -> Content {
        if self.plan.makes_rows() { Content::Row(view.to_row(names)) } else { Content::Record(record.bytes().into()) }
    }

    /// Whether the row's time alone puts it after all retained rows, so that it need not be tested.
    fn is_too_late(&self, key: &OrderKey, partial: &Partial) -> bool {
        let (Head::Rows(head), Gathered::Rows(kept)) = (&self.plan.head, &partial.gathered) else { return false };
        head.sort.is_empty() && kept.last().is_some_and(|last| last.key() > key)
    }

    fn is_before_start(&self, posting: &Posting) -> bool {
        self.start.time().is_some_and(|time| posting.first > time)
    }

    /// Whether a page that ends at this time advances in row order. Only then does its cursor differ from the previous
    /// one.
    pub(crate) fn is_beyond_start(&self, time: Timestamp) -> bool {
        self.start.time().is_none_or(|start| time < start)
    }

    /// Whether all rows of the posting match, and their number is known without reading its body.
    fn matches_whole(&self, posting: &Posting) -> bool {
        self.takes_all && !posting.is_opaque() && self.plan.time.covers(posting.first, posting.last)
    }

    /// Whether it is certain that the posting is evaluated without its body.
    pub(crate) fn only_counts(&self, posting: &Posting) -> bool {
        self.columns.as_ref().is_some_and(ColumnPlan::is_total) && self.matches_whole(posting)
    }

    /// Counts without reading the body, if the query needs only the number of rows.
    fn add_count(&self, posting: &Posting, partial: &mut Partial) -> bool {
        let Some(plan) = &self.columns else { return false };
        let Gathered::Made(gatherer) = &mut partial.gathered else { return false };
        let counts = self.matches_whole(posting) && add_posting(plan, posting, gatherer);
        if counts {
            partial.memory.set(gatherer.held());
            partial.stats.rows_matched += u64::from(posting.rows);
        }
        counts
    }
}

impl Partial {
    /// Merges the result for other bodies.
    pub fn merge(&mut self, other: Partial) {
        let held = match (&mut self.gathered, other.gathered) {
            (Gathered::Rows(into), Gathered::Rows(from)) => {
                into.merge(from, self.memory.supervisor());
                into.held()
            }
            (Gathered::Made(into), Gathered::Made(from)) => {
                into.merge(*from);
                into.held()
            }
            _ => unreachable!("partials of one evaluator gather alike"),
        };
        drop(other.memory);
        self.memory.set(held);
        self.problems.merge(other.problems);
        self.stats.add(&other.stats);
        self.scratch.merge(&other.scratch);
        self.again += other.again;
    }

    /// Returns the bytes read that no earlier page had to read.
    pub(crate) fn fresh_bytes(&self) -> u64 {
        self.stats.bytes_read - self.again
    }

    /// Returns the statistics so far.
    pub fn stats(&self) -> &QueryStats {
        &self.stats
    }
}

impl Start {
    /// Returns an upper bound on the time of the page's rows.
    fn time(&self) -> Option<Timestamp> {
        match self {
            Start::First => None,
            Start::Upto(time) => Some(*time),
            Start::After(key) => Some(key.time),
        }
    }

    #[inline]
    fn admits(&self, key: &OrderKey) -> bool {
        match *self {
            Start::First => true,
            Start::Upto(time) => key.time <= time,
            Start::After(last) => *key < last,
        }
    }
}

/// Describes a body that a posting names but the log does not have.
fn missing(posting: &Posting, log: LogId) -> String {
    let missing = format!("the {} of block {} of log {log} are missing", posting.at.class, posting.at.block.seq);
    match *posting == Posting::opaque(posting.at, posting.local_seq) {
        true => format!(
            "{missing}, and could not be read when the index was built; if the log was restored since, delete the index"
        ),
        false => missing,
    }
}

/// The value of a column of an event.
pub(crate) fn event_cell<'a>(name: &str, id: EventId, record: &Record<'a>) -> Option<Cell<'a>> {
    match name {
        row::TIME => Some(Cell::Model(Value::Time(record.time()))),
        row::ID => Some(Cell::Id(id)),
        row::TIME_ASSUMED => record.time_assumed().then_some(Cell::Model(Value::Bool(true))),
        _ => record.get(name).map(Cell::Model),
    }
}
