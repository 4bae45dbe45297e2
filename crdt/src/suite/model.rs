//! A reference model of a store: everything that was committed, in plain lists.

use std::collections::BTreeMap;
use std::ops::Range;

use vigil_model::{BlockRef, BodyRef, Class, ClassSet, Hash, LogId, LogNumber, SignedHeader};

use crate::body;
use crate::chain::ChainState;
use crate::store::{BlockEntry, IdempotencyKey, IdempotencyRow, LogHead, LogStore};
use crate::stored::Layout;
use crate::testing::{TestBlock, queried_bytes};

/// The expected content of the store.
#[derive(Default)]
pub(super) struct Model {
    /// In the order in which they were sealed; those that arrived are a prefix.
    pub(super) blocks: Vec<TestBlock>,
    /// In arrival order: the block's index, the bodies that arrived, and whether it is a backfill.
    pub(super) arrived: Vec<(usize, ClassSet, bool)>,
    pub(super) receipts: Vec<(IdempotencyKey, IdempotencyRow)>,
    logs: Vec<LogId>,
}

impl Model {
    fn number(&self, log: &LogId) -> LogNumber {
        let at = self.logs.iter().position(|known| known == log).expect("the log was stored");
        LogNumber(at as u32)
    }

    fn block_ref(&self, header: &SignedHeader) -> BlockRef {
        BlockRef { log: self.number(&header.header.log), seq: header.header.seq }
    }

    /// Picks up to `count` backfills, starting at the `from`th block that still has missing bodies after `arriving`.
    pub(super) fn to_backfill(
        &self,
        from: usize,
        count: usize,
        arriving: &[(usize, ClassSet, bool)],
    ) -> Vec<(usize, ClassSet, bool)> {
        let missing = |(n, block): (usize, &TestBlock)| {
            let here = arriving.iter().filter(|(index, _, _)| *index == n).map(|(_, classes, _)| *classes);
            let here = here.fold(self.held(n), ClassSet::union);
            let missing = classes(block).without(here);
            // One body now, the rest later; or all at once.
            let one = if n % 2 == 0 { missing.iter().next().map(ClassSet::one) } else { None };
            (!missing.is_empty()).then_some((n, one.unwrap_or(missing), true))
        };
        let all: Vec<_> = self.blocks.iter().enumerate().filter_map(missing).collect();
        let start = from.checked_rem(all.len()).unwrap_or(0);
        all[start..].iter().take(count).copied().collect()
    }

    pub(super) fn learn(
        &mut self,
        arrived: Vec<(usize, ClassSet, bool)>,
        receipts: Vec<(IdempotencyKey, IdempotencyRow)>,
    ) {
        for (block, brought, backfill) in arrived {
            let log = self.blocks[block].header.header.log;
            if !self.logs.contains(&log) {
                self.logs.push(log);
            }
            self.arrived.push((block, brought.common(classes(&self.blocks[block])), backfill));
        }
        for (key, row) in receipts {
            self.receipts.retain(|(known, _)| *known != key);
            self.receipts.push((key, row));
        }
    }

    /// One body of a block that arrived.
    pub(super) fn pick(&self, nth: usize) -> Option<(usize, Class)> {
        let (block, _, _) = self.arrived.get(nth.checked_rem(self.arrived.len())?)?;
        let bodies = &self.blocks[*block].bodies;
        Some((*block, bodies[nth % bodies.len()].0))
    }

    /// Erases records if the body is stored. Returns the number erased.
    pub(super) fn erase(&mut self, block: usize, class: Class, offsets: &[u32]) -> u32 {
        if !self.held(block).has(class) {
            return 0;
        }
        let body = self.blocks[block].bodies.iter_mut().find(|(own, _, _)| *own == class);
        let (_, records, salts) = body.expect("it was picked");
        let live = records.live();
        (*records, *salts) = body::erase(records, salts, offsets);
        (live - records.live()) as u32
    }

    /// Returns the stored bodies of a block.
    fn held(&self, block: usize) -> ClassSet {
        let came = self.arrived.iter().filter(|(index, _, _)| *index == block);
        came.fold(ClassSet::NONE, |held, (_, classes, _)| held.union(*classes))
    }

    /// Asserts that every read method returns exactly what was written.
    pub(super) fn compare(&self, store: &dyn LogStore) {
        (0..self.blocks.len()).for_each(|block| self.compare_block(store, block));
        self.compare_local_seqs(store);
        for (key, row) in &self.receipts {
            assert_eq!(store.idempotency(key).expect("sound").as_ref(), Some(row));
        }
        assert_eq!(store.idempotency(&Hash([0xee; 32])).expect("sound"), None);
        self.compare_logs(store);
        let heads = store.log_heads();
        heads.iter().for_each(|head| assert_eq!(store.log_head(&head.log).as_ref(), Some(head)));
        self.compare_heads(&heads);
        let stats = store.stats();
        assert_eq!((stats.blocks, stats.records), (self.blocks.len() as u64, self.records().iter().sum()));
    }

    fn compare_block(&self, store: &dyn LogStore, index: usize) {
        let block = &self.blocks[index];
        let at = self.block_ref(&block.header);
        assert_eq!(store.header(at).expect("sound").as_ref(), Some(&block.header));
        let arrived = self.arrived.iter().position(|(block, _, _)| *block == index);
        assert_eq!(store.header_local_seq(at).expect("sound"), arrived.map(|n| n as u64 + 1));
        for class in Class::ALL {
            let held = self.held(index).has(class);
            let body = block.bodies.iter().find(|(own, _, _)| *own == class && held);
            let read = store.body(at, class).expect("sound");
            assert_eq!(read, body.map(|(_, records, salts)| (salts.clone(), records.clone())));
            for layout in [Layout::Frames, Layout::Any] {
                let encoded = store.encoded(at, class, layout).expect("sound");
                assert_eq!(
                    encoded,
                    body.map(|(class, records, salts)| store.encode_as(*class, records, salts, layout))
                );
                assert_eq!(encoded.map(|encoded| store.decode(class, &encoded.0).expect("own bytes")), read);
            }
            assert_eq!(store.erased(at, class).expect("sound"), body.map(|(_, _, salts)| salts.holes()));
            let live = queried_bytes(store, BodyRef { block: at, class }).expect("sound");
            assert_eq!(live.as_deref(), body.map(|(_, records, _)| records.bytes()));
        }
    }

    fn compare_local_seqs(&self, store: &dyn LogStore) {
        let mut came = BTreeMap::new();
        let entry = |(n, (block, brought, backfill)): (usize, &(usize, ClassSet, bool))| {
            let header = &self.blocks[*block].header;
            // The replacement of a damaged body is not listed, because the body arrived earlier.
            let before: &mut ClassSet = came.entry(*block).or_insert(ClassSet::NONE);
            let new = brought.without(*before);
            *before = before.union(*brought);
            let bodies = header.header.bodies.iter().filter(|body| new.has(body.class));
            BlockEntry {
                local_seq: n as u64 + 1,
                block: self.block_ref(header),
                backfill: *backfill,
                bodies: bodies.map(|body| (body.class, body.count, body.raw_len)).collect(),
            }
        };
        let all: Vec<_> = self.arrived.iter().enumerate().map(entry).collect();
        for (from, limit) in [(0, usize::MAX), (1, 3), (3, 1), (all.len() as u64, 5), (all.len() as u64 + 1, 5), (2, 0)]
        {
            let expected: Vec<_> = all.iter().filter(|entry| entry.local_seq >= from).take(limit).cloned().collect();
            assert_eq!(store.local_seqs(from, limit).expect("sound"), expected);
        }
    }

    fn compare_logs(&self, store: &dyn LogStore) {
        for log in &self.logs {
            let number = self.number(log);
            assert_eq!((store.log_number(log), store.log_id(number)), (Some(number), Some(*log)));
            let after = self.of_log(log).count() as u64;
            assert_eq!(store.header(BlockRef { log: number, seq: after }).expect("sound"), None);
            for class in Class::ALL {
                self.compare_sequences(store, log, class);
            }
        }
        let unknown = LogNumber(self.logs.len() as u32);
        assert_eq!((store.log_id(unknown), store.log_number(&LogId::default())), (None, None));
        assert_eq!(store.body(BlockRef { log: unknown, seq: 0 }, Class::Logs).expect("sound"), None);
        assert_eq!(store.sequences(unknown, Class::Logs, 0, 9).expect("sound"), []);
    }

    fn compare_sequences(&self, store: &dyn LogStore, log: &LogId, class: Class) {
        let held = self.of_log(log).filter(|(index, block)| classes(block).common(self.held(*index)).has(class));
        let held: Vec<_> = held.map(|(_, block)| block.header.header.seq).collect();
        for (from, limit) in [(0, usize::MAX), (1, 2), (3, 1), (2, 0)] {
            let expected: Vec<_> = held.iter().copied().filter(|seq| *seq >= from).take(limit).collect();
            assert_eq!(store.sequences(self.number(log), class, from, limit).expect("sound"), expected);
        }
    }

    pub(super) fn compare_recovered(&self, store: &dyn LogStore) {
        let recovered = store.recovered();
        assert_eq!(recovered.local_seq, self.arrived.len() as u64);
        assert_eq!((recovered.cut, recovered.records), (Vec::new(), self.records()));
        self.compare_heads(&recovered.heads);
    }

    fn compare_heads(&self, heads: &[LogHead]) {
        assert_eq!(heads.len(), self.logs.len());
        for (head, log) in heads.iter().zip(&self.logs) {
            let mut chain = ChainState::genesis(*log);
            self.of_log(log).for_each(|(_, block)| chain.advance(&block.header));
            assert_eq!(ChainState::resume(head), chain);
            assert_eq!(head.missing, Class::ALL.map(|class| self.missing(log, class)));
            let first = self.of_log(log).next().map(|(_, block)| &block.header.header).expect("a log has a block");
            assert_eq!((head.cluster, head.previous_epoch), (first.cluster, first.previous_epoch));
        }
    }

    /// Returns the ranges from each missing body to the next stored one.
    fn missing(&self, log: &LogId, class: Class) -> Vec<Range<u64>> {
        let mut ranges: Vec<Range<u64>> = Vec::new();
        let mut open = false;
        for (index, block) in self.of_log(log) {
            let seq = block.header.header.seq;
            let listed = classes(block).has(class);
            match ranges.last_mut() {
                _ if listed && self.held(index).has(class) => open = false,
                Some(range) if open => range.end = seq + 1,
                _ if listed => {
                    ranges.push(seq..seq + 1);
                    open = true;
                }
                _ => {}
            }
        }
        ranges
    }

    fn of_log<'a>(&'a self, log: &'a LogId) -> impl Iterator<Item = (usize, &'a TestBlock)> {
        self.blocks.iter().enumerate().filter(|(_, block)| block.header.header.log == *log)
    }

    fn records(&self) -> [u64; 6] {
        let mut sum = [0; 6];
        for (index, block) in self.blocks.iter().enumerate() {
            let held = self.held(index);
            for (class, records, _) in block.bodies.iter().filter(|(class, _, _)| held.has(*class)) {
                sum[usize::from(class.number())] += records.live() as u64;
            }
        }
        sum
    }
}

fn classes(block: &TestBlock) -> ClassSet {
    block.bodies.iter().map(|(class, _, _)| *class).collect()
}
