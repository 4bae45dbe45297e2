//! Tests that a checkpoint taken during writes is a complete store of the earlier writes.

use std::sync::atomic::{AtomicU64, Ordering};

use vigil_crdt::LogStore;
use vigil_crdt::testing::Author;

use crate::{directory, fill, holds, open};

#[test]
fn checkpoints_under_writes_hold_what_was_written_before_and_nothing_torn() {
    let dir = directory();
    let store = open(&dir.path().join("store"));
    let written = AtomicU64::new(0);
    let (blocks, seen) = std::thread::scope(|scope| {
        let writer = scope.spawn(|| {
            let mut author = Author::new(1, 1);
            let mut blocks = Vec::new();
            for local_seq in 1..=60 {
                blocks.extend(fill(&store, &mut author, local_seq, 1, 40));
                written.store(local_seq, Ordering::SeqCst);
            }
            blocks
        });
        let checkpoint = |n: u64| {
            while written.load(Ordering::SeqCst) < 15 * n {
                std::thread::yield_now();
            }
            let before = written.load(Ordering::SeqCst);
            let path = dir.path().join(format!("checkpoint-{n}"));
            store.checkpoint(&path).expect("room enough");
            (before, path)
        };
        let seen: Vec<_> = (0..4).map(checkpoint).collect();
        (writer.join().expect("it writes"), seen)
    });
    holds(&store, &blocks);
    for (before, path) in seen {
        let copy = open(&path);
        let found = copy.recovered();
        assert!(found.cut.is_empty(), "{:?}", found.cut);
        assert!((before..=60).contains(&found.local_seq), "{} of at least {before}", found.local_seq);
        holds(&copy, &blocks[..found.local_seq as usize]);
    }
    let taken = dir.path().join("checkpoint-0");
    assert!(store.checkpoint(&taken).is_err(), "it overwrites nothing");
    holds(&store, &blocks);
}
