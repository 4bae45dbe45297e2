//! Evaluates bodies that are stored as columns.

use vigil_columns::{ColumnError, Columns, Member};
use vigil_model::{LogId, Timestamp};
use vigil_query::RowSet;

use super::{Evaluator, Gathered, Partial};
use crate::Posting;
use crate::columns::{ColumnBatch, add_columns};
use crate::order::OrderKey;
use crate::plan::Head;

/// Postings of one log, each with its body within some columns, in row order.
type Members<'a> = &'a [(&'a Posting, &'a Member)];

impl Evaluator {
    /// Evaluates the rows of these postings. On an error, the result is unchanged.
    pub(crate) fn eval_columns(
        &self,
        columns: &Columns,
        members: Members<'_>,
        log: LogId,
        partial: &mut Partial,
    ) -> Result<(), ColumnError> {
        let within = self.rows_in_time(columns, members)?;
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
                rebuilt_bytes = self.add_as_records(columns, members, log, &selected, partial)?;
            }
            partial.stats.rows_read += within.len() as u64;
        }
        let last = members.iter().map(|(posting, _)| posting.last).max().unwrap_or(Timestamp::MIN);
        self.count_read(members.len(), columns.bytes_loaded().max(rebuilt_bytes), last, partial);
        Ok(())
    }

    /// Returns the rows that the postings and the query's time range admit.
    fn rows_in_time(&self, columns: &Columns, members: Members<'_>) -> Result<RowSet, ColumnError> {
        let mut rows = RowSet::none(columns.rows());
        for (posting, member) in members {
            let wanted = self
                .only_event
                .map_or(member.rows.clone(), |event| member.row_of(event.offset).map_or(0..0, |row| row..row + 1));
            if posting.rows as usize == member.rows.len() && self.plan.time.covers(posting.first, posting.last) {
                rows.insert_range(wanted);
            } else {
                let range = self.plan.time.intersect(&posting.clip);
                let times = columns.times()?;
                wanted.for_each(|row| rows.insert_if(row, range.contains(Timestamp(times[row]))));
            }
        }
        Ok(rows)
    }

    /// Rebuilds the selected rows that can affect the result, and passes them on. Returns their size in bytes.
    fn add_as_records(
        &self,
        columns: &Columns,
        members: Members<'_>,
        log: LogId,
        selected: &RowSet,
        partial: &mut Partial,
    ) -> Result<usize, ColumnError> {
        let times = columns.times()?;
        let key = |row: usize| {
            let (_, member) = members[members.partition_point(|(_, member)| member.rows.end <= row)];
            OrderKey { time: Timestamp(times[row]), log, seq: member.seq, offset: member.offset_of(row) }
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
                self.add_record(key(*row), members[0].0.at.block.log, &record, partial);
            }
        }
        Ok(records.bytes().len())
    }
}
