//! Passes the rows that a filter has selected in some columns through the steps to the head.

use bumpalo::Bump;
use vigil_columns::ColumnError;
use vigil_query::{Batch, RowSet};

use super::{Evaluator, Gathered, Partial};
use crate::columns::{ColumnBatch, Projection, whole_fields};
use crate::order::OrderKey;
use crate::view::View;

/// Returns the time and id of a row.
pub(super) type KeyOf<'a> = &'a dyn Fn(usize) -> OrderKey;

impl Evaluator {
    /// Aggregates rows from the columns that the plan depends on. The steps run once for all rows that are equal in those.
    /// Returns `false`, having done nothing, if the plan needs records.
    pub(super) fn gather_projected(
        &self,
        batch: &ColumnBatch<'_>,
        selected: &RowSet,
        weights: Option<&[u16]>,
        partial: &mut Partial,
    ) -> Result<bool, ColumnError> {
        let Partial { gathered: Gathered::Made(gatherer), scratch, memory, stats, .. } = partial else {
            return Ok(false);
        };
        let Some(inputs) = self.inputs.as_ref().filter(|inputs| !inputs.has_id()) else {
            return Ok(false);
        };
        if selected.is_empty() {
            return Ok(true);
        }
        let arena = Bump::new();
        let projection = Projection::read(inputs, batch, selected, &arena)?;
        let mut cells = Vec::new();
        for (row, times) in
            projection.distinct(selected, weights).into_iter().take_while(|_| !self.supervisor.is_stopped())
        {
            projection.load(row, None, &mut cells);
            self.steps.run(View::cells(scratch, &cells), &mut |view| {
                gatherer.add_times(&view, times);
                memory.set(gatherer.held());
            });
            scratch.reset();
            stats.rows_matched += times;
        }
        Ok(true)
    }

    /// Rebuilds these rows, and passes them on. Returns their size in bytes.
    pub(super) fn add_as_records(
        &self,
        batch: &ColumnBatch<'_>,
        rows: &[usize],
        key_of: KeyOf<'_>,
        partial: &mut Partial,
    ) -> Result<usize, ColumnError> {
        let records = match &self.listed {
            _ if rows.is_empty() => return Ok(0),
            Some(inputs) if !inputs.names().any(|name| batch.may_have_list_above(name)) => {
                let arena = Bump::new();
                let names = whole_fields(inputs, batch.columns, &arena)?;
                batch.columns.partial_records(rows, |name| names.contains(name))?
            }
            _ => batch.columns.records(rows.iter().copied())?,
        };
        for (n, row) in rows.iter().enumerate().rev().take_while(|_| !self.supervisor.is_stopped()) {
            let key = key_of(*row);
            // The rows before it may have filled the page, and steps are costly.
            if self.may_count(&key, partial) {
                let record = records.get(n).expect("a rebuilt record has its prefix");
                self.add_record(key, &record, partial);
            }
        }
        Ok(records.bytes().len())
    }
}
