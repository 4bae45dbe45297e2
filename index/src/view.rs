//! A pipe's view of one event or row: the original columns, overlaid with the changes of earlier pipes.

use vigil_model::common::{CommonField, LINE_FIELD};
use vigil_model::limits::RECORD_FIELDS_MAX;
use vigil_model::{EventId, Record, Timestamp, Value};
use vigil_query::common::{Reference, SITE, SITE_FIELD, column_name};
use vigil_query::list_paths::{self, Reached};
use vigil_query::stream::STREAM_FIELDS;
use vigil_query::{Fields, Matcher};

use crate::evaluate::event_cell;
use crate::gather::Source;
use crate::row::{self, Names, is_reserved};
use crate::scratch::Scratch;
use crate::value::Cell;
use crate::{OwnedValue, Row};

/// A copy-on-write view of an event or row.
#[derive(Clone)]
pub(crate) struct View<'a> {
    scratch: &'a Scratch,
    base: Base<'a>,
    /// If set, only these base columns are visible, in this order.
    only: Option<&'a [String]>,
    /// Base columns that were removed.
    hidden: Vec<&'a str>,
    /// New columns and overrides of base columns. Names are unique.
    top: Vec<(&'a str, Cell<'a>)>,
}

#[derive(Clone, Copy)]
enum Base<'a> {
    Event(EventId, Record<'a>),
    Row(&'a Row),
    Cells(&'a [(&'a str, Cell<'a>)]),
}

impl<'a> View<'a> {
    /// Creates an unmodified view of an event.
    #[inline]
    pub(crate) fn event(scratch: &'a Scratch, id: EventId, record: Record<'a>) -> View<'a> {
        View { scratch, base: Base::Event(id, record), only: None, hidden: Vec::new(), top: Vec::new() }
    }

    /// Creates an unmodified view of a row.
    pub(crate) fn row(scratch: &'a Scratch, row: &'a Row) -> View<'a> {
        View { scratch, base: Base::Row(row), only: None, hidden: Vec::new(), top: Vec::new() }
    }

    /// Creates a view of some columns of an event. Names must be unique.
    #[inline]
    pub(crate) fn cells(scratch: &'a Scratch, cells: &'a [(&'a str, Cell<'a>)]) -> View<'a> {
        View { scratch, base: Base::Cells(cells), only: None, hidden: Vec::new(), top: Vec::new() }
    }

    /// Returns the arena for new values.
    pub(crate) fn scratch(&self) -> &'a Scratch {
        self.scratch
    }

    /// Returns the value of a column, of a common field, of the site, or at a path into a list.
    #[inline]
    pub(crate) fn get(&self, name: &str) -> Option<Cell<'a>> {
        self.outside_lists(name).or_else(|| self.inside_lists(name))
    }

    fn inside_lists(&self, path: &str) -> Option<Cell<'a>> {
        self.scratch.copy(self.in_lists(path)?.value()).map(Cell::Model)
    }

    /// Whether a name refers to something other than the column of that name.
    fn is_derived(&self, name: &str) -> bool {
        name == SITE || Reference::of(name) != Reference::Stored(name) || self.in_lists(name).is_some()
    }

    #[inline]
    fn outside_lists(&self, name: &str) -> Option<Cell<'a>> {
        match Reference::of(name) {
            Reference::Stored(SITE) => self.site(),
            Reference::Stored(stored) if stored.len() == name.len() => self.column(name),
            // `fields literal(level)` creates a column of that very name.
            Reference::Stored(stored) => self.column(name).or_else(|| self.column(stored)),
            Reference::Common(field) => self.common(field).map(|(_, value)| Cell::Model(value)),
        }
    }

    fn common(&self, field: CommonField) -> Option<(&'static str, Value<'a>)> {
        field.find(|name| Some(self.scratch.value(self.column(name)?)))
    }

    fn site(&self) -> Option<Cell<'a>> {
        let id = match (self.base, self.column(row::ID)) {
            (Base::Event(id, _), _) | (_, Some(Cell::Id(id) | Cell::Owned(&OwnedValue::Id(id)))) => id,
            // The rows of a subquery may be grouped by site.
            _ => return self.column(SITE_FIELD),
        };
        self.scratch.site(id.log).map(|site| Cell::Model(Value::Str(site)))
    }

    /// Returns the column that holds what `name` refers to.
    fn holder<'n>(&self, name: &'n str) -> &'n str {
        match Reference::of(name) {
            Reference::Stored(stored) if stored.len() != name.len() && self.column(name).is_none() => stored,
            Reference::Stored(_) => column_name(name),
            Reference::Common(field) => match self.common(field) {
                // Renaming or editing a level must leave the line from which it was read.
                None | Some((LINE_FIELD, _)) => field.name(),
                Some((holder, _)) => holder,
            },
        }
    }

    #[inline]
    fn column(&self, name: &str) -> Option<Cell<'a>> {
        match self.top.iter().find(|(known, _)| *known == name) {
            Some((_, cell)) => Some(*cell),
            None if self.hidden.contains(&name) => None,
            None => self.of_base(name),
        }
    }

    fn of_base(&self, name: &str) -> Option<Cell<'a>> {
        if self.only.is_some_and(|only| !only.iter().any(|known| known == name)) {
            return None;
        }
        match &self.base {
            Base::Event(id, record) => event_cell(name, *id, record),
            Base::Row(row) => row.get(name).map(Cell::Owned),
            Base::Cells(cells) => cells.iter().find(|(known, _)| *known == name).map(|(_, cell)| *cell),
        }
    }

    /// Calls `each` for every column, in order: base columns, then new ones.
    pub(crate) fn for_each(&self, each: &mut dyn FnMut(&'a str, Cell<'a>)) {
        self.for_each_of_base(&mut |name, cell| {
            if !self.hidden.contains(&name) {
                each(name, self.top.iter().find(|(known, _)| *known == name).map_or(cell, |(_, cell)| *cell));
            }
        });
        for (name, cell) in &self.top {
            if self.hidden.contains(name) || self.of_base(name).is_none() {
                each(name, *cell);
            }
        }
    }

    fn for_each_of_base(&self, each: &mut dyn FnMut(&'a str, Cell<'a>)) {
        match (self.only, &self.base) {
            (Some(only), _) => {
                let there = |name: &'a String| self.of_base(name).map(|cell| (name.as_str(), cell));
                only.iter().filter_map(there).for_each(|(name, cell)| each(name, cell));
            }
            (None, Base::Event(id, record)) => for_each_of_event(*id, record, each),
            (None, Base::Row(row)) => row.columns().for_each(|(name, value)| each(name, Cell::Owned(value))),
            (None, Base::Cells(cells)) => cells.iter().for_each(|(name, cell)| each(name, *cell)),
        }
    }

    /// Returns the column that selecting `name` adds to a result, if the name [is derived](View::is_derived).
    pub(crate) fn derived(&self, name: &'a str) -> Option<(&'a str, Cell<'a>)> {
        if self.is_derived(name) { Some((column_name(name), self.get(name)?)) } else { None }
    }

    /// Sets a column, in place if it exists, otherwise at the end.
    #[inline]
    pub(crate) fn set(&mut self, name: &'a str, cell: Cell<'a>) {
        match self.top.iter().position(|(known, _)| *known == name) {
            Some(at) => self.top[at].1 = cell,
            None if self.top.len() < RECORD_FIELDS_MAX => self.top.push((name, cell)),
            None => self.scratch.leave_out(),
        }
    }

    /// Makes room for so many new columns.
    pub(crate) fn reserve(&mut self, columns: usize) {
        self.top.reserve(columns.min(RECORD_FIELDS_MAX));
    }

    /// Removes a column.
    pub(crate) fn remove(&mut self, name: &'a str) {
        let name = self.holder(name);
        self.top.retain(|(known, _)| *known != name);
        if (self.of_base(name).is_some() || self.in_lists(name).is_some()) && !self.hidden.contains(&name) {
            self.hidden.push(name);
        }
    }

    /// Keeps only these columns, in this order. Names must be unique and must not be patterns.
    pub(crate) fn keep_named(&mut self, names: &'a [String]) {
        if self.top.is_empty()
            && self.hidden.is_empty()
            && self.only.is_none()
            && !names.iter().any(|name| self.is_derived(name))
        {
            self.only = Some(names);
        } else {
            let there = |name: &'a String| self.get(name).map(|cell| (column_name(name), cell));
            self.keep(names.iter().filter_map(there).collect());
        }
    }

    /// Replaces all columns with these. Names must be unique.
    pub(crate) fn keep(&mut self, columns: Vec<(&'a str, Cell<'a>)>) {
        *self = View { top: columns, ..View::cells(self.scratch, &[]) };
    }

    /// Returns the text of a column.
    pub(crate) fn text(&self, name: &str) -> Option<&'a str> {
        self.get(name).map(|cell| self.scratch.text_of(cell))
    }

    /// Returns the column that holds `name` if that is given, and otherwise the row's message.
    pub(crate) fn message<'n>(&self, name: Option<&'n str>) -> Option<&'n str> {
        match name {
            Some(name) => Some(self.holder(name)),
            None => {
                self.common(CommonField::Message).filter(|(_, value)| *value != Value::Null).map(|(holder, _)| holder)
            }
        }
    }

    /// Whether a column exists and is not empty.
    pub(crate) fn has(&self, name: &str) -> bool {
        self.get(name).is_some_and(|cell| !cell.is_empty())
    }

    /// Copies the view into an owned row.
    pub(crate) fn to_row(&self, names: &mut Names) -> Row {
        let mut columns = Vec::with_capacity(self.top.len());
        let mut copy =
            |name: &str, cell: Cell<'_>| columns.push((names.at(columns.len(), name), cell.to_owned_value()));
        match self.base {
            Base::Cells([]) => self.top.iter().for_each(|(name, cell)| copy(name, *cell)),
            _ => self.for_each(&mut |name, cell| copy(name, cell)),
        }
        Row::of_columns(columns)
    }
}

/// Adds a column to a list, or replaces the one of that name.
pub(crate) fn put_column<'a>(columns: &mut Vec<(&'a str, Cell<'a>)>, column: (&'a str, Cell<'a>)) {
    match columns.iter_mut().find(|(name, _)| *name == column.0) {
        Some(known) => *known = column,
        None => columns.push(column),
    }
}

fn for_each_of_event<'a>(id: EventId, record: &Record<'a>, each: &mut dyn FnMut(&'a str, Cell<'a>)) {
    each(row::TIME, Cell::Model(Value::Time(record.time())));
    each(row::ID, Cell::Id(id));
    for (name, value) in record.fields().filter(|(name, _)| !is_reserved(name)) {
        each(name, Cell::Model(value));
    }
    if record.time_assumed() {
        each(row::TIME_ASSUMED, Cell::Model(Value::Bool(true)));
    }
}

impl Fields for View<'_> {
    fn event_time(&self) -> Option<Timestamp> {
        self.get(row::TIME)?.time()
    }

    fn value(&self, name: &str) -> Option<Value<'_>> {
        self.outside_lists(name).map(|cell| self.scratch.value(cell))
    }

    fn resolve(&self, name: &str) -> Option<Value<'_>> {
        self.value(name)
    }

    fn in_lists(&self, path: &str) -> Option<Reached> {
        list_paths::reach(path, |name| self.value(name)).filter(|_| !self.hidden.contains(&path))
    }

    fn some(&self, holds: &mut dyn FnMut(&Value<'_>) -> bool) -> bool {
        let is_searched = |name| !is_reserved(name) && name != STREAM_FIELDS;
        let mut found = false;
        self.for_each(&mut |name, cell| found = found || is_searched(name) && holds(&self.scratch.value(cell)));
        found
    }

    fn raw(&self) -> Option<&[u8]> {
        match &self.base {
            Base::Event(_, record) if self.top.is_empty() => Some(record.bytes()),
            _ => None,
        }
    }
}

impl Source for View<'_> {
    #[inline]
    fn cell(&self, name: &str) -> Option<Cell<'_>> {
        self.get(name)
    }

    fn each(&self, each: &mut dyn FnMut(&str, Cell<'_>)) {
        self.for_each(&mut |name, cell| each(name, cell));
    }

    fn matches(&self, matcher: &Matcher) -> bool {
        matcher.matches(self)
    }
}
