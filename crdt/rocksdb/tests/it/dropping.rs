//! Tests that dropping the front of a log does not rewrite the remaining data.

use std::collections::BTreeMap;
use std::path::Path;

use vigil_crdt::engine::{Engine, Table};
use vigil_crdt::testing::{Author, secret_records};
use vigil_crdt::{Commit, LogStore};
use vigil_model::{BlockRef, Class, LogNumber, Records};

use crate::{directory, open};

/// Events per body, about 150 KB of incompressible data.
const EVENTS: u64 = 600;

fn noise(block: u64) -> Records {
    secret_records(block * EVENTS..(block + 1) * EVENTS)
}

/// Returns the SST files and their sizes.
fn sorted_files(dir: &Path) -> BTreeMap<String, u64> {
    let files = std::fs::read_dir(dir).expect("readable").flatten();
    let named = files.map(|file| (file.file_name().to_string_lossy().into_owned(), file.metadata()));
    named
        .filter(|(name, _)| name.ends_with(".sst"))
        .map(|(name, data)| (name, data.map_or(0, |data| data.len())))
        .collect()
}

#[test]
fn dropping_does_not_rewrite_the_remaining_bodies() {
    let dir = directory();
    let store = open(dir.path());
    let mut author = Author::new(1, 1);
    let mut written = 0;
    for step in 0..8 {
        for local_seq in step * 10 + 1..=step * 10 + 10 {
            let block = author.seal(Class::Logs, &noise(local_seq));
            let commit = Commit { blocks: vec![block.pack(&store, local_seq)], ..Commit::default() };
            store.commit(&commit, true).expect("room enough");
        }
        if step >= 4 {
            let before = sorted_files(dir.path());
            store.drop_bodies(&author.log(), Class::Logs, (step - 3) * 5, u64::MAX).expect("dropped");
            store.reclaim(&author.log(), Class::Logs, 0..u64::MAX).expect("reclaimed");
            let after = sorted_files(dir.path());
            written +=
                after.iter().filter(|(name, _)| !before.contains_key(*name)).map(|(_, bytes)| bytes).sum::<u64>();
        }
    }
    // Four steps drop 5 bodies each and leave at least 40. Flushes write about 1 MB per step anyway.
    assert!(written < 8 << 20, "{written} bytes were written to drop 4 MB");
}

#[test]
fn frequent_cuts_leave_few_files() {
    let dir = directory();
    let store = open(dir.path());
    let mut author = Author::new(1, 1);
    for cut in 1..=150 {
        crate::fill(&store, &mut author, cut, 1, 5);
        store.drop_bodies(&author.log(), Class::Logs, cut / 2, u64::MAX).expect("dropped");
        store.reclaim(&author.log(), Class::Logs, 0..u64::MAX).expect("reclaimed");
        store.merge_small_files().expect("merged");
    }
    assert_eq!(store.stats().records, 75 * 5);
    drop(store);
    let files = sorted_files(dir.path()).len();
    assert!(files < 50, "{files} files");
}

#[test]
fn one_call_merges_the_tiny_files_of_several_logs() {
    let dir = directory();
    let store = open(dir.path());
    let mut authors = [1, 2, 3].map(|node| Author::new(node, 1));
    let every_key = [Vec::new()..vec![u8::MAX]];
    for author in [0, 1, 2, 0, 1, 2] {
        crate::fill(&store, &mut authors[author], store.last_local_seq() + 1, 1, 1);
        // The new file overlaps no other, so it is only moved.
        assert!(store.engine().compact(Table::Body(Class::Logs), &every_key, u64::MAX, false).expect("compacted"));
    }
    let body_files = || {
        let files = sorted_files(dir.path()).into_keys().flat_map(|name| std::fs::read(dir.path().join(name)));
        let name = Table::Body(Class::Logs).name().as_bytes();
        files.filter(|bytes| bytes.windows(name.len()).any(|window| window == name)).count()
    };
    assert_eq!(body_files(), 6);
    store.merge_small_files().expect("merged");
    assert_eq!(body_files(), 3);
}

#[test]
fn small_cuts_of_several_logs_do_not_each_rewrite_the_table() {
    const CUTS: u64 = 30;
    let dir = directory();
    let store = open(dir.path());
    let mut authors = [1, 2, 3].map(|n| Author::new(n, n));
    let logs = authors.each_ref().map(Author::log);
    let mut local_seq = 0;
    let mut append = |events: usize| {
        for author in &mut authors {
            local_seq += 1;
            let block = author.seal(Class::Logs, &noise(local_seq).slice(0..events));
            let commit = Commit { blocks: vec![block.pack(&store, local_seq)], ..Commit::default() };
            store.commit(&commit, false).expect("room enough");
        }
    };
    (0..CUTS).for_each(|_| append(6));
    (0..50).for_each(|_| append(EVENTS as usize));
    store.purge_class(Class::Logs).expect("compacted");
    let mut seen = sorted_files(dir.path());
    let table: u64 = seen.values().sum();
    for cut in 1..=CUTS {
        append(6);
        for log in &logs {
            store.drop_bodies(log, Class::Logs, cut, u64::MAX).expect("dropped");
            store.reclaim(log, Class::Logs, 0..u64::MAX).expect("reclaimed");
            seen.extend(sorted_files(dir.path()));
        }
    }
    let written = seen.values().sum::<u64>() - table;
    println!("{written} bytes were written beside a table of {table}");
    assert!(written < 5 * table);
}

#[test]
fn purging_the_ends_of_several_logs_does_not_rewrite_their_older_rows() {
    let dir = directory();
    let store = open(dir.path());
    let mut authors = [1, 2].map(|node| Author::new(node, 1));
    let mut append = |blocks: u64| {
        for n in 0..2 * blocks {
            let local_seq = store.last_local_seq() + 1;
            let body = secret_records(local_seq * 200..(local_seq + 1) * 200);
            let blocks = vec![authors[n as usize % 2].seal(Class::Logs, &body).pack(&store, local_seq)];
            store.commit(&Commit { blocks, ..Commit::default() }, false).expect("room enough");
        }
        let last = |head: vigil_crdt::LogHead| {
            store.erase(BlockRef { log: head.number, seq: head.seq }, Class::Logs, &[0]).expect("healthy");
            (head.log, Class::Logs, head.seq..head.seq + 1)
        };
        store.purge(&store.log_heads().into_iter().map(last).collect::<Vec<_>>()).expect("healthy");
        sorted_files(dir.path())
    };
    // A purge also covers the blocks that a pack could have begun with: up to 32 MiB, less than half of each log.
    let before = append(1_500);
    let after = append(1);
    let written: u64 = after.iter().filter(|(name, _)| !before.contains_key(*name)).map(|(_, bytes)| bytes).sum();
    assert!(written < before.values().sum::<u64>() * 2 / 3, "{before:?} became {after:?}");
}

#[test]
fn a_body_that_is_dropped_during_a_read_is_not_damaged() {
    let dir = directory();
    let store = open(dir.path());
    let mut author = Author::new(1, 1);
    crate::fill(&store, &mut author, 1, 10, 5);
    for seq in 0..10 {
        std::thread::scope(|scope| {
            let dropping =
                scope.spawn(|| store.drop_bodies(&author.log(), Class::Logs, seq + 1, u64::MAX).expect("dropped"));
            while !dropping.is_finished() {
                store.body(BlockRef { log: LogNumber(0), seq }, Class::Logs).expect("there or gone");
            }
        });
    }
}
