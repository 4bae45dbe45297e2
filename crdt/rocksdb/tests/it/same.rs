//! Tests that the memory store and the RocksDB store return the same results.

use proptest::prelude::*;
use vigil_crdt::LogStore;
use vigil_crdt::memory::{MemoryDisk, MemoryStore};
use vigil_crdt::suite::{self, Opener};
use vigil_crdt::testing::Author;
use vigil_model::Class;

use crate::{directory, fill, holds, open, opener};

fn memory() -> Opener<'static> {
    let disk = MemoryDisk::new();
    Box::new(move || Box::new(MemoryStore::open(disk.clone()).expect("a sound disk")))
}

#[test]
fn rocksdb_keeps_the_laws_of_every_store() {
    suite::laws(&|| opener(directory()));
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(12))]

    #[test]
    fn any_script_gives_the_same_answers(script in prop::collection::vec(any::<u8>(), 0..30)) {
        suite::replay(&script, &[memory(), opener(directory())]);
    }
}

#[test]
fn a_copy_of_the_files_of_a_running_store_holds_every_commit() {
    let live = directory();
    let copy = directory();
    let store = open(live.path());
    let blocks = fill(&store, &mut Author::new(1, 1), 1, 60, 500);
    // Simulates a killed process: the files as they are, without a clean shutdown.
    for file in std::fs::read_dir(live.path()).expect("readable").flatten() {
        std::fs::copy(file.path(), copy.path().join(file.file_name())).expect("copied");
    }
    let copied = open(copy.path());
    assert_eq!((copied.recovered().local_seq, copied.recovered().cut.len()), (60, 0));
    holds(&copied, &blocks);
}

#[test]
fn a_file_that_ends_with_the_first_body_that_stays_is_not_removed() {
    let dir = directory();
    let store = open(dir.path());
    let mut author = Author::new(1, 1);
    let blocks = fill(&store, &mut author, 1, 3, 500);
    // The first pass writes the remaining data to a separate file.
    for until in [1, 2] {
        store
            .retire(&author.log(), Class::Logs, &vigil_crdt::testing::prefix(until), vigil_crdt::Deletion::Planned)
            .expect("retired");
        store.reclaim(&author.log(), Class::Logs, 0..u64::MAX).expect("reclaimed");
    }
    let last = store.local_seqs(3, 1).expect("sound").remove(0);
    let body = store.body(last.block, Class::Logs).expect("sound").map(|(_, records)| records);
    assert_eq!(body.as_ref(), Some(&blocks[2].bodies[0].1));
}
