//! Tests that exactly the erased records are gone, under any disk failure.

use std::collections::BTreeSet;

use proptest::prelude::*;
use vigil_model::{ClassSet, LogNumber};

use super::*;
use crate::body::{self, Salts};
use crate::memory::{Crash, MemoryDisk, MemoryStore};
use crate::store::{Commit, CommitBackfill};
use crate::stored::Layout;
use crate::testing::{Author, TestBlock, merge_all, queried_bytes, records};

const LOG: LogNumber = LogNumber(0);

fn open(disk: &MemoryDisk) -> MemoryStore {
    MemoryStore::open(disk.clone()).expect("nothing but torn writes")
}

fn at(seq: u64) -> BlockRef {
    BlockRef { log: LOG, seq }
}

/// Commits blocks of one author with logs bodies; every third also has an audit body, and every fourth is backfilled.
fn filled(store: &MemoryStore, count: u64) -> Vec<TestBlock> {
    let mut author = Author::new(1, 1);
    let bodies = |n: u64| {
        let logs = (Class::Logs, records(n * 100..n * 100 + 1 + n * 31 % 97));
        let audit = (Class::Audit, records(0..2));
        if n.is_multiple_of(3) { vec![audit, logs] } else { vec![logs] }
    };
    let blocks: Vec<_> = (0..count).map(|n| author.seal_all(bodies(n))).collect();
    let mut commit = Commit::default();
    let mut late = Vec::new();
    for (n, block) in blocks.iter().enumerate() {
        let classes = if n % 4 == 3 { ClassSet::NONE } else { ClassSet::ALL };
        commit.blocks.push(block.pack_some(store, n as u64 + 1, classes));
        if classes.is_empty() {
            late.push(block.backfill(store, count + late.len() as u64 + 1, ClassSet::ALL));
        }
    }
    commit.backfills = late;
    store.commit(&commit, true).expect("healthy");
    blocks
}

type Erased = BTreeSet<(u64, Class, u32)>;

/// Checks the specification: each body equals the sealed one minus its erased records.
fn check(store: &MemoryStore, blocks: &[TestBlock], erased: &Erased) {
    let mut live = 0;
    for (seq, block) in (0..).zip(blocks) {
        for (class, whole, salts) in &block.bodies {
            let gone: Vec<u32> =
                erased.iter().filter(|(of, in_class, _)| (*of, *in_class) == (seq, *class)).map(|at| at.2).collect();
            let expected = body::erase(whole, salts, &gone);
            live += expected.0.live() as u64;
            let (salts, records) = store.body(at(seq), *class).expect("sound").expect("held");
            let claimed = block.header.header.body(*class).expect("listed");
            assert_eq!(body::verify(claimed, &records, &salts), Ok(()));
            assert_eq!(store.erased(at(seq), *class).expect("sound").expect("held"), gone);
            let queried = queried_bytes(store, BodyRef { block: at(seq), class: *class }).expect("sound");
            assert_eq!(queried.as_deref(), Some(records.bytes()));
            assert_eq!((records, salts), expected);
        }
    }
    assert_eq!(store.stats().records, live);
    assert_eq!(store.recovered().cut, []);
}

fn erase(
    store: &MemoryStore,
    erased: &mut Erased,
    blocks: &[TestBlock],
    (seq, class, offsets): &(u64, Class, Vec<u32>),
) {
    let body = blocks.get(*seq as usize).and_then(|block| block.bodies.iter().find(|(of, _, _)| of == class));
    let count = body.map_or(0, |(_, records, _)| records.len() as u32);
    let before = erased.len();
    erased.extend(offsets.iter().filter(|offset| **offset < count).map(|offset| (*seq, *class, *offset)));
    let destroyed = store.erase(at(*seq), *class, offsets).expect("healthy");
    assert_eq!(destroyed as usize, erased.len() - before);
}

fn requests() -> impl Strategy<Value = Vec<(u64, Class, Vec<u32>)>> {
    let class = prop_oneof![Just(Class::Logs), Just(Class::Audit)];
    prop::collection::vec((0u64..14, class, prop::collection::vec(0u32..100, 0..20)), 1..12)
}

proptest! {
    #[test]
    fn exactly_what_was_erased_is_gone(
        requests in requests(), count in 1u64..14, crashes: u16, merged: bool, again: bool,
    ) {
        let disk = MemoryDisk::new();
        let mut store = open(&disk);
        let blocks = filled(&store, count);
        if merged {
            merge_all(&store);
        }
        let mut erased = Erased::new();
        for (n, request) in requests.iter().enumerate() {
            erase(&store, &mut erased, &blocks, request);
            if crashes & (1 << n) != 0 {
                disk.crash(Crash::Lost { keep: 0 });
                store = open(&disk);
            }
        }
        check(&store, &blocks, &erased);
        if again {
            requests.iter().for_each(|request| erase(&store, &mut erased, &blocks, request));
        }
        check(&store, &blocks, &erased);
        check(&open(&disk), &blocks, &erased);
    }

    /// The stored bytes are the same for any order.
    #[test]
    fn the_order_of_erasures_does_not_matter(requests in requests(), turn in 0usize..12) {
        let rests = |requests: &[(u64, Class, Vec<u32>)]| {
            let store = open(&MemoryDisk::new());
            let blocks = filled(&store, 8);
            for (seq, class, offsets) in requests {
                store.erase(at(*seq), *class, offsets).expect("healthy");
            }
            let bodies = blocks.iter().flat_map(|block| block.bodies.iter().map(move |(class, _, _)| (block, *class)));
            let encoded = bodies.map(|(block, class)| store.encoded(at(block.header.header.seq), class, Layout::Any));
            encoded.collect::<Result<Vec<_>, _>>().expect("sound")
        };
        let mut other = requests.clone();
        other.rotate_left(turn % requests.len());
        other.reverse();
        prop_assert_eq!(rests(&requests), rests(&other));
    }

    /// All rows other than bodies can be rebuilt, so the counts do not change.
    #[test]
    fn counts_survive_damage_beside_the_bodies(requests in requests(), bit: u64) {
        let disk = MemoryDisk::new();
        let store = open(&disk);
        let blocks = filled(&store, 6);
        let mut erased = Erased::new();
        requests.iter().for_each(|request| erase(&store, &mut erased, &blocks, request));
        let (table, _) = disk.flip_bit(bit).expect("not empty");
        if matches!(table, Table::Frontier | Table::Meta | Table::LocalSeq) {
            check(&open(&disk), &blocks, &erased);
        }
    }
}

#[test]
fn a_damaged_body_is_named_and_left_alone() {
    let disk = MemoryDisk::new();
    let store = open(&disk);
    let mut author = Author::new(1, 1);
    let block = author.seal(Class::Logs, &records(0..10));
    let mut packed = block.pack(&store, 1);
    *packed.bodies[0].1.0.last_mut().expect("not empty") ^= 1;
    store.commit(&Commit { blocks: vec![packed.clone()], ..Commit::default() }, true).expect("healthy");
    let error = store.erase(at(0), Class::Logs, &[1]).expect_err("damaged");
    assert!(matches!(error, CommitError::Damaged(_)));
    let log = author.log();
    let named = format!("nothing was erased: corrupt logs of log {log} at seq 0: part 0: the checksum does not match");
    assert_eq!(error.to_string(), named);
    let stored =
        store.engine().read(Table::Body(Class::Logs), &rows::block_key(at(0)), <[u8]>::to_vec).expect("healthy");
    assert_eq!(stored, Some(packed.bodies[0].1.0.clone()));
    assert_eq!(store.stats().records, 10);
    // Repaired from a peer that has applied the erasure.
    let (_, whole, salts) = &block.bodies[0];
    let (left, salts) = body::erase(whole, salts, &[1, 2]);
    let backfill = CommitBackfill {
        local_seq: 2,
        log,
        seq: 0,
        bodies: vec![(Class::Logs, store.encode(Class::Logs, &left, &salts))],
    };
    store.commit(&Commit { backfills: vec![backfill], ..Commit::default() }, true).expect("healthy");
    assert_eq!(store.stats().records, 8);
    assert_eq!(store.erase(at(0), Class::Logs, &[1, 4]).expect("healed"), 1);
    check(&open(&disk), &[block], &Erased::from([1, 2, 4].map(|offset| (0, Class::Logs, offset))));
}

/// Bodies from peers that already erased records arrive with holes, and are counted correctly from the start.
#[test]
fn received_bodies_with_holes_count_only_remaining_records() {
    let disk = MemoryDisk::new();
    let store = open(&disk);
    let mut author = Author::new(1, 1);
    let mut blocks = [author.seal(Class::Logs, &records(0..10)), author.seal(Class::Logs, &records(10..20))];
    let whole = blocks.clone();
    for block in &mut blocks {
        let (_, records, salts) = &mut block.bodies[0];
        (*records, *salts) = body::erase(records, salts, &[7, 3]);
        assert!(matches!(salts, Salts::Each(_)));
    }
    let late = blocks[1].backfill(&store, 3, ClassSet::ALL);
    let packed = vec![blocks[0].pack(&store, 1), blocks[1].pack_some(&store, 2, ClassSet::NONE)];
    store.commit(&Commit { blocks: packed, backfills: vec![late], ..Commit::default() }, true).expect("healthy");
    let erased = Erased::from([(0, 3), (0, 7), (1, 3), (1, 7)].map(|(seq, offset)| (seq, Class::Logs, offset)));
    check(&store, &whole, &erased);
    check(&open(&disk), &whole, &erased);
}

#[test]
fn dropped_and_retired_counts_exclude_erased_records() {
    for retire in [false, true] {
        let store = open(&MemoryDisk::new());
        let blocks = filled(&store, 6);
        let log = blocks[0].header.header.log;
        let whole = store.stats().records;
        assert_eq!(store.erase(at(1), Class::Logs, &[0, 1, 2]).expect("healthy"), 3);
        let front: u64 =
            blocks[..2].iter().map(|block| u64::from(block.header.header.body(Class::Logs).expect("one").count)).sum();
        if retire {
            store.retire(&log, Class::Logs, &crate::testing::prefix(2), crate::Deletion::Planned).expect("healthy");
        } else {
            assert_eq!(store.drop_bodies(&log, Class::Logs, 2, u64::MAX).expect("healthy"), 2);
        }
        assert_eq!(store.stats().records, whole - front);
        assert_eq!(store.dropped()[0].2.records, front - 3);
        assert_eq!(store.erase(at(1), Class::Logs, &[5]).expect("healthy"), 0);
    }
}

/// A full disk rejects new blocks but still allows erasure.
#[test]
fn erasure_works_on_a_full_disk() {
    let disk = MemoryDisk::new();
    let store = open(&disk);
    let blocks = filled(&store, 2);
    disk.set_full(true);
    assert_eq!(store.erase(at(0), Class::Logs, &[0]).expect("no room is needed"), 1);
    disk.set_failing(true);
    assert!(matches!(store.erase(at(1), Class::Logs, &[0]), Err(CommitError::Io(_))));
    disk.set_failing(false);
    check(&store, &blocks, &Erased::from([(0, Class::Logs, 0)]));
}

/// An erasure that returned an error but was applied is recognized and reported as done.
#[test]
fn an_erasure_applied_by_a_failed_write_stays() {
    let disk = MemoryDisk::new();
    let store = open(&disk);
    let blocks = filled(&store, 2);
    disk.set_deceptive(true);
    assert!(store.erase(at(1), Class::Logs, &[0, 4]).is_err());
    disk.set_deceptive(false);
    assert_eq!(store.erase(at(1), Class::Logs, &[0, 4]).expect("healthy again"), 0);
    check(&store, &blocks, &Erased::from([0, 4].map(|offset| (1, Class::Logs, offset))));
}
