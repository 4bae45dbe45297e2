//! Chooses the pieces of a pack that a query must read, and their rows.

use std::cmp::Reverse;
use std::ops::Range;
use std::sync::Arc;

use vigil_columns::{BodyColumns, ColumnError, Columns, Member, Outline};
use vigil_model::{LogId, Timestamp};
use vigil_query::RowSet;

use super::summary::Remainder;
use super::{Evaluator, Partial};
use crate::{BodySource, Posting, SourceError};

/// Postings of one log, each with its body within a pack.
type Members<'a> = &'a [(&'a Posting, &'a Member)];

/// What one worker reads of a pack.
pub(crate) struct PackShare<'a> {
    pub(crate) members: Members<'a>,
    /// Whether the query has no other postings to evaluate in the pack.
    pub(crate) is_all: bool,
    /// Further members that the query admits, and of which no row matches.
    pub(crate) ruled_out: Members<'a>,
}

/// Consecutive members, which are one range of rows in each piece. There are several only if all their rows are read.
struct Run<'a> {
    /// The posting of the first member.
    posting: &'a Posting,
    first: &'a Member,
    last: &'a Member,
    /// Whether the postings and the query's time range admit all their rows.
    is_whole: bool,
}

impl Run<'_> {
    /// Returns its number of rows in all pieces, or 0 unless it is whole.
    fn whole_rows(&self) -> usize {
        if self.is_whole { self.last.positions.end - self.first.positions.start } else { 0 }
    }

    fn rows(&self, outline: &Outline) -> Range<usize> {
        outline.rows_of(self.first).start..outline.rows_of(self.last).end
    }
}

impl Evaluator {
    /// Evaluates the rows of the members.
    pub(crate) fn eval_pack(
        &self,
        pack: &BodyColumns,
        &PackShare { members, is_all, ruled_out }: &PackShare<'_>,
        log: LogId,
        bodies: &dyn BodySource,
        partial: &mut Partial,
    ) {
        let Some(last) = members.iter().map(|(posting, _)| posting.last).max() else { return };
        // A day of a member then lacks its posting only if nothing in it matches, so no times need to be read.
        let admits_all_days =
            is_all && pack.outlines().iter().all(|outline| self.plan.time.covers(outline.first, outline.last));
        let runs = self.runs(members, admits_all_days);
        let admitted_rows = runs.iter().chain(&self.runs(ruled_out, admits_all_days)).map(Run::whole_rows).sum();
        let everything = || Remainder { pieces: (0..pack.outlines().len()).collect(), bytes_read: 0 };
        let Remainder { mut pieces, bytes_read: mut bytes } =
            self.eval_summary(pack, admitted_rows, log, partial).unwrap_or_else(everything);
        let urgency = |outline: &Outline| self.order.urgency(outline.first, outline.last);
        // The first rows may fill the page, which makes the other pieces too late.
        pieces.sort_by_key(|piece| Reverse(urgency(&pack.outlines()[*piece])));
        let mut failed = Vec::new();
        for piece in pieces.into_iter().take_while(|_| !self.supervisor.is_stopped()) {
            match self.eval_piece(pack, piece, &runs, log, partial) {
                Ok(read) => bytes += read,
                Err(_) => failed.push(piece),
            }
        }
        // A piece fails if it is damaged, or if the pack has been split meanwhile. The records tell which.
        let mut complete = 0;
        for (posting, member) in members.iter().take_while(|_| failed.is_empty() || !self.supervisor.is_stopped()) {
            if failed.iter().all(|piece| pack.outlines()[*piece].rows_of(member).is_empty()) {
                complete += 1;
                continue;
            }
            let rest = bodies.records(posting.at).and_then(|records| {
                let evaluated = offsets_outside(pack, member, &failed)?;
                Ok(records.map(|records| Arc::new(records.erase(&evaluated))))
            });
            self.eval_rows(posting, log, rest, partial);
        }
        self.count_read(complete, bytes, last, partial);
    }

    /// Joins members, so that the cost of a piece does not grow with their number.
    fn runs<'a>(&self, members: Members<'a>, admits_all_days: bool) -> Vec<Run<'a>> {
        // A query for rows may skip any member once its page is full.
        let aggregates = self.gatherer.is_some();
        let mut runs: Vec<Run<'a>> = Vec::new();
        // A member has one posting for each day of its events.
        for days in members.chunk_by(|(_, member), (_, next)| aggregates && member.number == next.number) {
            let is_whole = aggregates && admits_all_days || self.is_whole(days);
            let run = |&(posting, member)| Run { posting, first: member, last: member, is_whole };
            let (_, member) = days[0];
            match runs.last_mut() {
                _ if !is_whole => runs.extend(days.iter().map(run)),
                Some(previous) if aggregates && previous.is_whole && previous.last.number + 1 == member.number => {
                    previous.last = member;
                }
                _ => runs.push(run(&days[0])),
            }
        }
        runs
    }

    /// Whether these postings of one member and the query's time range admit all its rows.
    fn is_whole(&self, days: Members<'_>) -> bool {
        let rows: usize = days.iter().map(|(posting, _)| posting.rows as usize).sum();
        days.iter().all(|(posting, member)| {
            rows == member.positions.len() && self.plan.time.covers(posting.first, posting.last)
        })
    }

    /// Returns the bytes read. On an error, the result is unchanged.
    fn eval_piece(
        &self,
        pack: &BodyColumns,
        number: usize,
        runs: &[Run<'_>],
        log: LogId,
        partial: &mut Partial,
    ) -> Result<usize, ColumnError> {
        let outline = &pack.outlines()[number];
        if !self.plan.time.overlaps(outline.first, outline.last)
            || self.is_settled_at(partial, outline.first, outline.last)
        {
            return Ok(0);
        }
        let mut runs: Vec<&Run<'_>> = runs.iter().collect();
        runs.retain(|run| !run.rows(outline).is_empty() && !self.is_settled(partial, run.posting));
        if runs.is_empty() {
            return Ok(0);
        }
        let only_row = match self.only_event {
            Some(event) => match pack.locate(event.seq, event.offset)? {
                Some(location) if location.piece == number => Some(location.row),
                _ => return Ok(0),
            },
            None => None,
        };
        let piece = pack.piece(number)?;
        let mut within = self.rows_in_time(&piece.columns, outline, &runs)?;
        if let Some(only_row) = only_row {
            within = within.filtered(|row| row == only_row);
        }
        self.eval_columns(&piece, within, log, partial)
    }

    /// Returns the rows that the postings and the query's time range admit.
    fn rows_in_time(&self, columns: &Columns, outline: &Outline, runs: &[&Run<'_>]) -> Result<RowSet, ColumnError> {
        let mut rows = RowSet::none(columns.rows());
        for run in runs {
            if run.is_whole {
                rows.insert_range(run.rows(outline));
            } else {
                let range = self.plan.time.intersect(&run.posting.clip);
                let times = columns.times()?;
                run.rows(outline).for_each(|row| rows.insert_if(row, range.contains(Timestamp(times[row]))));
            }
        }
        Ok(rows)
    }
}

/// Returns the offsets of the records of a member that are in none of these pieces.
fn offsets_outside(pack: &BodyColumns, member: &Member, pieces: &[usize]) -> Result<Vec<u32>, SourceError> {
    let damaged = |error| SourceError::Corrupt(format!("the pack of block {} is damaged: {error}", member.seq));
    let assigned = member.positions.clone().zip(pack.pieces_of(member).map_err(damaged)?);
    let outside = assigned.filter(|(_, piece)| !pieces.contains(&usize::from(**piece)));
    Ok(outside.map(|(position, _)| member.offset_of(position)).collect())
}
