//! Chooses the pieces of a pack that a query must read, and their rows.

use std::cmp::Reverse;
use std::sync::Arc;

use vigil_columns::{BodyColumns, ColumnError, Columns, Member, Outline};
use vigil_model::{LogId, Timestamp};
use vigil_query::RowSet;

use super::{Evaluator, Partial};
use crate::{BodySource, Posting, SourceError};

/// Postings of one log, each with its body within a pack.
type Members<'a> = &'a [(&'a Posting, &'a Member)];

impl Evaluator {
    /// Evaluates the rows of these postings.
    pub(crate) fn eval_pack(
        &self,
        pack: &BodyColumns,
        members: Members<'_>,
        log: LogId,
        bodies: &dyn BodySource,
        partial: &mut Partial,
    ) {
        let Some(last) = members.iter().map(|(posting, _)| posting.last).max() else { return };
        let mut pieces: Vec<usize> = (0..pack.outlines().len()).collect();
        let urgency = |outline: &Outline| self.order.urgency(outline.first, outline.last);
        // The first rows may fill the page, which makes the other pieces too late.
        pieces.sort_by_key(|piece| Reverse(urgency(&pack.outlines()[*piece])));
        let mut bytes = 0;
        let mut failed = Vec::new();
        for piece in pieces.into_iter().take_while(|_| !self.supervisor.is_stopped()) {
            match self.eval_piece(pack, piece, members, log, partial) {
                Ok(read) => bytes += read,
                Err(_) => failed.push(piece),
            }
        }
        // A piece fails if it is damaged, or if the pack has been split meanwhile. The records tell which.
        let mut complete = 0;
        for (posting, member) in members {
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

    /// Returns the bytes read. On an error, the result is unchanged.
    fn eval_piece(
        &self,
        pack: &BodyColumns,
        number: usize,
        members: Members<'_>,
        log: LogId,
        partial: &mut Partial,
    ) -> Result<usize, ColumnError> {
        let outline = &pack.outlines()[number];
        if !self.plan.time.overlaps(outline.first, outline.last)
            || self.is_settled_at(partial, outline.first, outline.last)
        {
            return Ok(0);
        }
        let mut members = members.to_vec();
        members.retain(|(posting, member)| !outline.rows_of(member).is_empty() && !self.is_settled(partial, posting));
        let Some((posting, _)) = members.first() else { return Ok(0) };
        let only_row = match self.only_event {
            Some(event) => match pack.locate(event.seq, event.offset)? {
                Some(location) if location.piece == number => Some(location.row),
                _ => return Ok(0),
            },
            None => None,
        };
        let piece = pack.piece(number)?;
        let mut within = self.rows_in_time(&piece.columns, outline, &members)?;
        if let Some(only_row) = only_row {
            within = within.filtered(|row| row == only_row);
        }
        self.eval_columns(&piece, within, posting.at.block.log, log, partial)
    }

    /// Returns the rows that the postings and the query's time range admit.
    fn rows_in_time(&self, columns: &Columns, outline: &Outline, members: Members<'_>) -> Result<RowSet, ColumnError> {
        let is_whole = |posting: &Posting, member: &Member| {
            posting.rows as usize == member.positions.len() && self.plan.time.covers(posting.first, posting.last)
        };
        let mut rows = RowSet::none(columns.rows());
        for (posting, member) in members {
            if is_whole(posting, member) {
                rows.insert_range(outline.rows_of(member));
            } else {
                let range = self.plan.time.intersect(&posting.clip);
                let times = columns.times()?;
                outline.rows_of(member).for_each(|row| rows.insert_if(row, range.contains(Timestamp(times[row]))));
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
