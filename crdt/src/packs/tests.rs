//! Tests that merging changes no read, and that what leaves a pack leaves no copy in it.

mod divided;
mod growth;

use std::fmt::Debug;

use vigil_model::{Class, ClassSet, LogNumber};

use super::merge::OPEN_ENTRIES_MAX;
use super::*;
use crate::body::Salts;
use crate::engine::Op;
use crate::memory::{MemoryDisk, MemoryStore};
use crate::store::{Commit, CommitError, LogStore, StoreError};
use crate::stored::Layout;
use crate::testing::{Author, TestBlock, merge_all, pack_members, queried_bytes, records, secret, secret_records};

/// Records in a body of [`sealed`].
const SIZE: u64 = 10;
const LOGS: Table = Table::Body(Class::Logs);

fn at(seq: u64) -> BlockRef {
    BlockRef { log: LogNumber(0), seq }
}

fn open(disk: &MemoryDisk) -> MemoryStore {
    MemoryStore::open(disk.clone()).expect("a store that opens")
}

/// Returns blocks of one log, whose secrets are numbered throughout.
fn sealed(count: u64) -> Vec<TestBlock> {
    let mut author = Author::new(1, 1);
    (0..count).map(|seq| author.seal(Class::Logs, &secret_records(seq * SIZE..(seq + 1) * SIZE))).collect()
}

fn commit(store: &MemoryStore, block: &TestBlock, classes: ClassSet) {
    let blocks = vec![block.pack_some(store, store.last_local_seq() + 1, classes)];
    store.commit(&Commit { blocks, ..Commit::default() }, true).expect("healthy");
}

fn backfill(store: &MemoryStore, block: &TestBlock) {
    let backfills = vec![block.backfill(store, store.last_local_seq() + 1, ClassSet::ALL)];
    store.commit(&Commit { backfills, ..Commit::default() }, true).expect("healthy");
}

fn flip(store: &MemoryStore, table: Table, key: &[u8], byte: fn(usize) -> usize, bits: u8) {
    let mut row = store.engine().read(table, key, <[u8]>::to_vec).expect("healthy").expect("there");
    let byte = byte(row.len());
    row[byte] ^= bits;
    store.engine().write(&[Op::put(table, key, row)], true).expect("healthy");
}

/// Returns the stored bodies of a log and class, grouped by pack.
fn packs_of(store: &MemoryStore, log: LogNumber, class: Class) -> Vec<Vec<u64>> {
    let seqs = store.sequences(log, class, 0, usize::MAX).expect("sound").into_iter();
    let members = |seq| pack_members(store, BodyRef { block: BlockRef { log, seq }, class });
    let mut packs: Vec<_> = seqs.map(members).collect();
    packs.dedup();
    packs
}

/// A store that is merged, and a reference that gets the same writes but is never merged.
struct Stores {
    disks: [MemoryDisk; 2],
    merged: MemoryStore,
    reference: MemoryStore,
}

impl Stores {
    fn with(blocks: &[TestBlock]) -> Stores {
        let stores = Stores::open([MemoryDisk::new(), MemoryDisk::new()]);
        stores.append(blocks);
        stores
    }

    fn with_pack(blocks: &[TestBlock]) -> Stores {
        let stores = Stores::with(blocks);
        merge_all(&stores.merged);
        assert_eq!(stores.packs(), [Vec::from_iter(0..blocks.len() as u64)]);
        stores
    }

    fn open(disks: [MemoryDisk; 2]) -> Stores {
        Stores { merged: open(&disks[0]), reference: open(&disks[1]), disks }
    }

    fn reopen(self) -> Stores {
        Stores::open(self.disks)
    }

    fn append(&self, blocks: &[TestBlock]) {
        blocks.iter().for_each(|block| self.both(|store| commit(store, block, ClassSet::ALL)));
    }

    /// Runs an operation on both stores, and returns the result, which must be the same.
    fn both<T: Debug + PartialEq>(&self, operation: impl Fn(&MemoryStore) -> T) -> T {
        let result = operation(&self.merged);
        assert_eq!(result, operation(&self.reference));
        result
    }

    fn erase(&self, seq: u64, offset: u32) {
        assert_eq!(self.both(|store| store.erase(at(seq), Class::Logs, &[offset]).expect("healthy")), 1);
    }

    fn assert_same_reads(&self) {
        self.both(|store| (store.record_counts(), store.stats().blocks, store.dropped()));
        self.both(|store| store.local_seqs(1, usize::MAX).expect("sound"));
        for head in self.both(LogStore::log_heads) {
            for class in Class::ALL {
                self.both(|store| store.sequences(head.number, class, 0, usize::MAX).expect("sound"));
                for block in (0..=head.seq).map(|seq| BlockRef { log: head.number, seq }) {
                    self.both(|store| store.body(block, class).expect("sound"));
                    self.both(|store| store.erased(block, class).expect("sound"));
                    self.both(|store| queried_bytes(store, BodyRef { block, class }).expect("sound"));
                    for layout in [Layout::Frames, Layout::Any] {
                        self.both(|store| store.encoded(block, class, layout).expect("sound"));
                    }
                }
            }
        }
    }

    fn packs(&self) -> Vec<Vec<u64>> {
        packs_of(&self.merged, LogNumber(0), Class::Logs)
    }

    /// Returns the number of rows of the merged store that contain these bytes.
    fn copies(&self, bytes: &[u8]) -> usize {
        let rows = Table::ALL.map(|table| self.merged.engine().scan(table, &[], usize::MAX).expect("healthy"));
        rows.iter().flatten().filter(|(_, row)| row.windows(bytes.len()).any(|window| window == bytes)).count()
    }

    /// Returns the number of rows that contain a record of [`sealed`].
    fn copies_of(&self, seq: u64, offset: u64) -> usize {
        self.copies(&secret(seq * SIZE + offset))
    }
}

#[test]
fn merging_keeps_every_read_of_interleaved_logs_and_saves_space() {
    let mut authors = [1, 2, 3].map(|n| Author::new(n, n));
    let seal = |n: u64| {
        let mut bodies = vec![(Class::Control, records(0..5)), (Class::Logs, records(n * 40..n * 40 + 20 + n))];
        if (n / 3).is_multiple_of(2) {
            bodies.insert(1, (Class::Audit, records(n..n + 5)));
        }
        authors[n as usize % 3].seal_all(bodies)
    };
    let stores = Stores::with(&(0..18).map(seal).collect::<Vec<_>>());
    merge_all(&stores.merged);
    for log in (0..3).map(LogNumber) {
        assert_eq!(packs_of(&stores.merged, log, Class::Logs), [[0, 1, 2, 3, 4, 5]]);
        assert_eq!(packs_of(&stores.merged, log, Class::Audit), [[0, 2, 4]]);
        assert_eq!(packs_of(&stores.merged, log, Class::Control), [[0], [1], [2], [3], [4], [5]]);
    }
    assert!(stores.merged.stats().disk_bytes < stores.reference.stats().disk_bytes);
    stores.assert_same_reads();
    let stores = stores.reopen();
    assert_eq!(stores.merged.recovered(), stores.reference.recovered());
    stores.assert_same_reads();
}

#[test]
fn a_pack_ends_at_its_limit_of_blocks_records_or_bytes() {
    for (class, body, members) in [
        (Class::Logs, records(0..1), 4_096),
        (Class::Traces, records(0..1), 256),
        (Class::Logs, secret_records(0..900), 12),
        (Class::Traces, records(0..1_024), 16),
        (Class::Traces, secret_records(0..900), 8),
    ] {
        let store = open(&MemoryDisk::new()).with_pack_bytes(12 * secret_records(0..900).bytes().len());
        let mut author = Author::new(1, 1);
        (0..=members).for_each(|_| commit(&store, &author.seal(class, &body), ClassSet::ALL));
        merge_all(&store);
        let pack = |seq| pack_members(&store, BodyRef { block: at(seq), class });
        assert_eq!([pack(members - 1), pack(members)], [Vec::from_iter(0..members), vec![members]]);
        assert_eq!(store.body(at(members - 1), class).expect("sound").expect("held").1, body);
    }
}

#[test]
fn the_newest_bodies_get_a_small_pack() {
    let store = open(&MemoryDisk::new());
    let mut author = Author::new(1, 1);
    let body = secret_records(0..900);
    (0..20).for_each(|_| commit(&store, &author.seal(Class::Logs, &body), ClassSet::ALL));
    merge_all(&store);
    assert_eq!(packs_of(&store, LogNumber(0), Class::Logs), [Vec::from_iter(0..12), Vec::from_iter(12..20)]);
}

#[test]
fn no_pack_spans_a_missing_body_or_one_with_holes() {
    let blocks = sealed(8);
    let stores = Stores::with(&blocks[..2]);
    stores.both(|store| commit(store, &blocks[2], ClassSet::NONE));
    stores.append(&blocks[3..]);
    stores.erase(5, 0);
    merge_all(&stores.merged);
    assert_eq!(stores.packs(), [&[0, 1][..], &[3, 4], &[5], &[6, 7]]);
    stores.assert_same_reads();
    stores.both(|store| backfill(store, &blocks[2]));
    merge_all(&stores.merged);
    assert_eq!(stores.packs(), [&[0, 1][..], &[2], &[3, 4], &[5], &[6, 7]]);
    stores.assert_same_reads();
}

#[test]
fn progress_survives_reopening_and_starts_over_if_it_is_damaged() {
    let stores = Stores::with(&sealed(6));
    while stores.merged.merge_bodies(3).expect("healthy") < 3 {}
    assert_eq!(stores.packs(), [&[0, 1, 2][..], &[3], &[4], &[5]]);
    let stores = stores.reopen();
    assert_eq!(stores.merged.merge_bodies(0).expect("healthy"), 3);
    flip(&stores.merged, Table::Meta, rows::MERGED, |_| 0, 1);
    let stores = stores.reopen();
    assert_eq!(stores.merged.merge_bodies(0).expect("healthy"), 0);
    merge_all(&stores.merged);
    assert_eq!(stores.packs(), [[0, 1, 2], [3, 4, 5]]);
    stores.assert_same_reads();
}

#[test]
fn a_quiet_log_does_not_hold_back_the_progress() {
    let store = open(&MemoryDisk::new());
    let mut quiet = Author::new(1, 1);
    let mut busy = Author::new(2, 2);
    commit(&store, &quiet.seal(Class::Logs, &records(0..1)), ClassSet::ALL);
    (0..3 * OPEN_ENTRIES_MAX).for_each(|_| commit(&store, &busy.seal(Class::Logs, &records(0..1)), ClassSet::ALL));
    let mut steps = std::iter::repeat_with(|| store.merge_bodies(store.last_local_seq()).expect("healthy"));
    assert!(steps.find(|merged| *merged > 0).is_some_and(|merged| merged < 2 * OPEN_ENTRIES_MAX));
}

#[test]
fn a_merge_that_failed_is_repeated() {
    let stores = Stores::with(&sealed(3));
    stores.disks[0].set_failing(true);
    assert!((0..3).any(|_| stores.merged.merge_bodies(3).is_err()));
    stores.disks[0].set_failing(false);
    merge_all(&stores.merged);
    assert_eq!(stores.packs(), [[0, 1, 2]]);
    stores.assert_same_reads();
}

#[test]
fn the_frames_of_an_older_release_are_rewritten() {
    for count in [1, 3] {
        let stores = Stores::with(&[]);
        let mut author = Author::new(1, 1);
        for seq in 0..count {
            let block = author.seal(Class::Logs, &records(seq * 100..(seq + 1) * 100));
            commit(&stores.reference, &block, ClassSet::ALL);
            let (class, records, salts) = &block.bodies[0];
            let mut old = block.pack(&stores.merged, seq + 1);
            old.bodies[0].1 = stores.merged.encode_as(*class, records, salts, Layout::Frames);
            stores.merged.commit(&Commit { blocks: vec![old], ..Commit::default() }, true).expect("healthy");
        }
        let first = |store: &MemoryStore| store.encoded(at(0), Class::Logs, Layout::Any).expect("sound");
        assert_ne!(first(&stores.merged), first(&stores.reference));
        merge_all(&stores.merged);
        assert_eq!(stores.packs(), [Vec::from_iter(0..count)]);
        stores.assert_same_reads();
    }
}

#[test]
fn an_erasure_leaves_no_copy_and_splits_the_pack_into_doubling_parts() {
    let splits: [(u64, &[&[u64]]); 4] = [
        (0, &[&[0], &[1], &[2, 3], &[4]]),
        (1, &[&[0], &[1], &[2, 3], &[4]]),
        (2, &[&[0, 1], &[2], &[3], &[4]]),
        (4, &[&[0, 1, 2, 3], &[4]]),
    ];
    let blocks = sealed(5);
    for (seq, packs) in splits {
        let stores = Stores::with_pack(&blocks);
        let Salts::Seed(seed) = &blocks[seq as usize].bodies[0].2 else { panic!("nothing was erased yet") };
        assert_eq!((stores.copies_of(seq, 3), stores.copies(&seed.0)), (1, 1));
        stores.disks[0].set_full(true);
        stores.erase(seq, 3);
        assert_eq!((stores.copies_of(seq, 3), stores.copies(&seed.0)), (0, 0), "seq {seq}");
        assert!((0..5).all(|seq| stores.copies_of(seq, 4) == 1));
        assert_eq!(stores.packs(), packs);
        stores.assert_same_reads();
        stores.reopen().assert_same_reads();
    }
}

#[test]
fn a_floor_inside_a_pack_removes_exactly_the_members_below_it() {
    let blocks = sealed(5);
    let log = blocks[0].header.header.log;
    for (floor, retire) in [(1, true), (2, false), (3, true), (4, false), (4, true)] {
        let stores = Stores::with_pack(&blocks);
        stores.assert_same_reads();
        let reached = stores.both(|store| match retire {
            true => {
                store
                    .retire(&log, Class::Logs, &crate::testing::prefix(floor), crate::Deletion::Planned)
                    .expect("healthy")
                    .dropped
                    .floor
            }
            false => store.drop_bodies(&log, Class::Logs, floor, u64::MAX).expect("healthy"),
        });
        assert_eq!(reached, floor);
        assert_eq!(stores.packs(), [Vec::from_iter(floor..5)]);
        (0..5).for_each(|seq| assert_eq!(stores.copies_of(seq, 0), usize::from(seq >= floor), "seq {seq}"));
        stores.assert_same_reads();
        stores.reopen().assert_same_reads();
    }
}

#[test]
fn a_drop_by_bytes_takes_whole_packs() {
    let blocks = sealed(6);
    let stores = Stores::with_pack(&blocks[..3]);
    stores.append(&blocks[3..]);
    merge_all(&stores.merged);
    assert_eq!(stores.merged.drop_bodies(&blocks[0].header.header.log, Class::Logs, 6, 1).expect("healthy"), 3);
    assert_eq!(stores.packs(), [[3, 4, 5]]);
    assert_eq!(stores.merged.stats().records, 3 * SIZE);
}

/// Flips bits in the row at `seq` of a pack of five, and asserts that exactly the bodies `lost` are reported.
fn damaged(blocks: &[TestBlock], seq: u64, byte: fn(usize) -> usize, bits: u8, lost: &[u64]) -> Stores {
    let stores = Stores::with_pack(blocks);
    flip(&stores.merged, LOGS, &rows::block_key(at(seq)), byte, bits);
    let stores = stores.reopen();
    assert_eq!(stores.merged.recovered().cut, []);
    let log = blocks[0].header.header.log.to_string();
    for seq in 0..5 {
        let store = &stores.merged;
        for error in [store.body(at(seq), Class::Logs).err(), store.encoded(at(seq), Class::Logs, Layout::Any).err()] {
            let place = error.map(|error| match error {
                StoreError::Corrupt { what, log, seq, .. } => (what, log, seq),
                other => panic!("{other}"),
            });
            assert_eq!(place, lost.contains(&seq).then(|| ("logs".to_owned(), log.clone(), seq)));
        }
    }
    assert!(matches!(stores.merged.erase(at(lost[0]), Class::Logs, &[0]), Err(CommitError::Damaged(_))));
    stores
}

/// Repairs the bodies `lost` in order, and erases a record of each at once.
fn repair_and_erase(stores: Stores, blocks: &[TestBlock], lost: &[u64]) {
    for seq in lost {
        stores.both(|store| backfill(store, &blocks[*seq as usize]));
        stores.erase(*seq, 3);
        assert_eq!(stores.copies_of(*seq, 3), 0, "seq {seq} of {lost:?}");
    }
    (0..5).for_each(|seq| assert_eq!(stores.copies_of(seq, 4), 1, "seq {seq}"));
    stores.assert_same_reads();
    stores.reopen().assert_same_reads();
}

#[test]
fn a_damaged_pack_is_reported_for_every_member_and_repaired_by_backfills() {
    let blocks = sealed(5);
    for lost in [[0, 1, 2, 3, 4], [2, 4, 0, 1, 3]] {
        repair_and_erase(damaged(&blocks, 0, |_| 20, 1, &lost), &blocks, &lost);
        repair_and_erase(damaged(&blocks, 0, |length| length - 1, 1, &lost), &blocks, &lost);
        repair_and_erase(damaged(&blocks, 1, |_| 10, 1, &lost), &blocks, &lost);
        repair_and_erase(damaged(&blocks, 1, |length| length - 1, 1, &lost), &blocks, &lost);
    }
}

#[test]
fn a_pack_with_a_damaged_version_is_removed_by_the_first_repair() {
    let blocks = sealed(5);
    for lost in [[0, 1, 2, 3, 4], [2, 4, 0, 1, 3]] {
        for bits in (0..8).map(|bit| 1 << bit) {
            repair_and_erase(damaged(&blocks, 0, |_| 0, bits, &lost), &blocks, &lost);
        }
    }
}

#[test]
fn a_pack_that_lost_a_row_is_removed_by_the_first_repair() {
    let blocks = sealed(5);
    for lost in [[0, 1, 2, 3, 4], [2, 4, 0, 1, 3]] {
        for seq in [0, 1] {
            let stores = Stores::with_pack(&blocks);
            stores.merged.engine().write(&[Op::delete(LOGS, rows::block_key(at(seq)))], true).expect("healthy");
            assert!((0..5).all(|seq| stores.merged.body(at(seq), Class::Logs).is_err()));
            repair_and_erase(stores, &blocks, &lost);
        }
    }
}

/// The repair of one member replaces the pack with a stub. That row is readable, and not in the damaged file.
#[test]
fn the_file_of_a_partly_repaired_pack_is_kept_until_its_first_body_is_repaired() {
    let blocks = sealed(5);
    let store = damaged(&blocks, 0, |_| 20, 1, &[0, 1, 2, 3, 4]).merged;
    let keys = rows::block_key(at(0)).to_vec()..=rows::block_key(at(4)).to_vec();
    let still_damaged = || {
        let damages = store.supersede_rows(LOGS, &keys, store.engine(), &|| false).expect("healthy");
        damages.iter().map(|damage| damage.seq).collect::<Vec<u64>>()
    };
    blocks[1..].iter().for_each(|block| backfill(&store, block));
    assert_eq!(still_damaged(), [0]);
    backfill(&store, &blocks[0]);
    assert!(still_damaged().is_empty());
}

#[test]
fn a_damaged_stub_is_reported_alone_and_repaired_by_a_backfill() {
    let blocks = sealed(5);
    for bits in (0..8).map(|bit| 1 << bit) {
        // The first has a fragment.
        for seq in [1, 3] {
            repair_and_erase(damaged(&blocks, seq, |_| 0, bits, &[seq]), &blocks, &[seq]);
            repair_and_erase(damaged(&blocks, seq, |_| 1, bits, &[seq]), &blocks, &[seq]);
        }
    }
}

/// One flipped bit turns a distance of 2 into 0.
#[test]
fn a_stub_that_names_itself_does_not_hide_its_pack() {
    let blocks = sealed(5);
    repair_and_erase(damaged(&blocks, 2, |_| 1, 2, &[2]), &blocks, &[2]);
    let stores = damaged(&blocks, 2, |_| 1, 2, &[2]);
    stores.erase(4, 3);
    assert_eq!(stores.copies_of(4, 3), 0);
}

#[test]
fn a_last_block_with_a_damaged_header_is_cut_out_of_its_pack() {
    let blocks = sealed(5);
    let stores = Stores::with_pack(&blocks);
    stores.both(|store| flip(store, Table::Headers, &rows::block_key(at(4)), |_| 40, 1));
    let stores = stores.reopen();
    let cut = (blocks[4].header.header.log, 4, "header: the checksum does not match".to_owned());
    assert_eq!(stores.both(|store| store.recovered().cut), [cut]);
    assert_eq!((stores.packs(), stores.copies_of(4, 0)), (vec![vec![0, 1, 2, 3]], 0));
    stores.assert_same_reads();
    stores.append(&blocks[4..]);
    merge_all(&stores.merged);
    assert_eq!(stores.copies_of(4, 0), 1);
    stores.reopen().assert_same_reads();
}
