//! Evaluates bodies that are stored as columns.

use vigil_columns::{ColumnError, Piece};
use vigil_model::{LogId, Timestamp};
use vigil_query::RowSet;

use super::{Evaluator, Gathered, Partial};
use crate::columns::{ColumnBatch, add_columns};
use crate::order::OrderKey;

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
        let within = self.drop_outranked(&batch, within, partial)?;
        let selected = self.matcher.select(&batch, &within)?;
        let mut rebuilt_bytes = 0;
        if let Some(plan) = &self.columns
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
        } else if self.gather_projected(&batch, &selected, partial)? {
            partial.stats.rows_by_columns += within.len() as u64;
        } else {
            if !selected.is_empty() {
                let times = columns.times()?;
                let ids = piece.ids()?;
                let key_of = |row: usize| {
                    let (seq, offset) = ids.of(row);
                    OrderKey { time: Timestamp(times[row]), log, seq, offset }
                };
                rebuilt_bytes = self.add_as_records(&batch, &selected, &key_of, partial)?;
            }
            partial.stats.rows_read += within.len() as u64;
        }
        Ok(columns.bytes_loaded().max(rebuilt_bytes))
    }
}
