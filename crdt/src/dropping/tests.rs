//! Tests that exactly the dropped bodies are gone, under any disk failure.

use proptest::prelude::*;
use vigil_model::{BlockRef, Class, LogNumber};

use super::*;
use crate::memory::{Crash, MemoryDisk, MemoryStore};
use crate::store::{Commit, LogStore};
use crate::testing::{Author, TestBlock, records};

const LOG: LogNumber = LogNumber(0);

fn open(disk: &MemoryDisk) -> MemoryStore {
    MemoryStore::open(disk.clone()).expect("nothing but torn writes")
}

/// Commits blocks of one author with logs bodies; every third also has an audit body.
fn filled(store: &MemoryStore, count: u64) -> Vec<TestBlock> {
    let mut author = Author::new(1, 1);
    let bodies = |n: u64| {
        let logs = (Class::Logs, records(n * 10..n * 10 + 1 + n % 7));
        let audit = (Class::Audit, records(0..2));
        if n.is_multiple_of(3) { vec![audit, logs] } else { vec![logs] }
    };
    let blocks: Vec<_> = (0..count).map(|n| author.seal_all(bodies(n))).collect();
    let packed = blocks.iter().zip(1..).map(|(block, at)| block.pack(store, at)).collect();
    store.commit(&Commit { blocks: packed, ..Commit::default() }, true).expect("healthy");
    blocks
}

fn has_body(store: &MemoryStore, seq: u64, class: Class) -> bool {
    store.body(BlockRef { log: LOG, seq }, class).expect("nothing is damaged").is_some()
}

/// Checks the store's guarantees for a log whose logs bodies were dropped below `floor`.
fn check(store: &MemoryStore, blocks: &[TestBlock], floor: u64) {
    let head = store.log_head(&blocks[0].header.header.log).expect("the log is here");
    let dropped = head.dropped.get(&Class::Logs);
    assert_eq!(dropped.map_or(0, |dropped| dropped.floor), floor);
    assert!(head.missing.iter().all(Vec::is_empty), "what was dropped is not missing");
    for (seq, block) in (0..).zip(blocks) {
        assert_eq!(has_body(store, seq, Class::Logs), seq >= floor, "seq {seq}, floor {floor}");
        assert_eq!(has_body(store, seq, Class::Audit), block.bodies.len() == 2);
        assert_eq!(store.header(BlockRef { log: LOG, seq }).expect("sound").as_ref(), Some(&block.header));
    }
    let held: u64 = blocks.iter().flat_map(|block| &block.bodies).map(|(_, records, _)| records.len() as u64).sum();
    let gone = blocks[..floor as usize].iter().map(|block| block.header.header.body(Class::Logs).expect("one").count);
    assert_eq!(store.stats().records, held - gone.map(u64::from).sum::<u64>());
    let named = store.local_seqs(1, 1_000).expect("sound");
    assert_eq!(named.len(), blocks.len());
    assert!(named.iter().all(|entry| entry.classes().has(Class::Logs) == (entry.block.seq >= floor)));
    let seqs = store.sequences(LOG, Class::Logs, 0, 1_000).expect("sound");
    assert_eq!(seqs, (floor..blocks.len() as u64).collect::<Vec<_>>());
}

proptest! {
    #[test]
    fn dropped_bodies_stay_dropped(
        count in 1u64..200,
        drops in prop::collection::vec((0u64..220, 0u64..20_000, any::<bool>()), 1..6),
    ) {
        let disk = MemoryDisk::new();
        let mut store = open(&disk);
        let blocks = filled(&store, count);
        let log = blocks[0].header.header.log;
        let mut floor = 0;
        for (until, bytes, again) in drops {
            let before = disk.bytes();
            let now = store.drop_bodies(&log, Class::Logs, until, bytes).expect("healthy");
            prop_assert!(now >= floor && (now <= until.max(floor)) && now <= count);
            prop_assert!(bytes == 0 || until.min(count) <= floor || now > floor, "something goes where something may");
            prop_assert!(now == floor || now == until.min(count) || before - disk.bytes() + 200 >= bytes, "enough goes");
            floor = now;
            store.reclaim(&log, Class::Logs, 0..u64::MAX).expect("healthy");
            if again {
                disk.crash(Crash::Lost { keep: 0 });
                store = open(&disk);
                prop_assert!(store.recovered().cut.is_empty());
            }
            check(&store, &blocks, floor);
        }
    }
}

#[test]
fn the_log_continues_after_its_newest_body_is_dropped() {
    let disk = MemoryDisk::new();
    let store = open(&disk);
    let blocks = filled(&store, 5);
    assert_eq!(store.drop_bodies(&blocks[0].header.header.log, Class::Logs, 5, u64::MAX).expect("healthy"), 5);
    disk.crash(Crash::Lost { keep: 0 });
    let store = open(&disk);
    assert!(store.recovered().cut.is_empty(), "a dropped body is no torn one");
    check(&store, &blocks, 5);
}

#[test]
fn a_lost_log_row_is_rebuilt_with_its_floor() {
    let disk = MemoryDisk::new();
    let store = open(&disk);
    let blocks = filled(&store, 9);
    store.drop_bodies(&blocks[0].header.header.log, Class::Logs, 4, u64::MAX).expect("healthy");
    store.engine().write(&[Op::delete(Table::Frontier, rows::log_key(LOG))], true).expect("healthy");
    check(&open(&disk), &blocks, 4);
}

#[test]
fn a_damaged_floor_is_where_the_bodies_begin() {
    for floor in [3, 9] {
        let disk = MemoryDisk::new();
        let store = open(&disk);
        let blocks = filled(&store, 9);
        store.drop_bodies(&blocks[0].header.header.log, Class::Logs, floor, u64::MAX).expect("healthy");
        let damage = Op::put(Table::Meta, rows::dropped_key(LOG, Class::Logs), &b"damaged"[..]);
        store.engine().write(&[damage], true).expect("healthy");
        check(&open(&disk), &blocks, floor);
        check(&open(&disk), &blocks, floor);
    }
}

#[test]
fn leftovers_below_the_floor_are_removed_at_the_next_start() {
    let disk = MemoryDisk::new();
    let store = open(&disk);
    let blocks = filled(&store, 9);
    let row = |at: u64| store.engine().read(Table::Body(Class::Logs), &key_of(LOG, at), <[u8]>::to_vec);
    let body = row(2).expect("healthy").expect("it is there");
    store.drop_bodies(&blocks[0].header.header.log, Class::Logs, 6, u64::MAX).expect("healthy");
    store.engine().write(&[Op::put(Table::Body(Class::Logs), key_of(LOG, 2), body)], true).expect("healthy");
    check(&store, &blocks, 6);
    let store = open(&disk);
    check(&store, &blocks, 6);
    assert_eq!(store.engine().keys(Table::Body(Class::Logs), &[], 1).expect("healthy"), [key_of(LOG, 6)]);
}

#[test]
fn bodies_after_a_missing_one_are_not_dropped() {
    let disk = MemoryDisk::new();
    let store = open(&disk);
    let mut author = Author::new(1, 1);
    let blocks: Vec<_> = (0..5).map(|n| author.seal(Class::Logs, &records(n..n + 3))).collect();
    let brought = |n: u64| if n == 2 { ClassSet::NONE } else { ClassSet::ALL };
    let packed = blocks.iter().zip(0..).map(|(block, n)| block.pack_some(&store, n + 1, brought(n))).collect();
    store.commit(&Commit { blocks: packed, ..Commit::default() }, true).expect("healthy");
    let log = blocks[0].header.header.log;
    assert_eq!(store.drop_bodies(&log, Class::Logs, 5, u64::MAX).expect("healthy"), 2);
    let backfill = blocks[2].backfill(&store, 6, ClassSet::ALL);
    store.commit(&Commit { backfills: vec![backfill], ..Commit::default() }, true).expect("healthy");
    assert_eq!(store.drop_bodies(&log, Class::Logs, 5, u64::MAX).expect("healthy"), 5);
    assert_eq!(open(&disk).stats().records, 0);
}

#[test]
fn a_drop_applied_by_a_failed_write_is_recovered() {
    let disk = MemoryDisk::new();
    let store = open(&disk);
    let blocks = filled(&store, 9);
    let log = blocks[0].header.header.log;
    disk.set_deceptive(true);
    store.drop_bodies(&log, Class::Logs, 4, u64::MAX).expect_err("the failure was injected");
    disk.set_deceptive(false);
    assert_eq!(store.drop_bodies(&log, Class::Logs, 2, u64::MAX).expect("healthy again"), 4);
    check(&store, &blocks, 4);
}
