//! Evaluates bodies that are stored as columns.

use vigil_columns::{ColumnError, Piece};
use vigil_model::{LogId, Timestamp};
use vigil_query::{Batch, RowSet};

use super::{Evaluator, Gathered, Partial};
use crate::columns::{ColumnBatch, Inputs, add_columns};
use crate::order::OrderKey;
use crate::plan::Head;

impl Evaluator {
    /// Evaluates these rows of a piece, and returns the bytes read. On an error, the result is unchanged.
    pub(super) fn eval_columns(
        &self,
        piece: &Piece<'_>,
        within: RowSet,
        log: LogId,
        partial: &mut Partial,
    ) -> Result<usize, ColumnError> {
        let columns = &piece.columns;
        let batch = ColumnBatch { columns, site: self.site(log), supervisor: &self.supervisor };
        // No column has the values inside lists.
        let needs_records = self.reads_into_lists(&batch);
        let within = if needs_records { within } else { self.drop_outranked(&batch, within, partial)? };
        let selected = self.matcher.select(&batch, &within)?;
        let mut rebuilt_bytes = 0;
        if let Some(plan) = self.columns.as_ref().filter(|_| !needs_records)
            && let Gathered::Made(gatherer) = &mut partial.gathered
        {
            if !selected.is_empty() {
                add_columns(plan, &batch, &selected, gatherer)?;
                partial.memory.set(gatherer.held());
            }
            partial.stats.rows_by_columns += within.len() as u64;
            partial.stats.rows_matched += selected.len() as u64;
        } else if let Some(census) = self.census.as_ref().filter(|census| census.suits(columns))
            && let Gathered::Made(gatherer) = &mut partial.gathered
        {
            census.add(&batch, &selected, gatherer)?;
            partial.memory.set(gatherer.held());
            partial.stats.rows_by_columns += within.len() as u64;
            partial.stats.rows_matched += selected.len() as u64;
        } else if !needs_records && self.gather_projected(&batch, &selected, None, partial)? {
            partial.stats.rows_by_columns += within.len() as u64;
        } else {
            if !selected.is_empty() {
                let times = columns.times()?;
                let ids = piece.ids()?;
                let key_of = |row: usize| {
                    let (seq, offset) = ids.of(row);
                    OrderKey { time: Timestamp(times[row]), log, seq, offset }
                };
                let rows = if needs_records {
                    selected.iter().collect()
                } else {
                    self.contenders(&batch, &selected, &key_of, partial)?
                };
                rebuilt_bytes = self.add_as_records(&batch, &rows, &key_of, partial)?;
                partial.stats.rows_matched += selected.len() as u64;
            }
            partial.stats.rows_read += within.len() as u64;
        }
        Ok(columns.bytes_loaded().max(rebuilt_bytes))
    }

    /// Whether the steps or the head may follow a path into a list of these rows.
    fn reads_into_lists(&self, batch: &ColumnBatch<'_>) -> bool {
        let sort = match &self.plan.head {
            Head::Gather(_) => None,
            Head::Rows(head) => head.sort.first(),
        };
        let mut names = self.inputs.iter().flat_map(Inputs::names).chain(sort.map(|key| &key.field));
        names.any(|name| batch.may_have_list_above(name))
    }
}
