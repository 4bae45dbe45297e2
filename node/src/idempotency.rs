//! Tracks the records stored under each idempotency key and which part of a request may come next.
//!
//! A keyed request is a growing prefix: each submission must start exactly where the accepted ones end. So no
//! interleaving of retries can duplicate or skip a record.

use std::collections::{BTreeMap, VecDeque};

use vigil_crdt::{IdempotencyKey, IdempotencyRow, PlacedBlock};
use vigil_model::{Hash, LogId, Timestamp};

use crate::clock::Elapsed;
use crate::effect::Refusal;
use crate::input::Idempotent;
use crate::limits::IDEMPOTENCY_LOOKUP_MS;

/// A key in current or recent use.
#[derive(Debug)]
struct Entry {
    body: Hash,
    /// Number of records accepted under the key, whatever the state of their blocks.
    accepted: u64,
    /// Whether the accepted records complete the request.
    closed: bool,
    /// The row including every block handed to the writer.
    written: IdempotencyRow,
    /// The row including every settled block.
    durable: IdempotencyRow,
    /// Number of unanswered submissions.
    pending: u32,
    /// When `pending` last dropped to zero.
    idle: Elapsed,
}

/// All keys in use, plus those that a slow lookup may still refer to.
#[derive(Debug)]
pub(crate) struct Keys {
    log: LogId,
    limit: usize,
    entries: BTreeMap<IdempotencyKey, Entry>,
    idle: VecDeque<(Elapsed, IdempotencyKey)>,
}

impl Keys {
    pub(crate) fn new(log: LogId, limit: usize) -> Keys {
        Keys { log, limit, entries: BTreeMap::new(), idle: VecDeque::new() }
    }

    /// Checks whether this part of a request may be accepted, without changing state.
    pub(crate) fn check(&self, request: &Idempotent) -> Result<(), Refusal> {
        let busy = |reason, retry_after_ms| Err(Refusal::Busy { reason, retry_after_ms });
        let remembered = request.resumed.as_ref();
        let entry = self.entries.get(&request.key);
        let body = entry.map(|entry| entry.body).or(remembered.map(|row| row.body));
        if body.is_some_and(|body| body != request.body) {
            return Err(Refusal::KeyReused);
        }
        let (accepted, closed) = match (entry, remembered) {
            (Some(entry), _) => (entry.accepted, entry.closed),
            (None, Some(row)) => (row.records, row.complete),
            (None, None) => (0, false),
        };
        if closed || request.from != accepted {
            return busy("another request with this idempotency key is under way", 200);
        }
        if entry.is_none() && self.entries.len() >= self.limit {
            return busy("too many idempotency keys at once", 1_000);
        }
        Ok(())
    }

    /// Accepts a part that passed [`Keys::check`].
    pub(crate) fn accept(&mut self, request: &Idempotent, records: u32, now: Timestamp) {
        assert_eq!(self.check(request), Ok(()), "a keyed part is checked before it is accepted");
        let log = self.log;
        let entry = self.entries.entry(request.key).or_insert_with(|| Entry::begin(request, log, now));
        entry.accepted += u64::from(records);
        entry.closed = request.last;
        entry.pending += 1;
    }

    /// Records that a block with records of `key` goes to the writer. The row must be written in the same batch.
    pub(crate) fn written(&mut self, key: &IdempotencyKey, placed: PlacedBlock, last: bool) {
        let entry = self.entry(key);
        entry.written.extend(placed, last);
        assert!(entry.written.records <= entry.accepted, "nothing is written that was not accepted");
    }

    /// Returns the row including every block handed to the writer.
    pub(crate) fn row(&self, key: &IdempotencyKey) -> IdempotencyRow {
        self.entries.get(key).expect("a key stays while a submission of it is pending").written.clone()
    }

    /// Records that a part of a request is settled.
    pub(crate) fn durable(&mut self, key: &IdempotencyKey, placed: PlacedBlock, last: bool, now: Elapsed) {
        let entry = self.entry(key);
        entry.durable.extend(placed, last);
        assert!(entry.durable.records <= entry.written.records, "nothing is settled that was not written");
        self.answered(key, now);
    }

    /// Records that an accepted part was refused after all.
    pub(crate) fn refused(&mut self, key: &IdempotencyKey, now: Elapsed) {
        self.answered(key, now);
    }

    /// Resets every key to its settled state after blocks were withdrawn. Replay the blocks that stay with the writer
    /// through [`Keys::written`], then finish with [`Keys::rejoin`].
    pub(crate) fn roll_back(&mut self) {
        self.entries.values_mut().for_each(|entry| entry.written.clone_from(&entry.durable));
    }

    /// Completes a rollback: only what the writer has still counts as accepted.
    pub(crate) fn rejoin(&mut self) {
        for entry in self.entries.values_mut() {
            entry.accepted = entry.written.records;
            entry.closed = entry.written.complete;
        }
    }

    /// Forgets idle keys once no lookup that started before they went idle can still refer to them.
    pub(crate) fn forget(&mut self, now: Elapsed) {
        while let Some((since, key)) = self.idle.front().copied() {
            if now < since.plus_millis(IDEMPOTENCY_LOOKUP_MS) {
                return;
            }
            self.idle.pop_front();
            let over = self.entries.get(&key).is_some_and(|entry| entry.pending == 0 && entry.idle == since);
            if over {
                self.entries.remove(&key);
            }
        }
    }

    fn answered(&mut self, key: &IdempotencyKey, now: Elapsed) {
        let entry = self.entry(key);
        assert!(entry.pending > 0, "a submission is answered once");
        entry.pending -= 1;
        if entry.pending == 0 {
            entry.idle = now;
            self.idle.push_back((now, *key));
        }
    }

    fn entry(&mut self, key: &IdempotencyKey) -> &mut Entry {
        self.entries.get_mut(key).expect("a key stays while a submission of it is pending")
    }
}

impl Entry {
    fn begin(request: &Idempotent, log: LogId, now: Timestamp) -> Entry {
        let fresh =
            IdempotencyRow { body: request.body, at: now, records: 0, complete: false, blocks: Vec::new(), log };
        let mut row = request.resumed.clone().unwrap_or(fresh);
        if row.log != log {
            // A row lists blocks of only one log; the earlier records still count.
            row.blocks.clear();
            row.log = log;
        }
        Entry {
            body: request.body,
            accepted: row.records,
            closed: false,
            written: row.clone(),
            durable: row,
            pending: 0,
            idle: Elapsed::default(),
        }
    }
}

trait Extend {
    fn extend(&mut self, placed: PlacedBlock, last: bool);
}

impl Extend for IdempotencyRow {
    /// Appends a run of records, merging it with the previous run if they are adjacent.
    fn extend(&mut self, placed: PlacedBlock, last: bool) {
        assert!(!self.complete, "nothing follows the end of a request");
        self.records += u64::from(placed.count);
        self.complete = last;
        match self.blocks.last_mut() {
            Some(run) if continues(run, &placed) => run.count += placed.count,
            _ => self.blocks.push(placed),
        }
    }
}

fn continues(run: &PlacedBlock, next: &PlacedBlock) -> bool {
    (run.seq, run.hash, run.class, run.first + run.count) == (next.seq, next.hash, next.class, next.first)
}
