//! Runs pipes on rows that are already in memory.

use std::cell::Cell;
use std::cmp::Ordering;
use std::sync::Arc;

use vigil_model::EventId;
use vigil_query::common::Sites;
use vigil_query::{Permission, Pipe, SortKey, TimeRange};

use crate::gather::Gatherer;
use crate::limits::{ROWS_BYTES_MAX, ROWS_HELD_MAX};
use crate::order::{SortValue, sort_key_size, time_key};
use crate::pipes::{Operator, is_step};
use crate::row::{ID, Names};
use crate::scratch::Scratch;
use crate::steps::Steps;
use crate::value::{self, Rank};
use crate::view::View;
use crate::{BodySource, OwnedValue, Reservation, Row, Supervisor, sorting};

/// The context that pipes need besides the rows.
#[derive(Clone, Copy)]
pub(crate) struct PipeContext<'a> {
    /// Time range of the query.
    pub(crate) time: &'a TimeRange,
    pub(crate) bodies: &'a dyn BodySource,
    /// Determines which events are visible.
    pub(crate) permission: &'a Permission,
    /// Rows for each `join` and `union`, in order.
    pub(crate) tables: &'a [Arc<Vec<Row>>],
    /// Set if any number in the rows is an estimate.
    pub(crate) has_estimates: &'a Cell<bool>,
    pub(crate) supervisor: &'a Supervisor,
    pub(crate) sites: &'a Sites,
}

impl<'a> PipeContext<'a> {
    pub(crate) fn scratch(&self) -> Scratch {
        Scratch::supervised(self.supervisor).with_sites(self.sites)
    }

    /// Takes the rows for the next `join` or `union`.
    pub(crate) fn next_table(&mut self) -> &'a [Row] {
        let Some((table, rest)) = self.tables.split_first() else { return &[] };
        self.tables = rest;
        table
    }
}

/// Rows, and the reason if they are incomplete.
pub(crate) type Output = (Vec<Row>, Option<String>);

/// Runs the pipes in order.
pub(crate) fn run(mut rows: Vec<Row>, mut pipes: &[Pipe], around: &PipeContext<'_>) -> Output {
    let mut reason = None;
    let mut around = *around;
    while let Some(first) = pipes.first() {
        // A pipe accounts for what it makes, and this for what it is given.
        let input = around.supervisor.reserve(rows.iter().map(Row::size).sum());
        if input.is_stopped() {
            break;
        }
        let steps = pipes.iter().take_while(|pipe| is_step(pipe)).count();
        let (these, after) = pipes.split_at(steps.max(1));
        let missing;
        (rows, missing) = match Operator::of(first) {
            Operator::Step(_) => run_steps(rows, these, &around),
            Operator::Gather(create) => gathered(rows, create(around.time), &around),
            Operator::Table(apply) => apply(rows, &mut around),
        };
        reason = reason.or(missing);
        pipes = after;
    }
    (rows, reason)
}

pub(crate) fn sort(rows: Vec<Row>, keys: &[SortKey], around: &PipeContext<'_>) -> Output {
    let supervisor = around.supervisor;
    let mut scratch = around.scratch();
    let by_time = time_key(keys);
    let mut memory = supervisor.reserve(0);
    let mut keyed = Vec::with_capacity(rows.len());
    for row in rows.into_iter().take_while(|_| !supervisor.is_stopped()) {
        let key = sort_key(keys, &|name| View::row(&scratch, &row).get(name));
        scratch.reset();
        memory.grow(size_of::<(Vec<SortValue>, Row)>() + sort_key_size(&key));
        keyed.push((key, row));
    }
    sorting::sort_by(&mut keyed, supervisor, |(a_key, a), (b_key, b)| {
        a_key.cmp(b_key).then_with(|| match by_time {
            Some(key) if key.descending => id_of(b).cmp(&id_of(a)),
            Some(_) => id_of(a).cmp(&id_of(b)),
            None => Ordering::Equal,
        })
    });
    (keyed.into_iter().map(|(_, row)| row).collect(), None)
}

fn id_of(row: &Row) -> Option<&EventId> {
    if let OwnedValue::Id(id) = row.get(ID)? { Some(id) } else { None }
}

pub(crate) fn limit(rows: &mut Vec<Row>, count: u64) {
    rows.truncate(usize::try_from(count).unwrap_or(usize::MAX));
}

pub(crate) fn offset(rows: &mut Vec<Row>, count: u64) {
    let skip = usize::try_from(count).unwrap_or(usize::MAX).min(rows.len());
    rows.drain(..skip);
}

pub(crate) fn union(rows: Vec<Row>, others: &[Row], supervisor: &Supervisor) -> Output {
    let mut held = BoundedRows::new(supervisor);
    rows.into_iter().for_each(|row| held.push(|| row));
    others.iter().for_each(|row| held.push(|| row.clone()));
    held.into_rows()
}

fn gathered(rows: Vec<Row>, mut gatherer: Gatherer, around: &PipeContext<'_>) -> Output {
    let mut scratch = around.scratch();
    let mut memory = around.supervisor.reserve(0);
    gatherer.supervise(around.supervisor);
    for row in rows.into_iter().take_while(|_| !around.supervisor.is_stopped()) {
        gatherer.add(&View::row(&scratch, &row));
        memory.set(gatherer.held());
        scratch.reset();
    }
    around.has_estimates.set(around.has_estimates.get() || gatherer.has_estimates());
    gatherer.into_rows()
}

/// A list of rows, limited by count and by size.
pub(crate) struct BoundedRows {
    pub(crate) rows: Vec<Row>,
    memory: Reservation,
    short: bool,
}

impl BoundedRows {
    /// Creates an empty list, which takes no more rows once the query is stopped.
    pub(crate) fn new(supervisor: &Supervisor) -> BoundedRows {
        BoundedRows { rows: Vec::new(), memory: supervisor.reserve(0), short: false }
    }

    /// Adds a row, if it fits.
    pub(crate) fn push(&mut self, row: impl FnOnce() -> Row) {
        self.short |= self.rows.len() >= ROWS_HELD_MAX || self.memory.bytes() > ROWS_BYTES_MAX;
        if !self.is_short() {
            let row = row();
            self.memory.grow(row.size());
            self.rows.push(row);
        }
    }

    /// Whether a row was dropped because of a limit, or the query is stopped.
    pub(crate) fn is_short(&self) -> bool {
        self.short || self.memory.is_stopped()
    }

    /// Returns the rows, and the reason if some were dropped.
    pub(crate) fn into_rows(self) -> Output {
        let reason = self.short.then(|| {
            format!("more than {ROWS_HELD_MAX} rows, or {ROWS_BYTES_MAX} bytes of them, to pass to the next pipe; add a limit")
        });
        (self.rows, reason)
    }
}

fn run_steps(rows: Vec<Row>, pipes: &[Pipe], around: &PipeContext<'_>) -> Output {
    let steps = Steps::of(pipes);
    let mut scratch = around.scratch();
    let mut names = Names::default();
    let mut held = BoundedRows::new(around.supervisor);
    for row in rows {
        steps.run(View::row(&scratch, &row), &mut |view| held.push(|| view.to_row(&mut names)));
        scratch.reset();
        if held.is_short() {
            break;
        }
    }
    let (rows, reason) = held.into_rows();
    (rows, reason.or(scratch.partial_reason()))
}

/// Returns a row's sort key for `keys`.
pub(crate) fn sort_key<'a>(keys: &[SortKey], lookup: &dyn Fn(&str) -> Option<value::Cell<'a>>) -> Vec<SortValue> {
    let directed = |key: &SortKey| SortValue {
        rank: lookup(&key.field).map_or(Rank::Missing, |cell| cell.rank()),
        descending: key.descending,
    };
    keys.iter().map(directed).collect()
}
