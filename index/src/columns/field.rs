//! The values of one field in all rows, whichever columns they come from.

use vigil_columns::{ColumnError, Columns};
use vigil_model::Value;
use vigil_model::common::CommonField;
use vigil_query::common::{Reference, SITE};

use super::ColumnBatch;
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

impl<'a> Field<'a> {
    pub(super) fn read(name: &'a str, batch: &ColumnBatch<'a>) -> Result<Field<'a>, ColumnError> {
        let mut field = Field { codes: vec![MISSING; batch.columns.rows()], values: vec![None] };
        match Reference::of(name) {
            Reference::Stored(SITE) => {
                field.values.push(batch.site.map(Value::Str));
                field.codes.fill(1);
            }
            Reference::Stored(name) => field.fill_stored(name, batch.columns)?,
            Reference::Common(common) => field.fill_common(common, batch.columns)?,
        }
        Ok(field)
    }

    fn fill_stored(&mut self, name: &'a str, columns: &'a Columns) -> Result<(), ColumnError> {
        for column in columns.named(name) {
            let first = self.values.len() as u16;
            let list = column.list()?;
            for (row, code) in column.rows()?.iter().zip(column.codes()?) {
                self.codes[usize::from(*row)] = first + code;
            }
            self.values.extend((0..column.entries()).map(|n| Some(list.get(n))));
        }
        Ok(())
    }

    /// Lets each candidate fill the rows that the better ones have left. An entry is read once, and only if a row needs
    /// it, so there are never more values than rows.
    fn fill_common(&mut self, common: CommonField, columns: &'a Columns) -> Result<(), ColumnError> {
        for candidate in common.candidates() {
            for column in columns.named(candidate.name) {
                if !self.codes.contains(&MISSING) {
                    return Ok(());
                }
                let list = column.list()?;
                let mut code_of_entry = vec![None; column.entries()];
                for (row, entry) in column.rows()?.iter().zip(column.codes()?) {
                    let row = usize::from(*row);
                    let entry = usize::from(*entry);
                    if self.codes[row] == MISSING {
                        let read = || candidate.reading.read(list.get(entry)).map_or(MISSING, |value| self.add(value));
                        self.codes[row] = *code_of_entry[entry].get_or_insert_with(read);
                    }
                }
            }
        }
        Ok(())
    }

    /// Adds a value and returns its code.
    fn add(&mut self, value: Value<'a>) -> u16 {
        self.values.push(Some(value));
        (self.values.len() - 1) as u16
    }

    /// Whether no row has the field.
    pub(super) fn is_absent(&self) -> bool {
        self.values.len() == 1
    }

    pub(super) fn bytes(&self) -> usize {
        size_of_val(&self.codes[..]) + size_of_val(&self.values[..])
    }

    #[inline]
    pub(super) fn cell(&self, row: usize) -> Option<Cell<'a>> {
        self.values[usize::from(self.codes[row])].map(Cell::Model)
    }
}
