//! Plans a commit: the rows that it changes and the resulting state of the logs.
//!
//! A commit is one atomic write, in this order:
//!
//! 1. For each block: the summary of waived blocks before it, its bodies, header and `arrival` row.
//! 2. For each backfill: its bodies and its `fills` and `arrival` rows.
//! 3. The changed log ends, the receipts, and finally `committed`.

use std::borrow::Cow;
use std::collections::BTreeMap;

use vigil_model::{BlockRef, Class, ClassSet, LogId, LogNumber, SignedHeader};

use crate::engine::{Op, Table};
use crate::pruning::{PrunedHeaders, Summary};
use crate::rows::{self, LogRow};
use crate::store::{BlockEntry, Commit, CommitBackfill, CommitBlock, EncodedBody, LogHead, Recovered};
use crate::stored::{self, StoredBody};

/// A store's in-memory state of its logs.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct State {
    pub(crate) numbers: BTreeMap<LogId, LogNumber>,
    pub(crate) logs: BTreeMap<LogNumber, LogRow>,
    /// Only the logs that have pruned headers.
    pub(crate) pruned: BTreeMap<LogNumber, PrunedHeaders>,
    pub(crate) local_seq: u64,
}

impl State {
    pub(crate) fn insert(&mut self, number: LogNumber, row: LogRow) {
        self.numbers.insert(row.chain.log(), number);
        self.logs.insert(number, row);
    }

    pub(crate) fn records(&self) -> [u64; 6] {
        let mut sum = [0; 6];
        for row in self.logs.values() {
            sum.iter_mut().zip(row.records).for_each(|(sum, count)| *sum += count);
        }
        sum
    }

    /// Returns the number of stored headers.
    pub(crate) fn blocks(&self) -> u64 {
        let all: u64 = self.logs.values().map(|row| row.chain.next_seq()).sum();
        all - self.pruned.values().map(PrunedHeaders::blocks).sum::<u64>()
    }

    pub(crate) fn is_pruned(&self, block: BlockRef) -> bool {
        self.summary_of(block).is_some()
    }

    /// Returns the summary that stands for a header.
    pub(crate) fn summary_of(&self, block: BlockRef) -> Option<&Summary> {
        self.pruned.get(&block.log)?.containing(block.seq)
    }

    /// Returns the summary that starts at a block.
    pub(crate) fn summary_from(&self, first: BlockRef) -> Option<&Summary> {
        self.summary_of(first).filter(|summary| summary.seqs.start == first.seq)
    }

    /// Returns the first block of each summary.
    pub(crate) fn summary_starts(&self) -> impl Iterator<Item = BlockRef> {
        self.pruned.iter().flat_map(|(log, pruned)| {
            pruned.summaries().iter().map(|summary| BlockRef { log: *log, seq: summary.seqs.start })
        })
    }

    pub(crate) fn recovered(&self, cut: Vec<(LogId, u64, String)>) -> Recovered {
        Recovered { heads: self.heads(), local_seq: self.local_seq, cut, records: self.records() }
    }

    pub(crate) fn heads(&self) -> Vec<LogHead> {
        self.logs.iter().map(|(number, row)| row.head(*number)).collect()
    }

    pub(crate) fn head(&self, log: &LogId) -> Option<LogHead> {
        let number = *self.numbers.get(log)?;
        Some(self.logs.get(&number)?.head(number))
    }

    /// Whether this body is legitimately absent although its block has arrived.
    pub(crate) fn is_absent(&self, block: BlockRef, class: Class) -> bool {
        let absent = |row: &LogRow| row.missing.range(class, block.seq).is_some() || row.has_dropped(class, block.seq);
        self.logs.get(&block.log).is_some_and(absent) || self.is_pruned(block)
    }

    /// See [`crate::Dropped::voids`].
    pub(crate) fn is_void(&self, block: BlockRef, class: Class, local_seq: u64) -> bool {
        let dropped = self.logs.get(&block.log).and_then(|row| row.dropped.get(&class));
        dropped.is_some_and(|dropped| dropped.voids(block.seq, local_seq))
    }
}

/// Read access to stored blocks, as needed for planning.
pub(crate) trait Stored {
    /// Returns a header, or `None` if it is unreadable.
    fn stored_header(&self, block: BlockRef) -> Option<SignedHeader>;

    /// Returns the number of erased records of a body, even a damaged one; 0 if it is unreadable.
    fn stored_erased(&self, block: BlockRef, class: Class) -> u32;
}

/// One commit, ready to be written.
pub(crate) struct Plan<'a> {
    pub(crate) ops: Vec<Op<'a>>,
    touched: BTreeMap<LogNumber, LogRow>,
    named: BTreeMap<LogId, LogNumber>,
    summaries: Vec<(LogNumber, Summary)>,
    local_seq: u64,
}

impl<'a> Plan<'a> {
    /// Plans a commit. Asserts that local sequence numbers are contiguous and that every header links.
    pub(crate) fn of(state: &State, stored: &dyn Stored, commit: &'a Commit) -> Plan<'a> {
        let ops = Vec::with_capacity(4 * (commit.blocks.len() + commit.backfills.len()) + commit.idempotency.len() + 2);
        let mut plan = Plan {
            ops,
            touched: BTreeMap::new(),
            named: BTreeMap::new(),
            summaries: Vec::new(),
            local_seq: state.local_seq,
        };
        let mut listed = Listed { state, stored, blocks: &commit.blocks, last: None };
        let mut blocks = commit.blocks.iter().peekable();
        let mut backfills = commit.backfills.iter().peekable();
        loop {
            plan.local_seq += 1;
            if let Some(block) = blocks.next_if(|block| block.local_seq == plan.local_seq) {
                plan.add(state, block);
            } else if let Some(backfill) = backfills.next_if(|backfill| backfill.local_seq == plan.local_seq) {
                plan.backfill(state, &mut listed, backfill);
            } else {
                break;
            }
        }
        plan.local_seq -= 1;
        assert!(blocks.next().is_none() && backfills.next().is_none(), "local sequence numbers have no gaps");
        plan.finish(commit);
        plan
    }

    fn add(&mut self, state: &State, block: &'a CommitBlock) {
        let number = self.number(state, &block.header.header.log);
        self.add_summary(state, number, block);
        let row = self.row(state, number, block.header.header.log);
        if let Err(error) = row.chain.check_link(&block.header) {
            panic!("a block is checked before it is stored: {error}");
        }
        row.chain.advance(&block.header);
        row.note(&block.header, classes(&block.bodies));
        for (class, body) in &block.bodies {
            row.uncount(*class, block.header.header.seq, stored::erased(&body.0));
        }
        self.mark_erased(number, &block.bodies);
        self.put_block(number, block);
    }

    /// Stores the part of a block's summary that the log does not have.
    fn add_summary(&mut self, state: &State, number: LogNumber, block: &CommitBlock) {
        let Some(waived) = &block.waived else { return };
        let row = self.row(state, number, block.header.header.log);
        let Some(summary) = waived.rest_from(row.chain.next_seq()) else { return };
        row.chain.push_summary(&summary);
        row.note_pruned(&summary.seqs);
        self.ops.extend(rows::pruned::summary_rows(number, &summary));
        self.summaries.push((number, summary));
    }

    /// Marks the classes with erased records, because recounting them needs more than the headers.
    fn mark_erased(&mut self, number: LogNumber, bodies: &[(Class, EncodedBody)]) {
        for (class, _) in bodies.iter().filter(|(_, body)| stored::erased(&body.0) > 0) {
            let key = rows::erased_key(number, *class);
            self.ops.push(Op::put(Table::Meta, key.clone(), rows::put_erased(&key)));
        }
    }

    fn row(&mut self, state: &State, number: LogNumber, log: LogId) -> &mut LogRow {
        let stored = || state.logs.get(&number).cloned().unwrap_or_else(|| LogRow::genesis(log));
        self.touched.entry(number).or_insert_with(stored)
    }

    fn backfill(&mut self, state: &State, listed: &mut Listed<'_>, backfill: &'a CommitBackfill) {
        let number = self.number(state, &backfill.log);
        let block = BlockRef { log: number, seq: backfill.seq };
        let row = self.row(state, number, backfill.log);
        assert!(backfill.seq < row.chain.next_seq(), "a backfill follows its header");
        assert!(!backfill.bodies.is_empty(), "a backfill brings something");
        let mut bodies = Vec::with_capacity(backfill.bodies.len());
        for (class, body) in &backfill.bodies {
            let encoded = StoredBody::parse(&body.0).expect("a body was encoded by this store");
            assert!(listed.may_have(block, backfill.log, *class), "a backfill brings what the header lists");
            if let Some(range) = row.missing.range(*class, backfill.seq) {
                let next = listed.next_with(*class, block, backfill.log, range.end);
                row.missing.backfill(*class, backfill.seq, next);
                row.count(*class, encoded.live());
                bodies.push((*class, encoded.count, encoded.raw_len));
            } else if !row.has_dropped(*class, backfill.seq) {
                // Replaces a damaged body, whose erased records were not counted.
                row.count(*class, listed.stored.stored_erased(block, *class).min(encoded.count));
                row.uncount(*class, backfill.seq, encoded.count - encoded.live());
            }
        }
        // Discard the replacement of a damaged body that has since been dropped.
        let dropped =
            backfill.bodies.iter().map(|(class, _)| *class).filter(|class| row.has_dropped(*class, backfill.seq));
        let dropped = dropped.collect();
        self.mark_erased(number, &backfill.bodies);
        self.put_backfill(
            BlockEntry { local_seq: backfill.local_seq, block, backfill: true, bodies },
            &backfill.bodies,
            dropped,
        );
    }

    fn number(&mut self, state: &State, log: &LogId) -> LogNumber {
        let next = || {
            let last = self.touched.keys().chain(state.logs.keys()).max();
            LogNumber(last.map_or(0, |last| last.0.checked_add(1).expect("a store holds fewer than 2^32 logs")))
        };
        let number = state.numbers.get(log).or_else(|| self.named.get(log)).copied().unwrap_or_else(next);
        self.named.insert(*log, number);
        number
    }

    fn put_block(&mut self, log: LogNumber, block: &'a CommitBlock) {
        let signed = &block.header;
        let brought = classes(&block.bodies);
        assert!(brought.without(rows::listed(signed)).is_empty(), "the bodies are among those of the header");
        let key = rows::block_key(BlockRef { log, seq: signed.header.seq });
        self.put_bodies(key, &block.bodies, ClassSet::NONE);
        self.ops.push(Op::put(Table::Headers, key, rows::put_header(&key, block.local_seq, brought, signed)));
        self.put_local_seq(Table::LocalSeq, &rows::entry_of(block.local_seq, log, brought, signed));
    }

    fn put_backfill(&mut self, entry: BlockEntry, bodies: &'a [(Class, EncodedBody)], dropped: ClassSet) {
        self.put_bodies(rows::block_key(entry.block), bodies, dropped);
        self.put_local_seq(Table::Backfills, &entry);
        self.put_local_seq(Table::LocalSeq, &entry);
    }

    fn put_bodies(&mut self, key: [u8; 12], bodies: &'a [(Class, EncodedBody)], without: ClassSet) {
        assert!(bodies.is_sorted_by(|(a, _), (b, _)| a < b), "classes rise");
        for (class, body) in bodies.iter().filter(|(class, _)| !without.has(*class)) {
            self.ops.push(Op::put(Table::Body(*class), key, Cow::Borrowed(&body.0[..])));
        }
    }

    /// The local sequence row is written after everything that it refers to.
    fn put_local_seq(&mut self, table: Table, entry: &BlockEntry) {
        let key = rows::local_seq_key(entry.local_seq);
        self.ops.push(Op::put(table, key, rows::put_entry(table, &key, entry)));
    }

    /// The mark is written last. Without it, the whole commit is discarded at the next start.
    fn finish(&mut self, commit: &'a Commit) {
        for (number, row) in &self.touched {
            self.ops.push(Op::put(Table::Frontier, rows::log_key(*number), rows::put_log(*number, row)));
        }
        for (key, receipt) in &commit.idempotency {
            self.ops.push(Op::put(Table::Idempotency, key.0, rows::put_receipt(key, receipt)));
        }
        self.ops.push(Op::put(Table::Meta, rows::COMMITTED, rows::put_committed(self.local_seq)));
    }

    /// Updates the in-memory state after the write.
    pub(crate) fn apply(self, state: &mut State) {
        self.touched.into_iter().for_each(|(number, row)| state.insert(number, row));
        for (number, summary) in self.summaries {
            state.pruned.entry(number).or_default().insert(summary);
        }
        state.local_seq = self.local_seq;
    }
}

fn classes(bodies: &[(Class, EncodedBody)]) -> ClassSet {
    bodies.iter().map(|(class, _)| *class).collect()
}

/// Looks up the bodies listed by the headers of stored blocks and of this commit.
struct Listed<'a> {
    state: &'a State,
    stored: &'a dyn Stored,
    blocks: &'a [CommitBlock],
    /// Cache of the last header read; the next backfill is usually for the same block.
    last: Option<(BlockRef, Option<ClassSet>)>,
}

impl Listed<'_> {
    /// `None` when the header is damaged or pruned.
    fn of(&mut self, block: BlockRef, log: LogId) -> Option<ClassSet> {
        if let Some((_, listed)) = self.last.filter(|(at, _)| *at == block) {
            return listed;
        }
        let is_stored = self.state.logs.get(&block.log).is_some_and(|row| block.seq < row.chain.next_seq());
        let listed = match is_stored {
            true => self.stored.stored_header(block).map(|signed| rows::listed(&signed)),
            false => self.in_commit(log, block.seq),
        };
        self.last = Some((block, listed));
        listed
    }

    fn in_commit(&self, log: LogId, seq: u64) -> Option<ClassSet> {
        let named = |block: &&CommitBlock| block.header.header.log == log && block.header.header.seq == seq;
        self.blocks.iter().find(named).map(|block| rows::listed(&block.header))
    }

    fn may_have(&mut self, block: BlockRef, log: LogId, class: Class) -> bool {
        self.of(block, log).is_none_or(|listed| listed.has(class))
    }

    /// The next block before `end` whose header lists a body of `class`.
    fn next_with(&mut self, class: Class, block: BlockRef, log: LogId, end: u64) -> Option<u64> {
        let pruned = self.state.pruned.get(&block.log).cloned().unwrap_or_default();
        let stored = self.state.logs.get(&block.log).map_or(0, |row| row.chain.next_seq());
        let earlier = std::iter::successors(Some(block.seq), |seq| Some(pruned.next_kept(seq + 1)));
        let headers = self.blocks.iter().map(|block| &block.header.header);
        let new = headers.filter(|header| header.log == log).map(|header| header.seq);
        let seqs = earlier.take_while(|seq| *seq < stored).chain(new);
        seqs.filter(|seq| *seq > block.seq).take_while(|seq| *seq < end).find(|seq| {
            let next = self.of(BlockRef { seq: *seq, ..block }, log);
            next.is_some_and(|listed| listed.has(class))
        })
    }
}
