//! Tests that erased data is gone from every file.

use std::fs;
use std::path::Path;

use vigil_crdt::body::{self, Salts};
use vigil_crdt::testing::{Author, merge_all, pack_members, secret, secret_records};
use vigil_crdt::{Commit, Layout, LogStore};
use vigil_model::{BlockRef, BodyRef, Class, LogNumber, RecordBuilder, Records, SaltSeed, Timestamp, Value};

use super::{TestBlock, directory, fill_with, open};

const BLOCKS: u64 = 50;
const SIZE: u64 = 1_000;
/// One in this many events contains a token.
const EVERY: u64 = 97;

/// Returns a unique hash in hex, which zstd cannot shorten.
fn token(n: u64) -> String {
    vigil_model::Hash::of("vigil test token", &n.to_le_bytes()).to_string()
}

fn is_personal(n: u64) -> bool {
    n.is_multiple_of(EVERY)
}

fn records(numbers: std::ops::Range<u64>) -> Records {
    let mut records = Records::new();
    let mut builder = RecordBuilder::new();
    for n in numbers {
        builder.clear();
        builder.push("message", Value::Str(&format!("request {n} of a service that says little")));
        if is_personal(n) {
            builder.push("user", Value::Str(&token(n)));
        }
        records.push(&mut builder, Timestamp(n as i64), false).expect("small");
    }
    records
}

/// Commits one block at a time and flushes occasionally, to create files on several levels.
fn fill(store: &vigil_crdt_rocksdb::RocksStore) -> Vec<TestBlock> {
    let mut author = Author::new(1, 1);
    let seal = |n: u64| {
        let block = author.seal(Class::Logs, &records(n * SIZE..(n + 1) * SIZE));
        let commit = Commit { blocks: vec![block.pack(store, n + 1)], ..Commit::default() };
        store.commit(&commit, true).expect("room enough");
        if n % 20 == 7 {
            store.engine().flush().expect("healthy");
        }
        block
    };
    (0..BLOCKS).map(seal).collect()
}

fn files(dir: &Path) -> Vec<(String, Vec<u8>)> {
    let entries = fs::read_dir(dir).expect("readable").map(|entry| entry.expect("readable").path());
    let files = entries.filter(|path| path.is_file());
    files.map(|path| (path.display().to_string(), fs::read(&path).expect("readable"))).collect()
}

/// Returns the indexes of the `needles` that occur in some file. All needles have the same length. Half a needle counts,
/// because the write-ahead log interrupts values with the headers of its blocks.
fn found(dir: &Path, needles: &[Vec<u8>]) -> Vec<usize> {
    let length = needles[0].len() / 2;
    assert!(needles.iter().all(|needle| needle.len() == 2 * length));
    let sought: std::collections::BTreeMap<&[u8], usize> =
        needles.iter().enumerate().flat_map(|(n, needle)| needle.chunks(length).map(move |half| (half, n))).collect();
    let mut firsts = vec![false; 1 << 16];
    sought.keys().for_each(|half| firsts[usize::from(u16::from_le_bytes([half[0], half[1]]))] = true);
    let mut found = std::collections::BTreeSet::new();
    for (_, bytes) in files(dir) {
        for window in bytes.windows(length) {
            if firsts[usize::from(u16::from_le_bytes([window[0], window[1]]))]
                && let Some(n) = sought.get(window)
            {
                found.insert(*n);
            }
        }
    }
    found.into_iter().collect()
}

/// Returns the bytes that must disappear: a slice of each stored body, and the seeds.
fn needles(store: &dyn LogStore, blocks: &[TestBlock]) -> (Vec<Vec<u8>>, Vec<Vec<u8>>) {
    let mut windows = Vec::new();
    let mut seeds = Vec::new();
    for block in blocks {
        let at = BlockRef { log: LogNumber(0), seq: block.header.header.seq };
        let packed = store.encoded(at, Class::Logs, Layout::Any).expect("sound").expect("held").0;
        let (_, _, salts) = &block.bodies[0];
        let Salts::Seed(SaltSeed(seed)) = salts else { panic!("nothing was erased yet") };
        // After the 45-byte head: the start of the table, with the checksum of the columns' directory.
        windows.push(packed[45..][..32].to_vec());
        seeds.push(seed.to_vec());
    }
    (windows, seeds)
}

#[test]
fn no_file_holds_erased_data_after_a_purge() {
    let dir = directory();
    let store = open(dir.path());
    let blocks = fill(&store);
    let (old_tables, seeds) = needles(&store, &blocks);
    assert_eq!(found(dir.path(), &seeds).len() as u64, BLOCKS, "the test can find what is there");
    assert_eq!(found(dir.path(), &old_tables).len() as u64, BLOCKS);

    let log = blocks[0].header.header.log;
    let mut destroyed = 0;
    for seq in 0..BLOCKS {
        let offsets: Vec<u32> = (0..SIZE).filter(|n| erases(seq * SIZE + n)).map(|n| n as u32).collect();
        let at = BlockRef { log: LogNumber(0), seq };
        destroyed += store.erase(at, Class::Logs, &offsets).expect("healthy");
    }
    let expected = (0..BLOCKS * SIZE).filter(|n| erases(*n)).count() as u64;
    assert_eq!(u64::from(destroyed), expected);
    store.purge(&[(log, Class::Logs, 0..BLOCKS)]).expect("healthy");
    assert_eq!(found(dir.path(), &seeds), []);
    assert_eq!(found(dir.path(), &old_tables), []);
    check(&store, &blocks);
    assert_eq!(store.stats().records, BLOCKS * SIZE - expected);
    drop(store);
    assert_eq!(found(dir.path(), &seeds), [], "closing brings nothing back");
    let store = open(dir.path());
    assert_eq!(store.recovered().cut, []);
    check(&store, &blocks);
    assert_eq!(found(dir.path(), &seeds), []);
}

/// Selects all personal events, and some others of every body.
fn erases(n: u64) -> bool {
    is_personal(n) || (n % SIZE).is_multiple_of(64)
}

/// Asserts that erased records are gone and that the others are present and provable.
fn check(store: &dyn LogStore, blocks: &[TestBlock]) {
    for block in blocks {
        let seq = block.header.header.seq;
        let claimed = block.header.header.body(Class::Logs).expect("listed");
        let (salts, records) =
            store.body(BlockRef { log: LogNumber(0), seq }, Class::Logs).expect("sound").expect("held");
        assert_eq!(body::verify(claimed, &records, &salts), Ok(()));
        for n in [1, 63, 500, 999] {
            let gone = erases(seq * SIZE + n);
            let proof = body::prove(&records, &salts, n as u32);
            assert_eq!(proof.is_none(), gone);
            let raw = block.bodies[0].1.raw(n as usize).expect("it was");
            proof.iter().for_each(|proof| assert_eq!(body::verify_event(claimed, raw, proof), Ok(())));
        }
    }
}

fn secret_needles(numbers: std::ops::Range<u64>) -> Vec<Vec<u8>> {
    numbers.map(|n| secret(n)[100..132].to_vec()).collect()
}

/// Incompressible data is stored verbatim, so the test can search for the bytes themselves.
#[test]
fn a_purge_removes_the_erased_bytes_and_keeps_their_neighbours() {
    let dir = directory();
    let store = open(dir.path());
    let mut author = Author::new(1, 1);
    let block = author.seal(Class::Audit, &secret_records(0..200));
    let commit = Commit { blocks: vec![block.pack(&store, 1)], ..Commit::default() };
    store.commit(&commit, true).expect("room enough");
    let needles = secret_needles(0..200);
    assert_eq!(found(dir.path(), &needles).len(), 200);
    let at = BlockRef { log: LogNumber(0), seq: 0 };
    assert_eq!(store.erase(at, Class::Audit, &[7, 199]).expect("healthy"), 2);
    store.purge(&[(author.log(), Class::Audit, 0..1)]).expect("healthy");
    let left: Vec<usize> = (0..200).filter(|n| ![7, 199].contains(n)).collect();
    assert_eq!(found(dir.path(), &needles), left);
    drop(store);
    assert_eq!(found(dir.path(), &needles), left);
}

/// A pack is stored under the key of its first member, so a purge of the erased body's own key would miss it.
#[test]
fn no_file_holds_what_was_erased_from_a_pack() {
    const RECORDS: u64 = 40;
    let at = |seq| BlockRef { log: LogNumber(0), seq };
    for seq in [0, 3, 5] {
        let dir = directory();
        let store = open(dir.path());
        let mut author = Author::new(1, 1);
        fill_with(&store, &mut author, 1..7, RECORDS, secret_records);
        let needles = secret_needles(RECORDS..7 * RECORDS);
        merge_all(&store);
        assert_eq!(pack_members(&store, BodyRef { block: at(seq), class: Class::Logs }), [0, 1, 2, 3, 4, 5]);
        // Without the replaced rows, only the pack can show the secrets.
        store.purge_class(Class::Logs).expect("healthy");
        let mut left: Vec<usize> = (0..needles.len()).collect();
        assert_eq!(found(dir.path(), &needles), left, "the test can find what is there");

        assert_eq!(store.erase(at(seq), Class::Logs, &[7]).expect("healthy"), 1);
        store.purge(&[(author.log(), Class::Logs, seq..seq + 1)]).expect("healthy");
        left.remove((seq * RECORDS + 7) as usize);
        assert_eq!(found(dir.path(), &needles), left, "seq {seq}");
        drop(store);
        assert_eq!(open(dir.path()).stats().records, 6 * RECORDS - 1);
        assert_eq!(found(dir.path(), &needles), left, "seq {seq}");
    }
}

/// Purges while blocks are committed and read concurrently.
#[test]
fn purging_does_not_block_other_operations() {
    let dir = directory();
    let store = open(dir.path());
    let blocks = fill(&store);
    let (_, seeds) = needles(&store, &blocks);
    for seq in 0..BLOCKS {
        store.erase(BlockRef { log: LogNumber(0), seq }, Class::Logs, &[0]).expect("healthy");
    }
    let log = blocks[0].header.header.log;
    std::thread::scope(|scope| {
        let purger = scope.spawn(|| store.purge(&[(log, Class::Logs, 0..BLOCKS)]));
        let mut other = Author::new(2, 2);
        for local_seq in BLOCKS + 1..BLOCKS + 20 {
            let block = other.seal(Class::Logs, &records(0..SIZE));
            store
                .commit(&Commit { blocks: vec![block.pack(&store, local_seq)], ..Commit::default() }, true)
                .expect("room");
            assert!(
                store
                    .body(BlockRef { log: LogNumber(0), seq: local_seq % BLOCKS }, Class::Logs)
                    .expect("sound")
                    .is_some()
            );
        }
        purger.join().expect("no panic").expect("healthy");
    });
    assert_eq!(found(dir.path(), &seeds), []);
    assert_eq!(store.stats().records, BLOCKS * (SIZE - 1) + 19 * SIZE);
}

#[test]
fn a_file_that_spans_an_erased_range_without_a_key_in_it_is_no_failure() {
    let dir = directory();
    let store = open(dir.path());
    let mut authors = [1, 2, 3].map(|n| Author::new(n, n));
    let mut local_seq = 1;
    for round in 0..3 {
        for author in &mut authors {
            crate::fill(&store, author, local_seq, 3, 10);
            local_seq += 3;
        }
        if round == 0 {
            assert_eq!(store.erase(BlockRef { log: LogNumber(1), seq: 0 }, Class::Logs, &[3]).expect("healthy"), 1);
        }
        // From the second round on, the newest file has the ends of all three logs and nothing of this body.
        store.purge(&[(authors[1].log(), Class::Logs, 0..1)]).expect("there is room");
    }
}
