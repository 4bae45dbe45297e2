//! Tests that exactly the retired bodies are permanently gone, regardless of what was missing or dropped before.

use std::collections::BTreeSet;

use proptest::prelude::*;
use vigil_model::{BlockRef, Class, ClassSet, LogNumber, ranges};

use crate::Deletion;
use crate::memory::{Crash, MemoryDisk, MemoryStore};
use crate::store::{Commit, CommitBackfill, CommitBlock, LogStore};
use crate::testing::{Author, TestBlock, prefix, records};

const LOG: LogNumber = LogNumber(0);

fn open(disk: &MemoryDisk) -> MemoryStore {
    MemoryStore::open(disk.clone()).expect("nothing but torn writes")
}

/// Commits blocks of which some list no logs body and some arrive without their body.
fn filled(store: &MemoryStore, blocks: &[(bool, bool)]) -> Vec<TestBlock> {
    let mut author = Author::new(1, 1);
    let bodies = |n: u64, lists: bool| {
        let audit = (Class::Audit, records(0..2));
        if lists { vec![audit, (Class::Logs, records(n * 10..n * 10 + 1 + n % 7))] } else { vec![audit] }
    };
    let sealed: Vec<_> = (0..).zip(blocks).map(|(n, (lists, _))| author.seal_all(bodies(n, *lists))).collect();
    let pack = |((block, (_, held)), at): ((&TestBlock, &(bool, bool)), u64)| {
        let packed = block.pack(store, at);
        let bodies = packed.bodies.into_iter().filter(|(class, _)| *held || *class != Class::Logs).collect();
        CommitBlock { bodies, ..packed }
    };
    let packed = sealed.iter().zip(blocks).zip(1..).map(pack).collect();
    store.commit(&Commit { blocks: packed, ..Commit::default() }, true).expect("healthy");
    sealed
}

/// Checks the specification: outside the `gone` seqs, the bodies that arrived are stored and the others are missing.
fn check(store: &MemoryStore, sealed: &[TestBlock], blocks: &[(bool, bool)], gone: &BTreeSet<u64>) {
    let head = store.log_head(&sealed[0].header.header.log).expect("the log is here");
    assert_eq!(&head.dropped_seqs(Class::Logs).into_iter().flatten().collect::<BTreeSet<_>>(), gone);
    let mut missing = crate::Missing::default();
    let mut records = 0;
    for (seq, (block, (lists, held))) in (0..).zip(sealed.iter().zip(blocks)) {
        let here = *lists && *held && !gone.contains(&seq);
        let body = store.body(BlockRef { log: LOG, seq }, Class::Logs).expect("nothing is damaged");
        assert_eq!(body.is_some(), here, "seq {seq}, gone {gone:?}");
        assert!(store.body(BlockRef { log: LOG, seq }, Class::Audit).expect("sound").is_some());
        assert_eq!(store.header(BlockRef { log: LOG, seq }).expect("sound").as_ref(), Some(&block.header));
        let listed = if *lists { ClassSet::one(Class::Logs) } else { ClassSet::NONE };
        let counts_as_held = if here || gone.contains(&seq) { ClassSet::one(Class::Logs) } else { ClassSet::NONE };
        missing.append(seq, listed, counts_as_held);
        records += 2 + body.map_or(0, |(_, records)| records.len() as u64);
    }
    let logs = usize::from(Class::Logs.number());
    assert_eq!(head.missing[logs], missing.ranges()[logs], "what is retired is not missing, gone {gone:?}");
    assert_eq!(store.stats().records, records);
}

proptest! {
    #[test]
    fn ranges_with_missing_bodies_are_retired(
        blocks in prop::collection::vec((prop::bool::weighted(0.7), prop::bool::weighted(0.7)), 1..60),
        steps in prop::collection::vec((prop::collection::vec((0u64..60, 1u64..20), 1..4), 0..3u8, any::<bool>()), 1..6),
    ) {
        let disk = MemoryDisk::new();
        let mut store = open(&disk);
        let sealed = filled(&store, &blocks);
        let log = sealed[0].header.header.log;
        let mut gone = BTreeSet::new();
        let mut is_early = false;
        for (parts, kind, crash) in steps {
            // Packs span the ends of the ranges.
            store.merge_bodies(u64::MAX).expect("healthy");
            let seqs = ranges::normalise(parts.iter().map(|(start, len)| start.saturating_sub(10)..start + len).collect());
            if kind == 0 {
                let floor = store.drop_bodies(&log, Class::Logs, seqs[0].end, 100).expect("healthy");
                is_early |= (0..floor).any(|seq| !gone.contains(&seq));
                gone.extend(0..floor);
            } else {
                let retired = store.retire(&log, Class::Logs, &seqs, Deletion::Planned).expect("healthy");
                gone.extend(seqs.into_iter().flatten().filter(|seq| *seq < blocks.len() as u64));
                prop_assert!(is_early || retired.dropped.is_retired());
            }
            store.reclaim(&log, Class::Logs, 0..u64::MAX).expect("healthy");
            if crash {
                disk.crash(Crash::Lost { keep: 0 });
                store = open(&disk);
                prop_assert!(store.recovered().cut.is_empty());
            }
            check(&store, &sealed, &blocks, &gone);
        }
    }
}

#[test]
fn a_late_body_of_a_retired_block_is_not_stored() {
    let disk = MemoryDisk::new();
    let store = open(&disk);
    let blocks = [(true, false); 6];
    let sealed = filled(&store, &blocks);
    let log = sealed[0].header.header.log;
    assert_eq!(store.retire(&log, Class::Logs, &prefix(4), Deletion::Planned).expect("healthy").dropped.floor, 4);
    let packed = sealed[2].pack(&store, 7);
    let bodies = packed.bodies.into_iter().filter(|(class, _)| *class == Class::Logs).collect();
    let backfill = CommitBackfill { local_seq: 7, log, seq: 2, bodies };
    store.commit(&Commit { backfills: vec![backfill], ..Commit::default() }, true).expect("healthy");
    check(&store, &sealed, &blocks, &(0..4).collect());
    disk.crash(Crash::Lost { keep: 0 });
    check(&open(&disk), &sealed, &blocks, &(0..4).collect());
}

#[test]
fn audit_may_be_retired() {
    let disk = MemoryDisk::new();
    let store = open(&disk);
    let sealed = filled(&store, &[(true, true); 4]);
    let log = sealed[0].header.header.log;
    assert_eq!(
        store.retire(&log, Class::Audit, &prefix(9), Deletion::Planned).expect("healthy").dropped.floor,
        4,
        "the log ends there"
    );
    disk.crash(Crash::Lost { keep: 0 });
    let store = open(&disk);
    assert!(store.body(BlockRef { log: LOG, seq: 3 }, Class::Audit).expect("sound").is_none());
    assert!(store.body(BlockRef { log: LOG, seq: 0 }, Class::Logs).expect("sound").is_some());
    assert!(store.dropped().iter().all(|(_, _, dropped)| dropped.is_retired()));
}

#[test]
fn many_cuts_encode_a_pack_only_a_few_times() {
    let mut bounds = vec![0, 256];
    let mut encoded_bodies = 0;
    for cut in super::middle_first(1..256) {
        let after = bounds.binary_search(&cut).expect_err("each cut comes once");
        encoded_bodies += bounds[after] - bounds[after - 1];
        bounds.insert(after, cut);
    }
    assert_eq!((bounds.len(), encoded_bodies), (257, 8 * 256));
}
