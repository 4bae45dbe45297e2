//! Tests that a store with pruned headers still proves, verifies, recovers and repairs everything else.

use std::sync::Arc;

use proptest::prelude::*;
use vigil_model::{BlockRef, Class, ClassSet, Hash, LogNumber, Timestamp};

use crate::Deletion;
use crate::audit::{Part, Round, Serial};
use crate::engine::{Engine, Op, Table};
use crate::limits::{PRUNE_NEWEST_KEPT, PRUNE_STEP_ROWS};
use crate::memory::{Crash, MemoryDisk, MemoryStore};
use crate::salvage::Remains;
use crate::store::{Commit, LogStore};
use crate::stored::RawCodec;
use crate::subtrees::{Leaves, Subtrees};
use crate::testing::{Author, TestBlock, prefix, records};
use crate::{merkle, rows};

const LOG: LogNumber = LogNumber(0);

/// A store with one log of class logs, in which some blocks also have an audit body.
struct Fixture {
    disk: MemoryDisk,
    store: MemoryStore,
    author: Author,
    blocks: Vec<TestBlock>,
}

impl Fixture {
    /// The logs body of every third block arrives as a backfill.
    fn new(count: u64, with_audit: &[u64]) -> Fixture {
        let disk = MemoryDisk::new();
        let store = MemoryStore::open(disk.clone()).expect("an empty disk");
        let mut fixture = Fixture { disk, store, author: Author::new(1, 1), blocks: Vec::new() };
        (0..count).for_each(|seq| fixture.append(with_audit.contains(&seq)));
        fixture
    }

    fn append(&mut self, has_audit: bool) {
        let audit = has_audit.then(|| (Class::Audit, records(0..1)));
        let block = self.author.seal_all(audit.into_iter().chain([(Class::Logs, records(0..1))]).collect());
        let next = self.store.last_local_seq() + 1;
        let mut commit = Commit::default();
        if block.header.header.seq.is_multiple_of(3) {
            commit.blocks.push(block.pack_some(&self.store, next, ClassSet::ALWAYS));
            commit.backfills.push(block.backfill(&self.store, next + 1, ClassSet::one(Class::Logs)));
        } else {
            commit.blocks.push(block.pack(&self.store, next));
        }
        self.store.commit(&commit, true).expect("there is room");
        self.blocks.push(block);
    }

    /// Deletes the bodies of a class below `until`, and prunes what it can.
    fn delete_and_prune(&self, class: Class, until: u64) -> u64 {
        let log = self.author.log();
        self.store.retire(&log, class, &prefix(until), Deletion::Planned).expect("there is room");
        self.store
            .prune_headers(&[crate::Prunable::KeptElsewhere(log, prefix(u64::MAX).into())], &|| false)
            .expect("there is room")
    }

    fn reopen(&mut self) {
        self.store = MemoryStore::open(self.disk.clone()).expect("it recovers");
    }

    fn rows(&self, table: Table) -> usize {
        self.store.engine().keys(table, &[], usize::MAX).expect("sound").len()
    }

    fn overwrite(&self, table: Table, key: &[u8]) {
        self.store.engine().write(&[Op::put(table, key, vec![0; 20])], true).expect("there is room");
    }

    /// Checks that every body is served and listed once, and that every stored header can be proved.
    fn check(&self, store: &MemoryStore) {
        assert_eq!(damages(store), []);
        let head = store.log_head(&self.author.log()).expect("the log is stored");
        assert_eq!(&head.peaks, self.author.chain().peaks());
        assert!(head.missing.iter().all(Vec::is_empty));
        let entries = store.local_seqs(1, usize::MAX).expect("sound");
        assert!(entries.iter().map(|entry| entry.local_seq).eq(1..=store.last_local_seq()));
        let leaves: Vec<Hash> = self.blocks.iter().map(|block| merkle::leaf(&block.header.hash.0)).collect();
        let mut subtrees = Subtrees::default();
        for (seq, block) in (0..).zip(&self.blocks) {
            let at = BlockRef { log: LOG, seq };
            let header = store.header(at).expect("sound");
            assert_eq!(header.is_none(), store.pruned(LOG).containing(seq).is_some());
            for (class, _, _) in &block.bodies {
                let is_live = !head.dropped.get(class).is_some_and(|dropped| dropped.contains(seq));
                assert_eq!(store.body(at, *class).expect("sound").is_some(), is_live);
                let listings = entries.iter().filter(|entry| entry.block == at && entry.classes().has(*class));
                assert_eq!(listings.count(), usize::from(is_live), "block {seq}");
            }
            if header.is_some() {
                let path = subtrees.path(&Leaves::new(store, LOG), seq, head.seq + 1).expect("it can be proved");
                assert_eq!(path, merkle::inclusion_path(&leaves, seq as usize));
                let root = subtrees.root(&Leaves::new(store, LOG), seq).expect("no summary spans a kept header");
                assert_eq!(root, block.header.header.tree_head);
            }
        }
    }
}

fn damages(store: &MemoryStore) -> Vec<Part> {
    let mut round = Round::begin(store, None);
    while round.step(store, &Serial).expect("the store works") {}
    assert_eq!(round.report().done(), round.report().total);
    round.report().damages.iter().map(|damage| damage.part).collect()
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]

    #[test]
    fn whatever_is_pruned_the_rest_stays_verifiable(
        with_audit in prop::collection::vec(0u64..120, 0..4),
        deletions in prop::collection::vec((any::<bool>(), 0u64..130), 1..5),
    ) {
        let mut fixture = Fixture::new(120, &with_audit);
        for (is_audit, until) in deletions {
            fixture.delete_and_prune(if is_audit { Class::Audit } else { Class::Logs }, until);
            fixture.append(false);
        }
        fixture.check(&fixture.store);
        let pruned = fixture.store.pruned(LOG);
        // Without its row, the end of the log is computed again from the headers and summaries.
        fixture.overwrite(Table::Frontier, &rows::log_key(LOG));
        fixture.reopen();
        prop_assert_eq!(fixture.store.pruned(LOG), pruned);
        fixture.check(&fixture.store);
    }

    #[test]
    fn a_crash_while_pruning_loses_nothing(keep in 0usize..3, ops in 0usize..60, bytes in 0usize..40) {
        let mut fixture = Fixture::new(70, &[30]);
        fixture.delete_and_prune(Class::Logs, 50);
        fixture.store.retire(&fixture.author.log(), Class::Audit, &prefix(50), Deletion::Planned).expect("healthy");
        fixture.delete_and_prune(Class::Logs, 60);
        fixture.disk.crash(Crash::Torn { keep, ops: if keep == 0 { ops % 9 } else { ops }, bytes });
        fixture.reopen();
        repair_local_sequence(&fixture.store);
        fixture.check(&fixture.store);
    }
}

fn repair_local_sequence(store: &MemoryStore) {
    let local_seq = |part| if let Part::LocalSeq(local_seq) = part { Some(local_seq) } else { None };
    let damaged: Vec<u64> = damages(store).into_iter().filter_map(local_seq).collect();
    store.repair_local_seqs(&damaged).expect("there is room");
}

#[test]
fn the_rows_of_a_log_with_retention_stay_few() {
    let count = PRUNE_STEP_ROWS as u64 + 500;
    let fixture = Fixture::new(count, &[100]);
    assert_eq!(fixture.delete_and_prune(Class::Logs, count), count - 2 - PRUNE_NEWEST_KEPT);
    assert_eq!(fixture.store.stats().blocks, 2 + PRUNE_NEWEST_KEPT);
    assert_eq!(fixture.delete_and_prune(Class::Audit, count), 1);
    assert_eq!(fixture.store.pruned(LOG).summaries().len(), 1);
    assert_eq!(fixture.rows(Table::Headers), 9);
    assert!(fixture.rows(Table::LocalSeq) <= 15 && fixture.rows(Table::Backfills) <= 4);
    assert_eq!(damages(&fixture.store), []);
}

#[test]
fn a_summary_ends_with_its_day() {
    let mut fixture = Fixture::new(40, &[]);
    fixture.author.set_clock(Timestamp::from_millis(86_400_000));
    (0..40).for_each(|_| fixture.append(false));
    fixture.delete_and_prune(Class::Logs, 70);
    let seqs: Vec<_> = fixture.store.pruned(LOG).summaries().iter().map(|summary| summary.seqs.clone()).collect();
    assert_eq!(seqs, [1..40, 40..70]);
    fixture.check(&fixture.store);
}

#[test]
fn a_damaged_summary_and_a_damaged_gap_are_restored() {
    let mut fixture = Fixture::new(60, &[]);
    fixture.delete_and_prune(Class::Logs, 40);
    for (table, key) in rows::pruned::summary_keys(BlockRef { log: LOG, seq: 1 }) {
        fixture.overwrite(table, &key);
        fixture.reopen();
        fixture.check(&fixture.store);
    }
    let entries = fixture.store.local_seqs(1, usize::MAX).expect("sound");
    let gap_key = fixture.store.engine().keys(Table::LocalSeq, &rows::local_seq_key(10), 1).expect("sound");
    fixture.overwrite(Table::LocalSeq, &gap_key[0]);
    assert!(!damages(&fixture.store).is_empty());
    let bodies = |entries: Vec<crate::BlockEntry>| entries.into_iter().map(|entry| entry.bodies).collect::<Vec<_>>();
    assert_eq!(bodies(fixture.store.local_seqs(1, usize::MAX).expect("it works around it")), bodies(entries));
    repair_local_sequence(&fixture.store);
    fixture.check(&fixture.store);
}

#[test]
fn the_lost_row_of_a_live_block_is_not_taken_for_a_gap() {
    let fixture = Fixture::new(60, &[20]);
    fixture.delete_and_prune(Class::Logs, 50);
    let local_seq = fixture.store.header_local_seq(BlockRef { log: LOG, seq: 20 }).expect("sound").expect("it stays");
    fixture.store.engine().write(&[Op::delete(Table::LocalSeq, rows::local_seq_key(local_seq))], true).expect("room");
    assert_eq!(damages(&fixture.store), [Part::LocalSeq(local_seq)]);
    repair_local_sequence(&fixture.store);
    fixture.check(&fixture.store);
}

#[test]
fn the_summary_of_another_history_is_found_out() {
    let mut fixture = Fixture::new(60, &[]);
    fixture.delete_and_prune(Class::Logs, 40);
    let other = Fixture::new(60, &[0]);
    other.delete_and_prune(Class::Logs, 40);
    let forged = rows::pruned::summary_rows(LOG, &other.store.pruned(LOG).summaries()[0]);
    fixture.store.engine().write(&forged, true).expect("there is room");
    fixture.reopen();
    assert!(damages(&fixture.store).contains(&Part::Header));
}

#[test]
fn nothing_is_served_from_under_a_summary() {
    let pruned = Fixture::new(60, &[]);
    pruned.delete_and_prune(Class::Logs, 40);
    let mut fixture = Fixture::new(60, &[]);
    let planted = rows::pruned::summary_rows(LOG, &pruned.store.pruned(LOG).summaries()[0]);
    fixture.store.engine().write(&planted, true).expect("there is room");
    fixture.reopen();
    // Verification passes over these rows, so they could hold anything.
    let at = BlockRef { log: LOG, seq: 20 };
    assert!(fixture.store.header(at).expect("sound").is_none());
    assert!(fixture.store.body(at, Class::Logs).expect("sound").is_none());
}

#[test]
fn a_rebuild_keeps_the_summaries() {
    let fixture = Fixture::new(90, &[30]);
    fixture.delete_and_prune(Class::Logs, 70);
    fixture.store.sync().expect("healthy");
    let disk = MemoryDisk::new();
    let empty = MemoryStore::open(disk.clone()).expect("an empty disk");
    let old = MemoryStore::open(fixture.disk.copy()).expect("it is whole");
    let remains = Remains::new(Arc::into_inner(old.engine).expect("no query holds it"), &RawCodec);
    let salvaged = remains.copy_to(empty.engine(), |_, _| ()).expect("there is room");
    assert_eq!((salvaged.lost_headers, salvaged.cut_logs), (Vec::new(), Vec::new()));
    let rebuilt = MemoryStore::open(disk).expect("it is whole");
    assert_eq!(rebuilt.pruned(LOG), fixture.store.pruned(LOG));
    fixture.check(&rebuilt);
}
