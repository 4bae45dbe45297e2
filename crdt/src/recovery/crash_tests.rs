//! Tests that after any crash the store equals one that received only a prefix of the commits.

use proptest::prelude::*;
use vigil_model::Class;

use crate::memory::{Crash, MemoryDisk, MemoryStore};
use crate::store::{Commit, LogStore};
use crate::suite;

fn open(disk: &MemoryDisk) -> MemoryStore {
    MemoryStore::open(disk.clone()).expect("nothing but torn writes")
}

/// Returns a store that received these commits without any fault.
fn calm(commits: &[(Commit, bool)]) -> MemoryStore {
    let store = open(&MemoryDisk::new());
    commits.iter().for_each(|(commit, _)| store.commit(commit, true).expect("healthy"));
    store
}

fn local_seqs(commits: &[(Commit, bool)]) -> usize {
    commits.iter().map(|(commit, _)| commit.blocks.len() + commit.backfills.len()).sum()
}

/// Asserts that both stores return the same results. Ignores receipts, because a torn one may be lost.
fn assert_same(one: &MemoryStore, other: &MemoryStore) {
    assert_eq!(one.log_heads(), other.log_heads());
    let entries = one.local_seqs(1, usize::MAX).expect("sound");
    assert_eq!(entries, other.local_seqs(1, usize::MAX).expect("sound"));
    for entry in &entries {
        assert_eq!(one.header(entry.block).expect("sound"), other.header(entry.block).expect("sound"));
        for class in Class::ALL {
            let body = |store: &MemoryStore| store.body(entry.block, class).expect("sound");
            assert_eq!(body(one), body(other));
        }
    }
    for head in one.log_heads() {
        for class in Class::ALL {
            let held = |store: &MemoryStore| store.sequences(head.number, class, 0, 999).expect("sound");
            assert_eq!(held(one), held(other));
        }
    }
    let numbers = |store: &MemoryStore| (store.stats().blocks, store.stats().records);
    assert_eq!(numbers(one), numbers(other));
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(400))]

    #[test]
    fn a_crash_keeps_a_prefix_of_the_commits_and_writing_resumes(
        script in prop::collection::vec(any::<u8>(), 2..24),
        keep in 0usize..5, ops in 0usize..25, bytes in 0usize..400, torn: bool,
    ) {
        let commits = suite::commits(&script, &open(&MemoryDisk::new()));
        let disk = MemoryDisk::new();
        let store = open(&disk);
        commits.iter().for_each(|(commit, sync)| store.commit(commit, *sync).expect("healthy"));
        let unsynced = commits.iter().rev().take_while(|(_, sync)| !*sync).count();
        disk.crash(if torn { Crash::Torn { keep, ops, bytes } } else { Crash::Lost { keep } });
        let store = open(&disk);
        let found = store.recovered().local_seq as usize;
        let kept = (0..=commits.len()).find(|kept| local_seqs(&commits[..*kept]) == found);
        let kept = kept.expect("commits are there whole or not at all");
        prop_assert!(local_seqs(&commits[..kept]) >= local_seqs(&commits[..commits.len() - unsynced]));
        assert_same(&store, &calm(&commits[..kept]));
        // The lost commits are repeated at the same positions.
        let lost = commits[kept..].iter().filter(|(commit, _)| !commit.blocks.is_empty() || !commit.backfills.is_empty());
        lost.for_each(|(commit, _)| store.commit(commit, true).expect("healthy"));
        let all = calm(&commits);
        assert_same(&store, &all);
        assert_same(&open(&disk), &all);
    }

    /// The same property for a process that keeps running after a write that failed but was applied.
    #[test]
    fn a_write_that_failed_leaves_nothing_behind(script in prop::collection::vec(any::<u8>(), 4..24), at: u8) {
        let commits = suite::commits(&script, &open(&MemoryDisk::new()));
        let fails = usize::from(at) % commits.len();
        let disk = MemoryDisk::new();
        let store = open(&disk);
        commits[..fails].iter().for_each(|(commit, _)| store.commit(commit, true).expect("healthy"));
        disk.set_deceptive(true);
        prop_assert!(store.commit(&commits[fails].0, true).is_err());
        disk.set_deceptive(false);
        store.sync().expect("it takes up again");
        assert_same(&store, &calm(&commits[..fails]));
        commits[fails..].iter().for_each(|(commit, _)| store.commit(commit, true).expect("healthy"));
        assert_same(&store, &calm(&commits));
        assert_same(&open(&disk), &calm(&commits));
    }
}
