//! Groups rows by key and computes aggregates for each group.

mod batch;
pub(crate) mod key;
pub(crate) mod lookup;
mod output;
mod sent;

use std::sync::Arc;

use vigil_model::{Timestamp, bytes};
use vigil_query::common::column_name;
use vigil_query::{GroupKey, Stats, TimeRange};

use crate::Supervisor;
use crate::aggregates::{Aggregate, Budget, Scratch, Span, Task};
use crate::gather::Source;
use crate::limits::GROUPS_BYTES_MAX;
use crate::row;
use crate::value::Cell;
pub(crate) use batch::BATCH_KEYS;
use key::Part;
use lookup::{KEY_BYTES, Lookup, hash_of};
pub(crate) use output::Selection;
pub(crate) use sent::SentGroups;

/// Group-by state, including a record of overflow. Clones of an empty instance share the compiled query.
///
/// Add rows one at a time with [`Groups::add`], or add pre-counted values: call [`Groups::slot`] for each key, then
/// [`Groups::add_value`].
#[derive(Clone, Debug)]
pub(crate) struct Groups {
    shape: Arc<Shape>,
    lookup: Lookup,
    /// All keys, concatenated; `ends` holds the end offset of each.
    keys: Vec<u8>,
    ends: Vec<u32>,
    /// One aggregate per task for each group, in group order.
    aggregates: Vec<Aggregate>,
    budget: Budget,
    span: Span,
    scratch: Scratch,
    key: Vec<u8>,
    supervisor: Supervisor,
}

/// The compiled `stats` pipe.
#[derive(Debug)]
struct Shape {
    by: Vec<GroupKey>,
    tasks: Vec<Task>,
    names: Vec<Arc<str>>,
    /// Whether event times must be tracked.
    sees_times: bool,
    /// Initial size of a group in bytes, excluding its key.
    group_bytes: usize,
}

impl Shape {
    fn of(stats: &Stats, span: &Span) -> Shape {
        let tasks: Vec<Task> = stats.functions.iter().map(|stat| Task::new(stat, stats)).collect();
        let by = stats.by.iter().map(|key| column_name(&key.field).into());
        Shape {
            names: by.chain(stats.functions.iter().map(|stat| stat.name.as_str().into())).collect(),
            sees_times: span.is_open() && tasks.iter().any(Task::needs_span),
            group_bytes: KEY_BYTES + size_of::<u32>() + tasks.iter().map(Task::bytes).sum::<usize>(),
            by: stats.by.clone(),
            tasks,
        }
    }
}

impl Groups {
    /// Creates empty groups. `time` is the time range of the query.
    pub(crate) fn new(stats: &Stats, time: &TimeRange) -> Groups {
        let span = Span::new(*time);
        let mut groups = Groups {
            shape: Arc::new(Shape::of(stats, &span)),
            lookup: Lookup::default(),
            keys: Vec::new(),
            ends: Vec::new(),
            aggregates: Vec::new(),
            budget: Budget::new(GROUPS_BYTES_MAX),
            span,
            scratch: Scratch::default(),
            key: Vec::new(),
            supervisor: Supervisor::default(),
        };
        if stats.by.is_empty() {
            // Without grouping keys, the single group exists even if it has no rows.
            groups.slot(&[]).expect("there is room for one group");
        }
        groups
    }

    /// Lets merging and the making of rows end early, and accounts for those rows.
    pub(crate) fn supervise(&mut self, supervisor: &Supervisor) {
        self.supervisor = supervisor.clone();
    }

    /// Returns the bytes that the groups have taken from their budget.
    #[inline]
    pub(crate) fn held(&self) -> usize {
        self.budget.held()
    }

    /// Adds `times` equal rows.
    pub(crate) fn add(&mut self, row: &dyn Source, times: u64) {
        self.key.clear();
        for by in &self.shape.by {
            let cell = row.cell(&by.field);
            Part::of(by, cell.as_ref(), &mut self.scratch.text).write(&mut self.key);
        }
        if self.shape.sees_times
            && let Some(time) = row.cell(row::TIME).and_then(|cell| cell.time())
        {
            self.span.see(time);
        }
        let Some(slot) = self.find_or_make() else { return self.budget.refuse(times) };
        let tasks = &self.shape.tasks;
        let columns = |name: &str| row.cell(name);
        let mut before = None;
        let mut cell = None;
        for (task, aggregate) in tasks.iter().zip(&mut self.aggregates[slot * tasks.len()..]) {
            if task.only_if.as_ref().is_some_and(|filter| !row.matches(filter)) {
                continue;
            }
            if task.has_wildcards {
                task.add_matching(aggregate, row, times, &mut self.budget, &mut self.scratch);
                continue;
            }
            let only = task.only_field();
            if only.is_none() {
                task.add(aggregate, &columns, times, &mut self.budget, &mut self.scratch);
                continue;
            }
            // Most tasks read the same field as the previous task, so look it up only once.
            if only != before {
                cell = only.and_then(columns);
                before = only;
            }
            task.add(aggregate, &|_| cell, times, &mut self.budget, &mut self.scratch);
        }
    }

    /// Returns the grouping keys. A row's key consists of [`Part::of`] for each of them.
    pub(crate) fn by(&self) -> &[GroupKey] {
        &self.shape.by
    }

    /// Whether [`Groups::see_times`] must be called, because a rate is computed over the time span of the events.
    pub(crate) fn sees_times(&self) -> bool {
        self.shape.sees_times
    }

    /// Records the first and last time of a batch of events.
    pub(crate) fn see_times(&mut self, first: Timestamp, last: Timestamp) {
        self.span.see(first);
        self.span.see(last);
    }

    /// Returns the group for these cells, one for each of [`Groups::by`], creating it if necessary. Returns `None` if
    /// there is no capacity left; the caller then reports the dropped rows with [`Groups::refuse`].
    pub(crate) fn slot(&mut self, cells: &[Option<Cell<'_>>]) -> Option<usize> {
        assert_eq!(cells.len(), self.shape.by.len(), "a key has a part for each criterion");
        self.key.clear();
        for (by, cell) in self.shape.by.iter().zip(cells) {
            Part::of(by, cell.as_ref(), &mut self.scratch.text).write(&mut self.key);
        }
        self.find_or_make()
    }

    /// Records rows that were dropped because their group did not fit.
    pub(crate) fn refuse(&mut self, rows: u64) {
        self.budget.refuse(rows);
    }

    /// Adds `times` rows with the field value `cell` to one task of a group (a task without a field only counts them).
    /// The rows must have passed the task's `only_if` filter, and [`Task::takes_values`] must hold.
    pub(crate) fn add_value(&mut self, slot: usize, task: usize, cell: Option<Cell<'_>>, times: u64) {
        let tasks = &self.shape.tasks;
        assert!(tasks[task].takes_values(), "the task needs more than the values of one field");
        let aggregate = &mut self.aggregates[slot * tasks.len() + task];
        tasks[task].add(aggregate, &|_| cell, times, &mut self.budget, &mut self.scratch);
    }

    /// Like [`Groups::add_value`] for `count` integers with this sum. The task must sum them.
    pub(crate) fn add_total(&mut self, slot: usize, task: usize, total: i128, count: u64) {
        let aggregate = &mut self.aggregates[slot * self.shape.tasks.len() + task];
        let Aggregate::Sum(sum) = aggregate else { unreachable!("the task sums") };
        sum.add_total(total, count);
    }

    /// Finds or creates the group for `self.key`.
    #[inline]
    fn find_or_make(&mut self) -> Option<usize> {
        let key = std::mem::take(&mut self.key);
        let slot = self.find_or_make_hashed(&key, hash_of(&key));
        self.key = key;
        slot
    }

    #[inline]
    fn find_or_make_hashed(&mut self, key: &[u8], hash: u64) -> Option<usize> {
        let is_it = |number: u32| bytes::equal(key_of(&self.keys, &self.ends, number as usize), key);
        if let Some(number) = self.lookup.find(hash, key, is_it) {
            return Some(number as usize);
        }
        // A key is small compared with the budget, so a slight overshoot is acceptable.
        self.budget.has_room().then(|| {
            self.budget.force(self.shape.group_bytes + key.len());
            self.keys.extend_from_slice(key);
            self.ends.push(u32::try_from(self.keys.len()).expect("keys are bounded by the budget"));
            self.aggregates.extend(self.shape.tasks.iter().map(Task::start));
            self.lookup.push(hash, |number| key_of(&self.keys, &self.ends, number as usize)) as usize
        })
    }

    /// Merges groups that fit this query; see [`Groups::fits`].
    pub(crate) fn merge_sent(&mut self, other: SentGroups) {
        self.budget.merge_notes(&other.budget);
        self.span.merge(other.span);
        let width = self.shape.tasks.len();
        let mut from = other.aggregates.into_iter();
        for first in (0..other.ends.len()).step_by(BATCH_KEYS) {
            if self.supervisor.is_stopped() {
                return;
            }
            let numbers = first..other.ends.len().min(first + BATCH_KEYS);
            for slot in self.slots_of(numbers.map(|number| key_of(&other.keys, &other.ends, number))) {
                let group = from.by_ref().take(width);
                let Some(slot) = slot else {
                    group.for_each(drop);
                    self.budget.refuse(1);
                    continue;
                };
                let into = &mut self.aggregates[slot * width..][..width];
                for ((task, into), from) in self.shape.tasks.iter().zip(into).zip(group) {
                    task.merge(into, from, &mut self.budget);
                }
            }
        }
    }

    /// Whether any aggregate is an estimate.
    pub(crate) fn has_estimates(&self) -> bool {
        self.aggregates.iter().any(Aggregate::is_estimate)
    }

    /// Total size of all groups in bytes.
    fn bytes(&self) -> usize {
        let grown: usize = self.aggregates.iter().map(Aggregate::bytes).sum();
        self.ends.len() * self.shape.group_bytes + self.keys.len() + grown
    }
}

#[inline]
fn key_of<'a>(keys: &'a [u8], ends: &[u32], number: usize) -> &'a [u8] {
    let start = number.checked_sub(1).map_or(0, |before| ends[before] as usize);
    &keys[start..ends[number] as usize]
}

#[cfg(test)]
mod tests;
