//! Tests that an audit finds all damage and reports no false positives.

use proptest::prelude::*;
use vigil_model::{Class, ClassSet, LogId, LogNumber};

use super::*;
use crate::body;
use crate::chain::ChainState;
use crate::engine::{Engine, Op, Table};
use crate::memory::{MemoryDisk, MemoryStore};
use crate::store::{Commit, LogStore};
use crate::suite;
use crate::testing::{Author, CLUSTER, records};

fn filled(script: &[u8]) -> (MemoryDisk, MemoryStore) {
    let disk = MemoryDisk::new();
    let store = MemoryStore::open(disk.clone()).expect("an empty disk");
    for (commit, sync) in suite::commits(script, &store) {
        store.commit(&commit, sync).expect("healthy");
    }
    store.sync().expect("healthy");
    (disk, store)
}

fn walked(store: &MemoryStore) -> Report {
    let mut round = Round::begin(store, None);
    while round.step(store, &Serial).expect("healthy") {}
    round.report().clone()
}

/// Reference implementation that follows the definition literally.
fn naive(store: &MemoryStore) -> Tally {
    let mut tally = Tally { local_seqs: store.recovered().local_seq.max(store.last_local_seq()), ..Tally::default() };
    for head in store.log_heads() {
        let mut chain = ChainState::genesis(head.log);
        for seq in 0..=head.seq {
            let header = store.header(block(head.number, seq)).expect("sound").expect("there");
            chain.check(&CLUSTER, &header).expect("it continues");
            chain.advance(&header);
            tally.blocks += 1;
            for claimed in &header.header.bodies {
                match store.body(block(head.number, seq), claimed.class).expect("sound") {
                    None => tally.absent += 1,
                    Some((salts, records)) => {
                        body::verify(claimed, &records, &salts).expect("as signed");
                        tally.events += records.len() as u64;
                        tally.bytes += records.bytes().len() as u64;
                    }
                }
            }
        }
        assert_eq!(ChainState::resume(&head), chain);
    }
    tally
}

/// Changes one byte of the value of one row.
fn flip(store: &MemoryStore, table: Table, key: &[u8], at: usize, bits: u8) {
    let mut value = store.engine().read(table, key, <[u8]>::to_vec).expect("healthy").expect("there");
    let at = at % value.len();
    value[at] ^= bits;
    store.engine().write(&[Op::put(table, key, value)], true).expect("healthy");
}

/// Returns the rows that an audit checks. Log heads and the mark are checked when the store is opened.
fn rows(store: &MemoryStore) -> Vec<(Table, Vec<u8>)> {
    let tables = Class::ALL.map(Table::Body).into_iter().chain([Table::Headers, Table::LocalSeq, Table::Backfills]);
    let keys = |table| store.engine().keys(table, &[], usize::MAX).expect("healthy");
    tables.flat_map(|table| keys(table).into_iter().map(move |key| (table, key))).collect()
}

/// Returns what must be reported when a row is damaged.
fn expected(store: &MemoryStore, table: Table, key: &[u8]) -> (Option<LogId>, u64, Part) {
    let local_seq = || crate::rows::parse_local_seq_key(key).expect("a key");
    let place = || crate::rows::parse_block_key(key).expect("a key");
    match table {
        Table::Headers => (store.log_id(place().log), place().seq, Part::Header),
        Table::Body(class) => (store.log_id(place().log), place().seq, Part::Body(class)),
        _ => {
            let entry = &store.local_seqs(local_seq(), 1).expect("healthy")[0];
            (store.log_id(entry.block.log), entry.block.seq, Part::LocalSeq(local_seq()))
        }
    }
}

proptest! {
    #[test]
    fn a_walk_finds_what_the_definition_finds(script in prop::collection::vec(any::<u8>(), 0..60)) {
        let (_disk, store) = filled(&script);
        let report = walked(&store);
        prop_assert_eq!(&report.damages, &[]);
        prop_assert_eq!(report.tally, naive(&store));
        prop_assert_eq!(report.done(), report.total);
    }

    #[test]
    fn any_changed_byte_is_named_at_its_place(
        script in prop::collection::vec(any::<u8>(), 4..60),
        row in any::<prop::sample::Index>(),
        at in any::<usize>(),
        bits in 1..=255u8,
    ) {
        let (_disk, store) = filled(&script);
        let rows = rows(&store);
        prop_assume!(!rows.is_empty());
        let (table, key) = row.get(&rows);
        let (log, seq, part) = expected(&store, *table, key);
        flip(&store, *table, key, at, bits);
        let report = walked(&store);
        let first = report.damages.first().expect("it is named");
        prop_assert_eq!((first.log, first.seq, first.part), (log, seq, part), "{:?}", report.damages);
        prop_assert_eq!(report.damaged, 1, "nothing else: {:?}", report.damages);
        prop_assert_eq!(report.done(), report.total);
    }

    #[test]
    fn a_resumed_walk_finds_the_same_damage(
        script in prop::collection::vec(any::<u8>(), 4..120),
        flips in prop::collection::vec(any::<prop::sample::Index>(), 0..4),
        steps in 0..12usize,
    ) {
        let (_disk, store) = filled(&script);
        let rows = rows(&store);
        let flips = if rows.is_empty() { &[] } else { &flips[..] };
        for (n, row) in flips.iter().enumerate() {
            let (table, key) = row.get(&rows);
            flip(&store, *table, key, n, 1);
        }
        let mut round = Round::begin(&store, None);
        for _ in 0..steps {
            if !round.step(&store, &Serial).expect("healthy") { break }
        }
        let report = round.report().clone();
        let mut again = Round::resume(&store, None, round.place(), report).expect("healthy");
        while again.step(&store, &Serial).expect("healthy") {}
        prop_assert_eq!(again.report(), &walked(&store));
    }
}

/// Returns a log of 200 blocks, which takes several steps.
fn long() -> (MemoryStore, LogId) {
    let store = MemoryStore::open(MemoryDisk::new()).expect("an empty disk");
    let mut author = Author::new(1, 1);
    let blocks = (1..=200).map(|n| author.seal(Class::Logs, &records(n..n + 2)).pack(&store, n)).collect();
    store.commit(&Commit { blocks, ..Commit::default() }, true).expect("healthy");
    (store, author.log())
}

fn damage_headers(store: &MemoryStore, seqs: std::ops::Range<u64>) {
    for seq in seqs {
        flip(store, Table::Headers, &crate::rows::block_key(block(LogNumber(0), seq)), 40, 1);
    }
}

#[test]
fn blocks_after_unreadable_headers_are_still_verified() {
    for lost in [0..1, 0..3, 70..71, 70..75, 199..200, 195..200] {
        let (store, log) = long();
        damage_headers(&store, lost.clone());
        let key = crate::rows::block_key(block(LogNumber(0), 100));
        flip(&store, Table::Body(Class::Logs), &key, 90, 1);
        let report = walked(&store);
        let mut named: Vec<_> = lost.clone().map(|seq| (Some(log), seq, Part::Header)).collect();
        named.push((Some(log), 100, Part::Body(Class::Logs)));
        named.sort_by_key(|(_, seq, _)| *seq);
        let found: Vec<_> = report.damages.iter().map(|damage| (damage.log, damage.seq, damage.part)).collect();
        assert_eq!(found, named, "{lost:?}");
        assert_eq!(report.tally.events, 2 * (200 - (lost.end - lost.start) - 1));
    }
}

/// An attacker with another log's key, or with none, replaces a whole row including its checksum.
#[test]
fn a_header_by_another_author_is_reported() {
    let (store, log) = long();
    let mut other = Author::new(1, 1);
    for n in 1..=150 {
        other.seal(Class::Logs, &records(n..n + 2));
    }
    let forged = other.seal(Class::Logs, &records(7..9)).header;
    let key = crate::rows::block_key(block(LogNumber(0), 150));
    let row = crate::rows::put_header(&key, 151, ClassSet::one(Class::Logs), &forged);
    store.engine().write(&[Op::put(Table::Headers, key, row)], true).expect("healthy");
    let report = walked(&store);
    let found: Vec<_> = report.damages.iter().map(|damage| (damage.seq, damage.part, &damage.why[..])).collect();
    let body = (150, Part::Body(Class::Logs), "body logs: the records do not match the root");
    assert_eq!(found[0], body, "signed by the same key, so the body is reported first: {found:?}");
    let link = format!("log {log} seq 151: it does not link to the previous header");
    assert_eq!(found[1], (151, Part::Header, &link[..]));
}

#[test]
fn parts_are_read_as_written() {
    let parts = Class::ALL.map(Part::Body).into_iter().chain([Part::Header, Part::Head, Part::LocalSeq(7)]);
    for part in parts {
        assert_eq!(Part::parse(&part.name()), Some(part));
    }
    assert_eq!([Part::parse("body x"), Part::parse(""), Part::parse("order of arrival, row")], [None; 3]);
}

#[test]
fn damage_found_by_a_read_is_reported_until_it_is_repaired() {
    let (store, log) = long();
    let at = block(LogNumber(0), 5);
    let sound = store.engine().read(Table::Body(Class::Logs), &crate::rows::block_key(at), <[u8]>::to_vec);
    flip(&store, Table::Body(Class::Logs), &crate::rows::block_key(at), 90, 1);
    let met = Damage::met(&store.body(at, Class::Logs).expect_err("damaged")).expect("named");
    assert_eq!((met.log, met.seq, met.part), (Some(log), 5, Part::Body(Class::Logs)));
    assert_eq!(walked(&store).damages, std::slice::from_ref(&met));
    assert!(!met.is_gone(&store).expect("healthy"));
    let healed = Op::put(Table::Body(Class::Logs), crate::rows::block_key(at), sound.expect("healthy").expect("there"));
    store.engine().write(&[healed], true).expect("healthy");
    assert!(met.is_gone(&store).expect("healthy"));
    assert!(Damage { seq: 200, ..met }.is_gone(&store).expect("healthy"), "there is no such block");
}

#[test]
fn dropped_bodies_are_not_damage() {
    let (store, log) = long();
    let floor = store.drop_bodies(&log, Class::Logs, 90, u64::MAX).expect("healthy");
    let report = walked(&store);
    assert_eq!((report.damaged, report.tally.absent, floor), (0, 90, 90));
}

#[test]
fn local_seq_rows_are_repaired_from_other_rows() {
    let (_disk, store) = filled(&(0..120).map(|n: u8| n.wrapping_mul(59)).collect::<Vec<_>>());
    let rows: Vec<_> = rows(&store);
    let before: Vec<_> = store.local_seqs(1, usize::MAX).expect("healthy");
    for (table, key) in rows.iter().filter(|(table, _)| *table == Table::LocalSeq) {
        flip(&store, *table, key, 9, 4);
    }
    let report = walked(&store);
    let damaged = report.damages.iter().filter_map(|damage| match damage.part {
        Part::LocalSeq(local_seq) => Some(local_seq),
        _ => None,
    });
    let damaged: Vec<_> = damaged.collect();
    assert_eq!(damaged, (1..=before.len() as u64).collect::<Vec<_>>());
    assert_eq!(store.repair_local_seqs(&damaged).expect("healthy"), damaged.len() as u64);
    assert_eq!(walked(&store).damaged, 0);
    assert_eq!(store.local_seqs(1, usize::MAX).expect("healthy"), before);
    for (table, key) in rows.iter().filter(|(table, _)| *table == Table::Backfills) {
        flip(&store, *table, key, 9, 4);
    }
    let backfills = before.iter().filter(|entry| entry.backfill).map(|entry| entry.local_seq).collect::<Vec<_>>();
    assert!(!backfills.is_empty() && walked(&store).damaged == backfills.len() as u64);
    store.repair_local_seqs(&backfills).expect("healthy");
    assert_eq!(walked(&store).damaged, 0);
}

#[test]
fn an_audit_can_be_limited_to_one_log() {
    let (store, log) = long();
    let mut round = Round::begin(&store, Some(&log));
    while round.step(&store, &Serial).expect("healthy") {}
    assert_eq!((round.report().tally.blocks, round.report().tally.local_seqs, round.report().total), (200, 0, 200));
    assert_eq!(round.place(), AuditPosition { log: None, seq: 1 });
}
