//! Verifies that dropped bodies leave the index, and that all others stay.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use proptest::prelude::*;
use vigil_index::{Postings, Prune};
use vigil_index_tantivy::{Body, PartitionName, Partitions, Retired, Verify};
use vigil_model::{BlockRef, Class, LogNumber, RecordBuilder, Records, Timestamp, Value};
use vigil_query::TimeRange;

use crate::purge::has_word;
use crate::support::{TODAY, World};

/// Opens an index whose log has at most a hundred blocks.
fn open(root: &Path, verify: Verify) -> Partitions {
    let mut world = World::new();
    (0..100).for_each(|_| world.push(records(0, 1, "")));
    world.open_and(root, verify)
}

fn records(days_ago: i64, rows: i64, word: &str) -> Records {
    let mut records = Records::new();
    let mut builder = RecordBuilder::new();
    for n in 0..rows {
        builder.clear();
        builder.push("message", Value::Str(word));
        records.push(&mut builder, Timestamp((TODAY - days_ago) * Timestamp::DAY + n), false).expect("small");
    }
    records
}

/// Adds and commits a block, whose seq is its local sequence number.
fn add(partitions: &mut Partitions, class: Class, records: &Records) {
    let seq = partitions.resume();
    let block = BlockRef { log: LogNumber(0), seq };
    let sealed = Timestamp(TODAY * Timestamp::DAY);
    partitions.add(block, seq, sealed, &[Body { class, records: Some(records) }]).expect("in order");
    partitions.commit().expect("the disk is sound");
}

fn retire(partitions: &mut Partitions, is_dropped: &dyn Fn(BlockRef, Class) -> bool) {
    for name in
        partitions.with_dropped(&|log, class, mut seqs| seqs.any(|seq| is_dropped(BlockRef { log, seq }, class)))
    {
        assert_eq!(partitions.retire(name, is_dropped).expect("the disk is sound"), Retired::Done);
    }
    assert!(partitions.is_at_rest(), "nothing is rebuilt from the log");
}

fn retire_logs(partitions: &mut Partitions, until: u64) {
    retire(partitions, &|block, class| class == Class::Logs && block.seq < until);
}

fn indexed(partitions: &Partitions, class: Class) -> BTreeSet<u64> {
    let postings = partitions.snapshot().postings(&Prune::All, class, &TimeRange::ALL).expect("readable");
    postings.iter().map(|posting| posting.at.block.seq).collect()
}

#[test]
fn a_day_loses_its_logs_although_a_control_record_stays() {
    let root = tempfile::tempdir().expect("a place for tests");
    let mut partitions = open(root.path(), Verify::AtOnce);
    add(&mut partitions, Class::Logs, &records(3, 1, "alone"));
    add(&mut partitions, Class::Logs, &records(2, 1, "zanzibar"));
    add(&mut partitions, Class::Control, &records(2, 1, "checkpoint"));
    add(&mut partitions, Class::Logs, &records(1, 1, "recent"));
    let day = root.path().join("2026-11-19");
    assert!(has_word(&day, "zanzibar"));
    retire_logs(&mut partitions, 4);
    assert!(!has_word(&day, "zanzibar"));
    assert_eq!(partitions.len(), 2);
    assert_eq!((indexed(&partitions, Class::Logs), indexed(&partitions, Class::Control)), ([4].into(), [3].into()));

    add(&mut partitions, Class::Logs, &records(2, 1, "late"));
    assert_eq!(indexed(&partitions, Class::Logs), [4, 5].into(), "the day is searched for logs again");
}

#[test]
fn a_day_is_rewritten_once_most_of_it_is_dropped() {
    let root = tempfile::tempdir().expect("a place for tests");
    let mut partitions = open(root.path(), Verify::AtOnce);
    (0..5).for_each(|_| add(&mut partitions, Class::Logs, &records(0, 5, "request")));
    retire_logs(&mut partitions, 3);
    assert_eq!(indexed(&partitions, Class::Logs), (1..=5).collect());
    retire_logs(&mut partitions, 4);
    assert_eq!(indexed(&partitions, Class::Logs), (4..=5).collect());
}

#[test]
fn days_that_lost_nothing_are_not_read_again() {
    let root = tempfile::tempdir().expect("a place for tests");
    let mut partitions = open(root.path(), Verify::AtOnce);
    (0..6).for_each(|n| add(&mut partitions, Class::Logs, &records(n / 3, 1, "request")));
    retire_logs(&mut partitions, 0);
    assert_eq!(partitions.with_dropped(&|_, _, _| false), []);
    assert_eq!(
        partitions.with_dropped(&|_, _, seqs| seqs.start < 2),
        [PartitionName::parse("2026-11-21").expect("a day")]
    );
}

#[test]
fn a_search_does_not_open_days_without_its_class() {
    let root = tempfile::tempdir().expect("a place for tests");
    let mut partitions = open(root.path(), Verify::AtOnce);
    // More days than stay open.
    (0..135).for_each(|day| add(&mut partitions, Class::Control, &records(day, 1, "checkpoint")));
    retire_logs(&mut partitions, 0);
    fs::remove_dir_all(root.path()).expect("writable");
    assert_eq!(indexed(&partitions, Class::Logs), [].into());
    assert!(partitions.snapshot().postings(&Prune::All, Class::Control, &TimeRange::ALL).is_err());
}

#[test]
fn a_running_search_finds_nothing_in_a_removed_partition() {
    let root = tempfile::tempdir().expect("a place for tests");
    let mut partitions = open(root.path(), Verify::AtOnce);
    // The first goes to the partition `odd`.
    [9_000, 1, 0].into_iter().for_each(|day| add(&mut partitions, Class::Logs, &records(day, 1, "request")));
    let snapshot = partitions.snapshot();
    retire_logs(&mut partitions, 3);
    assert_eq!(partitions.len(), 1);
    assert_eq!(snapshot.postings(&Prune::All, Class::Logs, &TimeRange::ALL).expect("readable").len(), 1);
}

#[test]
fn a_failed_rewrite_keeps_the_partition_and_is_repeated() {
    let root = tempfile::tempdir().expect("a place for tests");
    let mut partitions = open(root.path(), Verify::AtOnce);
    add(&mut partitions, Class::Logs, &records(0, 1, "zanzibar"));
    add(&mut partitions, Class::Control, &records(0, 1, "checkpoint"));
    partitions.close().expect("the disk is sound");
    let mut partitions = open(root.path(), Verify::AtOnce);
    let day = root.path().join("2026-11-21");
    // No writer can be opened while its lock is a directory.
    let lock = day.join(".tantivy-writer.lock");
    fs::remove_file(&lock).and_then(|()| fs::create_dir(&lock)).expect("writable");
    let name = PartitionName::parse("2026-11-21").expect("a day");
    assert!(matches!(partitions.retire(name, &|block, _| block.seq < 2), Ok(Retired::RewriteFailed(_))));
    assert!(has_word(&day, "zanzibar"));
    assert_eq!(indexed(&partitions, Class::Control), [2].into());
    fs::remove_dir(&lock).expect("writable");
    retire_logs(&mut partitions, 2);
    assert!(!has_word(&day, "zanzibar"));
}

#[test]
fn segments_that_a_crash_left_behind_are_removed() {
    let root = tempfile::tempdir().expect("a place for tests");
    let mut partitions = open(root.path(), Verify::AtOnce);
    add(&mut partitions, Class::Control, &records(0, 1, "checkpoint"));
    partitions.close().expect("the disk is sound");
    let left = root.path().join("2026-11-21/0123456789abcdef0123456789abcdef.term");
    fs::write(&left, "zanzibar").expect("writable");
    let mut partitions = open(root.path(), Verify::Later);
    while partitions.verify_next().expect("the disk is sound") {}
    assert!(fs::read(&left).is_err());
    assert_eq!(indexed(&partitions, Class::Control), [1].into());
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(12))]

    #[test]
    fn every_held_body_is_found_and_a_day_keeps_no_class_that_it_lost(
        steps in prop::collection::vec((0i64..3, 0usize..2, 0u64..4, prop::bool::weighted(0.1)), 1..14),
    ) {
        const CLASSES: [Class; 2] = [Class::Logs, Class::Findings];
        let root = tempfile::tempdir().expect("a place for tests");
        let mut partitions = open(root.path(), Verify::AtOnce);
        let mut bodies = Vec::new();
        let mut floors = [0; 2];
        for (seq, (day, class, dropped, restarts)) in (1..).zip(steps) {
            add(&mut partitions, CLASSES[class], &records(day, 1, CLASSES[class].name()));
            bodies.push((seq, day, class));
            floors[class] = (floors[class] + dropped).min(seq + 1);
            if restarts {
                partitions.close().expect("the disk is sound");
                partitions = open(root.path(), Verify::AtOnce);
            }
            let is_dropped = |block: BlockRef, class| block.seq < floors[usize::from(class != CLASSES[0])];
            retire(&mut partitions, &is_dropped);
            let found = CLASSES.map(|class| indexed(&partitions, class));
            let held: Vec<_> = bodies.iter().filter(|(seq, _, class)| *seq >= floors[*class]).collect();
            prop_assert!(held.iter().all(|(seq, _, class)| found[*class].contains(seq)));
            for (_, day, class) in &bodies {
                let is_held = held.iter().any(|held| (held.1, held.2) == (*day, *class));
                let dir = root.path().join(format!("2026-11-{}", 21 - day));
                prop_assert!(is_held || !has_word(&dir, CLASSES[*class].name()));
            }
        }
    }
}
