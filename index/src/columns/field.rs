//! The values of one field in all rows, whichever columns they come from.

use vigil_columns::{Column, ColumnError, Columns};
use vigil_model::Value;
use vigil_model::colours::may_be_coloured;
use vigil_model::common::{CommonField, LINE_KEY, Reading, Scale};
use vigil_query::RowSet;
use vigil_query::common::{Reference, SITE};

use super::{ColumnBatch, rows};
use crate::value::Cell;

/// The code of a row without the field.
const MISSING: u16 = 0;

/// The values of a field, of whatever kind.
pub(super) struct Field<'a> {
    /// An index into `values` for each row.
    pub(super) codes: Vec<u16>,
    /// The first stands for a missing field.
    pub(super) values: Vec<Option<Value<'a>>>,
}

/// The value that a field has in every row, or `None` if no row has the field.
#[derive(Clone, Copy)]
pub(super) struct Constant<'a>(pub(super) Option<Value<'a>>);

/// Iterates over the columns that may provide a stored or a common field, best first.
pub(super) fn sources<'a>(name: &'a str, columns: &'a Columns) -> impl Iterator<Item = (Column<'a>, Reading)> {
    let (stored, candidates) = match Reference::of(name) {
        Reference::Stored(name) => (Some((name, Reading::Any)), &[][..]),
        Reference::Common(field) => (None, field.candidates()),
    };
    let names = stored.into_iter().chain(candidates.iter().map(|candidate| (candidate.name, candidate.reading)));
    // A damaged column is kept, so that reading it reports the error.
    let may_yield = |(column, reading): &(Column<'a>, Reading)| {
        *reading != Reading::Level(Scale::Line) || may_have_level_number(*column).unwrap_or(true)
    };
    names.flat_map(|(name, reading)| columns.named(name).map(move |column| (column, reading))).filter(may_yield)
}

/// Whether the values of a field are those of its [`sources`], unchanged.
pub(super) fn is_as_stored(name: &str) -> bool {
    !matches!(Reference::of(name), Reference::Stored(SITE) | Reference::Common(CommonField::Level))
}

/// Returns, for each `selected` row, the length of the first field that is not empty, or 0. See [`is_as_stored`].
pub(super) fn lengths(names: &[String], columns: &Columns, selected: &RowSet) -> Result<Vec<u32>, ColumnError> {
    let mut lengths = vec![0; columns.rows()];
    let mut left = selected.clone();
    for (column, _) in names.iter().flat_map(|name| sources(name, columns)) {
        let filled = rows::filled(column, &left)?;
        if filled.is_empty() {
            continue;
        }
        let of_entries = column.lengths()?;
        for (row, code) in column.rows()?.iter().zip(column.codes()?) {
            if filled.contains(usize::from(*row)) {
                lengths[usize::from(*row)] = of_entries[usize::from(*code)];
            }
        }
        left.subtract(&filled);
    }
    Ok(lengths)
}

impl<'a> Field<'a> {
    /// Returns the field's value if the directory shows that it is the same in all rows.
    pub(super) fn constant(name: &'a str, batch: &ColumnBatch<'a>) -> Result<Option<Constant<'a>>, ColumnError> {
        if Reference::of(name) == Reference::Stored(SITE) {
            return Ok(Some(Constant(batch.site.map(Value::Str))));
        }
        for (column, reading) in sources(name, batch.columns) {
            if column.entries() > 1 || !column.is_in_every_row() {
                return Ok(None);
            }
            if let Some(value) = reading.read(column.list()?.get(0)) {
                return Ok(Some(Constant(Some(value))));
            }
        }
        Ok(Some(Constant(None)))
    }

    /// Returns the field's values in the `selected` rows, each with its number of rows. A value may repeat.
    pub(super) fn counts(
        name: &'a str,
        batch: &ColumnBatch<'a>,
        selected: &RowSet,
    ) -> Result<Vec<(Option<Value<'a>>, u64)>, ColumnError> {
        let mut uncounted = selected.len() as u64;
        if Reference::of(name) == Reference::Stored(SITE) {
            return Ok(vec![(batch.site.map(Value::Str), uncounted)]);
        }
        let mut counts = Vec::new();
        let mut left = selected.clone();
        let mut previous = None;
        for (column, reading) in sources(name, batch.columns) {
            // Only a further column needs to know which rows are left.
            if let Some((column, reading)) = previous.replace((column, reading)) {
                left.subtract(&rows::yielding(column, reading, &left)?);
            }
            for (value, rows) in rows::count_values(column, &left)? {
                if let Some(value) = reading.read(value) {
                    counts.push((Some(value), rows));
                    uncounted = uncounted.saturating_sub(rows);
                }
            }
            if uncounted == 0 {
                return Ok(counts);
            }
        }
        counts.push((None, uncounted));
        Ok(counts)
    }

    /// Reads the values of at least the `selected` rows.
    pub(super) fn read(name: &'a str, batch: &ColumnBatch<'a>, selected: &RowSet) -> Result<Field<'a>, ColumnError> {
        let mut field = Field { codes: vec![MISSING; batch.columns.rows()], values: vec![None] };
        if Reference::of(name) == Reference::Stored(SITE) {
            field.values.push(batch.site.map(Value::Str));
            field.codes.fill(1);
        } else if !field.fill_from_one_column(name, batch.columns, selected)? {
            let mut left = selected.len();
            let mut sources = sources(name, batch.columns);
            while left > 0
                && let Some((column, reading)) = sources.next()
            {
                left -= field.fill_from(column, reading, selected)?;
            }
        }
        Ok(field)
    }

    /// Takes all values from the best column if it yields one for every row, as is usual. Returns whether it did.
    fn fill_from_one_column(
        &mut self,
        name: &'a str,
        columns: &'a Columns,
        selected: &RowSet,
    ) -> Result<bool, ColumnError> {
        let suits = |column: &Column<'_>| column.is_in_every_row() && column.entries() <= selected.len();
        let best = sources(name, columns).next().filter(|(column, _)| suits(column));
        let Some((column, reading)) = best else { return Ok(false) };
        let list = column.list()?;
        self.values.extend((0..column.entries()).map(|n| reading.read(list.get(n))));
        if self.values[1..].iter().any(Option::is_none) {
            self.values.truncate(1);
            return Ok(false);
        }
        self.codes.iter_mut().zip(column.codes()?).for_each(|(code, entry)| *code = entry.wrapping_add(1));
        Ok(true)
    }

    /// Fills the `selected` rows that have this column and no value yet, and returns their number. An entry is read once,
    /// and only if a row needs it, so there are never more values than rows.
    pub(super) fn fill_from(
        &mut self,
        column: Column<'a>,
        reading: Reading,
        selected: &RowSet,
    ) -> Result<usize, ColumnError> {
        let list = column.list()?;
        let mut code_of_entry = vec![None; column.entries()];
        let mut filled = 0;
        self.values.reserve(column.entries().min(selected.len()));
        rows::each_entry(column, selected, |row, entry| {
            if self.codes[row] == MISSING {
                let read = || reading.read(list.get(entry)).map_or(MISSING, |value| self.add(value));
                self.codes[row] = *code_of_entry[entry].get_or_insert_with(read);
                filled += usize::from(self.codes[row] != MISSING);
            }
        })?;
        Ok(filled)
    }

    /// Adds a value and returns its code.
    pub(super) fn add(&mut self, value: Value<'a>) -> u16 {
        self.values.push(Some(value));
        (self.values.len() - 1) as u16
    }

    pub(super) fn bytes(&self) -> usize {
        size_of_val(&self.codes[..]) + size_of_val(&self.values[..])
    }

    #[inline]
    pub(super) fn cell(&self, row: usize) -> Option<Cell<'a>> {
        self.value(row).map(Cell::Model)
    }

    #[inline]
    pub(super) fn value(&self, row: usize) -> Option<Value<'a>> {
        self.values[usize::from(self.codes[row])]
    }
}

/// Whether a line in the column may have a number as its level. Templates tell that without being rebuilt.
fn may_have_level_number(column: Column<'_>) -> Result<bool, ColumnError> {
    let Some(templates) = column.templates() else { return Ok(true) };
    let joined = templates.distinct()?.joined().as_bytes();
    let mut keys = memchr::memmem::find_iter(joined, LINE_KEY);
    Ok(keys.any(|at| joined.get(at + LINE_KEY.len()) != Some(&b'"')) || may_be_coloured(joined))
}
