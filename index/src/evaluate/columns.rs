//! Evaluates bodies that are stored as columns.

use vigil_columns::{ColumnError, Piece};
use vigil_model::{LogId, LogNumber, Timestamp};
use vigil_query::RowSet;

use super::{Evaluator, Gathered, Partial};
use crate::columns::{ColumnBatch, add_columns};
use crate::order::OrderKey;
use crate::plan::Head;

impl Evaluator {
    /// Evaluates these rows of a piece, and returns the bytes read. On an error, the result is unchanged.
    pub(super) fn eval_columns(
        &self,
        piece: &Piece<'_>,
        within: RowSet,
        number: LogNumber,
        log: LogId,
        partial: &mut Partial,
    ) -> Result<usize, ColumnError> {
        let columns = &piece.columns;
        let batch = ColumnBatch { columns, site: self.site(log), supervisor: &self.supervisor };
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
        } else {
            if !selected.is_empty() {
                rebuilt_bytes = self.add_as_records(piece, number, log, &selected, partial)?;
            }
            partial.stats.rows_read += within.len() as u64;
        }
        Ok(columns.bytes_loaded().max(rebuilt_bytes))
    }

    /// Rebuilds the selected rows that can affect the result, and passes them on. Returns their size in bytes.
    fn add_as_records(
        &self,
        piece: &Piece<'_>,
        number: LogNumber,
        log: LogId,
        selected: &RowSet,
        partial: &mut Partial,
    ) -> Result<usize, ColumnError> {
        let columns = &piece.columns;
        let times = columns.times()?;
        let ids = piece.ids()?;
        let key = |row: usize| {
            let (seq, offset) = ids.of(row);
            OrderKey { time: Timestamp(times[row]), log, seq, offset }
        };
        let mut rows: Vec<usize> = selected.iter().filter(|row| self.may_count(&key(*row), partial)).collect();
        let matched = rows.len() as u64;
        let takes_newest = self.steps.is_empty() && matches!(&self.plan.head, Head::Rows(head) if head.sort.is_empty());
        if takes_newest && rows.len() > self.wanted {
            // Within one log, row order is the order of ids.
            rows.select_nth_unstable_by_key(self.wanted, |row| std::cmp::Reverse((times[*row], *row)));
            rows.truncate(self.wanted);
            rows.sort_unstable();
        }
        if rows.is_empty() {
            return Ok(0);
        }
        let records = columns.records(rows.iter().copied())?;
        partial.stats.rows_matched += matched;
        for (n, row) in rows.iter().enumerate().rev() {
            if self.supervisor.is_stopped() {
                break;
            }
            // The rows before it may have filled the page, and steps are costly.
            if self.may_count(&key(*row), partial) {
                let record = records.get(n).expect("a rebuilt record has its prefix");
                self.add_record(key(*row), number, &record, partial);
            }
        }
        Ok(records.bytes().len())
    }
}
