//! The fake's query engine, which scans all accepted events.

use std::sync::Arc;

use vigil_backend::{QueryAnswer, QueryFailure, QueryRequest, TailBatch};
use vigil_index::{Answer, BodySource, Options, Posting, Row, SourceError, scan};
use vigil_model::{BlockRef, BodyRef, EventId, Hash, LogId, LogNumber, Records};
use vigil_query::Permission;

use super::{Fake, LOG};

impl Fake {
    pub(super) fn answer(&self, request: QueryRequest) -> Result<QueryAnswer, QueryFailure> {
        if let Some(failure) = self.state().script.query.take() {
            return Err(failure);
        }
        let local_seq = self.state().blocks.len() as u64;
        let blank = self.state().script.blank.then(Answer::default);
        let scripted = self.state().script.answers.pop_front().or(blank);
        let answer = match scripted {
            Some(answer) => answer,
            None => scan(&request.permitted, &options(&request), &self.postings(), self)?,
        };
        let missing = self.state().others.missing.clone();
        Ok(QueryAnswer { answer, frontier: Hash([3; 32]), local_seq, as_of: request.reference_time, missing })
    }

    /// Returns the event and its neighbours, treating all blocks as one log.
    pub(super) fn neighbours(
        &self,
        id: EventId,
        before: usize,
        after: usize,
        permission: &Permission,
    ) -> Option<Vec<Row>> {
        let state = self.state();
        let mut rows: Vec<Row> = Vec::new();
        let mut at = None;
        for (seq, (class, records)) in state.blocks.iter().enumerate().filter(|(_, (class, _))| *class == id.class) {
            for (offset, record) in records.iter().enumerate() {
                let found = EventId { log: LOG, seq: seq as u64, class: *class, offset: offset as u32 };
                if let Some(row) = record.and_then(|record| Row::event(found, &record, permission)) {
                    at = if found == id { Some(rows.len()) } else { at };
                    rows.push(row);
                }
            }
        }
        let at = at?;
        Some(rows[at.saturating_sub(before)..rows.len().min(at + after + 1)].to_vec())
    }

    /// Returns at least one block, and more as long as they fit.
    pub(super) fn batches_after(&self, local_seq: u64, bytes: usize) -> Vec<TailBatch> {
        let state = self.state();
        let mut batches = Vec::new();
        let mut taken = 0;
        let mut before = 0;
        for (seq, (class, records)) in state.blocks.iter().enumerate() {
            let seq = seq as u64;
            if seq + 1 > local_seq && (taken == 0 || taken < bytes) {
                taken += records.bytes().len();
                let records = Arc::new(records.clone());
                batches.push(TailBatch { log: LOG, seq, class: *class, local_seq: seq + 1, before, records });
            }
            before += records.len() as u64;
        }
        batches
    }

    fn postings(&self) -> Vec<Posting> {
        let state = self.state();
        let posting = |(seq, (class, records)): (u64, &(_, Records))| {
            let at = BodyRef { block: BlockRef { log: LogNumber(0), seq }, class: *class };
            Posting::of_records(at, seq + 1, records)
        };
        (0..).zip(&state.blocks).filter_map(posting).collect()
    }
}

impl BodySource for Fake {
    fn records(&self, at: BodyRef) -> Result<Option<Arc<Records>>, SourceError> {
        let state = self.state();
        let body = state.blocks.get(at.block.seq as usize).filter(|(class, _)| *class == at.class);
        Ok(body.map(|(_, records)| Arc::new(records.clone())))
    }

    fn log_id(&self, _: LogNumber) -> Option<LogId> {
        Some(LOG)
    }

    fn log_number(&self, log: LogId) -> Option<LogNumber> {
        (log == LOG).then_some(LogNumber(0))
    }
}

fn options(request: &QueryRequest) -> Options {
    Options {
        node: LOG.node,
        limit: request.limit,
        requested_at: request.reference_time,
        cursor: request.cursor.clone(),
        bytes_max: None,
    }
}
